"""Ask for confirmation before a rotation expires the previous secret early."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from relay.cli.errors import CommandFailed
from relay.cli.input.stdin import agrees, has_somebody


def check_overlap(rotated: Mapping[str, Any], does: str) -> None:
    """Raise `CommandFailed` if the previous secret is still valid and the user does not agree to expire it now.

    `verb` completes the phrase "the previous secret ... until".
    """
    until = rotated["previous_secret_expires_at"]
    if until is None or datetime.fromisoformat(until) <= datetime.now(UTC):
        return
    ends = f"the previous secret {does} until {until}, and rotating again would expire it now"
    if not has_somebody():
        raise CommandFailed(f"Cannot rotate: {ends}. Wait until then, or add --force.")
    if not agrees(f"{ends[0].upper()}{ends[1:]}. Rotate again?"):
        raise CommandFailed("Canceled. The secret was not rotated.")
