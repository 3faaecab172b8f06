"""After any edit, undelivered before = received afterward + the number that the stakes called lost.

Each field of an endpoint, a source and a tenant has a row, with a stricter and a looser change where it has both.
"""

from dataclasses import dataclass, field

import pytest

from relay.domain import ids
from relay.services.auth.tenant_models import TenantChange
from relay.services.endpoints.models import EndpointChange
from relay.services.sources.models import SourceChange
from relay.store.endpoints import excluded
from relay.store.erasure.expiry import PayloadExpiry
from relay.store.queue.ordering import OrderingStore
from tests.services.ordering.ordered_events import claim
from tests.services.sources.management import authenticate, create_source
from tests.services.sources.rejections import mistyped, send
from tests.support.failing import exhaust, fail, fail_for, gone, script_failure, succeed, sweep
from tests.support.partitions import backdate

HOUR, DAY = 3600, 86_400
URL = "https://example.com/other"
KINDS = ("drop", "keep", "drop", "drop", "keep")
KEEP = {"event_types": ["keep"]}
FAILS = "function handler(webhook) { if (webhook.eventType == 'drop') throw new Error('no'); return webhook; }"
PASSES = "function handler(webhook) { return webhook; }"


def values(name, *choices, **needed):
    return {name: [{name: choice, **needed} for choice in choices]}


LOSING = {
    **values("source", "billing", None),
    **values("event_types", ["keep"], ["*"]),
    **values("filter", {"data": {"kind": "other"}}, None),
    **values("channels", ["eu"], []),
    **values("transformation", {"code": FAILS}, {"code": PASSES}),
    **values("retry", {"max_attempts": 1}, {"max_attempts": 20}),
    **values("reset", ["retry", "disable_after_seconds", "when_disabled"]),
    **values("max_age_seconds", HOUR, 3 * DAY),
    **values("disable_after_seconds", HOUR, None),
    **values("when_disabled", "skip", "hold"),
    **values("latest_only", True, False, ordering="key"),
    "cancel_excluded": [
        KEEP | {"cancel_excluded": True},
        KEEP | {"cancel_excluded": True, "max_age_seconds": HOUR},
        KEEP | {"cancel_excluded": False, "max_age_seconds": HOUR},
    ],
}
HARMLESS = {
    **values("url", URL),
    **values("name", "renamed"),
    **values("uid", "ep-1", None),
    **values("description", "Text", None),
    **values("metadata", {"a": "b"}, {}),
    **values("sign_as_vendor", False),
    **values("wildcard_sources", ["shop"], []),
    **values("rate_per_second", 500, 2000),
    **values("burst", 10, 500),
    **values("max_in_flight", 1, 20),
    **values("adaptive_concurrency", True, False),
    **values("timeout_seconds", 1, 10),
    **values("ack", "explicit", "response"),
    **values("signature", "none", "ed25519"),
    **values("hmac", {"header": "X-Signature"}, None),
    **values("headers", {"X-Team": "a"}, {}),
    **values("success_statuses", [200], [200, 202]),
    **values("aws", None),
    **values("login", None),
    **values("gcp", None),
    **values("tls", None),
    **values("oauth2", None),
    **values("retry_on", "transient", "any"),
    **values("breaker_holds", "all", "retries"),
    **values("ordering", "key", "none"),
    **values("on_dead_letter", "block", "skip", ordering="key"),
    **values("delay_seconds", HOUR, None),
    **values("send_envelope", True, False),
    **values("method", "PUT", "POST"),
    **values("http_version", "1.1", "auto"),
    **values("user_agent", "Acme", None),
    **values("event_id_header", "X-Id", None),
    **values("event_type_header", "X-Type", None),
}
SOURCE_EDITS = {
    **values("secret", "another-wrong-secret"),
    **values("id_from", "header:X-Id", None),
    **values("type_from", "header:X-Type", None),
    **values("subject_from", "header:X-Subject", None),
    **values("ordering_key_from", "header:X-Key", None),
    **values("forward_headers", ["X-Team"], None),
    **values("type_prefix", "code"),
    **values("hmac", None),
    **values("secret_header", None),
    **values("challenge", None),
    **values("challenge_response", None),
    **values("max_payload_bytes", 1024, None),
    **values("keep_rejected", False, True),
    **values("expect_every_seconds", HOUR, None),
    **values("forward_to", URL),
}
APPLICATION_EDITS = {
    **values("auth", ["hmac"]),
    **values("certificate_subject", None),
    **values("event_types", ["keep"], None),
}
TENANT_EDITS = {
    **values("payload_retention_seconds", DAY, 3 * DAY, None),
    **values("svix_payload_retention", True, False),
    **values("chat_transformation", FAILS, None),
    **values("restrict_customer_keys", True, False),
    **values("kind", "organization"),
    **values("name", "Renamed"),
    **values("uid", None),
    **values("metadata", {"a": "b"}),
    **values("endpoint_defaults", {"max_age_seconds": HOUR}),
    **values("unrouted", "close"),
    **values("limits", {"max_endpoints": 1}, None),
    **values("operational_events", True),
    **values("strict_schemas", True, False),
    **values("portal", {"transformations": True}),
    **values("notification_emails", []),
    **values("notify_after_seconds", HOUR, None),
}


def test_every_field_has_a_row():
    assert {*LOSING, *HARMLESS} == EndpointChange.model_fields.keys()
    assert {*SOURCE_EDITS, *APPLICATION_EDITS} == SourceChange.model_fields.keys()
    assert TENANT_EDITS.keys() == TenantChange.model_fields.keys()


def cases(rows, in_ci=()):
    """Return each row's changes. CI runs the first change of the rows that `in_ci` names."""
    return [
        pytest.param(change, id=f"{name}{number}", marks=() if name in in_ci and number == 0 else pytest.mark.slow)
        for name, changes in rows.items()
        for number, change in enumerate(changes)
    ]


@pytest.fixture
async def harness(harness, monkeypatch):
    monkeypatch.setattr(excluded, "SETTLE_SECONDS", 0)
    await authenticate(harness)
    return harness


async def ok(harness, method, path, body=None):
    reply = await harness.send(method, path, body)
    assert reply.status < 300, reply
    return reply.json()


async def edit(harness, operation, path, change):
    """Make a change, check that its response reports its stakes, and return them."""
    planned = {"operation": operation, "id": path.rpartition("/")[2], "body": change}
    stakes = (await ok(harness, "POST", "/v1/stakes", planned))["stakes"]
    stakes = [stake for stake in stakes if stake["code"] != "schemas_required"]  # A write runs no preview.
    warnings = (await ok(harness, "PATCH", path, change))["warnings"]
    assert all(any(warning.startswith(stake["text"]) for warning in warnings) for stake in stakes), (stakes, warnings)
    assert all(stake["is_exact"] for stake in stakes)
    return stakes


def lost(stakes, *codes):
    return sum(stake["count"] for stake in stakes if stake["is_loss"] and (not codes or stake["code"] in codes))


async def post_old_events(harness, kinds=KINDS):
    """Post events that are two days old, and share an ordering key. Each one's ID is its kind and number."""
    receipts = []
    for number, kind in enumerate(kinds):
        accepted = await harness.post_event(kind, idempotency_key=f"{kind}{number}", relay_ordering_key="k")
        receipts.append(ids.parse(ids.RECEIPT, accepted["receipt_id"]))
    await backdate(harness.database, receipts, 2)


@dataclass
class Receiver:
    """A repaired receiver, with the dispatcher's steps in front of it."""

    harness: object
    path: str
    received: list[str] = field(default_factory=list)

    async def drain(self):
        await sweep(self.harness)
        while (await OrderingStore(self.harness.database).release(batch=100)).has_more:
            pass
        while claimed := await claim(self.harness):
            for name, delivery in claimed.items():
                if await self._is_sent(delivery):
                    self.received.append(name)
                    await succeed(self.harness, delivery)
                else:
                    await self.harness.queue.record([script_failure(delivery)])

    async def _is_sent(self, delivery):
        ((may_receive,),) = await self.harness.sql(
            "select may_receive($1, $2)", delivery.endpoint_id, delivery.receipt_id
        )
        if not may_receive or (await ok(self.harness, "GET", self.path))["transformation"] is None:
            return may_receive
        event = {"receipt_id": ids.write(ids.RECEIPT, delivery.receipt_id)}
        return (await ok(self.harness, "POST", f"{self.path}/transformation/test", event))["error"] is None


async def paused(harness, path):
    await ok(harness, "POST", f"{path}/pause")


async def disabled(harness, path):
    await ok(harness, "PATCH", path, {"when_disabled": "hold"})
    await ok(harness, "POST", f"{path}/disable")


async def over_the_attempt_limit(harness, path):
    for _ in range(2):
        for delivery in (await claim(harness)).values():
            await fail(harness, delivery)


async def failing_for_long(harness, path):
    await over_the_attempt_limit(harness, path)
    await fail_for(harness, 2 * HOUR)


async def dead_letters_behind_waiting_events(harness, path):
    for name, delivery in (await claim(harness)).items():
        await (exhaust if name in ("drop0", "keep1") else fail)(harness, delivery)


async def dead_letters_behind_delivered_events(harness, path):
    for name, delivery in (await claim(harness)).items():
        await (exhaust if name in ("drop0", "keep4") else succeed)(harness, delivery)


STATES = (
    paused,
    disabled,
    over_the_attempt_limit,
    failing_for_long,
    dead_letters_behind_waiting_events,
    dead_letters_behind_delivered_events,
)


@pytest.mark.parametrize("state", STATES)
@pytest.mark.parametrize("change", cases(LOSING | HARMLESS, in_ci=LOSING.keys() - {"filter", "channels"}))
async def test_an_endpoints_events_arrive_or_were_called_lost(harness, state, change):
    await create_source(harness, auth=["hmac"])
    await create_source(harness, "shop", provider="token")
    path = f"/v1/endpoints/{(await harness.create(when_disabled='skip', disable_after_seconds=4 * DAY))['id']}"
    await post_old_events(harness)
    await state(harness, path)
    before = [
        each for each in (await ok(harness, "GET", f"{path}/deliveries"))["data"] if each["status"] != "delivered"
    ]

    stakes = await edit(harness, "change_endpoint", path, change)

    await sweep(harness)
    is_stopped_by_edit = state is failing_for_long and (await ok(harness, "GET", path))["state"] == "disabled"
    assert is_stopped_by_edit == any(stake["code"] == "disabled" for stake in stakes)
    assert is_stopped_by_edit == (state is failing_for_long and change == {"disable_after_seconds": HOUR})
    if is_stopped_by_edit or state in (paused, disabled):
        await ok(harness, "POST", f"{path}/resume")
    receiver = Receiver(harness, path)
    await receiver.drain()
    still_sent = sum(stake["count"] for stake in stakes if stake["code"] == "excluded" and not stake["is_loss"])
    if change.get("event_types") == KEEP["event_types"]:
        assert still_sent == sum(name.startswith("drop") for name in receiver.received)
    assert still_sent <= len(receiver.received)
    await resend_dead_letters(harness, path, [each["id"] for each in before if each["status"] == "dead"])
    await receiver.drain()
    assert len(before) == len(receiver.received) + lost(stakes), (stakes, receiver.received)


@pytest.mark.parametrize("reason", ["exhausted", "endpoint_disabled", "unfilterable", "endpoint_removed"])
async def test_a_deletion_counts_every_dead_letter_and_a_prune_refuses(harness, organization, reason):
    customer = (await ok(harness, "PUT", "/v1/tenants/ada", {}))["id"]
    for tenant in (["ada"], []):
        organization.act_in(*tenant)
        endpoint = (await harness.create())["id"]
        await harness.post_event()
        await exhaust(harness)
    await harness.sql("update deliveries set dead_reason = $1::text::dead_reason", reason)
    pruned = await harness.send("POST", "/v1/config/apply", {"config": {"endpoints": {}}, "prune": True})
    assert pruned.status == 422
    for operation, target in (("remove_endpoint", endpoint), ("remove_tenant", customer)):
        assert lost((await ok(harness, "POST", "/v1/stakes", {"operation": operation, "id": target}))["stakes"]) == 1


async def resend_dead_letters(harness, path, deliveries):
    """Resend those that are still dead letters. The edit's script is removed, because a resend follows a repair."""
    await ok(harness, "PATCH", path, {"transformation": None})
    for each in (await ok(harness, "GET", f"{path}/deliveries"))["data"]:
        if each["id"] in deliveries and each["state"] == "dead":
            assert (await harness.send("POST", f"/v1/deliveries/{each['id']}/redrive")).status < 500


@pytest.mark.parametrize("change", cases(SOURCE_EDITS | APPLICATION_EDITS, in_ci=["secret", "keep_rejected"]))
async def test_no_edit_of_a_source_loses_an_event_or_a_request(harness, change):
    path = f"/v1/endpoints/{(await harness.create())['id']}"
    vendor, application = await mistyped(harness), await create_source(harness, auth=["bearer"])
    assert await send(harness, vendor) == 401
    await harness.post_event()

    source = application if change.keys() & APPLICATION_EDITS.keys() else vendor
    await ok(harness, "PATCH", f"/v1/sources/{source['id']}", change)

    receiver = Receiver(harness, path)
    await receiver.drain()
    kept = (await ok(harness, "GET", f"/v1/sources/{vendor['id']}/rejections"))["total"]
    assert (len(receiver.received), kept) == (1, 1)


async def readable_payloads(harness):
    """Count the payloads that remain after every expiry."""
    expiry = PayloadExpiry(harness.database, 200)
    while await expiry.take_step():
        pass
    ((payloads,),) = await harness.sql("select count(*) from journal where erased_at is null")
    return payloads


async def stored(harness, rejections):
    """Count the readable payloads, the missing events and the kept requests."""
    payloads = await readable_payloads(harness)
    ((missing,),) = await harness.sql("select count(*) from deliveries d where is_missing(d)")
    return payloads, missing, (await ok(harness, "GET", rejections))["total"]


@pytest.mark.parametrize("change", cases(TENANT_EDITS, in_ci=["payload_retention_seconds", "limits"]))
async def test_a_tenants_data_stays_or_was_called_lost(harness, change):
    await ok(harness, "PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    operator = list(harness.default_headers)
    customer = (await ok(harness, "PUT", "/v1/tenants/ada", {}))["id"]
    harness.default_headers.append(("Relay-Tenant", customer))
    await harness.create(when_disabled="skip", event_types=["keep"])
    vendor = await mistyped(harness)
    assert await send(harness, vendor) == 401
    await harness.sql("update rejections set received_at = received_at - interval '2 days'")
    for outcome in (succeed, gone):
        await harness.post_event("keep")
        await outcome(harness)
    await harness.post_event("keep")  # The disabled endpoint skips it.
    await backdate(harness.database, [row[0] for row in await harness.sql("select id from receipts")], 2)
    await harness.sql("update journal set committed_at = now() - interval '2 days'")
    rejections = f"/v1/sources/{vendor['id']}/rejections"
    before = await stored(harness, rejections)

    harness.default_headers[:], in_customer = operator, list(harness.default_headers)
    stakes = await edit(harness, "change_tenant", "/v1/tenants/acct_default", change)

    harness.default_headers[:] = in_customer
    after = await stored(harness, rejections)
    losses = [lost(stakes, code) for code in ("erased", "expired", "destroyed")]
    assert [old - new for old, new in zip(before, after, strict=True)] == losses
    assert all(losses) == (change.get("payload_retention_seconds") == DAY)


async def test_honoring_the_retention_of_svix_messages_again_counts_their_payloads(harness, organization):
    path = f"/v1/tenants/{organization.id}"
    await ok(harness, "PATCH", path, {"svix_payload_retention": True})
    await ok(harness, "PUT", "/v1/tenants/ada", {"payload_retention_seconds": 30 * DAY})
    organization.act_in("ada")
    await harness.create()
    for seconds in (DAY, 3 * DAY, None):
        receipt = ids.parse(ids.RECEIPT, (await harness.post_event())["receipt_id"])
        await succeed(harness)
        await harness.sql("update receipts set payload_retention_seconds = $2 where id = $1", receipt, seconds)
    organization.act_in()
    assert await edit(harness, "change_tenant", path, {"svix_payload_retention": False}) == []
    await backdate(harness.database, [row[0] for row in await harness.sql("select id from receipts")], 2)
    await harness.sql("update journal set committed_at = now() - interval '2 days'")

    stakes = await edit(harness, "change_tenant", path, {"svix_payload_retention": True})

    assert lost(stakes, "erased") == 3 - await readable_payloads(harness) == 1


@pytest.mark.parametrize(("code", "stake"), [(FAILS, ("script_failed", 3)), (None, ("untransformed", 5))])
async def test_a_shared_script_counts_the_waiting_events_of_customers_chats(harness, organization, code, stake):
    path = f"/v1/tenants/{organization.id}"
    await ok(harness, "PATCH", path, {"chat_transformation": PASSES})
    organization.act_in("ada")
    await harness.create(url="slack://T1/B2", secret="s3cretToken")
    await post_old_events(harness)
    organization.act_in()
    stakes = await edit(harness, "change_tenant", path, {"chat_transformation": code})
    assert [(each["code"], each["count"]) for each in stakes] == [stake]
