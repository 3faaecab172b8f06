"""The endpoint form names the defaults and the warnings that the API has."""

import pytest


@pytest.mark.parametrize(("transport", "options"), [("sqs", 2), ("sns", 2), ("kinesis", 0), ("http", 0)])
async def test_defaults_that_depend_on_a_fifo_queue_say_so(admin, transport, options):
    page = await admin.get(f"/console/endpoints/new?transport={transport}")
    assert page.markup.count("Default (.fifo: ") == options


async def test_editing_an_endpoint_to_anothers_url_warns_of_duplicates(harness, admin):
    first = await harness.relay.create(name="the-original", url="https://example.com/one")
    edit = f"/console/endpoints/{(await harness.relay.create(name='copy', url='https://example.com/two'))['id']}/edit"
    saved = await admin.post(edit, (await admin.get(edit)).form("url") | {"url": first["url"]})
    assert "the-original" in saved.markup
