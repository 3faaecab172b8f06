"""Read and rotate vendor sources, and load them as a gateway does."""

from tests.services.sources.management import SOURCES


def token(source):
    return source["ingest_url"].rpartition("/in/")[2]


def cache(harness):
    return harness.api.state.deps.authenticator.credential_cache


async def loaded(harness, source, seconds=0):
    now = harness.api.state.deps.runtime.monotonic() + seconds
    return (await cache(harness).latest()).vendor_source(token(source), now)


async def secrets(harness, source, seconds=0):
    now = harness.api.state.deps.runtime.monotonic() + seconds
    return [each.expose() for each in (await loaded(harness, source, seconds)).secrets(now)]


async def get(harness, source):
    return (await harness.send("GET", f"{SOURCES}/{source['id']}")).json()


async def rotate(harness, source, **body):
    return await harness.send("POST", f"{SOURCES}/{source['id']}/rotate", body)


async def sql(harness, text, *arguments):
    async with harness.database.connection() as connection:
        return await connection.fetchval(text, *arguments)
