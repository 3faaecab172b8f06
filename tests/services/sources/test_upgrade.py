"""The upgrade converts old endpoints once, and no service starts before it has finished."""

import json
from base64 import b64encode
from urllib.parse import urlsplit

import pytest

from relay.app.installation import check_ready, find_installation
from relay.app.migration import upgrade_database
from relay.domain.filters.pattern import MAX_CONDITIONS
from relay.operations.reencryption import reencrypt
from relay.process.errors import CannotRun
from relay.settings import read
from relay.store.encryption.keys import register_keys
from relay.store.encryption.vault import new_key
from tests.gateway.api.harness import _VAULT_KEY, ENDPOINTS, JSON, URL
from tests.services.resending.replays import pending
from tests.services.sources.links import SECRET, link, store_unchecked
from tests.services.sources.management import authenticate, create_source
from tests.support.asgi import call
from tests.support.backfills import run_backfill

pytestmark = pytest.mark.own_database

OLD_HANDLER = (
    "metadata = case when signature::text in ('stripe', 'github') and sign_as_vendor"
    " then jsonb_build_object('relay.secret_from', source) else metadata end,"
    " source = null, sign_as_vendor = false,"
    " retry = null, retry_on = 'transient', timeout_seconds = null"
)


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    await register_keys(harness.database, vault(harness))
    await harness.sql("delete from schema_backfills")
    return harness


def vault(harness):
    return harness.api.state.deps.credentials.vault


def settings_with(harness, key, **variables):
    return read({"DATABASE_URL": harness.dsn, "RELAY_SECRET_KEYS": key.expose(), **variables})


async def upgrade(harness, key=_VAULT_KEY, messages=None, **variables):
    settings, messages = settings_with(harness, key, **variables), [] if messages is None else messages
    await upgrade_database(find_installation(settings), settings, messages.append)
    return messages


async def shown(harness, endpoint):
    return (await harness.get(f"{ENDPOINTS}/{endpoint['id']}")).json()


async def old_handler_and_other(harness):
    handler = (await create_source(harness, "code", provider="github", secret=SECRET, forward_to=URL))["endpoint"]
    other = await harness.create()
    await store_unchecked(harness, OLD_HANDLER)
    return handler, other


async def test_missing_key_stops_the_upgrade_and_the_services_until_it_is_given(harness):
    handler, other = await old_handler_and_other(harness)
    messages = []
    with pytest.raises(CannotRun, match="--give-up"):
        await upgrade(harness, new_key(), messages)
    assert [(handler["id"] in each, other["id"] in each) for each in messages] == [(True, False)]
    with pytest.raises(CannotRun, match="relay migrate"):
        await check_ready(harness.database, vault(harness))

    await upgrade(harness, RELAY_TOTAL_TIMEOUT_SECS="45", RELAY_LEASE_SECS="90")

    await check_ready(harness.database, vault(harness))
    assert await link(harness, handler) == ("code", True, SECRET)
    converted = await shown(harness, handler)
    assert (converted["state"], converted["retry_on"], converted["timeout_seconds"]) == ("active", "all", 45)


async def test_endpoint_is_paused_once_its_key_is_given_up(harness):
    handler, other = await old_handler_and_other(harness)
    key = new_key()
    await reencrypt(settings_with(harness, key), give_up=True, on_progress=lambda *_: None, log=print)

    assert [handler["id"] in each for each in await upgrade(harness, key)] == [True]

    await check_ready(harness.database, find_installation(settings_with(harness, key)).vault())
    assert [(await shown(harness, each))["state"] for each in (handler, other)] == ["paused", "active"]


async def test_endpoint_whose_filter_cannot_limit_it_is_paused(harness):
    for name in "ab":
        await create_source(harness, name, provider="github", secret=SECRET)
    crowded = {"data": {f"field{n}": n for n in range(MAX_CONDITIONS)}}
    endpoint = await harness.create(signature="github", secret=SECRET, filter=crowded)
    await store_unchecked(harness, "source = null")
    assert [endpoint["id"] in each for each in await upgrade(harness)] == [True]
    assert (await shown(harness, endpoint))["state"] == "paused"


async def test_current_endpoints_need_no_key_and_do_not_change(harness):
    plain = await harness.create()
    await store_unchecked(harness, "source = null")
    before = await shown(harness, plain)
    assert await upgrade(harness, new_key()) == []
    assert await harness.count("endpoints where not is_link_checked") == 0
    assert await shown(harness, plain) == before

    await harness.sql("delete from schema_backfills")
    handler = (await create_source(harness, "code", provider="github", secret=SECRET, forward_to=URL))["endpoint"]
    before = await shown(harness, handler)
    assert await upgrade(harness, new_key()) == []
    await check_ready(harness.database, vault(harness))
    assert await shown(harness, handler) == before


async def test_finished_conversion_is_not_repeated(harness):
    await upgrade(harness)
    handler, _ = await old_handler_and_other(harness)
    assert await upgrade(harness) == []
    assert (await shown(harness, handler))["source"] is None


async def test_null_latest_only_becomes_false(harness):
    endpoint = await harness.create()
    await harness.sql("update endpoints set latest_only = null")
    await run_backfill(harness, "fill_latest_only")
    assert (await shown(harness, endpoint))["latest_only"] is False


async def test_old_source_keeps_its_event_types(harness):
    source = await create_source(harness, "mail", provider="postmark", secret=f"relay:{SECRET}")
    await harness.sql("update sources set created_since_0_5 = false")
    await upgrade(harness)
    endpoint = await harness.create(source="mail", event_types=["postmark.unknown"])
    email = json.dumps({"MessageID": "1", "MessageStream": "inbound", "From": "a@example.com", "TextBody": "Hi"})
    path = urlsplit(source["ingest_url"]).path
    login = ("authorization", "Basic " + b64encode(f"relay:{SECRET}".encode()).decode())
    assert (await call(harness.app, "POST", path, headers=[JSON, login], body=email.encode())).status == 200
    assert len(await pending(harness, endpoint)) == 1
