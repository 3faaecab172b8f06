"""Ask for confirmation before a secret rotation that would expire the previous secret early."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from relay.cli.input.stdin import confirm, is_interactive
from relay.command_errors import CommandFailed


def check_overlap(resource: Mapping[str, Any], verb: str) -> None:
    """Ask for confirmation if a rotation would expire the previous secret early.

    Raise `CommandFailed` unless the user confirms. `verb` completes the prompt "the previous secret ... until TIME",
    for example with "is valid".
    """
    until = resource["previous_secret_expires_at"]
    if until is None or datetime.fromisoformat(until) <= datetime.now(UTC):
        return
    warning = f"the previous secret {verb} until {until}, and rotating again would expire it now"
    if not is_interactive():
        raise CommandFailed(f"Cannot rotate: {warning}. Wait until then, or add --force.")
    if not confirm(f"{warning[0].upper()}{warning[1:]}. Rotate again?"):
        raise CommandFailed("Canceled. The secret was not rotated.")
