"""How bad events and outages end with the default settings, for each kind of endpoint.

A change to retries, the circuit breaker or disabling must serve every row of `SCENARIOS`.
"""

import pytest

from relay.domain.delivery.request import ErrorClass
from relay.extras.svix.rules.endpoints import LIMITS as SVIX_OPTIONS
from tests.services.resending.recoveries import recover
from tests.support.credentials import bearer
from tests.support.harness_vendor import create_vendor
from tests.support.simulated_endpoint import SimulatedEndpoint

MINUTE, HOUR, DAY = 60, 3600, 86_400

KINDS = {
    "standard": {},
    "customer": {},
    "svix": SVIX_OPTIONS,
    "vendor": {},
    "customers_vendor": {"retry": {"preset": None}},
}
"""Each kind's options. The last two get a vendor's events, and `svix` is a customer's endpoint too."""

ALL = tuple(KINDS)
CUSTOMERS = ("customer", "svix", "customers_vendor")
VENDORS = ("vendor", "customers_vendor")
LONG_RETRIES = (*CUSTOMERS, "vendor")

BLOCK = {"ordering": "endpoint"}
SKIP = {"ordering": "endpoint", "on_dead_letter": "skip"}


async def post(endpoint, *types, then=0):
    for each in types:
        await endpoint.post(each)
    await endpoint.run(then)


async def lone_bad_event(endpoint):
    await post(endpoint, "bad", then=4 * DAY)
    assert await endpoint.outcomes() == {"exhausted": 1}
    await endpoint.run(2 * DAY)
    await post(endpoint, "good")


async def second_bad_event(endpoint):
    await post(endpoint, "bad", then=4 * DAY)
    await post(endpoint, "bad", then=4 * DAY)
    await post(endpoint, "good")


async def resent_bad_event(endpoint):
    await post(endpoint, "bad")
    await resend_later(endpoint)


async def resend_later(endpoint):
    await endpoint.run(4 * DAY)
    (delivery,) = endpoint.requests
    assert (await endpoint.harness.send("POST", f"/v1/deliveries/{delivery}/redrive")).status < 300
    await endpoint.run(4 * DAY)
    await post(endpoint, "good")


async def resent_after_blip(endpoint):
    endpoint.outage = ErrorClass.CONNECT_REFUSED
    await post(endpoint, "bad")
    endpoint.outage = None
    await resend_later(endpoint)


async def resent_timeout(endpoint):
    endpoint.bad_status = ErrorClass.TOTAL_TIMEOUT
    await resent_bad_event(endpoint)


async def resent_reset(endpoint):
    endpoint.bad_status = ErrorClass.RESET
    await resent_bad_event(endpoint)


async def requested_probes(endpoint):
    """A resume adds one request to the eight attempts."""
    await post(endpoint, "bad", then=MINUTE)
    assert (await endpoint.harness.send("POST", f"{endpoint.path}/resume")).status < 300
    await endpoint.run(DAY)
    assert endpoint.requests.total() == 9


async def bad_event_then_blip(endpoint):
    await post(endpoint, "bad", then=6 * DAY)
    endpoint.outage = ErrorClass.CONNECT_REFUSED
    await post(endpoint, "good", "good", "good", then=MINUTE)
    endpoint.outage = None
    await endpoint.run(HOUR)


async def bad_event_from_0_4_0(endpoint):
    """That release leaves it after almost five days of attempts, none of which counted."""
    await post(endpoint, "bad", then=DAY)
    await endpoint.harness.sql(
        "with state as (update endpoint_state set failing_since = now() - interval '119 hours', failing_receipt = null)"
        " update deliveries set attempts = 1400, generation_attempts = 0, generation_started_at = null"
    )
    await endpoint.run(5 * DAY)
    await post(endpoint, "good")


async def bad_before_good(endpoint):
    await post(endpoint, "bad", "good", then=4 * DAY)


async def discarded_bad_event(endpoint):
    await bad_before_good(endpoint)
    assert len((await endpoint.harness.get(f"{endpoint.path}/health")).json()["blocked_keys"]) == 1
    assert (await endpoint.harness.send("POST", "/v1/dead-letters/discard", {"reason": "exhausted"})).status < 300
    await endpoint.run()


async def rejected_before_good(endpoint):
    endpoint.bad_status = 400
    await post(endpoint, "bad", "good", then=2 * DAY)


async def bad_among_good(endpoint):
    await post(endpoint, "bad", "bad", "bad")
    for delivered, seconds in enumerate((MINUTE, 10 * MINUTE, 4 * DAY), start=1):
        await post(endpoint, "good")
        assert (await endpoint.outcomes())["delivered"] == delivered
        await endpoint.run(seconds)


async def gone(endpoint):
    endpoint.bad_status = 410
    await post(endpoint, "bad", then=MINUTE)


async def outage(endpoint, error, *, events, seconds_apart):
    endpoint.outage = error
    for _ in range(events):
        await post(endpoint, "good", then=seconds_apart)
    endpoint.outage = None
    await endpoint.run(DAY)


async def hour_of_503(endpoint):
    await outage(endpoint, 503, events=3, seconds_apart=20 * MINUTE)


async def hour_unreachable(endpoint):
    await outage(endpoint, ErrorClass.CONNECT_REFUSED, events=3, seconds_apart=20 * MINUTE)


async def week_of_503(endpoint):
    await outage(endpoint, 503, events=7, seconds_apart=27 * HOUR)


async def hour_of_timeouts(endpoint):
    await outage(endpoint, ErrorClass.TOTAL_TIMEOUT, events=3, seconds_apart=20 * MINUTE)


async def recovered_week_of_timeouts(endpoint):
    await outage(endpoint, ErrorClass.TOTAL_TIMEOUT, events=7, seconds_apart=27 * HOUR)
    await recover(endpoint.harness)
    await endpoint.run(HOUR)


async def week_unreachable(endpoint):
    await outage(endpoint, ErrorClass.CONNECT_REFUSED, events=3, seconds_apart=56 * HOUR)


async def outage_without_retries(endpoint):
    await outage(endpoint, 503, events=20, seconds_apart=1)
    assert list(endpoint.requests.values()) == [1] * 20


async def relapse(endpoint):
    """One request succeeds in the middle of an outage, and no new event arrives."""
    endpoint.outage = 503
    await post(endpoint, *["good"] * 20, then=2 * MINUTE)
    endpoint.outage = None
    await endpoint.run(HOUR, until_first_request=True)
    endpoint.outage = 503
    await endpoint.run(10 * MINUTE)
    endpoint.outage = None
    await endpoint.run(DAY)


def attempts(count):
    return {"retry": {"preset": None, "max_attempts": count}}


SCENARIOS = [
    # The scenario, the kinds of endpoint and their options; the endpoint's final state and its deliveries' outcomes.
    (lone_bad_event, ("customer", "standard", "svix", *VENDORS), {}, "active", {"exhausted": 1, "delivered": 1}),
    (second_bad_event, CUSTOMERS, {}, "active", {"exhausted": 2, "delivered": 1}),
    (resent_bad_event, CUSTOMERS, {}, "active", {"exhausted": 1, "delivered": 1}),
    (resent_after_blip, CUSTOMERS, {}, "active", {"exhausted": 1, "delivered": 1}),
    (resent_timeout, ("customer",), {}, "active", {"exhausted": 1, "delivered": 1}),
    (resent_reset, ("customer",), {}, "active", {"exhausted": 1, "delivered": 1}),
    (requested_probes, ("customer", "standard"), attempts(8), "active", {"exhausted": 1}),
    (bad_event_then_blip, CUSTOMERS, {}, "active", {"exhausted": 1, "delivered": 3}),
    (bad_event_from_0_4_0, CUSTOMERS, {}, "active", {"exhausted": 1, "delivered": 1}),
    (bad_before_good, ALL, SKIP, "active", {"exhausted": 1, "delivered": 1}),
    (bad_before_good, ("vendor", "standard", *CUSTOMERS), BLOCK, "active", {"exhausted": 1, "pending": 1}),
    (discarded_bad_event, ("customer",), BLOCK | attempts(8), "active", {"exhausted": 1, "delivered": 1}),
    (rejected_before_good, VENDORS, SKIP, "active", {"pending": 2}),
    (bad_among_good, ALL, {}, "active", {"exhausted": 3, "delivered": 3}),
    (gone, (*CUSTOMERS, "standard"), {}, "disabled", {"permanent_failure": 1}),
    (gone, ("vendor",), {}, "active", {"pending": 1}),
    (hour_of_503, LONG_RETRIES, {}, "active", {"delivered": 3}),
    (hour_of_503, LONG_RETRIES, BLOCK, "active", {"delivered": 3}),
    (hour_of_503, ("standard",), {}, "active", {"delivered": 3}),
    (hour_of_503, ("standard",), BLOCK, "active", {"exhausted": 1, "pending": 2}),
    (hour_unreachable, LONG_RETRIES, {}, "active", {"delivered": 3}),
    (week_of_503, ("customer",), {}, "disabled", {"exhausted": 3, "endpoint_disabled": 4}),
    (week_of_503, ("customer", "vendor"), BLOCK, "active", {"exhausted": 1, "pending": 6}),
    (hour_of_timeouts, ("customer", "vendor"), SKIP, "active", {"delivered": 3}),
    (recovered_week_of_timeouts, ("customer", "standard"), {}, "active", {"delivered": 7}),
    (recovered_week_of_timeouts, ("customer", "vendor"), BLOCK, "active", {"delivered": 7}),
    (week_unreachable, ("vendor",), {}, "active", {"exhausted": 2, "delivered": 1}),
    (week_unreachable, ("customer",), {}, "disabled", {"exhausted": 1, "endpoint_disabled": 2}),
    (week_unreachable, ("customer",), SKIP, "disabled", {"exhausted": 1, "endpoint_disabled": 2}),
    (week_unreachable, ("svix",), {}, "disabled", {"exhausted": 2, "endpoint_disabled": 1}),
    (outage_without_retries, ("customer",), attempts(1), "active", {"exhausted": 20}),
    (outage_without_retries, ("standard",), attempts(1), "active", {"exhausted": 5, "delivered": 15}),
    (relapse, ALL, {}, "active", {"delivered": 20}),
    (relapse, ("customer", "standard"), BLOCK, "active", {"delivered": 20}),
    (relapse, ("customer", "standard"), attempts(4), "active", {"delivered": 20}),
]


async def sign_in(harness, *, is_customer):
    """Create the tenant through the API, because that gives an organization its endpoint defaults."""
    harness.default_headers[:] = [bearer((await harness.credentials.key("operator")).secret)]
    tenant = {"id": "acct_acme", "name": "Acme", "kind": "organization" if is_customer else "standard"}
    assert (await harness.send("POST", "/v1/tenants", tenant)).status == 201
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin", "ingest", tenant="acct_acme")).secret)]
    if is_customer:
        customer = (await harness.send("POST", "/v1/tenants", {"name": "Ada"})).json()
        harness.default_headers.append(("Relay-Tenant", customer["id"]))


def cases():
    """Yield each row once per kind. All but a row's first kind are slow."""
    for scenario, kinds, options, *expected in SCENARIOS:
        for kind in kinds:
            name, marks = "-".join([scenario.__name__, kind, *options]), () if kind == kinds[0] else pytest.mark.slow
            yield pytest.param(scenario, kind, options, expected, id=name, marks=marks)


@pytest.mark.parametrize(("scenario", "kind", "options", "expected"), list(cases()))
async def test_scenario(harness, scenario, kind, options, expected):
    await sign_in(harness, is_customer=kind in CUSTOMERS)
    sender = await create_vendor(harness) if kind in VENDORS else harness.post_event
    vendors = ["shop"] if kind in VENDORS else []
    endpoint = SimulatedEndpoint(
        harness, await harness.create(wildcard_sources=vendors, **KINDS[kind], **options), sender
    )
    await scenario(endpoint)
    assert [await endpoint.state(), await endpoint.outcomes()] == expected
