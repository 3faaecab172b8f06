"""Report the events that a bulk resend, replay or recovery held back."""

from relay.cli.output.streams import Streams


def note_maybe_outdated(streams: Streams, count: int | None) -> None:
    if count:
        streams.note(
            f"Not sent because a `latest_only` endpoint may have a later event: {count:,}. "
            "A later event was erased or is past its retention, or the endpoint's ordering has just changed. "
            "To send them anyway, resend them by ID, or turn off `latest_only` and run this command again."
        )
