"""Ask for confirmation before a secret rotation that could make a receiver reject requests.

After a rotation, the previous secret stays in use for a period called the overlap.
"""

from __future__ import annotations

from datetime import UTC, datetime
from typing import TYPE_CHECKING

from relay.cli.input.stdin import confirm, is_interactive
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed
from relay.domain.endpoints.format_secrets import rotation_warning

if TYPE_CHECKING:
    from relay.api_responses import EndpointShown, SourceShown


def check_overlap(resource: EndpointShown | SourceShown, verb: str) -> None:
    """Ask for confirmation if a rotation would expire the previous secret early.

    Raise `CommandFailed` unless the user confirms. `verb` completes the prompt "the previous secret ... until TIME",
    for example with "is valid".
    """
    if not _is_overlapping(resource):
        return
    until = resource["previous_secret_expires_at"]
    warning = f"the previous secret {verb} until {until}, and rotating again would expire it now"
    if not is_interactive():
        raise CommandFailed(f"Cannot rotate: {warning}. Wait until then, or add --force.")
    if not confirm(f"{warning[0].upper()}{warning[1:]}. Rotate again?"):
        raise CommandFailed("Canceled. The secret was not rotated.")


def check_single_signature(endpoint: EndpointShown, overlap: float | None, streams: Streams, *, force: bool) -> None:
    """Warn if the endpoint's signature header cannot hold both the old and the new signature.

    Raise `CommandFailed` unless the user confirms or passed `--force`. `overlap` is in seconds, or None for the
    default.
    """
    warning = endpoint.get("rotation_warning")
    # The server's warning assumes the default overlap, so rebuild it for the requested one.
    if warning and overlap is not None:
        warning = rotation_warning(
            endpoint["signature"], endpoint["hmac"], overlap, is_overlapping=_is_overlapping(endpoint)
        )
    if not warning:
        return
    if force:
        streams.warn(warning)
    elif not is_interactive():
        raise CommandFailed(f"The secret was not rotated. {warning} To rotate, add --force.")
    elif not confirm(f"{warning} Rotate?"):
        raise CommandFailed("Canceled. The secret was not rotated.")


def _is_overlapping(resource: EndpointShown | SourceShown) -> bool:
    until = resource["previous_secret_expires_at"]
    return until is not None and datetime.fromisoformat(until) > datetime.now(UTC)
