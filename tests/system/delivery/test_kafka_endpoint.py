"""A Kafka endpoint from the API to a scripted broker. tests/system/destinations uses a real one."""

import pytest

from tests.support.certificates import ClientCA
from tests.support.installation import LOOPBACK, add_endpoint, api, eventually, free_port, post
from tests.support.kafka import LOGIN, PASSWORD
from tests.support.kafka_stub import AUTHENTICATE, WAIT_SECONDS, StubBroker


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


@pytest.mark.parametrize(("scheme", "status"), [("kafka", 422), ("kafkas", 201)])
def test_tls_options_require_a_tls_url(running, tmp_path, scheme, status):
    body = {"url": f"{scheme}://{LOOPBACK}:{free_port()}/orders", "tls": {"ca": ClientCA(tmp_path).path.read_text()}}
    with api(running.gateway) as client:
        response = client.post("/v1/endpoints", json=body)
    assert response.status_code == status, response.text
