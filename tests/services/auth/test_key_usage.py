"""Tests for a key's `last_used_at`."""

from relay.app.wiring.key_usage import write_key_usage
from tests.support.credentials import bearer


async def write(harness, **options):
    await write_key_usage(harness.authenticator.credential_cache.used, harness.credentials.issuer, **options)


async def last_used(harness):
    return (await harness.sql("select max(last_used_at) from keys"))[0][0]


async def test_use_is_written_in_the_background_at_most_once_a_minute(harness):
    await harness.credentials.key("admin", name="idle")
    harness.default_headers.append(bearer((await harness.credentials.key("admin", name="busy")).secret))
    version = await harness.credentials.version()
    await harness.post_event()
    assert await last_used(harness) is None
    await write(harness)
    first = await last_used(harness)
    assert [key["name"] for key in await harness.pages("/v1/keys") if key["last_used_at"]] == ["busy"]
    await write(harness)
    assert await last_used(harness) == first

    await harness.sql("update keys set last_used_at = last_used_at - interval '61 seconds'")
    await write(harness)
    assert await last_used(harness) < first
    await harness.post_event()
    await write(harness)
    assert await last_used(harness) > first
    assert await harness.credentials.version() == version


async def test_failed_write_is_repeated(harness):
    await harness.get("/v1/keys", bearer((await harness.credentials.key()).secret))
    async with harness.database.transaction() as holder:
        await holder.execute("lock table keys")
        await write(harness, seconds=0)
    assert await last_used(harness) is None
    await write(harness)
    assert await last_used(harness) is not None


async def test_invalid_keys_use_no_memory(harness):
    await harness.credentials.key()
    assert (await harness.get("/v1/keys", bearer("rlk_unknown"))).status == 401
    assert not harness.authenticator.credential_cache.used
