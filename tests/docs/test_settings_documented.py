"""Tests that `docs/reference/settings.md` matches the setting definitions."""

import re

from relay.settings.definitions import setting_definitions
from scripts.generate_docs import COMMAND, SETTINGS
from tests.docs.tree import SOURCE


def test_settings_reference_is_up_to_date() -> None:
    assert SETTINGS.read() == SETTINGS.make(), f"docs/reference/settings.md is out of date: run `{COMMAND}`"


def test_every_setting_is_documented_once() -> None:
    assert re.findall(r"^\| `(\w+)` \|", SETTINGS.read(), re.MULTILINE) == [row.name for row in setting_definitions()]


def test_every_setting_is_explained_in_a_sentence() -> None:
    assert [row.name for row in setting_definitions() if not re.fullmatch(r"[A-Z].{10,}\.", row.about)] == []


def test_every_setting_is_read() -> None:
    """Code outside `relay.settings` must read each setting. Retry and circuit breaker settings are read as groups."""
    texts = [path.read_text(encoding="utf-8") for path in SOURCE.rglob("*.py") if path.parent != SOURCE / "settings"]
    read = set(re.findall(r"\bsettings\.(\w+)", " ".join(texts)))
    for together, prefix in (("retry", "retry_"), ("breaker_policy", "breaker")):
        if together in read:
            read |= {row.field for row in setting_definitions() if row.field.startswith(prefix)}
    assert {row.field for row in setting_definitions()} - read == set()
