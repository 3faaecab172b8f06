"""Test every console action in a browser, with and without JavaScript.

Where possible, the effect is verified through the API instead of on the page.
"""

from __future__ import annotations

import json
import re
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from itertools import count
from typing import Any
from urllib.parse import quote

import pytest
from playwright.async_api import Locator, Page, expect
from starlette.routing import Route

from relay.console.app import ROOMS
from tests.console.browser.conftest import Visitor
from tests.support.browser import WITHOUT_SCRIPT, axe
from tests.support.scene import Scene

_numbers = count(1)


@dataclass(frozen=True, slots=True)
class Hand:
    """Drives a page like a user. If `axe_script` is set, every page visited is checked for accessibility."""

    page: Page
    relay: Scene
    judge: str | None

    async def opens(self, path: str) -> None:
        await self.page.goto(path)
        await self._judged()

    async def fills(self, **fields: str) -> None:
        """Fill in the page's last form by field name."""
        for name, text in fields.items():
            await self.page.locator("main form").last.locator(f'[name="{name}"]').fill(text)

    async def ticks(self, value: str) -> None:
        """Tick a checkbox of the page's last form by its value."""
        await self.page.locator("main form").last.locator(f'[type=checkbox][value="{value}"]').check()

    async def follows(self, href: str) -> None:
        """Follow a link by its target."""
        await self.page.locator(f'main a[href="{href}"]').click()
        await self._judged()

    def form_in_row(self, name: str, action: str) -> Locator:
        """Find the form for an action in the table row of a key, source or tenant."""
        row = self.page.get_by_role("row").filter(has_text=re.compile(rf"\b{re.escape(name)}(?!\d)"))
        return row.locator(f'form[action$="/{action}"]')

    async def unfolds(self, name: str, action: str) -> Locator:
        """Reveal the form for an action in a table row, and return it."""
        form = self.form_in_row(name, action)
        await form.locator("xpath=preceding-sibling::summary").click()
        await self._judged()
        return form

    async def submits(self, form: Locator | None = None) -> None:
        """Press the button of a form, by default the page's last, and wait for the next page."""
        async with self.page.expect_navigation():
            await (form or self.page.locator("main form").last).get_by_role("button").click()
        await self._judged()

    async def reads(self, text: str) -> None:
        """Assert that the page contains the text."""
        await expect(self.page.locator("main")).to_contain_text(text)

    async def _judged(self) -> None:
        await self.page.wait_for_load_state()
        if self.judge is not None:
            await axe(self.page, self.judge)


def new_name(kind: str) -> str:
    """Return a unique name."""
    return f"{kind}-{next(_numbers)}"


def listed(relay: Scene, path: str) -> dict[str, Any]:
    """Return the resources that the API lists at `path`, keyed by name or ID."""
    return {each.get("name") or each["id"]: each for each in relay.call("GET", path)["data"]}


async def makes_a_key(hand: Hand) -> None:
    name = new_name("key")
    await hand.opens("/console/settings/keys")
    await hand.fills(name=name)
    await hand.ticks("read")
    await hand.submits()
    secret = await hand.page.locator("#secret").input_value()
    assert secret.startswith("rk_") or len(secret) > 20
    assert listed(hand.relay, "/v1/keys?limit=100")[name]["scopes"] == ["read"]
    await hand.follows("/console/settings/keys")


async def revokes_a_key(hand: Hand) -> None:
    name = new_name("leaves")
    hand.relay.call("POST", "/v1/keys", {"name": name, "scopes": ["read"]})
    await hand.opens("/console/settings/keys")
    await hand.submits(await hand.unfolds(name, "revoke"))
    assert name not in listed(hand.relay, "/v1/keys?limit=100")


async def makes_a_source(hand: Hand) -> None:
    name = new_name("source")
    await hand.opens("/console/settings/sources")
    await hand.fills(name=name)
    await hand.ticks("bearer")
    await hand.submits()
    assert await hand.page.locator("#secret").input_value()
    assert listed(hand.relay, "/v1/sources?limit=100")[name]["auth"] == ["bearer"]


def a_source(relay: Scene) -> str:
    """Create a source and return its name."""
    name = new_name("till")
    relay.call("POST", "/v1/sources", {"name": name, "auth": ["bearer"]})
    return name


async def changes_a_source(hand: Hand) -> None:
    name = a_source(hand.relay)
    await hand.opens("/console/settings/sources")
    form = await hand.unfolds(name, "change")
    await form.locator("[value=bearer]").uncheck()
    await form.locator("[value=hmac]").check()
    await hand.submits(form)
    assert listed(hand.relay, "/v1/sources?limit=100")[name]["auth"] == ["hmac"]


async def rotates_a_source(hand: Hand) -> None:
    name = a_source(hand.relay)
    await hand.opens("/console/settings/sources")
    await hand.submits(await hand.unfolds(name, "rotate"))
    assert await hand.page.locator("#secret").input_value()
    assert listed(hand.relay, "/v1/sources?limit=100")[name]["previous_secret_expires_at"]


async def removes_a_source(hand: Hand) -> None:
    name = a_source(hand.relay)
    await hand.opens("/console/settings/sources")
    await hand.submits(await hand.unfolds(name, "remove"))
    assert name not in listed(hand.relay, "/v1/sources?limit=100")


async def puts_a_schema(hand: Hand) -> None:
    name = new_name("schema.of")
    await hand.opens("/console/settings/schemas")
    await hand.fills(type=name, version="v1", schema=json.dumps({"type": "object"}))
    await hand.submits()
    assert hand.relay.call("GET", f"/v1/schemas/{name}/v1") == {"type": "object"}


async def makes_a_tenant(hand: Hand) -> None:
    await a_tenant(hand)


async def a_tenant(hand: Hand) -> str:
    """Create a tenant on the tenants page and return its ID."""
    name = new_name("acct_made")
    await hand.opens("/console/settings/tenants")
    await hand.fills(id=name, name="Made by hand")
    await hand.submits()
    await hand.reads(name)
    return name


async def looks_at_a_tenant(hand: Hand) -> None:
    name = await a_tenant(hand)
    await hand.submits(hand.form_in_row(name, "look"))
    await expect(hand.page.locator(".who")).to_contain_text(name)


async def changes_a_tenant(hand: Hand) -> None:
    name = await a_tenant(hand)
    await hand.submits(await hand.unfolds(name, "change"))
    await expect(hand.form_in_row(name, "change").locator("[name=strict]")).to_have_value("no")


async def removes_a_tenant(hand: Hand) -> None:
    name = await a_tenant(hand)
    await hand.submits(await hand.unfolds(name, "remove"))
    await expect(hand.page.locator("tbody")).not_to_contain_text(name)


def receipt(relay: Scene, name: str) -> tuple[str, dict[str, Any]]:
    """Return the path of a receipt's page, and its deliveries by consumer."""
    shown = relay.call("GET", f"/v1/receipts/{relay.receipts[name]}")
    return f"/console/receipts/{shown['receipt_id']}", {each["consumer"]: each for each in shown["deliveries"]}


async def redrives_an_event(hand: Hand) -> None:
    path, before = receipt(hand.relay, "dead")
    await hand.opens(path)
    await hand.page.locator(f'a[href="{path}/redrive?consumer=warehouse"]').click()
    await hand.reads("label-printer")
    await hand.page.locator("main form button").click()
    await hand.page.wait_for_url(f"**{path}?*")
    assert receipt(hand.relay, "dead")[1]["warehouse"]["generation"] == before["warehouse"]["generation"] + 1


async def acks_an_event(hand: Hand) -> None:
    hand.relay.receipts["by-hand"] = hand.relay.send("payout.made")
    await hand.relay.until(hand.relay.receipts["by-hand"], lambda each: each["payouts"]["waiting_for"] == "ack", "ack")
    path, _ = receipt(hand.relay, "by-hand")
    await hand.opens(path)
    await hand.page.locator(f'a[href="{path}/ack?consumer={quote("payouts")}"]').click()
    await hand.page.locator("main form button").click()
    await hand.page.wait_for_url(f"**{path}?*")
    assert receipt(hand.relay, "by-hand")[1]["payouts"]["acked_at"]


async def gives_up_an_event(hand: Hand) -> None:
    hand.relay.receipts["given-up"] = hand.relay.send("order.shipped")
    await hand.relay.until(hand.relay.receipts["given-up"], lambda each: each["warehouse"]["status"] == "dead", "dead")
    path, _ = receipt(hand.relay, "given-up")
    await hand.opens(path)
    await hand.page.locator(f'a[href^="{path}/discard"]').first.click()
    await hand.page.locator("main form button").last.click()
    await hand.page.wait_for_url(f"**{path}?*")
    assert receipt(hand.relay, "given-up")[1]["warehouse"]["discarded_at"]


async def gives_up_what_fits(hand: Hand) -> None:
    kind = new_name("invoice.lost")
    lost = hand.relay.send(kind)
    await hand.opens(f"/console/dead-letters?type={kind}")
    await hand.page.locator('.actions a[href*="/discard"]').click()
    await expect(hand.page.locator("[data-counted]")).to_have_attribute("data-counted", "1")
    await hand.page.locator("main input[name=sure]").check()
    await hand.page.locator("main form button").click()
    await expect(hand.page.locator("#job")).to_have_attribute("data-progress", "done")
    assert hand.relay.call("GET", f"/v1/receipts/{lost}")["outcome"] == "closed_incomplete"


def an_endpoint(relay: Scene) -> tuple[str, str]:
    """Create an endpoint that matches no events. Return the path of its page and its name."""
    name = new_name("endpoint")
    made = relay.endpoint(name, relay.nowhere, event_types=["nothing.of.this"])
    return f"/console/endpoints/{made}", name


def shown(relay: Scene, path: str) -> Any:
    """Fetch the endpoint with this console path from the API."""
    return relay.call("GET", f"/v1/endpoints/{path.rpartition('/')[2]}")


async def creates_an_endpoint(hand: Hand) -> None:
    name = new_name("made")
    await hand.opens("/console/endpoints/new")
    await hand.fills(name=name, url=hand.relay.nowhere, event_types="order.refunded")
    await hand.submits()
    assert (await hand.page.locator("#secret").input_value()).startswith("whsec_")
    assert listed(hand.relay, "/v1/endpoints?limit=100")[name]["event_types"] == ["order.refunded"]


async def edits_an_endpoint(hand: Hand) -> None:
    path, _ = an_endpoint(hand.relay)
    await hand.opens(f"{path}/edit")
    await hand.fills(burst="7")
    await hand.submits()
    assert shown(hand.relay, path)["burst"] == 7


async def pauses_an_endpoint(hand: Hand) -> None:
    path, _ = an_endpoint(hand.relay)
    await hand.opens(path)
    await hand.follows(f"{path}/pause")
    await hand.submits()
    assert shown(hand.relay, path)["state"] == "paused"


async def resumes_an_endpoint(hand: Hand) -> None:
    path, _ = an_endpoint(hand.relay)
    hand.relay.call("POST", f"/v1/endpoints/{path.rpartition('/')[2]}/pause")
    await hand.opens(f"{path}/resume")
    await hand.submits()
    assert shown(hand.relay, path)["state"] == "active"


async def rotates_a_secret(hand: Hand) -> None:
    path, _ = an_endpoint(hand.relay)
    await hand.opens(f"{path}/rotate")
    await hand.page.locator("main form button").click()
    assert (await hand.page.locator("#secret").input_value()).startswith("whsec_")
    assert shown(hand.relay, path)["previous_secret_expires_at"]


async def pings_an_endpoint(hand: Hand) -> None:
    await hand.opens(f"/console/endpoints/{hand.relay.endpoints['ledger-writer']}/test")
    await hand.page.locator("main form button").click()
    await expect(hand.page.locator("#tested")).to_be_visible()


async def removes_an_endpoint(hand: Hand) -> None:
    path, name = an_endpoint(hand.relay)
    await hand.opens(f"{path}/remove")
    await hand.submits()
    assert name not in listed(hand.relay, "/v1/endpoints?limit=100")


Action = Callable[[Hand], Awaitable[None]]

SETTINGS = "/console/settings"
ACTIONS: Mapping[str, Action] = {
    f"{SETTINGS}/keys": makes_a_key,
    f"{SETTINGS}/keys/{{id}}/revoke": revokes_a_key,
    f"{SETTINGS}/sources": makes_a_source,
    f"{SETTINGS}/sources/{{id}}/change": changes_a_source,
    f"{SETTINGS}/sources/{{id}}/rotate": rotates_a_source,
    f"{SETTINGS}/sources/{{id}}/remove": removes_a_source,
    f"{SETTINGS}/schemas": puts_a_schema,
    f"{SETTINGS}/tenants": makes_a_tenant,
    f"{SETTINGS}/tenants/look": looks_at_a_tenant,
    f"{SETTINGS}/tenants/{{id}}/change": changes_a_tenant,
    f"{SETTINGS}/tenants/{{id}}/remove": removes_a_tenant,
    "/console/receipts/{id}/redrive": redrives_an_event,
    "/console/receipts/{id}/ack": acks_an_event,
    "/console/receipts/{id}/discard": gives_up_an_event,
    "/console/dead-letters/discard": gives_up_what_fits,
    "/console/endpoints/new": creates_an_endpoint,
    "/console/endpoints/{id}/edit": edits_an_endpoint,
    "/console/endpoints/{id}/pause": pauses_an_endpoint,
    "/console/endpoints/{id}/resume": resumes_an_endpoint,
    "/console/endpoints/{id}/rotate": rotates_a_secret,
    "/console/endpoints/{id}/test": pings_an_endpoint,
    "/console/endpoints/{id}/remove": removes_an_endpoint,
}
"""The action that tests each route."""

ELSEWHERE = {
    "/console/sign-in": "test_frame.py",
    "/console/sign-out": "test_frame.py",
    "/console/dead-letters/redrive": "test_dead_letters.py",
}
"""Actions that have tests of their own."""

OPERATORS = f"{SETTINGS}/tenants"


@pytest.mark.slow
@pytest.mark.parametrize("route", ACTIONS)
async def test_an_action_does_what_it_says(visitor: Visitor, axe_script: str, route: str) -> None:
    """Each page visited is also checked with axe-core."""
    _, page = await visitor.signed_in(key=visitor.relay.operator if route.startswith(OPERATORS) else None)
    await ACTIONS[route](Hand(page, visitor.relay, axe_script))


@pytest.mark.slow
@pytest.mark.parametrize("route", ACTIONS)
async def test_an_action_needs_no_script(visitor: Visitor, route: str) -> None:
    _, page = await visitor.signed_in(
        WITHOUT_SCRIPT, key=visitor.relay.operator if route.startswith(OPERATORS) else None
    )
    await ACTIONS[route](Hand(page, visitor.relay, None))


def test_everything_that_can_be_done_is_done_here() -> None:
    routes = [route for room in ROOMS for route in room.routes if isinstance(route, Route)]
    done = {route.path for route in routes if "POST" in (route.methods or ())}
    assert done == {*ACTIONS, *ELSEWHERE}
