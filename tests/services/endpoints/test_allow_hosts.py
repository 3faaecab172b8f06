"""RELAY_EGRESS_ALLOW_HOSTS when an endpoint is saved. Nothing is sent."""

from dataclasses import replace

import pytest

from relay.domain.egress.policy import EgressPolicy
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.customers.access import use_own_key
from tests.services.endpoints.editing import OAUTH2, change, sign_in


@pytest.mark.parametrize("caller", ["team", "team in customer", "customer's key", "portal"])
async def test_entry_is_used_and_suggested_only_outside_customers(harness, organization, caller):
    policy = EgressPolicy(allow_hosts=frozenset({"web:8000"}))
    harness.api.state.deps = replace(harness.api.state.deps, egress=policy)
    if caller == "team in customer":
        organization.act_in("ada")
    elif caller == "customer's key":
        await use_own_key(harness, organization)
    elif caller == "portal":
        await sign_in(harness, organization)
    endpoint = await harness.create()
    for url in ("http://web:8000/", "http://web:8001/"):
        for fields in ({"url": url}, {"oauth2": {**OAUTH2, "token_url": url}}):
            created = await harness.send("POST", ENDPOINTS, {"url": URL, **fields})
            changed = await change(harness, endpoint, **fields)
            is_allowed = caller == "team" and "8000" in url
            assert (created.status, changed.status) == ((201, 200) if is_allowed else (422, 422))
            for reply in (created, changed):
                assert (b"ALLOW_HOSTS" in reply.body) is (caller == "team" and not is_allowed)
