"""Load a gateway's routing rules and keep them up to date.

The first load reads all rules in pages, and later loads read only the changes. The time to apply an endpoint change
therefore does not grow with the number of endpoints. The rules in a snapshot always match its version numbers.
"""

import json
from collections.abc import Sequence
from dataclasses import dataclass
from uuid import UUID

import msgspec

from relay.domain.endpoints.source_link import filtered_source
from relay.domain.events.routing import Rule, RuleSet
from relay.domain.filters.pattern import Filter
from relay.domain.shared_map import SharedMap
from relay.store.db.database import Database
from relay.store.journal.append import Versions

PAGE_SIZE = 2_000
"""Number of routing rules loaded per query. Each query takes a few milliseconds on the server and on the event loop."""

_FIRST = UUID(int=0)


@dataclass(frozen=True, slots=True)
class RoutingSnapshot:
    """The routing configuration and its version numbers.

    `partitions` has the journal partition of each tenant that is not a customer.

    `mark` is a UUID that identifies this version of the rules, because a failover can cause a version number to be
    reused. It is None until the rules first change. `credentials_mark` does the same for the credentials version, which
    covers `partitions`.
    """

    versions: Versions
    rules: RuleSet
    partitions: SharedMap[str, int]
    mark: UUID | None = None
    credentials_mark: UUID | None = None


async def snapshot(
    database: Database, known: RoutingSnapshot | None = None, *, page_size: int = PAGE_SIZE
) -> RoutingSnapshot:
    """Return the current routing rules. If `known` is given, try to load only the changes since that snapshot."""
    found = None if known is None else await _apply_changes(database, known)
    while found is None:
        # The rules can change between two pages. Applying those changes afterward makes the result consistent.
        found = await _apply_changes(database, await _load_all(database, page_size))
    return found


def read_rule(  # noqa: PLR0913, PLR0917 - one argument for each column
    endpoint: UUID,
    name: str,
    tenant: str,
    patterns: tuple[str, ...],
    filter_text: str | None,
    channels: Sequence[str],
    source: str | None,
    wildcard_sources: Sequence[str],
    skips: bool = False,
) -> Rule:
    """Build a routing rule from the columns of an endpoint."""
    filters_source = False
    if source is not None and filter_text is not None:
        filters_source = filtered_source(json.loads(filter_text)) == source
    return Rule(
        endpoint,
        name,
        tenant,
        patterns,
        None if filter_text is None else Filter(filter_text),
        frozenset(channels) or None,
        source,
        filters_source,
        tuple(wildcard_sources),
        skips,
    )


async def _load_all(database: Database, page_size: int) -> RoutingSnapshot:
    """Load all rules in pages. The version numbers are read first, so the pages may include later changes."""
    # Without known versions, this returns the current versions and the partitions of all top-level tenants.
    row = await database.fetch_one("changed_rules", None, None, None, None)
    assert row is not None, "the first migration creates the versions row"
    rules: list[Rule] = []
    # Intern repeated tenants and patterns. This halves the memory used by a million endpoints.
    tenants: dict[str, str] = {}
    interned_patterns: dict[tuple[str, ...], tuple[str, ...]] = {}
    after, row_count = _FIRST, page_size
    while row_count == page_size:
        page = await database.fetch("list_rules", after, page_size)
        for endpoint, tenant, name, event_types, *conditions in page:
            if event_types is None:  # The endpoint has no rule, as when it was removed.
                continue
            patterns = tuple(event_types)
            patterns = interned_patterns.setdefault(patterns, patterns)
            rules.append(read_rule(endpoint, name, tenants.setdefault(tenant, tenant), patterns, *conditions))
        row_count = len(page)
        after = page[-1]["id"] if page else after
    versions = Versions(row["rules"], row["credentials"], row["schemas"])
    partitions = _with_tenants(SharedMap(), row["tenants"])
    return RoutingSnapshot(versions, RuleSet(versions.rules, rules), partitions, row["mark"], row["credentials_mark"])


async def _apply_changes(database: Database, known: RoutingSnapshot) -> RoutingSnapshot | None:
    """Return `known` with later changes applied, or None if the change log is incomplete."""
    row = await database.fetch_one(
        "changed_rules", known.versions.rules, known.mark, known.versions.credentials, known.credentials_mark
    )
    assert row is not None, "the first migration creates the versions row"
    if not row["is_complete"]:
        return None
    changed, removed = [], []
    for change in _CHANGES.decode(row["changes"] or "[]"):
        id_text, tenant, name, patterns, filter_text, channels, source, vendors, skips = change
        endpoint = UUID(id_text)
        if patterns is None:  # The endpoint no longer has a rule.
            removed.append((tenant, endpoint))
        else:
            changed.append(read_rule(endpoint, name, tenant, patterns, filter_text, channels, source, vendors, skips))
    rules = known.rules.with_changes(row["rules"], changed, removed)
    versions = Versions(row["rules"], row["credentials"], row["schemas"])
    partitions = _with_tenants(known.partitions, row["tenants"])
    return RoutingSnapshot(versions, rules, partitions, row["mark"], row["credentials_mark"])


def _with_tenants(partitions: SharedMap[str, int], tenants: str | None) -> SharedMap[str, int]:
    """Apply `tenants`, a JSON object with each changed tenant's partition. A null partition removes the tenant."""
    return partitions.with_changes(_TENANTS.decode(tenants or "{}"))


# Each change is (endpoint ID, tenant, name, event type patterns, filter, channels, source, wildcard sources, skips).
_CHANGES = msgspec.json.Decoder(
    list[tuple[str, str, str, tuple[str, ...] | None, str | None, list[str], str | None, list[str], bool]]
)
_TENANTS = msgspec.json.Decoder(dict[str, int | None])
