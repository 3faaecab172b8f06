"""Describe an old database snapshot for the console, `relay doctor` and notices."""

from relay.domain.snapshots import OldSnapshot
from relay.wording.durations import format_duration

TITLE = "An old database snapshot is slowing Relay"
END_TITLE = "The old database snapshot was released"


def describe_snapshot(snapshot: OldSnapshot) -> str:
    if snapshot.pid is None:
        who, remedy = "A prepared transaction", "Find it in pg_prepared_xacts, and commit it or roll it back"
    else:
        who = f"Database session {snapshot.pid}"
        remedy = f"End its transaction, or run `select pg_terminate_backend({snapshot.pid})`"
    name = f" ({snapshot.application})" if snapshot.application else ""
    age = "" if snapshot.age is None else f" for {format_duration(snapshot.age.total_seconds() * 1000)}"
    return (
        f"{who} of user {snapshot.role or 'unknown'}{name} has held a snapshot{age}, across "
        f"{snapshot.transactions:,} later transactions. Events are still delivered, but ever more slowly, because "
        f"PostgreSQL cannot remove old rows. {remedy}."
    )
