"""Gateways load the routing rules once, then apply changes. Every snapshot is consistent."""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from relay.domain.endpoints.config import EndpointConfig
from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.journal import routing_rules
from relay.store.journal.routing_rules import RoutingSnapshot
from tests.store.harness import TENANT, Harness, new_id

OTHER = "acct_other"


def config_for(name: str, *patterns: str) -> EndpointConfig:
    return EndpointConfig(name=name, url="http://127.0.0.1/", event_types=patterns or ("*",))


def routed(snapshot: RoutingSnapshot, event_type: str = "a", tenant: str = TENANT) -> list[str]:
    return sorted(rule.consumer for rule in snapshot.rules.route(tenant, event_type))


@pytest.fixture
def full_loads(monkeypatch: pytest.MonkeyPatch) -> list[Database]:
    """Return a list that gains an entry each time all rules are loaded."""
    seen: list[Database] = []
    read = routing_rules._load_all  # Full loads are not visible through the public API.

    async def counting_load(database: Database, page_size: int) -> RoutingSnapshot:
        seen.append(database)
        return await read(database, page_size)

    monkeypatch.setattr(routing_rules, "_load_all", counting_load)
    return seen


async def test_changes_are_applied_without_full_load(harness: Harness, full_loads: list[Database]) -> None:
    await harness.add_endpoint(config_for("stays"))
    changing, leaving = (
        await harness.add_endpoint(config_for("changing", "b")),
        await harness.add_endpoint(config_for("leaving")),
    )
    known = await harness.endpoints.snapshot()

    await harness.add_endpoint(config_for("new"))
    await harness.endpoints.update(TENANT, changing, lambda config: replace(config, name="changed", event_types=("*",)))
    await harness.endpoints.remove(TENANT, leaving)
    current = await harness.endpoints.snapshot(known)

    assert routed(known) == ["leaving", "stays"]
    assert routed(current) == ["changed", "new", "stays"]
    assert len(full_loads) == 1
    assert current.versions == await harness.versions()
    assert current.rules.version == current.versions.rules


async def test_new_tenant_has_its_partition(harness: Harness) -> None:
    known = await harness.endpoints.snapshot()

    await harness.add_tenant(OTHER, 13)
    await harness.sql("update versions set credentials = credentials + 1")
    await harness.add_endpoint(config_for("theirs"), tenant=OTHER)
    current = await harness.endpoints.snapshot(known)

    assert current.partitions == {TENANT: 6, OTHER: 13}
    assert routed(current, tenant=OTHER) == ["theirs"]


async def test_snapshot_is_unchanged_without_changes(harness: Harness, full_loads: list[Database]) -> None:
    await harness.add_endpoint(config_for("stays"))
    known = await harness.endpoints.snapshot()

    current = await harness.endpoints.snapshot(known)

    assert (current.versions, current.mark, routed(current)) == (known.versions, known.mark, ["stays"])
    assert len(full_loads) == 1


async def test_unlogged_change_triggers_full_load(harness: Harness, full_loads: list[Database]) -> None:
    """During an upgrade, a process of the previous version changes rules this way."""
    known = await harness.endpoints.snapshot()

    await harness.add_endpoint(config_for("new"))
    await harness.sql("update versions set rules = rules + 1")
    current = await harness.endpoints.snapshot(known)

    assert routed(current) == ["new"]
    assert len(full_loads) == 2


async def test_diverged_version_triggers_full_load(harness: Harness) -> None:
    """This happens when a failover loses the last change and another one is made afterward."""
    lost = await harness.add_endpoint(config_for("lost"))
    known = await harness.endpoints.snapshot()

    # Simulate the new primary: the endpoint never existed, and another change has its version number.
    await harness.sql("delete from endpoint_state where endpoint_id = $1", lost)
    await harness.sql("delete from endpoints where id = $1", lost)
    await harness.sql("delete from rule_changes where version = $1", known.versions.rules)
    await harness.sql("update versions set rules = rules - 1")
    for name in ("other", "next"):
        await harness.add_endpoint(config_for(name))
    current = await harness.endpoints.snapshot(known)

    assert current.versions.rules == known.versions.rules + 1
    assert routed(current) == ["next", "other"]


async def test_version_rollback_triggers_full_load(harness: Harness) -> None:
    known = await harness.endpoints.snapshot()
    ahead = replace(known, versions=replace(known.versions, rules=known.versions.rules + 5))

    assert (await harness.endpoints.snapshot(ahead)).versions == known.versions


class Interrupted(Database):
    """A database that runs an action just before the nth connection is borrowed."""

    def __init__(self, inner: Database, before: int, action: Callable[[], Awaitable[object]]) -> None:
        self._inner = inner
        self._remaining = before
        self._action = action

    @asynccontextmanager
    async def connection(self, timeout: float | None = None) -> AsyncIterator[Connection]:
        self._remaining -= 1
        if self._remaining == 0:
            await self._action()
        async with self._inner.connection(timeout) as connection:
            yield connection


async def test_changes_during_paged_load_are_included(harness: Harness) -> None:
    """With one rule per page, change and remove the first two rules after they are read, and add another."""
    first, second = [await harness.add_endpoint(config_for(name)) for name in ("first", "second")]
    await harness.add_endpoint(config_for("third"))

    async def change() -> None:
        await harness.endpoints.update(TENANT, first, lambda config: replace(config, name="changed"))
        await harness.endpoints.remove(TENANT, second)
        await harness.add_endpoint(config_for("new"))

    found = await routing_rules.snapshot(Interrupted(harness.database, 4, change), page_size=1)

    assert routed(found) == ["changed", "new", "third"]
    assert found.versions == await harness.versions()


async def test_latest_ten_thousand_changes_are_kept(harness: Harness) -> None:
    await harness.sql("update versions set rules = 10004")
    await harness.sql(
        "insert into rule_changes (version, endpoint_id) select n, $1 from generate_series(5, 10004) n", new_id()
    )

    await harness.add_endpoint(config_for("new"))

    (row,) = await harness.sql("select count(*) as rows, min(version) as first, max(version) as last from rule_changes")
    assert tuple(row) == (10_000, 6, 10_005)
