"""Every form reads durations by the one rule, and its default is the value of a new endpoint."""

import pytest

from relay.services.auth.tenant_models import TenantChange
from relay.services.endpoints.models import DEFAULT_IF_NULL, EndpointChange, RetryRule
from relay.services.sources.models import SourceChange
from tests.extras.console.pages.endpoint_forms import NEW, PATH, URL, edit, form_fields, get_endpoint, only_endpoint
from tests.services.sources.management import create_source
from tests.support.organizations import create_organization

SHORT = {"timeout_seconds", "base_seconds", "max_seconds"}
"""The timeout and the retry delays."""


def durations(*models):
    return {name for model in models for name in model.model_fields if name.endswith("_seconds")}


@pytest.fixture
async def organization(harness, browser):
    created = await create_organization(harness.relay, uids=("ada",))
    defaults = {"retry": {"preset": "svix"}, "timeout_seconds": 7}
    assert (
        await harness.relay.send("PATCH", f"/v1/tenants/{created.id}", {"endpoint_defaults": defaults})
    ).status == 200
    await browser.sign_in(created.secret)
    return created


async def test_only_a_short_duration_takes_a_small_bare_number(harness, browser, organization):
    endpoint = await harness.relay.create(url=URL, retry={"base_seconds": 1})
    source = await create_source(harness.relay, provider="github")
    forms = {
        f"{PATH}/{endpoint['id']}/edit": durations(EndpointChange, RetryRule),
        f"/console/settings/tenants/{organization.customers['ada']}/settings": durations(TenantChange),
        f"/console/settings/sources/{source['id']}": durations(SourceChange),
    }
    for path, names in forms.items():
        for name in sorted(names):
            accepted = []
            for text in ("1M", "1.5M", "5", "5s"):
                page = await browser.get(path)
                action = page.markup.partition(f'name="{name}"')[0].rpartition(' action="')[2].partition('"')[0]
                fields = form_fields(page) if path.startswith(PATH) else page.form(name)
                if (await browser.post(action, fields | {name: text})).status != 422:
                    accepted.append(text)
            assert accepted == (["5", "5s"] if name in SHORT else ["5s"]), name


async def test_default_in_the_edit_form_is_a_new_endpoints_value(harness, browser, organization):
    await browser.post(NEW, form_fields(await browser.get(NEW)) | {"url": URL})
    new = await only_endpoint(harness)
    endpoint = await harness.relay.create(retry={"base_seconds": 1}, timeout_seconds=2)

    await edit(browser, endpoint, **dict.fromkeys(DEFAULT_IF_NULL, ""))

    changed = await get_endpoint(harness, endpoint)
    assert all(changed[name] == new[name] is not None for name in DEFAULT_IF_NULL)
