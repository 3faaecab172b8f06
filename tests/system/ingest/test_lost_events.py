"""After two real gateways lose the database, one notice reports the vendor's events that they dropped."""

import asyncio
import json
import time
from functools import partial
from urllib.parse import urlsplit

import httpx
import pytest

from tests.support.every_vendor import secret_of, vendor_request
from tests.support.installation import NO_CA_CONTEXT, START_SECONDS, api, eventually
from tests.support.releases import PREVIOUS, ReleasedCode
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.system.ingest.vendor_installation import add_endpoint, new_key

DEADLINE = 120
DROPPED = "select sum((l -> 'count')::integer) = $1 from sources, jsonb_array_elements(losses) l"
SETTLE = """
update sources set losses = jsonb_build_array(losses -> 0 || jsonb_build_object('recorded_at', now() - interval '31 s'))
where losses is not null
"""
DELIVERED_NOTICES = """
select j.payload from journal j join deliveries d using (receipt_id)
where j.type = 'relay.notice' and d.status = 'delivered' order by j.number
"""


class Shop:
    """A source behind two gateways. Every process reaches the database through a proxy."""

    def __init__(self, installation, proxy, receiver, provider):
        self.installation, self.proxy, self.provider = installation, proxy, provider
        installation.environment["DATABASE_URL"] = proxy.dsn
        self.gateways = [installation.gateway() for _ in range(2)]
        assert all(gateway.started for gateway in self.gateways)
        with api(self.gateways[0]) as client:
            self._key = client.headers["authorization"] = new_key(client, scopes=["operator"])
            fields = {"name": "shop", "provider": provider, "secret": secret_of(provider, "first")}
            source = client.post("/v1/sources", json=fields).raise_for_status().json()
            add_endpoint(client, receiver.url(), event_types=["relay.notice"])
            add_endpoint(client, receiver.url(), source="shop")
        self._path = urlsplit(source["ingest_url"]).path

    async def send(self, count, body=None):
        """Send `count` events to each gateway, and return their statuses."""
        request = vendor_request(self.provider, self._path, int(time.time()), body=body)
        async with httpx.AsyncClient(timeout=DEADLINE, trust_env=False, verify=NO_CA_CONTEXT) as client:
            post = partial(client.post, headers=request.headers, content=request.body)
            responses = await asyncio.gather(*(post(gateway.url + self._path) for gateway in count * self.gateways))
        return {response.status_code for response in responses}

    async def send_during_an_outage(self, count):
        assert await self.send(1) == {200}
        self.proxy.go_down()
        assert await self.send(count) == {503}
        self.proxy.come_up()
        assert await self.send(1) == {200}

    async def notices(self, count):
        async def read():
            rows = await self.installation.fetch(DELIVERED_NOTICES)
            return len(rows) >= count and [json.loads(payload) for (payload,) in rows]

        return await eventually(read, DEADLINE, f"{count} notices arrive")

    def request_test_notice(self):
        with api(self.gateways[0]) as client:
            client.post("/v1/notices/test", headers={"authorization": self._key}).raise_for_status()


@pytest.fixture
async def shop(installation, receiver, provider):
    async with FaultyProxy(installation.dsn) as proxy:
        yield await asyncio.to_thread(Shop, installation, proxy, receiver, provider)


@pytest.mark.parametrize("provider", ["line"])  # Its requests do not wait.
async def test_notice_has_the_count_of_all_gateways(installation, shop):
    await shop.send_during_an_outage(3)
    await eventually(partial(installation.value, DROPPED, 6), DEADLINE, "both gateways record their counts")
    await installation.fetch(SETTLE)
    installation.dispatcher()
    (notice,) = await shop.notices(1)
    assert notice["kind"] == "events_lost"
    assert "shop" in notice["text"]
    assert "at least 6 " in notice["text"]


@pytest.mark.slow
@pytest.mark.parametrize("provider", ["github"])
async def test_each_outage_beyond_the_wait_is_reported_once_across_a_rollback(installation, shop, tmp_path):
    dispatcher = installation.dispatcher()
    await asyncio.to_thread(lambda: dispatcher.started)
    await shop.send_during_an_outage(3)
    await shop.notices(1)
    assert await asyncio.to_thread(dispatcher.stop) == 0

    with ReleasedCode(PREVIOUS, tmp_path / "previous").running_in(installation):
        previous = installation.dispatcher()
    await asyncio.to_thread(lambda: previous.started)
    await shop.send_during_an_outage(1)
    await asyncio.to_thread(shop.request_test_notice)  # The previous release then rewrites the recipient's memory.
    await shop.notices(2)
    assert await asyncio.to_thread(previous.stop) == 0

    dispatcher.start()
    notices = await shop.notices(3)
    assert [notice["kind"] for notice in notices].count("test") == 1
    first, second = [notice["text"] for notice in notices if notice["kind"] == "events_lost"]
    assert "at least 6 " in first
    assert "at least 2 " in second
    assert "  relay sources catch-up src_" in second


async def test_stopping_every_gateway_for_45_minutes_is_a_gap(installation):
    installation.environment.pop("RELAY_ALLOW_PRIVATE_ENDPOINTS", None)
    gateway = installation.gateway()
    await eventually(
        lambda: installation.value("select max(accepting_at) from clock_periods"), START_SECONDS, "intake is recorded"
    )
    assert gateway.stop() == 0
    await installation.fetch("update clock_periods set accepting_at = accepting_at - interval '45 minutes'")
    assert installation.gateway().started
    await eventually(lambda: installation.value("select count(*) from recent_gap()"), START_SECONDS, "a gap is found")


@pytest.mark.slow
@pytest.mark.parametrize("provider", ["shopify"])
async def test_database_outage_is_a_gap_and_the_previous_release_runs_after_it(installation, shop, tmp_path):
    is_accepting = partial(installation.value, "select max(accepting_at) > now() - interval '1 min' from clock_periods")
    go_back = "update clock_periods set accepting_at = accepting_at - interval '9 hours'"
    await eventually(is_accepting, DEADLINE, "intake is recorded")
    shop.proxy.go_down()
    assert await shop.send(1) == {503}
    await installation.fetch(go_back)
    shop.proxy.come_up()
    dispatcher = installation.dispatcher()
    (notice,) = await shop.notices(1)
    assert (notice["kind"], "subscription" in notice["text"]) == ("events_lost", True)
    for process in (dispatcher, *shop.gateways):
        assert await asyncio.to_thread(process.stop) == 0

    await installation.fetch(go_back)
    await installation.fetch(
        "update email_recipients set is_test_due = true,"
        " memory = memory || jsonb_build_object('forwarded', jsonb_build_object('acct_other', memory))"
    )
    with ReleasedCode(PREVIOUS, tmp_path / "previous").running_in(installation):
        installation.gateway()
        installation.dispatcher()
    await eventually(is_accepting, DEADLINE, "the previous release's gateway counts as accepting")
    assert [notice["kind"] for notice in await shop.notices(2)] == ["events_lost", "test"]
