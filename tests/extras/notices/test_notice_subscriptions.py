"""A notice reaches only the endpoint that it is addressed to, and a subscription that gets nothing has a warning."""

import os

import pytest

from relay.domain import ids
from relay.domain.events.routing import Rule
from relay.store.dead_letters.redrive import NotRedrivable, RedriveTransaction
from relay.store.svix.attempts import AttemptFilter, AttemptStore
from relay.store.svix.messages import ALL_STATUSES, MessageStore, Selection
from tests.extras.config_files.applying import URL, apply, export
from tests.extras.notices.samples import make_notice
from tests.gateway.api.harness import ENDPOINTS
from tests.services.resending.replays import deliver, replay
from tests.services.sources.flows import diagnose
from tests.services.sources.management import authenticate, create_source
from tests.support.failing import exhaust

NOTICES = {"event_types": ["relay.notice"]}
SLACK = {"url": "slack://T1/B2", "secret": "token"}


async def test_a_notice_is_replayed_only_to_its_own_endpoint(harness):
    own = await harness.create(**NOTICES)
    await make_notice(harness, await harness.post_event("relay.notice"))
    await exhaust(harness)
    others = [await harness.create(event_types=[each]) for each in ("relay.notice", "relay.*", "*")]
    assert [await replay(harness, each, mode) for each in others for mode in ("missing", "all")] == [0] * 6
    assert await replay(harness, own, "failed") == 1
    previews = [await harness.send("POST", f"{ENDPOINTS}/{each['id']}/filter/test", {"filter": {}}) for each in others]
    assert [each.json()["matched"] for each in previews] == [1, 0, 0]


async def test_a_notice_cannot_be_sent_to_another_endpoint(harness):
    await harness.create(**NOTICES)
    receipt = await make_notice(harness, await harness.post_event("relay.notice"))
    other = await harness.create(**NOTICES)
    async with harness.database.transaction() as connection:
        redrive = RedriveTransaction(connection, other["tenant"], os.urandom)
        with pytest.raises(NotRedrivable):
            await redrive.send_to(receipt, Rule(ids.parse(ids.ENDPOINT, other["id"]), "", other["tenant"], ("*",)))


async def test_a_senders_event_of_that_type_is_replayed_like_any_other(harness):
    await harness.post_event("relay.notice")
    assert await replay(harness, await harness.create(event_types=["relay.*"])) == 1


async def test_svix_lists_omit_notices(harness, organization):
    organization.act_in("ada")
    endpoint = await harness.create()
    events = []
    for _ in range(2):
        events.append(await harness.post_event())
        await deliver(harness)
    await make_notice(harness, events[0])
    deps, tenant, key = harness.api.state.deps, endpoint["tenant"], ids.parse(ids.ENDPOINT, endpoint["id"])
    expected, selection = [ids.parse(ids.RECEIPT, events[1]["receipt_id"])], Selection(limit=10)
    for each in (None, key):
        page = await deps.store(MessageStore).list(
            tenant, selection, with_payload=False, endpoint=each, statuses=ALL_STATUSES
        )
        assert [message.id for message in page.items] == expected
    assert len((await deps.store(AttemptStore).list(tenant, selection, AttemptFilter(endpoint=key))).items) == 1


async def test_a_subscription_without_operational_events_is_reported_everywhere(harness):
    await authenticate(harness)
    entry = {"event_types": ["relay.*"], **SLACK}
    created = await harness.create(name="chat", **entry)
    (warning,) = created["warnings"]
    assert "relay.notice" in warning
    assert [each["warnings"] for each in await harness.pages(ENDPOINTS)] == [[warning]]
    assert len(await diagnose(harness)) == 1
    applied = await harness.send("POST", "/v1/config/apply", {"config": {"endpoints": {"chat": entry}}})
    assert applied.json()["warnings"] == [f"chat: {warning}"]

    await harness.sql("update tenants set operational_events = true")
    (advice,) = (await harness.get(f"{ENDPOINTS}/{created['id']}")).json()["warnings"]
    assert advice != warning
    assert (await harness.create(event_types=["relay.*"]))["warnings"] == []


async def test_only_a_customer_is_warned_in_an_organization(harness, organization):
    for customer, count in ((None, 0), ("ada", 1)):
        organization.act_in(customer)
        assert len((await harness.create(event_types=["relay.endpoint.*"]))["warnings"]) == count


async def test_an_endpoint_for_notices_has_no_warning_and_receives_no_source(harness):
    await authenticate(harness)
    config = {"event_types": {"invoice.paid": {}}, "endpoints": {"chat": NOTICES | SLACK}}
    assert (await harness.send("POST", "/v1/config/apply", {"config": config})).json()["warnings"] == []
    assert len((await create_source(harness, auth=["hmac"]))["warnings"]) == 1


async def test_an_organizations_own_notices_are_not_skipped_by_its_defaults(harness, organization):
    defaults = '{"when_disabled": "skip", "disable_after_seconds": 60}'
    await harness.sql("update tenants set endpoint_defaults = $1::text::jsonb where kind = 'organization'", defaults)
    for customer, expected in (("ada", "skip"), (None, "hold")):
        organization.act_in(customer)
        assert (await harness.create(**NOTICES))["when_disabled"] == expected
    config = {"endpoints": {"filed": {"url": URL, **NOTICES}}}
    await apply(harness, config)
    assert (await export(harness))["endpoints"]["filed"]["disable_after_seconds"] is None
    assert (await harness.send("POST", "/v1/config/apply", {"config": config})).json()["omitted"] == []
