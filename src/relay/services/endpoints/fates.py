"""Work out what a change does to each of an endpoint's undelivered events."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from uuid import UUID

from relay.domain.auth.portal import PortalQuota
from relay.domain.endpoints.config import Endpoint, EndpointConfig
from relay.domain.filters.event import FilterInput
from relay.domain.transformations.script import Script, Transformed
from relay.services.context import Context
from relay.services.endpoints.transformations.preview import first_attempt, run_script
from relay.services.endpoints.transformations.shared import shared_script
from relay.store.endpoints.excluded import (
    UNDELIVERED,
    WAITING,
    AffectedDeliveries,
    Examined,
    changes_subscription,
    rule_of,
)
from relay.store.endpoints.health import MAX_COUNTED
from relay.store.journal.matching import StoredEvents
from relay.web.errors import ErrorCode, ProblemError
from relay.wording.stakes import NONE, Backlog, Count, Fates

SCRIPT_SECONDS = 2.0
"""How long a new script is tried on waiting events."""


@dataclass(slots=True)
class _Tally:
    """The deliveries that already have a fate. `is_complete` is false if some were not read."""

    is_complete: bool
    taken: set[UUID] = field(default_factory=set)

    def remaining(self, deliveries: Iterable[Examined]) -> list[Examined]:
        return [each for each in deliveries if each.id not in self.taken]

    def take(self, deliveries: Iterable[Examined], *, is_exact: bool = True) -> Count:
        """Count those that had no fate yet."""
        fresh = self.remaining(deliveries)
        self.taken.update(each.id for each in fresh)
        return Count(len(fresh), is_exact and self.is_complete)


async def read_fates(
    ctx: Context, endpoint: Endpoint, config: EndpointConfig, *, cancels: bool, starts_skipping: bool
) -> Fates:
    """Give each event the first fate that it would meet under `config`. Read only what this change needs."""
    store, old = ctx.deps.store(AffectedDeliveries), endpoint.config
    rule = rule_of(endpoint, config) if cancels or _may_exclude(old, config) else None
    starts_replacing = config.latest_only and not old.latest_only
    old_script = new_script = None
    if config.transformation != old.transformation:
        old_script, new_script = await script_of(ctx, old), await script_of(ctx, config)
    found: list[Examined] = []
    is_complete = True
    if rule or starts_replacing:
        found, is_complete = await store.oldest(endpoint.id, UNDELIVERED, rule)
    elif starts_skipping or new_script:
        found, is_complete = await store.oldest(endpoint.id, WAITING)
    tally = _Tally(is_complete)
    pending = [each for each in found if each.status == "pending"]
    excluded = [each for each in found if each.is_excluded]

    from_other_sources = too_old = replaced = unsent = NONE
    if foreign := [each for each in excluded if config.source not in (None, each.source)]:
        from_other_sources = tally.take(foreign)
    canceled = _take_excluded(tally, excluded) if cancels else None
    skipped = Backlog()
    if starts_skipping:
        skipped = Backlog(tally.take(each for each in pending if not each.is_scheduled), tally.take(pending))
    elif config.max_age_seconds and config.max_age_seconds != old.max_age_seconds:
        aged = set(await store.too_old(endpoint.id, config.max_age_seconds, MAX_COUNTED))
        too_old = Count(len(aged - tally.taken), is_exact=len(aged) < MAX_COUNTED)
        tally.taken |= aged
    if starts_replacing:
        replaced = await _take_replaced(store, endpoint, tally, tally.remaining(found))
    if new_script and new_script != old_script:
        trial = ScriptTrial(ctx, old_script, new_script, ctx.deps.runtime.monotonic() + SCRIPT_SECONDS)
        failing, has_tried_all = await trial.find_unsent(endpoint, config, tally.remaining(pending))
        unsent = tally.take(failing, is_exact=has_tried_all)
    waiting, dead = canceled or (_take_excluded(tally, excluded) if rule else (NONE, NONE))
    checked = None if is_complete else len(found)
    return Fates(from_other_sources, waiting, dead, skipped, too_old, replaced, unsent, checked)


def _may_exclude(old: EndpointConfig, new: EndpointConfig) -> bool:
    """Return whether the subscription changes in any way other than by gaining types or wildcard sources."""
    if set(old.event_types) <= set(new.event_types):
        new = replace(new, event_types=old.event_types)
    if set(old.wildcard_sources) <= set(new.wildcard_sources):
        new = replace(new, wildcard_sources=old.wildcard_sources)
    return changes_subscription(old, new)


def _take_excluded(tally: _Tally, excluded: Sequence[Examined]) -> tuple[Count, Count]:
    """Count the waiting events, and the dead letters."""
    waiting = tally.take(each for each in excluded if each.status != "dead")
    return waiting, tally.take(excluded) if tally.remaining(excluded) else NONE


async def _take_replaced(
    store: AffectedDeliveries, endpoint: Endpoint, tally: _Tally, undelivered: Sequence[Examined]
) -> Count:
    """Count what `latest_only` replaces. A dead letter yields to any later event, a pending one only to another."""
    dead = [each for each in undelivered if each.status == "dead"]
    pending = [each for each in undelivered if each.status == "pending"]
    delivered, is_exact = await store.oldest(endpoint.id, ["delivered"], after=dead[0].id) if dead else ([], True)
    outdated = _outdated(pending, pending) + _outdated(dead, [*undelivered, *delivered])
    return tally.take(outdated, is_exact=is_exact)


def _outdated(deliveries: Iterable[Examined], successors: Iterable[Examined]) -> list[Examined]:
    newest = {each.series: each.id for each in sorted(successors)}
    return [each for each in deliveries if each.series is not None and each.id < newest[each.series]]


async def script_of(ctx: Context, config: EndpointConfig) -> Script | None:
    """Return the script that an endpoint runs: its own, or else its organization's."""
    own = config.transformation
    return own.script if own and own.enabled else await shared_script(ctx, config)


@dataclass(frozen=True, slots=True)
class ScriptTrial:
    """A comparison of two scripts on waiting events. No run starts after `deadline`."""

    ctx: Context
    old: Script | None
    new: Script
    deadline: float

    async def find_unsent(
        self, endpoint: Endpoint, config: EndpointConfig, waiting: Sequence[Examined]
    ) -> tuple[list[Examined], bool]:
        """Return the deliveries that only the new script fails or cancels, and whether all were tried."""
        by_receipt = {each.receipt_id: each for each in waiting}
        unread: Sequence[UUID] = list(by_receipt)
        unsent: list[Examined] = []
        if unread and not await self._use_quota():
            return unsent, False
        while unread:
            events, unread = await self.ctx.deps.store(StoredEvents).read(endpoint.tenant, unread)
            for receipt, event in events.items():
                if self.ctx.deps.runtime.monotonic() >= self.deadline:
                    return unsent, False
                if await self._sends(self.new, endpoint.id, config, event):
                    continue
                if self.old is None or await self._sends(self.old, endpoint.id, endpoint.config, event):
                    unsent.append(by_receipt[receipt])
        return unsent, True

    async def _use_quota(self) -> bool:
        """Return False if a customer has used up its script tests, which must not keep it from saving."""
        try:
            await self.ctx.use_portal_quota(PortalQuota.BULK_SCRIPT_TESTS)
        except ProblemError as error:
            if error.problem.code is not ErrorCode.RATE_LIMITED:
                raise
            return False
        return True

    async def _sends(self, script: Script, endpoint_id: UUID, config: EndpointConfig, event: FilterInput) -> bool:
        is_restricted = script.by_customer and (self.ctx.is_restricted or config.public_only)
        attempt = first_attempt(endpoint_id, event)
        _, result = await run_script(self.ctx, config, script, attempt, has_restricted_author=is_restricted)
        return isinstance(result.outcome, Transformed)
