"""Pickers say when they do not offer every choice."""

from tests.extras.console.pages.endpoint_forms import form_fields

NEW = "/console/endpoints/new"


async def test_long_pickers_say_so_and_keep_the_selected_source(harness, browser):
    assert not (await browser.get(NEW)).values("data-cut-off")
    await harness.relay.sql(
        "insert into event_types (tenant, type, description, archived)"
        " select 'acct_default', 't' || n, '', false from generate_series(1, 501) n"
    )
    await harness.relay.sql(
        "insert into sources (id, tenant, name, provider, options, url_token) select lpad(n::text, 32, '0')::uuid,"
        " 'acct_default', 's' || n, 'zoom', '{}', n from generate_series(1, 501) n"
    )
    page = await browser.get(f"{NEW}?source=s1")
    assert page.values("data-cut-off") == ["sources", "types"]
    assert form_fields(page)["source"] == "s1"
    assert (await browser.get("/console/events")).values("data-cut-off") == ["types"]
