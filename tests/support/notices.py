"""Run the notifier on the API harness, and let time pass for it."""

from relay.app.wiring.notices import notice_stores
from relay.app.wiring.runtime import system_runtime
from relay.domain.disk import MIB, DiskSpace, DiskStatus
from relay.extras.notices.notifier import Notifier
from relay.store.disk.forecast import DiskForecast
from relay.store.maintenance.retention import DEFAULT_RETENTION

_TIMES = {
    "endpoint_state": "failing_since first_failed_at last_failed_at outage_since opened_at",
    "disabled_periods": "disabled_at turned_off_at",
    "deliveries": "dead_at generation_started_at claimed_at",
    "receipts": "unrouted_at",
    "channel_checks": "checked_at",
    "clock_periods": "accepting_at gap_since gap_until",
    "email_holds": "held_at",
    "producer_errors": "first_at last_at",
    "email_recipients": "due_at refilled_at widespread_since widespread_until",
    "sources": "created_at expected_since",
    "secrets": "created_at",
    "rejections": "received_at",
}
_DOCUMENTS = {
    "email_recipients": "memory",
    "sources": "last_event last_duplicate last_rejection rejected seen_types losses",
}
_SHIFT = r"""
create or replace function pg_temp.shifted(document jsonb, by interval) returns jsonb language plpgsql as $$ begin
    return case when jsonb_typeof(document) = 'object'
                then (select coalesce(jsonb_object_agg(key, pg_temp.shifted(value, by)), '{}')
                      from jsonb_each(document))
                when jsonb_typeof(document) = 'array'
                then to_jsonb(array(select pg_temp.shifted(value, by) from jsonb_array_elements(document)))
                when document #>> '{}' ~ '^\d{4}-\d\d-\d\dT' then to_jsonb((document #>> '{}')::timestamptz - by)
                else document end;
end $$
"""


class Disk:
    """A volume whose space a test sets."""

    available = 3000

    async def status(self):
        return DiskStatus(DiskSpace(6000 * MIB, (512 + self.available) * MIB), None)


def create_notifier(harness, mailer=None, emit=lambda _: None, disk=None):
    runtime = system_runtime()
    disk = disk or DiskForecast(harness.database, DEFAULT_RETENTION, runtime)
    return Notifier(notice_stores(harness.database, disk), mailer, runtime, emit)


async def pass_time(harness, duration):
    """Move the times that notices depend on into the past. IDs and due times stay."""
    changes = [(table, f"{each} = {each} - $1::interval") for table in _TIMES for each in _TIMES[table].split()]
    changes += [
        (table, f"{each} = pg_temp.shifted({each}, $1)") for table in _DOCUMENTS for each in _DOCUMENTS[table].split()
    ]
    async with harness.database.transaction() as connection:
        await connection.execute(_SHIFT)
        for table in _TIMES:
            assignments = ", ".join(change for each, change in changes if each == table)
            await connection.execute(f"update {table} set {assignments}", duration)  # noqa: S608 - constants
        await connection.execute("drop function pg_temp.shifted")
