"""Create 1,000 customers, and then an endpoint for each, over 64 connections."""

import itertools
import json
import time

from benchmarks.deployment import Deployment
from benchmarks.load import Load
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.seed.customers import ORGANIZATION, as_customer

CASES = {"native": {"svix": False}, "svix": {"svix": True}}


async def measure(relay: Deployment, *, svix: bool) -> Figures:
    await relay.start()
    await relay.call("PATCH", f"/v1/tenants/{ORGANIZATION}", {"kind": "organization"})
    relay.key = (await relay.call("POST", "/v1/keys", {"name": "organization", "scopes": ["admin"]}))["secret"]
    count, endpoint = relay.count(1000), json.dumps({"url": Receivers(relay).url()}).encode()

    def create_customer(number: int) -> bytes:
        return relay.request(
            "/api/v1/app" if svix else "/v1/tenants", b'{"name":"New","uid":"customer-%d"}' % number, {}
        )

    def create_endpoint(number: int) -> bytes:
        if svix:
            return relay.request(f"/api/v1/app/customer-{number}/endpoint", endpoint, {})
        return relay.request("/v1/endpoints", endpoint, as_customer(number))

    meter, started = await Meter.start(relay), time.monotonic()
    for request in (create_customer, create_endpoint):
        await Load(relay.url, map(request, itertools.count()).__next__, status="201").closed_loop(events=count)
    return {"duration, s": time.monotonic() - started} | await meter.per(count, "customer")
