"""The fake clients, the outbox reader and the signer."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime
from decimal import Decimal

import aiosqlite
import pytest

from relay_client import APIError, Event, InvalidSignature, ServerError, outbox, verify
from relay_client.testing import AsyncFakeRelay, FakeRelay, RecordedEvent, read_outbox, sign
from tests.clients.signed import BODY, NEW, PROFILES, signed
from tests.support.doc_blocks import block

OPTIONS = {"idempotency_key": '"k', "tenant": "cus_1", "ordering_key": ',"payload":', "subject": "é", "schema": "a/v1"}
PAYLOAD = {"a": "é", "payload": Decimal("1.10")}
RECORDED = RecordedEvent("a", '{"a":"é","payload":1.10}'.encode(), **OPTIONS)


async def test_an_event_is_recorded_alike_on_every_path():
    single, batch = FakeRelay(), AsyncFakeRelay()
    single.send("a", PAYLOAD, **OPTIONS)
    await batch.send_batch([Event("a", PAYLOAD, **OPTIONS)] * 2)
    assert single.events == batch.events == [RECORDED]
    assert RECORDED.json(parse_float=Decimal) == PAYLOAD

    with closing(sqlite3.connect(":memory:")) as connection:
        outbox.create_table(connection)
        outbox.enqueue(connection, "a", PAYLOAD, **OPTIONS)
        assert read_outbox(connection) == [RECORDED]
    async with aiosqlite.connect(":memory:") as connection:
        await outbox.create_table(connection)
        await outbox.enqueue(connection, "a", PAYLOAD, **OPTIONS)
        assert await read_outbox(connection) == [RECORDED]


async def test_delivery_time_needs_a_time_zone():
    single, batch, time = FakeRelay(), AsyncFakeRelay(), datetime(2026, 11, 30, 8, tzinfo=UTC)
    single.send("a", 1, deliver_at=time)
    await batch.send("a", 1, deliver_at="2026-11-30T09:00:00+01:00")
    await batch.send_batch([Event("a", 1, deliver_at=time)])
    assert [each.deliver_at for each in single.events + batch.events] == [time] * 3
    for call in (single.send, Event):
        with pytest.raises(ValueError, match="deliver_at"):
            call("a", 1, deliver_at=time.replace(tzinfo=None))


def test_a_failed_envelope_can_be_sent_again_with_the_same_bytes():
    relay = FakeRelay()
    relay.respond("POST", "/v1/events", {}, status=503)
    with pytest.raises(ServerError) as raised:
        relay.send("a", 1, envelope=True)
    (failed,), error = relay.requests, raised.value
    assert relay.events == []

    relay.reset()
    relay.send("a", 1, envelope=True, idempotency_key=error.idempotency_key, timestamp=error.timestamp)
    assert relay.events[0].payload == failed.content


def test_a_call_without_a_response_fails():
    with pytest.raises(NotImplementedError):
        FakeRelay().sources.get("src_1")
    with pytest.raises(NotImplementedError):
        FakeRelay().endpoints.create(transport="pull")


def test_the_guides_sign_up_needs_no_responses():
    relay, example = FakeRelay(), block("docs/guides/python-client.md", "relay.customers.put").text
    exec(example, {"relay": relay, "hook_url": "https://shop.example/hook"})  # noqa: S102 - the project's own docs
    assert [each.tenant for each in relay.events] == ["cus_42"]
    assert len(list(relay.endpoints.list(tenant="cus_42"))) == 1
    relay.reset()
    assert list(relay.endpoints.list(tenant="cus_42")) == []


def test_a_registered_response_replaces_one_step_of_a_sign_up():
    relay = FakeRelay()
    relay.respond("PUT", "/v1/tenants/cus_1", {"id": "acct_1"})
    assert relay.customers.put("cus_1") == {"id": "acct_1"}
    assert relay.portal_sessions.create("cus_1")["token"].startswith("rlp_")


@pytest.mark.parametrize("profile", PROFILES)
def test_a_signed_request_has_the_profiles_headers_and_verifies(profile):
    headers = sign(BODY, NEW.expose(), profile=profile.value)
    assert signed(profile).keys() <= headers.keys()
    verify(BODY, headers, NEW.expose(), profile=profile.value)


def test_the_signer_simulates_duplicates_and_old_requests():
    first, second = (sign("{}", NEW.expose(), profile="svix", delivery_id="d", timestamp=0) for _ in range(2))
    assert first == second
    with pytest.raises(InvalidSignature):
        verify("{}", first, NEW.expose())


@pytest.mark.parametrize("prefix", ["relay = FakeRelay", "outbox.enqueue", "headers = sign"])
def test_the_guide(prefix):
    example = block("docs/guides/python-client.md", prefix)
    with closing(sqlite3.connect(":memory:")) as connection:
        outbox.create_table(connection)
        exec(example.text, {"connection": connection})  # noqa: S102 - the project's own docs


async def test_channels_are_recorded_and_compared():
    single, batch = FakeRelay(), AsyncFakeRelay()
    for channels in (["v1", "v2"], ["v2", "v1"], [], None):
        single.send("a", 1, idempotency_key="k", channels=channels)
    with pytest.raises(APIError) as raised:
        single.send("a", 1, idempotency_key="k", channels=["v3"])
    assert raised.value.status == 409
    await batch.send("a", 1, channels=["v1", "v2"])
    await batch.send_batch([Event("a", 1, channels=["v1", "v2", "v1"])])
    assert [each.channels for each in single.events + batch.events] == [("v1", "v2")] * 3


@pytest.mark.parametrize("channels", ["v1", "", [1], [""], ["v1,v2"]])
def test_channels_must_be_a_list_of_names(channels):
    for call in (FakeRelay().send, Event):
        with pytest.raises((TypeError, ValueError), match="channels"):
            call("a", 1, channels=channels)
