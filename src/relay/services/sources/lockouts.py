"""Find out whether an edit of an application's source would reject a producer that is still publishing."""

from collections.abc import Sequence

from relay.domain.auth.credentials import ORGANIZATION_SOURCE_PREFIX, SourceConfig
from relay.domain.events.routing import ALL, matching_patterns
from relay.services.context import Context
from relay.services.sources.preparation import PreparedSource
from relay.store.db.errors import StoreUnavailable
from relay.store.journal.matching import StoredEvents
from relay.store.sources.source_rows import SourceRow
from relay.wording import lockouts
from relay.wording.stakes import Stake


async def read_lockouts(ctx: Context, source: SourceRow | None, prepared: PreparedSource) -> list[Stake]:
    """Return the stakes of added authentication methods and of excluded types. A failed check is a stake too."""
    new = prepared.config
    if source is None or not isinstance(new, SourceConfig):
        return []
    added = [method for method in new.auth if method not in source.auth]
    may_exclude = _may_exclude(source.event_types, new.event_types)
    if not (added or may_exclude):
        return []
    names = [source.name, ORGANIZATION_SOURCE_PREFIX + source.name]  # In a customer, it can have either name.
    since = ctx.deps.runtime.now() - lockouts.RECENT
    samples = ctx.deps.store(StoredEvents).samples
    try:
        published, is_complete = await samples.types_of_source(source.tenant, names, since, needs_all=may_exclude)
    except StoreUnavailable:
        return [lockouts.UNCHECKED]
    stakes = []
    if added and published:
        replaces_secret = source.has_secret and new.needs_new_secret(source.config)
        stakes.append(lockouts.adding_auth(added, replaces_secret=replaces_secret))
    allowed = [event_type for event_type in published if _allows(source.event_types, event_type)]
    if excluded := [event_type for event_type in allowed if not _allows(new.event_types, event_type)]:
        stakes.append(lockouts.excluding_types(excluded))
    if not stakes and not is_complete:
        return [lockouts.UNCHECKED]
    return stakes


def _may_exclude(old: Sequence[str] | None, new: Sequence[str] | None) -> bool:
    if new is None or ALL in new:
        return False
    return old is None or not set(old) <= set(new)


def _allows(patterns: Sequence[str] | None, event_type: str) -> bool:
    return patterns is None or not set(patterns).isdisjoint(matching_patterns(event_type))
