"""An endpoint's count, a preview and a recovery agree on which events are missing.

Each situation stages an endpoint, and returns what its receiver must get from a recovery.
"""

from dataclasses import dataclass, field

import pytest

from tests.gateway.api.harness import ENDPOINTS, Harness
from tests.services.customers.access import portal_headers
from tests.services.endpoints.samples import DEEP, FILTER
from tests.services.failures.disabling import act
from tests.services.ordering.ordered_events import claim, release
from tests.services.resending.recoveries import SINCE, SKIPPING, outage, recover
from tests.services.resending.replays import deliver, replay
from tests.services.sources.management import authenticate, create_source
from tests.services.sources.rejections import send
from tests.support.consistency import assert_consistent_through
from tests.support.failing import exhaust, fail, fail_for, fail_script, gone, succeed
from tests.support.organizations import create_organization
from tests.support.vendor_requests import source_fields

LONG_AGO = SINCE["since"]
REDRIVE = "/v1/dead-letters/redrive"


@dataclass
class Expected:
    """`stuck` events count as missing, but are left alone. `undecided` dead letters are left alone and do not count."""

    endpoint: dict
    sent: list = field(default_factory=list)
    retried: list = field(default_factory=list)
    stuck: dict = field(default_factory=dict)
    undecided: dict = field(default_factory=dict)
    options: dict = field(default_factory=dict)


@pytest.fixture
async def harness(resources):
    async with Harness.using(resources, max_body_bytes=len(DEEP)) as running:
        yield running


async def call(harness, method, path, body=None):
    reply = await harness.send(method, path, body)
    assert reply.status < 300, reply
    return reply.json() if reply.body else None


async def change(harness, endpoint, **fields):
    return await call(harness, "PATCH", f"{ENDPOINTS}/{endpoint['id']}", fields)


async def dismiss(harness, endpoint, **fields):
    return await call(harness, "POST", f"{ENDPOINTS}/{endpoint['id']}/dismiss", fields)


async def failed_event(harness, event_type="invoice.paid"):
    event = await harness.post_event(event_type)
    await exhaust(harness)
    return event


async def count_missing(harness, endpoint):
    health = await call(harness, "GET", f"{ENDPOINTS}/{endpoint['id']}/health")
    return health["dead"] + health["skipped"]


async def receive(harness):
    """Acknowledge everything that can be sent, and return the events' IDs."""
    received = []
    while claimed := await claim(harness):
        for event_id, delivery in claimed.items():
            received.append(event_id)
            await succeed(harness, delivery)
    return sorted(received)


async def endpoint_that_relay_disabled(harness):
    endpoint, events = await outage(harness, 3)
    return Expected(endpoint, events)


async def failed_resend_of_a_delivered_event(harness):
    endpoint = await harness.create()
    event = await harness.post_event()
    await deliver(harness)
    assert await replay(harness, endpoint, "all") == 1
    await exhaust(harness)
    return Expected(endpoint, [event])


async def failed_catalog_example(harness):
    await call(harness, "PUT", "/v1/event-types/invoice.paid", {"example": {"invoice": "in_example"}})
    endpoint = await harness.create()
    await call(harness, "POST", f"{ENDPOINTS}/{endpoint['id']}/test", {"type": "invoice.paid"})
    await exhaust(harness)
    return Expected(endpoint)


async def failed_basic_test(harness):
    endpoint = await harness.create()
    await call(harness, "POST", f"{ENDPOINTS}/{endpoint['id']}/test")
    await exhaust(harness)
    return Expected(endpoint)


async def dismissal_and_then_a_period(harness):
    endpoint, (failed, *_) = await outage(harness, 2, "gone")
    await dismiss(harness, endpoint)
    later = await harness.post_event()
    return Expected(endpoint, [failed, later], options={"since": LONG_AGO})


async def dismissal_and_then_a_repaired_subscription(harness):
    endpoint, _ = await outage(harness, 2, "gone", event_types=["invoice.*"])
    await dismiss(harness, endpoint, failed=True)
    await act(harness, endpoint, "resume")
    await change(harness, endpoint, event_types=["invoce.*"])
    repaired = await change(harness, endpoint, event_types=["invoice.*"])
    assert not [warning for warning in repaired["warnings"] if "relay recover" in warning]
    assert await replay(harness, endpoint, "missing") == 0
    return Expected(endpoint, options={"missing_since": LONG_AGO})


async def dismissed_event_that_only_this_endpoint_wanted(harness):
    endpoint, (_, skipped) = await outage(harness, 1, "gone")
    await dismiss(harness, endpoint, failed=True)
    await act(harness, endpoint, "resume")
    assert (await call(harness, "GET", f"/v1/receipts/{skipped['receipt_id']}"))["diagnosis"]["code"] == "discarded"
    assert await harness.pages("/v1/dead-letters") == []
    assert (await call(harness, "POST", REDRIVE, {}))["count"] == 0
    return Expected(endpoint)


async def skipped_versions_of_one_key(harness):
    endpoint = await harness.create(**SKIPPING, ordering="key", latest_only=True)
    await harness.post_event(relay_ordering_key="k")
    await fail(harness, *(await claim(harness)).values())
    await fail_for(harness, 61)
    versions = [await harness.post_event(relay_ordering_key="k") for _ in range(12)]
    await release(harness)
    return Expected(endpoint, versions[-1:])


async def unfilterable_event(harness):
    await authenticate(harness)
    source = await create_source(harness, **source_fields("github"))
    endpoint = await harness.create(source=source["name"], filter=FILTER)
    assert await send(harness, source, DEEP, event_id="1") == 200
    return Expected(endpoint, undecided={"unfilterable": 1})


async def event_that_the_journal_lost(harness):
    endpoint = await harness.create()
    await failed_event(harness)
    await harness.sql("update deliveries set dead_reason = 'event_missing'")
    return Expected(endpoint, undecided={"event_missing": 1})


async def source_changed_after_the_failure(harness):
    await authenticate(harness)
    endpoint = await harness.create()
    await failed_event(harness)
    await create_source(harness, "app", auth=["bearer"])
    await change(harness, endpoint, source="app")
    return Expected(endpoint, stuck={"source_changed": 1})


async def customer_dismisses_all_but_its_organizations_script(harness):
    organization = await create_organization(harness, uids=("acme",))
    organization.act_in("acme")
    endpoint = await harness.create(transformation={"code": "function handler(webhook) { return webhook }"})
    await failed_event(harness)
    in_script = await harness.post_event()
    await fail_script(harness)
    harness.default_headers[:] = await portal_headers(harness, organization, "acme")
    assert (await dismiss(harness, endpoint, failed=True))["dismissed"] == 1
    organization.act_in("acme")
    return Expected(endpoint, [in_script])


async def narrowed_subscription_that_still_sends(harness):
    endpoint, events = await outage(harness, 2, "gone", event_types=["invoice.*", "user.*"])
    preview = await call(harness, "POST", f"{ENDPOINTS}/{endpoint['id']}/preview", {"event_types": ["user.*"]})
    assert preview["excluded"] == 3
    await change(harness, endpoint, event_types=["user.*"])
    return Expected(endpoint, events)


async def narrowed_subscription_that_cancels(harness):
    endpoint, _ = await outage(harness, 2, "gone", event_types=["invoice.*", "user.*"])
    kept = await harness.post_event("user.created")
    await change(harness, endpoint, event_types=["user.*"], cancel_excluded=True)
    return Expected(endpoint, [kept])


async def organization_recovers_a_customers_resumed_endpoint(harness):
    organization = await create_organization(harness, uids=("acme",))
    organization.act_in("acme")
    endpoint, events = await outage(harness, 4, "gone")
    await act(harness, endpoint, "resume")
    organization.act_in()
    assert (await recover(harness, "?tenant=*", since=None, dry_run=True))["count"] == 5
    organization.act_in("acme")
    return Expected(endpoint, events, options={"endpoint": None})


async def unnamed_endpoint_that_its_receiver_disabled(harness):
    endpoint, _ = await outage(harness, 2, "gone")
    return Expected(endpoint, stuck={"endpoint_stopped": 3}, options={"endpoint": None})


async def backlog_that_a_users_disabling_ended(harness):
    endpoint, (backlog, *_) = await outage(harness, 2, "manual")
    await act(harness, endpoint, "resume")
    return Expected(endpoint, [backlog])


async def paused_endpoint(harness):
    endpoint = await harness.create()
    await failed_event(harness)
    await act(harness, endpoint, "pause")
    return Expected(endpoint, stuck={"endpoint_stopped": 1})


async def canceled_erased_and_discarded_events(harness):
    endpoint, (failed, canceled, erased, discarded) = await outage(harness, 3)
    await call(harness, "POST", "/v1/receipts/cancel", {"receipt_ids": [canceled["receipt_id"]]})
    await call(harness, "DELETE", f"/v1/receipts/{erased['receipt_id']}/payload")
    await call(harness, "POST", "/v1/dead-letters/discard", {"receipt_id": discarded["receipt_id"]})
    return Expected(endpoint, [failed])


async def undone_cancellation(harness):
    endpoint, events = await outage(harness, 1)
    for action in ("cancel", "uncancel"):
        await call(harness, "POST", f"/v1/receipts/{action}", {"receipt_ids": [events[1]["receipt_id"]]})
    return Expected(endpoint, events)


async def waiting_retry(harness):
    endpoint = await harness.create()
    failed = await failed_event(harness)
    waiting = await harness.post_event()
    await fail(harness)
    await harness.sql("update deliveries set due_at = now() + interval '1 hour' where status = 'pending'")
    return Expected(endpoint, [failed], retried=[waiting])


SITUATIONS = [
    endpoint_that_relay_disabled,
    failed_resend_of_a_delivered_event,
    failed_catalog_example,
    failed_basic_test,
    dismissal_and_then_a_period,
    dismissal_and_then_a_repaired_subscription,
    dismissed_event_that_only_this_endpoint_wanted,
    skipped_versions_of_one_key,
    unfilterable_event,
    event_that_the_journal_lost,
    source_changed_after_the_failure,
    customer_dismisses_all_but_its_organizations_script,
    narrowed_subscription_that_still_sends,
    narrowed_subscription_that_cancels,
    organization_recovers_a_customers_resumed_endpoint,
    unnamed_endpoint_that_its_receiver_disabled,
    backlog_that_a_users_disabling_ended,
    paused_endpoint,
    canceled_erased_and_discarded_events,
    undone_cancellation,
    waiting_retry,
]


@pytest.mark.parametrize("situation", SITUATIONS)
async def test_count_preview_and_receiver_agree(harness, situation):
    expected = await situation(harness)
    options = {"since": None, "endpoint": expected.endpoint["id"], **expected.options}
    stuck = sum(expected.stuck.values())

    assert await count_missing(harness, expected.endpoint) == len(expected.sent) + stuck
    for dry_run in (True, False):
        shown = await recover(harness, **options, dry_run=dry_run)
        assert (shown["count"], shown["retries"]) == (len(expected.sent), len(expected.retried))
        assert shown["left_alone"] == expected.stuck | expected.undecided

    assert await receive(harness) == sorted(event["event_id"] for event in expected.sent + expected.retried)
    assert await count_missing(harness, expected.endpoint) == stuck
    await assert_consistent_through(harness.database)


@pytest.mark.parametrize("situation", SITUATIONS)
async def test_bulk_resend_to_a_resumed_endpoint_sends_the_same_events(harness, situation):
    expected = await situation(harness)
    await act(harness, expected.endpoint, "resume")
    stuck = {obstacle: count for obstacle, count in expected.stuck.items() if obstacle != "endpoint_stopped"}
    sendable = await count_missing(harness, expected.endpoint) - sum(stuck.values())

    for dry_run in (True, False):
        result = await call(harness, "POST", REDRIVE, {"consumer": expected.endpoint["name"], "dry_run": dry_run})
        assert (result["count"], result.get("left_alone", {})) == (sendable, stuck | expected.undecided)

    assert await count_missing(harness, expected.endpoint) == sum(stuck.values())


async def test_resend_across_customers_leaves_a_disabled_endpoint_and_a_deleted_one_alone(harness):
    organization = await create_organization(harness, uids=("disabled", "deleted", "working"))
    organization.act_in("disabled")
    await harness.create(**SKIPPING)
    await harness.post_event()
    await gone(harness)
    await harness.post_batch(2)
    organization.act_in("deleted")
    deleted = await harness.create()
    await failed_event(harness)
    await call(harness, "DELETE", f"{ENDPOINTS}/{deleted['id']}")
    organization.act_in("working")
    await harness.create()
    event = await failed_event(harness)
    organization.act_in()
    _, *others = await harness.pages("/v1/dead-letters?tenant=*")
    assert [letter["removed"] for letter in others] == [True, False]

    for dry_run in (True, False):
        result = await call(harness, "POST", f"{REDRIVE}?tenant=*", {"dry_run": dry_run})
        assert (result["count"], result["omits_skipped"]) == (1, True)
        assert result["left_alone"] == {"endpoint_disabled": 1, "endpoint_removed": 1}

    assert await receive(harness) == [event["event_id"]]
    assert await harness.pages("/v1/dead-letters?tenant=*") == others
