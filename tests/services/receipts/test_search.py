"""Tests for searching events, endpoints and tenants, and for the filter on failed events."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from urllib.parse import urlencode

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.auth.tenants import TenantStore
from relay.store.search.events import EventSearch, SearchLimits
from tests.support.asgi import call
from tests.support.runtime import next_millisecond


async def post(harness, event_id, body, *more_headers):
    headers = [("Relay-Event-Type", "a.b"), ("Idempotency-Key", event_id), ("Content-Type", "application/octet-stream")]
    reply = await call(harness.app, "POST", "/v1/events", headers=[*headers, *more_headers], body=body)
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


async def test_word_in_another_case_and_spacing_is_a_whole_match(harness):
    await post(harness, "a", '{"country":"Österreich"}'.encode())
    for text, whole in [('"country": "österreich"', True), ("öster", False)]:
        (receipt,) = (await harness.get(f"/v1/receipts?{urlencode({'search': text})}")).json()["data"]
        assert receipt["match"]["whole"] is whole


async def test_search_has_no_default_range(harness):
    await post(harness, "old", b"a Needle\nhere")
    until = (datetime.now(UTC) + timedelta(days=90)).date()
    page = (await harness.get(f"/v1/receipts?search=needle&until={until}")).json()
    (receipt,) = page.pop("data")
    assert receipt["match"] == {"field": "payload", "before": "a ", "text": "Needle", "after": " here", "whole": True}
    assert page == {"next_cursor": None, "searched_to": None, "incomplete": False, "warnings": []}
    assert await found(harness, search="needle", since=until) == set()
    assert await found(harness, search="needle", until="0001-01-01") == set()


async def test_scan_that_runs_out_of_time_says_how_far_it_got(harness):
    search = EventSearch(harness.database, SearchLimits(seconds=0, windows=(1,)))
    harness.api.state.deps = replace(harness.api.state.deps, search=search)
    for event_id, body in [("old", b"needle"), ("middle", b"hay"), ("new", b"hay")]:
        await post(harness, event_id, body)
        await next_millisecond()
    pages = [(await harness.get("/v1/receipts?search=eedl")).json()]
    while cursor := pages[-1]["next_cursor"]:
        assert pages[-1]["incomplete"]
        assert pages[-1]["searched_to"] is not None
        pages.append((await harness.get(f"/v1/receipts?search=eedl&cursor={cursor}")).json())
    assert pages[0]["data"] == []
    assert not pages[-1]["incomplete"]
    assert [receipt["event_id"] for page in pages for receipt in page["data"]] == ["old"]


async def test_subject_and_relays_ids_match_exactly(harness):
    await harness.create(name="ledger")
    await post(harness, "other", b"1", ("Relay-Subject", "user-10"))
    await post(harness, "wanted", b"1", ("Relay-Subject", "user-1"))
    (receipt,) = (await harness.get("/v1/receipts?subject=user-1")).json()["data"]
    for text in ("user-1", receipt["receipt_id"], receipt["deliveries"][0]["id"]):
        assert await found(harness, search=text) == {"wanted"}
    assert await found(harness, subject="user-1", tenant="*", consumer="ledger", search="1") == {"wanted"}
    for other in ({"event_id": "other"}, {"type": "c.d"}, {"state": "failed"}, {"search": "user-10"}):
        assert await found(harness, subject="user-1", **other) == set()
    assert (await harness.get("/v1/receipts?subject=%00")).json()["code"] == "bad_filter"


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


@pytest.mark.parametrize(
    ("text", "payload", "whole", "after"),
    [
        ("1042", b"ord_1042!", True, "!"),
        ("1042", b"10423", False, "3"),
        ("1042", b"10423 1042!", True, "!"),
        ("42", b"421 42!", True, "!"),
        ("42", b"421", False, "1"),
        ("ada@example.com", b"nada@example.com", False, ""),
        ("ada@example.com", b"n.ada@example.com", False, ""),
        ("ada@example.com", rb"to\nada@example.com", True, ""),
        ("777", b"777!", True, "!"),  # The event ID has it as a part.
    ],
)
async def test_match_says_whether_it_is_whole(harness, text, payload, whole, after):
    await post(harness, "e7777x", payload)
    (receipt,) = (await harness.get(f"/v1/receipts?search={text}")).json()["data"]
    assert (receipt["match"]["whole"], receipt["match"]["after"]) == (whole, after)
