"""Test the settings pages: keys, sources, schemas, tenants, the audit log and durability."""

from __future__ import annotations

import asyncio
import json
import re
from datetime import timedelta
from urllib.parse import urlencode

import pytest

from relay.console.notices import NOTICES
from relay.console.pages.settings.durability import durability_of
from relay.console.sessions import SESSION_SECONDS
from relay.domain.quorum import ServerSays, read_standbys
from relay.store.maintenance.health import DISPATCHER
from relay.store.replication.quorum import Horizon, Numbering, Sight
from tests.api.database import async_fixture
from tests.api.world import new_id
from tests.console.world import Browser, ConsoleWorld, Page
from tests.support.administration import Made

SETTINGS = "/console/settings"
KEYS, SOURCES, TENANTS = f"{SETTINGS}/keys", f"{SETTINGS}/sources", f"{SETTINGS}/tenants"
SCHEMAS, AUDIT = f"{SETTINGS}/schemas", f"{SETTINGS}/audit"
EVERY = (SETTINGS, KEYS, SOURCES, TENANTS, SCHEMAS, AUDIT)

HOSTILE = "<script>alert(1)</script>"

_SECRET = re.compile(r'id="secret"[^>]* value="([^"]+)"')


@async_fixture
async def operator(world: ConsoleWorld) -> Made:
    """An operator key, which is the first key created."""
    return await world.relay.credentials.key("operator", name="olga")


@async_fixture
async def admin(world: ConsoleWorld, operator: Made) -> Made:
    """An admin key in the same tenant, without the operator scope."""
    return await world.relay.credentials.key("admin", name="ada")


@async_fixture
async def reader(world: ConsoleWorld, operator: Made) -> Made:
    """A read-only key."""
    return await world.relay.credentials.key("read", name="rita")


async def signed_in(world: ConsoleWorld, key: Made) -> Browser:
    browser = world.browser()
    assert (await browser.sign_in(key.secret)).status == 303
    return browser


def secret_on(page: Page) -> str:
    found = _SECRET.search(page.markup)
    assert found, page.text
    return found[1].replace("&#43;", "+").replace("&#34;", '"')


async def ids_of(world: ConsoleWorld, table: str) -> list[str]:
    prefix = {"keys": "key", "sources": "src"}[table]
    rows = await world.relay.sql(f"select id from {table} order by id")  # noqa: S608 - the table name is a test constant
    return [f"{prefix}_{row['id'].hex}" for row in rows]


@pytest.mark.parametrize("path", EVERY)
async def test_each_page_leads_to_its_siblings(world: ConsoleWorld, admin: Made, path: str) -> None:
    page = await (await signed_in(world, admin)).get(path)
    assert page.status == 200
    assert all(f'href="{each}"' in page.markup for each in EVERY)


@pytest.mark.parametrize("path", [each for each in EVERY if each != AUDIT])
async def test_whoever_may_only_look_sees_each_page_and_no_form_on_it(
    world: ConsoleWorld, reader: Made, path: str
) -> None:
    page = await (await signed_in(world, reader)).get(path)
    assert page.status == 200
    content = page.markup.partition("<main")[2]
    assert '<form method="post"' not in content


async def test_the_audit_is_for_whoever_may_change_something(world: ConsoleWorld, reader: Made) -> None:
    page = await (await signed_in(world, reader)).get(AUDIT)
    assert (page.status, "admin" in page.alert) == (403, True)


@pytest.mark.parametrize(
    ("path", "fields"),
    [
        (KEYS, {"name": "x", "scopes": "read"}),
        (SOURCES, {"name": "x", "auth": "bearer"}),
        (SCHEMAS, {"type": "a.b", "version": "v1", "schema": "{}"}),
        (TENANTS, {"name": "x"}),
        (f"{TENANTS}/look", {"tenant": "acct_default"}),
    ],
)
async def test_whoever_may_only_look_changes_nothing(
    world: ConsoleWorld, reader: Made, path: str, fields: dict[str, str]
) -> None:
    page = await (await signed_in(world, reader)).post(path, fields)
    assert page.status == 403


# Keys


async def test_a_key_that_is_made_here_works_and_is_shown_once(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    made = await browser.post(KEYS, {"name": "new", "scopes": "read"})
    assert (await world.browser().sign_in(secret_on(made))).status == 303
    assert secret_on(made) not in (await browser.get(KEYS)).markup


async def test_the_first_key_ends_letting_everybody_in_and_says_so(browser: Browser) -> None:
    assert (await browser.get(KEYS)).is_empty
    made = await browser.post(KEYS, {"name": "first", "scopes": "admin"})
    assert "RELAY_API_KEY" in made.text
    assert (await browser.get(KEYS)).status == 303
    assert (await browser.sign_in(secret_on(made))).status == 303


@pytest.mark.parametrize(
    ("fields", "said"),
    [
        ({"scopes": "read"}, 'id="key-name-error"'),
        ({"name": "x"}, 'id="key-scopes-error"'),
        ({"name": "ada", "scopes": "read"}, 'id="key-name-error"'),
        ({"name": "x", "scopes": "read", "source": "nobody"}, 'id="key-source-error"'),
    ],
)
async def test_what_is_wrong_with_a_key_is_said_beside_its_field_and_what_was_typed_stays(
    world: ConsoleWorld, admin: Made, fields: dict[str, str], said: str
) -> None:
    browser = await signed_in(world, admin)
    await browser.get(KEYS)
    page = await browser.post(KEYS, fields)
    assert page.status == 422
    assert 'class="field-error"' in page.markup
    assert said in page.markup
    assert not fields.get("name") or f'value="{fields["name"]}"' in page.markup


async def test_nobody_makes_a_key_that_may_more_than_he(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    assert 'value="operator"' not in (await browser.get(KEYS)).markup
    assert (await browser.post(KEYS, {"name": "x", "scopes": "operator"})).status == 403


async def test_a_key_is_revoked(world: ConsoleWorld, admin: Made, reader: Made) -> None:
    browser = await signed_in(world, admin)
    page = await browser.post(f"{KEYS}/key_{reader.id.hex}/revoke")
    assert page.location == f"{KEYS}?said=key_revoked"
    assert (await world.browser().sign_in(reader.secret)).status == 401


async def test_revoking_the_key_one_is_signed_in_with_is_said_and_signs_out(
    world: ConsoleWorld, operator: Made, admin: Made
) -> None:
    browser = await signed_in(world, admin)
    assert (await browser.get(KEYS)).values("data-own-key") == ["ada"]
    page = await browser.post(f"{KEYS}/key_{admin.id.hex}/revoke")
    assert (await browser.get(page.location)).status == 303


async def test_the_last_key_that_makes_keys_stays(world: ConsoleWorld, operator: Made) -> None:
    page = await (await signed_in(world, operator)).post(f"{KEYS}/key_{operator.id.hex}/revoke")
    assert page.status == 409
    assert await world.relay.count("keys where revoked_at is null") == 1


async def test_a_key_of_another_tenant_is_not_there(world: ConsoleWorld, admin: Made) -> None:
    other = await world.relay.credentials.tenant("acct_other")
    key = await world.relay.credentials.key("admin", tenant=other, name="theirs")
    browser = await signed_in(world, admin)
    assert "theirs" not in (await browser.get(KEYS)).text
    assert (await browser.post(f"{KEYS}/key_{key.id.hex}/revoke")).status == 404


# Sources


async def test_a_source_is_made_changed_rotated_and_removed(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    first = secret_on(await browser.post(SOURCES, {"name": "billing", "auth": "hmac"}))
    (source,) = [each for each in await ids_of(world, "sources") if each != "src_" + "0" * 32][-1:]
    rotated = await browser.post(f"{SOURCES}/{source}/rotate")
    assert secret_on(rotated) != first
    assert len(rotated.values("datetime")) == 1
    changed = await browser.post(f"{SOURCES}/{source}/change", {"auth": "bearer"})
    assert secret_on(changed) not in {first, secret_on(rotated)}
    page = await browser.get(SOURCES)
    assert first not in page.markup
    assert "billing" in page.text
    removed = await browser.post(f"{SOURCES}/{source}/remove")
    assert removed.location == f"{SOURCES}?said=source_removed"
    assert "billing" not in (await browser.get(SOURCES)).text


async def test_a_rotation_that_is_sent_twice_is_one(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    await browser.post(SOURCES, {"name": "billing", "auth": "hmac"})
    source = (await ids_of(world, "sources"))[-1]
    pages = await asyncio.gather(*(browser.post(f"{SOURCES}/{source}/rotate", {"once": "a"}) for _ in range(4)))
    assert sorted(page.status for page in pages) == [200, 409, 409, 409]
    (row,) = await world.relay.sql("select count(*) from audit where action = 'source.rotate'")
    assert row["count"] == 1


async def test_a_rotation_that_is_sent_again_at_the_end_of_the_session_is_one(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    await browser.post(SOURCES, {"name": "billing", "auth": "hmac"})
    path = f"{SOURCES}/{(await ids_of(world, 'sources'))[-1]}/rotate"
    first = await browser.post(path, {"once": "a"})
    gone = timedelta(seconds=SESSION_SECONDS - 600)
    await world.relay.sql("update signed_requests set expires_at = expires_at - $1::interval", gone)
    await world.relay.sql("update console_sessions set expires_at = expires_at - $1::interval", gone)
    assert (first.status, (await browser.post(path, {"once": "a"})).status) == (200, 409)


async def test_what_is_wrong_with_a_change_is_said_beside_its_own_source(world: ConsoleWorld, operator: Made) -> None:
    browser = await signed_in(world, operator)
    await browser.post(SOURCES, {"name": "billing", "auth": "hmac"})
    source = (await ids_of(world, "sources"))[-1]
    page = await browser.post(f"{SOURCES}/{source}/change", {"auth": "mtls"})
    assert page.status == 422
    assert "mtls" in page.alert
    assert '<details class="confirm" open>' in page.markup


async def test_a_source_with_a_certificate_alone_has_no_secret_to_show(world: ConsoleWorld, operator: Made) -> None:
    browser = await signed_in(world, operator)
    fields = {"name": "edge", "auth": "mtls", "certificate_subject": "edge.example.com"}
    page = await browser.post(SOURCES, fields)
    assert page.location == f"{SOURCES}?said=source_made"
    assert "edge.example.com" in (await browser.get(SOURCES)).text


# Schemas


async def test_a_schema_is_put_and_shown_as_its_own_text(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    text = json.dumps({"type": "object", "description": HOSTILE}, indent=2)
    page = await browser.post(SCHEMAS, {"type": "invoice/eu.paid", "version": "v1", "schema": text})
    assert page.location == f"{SCHEMAS}?said=schema_put"
    shown = await browser.get(f"{SCHEMAS}/invoice/eu.paid/v1")
    assert HOSTILE not in shown.markup
    assert HOSTILE in shown.text
    assert f"{SCHEMAS}/invoice/eu.paid/v1" in (await browser.get(SCHEMAS)).markup


@pytest.mark.parametrize(
    ("fields", "said"),
    [
        ({"type": "", "version": "v1", "schema": "{}"}, "invoice.paid"),
        ({"type": "a.b", "version": "3", "schema": "{}"}, "v3"),
        ({"type": "a.b", "version": "v1", "schema": "{"}, "JSON"),
        ({"type": "a.b", "version": "v1", "schema": '{"type": 7}'}, "/type"),
        ({"type": "a..b", "version": "v1", "schema": "{}"}, ""),
    ],
)
async def test_a_schema_that_is_none_is_refused_and_stays_in_the_form(
    world: ConsoleWorld, admin: Made, fields: dict[str, str], said: str
) -> None:
    page = await (await signed_in(world, admin)).post(SCHEMAS, fields)
    assert page.status == 422
    (error,) = page.texts('role="alert"') + page.texts('class="field-error"')
    assert error
    assert said in error
    assert fields["schema"] in page.text


async def test_a_version_never_changes(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    await browser.post(SCHEMAS, {"type": "a.b", "version": "v1", "schema": "{}"})
    page = await browser.post(SCHEMAS, {"type": "a.b", "version": "v1", "schema": "true"})
    assert page.status == 422
    assert page.alert
    assert (await browser.get(f"{SCHEMAS}/a.b/v1")).texts('tabindex="0"') == ["{}"]


async def test_a_schema_that_is_not_there_is_a_page_that_says_so(world: ConsoleWorld, admin: Made) -> None:
    assert (await (await signed_in(world, admin)).get(f"{SCHEMAS}/a.b/v9")).status == 404


# Tenants


async def test_an_operator_looks_at_another_tenant_and_back(world: ConsoleWorld, operator: Made) -> None:
    browser = await signed_in(world, operator)
    await browser.post(TENANTS, {"id": "acct_acme", "name": "Acme"})
    assert "acct_acme" in (await browser.get(TENANTS)).text
    assert (await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})).location == "/console/?said=moved"
    assert "acct_acme" in (await browser.get("/console/")).texts("notice elsewhere")[0]
    await browser.post(f"{TENANTS}/look", {"tenant": ""})
    assert (await browser.get("/console/")).texts("notice elsewhere") == []


async def test_what_one_session_looks_at_is_no_other_ones_matter(world: ConsoleWorld, operator: Made) -> None:
    one, other = await signed_in(world, operator), await signed_in(world, operator)
    await world.relay.credentials.tenant("acct_acme")
    await one.post(f"{TENANTS}/look", {"tenant": "acct_acme"})
    assert "acct_acme" not in (await other.get("/console/")).text


async def test_what_is_made_while_looking_at_a_tenant_is_its(world: ConsoleWorld, operator: Made) -> None:
    browser = await signed_in(world, operator)
    await world.relay.credentials.tenant("acct_acme")
    await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})
    await browser.get(KEYS)
    await browser.post(KEYS, {"name": "theirs", "scopes": "admin"})
    (row,) = await world.relay.sql("select tenant from keys where name = 'theirs'")
    assert row["tenant"] == "acct_acme"


async def test_a_form_of_one_tenant_does_nothing_in_another(world: ConsoleWorld, operator: Made) -> None:
    browser = await signed_in(world, operator)
    await world.relay.credentials.tenant("acct_acme")
    before = browser.csrf
    await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})
    page = await browser.post(KEYS, {"name": "misplaced", "scopes": "read"}, csrf=before)
    assert page.status == 403
    assert await world.relay.sql("select from keys where name = 'misplaced'") == []


async def test_a_page_of_before_the_move_signs_out_all_the_same(world: ConsoleWorld, operator: Made) -> None:
    browser = await signed_in(world, operator)
    await world.relay.credentials.tenant("acct_acme")
    before = browser.csrf
    await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})
    assert (await browser.post("/console/sign-out", csrf="0" * 32 + before[32:])).status == 403
    assert (await browser.post("/console/sign-out", csrf=before)).status == 303
    assert await world.relay.count("console_sessions") == 0


async def test_whoever_removes_the_tenant_that_he_looks_at_is_in_his_own_again(
    world: ConsoleWorld, operator: Made
) -> None:
    browser = await signed_in(world, operator)
    await world.relay.credentials.tenant("acct_acme")
    await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})
    await browser.get(TENANTS)
    removed = await browser.post(f"{TENANTS}/acct_acme/remove")
    assert (await browser.get(removed.location)).texts('role="status"') == [NOTICES["tenant_removed"]]


async def test_a_live_part_of_one_tenant_does_not_go_on_with_another(world: ConsoleWorld, operator: Made) -> None:
    browser = await signed_in(world, operator)
    await world.relay.credentials.tenant("acct_acme")
    await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})
    browser.headers = [("Accept", "text/event-stream")]
    page = await browser.get("/console/overview/live?tenant=acct_default")
    assert page.markup == "event: over\ndata: \n\n"
    browser.headers = [("HX-Request", "true")]
    page = await browser.get("/console/tail?type=a.b&tenant=acct_default")
    assert page.reply.headers["hx-redirect"] == "/console/tail?type=a.b"
    browser.headers = []
    page = await browser.get("/console/tail?type=a.b&tenant=acct_default")
    assert (page.status, page.location) == (303, "/console/tail?type=a.b")


@pytest.mark.parametrize("tenant", ["acct_nobody", HOSTILE])
async def test_nobody_looks_at_a_tenant_that_is_not_there(world: ConsoleWorld, operator: Made, tenant: str) -> None:
    browser = await signed_in(world, operator)
    assert (await browser.post(f"{TENANTS}/look", {"tenant": tenant})).status == 403
    assert (await browser.get("/console/")).status == 200


async def test_whoever_is_no_operator_looks_at_no_other_tenant(world: ConsoleWorld, admin: Made) -> None:
    await world.relay.credentials.tenant("acct_acme")
    browser = await signed_in(world, admin)
    assert "acct_acme" not in (await browser.get(TENANTS)).text
    assert (await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})).status == 403


async def test_a_session_that_looks_at_a_tenant_that_went_is_over(world: ConsoleWorld, operator: Made) -> None:
    browser = await signed_in(world, operator)
    await world.relay.credentials.tenant("acct_acme")
    await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})
    other = await signed_in(world, operator)
    assert (await other.post(f"{TENANTS}/acct_acme/remove")).location == f"{TENANTS}?said=tenant_removed"
    assert (await browser.get("/console/")).status == 303


async def test_without_keys_there_is_no_session_to_move(browser: Browser) -> None:
    await browser.get(TENANTS)
    page = await browser.post(f"{TENANTS}/look", {"tenant": "acct_default"})
    assert page.status == 401


async def test_a_tenant_is_made_strict_and_lenient_again(world: ConsoleWorld, operator: Made) -> None:
    browser = await signed_in(world, operator)
    for strict in ("yes", "no"):
        await browser.post(f"{TENANTS}/acct_default/change", {"strict": strict})
        assert (await browser.get(TENANTS)).values("data-strict") == [strict]


async def test_a_tenant_that_has_something_is_not_removed(world: ConsoleWorld, operator: Made) -> None:
    page = await (await signed_in(world, operator)).post(f"{TENANTS}/acct_default/remove")
    assert (page.status, bool(page.alert)) == (422, True)


# Audit log


async def test_the_audit_tells_who_changed_what_and_hides_what_may_be_secret(world: ConsoleWorld, admin: Made) -> None:
    browser = await signed_in(world, admin)
    await browser.post(KEYS, {"name": HOSTILE, "scopes": "read"})
    page = await browser.get(AUDIT)
    assert HOSTILE not in page.markup
    for shown in ("key:ada", "key.create", HOSTILE):
        assert shown in page.text


@pytest.mark.parametrize(
    ("fields", "count"),
    [
        ({"actor": "key:ada"}, 2),
        ({"actor": "key:nobody"}, 0),
        ({"action": "key.create"}, 1),
        ({"action": "schema.put"}, 1),
        ({"subject": "a.b/v1"}, 1),
        ({"since": "2999-01-01"}, 0),
        ({"until": "2000-01-01 10:00"}, 0),
    ],
)
async def test_the_audit_is_filtered(world: ConsoleWorld, admin: Made, fields: dict[str, str], count: int) -> None:
    browser = await signed_in(world, admin)
    await browser.post(KEYS, {"name": "x", "scopes": "read"})
    await browser.post(SCHEMAS, {"type": "a.b", "version": "v1", "schema": "{}"})
    page = await browser.get(f"{AUDIT}?{urlencode(fields | {'actor': fields.get('actor', 'key:ada')})}")
    assert page.markup.count("<time datetime") == count


@pytest.mark.parametrize("fields", [{"since": "yesterday"}, {"action": "eat"}])
async def test_a_filter_that_is_none_is_said_to_be_none(
    world: ConsoleWorld, admin: Made, fields: dict[str, str]
) -> None:
    page = await (await signed_in(world, admin)).get(f"{AUDIT}?{urlencode(fields)}")
    assert page.status == 400
    assert 'class="field-error"' in page.markup


# Durability


def sight(*, standby_names: str = "", standbys: int = 0, fsync: str = "on") -> Sight:
    said = ServerSays(standby_names=standby_names, levels=(), fsync=fsync, sees_standbys=True)
    return Sight(1, standbys, standbys, standbys, Horizon(Numbering(1, 1), 1), said, read_standbys(standby_names))


def test_what_one_machine_promises_is_said() -> None:
    durability = durability_of(sight(), 1)
    assert durability.shortcoming is None
    assert durability.guarantee != durability_of(sight(), 2).guarantee


def test_a_server_that_forgets_is_told_of() -> None:
    assert durability_of(sight(fsync="off"), 1).shortcoming is not None


def test_a_quorum_that_is_there_is_said() -> None:
    durability = durability_of(sight(standby_names="ANY 1 (r2, r3)", standbys=1), 2)
    assert ("2" in durability.guarantee, durability.shortcoming) == (True, None)


@pytest.mark.parametrize("seen", [sight(), sight(standby_names="ANY 1 (r2, r3)")])
def test_a_quorum_that_is_missing_is_told_of(seen: Sight) -> None:
    assert durability_of(seen, 2).shortcoming


async def test_the_page_tells_what_is_in_force_and_how_relay_is(browser: Browser) -> None:
    page = await browser.get(SETTINGS)
    assert page.values("data-durability") == ["1/1"]
    for shown in (durability_of(sight(), 1).guarantee, "database", "journal", "1.2.3"):
        assert shown in page.text


async def test_the_page_tells_which_dispatchers_have_reported_and_when(world: ConsoleWorld, browser: Browser) -> None:
    assert (await browser.get(SETTINGS)).is_empty
    there, silent = new_id(), new_id()
    for each in (there, silent):
        await world.relay.health.beat(each, DISPATCHER)
    await world.relay.sql("update heartbeats set reported_at = now() - interval '5 min' where process = $1", silent)
    page = await browser.get(SETTINGS)
    present = dict(zip(page.values("data-process"), page.values("data-present"), strict=True))
    assert present == {str(there): "yes", str(silent): "no"}
