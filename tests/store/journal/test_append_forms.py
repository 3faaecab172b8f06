"""The adapters for older gateways store the same rows as the current append, and batches keep events apart."""

from __future__ import annotations

import json
from dataclasses import astuple, replace

from relay.domain import ids
from relay.store.db.filters import ReceiptFilter
from relay.store.history.listing import History
from relay.store.journal.append import AppendResult
from tests.store.harness import KEY_RETENTION_SECONDS, TENANT, event, idempotency_key, with_event_id

STORED = """
select (select to_jsonb(j) - 'number' - 'committed_at' from journal j where j.receipt_id = $1),
       (select to_jsonb(r) from receipts r where r.id = $1),
       (select jsonb_agg(to_jsonb(d) - 'due_at' order by d.id) from deliveries d where d.receipt_id = $1),
       (select to_jsonb(k) - 'expires_at'
               || jsonb_build_object('hours', round(extract(epoch from k.expires_at - now()) / 3600))
        from idempotency_keys k where k.receipt_id = $1)
"""
RELEASED_APPEND = """
select * from append_events($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20,
                            $21, $22, $23, $24, $25, $26, $27, $28, $29)
"""
APPEND_V2 = """
select ordinal, result, number from append_events_v2(
    $1, $2, $3, $4, $5, '{}', array[$6], '{}', p_customers => $7, p_subjects => $8, p_unique => $9
) order by ordinal
"""


async def detailed_event(harness, key):
    added = event(to=await harness.add_endpoints(2), key=key, payload=b"\x00\xff")
    details = {
        "schema": "invoice.paid/v3",
        "forwarded": (("ce-é", '"'),),
        "hops": 3,
        "checked_us": 11,
        "assigned_us": 12,
    }
    return replace(added, envelope=added.envelope._replace(**details))


async def take_rows(harness, added):
    """Return what is stored for the event, and delete it."""
    receipt = added.envelope.receipt_id
    (rows,) = await harness.sql(STORED, receipt)
    await harness.sql("delete from idempotency_keys where receipt_id = $1", receipt)
    await harness.sql("select delete_events($1)", [receipt])
    assert None not in tuple(rows)[:3]
    return tuple(rows)


async def append_as_released(harness, added):
    versions, e, key = await harness.versions(), added.envelope, added.key
    columns = (
        e.receipt_id, ids.day_of(e.receipt_id), added.partition, e.tenant, e.source, e.event_id, e.type, e.schema,
        e.received_at, e.content_type, e.payload, e.payload_sha256, json.dumps(e.forwarded), e.hops, e.checked_us,
        e.assigned_us, len(added.fan_out), key.key, key.fingerprint, key.response_head, key.response_tail,
    )  # fmt: skip
    deliveries = [(1, delivery, e.receipt_id, endpoint) for delivery, endpoint in added.fan_out]
    arrays = [*([each] for each in columns), *zip(*deliveries, strict=True)]
    (row,) = await harness.sql(
        RELEASED_APPEND, versions.rules, versions.credentials, versions.schemas, KEY_RETENTION_SECONDS, *arrays
    )
    return row


async def append_v2(harness, events, *, versions=None, customers=None, subjects=None, unique=None):
    """Append events without deliveries as a gateway of 0.2.0 to 0.4.0 does."""
    rows = [
        (n, e.receipt_id, ids.day_of(e.receipt_id), 6, e.tenant, e.source, e.event_id, e.type, None, e.received_at,
         e.content_type, e.payload_sha256, None, 0, 0, 0, None, 0)
        for n, e in enumerate((each.envelope for each in events), 1)
    ]  # fmt: skip
    versions, payloads = astuple(versions or await harness.versions()), [each.envelope.payload for each in events]
    found = await harness.sql(APPEND_V2, *versions, rows, payloads, TENANT, customers, subjects, unique)
    return [tuple(row) for row in found]


async def test_released_gateway_appends_and_replays(harness):
    added = await detailed_event(harness, idempotency_key("order-7"))
    first, again = await append_as_released(harness, added), await append_as_released(harness, added)
    assert [(row["result"], row["number"]) for row in (first, again)] == [("appended", 1), ("replayed", 1)]
    assert 0 < first["log_from"] < again["log_from"]
    released = await take_rows(harness, added)
    await harness.append(added)
    assert await take_rows(harness, added) == released


async def test_v2_reports_a_rejected_batch_with_ordinal_zero(harness):
    stale = replace(await harness.versions(), schemas=-1)
    assert await append_v2(harness, [event()], versions=stale) == [(0, "stale", None)]
    assert await append_v2(harness, [event()], customers=[TENANT, "acct_gone"]) == [(0, "customer_changed", 2)]
    assert await harness.count_rows("journal") == 0


async def test_v2_reports_the_rate_limit_wait_as_the_number(harness):
    await harness.sql("update tenants set events_per_second = 1")
    assert await append_v2(harness, [event(), event()]) == [(1, "appended", 1), (2, "rate_limited", 1000)]


async def test_v2_applies_subjects_and_unique_ids(harness):
    events = [with_event_id(event(), "order-7") for _ in range(2)]
    results = await append_v2(harness, events, subjects=[bytes(32), None], unique=[True, True])
    assert results == [(1, "appended", 1), (2, "conflict", None)]
    assert await harness.value("select receipt_id from event_subjects") == events[0].envelope.receipt_id


async def test_replay_does_not_leak_into_later_results_of_the_batch(harness):
    await harness.append(event(key=idempotency_key("order-7")))
    replayed, appended = await harness.append(event(key=idempotency_key("order-7")), event())
    assert (replayed.result, appended.result) == (AppendResult.REPLAYED, AppendResult.APPENDED)
    assert (appended.response, appended.earlier) == (None, None)


async def test_generated_event_id_is_derived_from_the_receipt_id(harness):
    endpoint = await harness.add_endpoint()
    added = event(to=[endpoint])
    await harness.append(added)
    history, event_id = History(harness.database), added.envelope.event_id
    assert await harness.value("select event_id is null from receipts")
    assert [each.event_id for each in (await history.deliveries(TENANT, endpoint, limit=5)).items] == [event_id]
    assert len((await history.receipts(TENANT, ReceiptFilter(event_id=event_id), limit=5)).items) == 1
