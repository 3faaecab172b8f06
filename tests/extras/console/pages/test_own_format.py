"""Test an endpoint's own signature format in the console's forms."""

import pytest

from tests.extras.console.pages.endpoint_forms import (
    NEW,
    PATH,
    URL,
    edit,
    form_fields,
    get_endpoint,
    only_endpoint,
)

HMAC = {"header": "X-Sig", "algorithm": "sha256", "separator": " ", "rotation": "single", "signed_text": "\\n\n{body}"}


async def test_form_creates_a_format_after_an_error(harness, browser):
    fields = {"url": URL, "hmac_prefix": "HMAC ", "event_id_header": "X-Id"}
    page = await browser.post(NEW, form_fields(await browser.get(NEW)) | fields)
    assert (page.status, 'id="hmac_header-error"' in page.markup) == (422, True)
    page = await browser.post(NEW, form_fields(page) | {"hmac_header": "X-Sig", "secret": "k3y"})
    endpoint = await only_endpoint(harness)
    assert (endpoint["hmac"], endpoint["event_id_header"]) == ({"header": "X-Sig", "prefix": "HMAC "}, "X-Id")
    assert page.text.count('SECRET = "k3y"') == 2


@pytest.mark.parametrize(
    ("changes", "expected"),
    [({"burst": "3"}, HMAC), ({"hmac_prefix": "v1="}, HMAC | {"prefix": "v1="}), ({"hmac_header": ""}, None)],
)
async def test_save_changes_only_the_edited_fields(harness, browser, changes, expected):
    endpoint = await harness.relay.create(hmac=HMAC, event_id_header="X-Id", event_type_header="X-Type")
    assert (await edit(browser, endpoint, **changes)).status < 400
    saved = await get_endpoint(harness, endpoint)
    assert (saved["hmac"], saved["event_id_header"], saved["event_type_header"]) == (expected, "X-Id", "X-Type")


@pytest.mark.parametrize("choice", [{}, {"switch_now": "on"}])
async def test_rotation_of_a_single_signature_is_explained(harness, browser, choice):
    endpoint = await harness.relay.create(hmac=HMAC, signature="none")
    path = f"{PATH}/{endpoint['id']}/rotate"
    page = await browser.get(path)
    assert (await get_endpoint(harness, endpoint))["rotation_warning"] in page.text
    assert 'name="switch_now"' in page.markup
    page = await browser.post(path, {"seen": '"1"', **choice})
    assert (page.status, "data-secret-switch" in page.markup) == (200, not choice)
    assert ('id="snippet-1"' in page.markup) == bool(choice)
