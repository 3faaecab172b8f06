"""Tests for list routes: filters are exact, and paging neither skips nor repeats items during concurrent writes."""

import re
from datetime import UTC, datetime, timedelta, timezone
from typing import Any
from urllib.parse import quote, urlencode

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.services.fields import parse_timestamp
from tests.gateway.api.harness import ENDPOINTS, Harness, new_id
from tests.support.claiming import claim_due
from tests.support.runtime import next_millisecond

RECEIPTS = "/v1/receipts"
TIED = 150


def ids_of(items: list[Any], field: str = "receipt_id") -> list[str]:
    return [item[field] for item in items]


async def deliver_some(harness: Harness) -> None:
    """Claim up to 30 due deliveries and mark the first 10 as delivered."""
    claim = await claim_due(harness.queue, batch=30, token=new_id(), lease_seconds=60.0)
    await harness.sql(
        "update deliveries set status = 'delivered', acked_at = now(), lease_token = null, lease_until = null"
        " where id = any($1::uuid[])",
        [delivery.id for delivery in claim.deliveries[:10]],
    )
    await harness.sql(
        "update receipts set outcome = 'delivered', acked = 1, closed_at = now() where id = any($1::uuid[])",
        [delivery.receipt_id for delivery in claim.deliveries[:10]],
    )


async def test_paging_lists_tied_receipts_once_during_writes(harness: Harness) -> None:
    await harness.create()
    existing = ids_of(await harness.post_batch(TIED))
    assert len({receipt[:16] for receipt in existing}) == 1

    async def between_pages() -> None:
        await harness.post_batch(20)
        await deliver_some(harness)

    for path in (RECEIPTS, f"{RECEIPTS}?type=invoice.*", f"{RECEIPTS}?consumer={await endpoint_name(harness)}"):
        listed = ids_of(await harness.pages(path, 40, between_pages))
        assert listed == sorted(listed, reverse=True)
        assert len(set(listed)) == len(listed)
        assert set(existing) <= set(listed)


async def endpoint_name(harness: Harness) -> str:
    (endpoint,) = (await harness.get(ENDPOINTS)).json()["data"]
    result: str = endpoint["name"]
    return result


@pytest.mark.parametrize("status", ["", "status=pending"])
async def test_paging_lists_unchanged_deliveries_once_during_claims(harness: Harness, status: str) -> None:
    endpoint = await harness.create()
    accepted = await harness.post_batch(TIED)
    unchanged = {event["deliveries"][0]["id"] for event in accepted[::2]}
    await harness.sql("update endpoints set rate_per_second = 1e5, burst = 1e5")
    await harness.sql(
        "update deliveries set due_at = now() + interval '1 day' where id = any($1::uuid[])", list(unchanged)
    )

    async def between_pages() -> None:
        await harness.post_batch(20)
        claim = await claim_due(harness.queue, batch=30, token=new_id(), lease_seconds=60.0)
        assert claim.deliveries

    listed = ids_of(await harness.pages(f"{ENDPOINTS}/{endpoint['id']}/deliveries?{status}", 50, between_pages), "id")
    assert len(set(listed)) == len(listed)
    assert unchanged <= set(listed)


@pytest.mark.parametrize("state", ["open", "closed"])
async def test_state_filter_lists_each_receipt_once(harness: Harness, state: str) -> None:
    await harness.create()
    accepted = ids_of(await harness.post_batch(40))
    for receipt in accepted[::2]:
        await harness.sql(
            "update receipts set outcome = 'delivered', closed_at = now(), acked = 1 where id = $1::uuid", receipt[4:]
        )
        await harness.sql(
            "update deliveries set status = 'delivered', acked_at = now() where receipt_id = $1::uuid", receipt[4:]
        )
    listed = ids_of(await harness.pages(f"{RECEIPTS}?state={state}", 7))
    assert sorted(listed) == sorted(accepted[::2] if state == "closed" else accepted[1::2])


async def test_paging_lists_tied_endpoints_once_during_writes(harness: Harness) -> None:
    removed = (await harness.create())["id"]
    await harness.sql(
        "insert into endpoints select (jsonb_populate_record(e, jsonb_build_object("
        " 'id', left(e.id::text, 13) || substr(md5(n::text), 1, 4) || '-8' || substr(md5(n::text), 5, 3) || '-'"
        " || substr(md5(n::text), 8, 12), 'name', 'c' || n))).* from endpoints e, generate_series(1, $1) as n",
        TIED,
    )
    existing = {f"ep_{row['id'].hex}" for row in await harness.sql("select id from endpoints where name like 'c%'")}
    assert (len(existing), len({endpoint[:15] for endpoint in existing})) == (TIED, 1)

    async def between_pages() -> None:
        await harness.create()
        await harness.send("DELETE", f"{ENDPOINTS}/{removed}")

    listed = ids_of(await harness.pages(ENDPOINTS, 40, between_pages), "id")
    assert len(set(listed)) == len(listed)
    assert existing <= set(listed)


PATTERNS = [
    "order.created", "order.*", "*", "ORDER.CREATED", "order", "order.created.*", "order.cr", "order.create_",
]  # fmt: skip
TYPES = ["order.created", "order.created_v2", "orderXcreated", "order.created.eu", "Order.Created", "order"]


async def test_type_filter_matches_like_subscription(harness: Harness) -> None:
    for number, pattern in enumerate(PATTERNS):
        await harness.create(name=f"c{number}", event_types=[pattern])
    for event_type in TYPES:
        await harness.post_event(event_type)
    for number, pattern in enumerate(PATTERNS):
        filtered = ids_of(await harness.pages(f"{RECEIPTS}?{urlencode({'type': pattern})}"))
        routed = ids_of(await harness.pages(f"{RECEIPTS}?consumer=c{number}"))
        assert filtered == routed, pattern


async def test_receipt_filters_select_exact_matches(harness: Harness) -> None:
    await harness.create(name="ledger", event_types=["invoice.*"])
    paid = await harness.post_event("invoice.paid", Idempotency_Key="k1")
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    await next_millisecond()
    sent = await harness.post_event("invoice.sent")
    await next_millisecond()
    unrouted = await harness.post_event("unmatched.event")
    cases = {
        "state=open": [unrouted, sent],
        "state=closed": [paid],
        "type=invoice.paid": [paid],
        "event_id=k1": [paid],
        f"event_id={sent['event_id']}": [sent],
        "event_id=unheard-of": [],
        "consumer=ledger": [sent, paid],
        "consumer=ledger&state=closed&type=invoice.*": [paid],
        "type=invoice.sent&state=closed": [],
        "since=2020-01-01T00:00:00Z": [unrouted, sent, paid],
        "until=2020-01-01T00:00:00Z": [],
        f"since={sent['received_at']}&until=2999-01-01T00:00:00Z&type=invoice.sent": [sent],
        f"until={paid['received_at']}": [],
    }
    for query, expected in cases.items():
        assert ids_of(await harness.pages(f"{RECEIPTS}?{query}")) == ids_of(expected), query


async def test_filter_accepts_removed_consumer(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    accepted = await harness.post_event()
    await harness.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    assert ids_of(await harness.pages(f"{RECEIPTS}?consumer=ledger")) == [accepted["receipt_id"]]


async def test_list_item_equals_receipt(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    (item,) = await harness.pages(RECEIPTS)
    receipt = (await harness.get(f"{RECEIPTS}/{accepted['receipt_id']}")).json()
    del receipt["diagnosis"], receipt["query"]
    assert item == receipt


async def test_list_truncates_deliveries_but_counts_all(harness: Harness) -> None:
    for _ in range(101):
        await harness.create()
    accepted = await harness.post_event()
    (item,) = await harness.pages(RECEIPTS)
    assert (len(item["deliveries"]), item["delivery_count"]) == (100, 101)
    full = (await harness.get(f"{RECEIPTS}/{accepted['receipt_id']}")).json()
    assert (len(full["deliveries"]), full["delivery_count"]) == (101, 101)


@pytest.mark.parametrize("limit", [0, 1])
async def test_deliveries_parameter_limits_list_items(harness: Harness, limit: int) -> None:
    for _ in range(2):
        await harness.create()
    await harness.post_event()
    (full,) = await harness.pages(RECEIPTS)
    (item,) = (await harness.get(f"{RECEIPTS}?deliveries={limit}")).json()["data"]
    assert item == {**full, "deliveries": full["deliveries"][:limit]}


async def test_deliveries_are_filtered_by_status(harness: Harness) -> None:
    endpoint = await harness.create()
    expected = {}
    expected["delivered"] = await harness.post_event()
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    expected["dead"] = await harness.post_event()
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    expected["in_flight"] = await harness.post_event()
    await harness.claim()
    expected["pending"] = await harness.post_event()
    for status, accepted in expected.items():
        (item,) = await harness.pages(f"{ENDPOINTS}/{endpoint['id']}/deliveries?status={status}")
        assert (item["receipt_id"], item["status"]) == (accepted["receipt_id"], status)
    assert len(await harness.pages(f"{ENDPOINTS}/{endpoint['id']}/deliveries")) == len(expected)


BAD_FILTERS = {
    f"{RECEIPTS}?state=ajar": "state open closed",
    f"{RECEIPTS}?state=": "state open closed",
    f"{RECEIPTS}?state=OPEN": "state open closed",
    f"{RECEIPTS}?type=order.creat%3F": "type",
    f"{RECEIPTS}?type=order.*.paid": "type",
    f"{RECEIPTS}?type=order.%25": "type",
    f"{RECEIPTS}?type=": "type",
    f"{RECEIPTS}?consumer=missing-name": "consumer missing-name ledger",
    f"{RECEIPTS}?consumer=": "consumer 1",
    f"{RECEIPTS}?consumer={'x' * 101}": "consumer 100",
    f"{RECEIPTS}?consumer=a%00b": "consumer NUL",
    f"{RECEIPTS}?event_id=a%00b": "event_id NUL",
    f"{RECEIPTS}?event_id=": "event_id 1",
    f"{RECEIPTS}?since=yesterday": "since",
    f"{RECEIPTS}?since=1764493500": "since",
    f"{RECEIPTS}?since=2026-11-31": "since",
    f"{RECEIPTS}?since=2026-11-30T09:05:00": "since",
    f"{RECEIPTS}?until=2026-13-30T09:05:00Z": "until",
    f"{RECEIPTS}?until=0001-01-01T00:00:00%2B23:00": "until",
    f"{RECEIPTS}?consumr=ledger": "consumr limit cursor deliveries state type event_id consumer since until",
    f"{RECEIPTS}?state=open&state=closed": "state",
    f"{RECEIPTS}?limit=0": "limit 1",
    f"{RECEIPTS}?limit=-1": "limit 1",
    f"{RECEIPTS}?limit=101": "limit 100",
    f"{RECEIPTS}?limit=1000000000": "limit 100",
    f"{RECEIPTS}?limit=1e9": "limit",
    f"{RECEIPTS}?limit=abc": "limit",
    f"{RECEIPTS}?limit=": "limit",
    f"{ENDPOINTS}?status=active": "status state limit cursor",
    f"{ENDPOINTS}?state=open": "active paused disabled",
    f"{ENDPOINTS}/ID/deliveries?status=void": "pending in_flight delivered dead",
    f"{ENDPOINTS}/ID/deliveries?status=lost": "pending in_flight delivered dead",
    f"{ENDPOINTS}/ID/deliveries?stat=dead": "stat state status limit cursor",
    f"{ENDPOINTS}/ID/deliveries?state=lost": "state scheduled retrying canceled replaced",
}
"""Each request, with the parameters, values and limits that its error must name."""


async def test_bad_filter_error_names_valid_values(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    for path, named in BAD_FILTERS.items():
        reply = await harness.get(path.replace("ID", endpoint["id"]))
        assert (reply.status, reply.code) == (400, "bad_filter"), path
        assert set(named.split()) <= set(re.findall(r"[\w-]+", reply.json()["detail"])), path


async def test_unknown_consumer_error_suggests_existing_ones(harness: Harness) -> None:
    for number in range(12):
        await harness.create(name=f"c{number}")
    detail: str = (await harness.get(f"{RECEIPTS}?consumer=c99")).json()["detail"]
    named = set(re.findall(r"\bc\d+", detail)) - {"c99"}
    assert len(named) == 10
    assert ENDPOINTS in detail
    assert named <= {f"c{number}" for number in range(12)}


async def test_cursor_is_bound_to_its_list_and_filter(harness: Harness) -> None:
    first, second = await harness.create(), await harness.create()
    await harness.post_batch(3)
    paths = [
        ENDPOINTS,
        RECEIPTS,
        f"{RECEIPTS}?state=open",
        f"{RECEIPTS}?type=*",
        f"{RECEIPTS}?since=2020-01-01T00:00:00Z",
        f"{RECEIPTS}?until=2999-01-01T00:00:00Z",
        f"{ENDPOINTS}/{first['id']}/deliveries",
        f"{ENDPOINTS}/{first['id']}/deliveries?status=pending",
        f"{ENDPOINTS}/{second['id']}/deliveries",
    ]
    for path in paths:
        join = "&" if "?" in path else "?"
        cursor = (await harness.get(f"{path}{join}limit=1")).json()["next_cursor"]
        for other in paths:
            join = "&" if "?" in other else "?"
            reply = await harness.get(f"{other}{join}limit=2&cursor={cursor}")
            assert (reply.status if reply.status == 200 else reply.code) == (200 if other == path else "bad_cursor")


async def test_plain_date_is_a_time_filter(harness: Harness) -> None:
    await harness.create()
    await harness.post_batch(1)
    assert len(await harness.pages(f"{RECEIPTS}?since=2020-01-01")) == 1
    for path in (RECEIPTS, "/v1/audit", "/v1/dead-letters"):
        assert await harness.pages(f"{path}?until=2020-01-01") == []


async def test_equivalent_timestamps_share_a_cursor(harness: Harness) -> None:
    await harness.create()
    await harness.post_batch(2)
    cursor = (await harness.get(f"{RECEIPTS}?limit=1&since=2020-01-01T01:00:00Z")).json()["next_cursor"]
    for spelling in ("2020-01-01T02:00:00%2B01:00", "2020-01-01T02:00:00.000+01:00", "2020-01-01t01:00:00z"):
        assert len((await harness.get(f"{RECEIPTS}?cursor={cursor}&since={spelling}")).json()["data"]) == 1


@pytest.mark.parametrize(
    ("text", "timestamp"),
    [
        ("2026-11-30", datetime(2026, 11, 30, tzinfo=UTC)),
        ("2026-11-30T09:05:00Z", datetime(2026, 11, 30, 9, 5, tzinfo=UTC)),
        ("2026-11-30T09:05:00.123456789Z", datetime(2026, 11, 30, 9, 5, 0, 123456, tzinfo=UTC)),
        ("2026-11-30T09:05:00.1Z", datetime(2026, 11, 30, 9, 5, 0, 100_000, tzinfo=UTC)),
        ("2026-11-30 09:05:00-05:30", datetime(2026, 11, 30, 9, 5, tzinfo=timezone(-timedelta(hours=5, minutes=30)))),
        ("2026-11-30T09:05:00 01:00", datetime(2026, 11, 30, 9, 5, tzinfo=timezone(timedelta(hours=1)))),
    ],
)
def test_timestamp_parser_accepts_rfc_3339_forms(text: str, timestamp: datetime) -> None:
    assert parse_timestamp(text) == timestamp


async def test_lists_exclude_other_tenants(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    await harness.post_batch(3)
    await harness.sql("insert into tenants (id, name, partition) values ('acct_other', 'other', 1)")
    for table in ("journal", "receipts", "deliveries", "endpoints"):
        await harness.sql(f"update {table} set tenant = 'acct_other'")  # noqa: S608 - the table names are constants
    for path in (RECEIPTS, f"{RECEIPTS}?state=open", f"{RECEIPTS}?type=invoice.paid", ENDPOINTS):
        assert await harness.pages(path) == []
    assert (await harness.get(f"{RECEIPTS}?consumer=ledger")).code == "bad_filter"
    assert (await harness.get(f"{ENDPOINTS}/{endpoint['id']}/deliveries")).code == "not_found"


async def test_deliveries_of_unknown_endpoint_return_404(harness: Harness) -> None:
    for endpoint in ("x", "ep_" + "0" * 32, quote("ep_\0")):
        assert (await harness.get(f"{ENDPOINTS}/{endpoint}/deliveries")).code == "not_found"
