"""Relay against a real Kafka, whose topics Confluent's client reads."""

import asyncio
import json
import time
from base64 import urlsafe_b64encode

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import TlsOptions
from relay.transports.login import Login, LoginMechanism
from tests.support.installation import LOOPBACK, add_endpoint, eventually, post
from tests.support.producer import Producer, numbered_events
from tests.support.servers.kafka import LOGIN, PASSWORD, USERNAME, WAIT_SECONDS, token_server
from tests.support.servers.kafka_stub import producing, send_one

pytestmark = pytest.mark.slow

PLAIN = Login(USERNAME, Secret(PASSWORD))


@pytest.fixture
def topic(kafka):
    return kafka.create_topic()


@pytest.fixture
def trusted(kafka):
    return TlsOptions(ca=kafka.certificate.ca_file.read_text())


@pytest.mark.parametrize("mechanism", LoginMechanism)
async def test_only_the_right_password_logs_in(kafka, topic, trusted, mechanism):
    url = kafka.url(topic, "tls")
    wrong = await send_one(url, tls=trusted, login=Login(USERNAME, Secret("wrong"), mechanism))
    right = await send_one(url, tls=trusted, login=Login(USERNAME, Secret(PASSWORD), mechanism))
    assert (wrong.error_class, wrong.detail.partition(":")[0]) == ("misconfigured", "SASL_AUTHENTICATION_FAILED")
    assert right.snippet == b"partition 0, offset 0"
    assert len(kafka.read(topic)) == 1


async def test_oauth2_sessions_are_renewed_before_they_expire(installation, kafka, topic):
    issued = []

    def issue_token(form):
        claims = {"sub": "relay", "scope": form["scope"], "iat": time.time(), "exp": time.time() + 8}
        parts = [
            urlsafe_b64encode(json.dumps(each).encode()).decode().rstrip("=") for each in ({"alg": "none"}, claims)
        ]
        issued.append(form["scope"])
        return ".".join([*parts, ""]), 5

    with token_server(issue_token) as oauth2:
        gateway, _ = installation.gateway(), installation.dispatcher()
        for scope in ("produce", "consume"):
            fields = {"oauth2": oauth2 | {"scopes": [scope]}, "event_types": [scope], "retry": {"max_attempts": 1}}
            add_endpoint(gateway, kafka.url(topic, "oauth"), **fields)
        posted = 0
        while len(issued) < 3:
            post(gateway, b"{}", relay_event_type="produce").raise_for_status()
            await installation.wait_until_delivered(posted := posted + 1, WAIT_SECONDS)
        post(gateway, b"{}", relay_event_type="consume").raise_for_status()
        sql = "select max(last_error) from deliveries where status = 'dead'"
        error = await eventually(lambda: installation.value(sql), WAIT_SECONDS, sql)

    assert error.startswith("misconfigured: SASL_AUTHENTICATION_FAILED")
    assert "scope" in error
    assert len(kafka.read(topic)) == posted


async def test_client_certificate_is_presented(kafka, topic, trusted):
    issued, url = kafka.client_ca.issue(common_names=["relay"]), kafka.url(topic, "mtls")
    tls = TlsOptions(
        ca=trusted.ca, client_certificate=issued.certificate.read_text(), client_key=Secret(issued.key.read_text())
    )
    assert (await send_one(url, tls=trusted)).error_class in ("tls_failed", "reset")
    assert (await send_one(url, tls=tls)).platform_status == "confirmed"


async def test_each_connection_mistake_has_its_own_error(kafka, topic, trusted):
    url = kafka.url(topic, "tls")
    assert (await send_one(url, login=PLAIN)).error_class == "tls_certificate"
    assert (await send_one(url.replace(LOOPBACK, "localhost"), tls=trusted)).error_class == "tls_certificate"
    assert "kafkas://" in (await send_one(url.replace("kafkas:", "kafka:"))).detail
    assert "TLS" in (await send_one(kafka.url(topic).replace("kafka:", "kafkas:"), tls=trusted)).detail
    assert "`login`" in (await send_one(url, tls=trusted)).detail
    assert (await send_one(kafka.url(topic), login=PLAIN)).detail.startswith("ILLEGAL_SASL_STATE")
    assert kafka.read(topic) == []


async def test_missing_topic_is_not_created(kafka):
    async with producing(kafka.url("created-later")) as producer:
        result = await producer.send()
        assert (result.error_class, result.detail.partition(":")[0]) == ("misconfigured", "UNKNOWN_TOPIC_OR_PARTITION")
        kafka.create_topic("created-later")  # This raises an exception if the topic exists.
        assert (await producer.send()).platform_status == "confirmed"


@pytest.mark.parametrize("limit", [2_000, 2_000_000])
async def test_only_a_record_over_the_topics_own_limit_is_rejected(kafka, limit):
    topic = kafka.create_topic(config={"max.message.bytes": str(limit)})
    bodies = [b"", b"x" * limit, bytes(range(256)) * (limit // 300)]
    async with producing(kafka.url(topic)) as producer:
        results = await asyncio.gather(*map(producer.send, bodies))
    assert [each.error_class for each in results] == [None, "message_rejected", None]
    assert [record.body for record in kafka.read(topic)] == [bodies[0], bodies[2]]


async def test_key_selects_the_same_partition_as_other_clients(kafka):
    from confluent_kafka import murmur2  # noqa: PLC0415 - CI also imports this module

    topic, keys = kafka.create_topic(partitions=5), [f"order {number}" for number in range(40)]
    async with producing(kafka.url(topic)) as producer:
        sent = await asyncio.gather(*(producer.send(key=key) for key in keys))
    results = {key: result.snippet.decode() for key, result in zip(keys, sent, strict=True)}
    records = kafka.read(topic)
    assert {each.key: each.partition for each in records} == {key: murmur2(key.encode(), 5) for key in keys}
    assert {each.key: f"partition {each.partition}, offset {each.offset}" for each in records} == results


@pytest.mark.parametrize("victim", ["kafka", "dispatcher"])
async def test_kill_under_load_loses_no_message(installation, kafka, trusted, victim):
    topic, events = kafka.create_topic(partitions=3), numbered_events(2000)
    gateway = installation.gateway()
    url, login = kafka.url(topic, "tls"), {**LOGIN, "mechanism": "SCRAM-SHA-512"}
    add_endpoint(gateway, url, login=login, tls={"ca": trusted.ca}, rate_per_second=300, burst=100)
    await Producer([gateway.url]).post(events, WAIT_SECONDS)
    settings = {"breaker_cooldown_secs": "1", "breaker_max_cooldown_secs": "1"}
    dispatcher = installation.dispatcher(**settings)

    async def closed_payloads():
        rows = await installation.fetch(
            "select payload from journal where receipt_id in (select id from receipts where outcome = 'delivered')"
        )
        return {row["payload"] for row in rows}

    async def wait_for(sql):
        await eventually(lambda: installation.value(sql), WAIT_SECONDS, sql)

    await wait_for("select count(*) >= 200 from receipts where outcome = 'delivered'")
    with kafka.frozen():  # This leaves unconfirmed messages in flight at the kill.
        await wait_for("select count(*) from deliveries where status = 'in_flight'")
        (kafka if victim == "kafka" else dispatcher).kill()
    if victim == "kafka":
        try:
            await wait_for("select count(*) from all_attempts where error_class is not null")
            assert dispatcher.stop() == 0
        finally:
            kafka.start()

    closed = await closed_payloads()
    assert 200 <= len(closed) < len(events)
    assert closed <= {record.body for record in kafka.read(topic)}

    installation.dispatcher(**settings)
    await installation.wait_until_delivered(len(events), WAIT_SECONDS)
    records = kafka.read(topic)
    assert {record.body for record in records} == await closed_payloads()
    assert len({record.attributes["relay-delivery-id"] for record in records}) == len(events)
