"""An edit that would reject an active producer has a stake. Every other field says why it has none."""

import pytest

from relay.domain import ids
from relay.services.auth import tenant_stakes
from relay.services.auth.tenant_models import TenantChange
from relay.services.sources.models import SourceChange
from relay.store.db.errors import StoreUnavailable
from relay.store.journal import samples
from tests.services.sources.management import create_source
from tests.support.credentials import bearer
from tests.support.organizations import create_organization
from tests.support.partitions import backdate

# Each field's change, its stake, and the status that the producer then gets.
TENANT_ASKS = {"uid": ("eve", "uid_changed", 404), "strict_schemas": (True, "schemas_required", 422)}
SOURCE_ASKS = {"auth": (["bearer", "hmac"], "auth_added", 401), "event_types": (["orders.*"], "types_forbidden", 403)}

TENANT_DOES_NOT_ASK = {
    "Only people read it.": ["name", "metadata", "portal", "notification_emails", "notify_after_seconds"],
    "It applies after an event is accepted.": [
        "endpoint_defaults",
        "unrouted",
        "chat_transformation",
        "operational_events",
        "payload_retention_seconds",
        "svix_payload_retention",
    ],
    "A limit exists to hold back a producer, which can retry.": ["limits", "restrict_customer_keys"],
    "An organization that has customers cannot change it.": ["kind"],
}
SOURCE_DOES_NOT_ASK = {
    "It applies after an event is accepted.": [
        "forward_to",
        "forward_headers",
        "type_prefix",
        "subject_from",
        "ordering_key_from",
    ],
    "Stored events do not show whether requests would pass.": [
        "certificate_subject",
        "type_from",
        "id_from",
        "max_payload_bytes",
    ],
    "It follows a change at the vendor, and rejected requests can be kept.": ["secret", "hmac", "secret_header"],
    "It affects only the vendor's handshake.": ["challenge", "challenge_response"],
    "It rejects nothing.": ["keep_rejected", "expect_every_seconds"],
}
ASKS = TENANT_ASKS | SOURCE_ASKS


@pytest.mark.parametrize(
    ("model", "asks", "reasons"),
    [(TenantChange, TENANT_ASKS, TENANT_DOES_NOT_ASK), (SourceChange, SOURCE_ASKS, SOURCE_DOES_NOT_ASK)],
)
def test_every_field_asks_or_has_a_reason(model, asks, reasons):
    assert sorted([*asks, *(name for names in reasons.values() for name in names)]) == sorted(model.model_fields)


class Producer:
    """An organization's application, which publishes to the customer `ada`."""

    def __init__(self, harness, organization, source):
        self.harness, self.organization, self.source = harness, organization, source

    async def publish(self, event_type="order.paid"):
        self.harness.default_headers[:] = [bearer(self.source["secret"]), ("Relay-Tenant", "ada")]
        reply = await self.harness.send("POST", "/v1/events", {"type": event_type})
        self.organization.act_in()
        return reply

    def _target(self, field):
        if field in SOURCE_ASKS:
            return "source", self.source["id"]
        return "tenant", self.organization.customers["ada"] if field == "uid" else self.organization.id

    async def stakes(self, field, value):
        kind, target = self._target(field)
        planned = {"operation": f"change_{kind}", "id": target, "body": {field: value}}
        reply = await self.harness.send("POST", "/v1/stakes", planned)
        assert reply.status == 200, reply
        return reply.json()["stakes"]

    async def asks(self, field, value):
        return [stake["code"] for stake in await self.stakes(field, value) if stake["is_warning"]]

    async def edit(self, field, value):
        kind, target = self._target(field)
        reply = await self.harness.send("PATCH", f"/v1/{kind}s/{target}", {field: value})
        assert reply.status == 200, reply
        return reply.json()["warnings"]


@pytest.fixture
async def producer(harness):
    organization = await create_organization(harness, uids=("ada",))
    return Producer(harness, organization, await create_source(harness, auth=["bearer"]))


@pytest.mark.parametrize("field", ASKS)
async def test_a_lockout_asks_once_the_producer_has_published(producer, field):
    value, code, status = ASKS[field]
    assert await producer.asks(field, value) == []
    assert (await producer.publish()).status == 202
    (stake,) = await producer.stakes(field, value)
    assert (stake["code"], stake["is_warning"]) == (code, True)

    warnings = await producer.edit(field, value)

    assert (stake["text"] in warnings) == (field != "strict_schemas")  # A write runs no preview.
    assert (await producer.publish()).status == status


@pytest.mark.parametrize(("days", "asks"), [(6, True), (8, False)])
async def test_only_the_last_week_counts(harness, producer, days, asks):
    receipt = ids.parse(ids.RECEIPT, (await producer.publish()).json()["receipt_id"])
    await backdate(harness.database, [receipt], days)
    for field in ("uid", *SOURCE_ASKS):
        assert bool(await producer.asks(field, ASKS[field][0])) == asks, field


@pytest.mark.parametrize("source", ["relay:operations", "example:portal:test"])
async def test_tests_and_notices_neither_count_nor_hide_a_producer(harness, producer, monkeypatch, source):
    async def store_other_event():
        receipt = ids.parse(ids.RECEIPT, (await producer.publish()).json()["receipt_id"])
        await harness.sql("update journal set source = $1 where receipt_id = $2", source, receipt)

    await store_other_event()
    assert await producer.asks("uid", "eve") == []
    await producer.publish()
    await store_other_event()
    assert await producer.asks("uid", "eve") == ["uid_changed"]
    monkeypatch.setattr(tenant_stakes, "_NEWEST_EVENTS", 1)
    assert await producer.asks("uid", "eve") == ["lockout_unchecked"]


async def test_edits_that_keep_the_producer_working_do_not_ask(harness, producer):
    await producer.publish()
    await harness.post_event("user.created")  # Another producer's.
    await harness.send("PUT", "/v1/schemas/order.paid/v1", {"type": "object"})
    await harness.send("PUT", "/v1/schemas/user.created/v1", {"type": "object"})
    harmless = [("event_types", ["order.*"]), ("auth", ["bearer"]), ("uid", "ada"), ("strict_schemas", True)]
    for field, value in harmless:
        assert await producer.asks(field, value) == [], field
    await producer.edit("event_types", ["a"])
    assert await producer.asks("event_types", ["b"]) == []  # The type was already forbidden.


async def test_another_tenants_source_of_the_same_name_does_not_count(harness, producer):
    await producer.publish()
    other = await create_organization(harness, "acct_other", ())
    namesake = Producer(harness, other, await create_source(harness, auth=["bearer"]))
    assert await namesake.asks("auth", ["hmac"]) == []


async def test_a_rare_type_is_found_behind_common_ones(producer, monkeypatch):
    monkeypatch.setattr(samples, "_SOURCE_SAMPLE", (0, 100, 1))
    await producer.publish("order.refunded")
    await producer.publish()
    assert await producer.asks("event_types", ["order.paid"]) == ["types_forbidden"]


async def test_a_search_that_ends_early_asks_unless_the_edit_only_adds_types(producer, monkeypatch):
    await producer.edit("event_types", ["order.*"])
    await producer.publish("order.refunded")
    await producer.publish()
    monkeypatch.setattr(samples, "_SOURCE_SAMPLE", (1, 1, 0))
    assert await producer.asks("event_types", ["order.paid"]) == ["lockout_unchecked"]
    for wider in (["order.*", "user.*"], ["*"], None):
        assert await producer.asks("event_types", wider) == []


@pytest.mark.parametrize("field", ASKS)
async def test_a_failed_check_asks_and_does_not_block_a_write(producer, monkeypatch, field):
    async def fail(*_, **__):
        raise StoreUnavailable("timeout")

    monkeypatch.setattr(samples.Samples, "types_of_source", fail)
    monkeypatch.setattr(samples.Samples, "of_tenant", fail)
    monkeypatch.setattr(tenant_stakes, "preview_changes", fail)
    value, _, status = ASKS[field]
    assert await producer.asks(field, value) == ["lockout_unchecked"]
    await producer.edit(field, value)
    assert (await producer.publish()).status == status


async def test_an_apply_warns_and_does_not_ask(harness, producer):
    await producer.publish()
    (stake,) = await producer.stakes("event_types", ["orders.*"])
    config = {"sources": {"billing": {"auth": ["bearer"], "event_types": ["orders.*"]}}}
    applied = (await harness.send("POST", "/v1/config/apply", {"config": config, "dry_run_if": "warns"})).json()
    assert not applied["dry_run"]
    assert applied["warnings"].count(f"billing: {stake['text']}") == 1


@pytest.mark.parametrize(("scope", "opens_portals"), [("ingest", False), ("support", True), ("portal", True)])
async def test_a_revocation_names_the_last_use_and_portal_sessions(harness, producer, scope, opens_portals):
    key = (await harness.send("POST", "/v1/keys", {"name": "shop", "scopes": [scope]})).json()
    await harness.sql("update keys set last_used_at = '2026-03-04 05:06:07+00' where name = 'shop'")
    reply = await harness.send("POST", "/v1/stakes", {"operation": "revoke_key", "id": key["id"]})
    stakes = {stake["code"]: stake["text"] for stake in reply.json()["stakes"]}
    assert "2026-03-04 05:06:07" in stakes["last_used"]
    assert ("portal_sessions" in stakes) == opens_portals


async def test_revoking_a_revoked_or_foreign_key_returns_404(harness, producer):
    key = (await harness.send("POST", "/v1/keys", {"name": "shop", "scopes": ["ingest"]})).json()
    await create_organization(harness, "acct_other", ())
    assert (await harness.send("DELETE", f"/v1/keys/{key['id']}")).status == 404
    producer.organization.act_in()
    assert [(await harness.send("DELETE", f"/v1/keys/{key['id']}")).status for _ in range(2)] == [204, 404]
