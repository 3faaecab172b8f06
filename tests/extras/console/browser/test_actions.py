"""Test every console action in a browser, with and without JavaScript.

Where possible, the effect is verified through the API instead of on the page.
"""

import json
import re
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, replace
from itertools import count
from typing import Any
from urllib.parse import quote

import pytest
from playwright.async_api import Locator, Page, expect
from starlette.routing import Route

from relay.extras.console.app import PAGE_MODULES
from tests.extras.console.browser.conftest import Visitor
from tests.extras.console.browser.history import assert_back_is_safe
from tests.support.browser import WITHOUT_SCRIPT, assert_accessible, next_page
from tests.support.showcase import Showcase

_counter = count(1)


@dataclass(frozen=True, slots=True)
class User:
    """Drives a page like a user. If `axe_script` is set, every page visited is checked for accessibility."""

    page: Page
    relay: Showcase
    axe_script: str | None

    async def open(self, path: str) -> None:
        await self.page.goto(path)
        await self._check_accessibility()

    async def fill(self, **fields: str) -> None:
        """Fill in the page's last form by field name."""
        for name, text in fields.items():
            await self.page.locator("main form").last.locator(f'[name="{name}"]').fill(text)

    async def check(self, value: str) -> None:
        """Tick a checkbox of the page's last form by its value."""
        await self.page.locator("main form").last.locator(f'[type=checkbox][value="{value}"]').check()

    async def follow(self, href: str) -> None:
        """Follow a link by its target."""
        await self.page.locator(f'main a[href="{href}"]').click()
        await self._check_accessibility()

    def form_in_row(self, name: str, action: str) -> Locator:
        """Find the form for an action in the table row of a key, source or tenant."""
        row = self.page.get_by_role("row").filter(has_text=re.compile(rf"\b{re.escape(name)}(?!\d)"))
        return row.locator(f'form[action$="/{action}"]')

    async def expand(self, name: str, action: str) -> Locator:
        """Reveal the form for an action in a table row, and return it."""
        form = self.form_in_row(name, action)
        await form.locator("xpath=preceding-sibling::summary").click()
        await self._check_accessibility()
        return form

    async def submit(self, form: Locator | None = None, button: str = "role=button") -> None:
        """Press the button of a form, by default the page's last, and wait for the next page."""
        async with next_page(self.page):
            await (form or self.page.locator("main form").last).locator(button).click()
        await self._check_accessibility()

    async def expect_text(self, text: str) -> None:
        """Assert that the page contains the text."""
        await expect(self.page.locator("main")).to_contain_text(text)

    async def _check_accessibility(self) -> None:
        await self.page.wait_for_load_state()
        if self.axe_script is not None:
            await assert_accessible(self.page, self.axe_script)


def new_name(kind: str) -> str:
    """Return a unique name."""
    return f"{kind}-{next(_counter)}"


def listed(relay: Showcase, path: str) -> dict[str, Any]:
    """Return the resources that the API lists at `path`, keyed by name or ID."""
    return {each.get("name") or each["id"]: each for each in relay.call("GET", path)["data"]}


async def create_key(user: User) -> None:
    name = new_name("key")
    await user.open("/console/settings/keys#create")
    await user.fill(name=name)
    await user.check("read")
    await user.submit()
    secret = await user.page.locator("#secret").input_value()
    assert secret.startswith("rk_") or len(secret) > 20
    assert listed(user.relay, "/v1/keys?limit=100")[name]["scopes"] == ["read"]
    await user.follow("/console/settings/keys")


async def finish_erasure(user: User) -> None:
    subject, event_type = new_name("user"), new_name("invoice.delayed")
    endpoint = {"url": "http://127.0.0.1:9/delayed", "event_types": [event_type], "delay_seconds": 3600}
    user.relay.call("POST", "/v1/endpoints", endpoint)
    user.relay.send(event_type, relay_subject=subject)
    erasure_id = user.relay.call("POST", "/v1/erasures", {"subject": subject})["id"]
    await user.open(f"/console/erasures/{erasure_id}")
    await user.page.locator("details.confirm summary").click()
    await user.submit()
    assert user.relay.call("GET", f"/v1/erasures/{erasure_id}")["status"] == "done"


async def revoke_key(user: User) -> None:
    name = new_name("leaves")
    user.relay.call("POST", "/v1/keys", {"name": name, "scopes": ["read"]})
    await user.open("/console/settings/keys")
    await user.submit(await user.expand(name, "revoke"))
    assert name not in listed(user.relay, "/v1/keys?limit=100")


async def create_source(user: User) -> None:
    name = new_name("source")
    await user.open("/console/settings/sources/new/application")
    await user.fill(name=name)
    await user.check("bearer")
    await user.submit()
    assert await user.page.locator("#secret").input_value()
    assert listed(user.relay, "/v1/sources?limit=100")[name]["auth"] == ["bearer"]


async def open_new_source(user: User, action: str) -> tuple[str, Locator]:
    """Create a source, and reveal a form on its page. Return the source's name and the form."""
    source = user.relay.call("POST", "/v1/sources", {"name": new_name("till"), "auth": ["bearer"]})
    await user.open(f"/console/settings/sources/{source['id']}")
    form = user.page.locator(f'form[action$="/{action}"]')
    await form.locator("xpath=preceding-sibling::summary").click()
    return source["name"], form


async def update_source(user: User) -> None:
    name, form = await open_new_source(user, "change")
    await form.locator("[value=bearer]").uncheck()
    await form.locator("[value=hmac]").check()
    await user.submit(form)
    assert listed(user.relay, "/v1/sources?limit=100")[name]["auth"] == ["hmac"]


async def rotate_source_secret(user: User) -> None:
    name, form = await open_new_source(user, "rotate")
    await user.submit(form)
    assert await user.page.locator("#secret").input_value()
    assert listed(user.relay, "/v1/sources?limit=100")[name]["previous_secret_expires_at"]


async def remove_source(user: User) -> None:
    name, form = await open_new_source(user, "remove")
    await user.submit(form)
    assert name not in listed(user.relay, "/v1/sources?limit=100")


async def register_schema(user: User) -> None:
    name = new_name("schema.of")
    await user.open("/console/settings/schemas#create")
    await user.fill(type=name, version="v1", schema=json.dumps({"type": "object"}))
    await user.submit()
    assert user.relay.call("GET", f"/v1/schemas/{name}/v1") == {"type": "object"}


async def remove_schema(user: User) -> None:
    name = new_name("schema.of")
    user.relay.call("PUT", f"/v1/schemas/{name}/v1", {"type": "object"})
    await user.open(f"/console/settings/schemas/{name}/v1")
    await user.follow(f"/console/settings/schemas/{name}/v1/remove")
    await user.submit()
    assert listed(user.relay, f"/v1/schemas?type={name}") == {}


async def save_event_type(user: User) -> None:
    name = new_name("type.of")
    await user.open("/console/settings/event-types#create")
    await user.fill(type=name, description="An order was paid.", example='{"total": 5}')
    await user.submit()
    assert user.relay.call("GET", f"/v1/event-types/{name}")["example"] == {"total": 5}


async def remove_event_type(user: User) -> None:
    name = new_name("type.of")
    user.relay.call("PUT", f"/v1/event-types/{name}", {"description": "An order was paid."})
    await user.open("/console/settings/event-types")
    await user.page.locator(f'[data-event-type="{name}"] > summary').click()
    form = user.page.locator(f'form[action$="/{name}/remove"]')
    await form.locator("xpath=preceding-sibling::summary").click()
    await user.submit(form)
    assert name not in [each["type"] for each in user.relay.call("GET", "/v1/event-types?limit=100")["data"]]


async def create_tenant(user: User) -> None:
    await new_tenant(user)


async def new_tenant(user: User) -> str:
    """Create a tenant on the tenants page and return its ID."""
    name = new_name("acct_made")
    await user.open("/console/settings/tenants")
    await user.follow("#create")
    await user.fill(id=name, name="Made by hand")
    await user.submit()
    await user.expect_text(name)
    return name


async def switch_tenant(user: User) -> None:
    name = await new_tenant(user)
    form = user.page.locator('form[action$="/look"]')
    await form.locator("[name=tenant]").fill(name)
    await user.submit(form)
    await expect(user.page.locator(".tenant")).to_have_attribute("title", name)


async def update_tenant(user: User) -> None:
    name = await new_tenant(user)
    await user.submit(await user.expand(name, "change"))
    await expect(user.form_in_row(name, "change").locator("[name=strict]")).to_have_value("no")


async def edit_tenant_settings(user: User) -> None:
    name = await new_tenant(user)
    await user.follow(f"/console/settings/tenants/{name}/settings")
    await user.fill(name="Renamed")
    await user.submit()
    assert replace(user.relay, admin=user.relay.operator).call("GET", f"/v1/tenants/{name}")["name"] == "Renamed"


async def remove_tenant(user: User) -> None:
    name = await new_tenant(user)
    await user.submit(await user.expand(name, "remove"))
    await expect(user.page.locator("tbody")).not_to_contain_text(name)


def receipt(relay: Showcase, name: str) -> tuple[str, dict[str, Any]]:
    """Return the path of a receipt's page, and its deliveries by consumer."""
    document = relay.call("GET", f"/v1/receipts/{relay.receipts[name]}")
    return f"/console/receipts/{document['receipt_id']}", {each["consumer"]: each for each in document["deliveries"]}


async def redrive_event(user: User) -> None:
    path, before = receipt(user.relay, "dead")
    await user.open(path)
    await user.page.locator(f'form[action="{path}/redrive"] button').click()
    await user.page.wait_for_url(f"**{path}?*")
    assert receipt(user.relay, "dead")[1]["warehouse"]["generation"] == before["warehouse"]["generation"] + 1


async def ack_event(user: User) -> None:
    user.relay.receipts["by-hand"] = user.relay.send("payout.made")
    await user.relay.until(user.relay.receipts["by-hand"], lambda each: each["payouts"]["waiting_for"] == "ack", "ack")
    path, _ = receipt(user.relay, "by-hand")
    await user.open(path)
    await user.page.locator(".page-header summary").click()
    await user.page.locator(f'a[href="{path}/ack?consumer={quote("payouts")}"]').click()
    await user.page.locator("main form button").click()
    await user.page.wait_for_url(f"**{path}?*")
    assert receipt(user.relay, "by-hand")[1]["payouts"]["acked_at"]


async def change_waiting(user: User, action: str) -> dict:
    """Use an action of a delivery to a paused endpoint, and return the delivery."""
    name = new_name("waiting")
    endpoint = user.relay.call(
        "POST", "/v1/endpoints", {"name": name, "transport": "pull", "event_types": [f"{name}.made"]}
    )
    user.relay.call("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    user.relay.receipts[name] = user.relay.send(f"{name}.made")
    path, _ = receipt(user.relay, name)
    await user.open(f"{path}?consumer={name}")
    await user.page.locator(".page-header summary").click()
    await user.page.locator(f'a[href="{path}/{action}?consumer={name}"]').click()
    await user.page.locator("main form button").click()
    await user.page.wait_for_url(f"**{path}?*")
    return receipt(user.relay, name)[1][name]


async def cancel_delivery(user: User) -> None:
    assert (await change_waiting(user, "cancel"))["canceled_by"] == "user"


async def send_delivery_now(user: User) -> None:
    assert (await change_waiting(user, "send-now"))["waiting_for"] == "paused"
    assert user.relay.call("GET", "/v1/audit?action=delivery.send_now")["data"]


async def discard_event(user: User) -> None:
    user.relay.receipts["given-up"] = user.relay.send("order.shipped")
    await user.relay.until(user.relay.receipts["given-up"], lambda each: each["warehouse"]["status"] == "dead", "dead")
    path, _ = receipt(user.relay, "given-up")
    await user.open(path)
    await user.page.locator(".page-header summary").click()
    await user.page.locator(f'a[href^="{path}/discard"]').first.click()
    await user.page.locator("main form button").last.click()
    await user.page.wait_for_url(f"**{path}?*")
    assert receipt(user.relay, "given-up")[1]["warehouse"]["discarded_at"]


async def resend_event(user: User) -> None:
    sent = user.relay.receipts["resent"] = user.relay.send("order.paid")
    await user.relay.until(sent, lambda found: all(each["status"] == "delivered" for each in found.values()), "sent")
    path, before = receipt(user.relay, "resent")
    await user.open(path)
    await user.follow(f"{path}/resend")
    await user.submit()
    after = receipt(user.relay, "resent")[1]
    assert before
    assert all(after[name]["generation"] == each["generation"] + 1 for name, each in before.items())


async def cancel_event(user: User) -> None:
    receipt_id = user.relay.send(new_name("invoice.wrong"))
    for verb in ("cancel", "uncancel"):
        await user.open(f"/console/receipts/{receipt_id}/{verb}-event")
        await user.submit()
        assert bool(user.relay.call("GET", f"/v1/receipts/{receipt_id}")["canceled_at"]) == (verb == "cancel")


async def erase_payload(user: User) -> None:
    receipt_id = user.relay.send(new_name("invoice.erased"))
    await user.open(f"/console/receipts/{receipt_id}/erase")
    await user.submit()
    assert user.relay.call("GET", f"/v1/receipts/{receipt_id}")["erased_at"]


async def erase_subject(user: User) -> None:
    subject = new_name("user")
    user.relay.send(new_name("invoice.erased"), relay_subject=subject)
    await user.open("/console/erasures")
    await user.fill(subject=subject)
    await user.submit()
    await user.submit()  # The confirmation.
    assert user.relay.call("GET", f"/v1/erasures/{user.page.url.rpartition('/')[2]}")["total"] == 1


async def discard_by_filter(user: User) -> None:
    kind = new_name("invoice.lost")
    lost = user.relay.send(kind)
    await user.open(f"/console/dead-letters?type={kind}")
    await user.page.locator(".menu summary").click()
    await user.page.locator('.actions a[href*="/discard"]').click()
    await expect(user.page.locator("[data-counted]")).to_have_attribute("data-counted", "1")
    await user.page.locator("main input[name=sure]").check()
    await user.page.locator("main form button").click()
    await expect(user.page.locator("#job")).to_be_visible()
    user.relay.call("GET", f"/v1/receipts/{lost}/wait")
    assert user.relay.call("GET", f"/v1/receipts/{lost}")["outcome"] == "closed_incomplete"


def new_endpoint(relay: Showcase) -> tuple[str, str]:
    """Create an endpoint that matches no events. Return the path of its page and its name."""
    name = new_name("endpoint")
    endpoint_id = relay.endpoint(name, relay.unused_url, event_types=["nothing.of.this"])
    return f"/console/endpoints/{endpoint_id}", name


def get_endpoint(relay: Showcase, path: str) -> Any:
    """Fetch the endpoint with this console path from the API."""
    return relay.call("GET", f"/v1/endpoints/{path.rpartition('/')[2]}")


async def create_endpoint(user: User) -> None:
    name = new_name("made")
    await user.open("/console/endpoints/new")
    if await user.page.locator("#event_types").is_hidden():
        await user.page.locator(".type-picker summary").click()
    await user.page.locator("details:has(#name) > summary").click()
    await user.fill(name=name, url=user.relay.unused_url, event_types="order.refunded")
    await user.submit()
    await expect(user.page.locator("#secret")).to_have_value(re.compile("^whsec_"))
    assert listed(user.relay, "/v1/endpoints?limit=100")[name]["event_types"] == ["order.refunded"]


async def edit_endpoint(user: User) -> None:
    path, _ = new_endpoint(user.relay)
    await user.open(f"{path}/edit")
    await user.page.locator("details:has(#burst) > summary").click()
    await user.fill(burst="7")
    await user.submit()
    assert get_endpoint(user.relay, path)["burst"] == 7


async def save_filter(user: User) -> None:
    path, _ = new_endpoint(user.relay)
    pattern = {"data": {"currency": "EUR"}}
    await user.open(f"{path}/filter")
    await user.fill(filter=json.dumps(pattern))
    await user.submit(button='[name="save"]')
    assert get_endpoint(user.relay, path)["filter"] == pattern


async def start_replay(user: User) -> None:
    path, _ = new_endpoint(user.relay)
    await user.open(f"{path}/replays")
    await user.fill(since="2026-01-01T00:00")
    await user.submit(button='button:not([name="dry_run"]):not([type="button"])')
    (replay,) = user.relay.call("GET", f"/v1/endpoints/{path.rpartition('/')[2]}/replays")["data"]
    assert not replay["dry_run"]


async def cancel_replay(user: User) -> None:
    """The replay keeps running because its endpoint is disabled."""
    path, _ = new_endpoint(user.relay)
    endpoint = f"/v1/endpoints/{path.rpartition('/')[2]}"
    user.relay.call("POST", f"{endpoint}/disable")
    replay_id = user.relay.call("POST", f"{endpoint}/replays", {"since": "2026-01-01T00:00:00Z", "mode": "all"})["id"]
    await user.open(f"/console/replays/{replay_id}")
    await user.submit()
    assert user.relay.call("GET", f"/v1/replays/{replay_id}")["status"] == "canceled"


async def pause_endpoint(user: User) -> None:
    path, _ = new_endpoint(user.relay)
    await user.open(path)
    await user.page.locator(".menu summary").click()
    await user.follow(f"{path}/pause")
    await user.submit()
    assert get_endpoint(user.relay, path)["state"] == "paused"


async def disable_endpoint(user: User) -> None:
    path, _ = new_endpoint(user.relay)
    await user.open(path)
    await user.page.locator(".menu summary").click()
    await user.follow(f"{path}/disable")
    await user.submit()
    assert get_endpoint(user.relay, path)["state"] == "disabled"


async def resume_endpoint(user: User) -> None:
    path, _ = new_endpoint(user.relay)
    user.relay.call("POST", f"/v1/endpoints/{path.rpartition('/')[2]}/pause")
    await user.open(f"{path}/resume")
    await user.submit()
    assert get_endpoint(user.relay, path)["state"] == "active"


async def rotate_endpoint_secret(user: User) -> None:
    path, _ = new_endpoint(user.relay)
    await user.open(f"{path}/rotate")
    await user.page.locator("main form button").click()
    await expect(user.page.locator("#secret")).to_have_value(re.compile("^whsec_"))
    assert get_endpoint(user.relay, path)["previous_secret_expires_at"]


async def send_test_event(user: User) -> None:
    await user.open(f"/console/endpoints/{user.relay.endpoints['ledger-writer']}/test")
    await user.page.locator("main form button").click()
    await expect(user.page.locator("#tested")).to_be_visible()


async def remove_endpoint(user: User) -> None:
    path, name = new_endpoint(user.relay)
    await user.open(f"{path}/remove")
    await user.submit()
    assert name not in listed(user.relay, "/v1/endpoints?limit=100")


Action = Callable[[User], Awaitable[None]]

SETTINGS = "/console/settings"
ACTIONS: Mapping[str, Action] = {
    f"{SETTINGS}/keys": create_key,
    f"{SETTINGS}/keys/{{id}}/revoke": revoke_key,
    f"{SETTINGS}/sources": create_source,
    f"{SETTINGS}/sources/{{id}}/change": update_source,
    f"{SETTINGS}/sources/{{id}}/rotate": rotate_source_secret,
    f"{SETTINGS}/sources/{{id}}/remove": remove_source,
    f"{SETTINGS}/schemas": register_schema,
    f"{SETTINGS}/schemas/{{name:path}}/remove": remove_schema,
    f"{SETTINGS}/event-types": save_event_type,
    f"{SETTINGS}/event-types/{{name:path}}/remove": remove_event_type,
    f"{SETTINGS}/tenants": create_tenant,
    f"{SETTINGS}/tenants/look": switch_tenant,
    f"{SETTINGS}/tenants/{{id}}/change": update_tenant,
    f"{SETTINGS}/tenants/{{id}}/settings": edit_tenant_settings,
    f"{SETTINGS}/tenants/{{id}}/remove": remove_tenant,
    "/console/receipts/{id}/redrive": redrive_event,
    "/console/receipts/{id}/ack": ack_event,
    "/console/receipts/{id}/cancel": cancel_delivery,
    "/console/receipts/{id}/send-now": send_delivery_now,
    "/console/receipts/{id}/discard": discard_event,
    "/console/receipts/{id}/resend": resend_event,
    "/console/receipts/{id}/cancel-event": cancel_event,
    "/console/receipts/{id}/erase": erase_payload,
    "/console/erasures": erase_subject,
    "/console/erasures/{id}/finish": finish_erasure,
    "/console/dead-letters/discard": discard_by_filter,
    "/console/endpoints/new": create_endpoint,
    "/console/endpoints/{id}/edit": edit_endpoint,
    "/console/endpoints/{id}/filter": save_filter,
    "/console/endpoints/{id}/replays": start_replay,
    "/console/replays/{id}/cancel": cancel_replay,
    "/console/endpoints/{id}/pause": pause_endpoint,
    "/console/endpoints/{id}/disable": disable_endpoint,
    "/console/endpoints/{id}/resume": resume_endpoint,
    "/console/endpoints/{id}/rotate": rotate_endpoint_secret,
    "/console/endpoints/{id}/test": send_test_event,
    "/console/endpoints/{id}/remove": remove_endpoint,
}
"""The action that tests each route."""

TESTED_ELSEWHERE = {
    "/console/endpoints/{id}/preview": "test_impact.py",
    f"{SETTINGS}/schemas/preview": "test_impact.py",
    "/console/endpoints/{id}/transformation": "../pages/test_transformations.py",
    "/console/endpoints/{id}/try-now": "../pages/test_endpoints.py",
    "/console/receipts/{id}/uncancel-event": "../pages/test_canceling.py",
    "/console/dead-letters/jobs/{id}/cancel": "../pages/test_bulk.py",
    "/console/endpoints/{id}/dismiss": "../pages/test_recoveries.py",
    "/console/recoveries": "../pages/test_recoveries.py",
    "/console/recoveries/{id}/cancel": "../pages/test_recoveries.py",
    "/console/customers/{id}/portal": "test_organization.py",
    f"{SETTINGS}/tenants/{{id}}/branding": "test_organization.py",
    f"{SETTINGS}/sources/new/{{provider}}": "test_vendor_setup.py",
    f"{SETTINGS}/sources/{{id}}/setup": "test_vendor_setup.py",
    f"{SETTINGS}/sources/{{id}}/test": "../pages/test_vendor_setup.py",
    f"{SETTINGS}/sources/{{id}}/pause": "../pages/test_vendor_setup.py",
    f"{SETTINGS}/sources/{{id}}/resume": "../pages/test_vendor_setup.py",
    f"{SETTINGS}/sources/{{id}}/secret": "../pages/test_vendors.py",
    f"{SETTINGS}/sources/{{id}}/options": "../pages/test_vendors.py",
    f"{SETTINGS}/sources/{{id}}/rejections/retry": "../pages/test_vendors.py",
    f"{SETTINGS}/sources/{{id}}/rejections/discard": "../pages/test_vendors.py",
    **{f"{SETTINGS}/notices{each}": "../pages/test_notices.py" for each in ("", "/test", "/remove", "/delay")},
    "/console/start": "test_start.py",
    "/console/sign-in": "test_frame.py",
    "/console/sign-out": "test_frame.py",
    "/console/dead-letters/redrive": "test_dead_letters.py",
}
"""Actions that have tests of their own."""

OPERATOR_PREFIX = f"{SETTINGS}/tenants"


@pytest.mark.slow
@pytest.mark.parametrize("route", ACTIONS)
async def test_action_takes_effect(visitor: Visitor, axe_script: str, route: str) -> None:
    """Each page visited is also checked with axe-core."""
    monitor, page = await visitor.signed_in(key=visitor.relay.operator if route.startswith(OPERATOR_PREFIX) else None)
    await ACTIONS[route](User(page, visitor.relay, axe_script))
    with monitor.allowing("status of 404"):  # Earlier pages may show something that the action deleted.
        await assert_back_is_safe(page)


@pytest.mark.slow
@pytest.mark.parametrize("route", ACTIONS)
async def test_action_works_without_javascript(visitor: Visitor, route: str) -> None:
    _, page = await visitor.signed_in(
        WITHOUT_SCRIPT, key=visitor.relay.operator if route.startswith(OPERATOR_PREFIX) else None
    )
    await ACTIONS[route](User(page, visitor.relay, None))


def test_every_post_route_is_covered() -> None:
    routes = [route for package in PAGE_MODULES for route in package.routes if isinstance(route, Route)]
    done = {route.path for route in routes if "POST" in (route.methods or ())}
    assert done == {*ACTIONS, *TESTED_ELSEWHERE}
