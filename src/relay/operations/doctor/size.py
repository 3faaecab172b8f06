"""Project the database's size from recent traffic and the retention settings."""

from relay.app.installation import one_line
from relay.app.wiring.runtime import system_runtime
from relay.domain.disk import LOW_DAYS
from relay.operations.backup.programs import format_size
from relay.operations.doctor.findings import NOT_CHECKED, Findings, ok, warning
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.disk.forecast import DiskForecast
from relay.store.maintenance.growth import measure_growth
from relay.store.maintenance.retention import RetentionPeriods
from relay.wording.disk import REMEDY, format_days_left


async def diagnose_size(database: Database, periods: RetentionPeriods) -> Findings:
    try:
        growth = await measure_growth(database, periods)
        disk = await DiskForecast(database, periods, system_runtime()).status()
    except StoreUnavailable as error:
        return (warning("size", f"{NOT_CHECKED}. {one_line(error)}"),)
    size = f"The database uses {format_size(growth.database_bytes)}"
    if not growth.events:
        return (ok("size", f"{size}, with no recent events to project its size from"),)
    text = (
        f"{size}. Its projected size is {format_size(growth.projected_bytes(periods))}, at "
        f"{growth.events / growth.days:,.0f} events a day and {periods.delivered_days}-day retention"
    )
    # `days_left` is the time until the volume is full. If that is zero, the separate disk check reports it.
    if disk is None or not disk.days_left:
        return (ok("size", text),)
    text = f"{text}. That does not fit on the volume. {format_days_left(disk.days_left)}"
    if disk.days_left < LOW_DAYS:
        return (warning("size", f"{text}. {REMEDY}"),)
    return (ok("size", text),)
