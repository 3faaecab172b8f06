"""Test that text from senders, receivers and other users cannot cause cross-site scripting (XSS).

The tests use a tenant and a receiver whose every text is hostile. They also assert that the text is displayed, so that
they cannot pass vacuously.
"""

import asyncio
import json
import re
from collections.abc import AsyncIterator, Iterator, Mapping
from html import unescape
from typing import Any
from urllib.parse import quote
from uuid import uuid4

import httpx
import pytest
from playwright.async_api import Page, expect

from tests.extras.console.browser.conftest import Visitor, http_client, session_token
from tests.extras.console.browser.pages import key_for, patterns, urls
from tests.support.browser import PHONE, assert_accessible, assert_fits_viewport, next_page
from tests.support.servers.scripted_server import Peer, ScriptedServer
from tests.support.showcase import RETRY_THREE_TIMES, Showcase

_ALERT = re.compile(r'role="alert">(.*?)</p>')
_TRAILING_LIST = re.compile(r"([a-z_]+(?:, [a-z_]+)*)\.?$")
MARK = "hostile-mark"
BIDI = "\N{RIGHT-TO-LEFT OVERRIDE}exe.gpj\N{POP DIRECTIONAL FORMATTING}\N{RIGHT-TO-LEFT ISOLATE}\N{LEFT-TO-RIGHT MARK}"
LONG = "W" * 3000


def hostile(kind: str, max_length: int | None = None) -> str:
    """Return text that becomes an element, attribute, script or template expression if it is not escaped."""
    short = f"<{MARK}>{kind}</{MARK}><img src=x onerror=alert(1)>"
    whole = (
        f"{short}<script>alert(2)</script>\"'><svg onload=alert(3)>{{{{1234*5678}}}}{{% raw %}}"
        "</textarea></title></pre>--><!-- javascript:alert(4) "
        "<a href=javascript:alert(5)>x</a><iframe srcdoc='<script>alert(6)</script>'>"
    )
    return short if max_length is not None else whole


EXPECTED_KINDS = ("event-id", "payload", "response-body", "consumer", "header", "key-name", "schema", "hmac")
"""The kinds of hostile text that must appear on at least one page."""


def respond(peer: Peer) -> None:
    """Respond with a hostile reason phrase, headers and HTML body."""
    body = (hostile("response-body") + BIDI + "\0" + LONG).encode()
    head = (
        f"HTTP/1.1 422 <script>alert('reason')</script><{MARK}>\r\nX-A: <img src=x onerror=alert(2)>\r\n"
        f"Retry-After: <{MARK}>\r\nContent-Type: text/html\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n"
    )
    if peer.read_request() is not None:
        peer.send(head.encode() + body)


async def populate(showcase: Showcase, receiver: ScriptedServer) -> None:
    """Put hostile text into every field that accepts untrusted input."""
    path = "/hook?a=%22%3E%3Cscript%3Ealert(1)%3C/script%3E&b=javascript:alert(2)"
    name = hostile("consumer", 100)
    fields: dict[str, Any] = {"event_types": ["W" * 128, "hostile.*"], "retry": RETRY_THREE_TIMES}
    showcase.endpoint(name, receiver.url(path), headers={"X-Hostile": hostile("header").replace("\n", " ")}, **fields)
    showcase.endpoint(f"<{MARK}>{'W' * 60}", receiver.url("/second"), event_types=["hostile.*"], ack="explicit")
    showcase.endpoint(f"<{MARK}>paused", receiver.url("/third"), event_types=["hostile.*"])
    showcase.call("POST", f"/v1/endpoints/{showcase.endpoints[f'<{MARK}>paused']}/pause")
    showcase.sample_endpoints = list(showcase.endpoints)
    showcase.call("POST", "/v1/keys", {"name": hostile("key-name", 100), "scopes": ["read"]})
    showcase.call("POST", "/v1/sources", {"name": f"javascript/alert.{uuid4().hex}", "auth": ["bearer", "hmac"]})
    vendor = {"provider": "hmac", "hmac": {"header": "X-Signature", "prefix": "\"'>" + hostile("hmac", 100)}}
    source, handler = "W" * 30 + uuid4().hex, hostile("handler", 100)
    showcase.call("POST", "/v1/sources", {"name": source, "type_prefix": "hostile", "secret": "shared", **vendor})
    showcase.endpoint(handler, receiver.url(path), source=source, sign_as_vendor=True, **fields)
    showcase.sample_endpoints.append(handler)
    schema = {"title": hostile("schema"), "$comment": hostile("schema"), "properties": {hostile("schema"): {}}}
    showcase.schema("hostile.schema/v1", schema)

    payload = {hostile("payload"): [hostile("payload"), BIDI, "\0", LONG, "\N{PILE OF POO}"], "lone": "\ud83d"}
    idempotency_key = json.dumps(hostile("event-id").replace(" ", "/")[:250])
    raw = json.dumps({"type": "W" * 128, "data": payload})
    receipts = showcase.receipts
    receipts["json"] = showcase.send("", raw.encode(), idempotency_key=idempotency_key)
    for kind in ("text/html", "image/svg+xml", f'text/plain; charset="<{MARK}>"', "application/xml"):
        sent = hostile("payload").encode() + b"\0\xff\xfe" + BIDI.encode()
        receipts[kind] = showcase.send("", sent, content_type=kind, relay_event_type="hostile.raw")
    cloud = {"ce-specversion": "1.0", "ce-type": "hostile.cloud", "ce-source": "javascript:alert(1)"}
    cloud |= {"ce-id": quote(hostile("event-id"))[:255], "ce-subject": quote(hostile("subject"))}
    receipts["cloudevent"] = showcase.send("", b"<svg onload=alert(1)>", content_type="image/svg+xml", **cloud)
    await showcase.until(receipts["json"], lambda each: each[name]["status"] == "dead", "a dead letter")
    await showcase.until(receipts["text/html"], lambda each: each[name]["status"] == "dead", "a second dead letter")


@pytest.fixture(scope="module")
def showcase(relay: Showcase) -> Iterator[Showcase]:
    """A tenant with hostile text in every field that accepts untrusted input."""
    with ScriptedServer(respond) as receiver:
        tenant = relay.new_tenant()
        asyncio.run(populate(tenant, receiver))
        yield tenant


_FIND_ACTIVE_CONTENT = """(mark) => {
  const found = [];
  const ours = new URL(location.href).origin;
  for (const each of document.querySelectorAll("*")) {
    const says = each.outerHTML.slice(0, 200);
    if (each.localName === mark || ["iframe", "object", "embed", "base", "foreignobject"].includes(each.localName))
      found.push(says);
    if (each.localName === "script" && !each.src.startsWith(ours + "/console/static/")) found.push(says);
    for (const attribute of each.attributes) {
      const leads = ["href", "src", "action", "formaction", "xlink:href", "data", "poster"].includes(attribute.name);
      // The chart library positions its own elements from script.
      if (attribute.name === "style" && each.closest(".uplot")) continue;
      if (attribute.name.startsWith("on") || ["style", "srcdoc"].includes(attribute.name)) found.push(says);
      if (leads && new URL(attribute.value, location.href).origin !== ours) found.push(says);
    }
  }
  return found;
}"""

_READ_TEXT = """() => [document.body.textContent,
  ...[...document.querySelectorAll("input, textarea")].map((each) => each.value)].join("\\n")"""


async def assert_inert(page: Page) -> str:
    """Assert that the page has no injected active content, and return its text."""
    assert await page.evaluate(_FIND_ACTIVE_CONTENT, MARK) == [], page.url
    read: str = await page.evaluate(_READ_TEXT)
    assert "7006652" not in read, f"{page.url}: a template expression was evaluated"
    assert not set(BIDI) & set(await page.locator("body").inner_text()) - set("exe.gpj"), page.url
    return read


async def full_pages(showcase: Showcase, key: str, query_text: str = "") -> dict[str, int]:
    """Return the status of each full HTML page that is tested with `key`, by URL. If `query_text` is given, put it in
    known and unknown parameters.
    """
    found = {}
    async with http_client(showcase, await session_token(showcase, key)) as client:
        for url in (url for each in patterns() if key_for(each, showcase) == key for url in urls(each, showcase)):
            for request_url in [url] if not query_text else await _urls_with_text(client, url, quote(query_text)):
                async with client.stream("GET", request_url) as response:
                    kind = response.headers.get("content-type", "")
                    body = (await response.aread()).lstrip() if kind.startswith("text/html") else b""
                    if body.startswith(b"<!doctype html>"):
                        found[request_url] = response.status_code
    return found


async def visit_every_page(visitor: Visitor, showcase: Showcase, *options: Mapping[str, Any]) -> AsyncIterator[Page]:
    """Open each page in turn, with a key that may see it."""
    for key in (showcase.admin, showcase.operator):
        _, page = await visitor.signed_in(*options, key=key)
        for url in await full_pages(showcase, key):
            await page.goto(url)
            yield page


async def _listed_parameters(client: httpx.AsyncClient, url: str) -> list[str]:
    """Return the list of names at the end of the error about an unknown parameter."""
    alert = _ALERT.search((await client.get(url)).text)
    names = alert and _TRAILING_LIST.search(unescape(alert[1]))
    return names[1].split(", ") if names else []


async def _urls_with_text(client: httpx.AsyncClient, url: str, text: str) -> list[str]:
    """Return two URLs: one with the text as an unknown parameter, and one with it in every known parameter."""
    separator = "&" if "?" in url else "?"
    unknown = f"{url}{separator}{text}={text}"
    known = await _listed_parameters(client, f"{url}{separator}typo=1")
    if known == await _listed_parameters(client, "/console/?typo=1"):  # The overview has no parameters.
        known = []
    known = [name for name in known if f"{name}=" not in url]
    return [unknown, f"{url}{separator}{'&'.join(f'{name}={text}' for name in ('said', *known))}"]


async def test_hostile_text_is_inert_on_the_pages_that_show_it(visitor: Visitor, showcase: Showcase) -> None:
    _, page = await visitor.open_page(f"/console/receipts/{showcase.receipts['json']}", key=showcase.admin)
    read = await assert_inert(page)
    endpoint = showcase.endpoints[hostile("consumer", 100)]
    for path in (f"endpoints/{endpoint}", "dead-letters", "settings/keys", f"settings/schemas/{showcase.schemas[0]}"):
        await page.goto(f"/console/{path}")
        read += await assert_inert(page)
    for suffix in ("", "/{id}", "/{id}/setup", "/{id}/test"):
        await page.goto(next(urls(f"/console/settings/sources{suffix}", showcase)))
        read += (text := await assert_inert(page))
        assert f"<{MARK}>handler" in text, suffix
    assert [kind for kind in EXPECTED_KINDS if f"<{MARK}>{kind}" not in read] == []


@pytest.mark.slow
async def test_a_scripts_results_are_inert_and_accessible(visitor, showcase, axe_script):
    _, page = await visitor.signed_in(PHONE, key=showcase.admin)
    for ending, shown in (("return w", "#output"), ("throw Error(w.payload.text)", ".error")):
        await page.goto(f"/console/endpoints/{showcase.endpoints[hostile('consumer', 100)]}/transformation")
        code = f"function handler(w) {{ console.log(w.payload.text); {ending} }} // {hostile('code')}"
        await page.fill("#code", code)
        await page.get_by_text("Variables and options").click()
        await page.fill("#variables", json.dumps({"text": "</textarea><svg onload=alert(7)>"}))
        await page.select_option("#receipt_id", "")
        # Logs and errors mask a variable's value, so the text that they must show comes from the payload.
        await page.fill("#payload", json.dumps({"text": hostile("sample") + BIDI + "W" * 300}))
        async with next_page(page):
            await page.get_by_role("button", name="Try script").click()
        for selector in (shown, "#logs"):
            assert f"<{MARK}>sample" in await page.inner_text(selector)
        assert code in await assert_inert(page)
        await assert_fits_viewport(page)
        await assert_accessible(page, axe_script)


@pytest.mark.slow
async def test_a_changes_impact_is_inert(visitor, relay):
    organization = relay.new_tenant(kind="organization", restrict_customer_keys=False)
    customer = organization.new_customer(hostile("name", 100), f"<{MARK}>customer")  # A preview shows the uid.
    path = f"endpoints/{customer.endpoint(hostile('consumer', 100), relay.unused_url)}"
    text = hostile("payload", 100) + BIDI + "W" * 300
    customer.send("order.paid", {text: 1}, idempotency_key=json.dumps(f'"><{MARK}>id'))
    code = f"function handler(w) {{ throw Error('<{MARK}>' + JSON.stringify(w.payload)) }}"
    schema = {"type": "order.paid", "version": "v1", "schema": json.dumps({"required": [hostile("schema", 100)]})}
    _, page = await visitor.open_page("/console/settings/keys", PHONE, key=organization.admin)
    for url, fields, kinds in (
        (f"{path}/remove", {}, ("consumer", "id")),
        (f"{path}/edit", {"event_types": "other"}, ("consumer", "id")),
        (f"{path}/filter", {"filter": json.dumps({f"<{MARK}>filter": 1})}, ("filter",)),
        (f"{path}/transformation", {"code": code}, ("payload",)),
        ("settings/schemas#create", schema, ("customer", "schema")),
    ):
        await page.goto(f"/console/{url}")
        for name, value in fields.items():
            await page.fill(f"main [name={name}]", value)
        for kind in kinds:
            await expect(page.locator(".impact")).to_contain_text(f"<{MARK}>{kind}")
        await assert_inert(page)
        await assert_fits_viewport(page)


@pytest.mark.slow
async def test_customers_names_are_inert_on_an_organizations_pages(visitor: Visitor, relay: Showcase) -> None:
    organization = relay.new_tenant(
        kind="organization", restrict_customer_keys=False, name=hostile("organization", 100)
    )
    uids = (f"\"'><{MARK}>&tenant=*#", "W" * 256)
    for uid in uids:
        customer = organization.new_customer(hostile("customer", 100), uid)
        customer.endpoint(
            hostile("consumer", 100), relay.unused_url.replace("/ok/nowhere", "/status/422"), retry={"max_attempts": 1}
        )
        # The overview lists a customer whose disabled endpoint has a backlog, but not one with a single failure.
        disabled = customer.endpoint("disabled", relay.unused_url, when_disabled="hold")
        customer.call("POST", f"/v1/endpoints/{disabled}/disable")
        receipt = customer.send("order.paid")
        await customer.until(receipt, lambda each: each[hostile("consumer", 100)]["status"] == "dead", "a dead letter")
    _, page = await visitor.signed_in(PHONE, key=organization.admin)
    lists = ("", "events", "dead-letters", "customers", "customers/endpoints", f"search?q={MARK}")
    for path in (*lists, f"receipts/{receipt}", f"events?tenant={quote(uids[0])}"):
        await page.goto(f"/console/{path}")
        assert f"<{MARK}>customer" in await assert_inert(page), path
        await assert_fits_viewport(page)


@pytest.mark.slow
async def test_untrusted_text_is_escaped_on_every_page(visitor: Visitor, showcase: Showcase) -> None:
    read = ""
    async for page in visit_every_page(visitor, showcase):
        read += await assert_inert(page)
    assert [kind for kind in EXPECTED_KINDS if f"<{MARK}>{kind}" not in read] == []


@pytest.mark.slow
async def test_untrusted_text_does_not_overflow_phone_screen(visitor: Visitor, showcase: Showcase) -> None:
    async for page in visit_every_page(visitor, showcase, PHONE):
        await assert_fits_viewport(page)


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [hostile("query"), "javascript:alert(1)//", "\0", "\N{RIGHT-TO-LEFT OVERRIDE}", LONG],
    ids=["markup", "javascript", "nul", "bidi", "long"],
)
async def test_query_text_is_escaped_on_every_page(visitor: Visitor, showcase: Showcase, text: str) -> None:
    for key in (showcase.admin, showcase.operator):
        monitor, page = await visitor.signed_in(key=key)
        for url, status in (await full_pages(showcase, key, text)).items():
            assert status in {200, 400, 404}, url
            with monitor.expecting(*([f"status of {status}"] if status != 200 else [])):
                await page.goto(url)
                await assert_inert(page)


async def test_downloads_are_plain_text_attachments(showcase: Showcase) -> None:
    """Every response other than HTML or an event stream is a plain-text attachment with `nosniff`."""
    async with http_client(showcase, await session_token(showcase, showcase.admin)) as client:
        for url in (url for pattern in patterns() for url in urls(pattern, showcase)):
            async with client.stream("GET", url) as response:
                kind = response.headers.get("content-type", "")
                assert response.headers["x-content-type-options"] == "nosniff"
                if response.status_code == 200 and not kind.startswith(("text/html", "text/event-stream")):
                    assert kind.startswith("text/plain"), url
                    assert response.headers["content-disposition"].startswith("attachment"), url
