"""A sample report of the health signals."""

from relay.domain.telemetry import maintenance as h

REPORT = h.QueueMeasured(
    active_customers=35,
    failing_customers=30,
    widespread_failures=1,
    scheduled=4,
    pending=3,
    in_flight=2,
    dead=7,
    oldest_pending_age=1.5,
    oldest_open_receipt_age=61.0,
    dead_by_consumer=(("billing", 4), ("ledger", 3)),
    open_breakers=("ledger",),
    default_partition_rows=1,
    journal_default_partition_rows=2,
    leases_expired=5,
    unaccounted=None,
    days_ahead=((h.DayTable.JOURNAL, 14), (h.DayTable.ATTEMPTS, 13)),
)
