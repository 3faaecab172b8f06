"""Deliver to moto, which verifies signatures, and read the messages with boto3."""

import json

from tests.support.installation import add_endpoint, api, eventually, post
from tests.support.servers.aws import ACCOUNT, REGION

DEADLINE = 120
PAYLOAD = '{"name": "Zoë & <co> +1",  "total": 1.10}'.encode()


async def test_every_service_confirms_the_payload(running, moto):
    plain = [moto.create("s3"), *(moto.create(each, fifo=fifo) for each in ("sqs", "sns") for fifo in (False, True))]
    bus, stream = moto.create("eventbridge"), moto.create("kinesis")
    for each in (*plain, bus, stream):
        add_endpoint(running.gateway, each.url, aws=moto.credentials)
    post(running.gateway, PAYLOAD, relay_event_type="order.paid", relay_ordering_key="order 1").raise_for_status()
    await running.wait_until_delivered(1, DEADLINE)

    for each in plain:
        (message,) = each.read()
        assert (message.body, message.attributes["relay-ordering-key"], len(message.attributes)) == (
            PAYLOAD,
            "order 1",
            10,
        )
    (event,), (record,) = bus.read(), stream.read()
    assert (event.raw["detail-type"], event.raw["detail"]["data"]) == ("order.paid", json.loads(PAYLOAD))
    assert record.body.endswith(b'"data":%b}' % PAYLOAD)
    confirmations = {row[0] for row in await running.fetch("select snippet from all_attempts")}
    assert f"MessageId {plain[1].read()[0].raw['MessageId']}" in confirmations


async def test_a_missing_bus_fails_the_attempt_and_keeps_the_delivery(running, moto):
    add_endpoint(running.gateway, f"arn:aws:events:{REGION}:{ACCOUNT}:event-bus/Missing_1.a", aws=moto.credentials)
    post(running.gateway, PAYLOAD, relay_event_type="order.paid").raise_for_status()
    failed = "select last_error from deliveries where status = 'pending' and last_error is not null"
    (row,) = await eventually(lambda: running.fetch(failed), DEADLINE, "a failed attempt")
    assert "ResourceNotFoundException" in row[0]


async def test_a_missing_fifo_queue_shows_its_warning_and_its_error(running, moto):
    url = f"sqs://{REGION}/{ACCOUNT}/missing.fifo"
    created = add_endpoint(running.gateway, url, aws=moto.credentials, ordering="none")
    post(running.gateway, PAYLOAD, relay_event_type="order.paid").raise_for_status()
    failed = "select from deliveries where last_error is not null"
    await eventually(lambda: running.fetch(failed), DEADLINE, "a failed attempt")
    with api(running.gateway) as client:
        page = client.get(f"/console/endpoints/{created['id']}", follow_redirects=True).text
    assert "data-warning" in page
    assert "QueueDoesNotExist" in page.partition('data-fact="cause"')[2].partition("</div>")[0]


def test_relays_identity_is_off_by_default(running):
    with api(running.gateway) as client:
        assert client.get("/v1/aws-identity").json()["trust_policy"] is None
        for field, value in {"role_arn": f"arn:aws:iam::{ACCOUNT}:role/a", "use_relay_identity": True}.items():
            response = client.post("/v1/endpoints", json={"url": f"sqs://{REGION}/{ACCOUNT}/a", "aws": {field: value}})
            assert [each["pointer"] for each in response.json()["errors"]] == [f"/aws/{field}"]
