"""List receipts and deliveries, newest first.

The filters determine which index is scanned. Each page comes from one snapshot.

A scan is a function `(before, window, limit)`. It reads a batch of `window` rows older than the ID `before`. It returns
its `floor` and its matches. The floor is the ID at which it ended, or None if nothing older remains. To fill a page,
`scan_page` calls a scan at most once for each batch size in `WINDOWS`.
"""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.tenants import AllTenants
from relay.domain.delivery.lifecycle import FAILED_STATES, STATUSES_BY_STATE, DeliveryState, DeliveryStatus
from relay.store.auth.small_organizations import customers_if_few
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database
from relay.store.db.filters import ReceiptFilter, endpoints_named, type_match
from relay.store.db.paging import WINDOWS, Page, WindowScan, scan_page
from relay.store.journal.withholding import find_withheld
from relay.store.receipts.all_tenants import AllTenantsScan
from relay.store.receipts.filter_indexes import IndexedScan
from relay.store.receipts.lookup import Lookup
from relay.store.receipts.receipts import (
    DeliveryView,
    PastGeneration,
    ReceiptView,
    delivery_views,
    past_generations,
    receipt_view,
    withhold_deliveries,
    withhold_receipts,
)
from relay.store.receipts.statuses import events_with_delivery, events_with_status

NEWEST = UUID(int=(1 << 128) - 1)

OLDEST = UUID(int=0)

MAX_DELIVERIES = 100
"""Maximum number of deliveries shown for each receipt in a list."""

_TYPE_SAMPLE = (2_000, 1_000, 20)
"""How many of the newest events, how many types, and how many events of each type `sent_types` examines."""


@dataclass(frozen=True, slots=True)
class _ScanPlan:
    """A SQL statement and its filter arguments. `over_deliveries` means that it scans the deliveries table."""

    statement: str
    arguments: dict[str, Any]
    over_deliveries: bool = False


class HistoryReader:
    """Paginated lists of receipts and deliveries."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self.lookup = Lookup(database)

    async def receipts(
        self,
        tenant: str | AllTenants,
        filters: ReceiptFilter,
        *,
        before: UUID = NEWEST,
        limit: int,
        deliveries: int = MAX_DELIVERIES,
    ) -> Page[ReceiptView, UUID]:
        """List the tenant's receipts older than `before`, with up to `deliveries` deliveries each.

        Raise `UnknownConsumer` if the filter names an unknown endpoint. Across tenants, such a name matches nothing.
        """
        first = ids.first_at(filters.since) if filters.since else OLDEST
        before = min(before, ids.first_at(filters.until)) if filters.until else before
        # Without other filters, every row matches, so one batch is enough. The extra row shows whether more follow.
        windows = (limit + 1,) if isinstance(tenant, str) and filters.is_only_time else WINDOWS
        async with self._database.snapshot() as connection:
            scan, tenants = await receipt_scan(connection, tenant, filters, first)
            page = await scan_page(scan, before, limit, windows)
            return Page(await load_receipts(connection, tenants, page.items, deliveries), page.next)

    async def sent_types(self, tenant: str, source: str, start: str, last: UUID) -> list[str]:
        """List the event types with the prefix `start` in a sample of a source's events.

        `last` is the ID of the source's newest known receipt.
        """
        return [row[0] for row in await self._database.fetch("sent_types", tenant, source, start, last, *_TYPE_SAMPLE)]

    async def deliveries(
        self,
        tenant: str,
        endpoint: UUID,
        *,
        status: DeliveryStatus | None = None,
        states: Sequence[DeliveryState] | None = None,
        before: UUID = NEWEST,
        limit: int,
    ) -> Page[DeliveryView, UUID]:
        """List an endpoint's deliveries. The state is not indexed, so a page filtered by `states` can be short."""
        statuses: set[DeliveryStatus] = set()
        for state in DeliveryState if states is None else states:
            statuses.update(STATUSES_BY_STATE[state])
        if status is not None:
            statuses &= {status}
        async with self._database.snapshot() as connection:

            async def scan(start: UUID, window: int, wanted: int) -> tuple[UUID | None, Sequence[UUID]]:
                (row,) = await on(connection).fetch(
                    "walk_endpoint_deliveries", endpoint, start, window, wanted, list(statuses), states
                )
                return row["floor"], row["found"]

            page = await scan_page(scan, before, limit, (limit + 1,) if states is None else WINDOWS)
            rows = await on(connection).fetch("show_endpoint_deliveries", tenant, page.items)
            return Page(await withhold_deliveries(connection, delivery_views(rows)), page.next)


async def receipt_scan(
    connection: Connection, tenant: str | AllTenants, filters: ReceiptFilter, first: UUID
) -> tuple[WindowScan[UUID], Collection[str]]:
    """Return a scan of the receipts that match the filters, down to the ID `first`, and the tenants of its matches.

    The scan is built in layers. The general scan comes first. An index on a filter then replaces it or alternates with
    it. Finally, each remaining filter narrows the result.
    """
    endpoints: Collection[UUID] | None
    if isinstance(tenant, str):
        endpoints = await endpoints_named(connection, tenant, filters.consumer)
        plan = _choose_scan(filters, endpoints)
        scan, tenants = _window_scan(connection, plan, tenant, first), {tenant}
        # For one tenant, this only checks the receipts that an index finds against the filters.
        tenants_scan = AllTenantsScan(connection, tenant, (), filters, first)
    else:
        customers = await customers_if_few(connection, tenant.organization)
        scan = tenants_scan = AllTenantsScan(connection, tenant.organization, customers, filters, first)
        # Both sets grow as the scan runs.
        tenants = tenants_scan.tenants
        endpoints = None if filters.consumer is None else tenants_scan.endpoints
    if filters.subject is not None:
        scan = _keeping(subject_scan(tenant, tenants_scan), partial(_not_withheld, connection))
    else:
        scan = IndexedScan(connection, tenant, filters, first, scan, tenants_scan.matching)
    if filters.source is not None:
        scan = _narrowed(scan, connection, "from_source_among", filters.source)
    if filters.failed:
        scan = _narrowed(scan, connection, "in_states_among", endpoints, FAILED_STATES)
    if filters.delivery_states:
        scan = _narrowed(scan, connection, "in_states_among", endpoints, filters.delivery_states)
    if filters.delivery_state is not None:
        scan = _narrowed(scan, connection, "in_states_among", endpoints, [filters.delivery_state])
    if filters.progress is not None:
        scan = _narrowed(scan, connection, "progress_among", filters.progress)
    if filters.event_status is not None:
        scan = _keeping(scan, partial(events_with_status, connection, tenants, status=filters.event_status))
    if filters.delivery_status is not None:
        scan = _keeping(scan, partial(events_with_delivery, connection, endpoints, status=filters.delivery_status))
    return scan, tenants


def _choose_scan(filters: ReceiptFilter, endpoints: list[UUID] | None) -> _ScanPlan:
    """Choose the scan with the most selective index for the filters."""
    match = type_match(filters.type)
    common = {"open": filters.open, **match.arguments()}
    if filters.event_id is not None:
        event = filters.event_arguments()
        arguments = {**common, **event, "endpoints": endpoints or [], "any_endpoint": endpoints is None}
        return _ScanPlan("walk_receipts_of_event", arguments)
    if endpoints is not None:
        return _ScanPlan("walk_receipts_of_consumer", {**common, "endpoints": endpoints}, over_deliveries=True)
    if match.exact is not None:
        return _ScanPlan("walk_receipts_of_type", {"open": filters.open, "exact_type": match.exact})
    if filters.open:
        return _ScanPlan("walk_open_receipts", {"type_like": match.like}, over_deliveries=True)
    return _ScanPlan("walk_receipts", common)


def _window_scan(connection: Connection, plan: _ScanPlan, tenant: str, first: UUID) -> WindowScan[UUID]:
    async def read(before: UUID, window: int, limit: int) -> tuple[UUID | None, Sequence[UUID]]:
        if before <= first:
            return None, ()
        arguments = plan.arguments
        if plan.over_deliveries:
            arguments = {**arguments, "last_delivery": ids.last_delivery_before(before)}
        row = await on(connection).fetch_one(
            plan.statement, tenant=tenant, before_id=before, from_id=first, window=window, limit=limit, **arguments
        )
        assert row is not None, "expected one row, got none"
        return row["floor"], row["found"]

    return read


def _narrowed(scan: WindowScan[UUID], connection: Connection, statement: str, *arguments: object) -> WindowScan[UUID]:
    """Narrow a scan to the receipts that `statement` returns. It takes the candidates and then `arguments`."""

    async def read(before: UUID, window: int, _: int) -> tuple[UUID | None, Sequence[UUID]]:
        # Ask for every candidate. A scan of open receipts merges two indexes, and each can supply a whole window.
        floor, candidates = await scan(before, window, 2 * window)
        return floor, [row[0] for row in await on(connection).fetch(statement, candidates, *arguments)]

    return read


def _keeping(scan: WindowScan[UUID], select: Callable[[Sequence[UUID]], Awaitable[set[UUID]]]) -> WindowScan[UUID]:
    """Narrow a scan to the receipts that `select` returns for its candidates."""

    async def read(before: UUID, window: int, _: int) -> tuple[UUID | None, Sequence[UUID]]:
        floor, candidates = await scan(before, window, 2 * window)  # Ask for every candidate, as `_narrowed` does.
        selected = await select(candidates)
        return floor, [receipt for receipt in candidates if receipt in selected]

    return read


async def _not_withheld(connection: Connection, receipts: Sequence[UUID]) -> set[UUID]:
    return set(receipts).difference(await find_withheld(connection, receipts))


async def load_receipts(
    connection: Connection, tenants: Collection[str], receipts: Sequence[UUID], max_deliveries: int
) -> tuple[ReceiptView, ...]:
    if not receipts:
        return ()
    rows = await on(connection).fetch("show_receipts", tenants, receipts)
    if not max_deliveries:
        return await withhold_receipts(connection, [receipt_view(row, ()) for row in rows])
    deliveries: dict[UUID, list[DeliveryView]] = defaultdict(list)
    shown = delivery_views(await on(connection).fetch("show_deliveries_of_receipts", tenants, receipts, max_deliveries))
    for view in shown:
        deliveries[view.receipt_id].append(view)
    receipt_by_delivery = {view.id: view.receipt_id for view in shown}
    past: dict[UUID, list[PastGeneration]] = defaultdict(list)
    for generation in await past_generations(connection, shown):
        past[receipt_by_delivery[generation.delivery_id]].append(generation)
    views = [receipt_view(row, tuple(deliveries[row["id"]]), tuple(past[row["id"]])) for row in rows]
    return await withhold_receipts(connection, views)


def subject_scan(tenant: str | AllTenants, across: AllTenantsScan) -> WindowScan[UUID]:
    """Return a function for `scan_page` that finds one batch of the subject's receipts, newest first.

    `across` supplies the connection, the filters and the oldest receipt to read. It also checks each receipt that the
    index of subjects yields against the filters on state, type and endpoint.
    """
    # The statement takes either a tenant or an organization.
    tenant_and_organization = (tenant, None) if isinstance(tenant, str) else (None, tenant.organization)
    filters = across.filters

    async def read(before: UUID, window: int, limit: int) -> tuple[UUID | None, Sequence[UUID]]:
        (row,) = await on(across.connection).fetch(
            "receipts_of_subject",
            *tenant_and_organization,
            filters.subject,
            before,
            across.first,
            window,
            filters.event_id,
        )
        batch_end = row["floor"]  # None if no batch follows.
        return batch_end, await across.matching(row["found"], limit)

    return read
