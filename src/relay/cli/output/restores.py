"""Show the record of a restore."""

from relay.cli.output.streams import Streams
from relay.domain.events.restores import Restore
from relay.web import timestamps


def restore_document(restore: Restore) -> dict[str, str | int]:
    return {
        "since": timestamps.write(restore.since),
        "until": timestamps.write(restore.until),
        "resumed_at": restore.resumed_at,
    }


def describe_restore(restore: Restore) -> str:
    since, until = timestamps.write(restore.since), timestamps.write(restore.until)
    return f"events accepted from {since} to {until} may be lost; positions resumed at {restore.resumed_at}"


def show_restore(streams: Streams, restore: Restore, **fields: object) -> None:
    streams.mark_done("the database was restored")
    streams.note("Starting Relay on this database sends its waiting events, even if it is only a copy for a test.")
    streams.result({**restore_document(restore), **fields}, f"The database is restored: {describe_restore(restore)}.")
