"""A lean route behaves like the general one, in one statement. `Relay-Tenant` sends a request to the general route."""

import asyncio
import json
from contextlib import contextmanager

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.services import waiting
from relay.services.receipts.diagnosis import diagnose
from relay.services.receipts.views import show_receipt
from tests.gateway.api.harness import DEADLINE, JSON
from tests.support.asgi import call
from tests.support.credentials import TENANT, bearer
from tests.support.organizations import create_organization
from tests.support.pull import Consumer, connected

GENERAL = ("Relay-Tenant", TENANT)


@pytest.fixture
async def admin(harness):
    key = await harness.credentials.key("admin", name="ops")
    harness.default_headers[:] = [bearer(key.secret)]
    return key


async def received(harness):
    """Return the receipt of a new event, whose only endpoint has responded but not acknowledged."""
    receipt = (await harness.post_event())["receipt_id"]
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    return receipt


async def ack(harness, receipt, *headers, body=b'{"consumer": "ledger"}'):
    sent = [JSON, *(headers or harness.default_headers)]
    return await call(harness.app, "POST", f"/v1/receipts/{receipt}/acks", headers=sent, body=body)


@contextmanager
def statements(harness):
    """Yield a list that gets an entry for each connection that the gateway borrows, to run at least one statement."""
    database, borrowed = harness.api.state.deps.database, []
    acquire = database._acquire

    def counting(*arguments):
        borrowed.append(arguments)
        return acquire(*arguments)

    database._acquire = counting
    try:
        yield borrowed
    finally:
        del database._acquire


def same(lean, general):
    assert (lean.status, lean.body, lean.headers) == (general.status, general.body, general.headers)


async def test_ack_and_closed_receipt_borrow_one_connection_each(harness, admin):
    await harness.create(name="ledger", ack="explicit")
    receipt = await received(harness)

    with statements(harness) as borrowed:
        assert (await ack(harness, receipt)).json()["state"] == "closed"
        assert len(borrowed) == 1
        assert (await harness.get(f"/v1/receipts/{receipt}")).json()["outcome"] == "delivered"
        assert len(borrowed) == 2


@pytest.mark.parametrize(
    "body",
    [b'{"consumer": "ledger"}', b'{"consumer": "other"}', b'{"consumer": 1}', b'{"manual": "true"}', b"null", b"{"],
)
async def test_ack_has_the_general_response(harness, admin, body):
    await harness.create(name="ledger", ack="explicit")
    receipt = await received(harness)

    same(await ack(harness, receipt, body=body), await ack(harness, receipt, bearer(admin.secret), GENERAL, body=body))


@pytest.mark.parametrize("ending", ["open", "acked", "resent", "canceled", "discarded", "erased", "unknown"])
async def test_receipt_has_the_general_response(harness, admin, ending):
    await harness.create(name="ledger", ack="explicit")
    receipt = await received(harness)
    path = f"/v1/receipts/{receipt}"
    if ending == "resent":
        await harness.send("POST", f"{path}/redrive", {})
    if ending in ("acked", "resent", "erased"):
        await ack(harness, receipt)
    if ending == "canceled":
        assert (await harness.send("POST", "/v1/receipts/cancel", {"receipt_ids": [receipt]})).status == 200
    if ending == "discarded":
        await harness.sql("update deliveries set status = 'dead', dead_at = now(), dead_reason = 'exhausted'")
        assert (await harness.send("POST", "/v1/dead-letters/discard", {"receipt_id": receipt})).status == 202
    if ending == "erased":
        assert (await harness.send("DELETE", f"{path}/payload")).status < 300
    if ending == "unknown":
        path = f"/v1/receipts/rcp_{'0' * 32}"

    lean, general = await harness.get(path), await harness.get(path, GENERAL)

    if ending == "open":  # Its diagnosis has the time that has passed.
        assert lean.json() | {"diagnosis": None} == general.json() | {"diagnosis": None}
    else:
        same(lean, general)


@pytest.mark.parametrize("ending", ["response", "manual", "canceled", "removed", "erased", "no subscribers"])
async def test_one_statement_reads_what_several_would(harness, monkeypatch, ending):
    endpoint = await harness.create(name="ledger")
    await harness.create(name="other", event_types=["invoice.paid"])
    if ending == "no subscribers":
        await harness.send("PATCH", "/v1/tenants/acct_default", {"unrouted": "close"})
        await harness.send("PATCH", f"/v1/endpoints/{endpoint['id']}", {"event_types": ["invoice.paid"]})
    receipt = (await harness.post_event("user.made" if ending == "no subscribers" else "invoice.paid"))["receipt_id"]
    await ack(harness, receipt, body=b'{"consumer": "other", "manual": true}')
    if ending == "canceled":
        (pending,) = await harness.sql("select id from deliveries where status = 'pending'")
        await harness.send("POST", f"/v1/deliveries/{pending['id']}/cancel")
    elif ending == "manual":
        await ack(harness, receipt, body=b'{"consumer": "ledger", "manual": true}')
    elif ending != "no subscribers":
        await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, delay_seconds=0.0, reason="HTTP 503")
        await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    if ending == "removed":
        await harness.send("DELETE", f"/v1/endpoints/{endpoint['id']}")
    if ending == "erased":
        await harness.send("DELETE", f"/v1/receipts/{receipt}/payload")
    key = ids.parse(ids.RECEIPT, receipt)

    in_several = await harness.receipts.get_with_history(TENANT, key)
    monkeypatch.setattr(harness.receipts, "get_with_history", None)  # The next read fails if it needs them too.
    in_one = await harness.receipts.get(TENANT, key)

    assert show_receipt(in_one, confirmed_by_commit=True) == show_receipt(in_several, confirmed_by_commit=True)
    first, second = (diagnose(each, each.evidence, lambda _, name: name) for each in (in_one, in_several))
    assert first == second


async def test_organization_finds_its_customers_receipt(harness):
    organization = await create_organization(harness)
    organization.act_in("ada")
    receipt = (await harness.post_event())["receipt_id"]
    organization.act_in()

    assert (await harness.get(f"/v1/receipts/{receipt}")).json()["tenant_uid"] == "ada"


@pytest.mark.parametrize("is_ack", [True, False])
async def test_key_that_another_process_revoked_fails_at_once(harness, admin, is_ack):
    await harness.create(name="ledger", ack="explicit")
    receipt = await received(harness)
    key = await harness.credentials.key("admin")
    path, header = f"/v1/receipts/{receipt}", bearer(key.secret)
    assert (await call(harness.app, "GET", path, headers=[header])).status == 200  # This caches the key.

    await harness.credentials.revoke(key)

    reply = await (ack(harness, receipt, header) if is_ack else call(harness.app, "GET", path, headers=[header]))
    assert (reply.status, reply.code) == (401, "credential_invalid")
    assert (await harness.get(path)).json()["state"] == "open"


async def test_first_key_ends_anonymous_acks_at_once(harness):
    await harness.create(name="ledger", ack="explicit")
    receipt = await received(harness)

    await harness.credentials.key("admin")

    assert (await ack(harness, receipt)).status == 401


async def test_unrelated_change_of_credentials_fails_no_ack(harness, admin):
    await harness.create(name="ledger", ack="explicit")
    receipt = await received(harness)

    await harness.credentials.key("read")

    assert (await ack(harness, receipt)).json()["outcome"] == "delivered"


@pytest.mark.parametrize("is_pulled", [False, True])
async def test_last_ack_ends_a_wait_without_a_poll(harness, monkeypatch, is_pulled):
    monkeypatch.setattr(waiting, "POLL_SECONDS", 10 * DEADLINE)
    if is_pulled:
        consumer = await Consumer.create(harness)
        receipt = (await harness.post_event())["receipt_id"]
        (pulled,) = await consumer.receive()
    else:
        await harness.create(name="ledger", ack="explicit")
        receipt = await received(harness)
    wait = asyncio.create_task(call(connected(harness.app), "GET", f"/v1/receipts/{receipt}/wait?timeout=60"))
    await harness.receipts.until(lambda: harness.receipts.polls == 1)

    await (consumer.settle("ack", pulled) if is_pulled else ack(harness, receipt))

    async with asyncio.timeout(DEADLINE):
        assert json.loads((await wait).body)["outcome"] == "delivered"
    assert harness.receipts.polls == 1
