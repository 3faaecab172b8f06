"""The regions, warnings and errors of queue endpoints."""

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.operations.doctor import Level
from relay.operations.doctor.receivers import diagnose_receivers
from relay.settings import read
from tests.gateway.api.harness import ENDPOINTS, URL, attempt_record
from tests.services.endpoints.editing import change
from tests.services.endpoints.queue_endpoints import BROKER, KEY, QUEUE, USER, rejected

RABBITMQ = {"url": "amqps://broker.example.com/?exchange=events", "login": USER}


def aws(scheme, name="orders", region="eu-west-1"):
    url = f"s3://{name}/a?region={region}" if scheme == "s3" else f"{scheme}://{region}/123456789012/{name}"
    return {"url": url, "aws": KEY}


async def test_only_a_compatible_server_names_its_own_regions(harness):
    for each in (aws("s3"), QUEUE, aws("sns", region="us-gov-west-1")):
        await harness.create(**each)
    others = [
        *(aws("s3", "eu-west-1", region) for region in ("fr-par", "auto", "nyc3")),
        aws("sqs", region="s3-us-west-2"),
    ]
    for each in others:
        assert rejected(await harness.send("POST", ENDPOINTS, each)) == "malformed"
        created = await harness.create(url=each["url"], aws=KEY | {"endpoint_url": "https://storage.example.com"})
        assert rejected(await change(harness, created, aws=KEY)) == "malformed"
    await harness.create(**aws("sqs", region="us-iso-east-1"))


def order_of(endpoint):
    return endpoint["ordering"], endpoint["on_dead_letter"]


async def test_a_destination_that_keeps_order_is_ordered_by_default(harness):
    for each in (aws("sqs", "a.fifo"), aws("sns", "a.fifo"), aws("kinesis"), BROKER, RABBITMQ):
        created = await harness.create(**each)
        assert order_of(created) == ("key", "skip")
        assert (created["rate_per_second"], created["warnings"]) == (1000, [])
        unordered = (await change(harness, created, ordering="none")).json()
        assert len(unordered["warnings"]) == 1
    for each in (QUEUE, aws("sns"), aws("eventbridge", "a.fifo"), aws("s3"), {"url": URL}):
        created = await harness.create(**each)
        assert order_of(created) == ("none", "block")
        assert created["warnings"] == []


async def test_the_caller_and_the_organization_override_a_destinations_ordering(harness):
    body = {"name": "x", "kind": "organization", "endpoint_defaults": {"on_dead_letter": "block"}}
    tenant = (await harness.send("POST", "/v1/tenants", body)).json()
    harness.default_headers.append(("Relay-Tenant", tenant["id"]))
    assert order_of(await harness.create(**BROKER)) == ("key", "block")
    assert order_of(await harness.create(**BROKER, ordering="none", on_dead_letter="skip")) == ("none", "skip")


@pytest.mark.parametrize("reset_omitted", [False, True])
async def test_an_apply_keeps_the_omitted_ordering_of_a_destination_that_keeps_order(harness, reset_omitted):
    unordered = {"ordering": "none", "on_dead_letter": "block"}
    first = {"broker": BROKER | unordered, "moved": QUEUE}
    await harness.send("POST", "/v1/config/apply", {"config": {"endpoints": first}})

    second = {"broker": BROKER, "moved": aws("sqs", "a.fifo"), "new": BROKER}
    body = {"config": {"endpoints": second}, "reset_omitted": reset_omitted}
    assert (await harness.send("POST", "/v1/config/apply", body)).json()["omitted"] == []

    orders = {each["name"]: order_of(each) for each in (await harness.get(ENDPOINTS)).json()["data"]}
    assert orders == {"broker": ("none", "block"), "moved": ("none", "block"), "new": ("key", "skip")}


@pytest.mark.parametrize("error", ["silence_timeout", "total_timeout", "reset"])
async def test_health_names_the_option_that_fixes_a_webhooks_timeout(harness, error):
    created = await harness.create()
    await harness.post_event()
    record = attempt_record(await harness.claim(), DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=None)
    await harness.queue.record([record._replace(error_class=error)])
    health = (await harness.get(f"{ENDPOINTS}/{created['id']}/health")).json()
    assert ("endpoint's timeout" in (health["last_error_detail"] or "")) == (error != "reset")


@pytest.mark.parametrize(
    ("endpoint", "error"), [(BROKER, "connect_refused"), (RABBITMQ, "tls_certificate"), (QUEUE, "misconfigured")]
)
async def test_health_and_doctor_quote_the_error_while_the_breaker_is_open(harness, endpoint, error):
    database = harness.database
    created = await harness.create(**endpoint)
    assert [each.level for each in await diagnose_receivers(database, read({}), None)] == [Level.OK]
    await harness.post_event()
    record = attempt_record(await harness.claim(), DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=None)
    await harness.queue.record([record._replace(error_class=error, reason=f"{error}: CAUSE")])
    await harness.sql("update endpoint_state set breaker = 'open', trips = 1, cooldown_until = now() + interval '1 h'")

    health = (await harness.get(f"{ENDPOINTS}/{created['id']}/health")).json()
    assert (health["breaker"]["state"], health["last_error_detail"]) == ("open", "CAUSE")
    (finding,) = await diagnose_receivers(database, read({}), None)
    assert (finding.level, f"{error}: CAUSE" in finding.text) == (Level.WARNING, True)
