"""A Kafka endpoint from the API to a scripted broker. tests/system/destinations uses a real one."""

from base64 import urlsafe_b64decode

import pytest

from tests.support.certificates import ClientCA
from tests.support.installation import LOOPBACK, add_endpoint, api, eventually, free_port, post
from tests.support.servers.kafka import LOGIN, PASSWORD, token_server
from tests.support.servers.kafka_stub import AUTHENTICATE, HANDSHAKE, METADATA, WAIT_SECONDS, StubBroker


async def test_attempts_show_the_brokers_error_and_then_the_offset(running):
    async with StubBroker() as broker:
        accept = broker.handlers[AUTHENTICATE]
        broker.handlers[AUTHENTICATE] = lambda _: (58, f"{PASSWORD} is\0wrong", b"", 0)
        endpoint = add_endpoint(running.gateway, broker.url, login=LOGIN)
        post(running.gateway, b'{"a":  1.0}', relay_event_type="paid", relay_ordering_key="order 7").raise_for_status()
        await eventually(lambda: running.value("select count(*) from all_attempts"), WAIT_SECONDS, "an attempt")
        broker.handlers[AUTHENTICATE] = accept
        await running.wait_until_delivered(1, WAIT_SECONDS)

    [record] = broker.records
    assert (endpoint["transport"], endpoint["login"]["password"]) == ("kafka", "***")
    assert (record.key, record.value) == (b"order 7", b'{"a":  1.0}')
    delivery_id = dict(record.headers)["Relay-Delivery-Id"].decode()
    with api(running.gateway) as client:
        attempts = client.get(f"/v1/deliveries/{delivery_id}").raise_for_status().text
    assert "SASL_AUTHENTICATION_FAILED" in attempts
    assert "partition 0, offset 0" in attempts
    assert PASSWORD not in attempts


async def test_election_uses_no_attempt(running):
    async with StubBroker() as broker:
        leaders, broker.leaders = broker.leaders, [None]
        add_endpoint(running.gateway, broker.url, retry={"max_attempts": 1})
        post(running.gateway, b"{}", relay_event_type="paid").raise_for_status()

        async def has_outlasted_an_attempt():
            return len(broker.requests[METADATA]) > 7

        await eventually(has_outlasted_an_attempt, WAIT_SECONDS, "several lookups")
        broker.leaders = leaders
        await running.wait_until_delivered(1, WAIT_SECONDS)
    assert await running.value("select count(*) from all_attempts") == len(broker.records) == 1


async def test_rejected_oauth2_token_is_redacted_and_replaced(running):
    tokens = iter(["first-access-token", "second-access-token"])
    with token_server(lambda _: (next(tokens), 3600)) as oauth2:
        async with StubBroker() as broker:
            # A broker that rejects a token responds with a reason, and without an error code.
            broker.handlers[AUTHENTICATE] = lambda request: (
                *(0, None),
                request.sasl_auth_bytes if b"first" in request.sasl_auth_bytes else b"",
                0,
            )
            add_endpoint(running.gateway, broker.url, oauth2=oauth2, retry={"base_seconds": 0.1})
            post(running.gateway, b"{}", relay_event_type="paid").raise_for_status()
            await running.wait_until_delivered(1, WAIT_SECONDS)

    assert broker.requests[AUTHENTICATE][-1].sasl_auth_bytes == b"n,,\1auth=Bearer second-access-token\1\1"
    attempts = str(await running.fetch("select a::text from all_attempts a"))
    assert "misconfigured" in attempts
    assert "access-token" not in attempts


async def test_aws_key_logs_in_with_a_signed_url(running):
    aws = {"access_key_id": "AKIDEXAMPLE", "secret_access_key": "hunter2"}
    async with StubBroker() as broker:
        add_endpoint(running.gateway, f"{broker.url}?region=eu-west-1", aws=aws)
        post(running.gateway, b"{}", relay_event_type="paid").raise_for_status()
        await running.wait_until_delivered(1, WAIT_SECONDS)

    token = broker.requests[AUTHENTICATE][0].sasl_auth_bytes.removeprefix(b"n,,\1auth=Bearer ").removesuffix(b"\1\1")
    url = urlsafe_b64decode(token + b"==").decode()
    assert broker.requests[HANDSHAKE][0].mechanism == "OAUTHBEARER"
    assert url.startswith("https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&")
    assert "X-Amz-Credential=AKIDEXAMPLE%2F" in url


@pytest.mark.parametrize(("scheme", "status"), [("kafka", 422), ("kafkas", 201)])
def test_tls_options_require_a_tls_url(running, tmp_path, scheme, status):
    body = {"url": f"{scheme}://{LOOPBACK}:{free_port()}/orders", "tls": {"ca": ClientCA(tmp_path).path.read_text()}}
    with api(running.gateway) as client:
        response = client.post("/v1/endpoints", json=body)
    assert response.status_code == status, response.text
