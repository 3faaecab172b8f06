"""The scripts that the transformation editor offers as templates."""

from collections.abc import Mapping
from importlib.resources import files

_FILES = {
    "Remove private fields": "remove-fields",
    "Rename fields": "rename-fields",
    "Slack message": "slack-message",
    "Discord message": "discord-message",
    "Telegram message": "telegram-message",
    "Microsoft Teams card": "teams-card",
    "Cancel some events": "cancel",
}

TEMPLATES: Mapping[str, str] = {
    label: files(__name__).joinpath(f"{name}.js.txt").read_text(encoding="utf-8") for label, name in _FILES.items()
}

_CHAT_LABELS = {"slack": "Slack message", "discord": "Discord message", "telegram": "Telegram message"}

CHAT_SCRIPTS: Mapping[str, str] = {transport: TEMPLATES[label] for transport, label in _CHAT_LABELS.items()}
"""The script with which the editor starts, by transport."""


def template_names(transport: str) -> list[str]:
    """Return the templates' labels, starting with the one that was written for the transport."""
    return sorted(TEMPLATES, key=lambda label: label != _CHAT_LABELS.get(transport))
