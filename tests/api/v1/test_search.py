"""Tests for searching events, endpoints and tenants, and for the filter on failed events."""

from datetime import UTC, datetime, timedelta
from urllib.parse import urlencode

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.auth.tenants import TenantStore
from relay.store.db.filters import ReceiptFilter
from relay.store.history.listing import NEWEST, History
from tests.support.asgi import call


async def post(harness, event_id, body):
    headers = [("Relay-Event-Type", "a.b"), ("Idempotency-Key", event_id), ("Content-Type", "application/octet-stream")]
    reply = await call(harness.app, "POST", "/v1/events", headers=headers, body=body)
    assert reply.status == 202, reply
    return reply.json()


async def found(harness, path="/v1/receipts", field="event_id", **query):
    reply = await harness.get(f"{path}?{urlencode(query)}")
    assert reply.status == 200, reply
    return {each[field] for each in reply.json()["data"]}


async def test_search_matches_part_of_a_payload_or_event_id(harness):
    await post(harness, "inv-x", '{"name": "Ada Müller", "off": "50%"}'.encode())
    await post(harness, "inv-y", b'{"name": "M\\u00fcller", "room": 303}')
    await post(harness, "ord-z", b"\xff\x00binary\\")
    expected = {
        "ADA": {"inv-x"},
        "Müller": {"inv-x", "inv-y"},
        "nv-": {"inv-x", "inv-y"},
        "%": {"inv-x"},
        "_": set(),
        "303": {"inv-y"},  # The escaped form of ü also contains these digits.
        "binary\\": {"ord-z"},
    }
    assert {text: await found(harness, search=text) for text in expected} == expected
    assert await found(harness, search="ada", type="other") == set()
    for bad in ("%00", "", "x" * 301):
        assert (await harness.get(f"/v1/receipts?search={bad}")).json()["code"] == "bad_filter"


async def test_search_finds_text_that_spans_two_parts_of_a_large_payload(harness):
    await post(harness, "id", b"needle".rjust(2**16))
    assert await found(harness, search="needle") == {"id"}


async def test_search_covers_a_week_unless_given_a_start(harness):
    await post(harness, "old", b"needle")
    until = (datetime.now(UTC) + timedelta(days=9)).date()
    page = (await harness.get(f"/v1/receipts?search=needle&until={until}")).json()
    assert (page["data"], page["searched_to"]) == ([], f"{until - timedelta(days=7)}T00:00:00.000Z")
    assert await found(harness, search="needle", until=until, since="2020-01-01") == {"old"}
    assert await found(harness, search="needle", until="0001-01-01") == set()


async def test_search_stops_at_its_byte_limit_and_continues(harness):
    for number in range(5):
        await post(harness, str(number), b"needle" + b"." * 94)
    history, before, pages = History(harness.database), NEWEST, []
    while before is not None:
        page = await history.receipts(
            "acct_default", ReceiptFilter(search="needle"), before=before, limit=50, search_bytes=200
        )
        pages.append([each.event_id for each in page.items])
        before = page.next
    assert [len(each) for each in pages] == [2, 2, 1]
    assert sorted(each for page in pages for each in page) == list("01234")


async def test_failed_selects_dead_retrying_and_unrouted_events(harness):
    await post(harness, "unrouted", b"1")
    await harness.create(name="ledger")
    await post(harness, "delivered", b"1")
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    await post(harness, "dead", b"1")
    await harness.attempt(DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.EXHAUSTED)
    await post(harness, "retrying", b"2")
    await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, reason="500", delay_seconds=600)
    await post(harness, "waiting", b"2")
    assert await found(harness, state="failed") == {"unrouted", "dead", "retrying"}
    assert await found(harness, state="failed", consumer="ledger") == {"dead", "retrying"}
    assert await found(harness, state="failed", search="2") == {"retrying"}
    assert len(await harness.pages("/v1/receipts?state=failed", limit=1)) == 3


async def test_search_endpoints(harness):
    ledger = await harness.create(name="ledger", description="Monthly books")
    await harness.create(name="crm", url="https://sales.example.com/in")
    expected = {"LEDG": {"ledger"}, "books": {"ledger"}, "sales.ex": {"crm"}, ledger["id"]: {"ledger"}, "%": set()}
    assert {text: await found(harness, "/v1/endpoints", "name", search=text) for text in expected} == expected


async def test_search_tenants_stays_within_the_organization(harness):
    await harness.sql(
        "insert into tenants (id, name, partition, kind, parent, uid) values"
        " ('acct_a', 'A', 0, 'organization', null, null), ('acct_b', 'B', 0, 'organization', null, null),"
        " ('acct_a1', 'Globex', 0, 'customer', 'acct_a', 'cus_17'),"
        " ('acct_b1', 'Globex', 0, 'customer', 'acct_b', null)"
    )
    assert await found(harness, "/v1/tenants", "id", search="LOBE") == {"acct_a1", "acct_b1"}
    assert await found(harness, "/v1/tenants", "id", search="s_17") == {"acct_a1"}
    own = await TenantStore(harness.database).page("acct_a", search="globex", after="", limit=10)
    assert [each.id for each in own] == ["acct_a1"]


@pytest.mark.parametrize("small", [0, 3], ids=["large organization", "small organization"])
async def test_endpoints_of_all_customers_are_paged_by_state(harness, organization, monkeypatch, small):
    monkeypatch.setattr("relay.store.auth.small_organizations.MAX_CUSTOMERS", small)
    created = []
    for uid in ("ada", "bob", "ada", "ada"):
        organization.act_in(uid)
        created.insert(0, (await harness.create())["id"])
        if len(created) < 4:
            await harness.send("POST", f"/v1/endpoints/{created[0]}/pause")
    organization.act_in()

    first = (await harness.get("/v1/endpoints?tenant=*&state=paused&limit=2")).json()
    second = (await harness.get(f"/v1/endpoints?tenant=*&state=paused&cursor={first['next_cursor']}")).json()

    assert [each["id"] for each in first["data"] + second["data"]] == created[1:]
    assert [each["id"] for each in (await harness.get("/v1/endpoints?tenant=*")).json()["data"]] == created
    assert (await harness.get("/v1/endpoints?tenant=*&state=disabled")).json()["data"] == []
