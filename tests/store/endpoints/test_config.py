"""Creating, updating, pausing, rotating and removing endpoints, with tenant isolation."""

import asyncio
from dataclasses import replace
from datetime import timedelta
from uuid import UUID

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import (
    AckMode,
    EndpointConfig,
    EndpointState,
    HttpMethod,
    OAuth2Options,
    RetryOn,
    SignatureProfile,
    TlsOptions,
)
from relay.domain.endpoints.stops import StopCause
from relay.store.db.errors import NameTaken, WriteRejected
from tests.store.harness import TENANT, Harness, new_id

OTHER = "acct_other"
FULL = EndpointConfig(
    name="ledger writer é",
    url="https://ledger.example/hook?x=1",
    event_types=("invoice.*", "*"),
    rate_per_second=2.5,
    burst=3,
    max_in_flight=7,
    timeout_seconds=4.5,
    retry={"max_attempts": 3, "base_seconds": 0.5},
    ack=AckMode.EXPLICIT,
    signature=SignatureProfile.STRIPE,
    headers={"X-Team": 'päy"ments', "X-Empty": ""},
    retry_on=RetryOn.ANY,
    success_statuses=(302,),
    method=HttpMethod.PUT,
    description="The ledger",
    metadata={"team": "billing"},
    tls=TlsOptions("ca", "certificate", Secret("key")),
    oauth2=OAuth2Options("https://example.com/token?x=1", "relay", Secret("secret"), ("write",)),
)


def reject_change(_: EndpointConfig) -> EndpointConfig:
    raise LookupError("not like this")


async def rules_version(world: Harness) -> int:
    return (await world.versions()).rules


async def test_created_endpoint_round_trips(harness: Harness) -> None:
    endpoint = new_id()
    created = await harness.endpoints.create(TENANT, endpoint, FULL, secret_id=new_id(), secret=Secret("whsec_x"))
    assert (created.id, created.tenant, created.config) == (endpoint, TENANT, FULL)
    assert (created.state, created.state_reason, created.previous_secret_expires_at) == (
        EndpointState.ACTIVE,
        None,
        None,
    )
    assert created.created_at == created.updated_at
    assert await harness.endpoints.get(TENANT, endpoint) == created
    assert await harness.endpoints.list(TENANT, limit=10) == [created]


async def test_secret_is_stored_encrypted(harness: Harness) -> None:
    await harness.add_endpoint(secret="whsec_very_plain")
    (row,) = await harness.sql("select ciphertext from secrets")
    assert b"very_plain" not in row["ciphertext"]
    assert harness.vault.decrypt(row["ciphertext"]) == Secret("whsec_very_plain")


async def test_duplicate_name_is_rejected_and_writes_nothing(harness: Harness) -> None:
    await harness.add_endpoint(EndpointConfig(name="ledger", url="http://127.0.0.1/"))
    before = await rules_version(harness)
    with pytest.raises(NameTaken):
        await harness.add_endpoint(EndpointConfig(name="ledger", url="http://127.0.0.1/other"))
    assert [await harness.count_rows(table) for table in ("endpoints", "endpoint_state", "secrets")] == [1, 1, 1]
    assert await rules_version(harness) == before


async def test_name_is_unique_per_tenant_among_live_endpoints(harness: Harness) -> None:
    await harness.add_tenant(OTHER, 1)
    config = EndpointConfig(name="ledger", url="http://127.0.0.1/")
    first = await harness.add_endpoint(config)
    await harness.add_endpoint(config, tenant=OTHER)
    await harness.endpoints.remove(TENANT, first)
    await harness.add_endpoint(config)


async def test_one_concurrent_create_wins_a_name(harness: Harness) -> None:
    config = EndpointConfig(name="ledger", url="http://127.0.0.1/")
    created = await asyncio.gather(*(harness.add_endpoint(config) for _ in range(8)), return_exceptions=True)
    assert [type(each) for each in created].count(UUID) == 1
    assert [type(each) for each in created].count(NameTaken) == 7


SECOND_STATE = "insert into endpoint_state (endpoint_id) values ($1)"
"""This must fail even if the existing row has a different `claimed_second`, which is part of the key."""


async def test_second_state_row_is_rejected(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.sql("update endpoint_state set claimed_second = 7")
    with pytest.raises(WriteRejected, match="has a state already"):
        await harness.sql(SECOND_STATE, endpoint)


async def test_concurrent_second_state_row_waits_and_is_rejected(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.sql("delete from endpoint_state")
    async with harness.database.transaction() as connection:
        await connection.execute(SECOND_STATE, endpoint)
        await connection.execute("update endpoint_state set claimed_second = 7")
        second = asyncio.create_task(harness.sql(SECOND_STATE, endpoint))
        await harness.until_blocked(second)
    with pytest.raises(WriteRejected, match="has a state already"):
        await second
    assert await harness.count_rows("endpoint_state") == 1


async def test_endpoints_are_paged_newest_first(harness: Harness) -> None:
    created = [await harness.add_endpoint() for _ in range(5)]
    newest_first = sorted(created, reverse=True)
    first = await harness.endpoints.list(TENANT, limit=2)
    second = await harness.endpoints.list(TENANT, before=first[-1].id, limit=2)
    third = await harness.endpoints.list(TENANT, before=second[-1].id, limit=2)
    assert [each.id for each in (*first, *second, *third)] == newest_first


async def test_concurrent_updates_are_not_lost(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(EndpointConfig(name="counted", url="http://127.0.0.1/", burst=1))
    changes = (
        harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, burst=config.burst + 1))
        for _ in range(20)
    )
    await asyncio.gather(*changes)
    newest = await harness.endpoints.get(TENANT, endpoint)
    assert newest is not None
    assert newest.config.burst == 21


async def test_all_fields_except_transport_can_be_updated(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    changed = await harness.endpoints.update(TENANT, endpoint, lambda _: FULL)
    assert changed is not None
    assert changed.config == FULL
    assert changed.updated_at > changed.created_at
    assert await harness.endpoints.get(TENANT, endpoint) == changed


async def test_rejected_update_changes_nothing(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    before, version = await harness.endpoints.get(TENANT, endpoint), await rules_version(harness)
    with pytest.raises(LookupError, match="not like this"):
        await harness.endpoints.update(TENANT, endpoint, reject_change)
    assert await harness.endpoints.get(TENANT, endpoint) == before
    assert await rules_version(harness) == version
    assert await harness.endpoints.update(TENANT, endpoint, lambda config: config) is not None


async def test_rename_to_taken_name_is_rejected(harness: Harness) -> None:
    await harness.add_endpoint(EndpointConfig(name="ledger", url="http://127.0.0.1/"))
    other = await harness.add_endpoint()
    before = await harness.endpoints.get(TENANT, other)
    with pytest.raises(NameTaken):
        await harness.endpoints.update(TENANT, other, lambda config: replace(config, name="ledger"))
    assert await harness.endpoints.get(TENANT, other) == before


@pytest.mark.parametrize(
    "bad",
    [{"event_types": ()}, {"rate_per_second": 0.0}, {"burst": 0}, {"max_in_flight": 0}, {"name": ""}, {"url": "\x00"}],
    ids=str,
)
async def test_database_rejects_invalid_configuration(harness: Harness, bad: dict[str, object]) -> None:
    config: EndpointConfig = replace(FULL, **bad)  # type: ignore[arg-type] # Keys are field names.
    with pytest.raises(WriteRejected):
        await harness.add_endpoint(config)


async def test_pause_and_resume(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    paused = await harness.endpoints.set_state(TENANT, endpoint, EndpointState.PAUSED, StopCause.IMPORT)
    assert paused is not None
    assert (paused.state, paused.state_cause) == (EndpointState.PAUSED, StopCause.IMPORT)
    resumed = await harness.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
    assert resumed is not None
    assert (resumed.state, resumed.state_reason) == (EndpointState.ACTIVE, None)


async def test_pause_keeps_rules_version(harness: Harness) -> None:
    """Events are still routed to a paused endpoint. They are held, not lost."""
    endpoint = await harness.add_endpoint()
    before = await rules_version(harness)
    await harness.endpoints.set_state(TENANT, endpoint, EndpointState.PAUSED)
    assert await rules_version(harness) == before


async def test_removed_endpoint_is_not_found(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    assert await harness.endpoints.remove(TENANT, endpoint) is True
    assert await harness.endpoints.remove(TENANT, endpoint) is False
    assert await harness.endpoints.get(TENANT, endpoint) is None
    assert await harness.endpoints.list(TENANT, limit=10) == []
    assert await harness.endpoints.update(TENANT, endpoint, reject_change) is None
    assert await harness.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE) is None


async def test_removing_unknown_endpoint_keeps_rules_version(harness: Harness) -> None:
    before = await rules_version(harness)
    assert await harness.endpoints.remove(TENANT, new_id()) is False
    assert await rules_version(harness) == before


async def test_other_tenants_endpoint_is_not_found(harness: Harness) -> None:
    await harness.add_tenant(OTHER, 1)
    endpoint = await harness.add_endpoint()
    before = await harness.endpoints.get(TENANT, endpoint)
    assert await harness.endpoints.get(OTHER, endpoint) is None
    assert await harness.endpoints.list(OTHER, limit=10) == []
    assert await harness.endpoints.update(OTHER, endpoint, reject_change) is None
    assert await harness.endpoints.set_state(OTHER, endpoint, EndpointState.PAUSED) is None
    assert await harness.endpoints.remove(OTHER, endpoint) is False
    rotated = await harness.endpoints.rotate_secret(
        OTHER, endpoint, secret_id=new_id(), secret=Secret("whsec_x"), overlap_seconds=1.0
    )
    assert rotated is None
    assert await harness.endpoints.get(TENANT, endpoint) == before


async def test_rotation_sets_previous_secret_expiry(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(secret="whsec_one")
    rotated = await harness.endpoints.rotate_secret(
        TENANT, endpoint, secret_id=new_id(), secret=Secret("whsec_two"), overlap_seconds=3600.0
    )
    assert rotated is not None
    assert rotated.previous_secret_expires_at == rotated.updated_at + timedelta(hours=1)


async def test_rotating_unknown_endpoint_stores_no_secret(harness: Harness) -> None:
    await harness.endpoints.rotate_secret(
        TENANT, new_id(), secret_id=new_id(), secret=Secret("whsec_x"), overlap_seconds=1.0
    )
    assert await harness.count_rows("secrets") == 0


async def test_snapshot_has_rules_and_partitions_of_all_tenants(harness: Harness) -> None:
    await harness.add_tenant(OTHER, 13)
    ours = await harness.add_endpoint(
        EndpointConfig(name="ledger", url="http://127.0.0.1/", event_types=("invoice.*",))
    )
    theirs = await harness.add_endpoint(EndpointConfig(name="audit", url="http://127.0.0.1/"), tenant=OTHER)
    gone = await harness.add_endpoint()
    await harness.endpoints.remove(TENANT, gone)
    snapshot = await harness.endpoints.snapshot()
    assert snapshot.partitions == {TENANT: 6, OTHER: 13}
    assert [(rule.endpoint_id, rule.consumer) for rule in snapshot.rules.route(TENANT, "invoice.paid")] == [
        (ours, "ledger")
    ]
    assert [rule.endpoint_id for rule in snapshot.rules.route(OTHER, "invoice.paid")] == [theirs]
    assert snapshot.rules.route(TENANT, "order.paid") == ()
    assert snapshot.rules.version == snapshot.versions.rules


async def test_snapshot_without_endpoints_has_no_rules(harness: Harness) -> None:
    snapshot = await harness.endpoints.snapshot()
    assert snapshot.rules.rules == ()
    assert snapshot.partitions == {TENANT: 6}


async def test_changed_since_detects_new_revision(harness: Harness) -> None:
    left, rotated, disabled = [await harness.add_endpoint() for _ in range(3)]
    await harness.endpoints.rotate_secret(
        TENANT, rotated, secret_id=new_id(), secret=Secret("whsec_two"), overlap_seconds=60.0
    )
    await harness.endpoints.set_state(TENANT, disabled, EndpointState.DISABLED)
    assert await harness.queue.changed_since({left: 1, rotated: 1, disabled: 1}) == {rotated}
    assert await harness.queue.changed_since({rotated: 2}) == set()
