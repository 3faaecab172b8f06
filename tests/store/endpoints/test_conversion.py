"""Credentials that an older version stored in plain text are encrypted, but not while that version is running."""

from dataclasses import replace

from relay.store.endpoints.conversion import ConversionStep, convert_batch
from tests.store.harness import TENANT

URL = "https://example.com/hook?token=sesame"


async def add_old_endpoints(harness, number):
    endpoints = await harness.add_endpoints(number)
    await harness.sql("""update endpoints set url = $1, headers = '{"X-Key": "sesame"}', is_masked = false""", URL)
    return endpoints


async def plain_rows(harness):
    return await harness.value("select count(*) from endpoints e where e::text like '%sesame%'")


async def test_conversion_changes_only_how_endpoints_are_stored(harness):
    endpoints = await add_old_endpoints(harness, 3)
    await harness.endpoints.remove(TENANT, endpoints[0])
    before = await harness.endpoints.list(TENANT, limit=10), await harness.destinations.read(endpoints)

    steps = [await convert_batch(harness.database, harness.vault, limit=2) for _ in range(3)]

    assert steps == [ConversionStep.CONVERTED, ConversionStep.CONVERTED, ConversionStep.FINISHED]
    assert await plain_rows(harness) == 0
    assert (await harness.endpoints.list(TENANT, limit=10), await harness.destinations.read(endpoints)) == before


async def test_any_update_converts_the_endpoint(harness):
    (endpoint,) = await add_old_endpoints(harness, 1)
    await harness.endpoints.update(TENANT, endpoint, lambda config: config)
    assert await plain_rows(harness) == 0
    assert (await harness.destinations.read([endpoint]))[endpoint].url == URL


async def test_update_keeps_and_encrypts_what_an_old_gateway_wrote_to_a_converted_endpoint(harness):
    (endpoint,) = await harness.add_endpoints(1)
    await harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, url=f"{URL}-before"))
    await harness.sql("update endpoints set url = $1", URL)
    await harness.endpoints.update(TENANT, endpoint, lambda config: config)
    assert await plain_rows(harness) == 0
    assert (await harness.destinations.read([endpoint]))[endpoint].url == URL
