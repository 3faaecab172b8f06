"""A new source's first handler gets the earlier events, however it is created. Any other is offered them."""

import re
from uuid import uuid4

import httpx

from tests.support.installation import eventually
from tests.support.vendor_requests import signed_request, source_fields
from tests.system.ingest.echo_handler import DEADLINE, call

__all__ = ["call"]

BODY = b'{"early": true}'


def by_creation(call, source, url):
    return call("POST", "endpoints", url=url, source=source["name"])


def by_forward_to(call, source, url):
    return call("PATCH", f"sources/{source['id']}", forward_to=url)


def by_apply(call, source, url):
    return call("POST", "config/apply", config={"endpoints": {uuid4().hex: {"url": url, "source": source["name"]}}})


def by_change(call, source, url):
    return call("PATCH", f"endpoints/{call('POST', 'endpoints', url=url)['id']}", source=source["name"])


def source_with_an_event(call):
    source = call("POST", "sources", name=uuid4().hex, **source_fields("github"))
    request = signed_request("github", source["ingest_url"], BODY)
    httpx.post(request.url, headers=request.headers, content=request.body, trust_env=False).raise_for_status()
    return source


async def arrival(receiver, path):
    async def bodies():
        return receiver.bodies(path)

    return await eventually(bodies, DEADLINE, f"{path} has the earlier event")


async def test_first_handler_gets_the_earlier_events(call, receiver):
    for add in (by_creation, by_forward_to, by_apply, by_change):
        path = f"/ok/{add.__name__}"
        add(call, source_with_an_event(call), receiver.url(path))
        assert await arrival(receiver, path) == [BODY]


async def test_any_other_handler_is_offered_them(installation, call, receiver):
    for add in (by_creation, by_forward_to, by_apply):
        old = source_with_an_event(call)
        await installation.fetch("update sources set created_at = now() - interval '25 hours'")
        handled = source_with_an_event(call)
        call("DELETE", f"endpoints/{by_creation(call, handled, receiver.url('/ok/deleted'))['id']}")

        for source in (old, handled):
            path = f"/ok/{source['name']}"
            warnings = " ".join(add(call, source, receiver.url(path))["warnings"])

            endpoint, since = re.search(r"--endpoint (\S+) --status missing --since ([^`\s]+)", warnings).groups()
            assert call("GET", f"endpoints/{endpoint}/replays")["data"] == []
            call("POST", f"endpoints/{endpoint}/replays", mode="missing", since=since)
            assert await arrival(receiver, path) == [BODY]
