"""What a failed event does to its batch and to the status, with each value of `atomic` and without one."""

import json

import pytest


async def post(harness, *event_ids, payload=1):
    body = json.dumps([{"type": "a", "event_id": each, "payload": payload} for each in event_ids]).encode()
    return await harness.request(
        headers=[("Content-Type", "application/json")], body=body, path="/v1/events/batch?atomic=true"
    )


async def test_every_event_needs_an_id(harness):
    reply = await post(harness, "1", None)
    assert (reply.status, reply.json().get("index")) == (400, 1)
    assert await harness.sql("select from journal") == []


async def test_error_during_the_write_fails_the_request(harness):
    await post(harness, "2", payload=2)
    reply = await post(harness, "1", "2")
    assert (reply.code, reply.json()["index"]) == ("idempotency_key_reused", 1)


async def test_retry_of_a_partly_stored_batch_stores_each_event_once(harness):
    await harness.sql("update tenants set events_per_second = 0.001")
    assert (await post(harness, "1")).status == 202
    reply = await post(harness, "1", "2", "3")
    assert (reply.status, "retry-after" in reply.headers) == (429, True)
    await harness.sql("update tenants set events_per_second = null")
    assert (await post(harness, "1", "2", "3")).status == 202
    assert sorted(row[0] for row in await harness.sql("select event_id from journal")) == ["1", "2", "3"]


async def stored(harness):
    return [row[0] for row in await harness.sql("select event_id from journal order by number")]


@pytest.fixture(params=[False, True], ids=["whole", "split"])
def any_append_size(request, monkeypatch):
    if request.param:
        for name in ("MAX_ROWS", "MAX_BATCH_ROWS"):
            monkeypatch.setattr(f"relay.gateway.ingest.append.groups.{name}", 1)


async def post_payloads(harness, payloads, *, is_cloudevents=False, atomic="true"):
    """Post (event ID, payload) pairs."""
    if is_cloudevents:
        common = {"specversion": "1.0", "source": "shop", "type": "a"}
        events = [common | {"id": event_id, "data": payload} for event_id, payload in payloads]
    else:
        events = [{"type": "a", "event_id": event_id, "payload": payload} for event_id, payload in payloads]
    headers = [("Content-Type", "application/cloudevents-batch+json" if is_cloudevents else "application/json")]
    path = "/v1/events/batch" if atomic is None else f"/v1/events/batch?atomic={atomic}"
    return await harness.request(headers=headers, body=json.dumps(events).encode(), path=path)


@pytest.mark.usefixtures("any_append_size")
@pytest.mark.parametrize(("is_cloudevents", "atomic"), [(False, None), (False, "true"), (True, "true")])
async def test_first_batch_after_a_new_schema_stores_nothing_if_one_event_is_invalid(harness, is_cloudevents, atomic):
    await post(harness, "0")
    not_two = {"not": {"const": 2}}
    await harness.put_schema("a/v1", not_two | {"properties": {"data": not_two}})
    reply = await post_payloads(harness, [("1", 1), ("2", 2), ("3", 3)], is_cloudevents=is_cloudevents, atomic=atomic)
    assert (reply.status, reply.json()["index"], await stored(harness)) == (422, 1, ["0"])
    assert codes(reply) == ["overloaded", "schema_violation", "overloaded"]


@pytest.mark.parametrize("atomic", [None, "true"])
async def test_invalid_batch_stores_nothing_and_has_every_result(harness, atomic):
    await harness.put_schema("a/v1", {"not": {"const": 2}})
    reply = await post_payloads(harness, [("1", 1), ("2", 2), ("", 3), ("4", 4)], atomic=atomic)
    assert (reply.status, reply.json()["index"], await harness.stored_nothing()) == (422, 1, True)
    assert codes(reply) == ["overloaded", "schema_violation", "malformed", "overloaded"]


@pytest.mark.parametrize(("atomic", "last", "count"), [(None, None, 2), ("true", "overloaded", 1)])
async def test_error_during_the_write_says_how_many_events_were_stored(harness, atomic, last, count):
    await post(harness, "0")
    reply = await post_payloads(harness, [("1", 1), ("0", 2), ("3", 3)], atomic=atomic)
    assert (reply.status, codes(reply)) == (409, [None, "idempotency_key_reused", last])
    assert f"stored {count} of" in reply.json()["detail"]
    assert await harness.count("journal") == 1 + count


@pytest.mark.usefixtures("any_append_size")
@pytest.mark.parametrize("is_cloudevents", [False, True])
@pytest.mark.parametrize("reused", ["0", "1"], ids=["stored", "in the batch"])
async def test_no_event_is_stored_after_a_reused_id(harness, is_cloudevents, reused):
    await post_payloads(harness, [("0", 0)], is_cloudevents=is_cloudevents)
    reply = await post_payloads(harness, [("1", 1), (reused, 2), ("3", 3)], is_cloudevents=is_cloudevents)
    assert (reply.status, reply.json()["index"], await stored(harness)) == (409, 1, ["0", "1"])
    assert await harness.count("idempotency_keys") == 2


async def test_no_event_is_stored_after_one_that_the_database_rejects(harness):
    await harness.sql("alter table receipts add constraint no_twos check (event_id <> '2')")
    try:
        reply = await post(harness, "1", "2", "3", "4")
    finally:
        await harness.sql("alter table receipts drop constraint no_twos")
    assert (reply.json()["index"], await stored(harness)) == (1, ["1"])


@pytest.mark.usefixtures("any_append_size")
@pytest.mark.parametrize(
    ("failing", "code"),
    [(("0", 9), "idempotency_key_reused"), (("2", 2), "schema_violation"), (("", 9), "malformed")],
)
async def test_prefix_batch_ends_at_its_first_failure(harness, failing, code):
    await post(harness, "0")
    await harness.put_schema("a/v1", {"not": {"const": 2}})
    reply = await post_payloads(harness, [("1", 1), failing, ("3", 3)], atomic="prefix")
    assert (codes(reply), await stored(harness)) == ([None, code, "overloaded"], ["0", "1"])


async def test_cloudevents_batch_cannot_be_a_prefix_batch(harness):
    reply = await post_payloads(harness, [("1", 1)], is_cloudevents=True, atomic="prefix")
    assert (reply.status, await stored(harness)) == (400, [])


def codes(reply):
    return [result["error"]["code"] if "error" in result else None for result in reply.json()["data"]]


@pytest.mark.parametrize(
    ("is_cloudevents", "atomic", "status"), [(True, None, 422), (True, "false", 202), (False, "false", 202)]
)
async def test_partly_stored_batch_gets_202_only_on_request(harness, is_cloudevents, atomic, status):
    not_two = {"not": {"const": 2}}
    await harness.put_schema("a/v1", not_two | {"properties": {"data": not_two}})
    events = [("1", 1), ("2", 2), ("", 3), ("4", 4)]
    reply = await post_payloads(harness, events, is_cloudevents=is_cloudevents, atomic=atomic)
    assert (reply.status, await stored(harness)) == (status, ["1", "4"])
    assert codes(reply) == [None, "schema_violation", "malformed", None]
    assert (await post_payloads(harness, [events[0]], is_cloudevents=is_cloudevents, atomic=atomic)).status == 202


async def test_error_that_is_worth_a_retry_decides_the_status(harness):
    await harness.sql("update tenants set events_per_second = 0.001")
    events = [("1", 1), ("1", 0), ("2", 2)]
    reply = await post_payloads(harness, events, atomic=None)
    assert (reply.status, reply.code, reply.json()["index"]) == (429, "rate_limited", 2)
    assert ("retry-after" in reply.headers, codes(reply)) == (True, [None, "idempotency_key_reused", "rate_limited"])
    await harness.sql("update tenants set events_per_second = null")
    assert ((await post_payloads(harness, events, atomic=None)).status, await stored(harness)) == (409, ["1", "2"])


async def test_error_has_every_result_of_the_largest_batch(harness):
    reply = await post_payloads(harness, [("", 0)] * 1000, atomic=None)
    assert (reply.status, reply.json()["index"], codes(reply)) == (400, 0, ["malformed"] * 1000)
