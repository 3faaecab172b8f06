"""A new source's first handler gets the earlier events, however it is created. Any other is offered them."""

import re
from uuid import uuid4

import httpx
import pytest

from tests.support.installation import api, eventually
from tests.support.vendor_requests import signed_request, source_fields

DEADLINE = 60.0
BODY = b'{"early": true}'


def by_creation(client, source, url):
    return client.post("/v1/endpoints", json={"url": url, "source": source["name"]})


def by_forward_to(client, source, url):
    return client.patch(f"/v1/sources/{source['id']}", json={"forward_to": url})


def by_apply(client, source, url):
    entry = {"url": url, "source": source["name"]}
    return client.post("/v1/config/apply", json={"config": {"endpoints": {uuid4().hex: entry}}})


def by_change(client, source, url):
    endpoint = client.post("/v1/endpoints", json={"url": url}).raise_for_status().json()
    return client.patch(f"/v1/endpoints/{endpoint['id']}", json={"source": source["name"]})


@pytest.fixture
def client(running):
    with api(running.gateway) as client:
        yield client


@pytest.fixture
def source(client):
    """A source that has received an event."""
    fields = {"name": uuid4().hex, "provider": "github", **source_fields("github")}
    created = client.post("/v1/sources", json=fields).raise_for_status().json()
    request = signed_request("github", created["ingest_url"], BODY)
    httpx.post(request.url, headers=request.headers, content=request.body, trust_env=False).raise_for_status()
    return created


async def arrival(receiver, path):
    async def bodies():
        return receiver.bodies(path)

    return await eventually(bodies, DEADLINE, "the handler has the earlier event")


@pytest.mark.parametrize("add", [by_creation, by_forward_to, by_apply, by_change])
async def test_first_handler_gets_the_earlier_events(client, source, receiver, add):
    add(client, source, receiver.url("/ok/first")).raise_for_status()
    assert await arrival(receiver, "/ok/first") == [BODY]


@pytest.mark.parametrize("add", [by_creation, by_forward_to, by_apply])
@pytest.mark.parametrize("cause", ["deleted handler", "old source"])
async def test_any_other_handler_is_offered_them(running, client, source, receiver, add, cause):
    if cause == "old source":
        await running.fetch("update sources set created_at = now() - interval '25 hours' where provider is not null")
    else:
        first = by_creation(client, source, receiver.url("/ok/first")).json()
        client.delete(f"/v1/endpoints/{first['id']}").raise_for_status()

    warnings = add(client, source, receiver.url("/ok/later")).raise_for_status().json()["warnings"]

    endpoint, since = re.search(r"--endpoint (\S+) --status missing --since ([^`\s]+)", " ".join(warnings)).groups()
    replays = f"/v1/endpoints/{endpoint}/replays"
    assert client.get(replays).json()["data"] == []
    client.post(replays, json={"mode": "missing", "since": since}).raise_for_status()
    assert await arrival(receiver, "/ok/later") == [BODY]
