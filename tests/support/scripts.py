"""Transformation scripts and their input."""

from dataclasses import replace
from datetime import UTC, datetime

from relay.domain.transformations.script import ScriptInput

URL = "http://127.0.0.1:9/hook"
NOW = datetime(2026, 1, 2, 3, 4, 5, 678_900, UTC)


def script_input(**changes):
    return replace(ScriptInput(payload=b"{}", event_type="order.paid", url=URL, now=NOW, seed="one"), **changes)


def handler(statements):
    """Return a script with `statements` on line 2."""
    return f"function handler(webhook) {{\n{statements};\nreturn webhook;\n}}"
