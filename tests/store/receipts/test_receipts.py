"""Reading receipts, deliveries and attempts, with tenant isolation."""

import hashlib

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus, DeliveryTransition
from relay.domain.endpoints.config import EndpointState
from tests.store.harness import TENANT, Harness, attempt, event, new_id

OTHER = "acct_other"


async def test_receipt_shows_envelope_and_progress(harness: Harness) -> None:
    endpoints = await harness.add_endpoints(2)
    added = event(to=endpoints, payload=b"abc\x00")
    await harness.append(added)
    await harness.record(attempt((await harness.claim()).deliveries[0]))
    view = await harness.receipts.get(TENANT, added.envelope.receipt_id)
    assert view is not None
    assert (view.payload_bytes, view.payload_sha256) == (4, hashlib.sha256(b"abc\x00").digest())
    assert (view.expected, view.acked, view.redriven, view.outcome, view.closed_at) == (2, 1, False, None, None)
    assert (view.tenant, view.rules_version) == (TENANT, (await harness.versions()).rules)
    assert abs(await harness.value("select extract(epoch from now() - $1)::float", view.committed_at)) < 30


async def test_receipt_lists_only_its_own_deliveries(harness: Harness) -> None:
    """Receipts from the same millisecond are adjacent in the key that is used to find deliveries."""
    (endpoint,) = await harness.add_endpoints(1)
    neighbors = [new_id(unix_ms=new_id().int >> 80) for _ in range(20)]
    await harness.append(*(event(to=(endpoint,), receipt=receipt) for receipt in neighbors))
    for receipt in neighbors:
        view = await harness.receipts.get(TENANT, receipt)
        assert view is not None
        assert [each.receipt_id for each in view.deliveries] == [receipt]


async def test_receipts_sharing_key_range_do_not_mix_deliveries(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    first = new_id()
    second = ids.delivery_id(first, b"\xff\xff\xff\xfe")
    added = event(to=(endpoint,), receipt=second)
    await harness.append(event(receipt=first), added)
    view = await harness.receipts.get(TENANT, first)
    assert view is not None
    assert view.deliveries == ()


async def test_delivery_view_has_all_fields(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    claimed = await harness.claim_one()
    await harness.record(attempt(claimed, DeliveryTransition.RETRY, delay=60.0, reason="server_error"))
    view = await harness.receipts.delivery(TENANT, claimed.id)
    assert view is not None
    assert (view.id, view.receipt_id, view.endpoint_id) == (claimed.id, claimed.receipt_id, endpoint)
    assert (view.status, view.attempts, view.generation) == (DeliveryStatus.PENDING, 1, 0)
    assert (view.last_error, view.awaits_ack, view.dead_reason) == ("server_error", False, None)
    assert (view.acked_at, view.dead_at, view.held_reason, view.held_until) == (None, None, None, None)
    assert view.consumer == endpoint.hex
    assert view.endpoint_state is EndpointState.ACTIVE


async def test_delivery_shows_paused_endpoint(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    await harness.endpoints.set_state(TENANT, endpoint, EndpointState.PAUSED)
    claimed = await harness.value("select id from deliveries")
    view = await harness.receipts.delivery(TENANT, claimed)
    assert view is not None
    assert view.endpoint_state is EndpointState.PAUSED


async def test_expired_hold_is_not_shown(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    await harness.sql("update endpoint_state set held_until = now() - interval '1 second', held_reason = 'retry_after'")
    view = await harness.receipts.delivery(TENANT, await harness.value("select id from deliveries"))
    assert view is not None
    assert (view.held_reason, view.held_until) == (None, None)


async def test_receipt_keeps_name_of_removed_endpoint(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    (receipt,) = await harness.enqueue(1, endpoint)
    await harness.endpoints.remove(TENANT, endpoint)
    await harness.queue.dead_letter_removed(batch=10)
    view = await harness.receipts.get(TENANT, receipt)
    assert view is not None
    (delivery,) = view.deliveries
    assert (delivery.consumer, delivery.dead_reason) == (endpoint.hex, DeadReason.ENDPOINT_REMOVED)


async def test_attempts_are_listed_in_order(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    for _ in range(4):
        await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RETRY))
    view = await harness.receipts.delivery(TENANT, await harness.value("select id from deliveries"))
    assert view is not None
    assert [each.attempt for each in await harness.receipts.attempts(view)] == [1, 2, 3, 4]


async def test_new_delivery_has_no_attempts(harness: Harness) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    view = await harness.receipts.delivery(TENANT, await harness.value("select id from deliveries"))
    assert view is not None
    assert await harness.receipts.attempts(view) == []


async def test_attempts_are_found_despite_gateway_clock_skew(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    ahead = new_id(unix_ms=(new_id().int >> 80) + 20 * 3_600_000)
    await harness.append(event(to=(endpoint,), receipt=ahead))
    claimed = await harness.claim_one()
    await harness.record(attempt(claimed))
    view = await harness.receipts.delivery(TENANT, claimed.id)
    assert view is not None
    assert len(await harness.receipts.attempts(view)) == 1


async def test_other_tenants_resources_are_not_found(harness: Harness) -> None:
    await harness.add_tenant(OTHER, 1)
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    delivery = await harness.value("select id from deliveries")
    assert await harness.receipts.get(OTHER, receipt) is None
    assert await harness.receipts.payload(OTHER, receipt) is None
    assert await harness.receipts.payload_starts(OTHER, [receipt], 10) == {}
    assert await harness.receipts.delivery(OTHER, delivery) is None


async def test_unknown_ids_are_not_found(harness: Harness) -> None:
    for unknown in (new_id(), new_id(unix_ms=0), new_id(unix_ms=(1 << 47))):
        assert await harness.receipts.get(TENANT, unknown) is None
        assert await harness.receipts.payload(TENANT, unknown) is None
        assert await harness.receipts.delivery(TENANT, unknown) is None
