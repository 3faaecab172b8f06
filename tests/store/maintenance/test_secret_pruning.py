"""Secrets are pruned only once nothing can need them, even during concurrent rotations and sends."""

from dataclasses import replace
from datetime import timedelta
from uuid import UUID

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.endpoints.config import Transformation
from relay.domain.endpoints.destination import Destination
from relay.domain.transformations.script import Script
from relay.store.db.database import Database
from relay.store.encryption.reencryption import Reencryption, SecretCounts
from relay.store.maintenance.retention import Retention
from tests.store.harness import TENANT, UNLIMITED, Harness, attempt, new_id, single_connection
from tests.store.verification import run_verification
from tests.support.credentials import CredentialFactory

GRACE = 3600.0


@pytest.fixture
def retention(harness: Harness) -> Retention:
    return Retention(harness.database)


async def prune_all(retention: Retention, *, batch: int = 100) -> None:
    while await retention.prune_secrets(grace_seconds=GRACE, batch=batch):
        pass


async def advance_hours(world: Harness, hours: int) -> None:
    """Simulate the passage of time for secrets, endpoints and sources."""
    passed = timedelta(hours=hours)
    await world.sql("update secrets set created_at = created_at - $1::interval", passed)
    await world.sql(
        "update endpoints set removed_at = removed_at - $1::interval,"
        " previous_secret_expires_at = previous_secret_expires_at - $1::interval", passed
    )  # fmt: skip
    await world.sql(
        "update sources set removed_at = removed_at - $1::interval,"
        " previous_secret_expires_at = previous_secret_expires_at - $1::interval", passed
    )  # fmt: skip


async def rotate(world: Harness, endpoint: UUID, secret: str, *, overlap_seconds: float = 3600.0) -> None:
    await world.endpoints.rotate_secret(
        TENANT, endpoint, secret_id=new_id(), secret=Secret(secret), overlap_seconds=overlap_seconds
    )


async def signing_secrets(world: Harness, endpoint: UUID) -> tuple[str, str | None]:
    """Return the current and previous secrets."""
    (found,) = (await world.destinations.read([endpoint])).values()
    assert isinstance(found, Destination)
    return found.secret.expose(), found.previous_secret.expose() if found.previous_secret else None


async def test_superseded_secret_is_pruned_and_active_ones_stay(harness: Harness, retention: Retention) -> None:
    endpoint = await harness.add_endpoint(secret="whsec_one")
    await rotate(harness, endpoint, "whsec_two", overlap_seconds=86_400.0)
    await rotate(harness, endpoint, "whsec_three", overlap_seconds=86_400.0)
    await advance_hours(harness, 2)
    await prune_all(retention)
    assert await harness.count_rows("secrets") == 2
    assert await signing_secrets(harness, endpoint) == ("whsec_three", "whsec_two")


@pytest.mark.parametrize(("hours", "kept"), [(1, 2), (2, 2), (3, 1)])
async def test_previous_secret_is_pruned_an_hour_after_overlap(
    harness: Harness, retention: Retention, hours: int, kept: int
) -> None:
    endpoint = await harness.add_endpoint(secret="whsec_one")
    await rotate(harness, endpoint, "whsec_two", overlap_seconds=3660.0)
    await advance_hours(harness, hours)
    await prune_all(retention)
    assert await harness.count_rows("secrets") == kept
    stored = await harness.endpoints.get(TENANT, endpoint)
    assert stored is not None
    assert (stored.previous_secret_expires_at is None) is (kept == 1)


async def test_removed_endpoints_secrets_are_pruned_after_an_hour(harness: Harness, retention: Retention) -> None:
    endpoint = await harness.add_endpoint()
    await rotate(harness, endpoint, "whsec_two", overlap_seconds=86_400.0)
    await harness.endpoints.remove(TENANT, endpoint)
    await prune_all(retention)
    assert await harness.count_rows("secrets") == 2
    await advance_hours(harness, 2)
    await prune_all(retention)
    assert await harness.count_rows("secrets") == 0
    assert (await run_verification(harness)).ok


@pytest.mark.parametrize("is_leased", [False, True], ids=["waiting", "in flight"])
async def test_removed_endpoint_keeps_secret_while_it_has_backlog(
    harness: Harness, retention: Retention, is_leased: bool
) -> None:
    endpoint = await harness.add_endpoint(secret="whsec_one")
    await harness.enqueue(1, endpoint)
    claimed = await harness.claim_one() if is_leased else None
    await harness.endpoints.remove(TENANT, endpoint)
    await advance_hours(harness, 2)
    await prune_all(retention)
    assert await signing_secrets(harness, endpoint) == ("whsec_one", None)
    if claimed is not None:
        await harness.record(attempt(claimed, DeliveryTransition.RETRY, delay=0.0))
    await harness.queue.dead_letter_removed(batch=10)
    await prune_all(retention)
    assert await harness.count_rows("secrets") == 0
    assert (await run_verification(harness)).ok


async def test_endpoint_with_pruned_secret_has_no_destination(harness: Harness, retention: Retention) -> None:
    """The delivery is then released like any other unsendable one, and the reaper dead-letters it."""
    endpoint = await harness.add_endpoint()
    await harness.endpoints.remove(TENANT, endpoint)
    await advance_hours(harness, 2)
    await prune_all(retention)
    assert await harness.destinations.read([endpoint]) == {}


async def test_removed_sources_secrets_are_pruned_and_active_one_stays(database: Database, harness: Harness) -> None:
    admin = CredentialFactory(database, harness.vault)
    await admin.key()
    removed, rotated = await admin.source("hmac"), await admin.source("hmac")
    await admin.rotate(rotated, overlap_seconds=60.0)
    await admin.remove(removed)
    retention = Retention(database)
    await prune_all(retention)
    assert await harness.count_rows("secrets") == 3
    await advance_hours(harness, 2)
    await prune_all(retention)
    assert await harness.sql(
        "select s.removed_at is null as stays, s.secret_id is not null as signs, s.previous_secret_id from sources s"
        " where s.auth <> '{}' order by stays"
    ) == [(False, False, None), (True, True, None)]
    assert await harness.count_rows("secrets") == 1


async def test_removed_source_keeps_its_secret_while_it_has_a_handler(
    database: Database, harness: Harness, retention: Retention
) -> None:
    admin = CredentialFactory(database, harness.vault)
    await admin.key()
    await admin.remove(await admin.source("hmac"))
    await harness.add_endpoint()
    await harness.sql(
        "update endpoints set sign_as_vendor = true, source = (select name from sources where auth <> '{}')"
    )
    await advance_hours(harness, 2)
    kept = "select from sources where secret_id is not null"
    await prune_all(retention)
    assert len(await harness.sql(kept)) == 1
    await harness.sql("update endpoints set sign_as_vendor = false")
    await prune_all(retention)
    assert await harness.sql(kept) == []


async def test_secret_of_uncommitted_rotation_is_not_pruned(harness: Harness, retention: Retention) -> None:
    endpoint = await harness.add_endpoint(secret="whsec_one")
    await advance_hours(harness, 2)
    async with harness.database.transaction() as connection:
        await rotate(
            Harness.for_database(single_connection(connection), vault=harness.vault),
            endpoint,
            "whsec_two",
            overlap_seconds=0.0,
        )
        await prune_all(retention)
    await prune_all(retention)
    assert await signing_secrets(harness, endpoint) == ("whsec_two", None)
    assert await harness.count_rows("secrets") == 2


async def test_pruning_skips_endpoint_being_rotated(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(secret="whsec_one")
    await rotate(harness, endpoint, "whsec_two", overlap_seconds=1.0)
    await advance_hours(harness, 2)
    async with harness.database.transaction() as connection:
        other = Harness.for_database(single_connection(connection), vault=harness.vault)
        await rotate(other, endpoint, "whsec_three")
        # The row is locked, so it is left for the next round.
        assert await Retention(harness.database).prune_secrets(grace_seconds=GRACE, batch=10) == 0
    await prune_all(Retention(harness.database))
    assert await signing_secrets(harness, endpoint) == ("whsec_three", "whsec_two")


async def test_secret_counts_are_correct_after_pruning(harness: Harness, retention: Retention) -> None:
    kept, removed = await harness.add_endpoint(), await harness.add_endpoint()
    await harness.endpoints.remove(TENANT, removed)
    await advance_hours(harness, 2)
    await prune_all(retention)
    assert await Reencryption(harness.database, harness.vault).count_secrets() == SecretCounts(
        newest=1, older=0, unreadable=0
    )
    assert await signing_secrets(harness, kept) == ("whsec_one", None)


async def test_secrets_are_pruned_in_batches(harness: Harness, retention: Retention) -> None:
    for endpoint in await harness.add_endpoints(5):
        await harness.endpoints.remove(TENANT, endpoint)
    await advance_hours(harness, 2)
    assert await retention.prune_secrets(grace_seconds=GRACE, batch=2) == 4
    assert await harness.count_rows("secrets") == 3
    await prune_all(retention, batch=2)
    assert await harness.count_rows("secrets") == 0


async def test_receiver_credentials_are_kept_until_replaced_or_removed(harness, retention):
    endpoint = await harness.add_endpoint(replace(UNLIMITED, name="ledger", headers={"X-Key": "old"}))
    await harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, headers={"X-Key": "new"}))
    await advance_hours(harness, 2)
    await prune_all(retention)
    assert await harness.count_rows("secrets") == 2
    assert (await harness.destinations.read([endpoint]))[endpoint].headers == (("X-Key", "new"),)

    await harness.endpoints.remove(TENANT, endpoint)
    await advance_hours(harness, 2)
    await prune_all(retention)
    assert await harness.count_rows("secrets") == 0


async def test_replaced_script_is_kept_while_an_event_may_have_used_it(harness, retention):
    old, new = (Transformation(Script(code, {"key": code})) for code in ("old", "new"))
    endpoint = await harness.add_endpoint(replace(UNLIMITED, name="ledger", transformation=old))
    await harness.enqueue(1, endpoint)
    await harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, transformation=new))
    await advance_hours(harness, 72)
    await harness.sql("update transformations set replaced_at = replaced_at - interval '3 days'")
    for event_age_days, kept in ((4, old.script), (0, None)):
        await harness.sql("update receipts set journal_day = current_date - $1::integer", event_age_days)
        await prune_all(retention)
        assert await harness.destinations.script(endpoint, 1) == kept
    assert await harness.destinations.script(endpoint, 2) == new.script
    assert await harness.count_rows("secrets") == 2
