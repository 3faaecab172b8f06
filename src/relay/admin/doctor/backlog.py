"""Check for disabled endpoints, open circuit breakers, dead letters and overdue retention.

These are warnings, because their cause is a receiver or a long-running transaction and Relay itself works.
"""

from __future__ import annotations

import shlex

from relay.admin.doctor.findings import Finding, Findings, fault, warning
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.db.inspection import Examination
from relay.store.maintenance.retention import Overdue, Retention, Windows

MOST = 20
"""The maximum number of endpoints to name per check."""


async def examine_standing(database: Database, windows: Windows) -> Findings:
    """Report conditions that need an operator's attention."""
    examination = Examination(database)
    try:
        disabled = await examination.disabled(MOST + 1)
        breakers = await examination.open_breakers()
        dead = await examination.dead_letters()
        overdue = await Retention(database).overdue(windows)
    except StoreUnavailable as away:
        return (fault("standing", " ".join(str(away).split())),)
    notes = [
        warning(
            f"endpoint {name}",
            f"Disabled ({reason}). Fix the cause, then run `relay endpoints resume {shlex.quote(name)}`.",
        )
        for name, reason in disabled[:MOST]
    ]
    if len(disabled) > MOST:
        notes.append(warning("endpoints", "More endpoints are disabled. Run `relay endpoints list` to see them."))
    if breakers:
        names = ", ".join(breakers[:MOST]) + (", …" if len(breakers) > MOST else "")
        notes.append(
            warning("breakers", f"Open after repeated failures: {names}. Run `relay endpoints show` to see until when.")
        )
    if dead:
        notes.append(warning("dead letters", f"{dead} in the dead-letter queue. See `relay dlq list`."))
    if overdue.attempts or overdue.events or overdue.unswept:
        notes.append(_behind(overdue))
    return tuple(notes)


def _behind(overdue: Overdue) -> Finding:
    told = (
        (overdue.attempts, "of attempts"),
        (overdue.events, "of events"),
        (overdue.unswept, "of leftover receipts"),
    )
    days = ", ".join(f"{count} {what}" for count, what in told if count)
    return warning(
        "retention",
        (
            f"Days of data more than a day past retention: {days}. Check that a dispatcher is running and that no "
            "long transaction is using the tables (docs/operations/maintenance.md)."
        ),
    )
