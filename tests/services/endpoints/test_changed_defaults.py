"""Test the default `user_agent`, and the bound on the count after a changed default."""

from relay.store.auth.tenants import TenantStore
from relay.transports.http.request import prepare
from tests.extras.config_files.applying import apply
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.services.endpoints.defaults import rejected, set_defaults
from tests.services.endpoints.editing import change, destination, sign_in


async def sent_headers(harness, endpoint):
    return dict(prepare(await destination(harness, endpoint), user_agent="Relay", timeout_seconds=1).static_headers)


async def test_default_user_agent_joins_an_endpoints_own_headers(harness, organization):
    for text in ("", " a", "a\r\nX-Other: b", "é"):
        assert (
            rejected(await set_defaults(harness, organization.id, user_agent=text)) == "/endpoint_defaults/user_agent"
        )
    endpoints = {"own": {"url": URL, "headers": {"X-Team": "a"}}}
    config = {"settings": {"endpoint_defaults": {"user_agent": "Acme/1"}}, "endpoints": endpoints}
    await apply(harness, config)
    assert not await apply(harness, config)
    (applied,) = (await harness.get(ENDPOINTS)).json()["data"]
    await sign_in(harness, organization)
    edited = await harness.create(headers={"user-agent": "Mine"})
    assert await sent_headers(harness, edited) == {"user-agent": "Mine"}
    await change(harness, edited, headers={"X-Team": "a"})
    for each in (applied, edited):
        assert await sent_headers(harness, each) == {"User-Agent": "Acme/1", "X-Team": "a"}


async def test_count_says_when_it_stopped_at_its_limit(harness, organization):
    organization.act_in("ada")
    for types in (["*"], ["*"], ["*"], ["relay.notice"]):
        await harness.create(event_types=types)
    store = TenantStore(harness.database)
    (group,), is_complete = await store.group_endpoints(organization.id, ["burst"], 100)
    assert (group.options, group.endpoints, is_complete) == ({"burst": 20}, 3, True)
    assert not (await store.group_endpoints(organization.id, ["burst"], 2))[1]
