"""Every form of the console and the portal shows its error or question in view, and keeps what was entered.

Enter in a field does nothing unexpected, and Back never submits again.
"""

import re
from dataclasses import dataclass

import pytest
from playwright.async_api import expect
from starlette.routing import compile_path

from relay.extras.console.app import ROUTES as CONSOLE_ROUTES
from relay.extras.portal.app import ROUTES as PORTAL_ROUTES
from tests.extras.console.browser.conftest import http_client, session_token
from tests.extras.console.browser.forms import FORMS, SEARCHES, SECRET, WITHOUT_FIELDS
from tests.extras.console.browser.history import assert_back_is_safe
from tests.extras.console.browser.pages import key_for, patterns, urls
from tests.support.browser import PHONE, assert_fits_viewport
from tests.support.portal import Portal, open_page
from tests.support.servers.receiver import Receiver

SCREENS = {"desktop": {"viewport": {"width": 1280, "height": 800}}, "phone": PHONE}
IN_CI = {("console/endpoints/{id}/edit", "desktop"), ("portal/endpoints/new", "phone")}
API_WORDS = re.compile(
    r"Field required|should (be|have|match)|keyword|In the CLI|Z or an offset|^/(url|name)|^(since|until): |`\w+`"
)

ENTRIES = "input[name]:not([type=hidden]), select[name], textarea[name]"
READ = f"""(form) => [...form.querySelectorAll("{ENTRIES}")].map(
  ({{ type, name, value, checked }}) => `${{name}}: ${{value}}${{/checkbox|radio/.test(type) ? ` ${{checked}}` : ""}}`
)"""
FILL = f"""(form, secret) => {{
  for (const each of form.querySelectorAll("{ENTRIES}")) {{
    if (each.type === "checkbox") each.checked = !each.checked;
    else if (each.type === "radio") each.checked = true;
    else if (each.options) each.selectedIndex = each.length - 1;
    else if (each.type === "datetime-local") each.value = "2026-01-01T10:00";
    else if (each.type === "password" || ["client_secret", "client_key"].includes(each.name)) each.value = secret;
    else each.value = `my ** ${{each.name}}`;
    each.dispatchEvent(new Event("input", {{ bubbles: true }}));
  }}
}}"""
ENTER = """(form, values) => {
  for (const [name, value] of Object.entries(values)) {
    form.elements[name].value = value;
    form.elements[name].dispatchEvent(new Event("input", { bubbles: true }));
  }
}"""
UNFOLD = """(form, field) => {
  for (const each of document.querySelectorAll("details:not(.menu)")) {
    each.open ||= each.contains(form) || form.contains(each);
  }
  form.querySelector(field).closest("details.menu")?.setAttribute("open", "");
  if (form.popover) form.showPopover();
}"""
FOCUSED_MESSAGE = """() => {
  const focused = document.activeElement;
  if (focused.matches("[data-question], .field-error, .error")) return focused;
  if (!focused.matches("[aria-invalid=true]")) return null;
  return document.getElementById(focused.getAttribute("aria-describedby").split(" ")[0]);
}"""
IS_COVERED = """(message) => {
  const { left, top, bottom, width } = message.getBoundingClientRect();
  return [top + 2, bottom - 2].some((y) => !message.contains(document.elementFromPoint(left + width / 2, y)));
}"""
# Notes the button that a submission uses, and stops the submission.
WATCH = """(form) => {
  form.noValidate = true;
  window.watcher = new AbortController();
  addEventListener("submit", (event) => {
    window.pressed = [event.submitter?.name ?? "", event.submitter?.textContent.trim() ?? ""];
    event.preventDefault();
    event.stopImmediatePropagation();
  }, { capture: true, signal: watcher.signal });
}"""
TAKE_PRESSED = "() => { const { pressed } = window; window.pressed = null; return pressed; }"


@dataclass
class Scene:
    """The keys by user, the values of the pages' path parameters, and a portal whose endpoint has a waiting event."""

    keys: dict[str, str]
    ids: dict[str, str]
    portal: Portal


@pytest.fixture(scope="module")
def scene(relay):
    portal = Portal.create(relay, transports=["discord", "sqs"])
    portal.api.call("PUT", "/v1/event-types/order.paid", {"example": {"total": 1}})
    for number in range(8):  # A long catalog gives the type picker its search box.
        portal.api.call("PUT", f"/v1/event-types/invoice.step{number}", {"description": "A step."})
    endpoint = portal.customer.endpoint("shop", relay.unused_url)
    portal.customer.call("POST", f"/v1/endpoints/{endpoint}/pause")
    portal.customer.send("order.paid")
    ids = {each["name"]: each["id"] for each in relay.call("GET", "/v1/sources?limit=100")["data"]}
    ids |= {"id": relay.endpoints["archive"], "organization": portal.base.rpartition("/")[2]}
    ids["active"] = portal.customer.endpoint("crm", f"{relay.unused_url}/crm", event_types=["none"])
    keys = {"admin": relay.admin, "operator": relay.operator, "organization": portal.api.admin}
    return Scene(keys | {"newcomer": relay.new_tenant().admin}, ids, portal)


def leads_to(route, url):
    return compile_path(route)[0].match(re.split(r"[?#]", url)[0]) is not None


async def open_form(visitor, scene, form, screen):
    """Return the monitor, the page and the form's element, with its sections unfolded."""
    ids = scene.ids | {"id": scene.portal.customer.endpoints["shop"]} if form.is_in_portal else scene.ids
    path = (form.page or form.route).format(**ids)
    if form.is_in_portal or form.user == "nobody":
        monitor = await visitor.new_context(SCREENS[screen])
        page = await monitor.context.new_page()
        await open_page(page, f"{path}#{scene.portal.link().partition('#')[2]}" if form.is_in_portal else path)
    else:
        monitor, page = await visitor.open_page(path, SCREENS[screen], key=scene.keys[form.user])
    field = f"[name={form.having}]" if form.having else ENTRIES
    for element in await page.locator(f"main form:has({field})").element_handles():
        if leads_to(form.route, await element.get_attribute("action")):
            await element.evaluate(UNFOLD, field)
            return monitor, page, element
    raise AssertionError(f"{path} has no form for {form.route}")


async def submit_and_check(page, element, form, screenshot):
    """Submit the form. Check its message, its entries and its secrets, and return the message."""
    entered, action, responses = await element.evaluate(READ), await element.get_attribute("action"), []
    page.on("response", lambda response: response.request.method == "POST" and responses.append(response))
    named = f"button:text-is('{form.button}')" if form.button else "button:not([type=button])"
    await (await element.query_selector(f"{named}:visible")).click()

    message = (await page.wait_for_function(FOCUSED_MESSAGE)).as_element()
    await expect(page.locator("[data-impact-of][aria-busy=true]")).to_have_count(0)  # The preview grows the save bar.
    await page.screenshot(path=screenshot, caret="initial")  # Hiding it leaves inline styles, which the CSP forbids.
    box, viewport = await message.bounding_box(), page.viewport_size
    assert -1 <= box["y"] <= viewport["height"] - box["height"] + 1
    assert not await message.evaluate(IS_COVERED)
    await assert_fits_viewport(page)
    for text in await page.locator(".field-error, .error").all_inner_texts():
        assert not API_WORDS.search(text), text
    returned = [await each.evaluate(READ) for each in await page.locator(f'form[action="{action}"]:visible').all()]
    assert min((set(entered) - set(entries) for entries in returned), key=len) == set()
    for response in responses:
        assert SECRET not in await response.text()
    return message


async def press_enter_in_each_field(page, element):
    """Return the name and label of the button that Enter presses, for each field in which it submits the form."""
    await element.evaluate(WATCH)
    pressed = {}
    for field in await element.query_selector_all("input:visible:enabled"):
        await field.press("Enter")
        if button := await page.evaluate(TAKE_PRESSED):
            pressed[await field.get_attribute("name")] = tuple(button)
    await page.evaluate("watcher.abort()")
    return pressed


def cases(forms):
    return [
        pytest.param(
            form, screen, id=f"{form.name}-{screen}", marks=() if (form.name, screen) in IN_CI else pytest.mark.slow
        )
        for form in forms
        for screen in SCREENS
    ]


@pytest.mark.parametrize(("form", "screen"), cases(FORMS))
async def test_error_is_in_view_and_keeps_every_entry(visitor, scene, form, screen, tmp_path):
    monitor, page, element = await open_form(visitor, scene, form, screen)
    await element.evaluate(FILL, SECRET)
    await element.evaluate(ENTER, form.wrong)
    if form.loses_connection:
        await page.route(f"**{await element.get_attribute('action')}*", lambda route: route.abort())
    with monitor.expecting(r"status of 4\d\d|ERR_FAILED"):
        await submit_and_check(page, element, form, tmp_path / "error.png")
        if not form.loses_connection:
            await assert_back_is_safe(page)
        await page.close()  # A live list would go on to refresh through the lost connection.


@pytest.mark.parametrize(("form", "screen"), cases([form for form in FORMS if form.asks]))
async def test_question_is_in_view_and_keeps_every_entry(visitor, scene, form, screen, tmp_path):
    _, page, element = await open_form(visitor, scene, form, screen)
    await element.evaluate(ENTER, form.asks)
    message = await submit_and_check(page, element, form, tmp_path / "question.png")
    assert await message.get_attribute("id") == "question"
    returned = (await message.evaluate_handle("(question) => question.form")).as_element()
    pressed = await press_enter_in_each_field(page, returned)
    if form.button and "excluded" in pressed:
        assert pressed["excluded"][1] == form.button
    await assert_back_is_safe(page)


@pytest.mark.parametrize(("form", "screen"), cases(FORMS))
async def test_enter_submits_only_from_an_entry_and_never_picks_another_action(visitor, scene, form, screen):
    _, page, element = await open_form(visitor, scene, form, screen)
    entered = await element.evaluate(READ)
    pressed = await press_enter_in_each_field(page, element)
    assert None not in pressed, "A control without a name only edits another field."
    assert {name for name, _ in pressed.values()} <= {""}
    assert await element.evaluate(READ) == entered


@pytest.mark.slow
@pytest.mark.parametrize("screen", SCREENS)
async def test_changed_form_is_asked_about_again_and_saves_its_secret(visitor, tenant, screen):
    endpoint = tenant.endpoint("shop", tenant.unused_url, event_types=["a", "b", "c"])
    tenant.call("POST", f"/v1/endpoints/{endpoint}/pause")
    for event_type in "abb":
        tenant.send(event_type)
    _, page = await visitor.open_page(f"/console/endpoints/{endpoint}/edit", SCREENS[screen], key=tenant.admin)
    save, question = page.get_by_role("button", name="Save changes"), page.locator("#question")
    await page.locator("details:has(#headers) summary").click()
    await page.fill("#headers", f"Authorization: Bearer {SECRET}")
    await page.fill("#event_types", "b\nc")
    await save.click()
    await expect(question).to_contain_text("1 waiting event")
    await expect(page.locator("#excluded-error")).to_have_count(0)
    await save.click()
    await expect(page.locator("#excluded-error")).to_be_in_viewport()
    await expect(page.locator("[name=excluded][value=send]")).to_be_focused()
    await expect(page.locator("[name=excluded][value=cancel]")).to_be_in_viewport()
    await page.check("[name=excluded][value=cancel]")
    await page.fill("#event_types", "c")
    await save.click()
    await expect(question).to_contain_text("3 waiting events")
    tenant.send("a")
    await save.click()
    await expect(page.get_by_text("Canceled 4 events")).to_be_in_viewport()
    assert list(tenant.call("GET", f"/v1/endpoints/{endpoint}")["headers"]) == ["Authorization"]


@pytest.mark.slow
@pytest.mark.parametrize("user", ["console", "portal"])
async def test_missing_choice_is_shown_with_its_options_on_a_phone(visitor, scene, user, tmp_path):
    (form,) = (each for each in FORMS if each.name == f"{user}/endpoints/{{id}}/edit")
    _, page, element = await open_form(visitor, scene, form, "phone")
    await element.evaluate(ENTER, form.asks)
    await submit_and_check(page, element, form, tmp_path / "question.png")
    await page.get_by_role("button", name="Save").click()
    for shown in ("#excluded-error", "[name=excluded][value=send]", "[name=excluded][value=cancel]"):
        await expect(page.locator(shown)).to_be_in_viewport()
        assert not await page.locator(shown).evaluate(IS_COVERED)
    await page.screenshot(path=tmp_path / "choice.png")


def test_every_route_that_takes_a_form_is_listed():
    posted = {route.path for route in (*CONSOLE_ROUTES, *PORTAL_ROUTES) if "POST" in (route.methods or ())}
    assert posted - {form.route for form in FORMS} == set(WITHOUT_FIELDS), "See tests/extras/console/browser/forms.py"


def unlisted_forms(markup):
    """Return the actions of a page's forms that have fields, but are not in `FORMS`."""
    listed = [*(form.route for form in FORMS), *SEARCHES]
    forms = re.findall(r'<form\b[^>]* action="([^"]*)"(.*?)</form>', markup, re.DOTALL)
    with_fields = {action for action, body in forms if re.search(r'<(select|textarea|input(?! type="hidden"))', body)}
    return {action for action in with_fields if not any(leads_to(route, action) for route in listed)}


@pytest.mark.slow
async def test_no_console_page_has_an_unlisted_form(relay):
    tokens = {key: await session_token(relay, key) for key in (relay.admin, relay.operator)}
    for pattern in patterns():
        async with http_client(relay, tokens[key_for(pattern, relay)]) as client:
            for url in urls(pattern, relay):
                assert not unlisted_forms((await client.get(url)).text), url


@pytest.mark.slow
async def test_no_portal_page_has_an_unlisted_form(visitor, relay):
    portal = Portal.create(relay)
    with Receiver() as receiver:
        await portal.populate(receiver)
    page = await (await visitor.new_context()).context.new_page()
    await open_page(page, portal.link())
    for url in portal.pages.values():
        await open_page(page, url)
        assert not unlisted_forms(await page.content()), url
