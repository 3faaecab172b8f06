"""Test the settings pages: keys, sources, schemas, tenants, the audit log and durability."""

import asyncio
import json
import re
from datetime import timedelta
from urllib.parse import urlencode

import pytest

from relay.domain.auth.audit import AuditAction
from relay.domain.quorum import ReplicationSettings, parse_standby_names
from relay.extras.console.flash_messages import FLASH_MESSAGES
from relay.extras.console.pages.settings.audit import action_label
from relay.extras.console.pages.settings.durability import describe_commit, describe_durability
from relay.extras.console.sessions import SESSION_SECONDS
from relay.store.maintenance.health import DISPATCHER
from relay.store.replication.commit_settings import CommitSettings
from relay.store.replication.quorum import ReplicatedSnapshot, ReplicationStatus, XidEpoch
from tests.extras.console.harness import Browser, ConsoleHarness, Page
from tests.gateway.api.harness import new_id
from tests.support.credentials import IssuedCredential

SETTINGS = "/console/settings"
KEYS, SOURCES, TENANTS = f"{SETTINGS}/keys", f"{SETTINGS}/sources", f"{SETTINGS}/tenants"
SCHEMAS, AUDIT = f"{SETTINGS}/schemas", f"{SETTINGS}/audit"
ALL_PAGES = (SETTINGS, KEYS, SOURCES, TENANTS, SCHEMAS, AUDIT)

HOSTILE = "<script>alert(1)</script>"

_SECRET = re.compile(r'id="secret"[^>]* value="([^"]+)"')


@pytest.fixture
async def operator(harness: ConsoleHarness) -> IssuedCredential:
    """An operator key, which is the first key created."""
    return await harness.relay.credentials.key("operator", name="olga")


@pytest.fixture
async def admin(harness: ConsoleHarness, operator: IssuedCredential) -> IssuedCredential:
    """An admin key in the same tenant, without the operator scope."""
    return await harness.relay.credentials.key("admin", name="ada")


@pytest.fixture
async def reader(harness: ConsoleHarness, operator: IssuedCredential) -> IssuedCredential:
    """A read-only key."""
    return await harness.relay.credentials.key("read", name="rita")


async def signed_in(harness: ConsoleHarness, key: IssuedCredential) -> Browser:
    browser = harness.browser()
    assert (await browser.sign_in(key.secret)).status == 303
    return browser


def secret_on(page: Page) -> str:
    found = _SECRET.search(page.markup)
    assert found, page.text
    return found[1].replace("&#43;", "+").replace("&#34;", '"')


async def ids_of(harness: ConsoleHarness, table: str) -> list[str]:
    prefix = {"keys": "key", "sources": "src"}[table]
    rows = await harness.relay.sql(f"select id from {table} order by id")  # noqa: S608 - the table name is a test constant
    return [f"{prefix}_{row['id'].hex}" for row in rows]


@pytest.mark.parametrize("path", ALL_PAGES)
async def test_each_page_links_to_the_sidebars_settings_pages(
    harness: ConsoleHarness, admin: IssuedCredential, path: str
) -> None:
    page = await (await signed_in(harness, admin)).get(path)
    assert page.status == 200
    assert all(f'href="{each}"' in page.markup for each in (SETTINGS, KEYS, SOURCES, AUDIT))


@pytest.mark.parametrize("path", [each for each in ALL_PAGES if each != AUDIT])
async def test_read_key_sees_pages_without_forms(harness: ConsoleHarness, reader: IssuedCredential, path: str) -> None:
    page = await (await signed_in(harness, reader)).get(path)
    assert page.status == 200
    content = page.markup.partition("<main")[2]
    assert '<form method="post"' not in content


async def test_audit_log_requires_admin_scope(harness: ConsoleHarness, reader: IssuedCredential) -> None:
    page = await (await signed_in(harness, reader)).get(AUDIT)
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
async def test_read_key_cannot_submit_forms(
    harness: ConsoleHarness, reader: IssuedCredential, path: str, fields: dict[str, str]
) -> None:
    page = await (await signed_in(harness, reader)).post(path, fields)
    assert page.status == 403


# Keys


async def test_key_without_a_scope_is_rejected(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    before = await ids_of(harness, "keys")
    page = await (await signed_in(harness, admin)).post(KEYS, {"name": "x"})
    assert (page.status, "at least one scope" in page.text) == (422, True)
    assert await ids_of(harness, "keys") == before


async def test_created_key_works_and_is_shown_once(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    created = await browser.post(KEYS, {"name": "new", "scopes": "read"})
    assert (await harness.browser().sign_in(secret_on(created))).status == 303
    assert secret_on(created) not in (await browser.get(KEYS)).markup


async def test_consume_key_is_limited_to_its_endpoint(harness: ConsoleHarness, browser: Browser) -> None:
    await browser.get("/console/endpoints/new")
    await browser.post("/console/endpoints/new", {"name": "worker", "transport": "pull"})
    (endpoint,) = await harness.relay.pages("/v1/endpoints")
    admin = await harness.relay.credentials.key("admin", name="ada")
    browser = await signed_in(harness, admin)
    assert 'value="consume"' in (await browser.get(KEYS)).markup
    await browser.post(KEYS, {"name": "worker", "scopes": "consume", "endpoint": endpoint["id"]})
    (key,) = await harness.relay.sql("select endpoint_id from keys where name = 'worker'")
    assert f"ep_{key['endpoint_id'].hex}" == endpoint["id"]
    assert f'href="/console/endpoints/{endpoint["id"]}"' in (await browser.get(KEYS)).markup


async def test_first_key_ends_anonymous_access(browser: Browser) -> None:
    assert (await browser.get(KEYS)).is_empty
    created = await browser.post(KEYS, {"name": "first", "scopes": "admin"})
    assert "RELAY_API_KEY" in created.text
    assert (await browser.get(KEYS)).status == 303
    assert (await browser.sign_in(secret_on(created))).status == 303


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"scopes": "read"}, 'id="key-name-error"'),
        ({"name": "x"}, 'id="key-scopes-error"'),
        ({"name": "ada", "scopes": "read"}, 'id="key-name-error"'),
        ({"name": "x", "scopes": "read", "source": "unknown"}, 'id="key-source-error"'),
        ({"name": "x", "scopes": "consume", "endpoint": "ep_" + "0" * 32}, 'id="key-endpoint-error"'),
    ],
)
async def test_invalid_key_form_shows_field_error_and_keeps_input(
    harness: ConsoleHarness, admin: IssuedCredential, fields: dict[str, str], expected: str
) -> None:
    browser = await signed_in(harness, admin)
    await browser.get(KEYS)
    page = await browser.post(KEYS, fields)
    assert page.status == 422
    assert 'class="field-error"' in page.markup
    assert expected in page.markup
    assert not fields.get("name") or f'value="{fields["name"]}"' in page.markup


async def test_key_cannot_have_more_scopes_than_its_creator(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    assert 'value="operator"' not in (await browser.get(KEYS)).markup
    assert (await browser.post(KEYS, {"name": "x", "scopes": "operator"})).status == 403


async def test_a_key_is_revoked(harness: ConsoleHarness, admin: IssuedCredential, reader: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    page = await browser.post(f"{KEYS}/key_{reader.id.hex}/revoke")
    assert page.location == f"{KEYS}?said=key_revoked"
    assert (await harness.browser().sign_in(reader.secret)).status == 401


async def test_revoking_a_key_names_the_keys_that_it_created(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(KEYS, {"name": "left-behind", "scopes": "admin"})
    page = await browser.post(f"{KEYS}/key_{admin.id.hex}/revoke")
    assert (page.status, "left-behind" in page.text) == (200, True)
    assert (await harness.browser().sign_in(admin.secret)).status == 401


async def test_own_key_is_marked_and_revoking_it_signs_out(
    harness: ConsoleHarness, operator: IssuedCredential, admin: IssuedCredential
) -> None:
    browser = await signed_in(harness, admin)
    assert (await browser.get(KEYS)).values("data-own-key") == ["ada"]
    page = await browser.post(f"{KEYS}/key_{admin.id.hex}/revoke")
    assert (await browser.get(page.location)).status == 303


async def test_last_admin_key_cannot_be_revoked(harness: ConsoleHarness, operator: IssuedCredential) -> None:
    page = await (await signed_in(harness, operator)).post(f"{KEYS}/key_{operator.id.hex}/revoke")
    assert page.status == 409
    assert await harness.relay.count("keys where revoked_at is null") == 1


async def test_other_tenants_key_is_hidden(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    other = await harness.relay.credentials.tenant("acct_other")
    key = await harness.relay.credentials.key("admin", tenant=other, name="theirs")
    browser = await signed_in(harness, admin)
    assert "theirs" not in (await browser.get(KEYS)).text
    assert (await browser.post(f"{KEYS}/key_{key.id.hex}/revoke")).status == 404


# Sources


async def test_source_is_created_updated_rotated_and_removed(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    first = secret_on(await browser.post(SOURCES, {"name": "billing", "auth": "hmac"}))
    (source,) = [each for each in await ids_of(harness, "sources") if each != "src_" + "0" * 32][-1:]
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


async def test_resubmitted_rotation_rotates_once(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(SOURCES, {"name": "billing", "auth": "hmac"})
    source = (await ids_of(harness, "sources"))[-1]
    pages = await asyncio.gather(*(browser.post(f"{SOURCES}/{source}/rotate", {"once": "a"}) for _ in range(4)))
    assert sorted(page.status for page in pages) == [200, 409, 409, 409]
    (row,) = await harness.relay.sql("select count(*) from audit where action = 'source.rotate'")
    assert row["count"] == 1


async def test_two_open_pages_rotate_a_source_once(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(SOURCES, {"name": "billing", "auth": "bearer"})
    path = f"{SOURCES}/{(await ids_of(harness, 'sources'))[-1]}"
    seen = (await browser.get(path)).seen
    pages = await asyncio.gather(*(browser.post(f"{path}/rotate", {"once": tab, "seen": seen}) for tab in "ab"))
    assert sorted(page.status for page in pages) == [200, 412]
    assert (await browser.post(f"{path}/change", {"auth": "hmac", "seen": seen})).status == 412
    assert (await browser.post(f"{path}/rotate", {"seen": (await browser.get(path)).seen})).status == 200
    (row,) = await harness.relay.sql("select count(*) from audit where action = 'source.rotate'")
    assert row["count"] == 2


async def test_rotation_resubmitted_late_in_session_is_rejected(
    harness: ConsoleHarness, admin: IssuedCredential
) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(SOURCES, {"name": "billing", "auth": "hmac"})
    path = f"{SOURCES}/{(await ids_of(harness, 'sources'))[-1]}/rotate"
    first = await browser.post(path, {"once": "a"})
    elapsed = timedelta(seconds=SESSION_SECONDS - 600)
    await harness.relay.sql("update signed_requests set expires_at = expires_at - $1::interval", elapsed)
    await harness.relay.sql("update console_sessions set expires_at = expires_at - $1::interval", elapsed)
    assert (first.status, (await browser.post(path, {"once": "a"})).status) == (200, 409)


async def test_invalid_source_update_shows_error_in_its_form(
    harness: ConsoleHarness, operator: IssuedCredential
) -> None:
    browser = await signed_in(harness, operator)
    await browser.post(SOURCES, {"name": "billing", "auth": "hmac"})
    source = (await ids_of(harness, "sources"))[-1]
    page = await browser.post(f"{SOURCES}/{source}/change", {"auth": "mtls"})
    assert page.status == 422
    assert "mtls" in page.alert
    assert '<details class="section" open>' in page.markup


async def test_source_type_from_is_set_and_removed(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(SOURCES, {"name": "shop", "auth": "bearer", "type_from": "header:X-Topic"})
    path = f"{SOURCES}/{(await ids_of(harness, 'sources'))[-1]}"
    assert "header:X-Topic" in (await browser.get(path)).text
    change = f"{path}/change"
    assert (await browser.post(change, {"auth": "bearer", "type_from": "topic"})).status == 422
    await browser.post(change, {"auth": "bearer", "type_from": ""})
    assert "header:X-Topic" not in (await browser.get(path)).markup


async def test_source_types_and_interval_are_set_and_removed(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    fields = {"name": "shop", "auth": "bearer", "event_types": "order.*, cart.left", "expect_every_seconds": "6h"}
    invalid = (("event_types", "a*b"), ("event_types", ","), ("expect_every_seconds", "6"))
    for name, text in invalid:
        page = await browser.post(SOURCES, fields | {name: text})
        assert f"{name}-error" in page.values("id")
        assert text in page.values("value")
    await browser.post(SOURCES, fields)
    path = f"{SOURCES}/{(await ids_of(harness, 'sources'))[-1]}"
    page, stored = await browser.get(path), "select event_types, expect_every_seconds from sources where name = 'shop'"
    assert "order.*" in page.texts('data-fact="event-types"')[0]
    form = page.form("event_types") | {"auth": "bearer"}
    for name, text in invalid:
        assert f"{name}-error" in (await browser.post(f"{path}/change", form | {name: text})).values("id")
    await browser.post(f"{path}/change", form | {"type_from": "body:kind"})
    assert tuple((await harness.relay.sql(stored))[0]) == (["order.*", "cart.left"], 21_600)
    form = (await browser.get(path)).form("event_types") | {"auth": "bearer"}
    await browser.post(f"{path}/change", form | {"event_types": "", "expect_every_seconds": ""})
    assert tuple((await harness.relay.sql(stored))[0]) == (None, None)


async def test_mtls_only_source_has_no_secret(harness: ConsoleHarness, operator: IssuedCredential) -> None:
    browser = await signed_in(harness, operator)
    fields = {"name": "edge", "auth": "mtls", "certificate_subject": "edge.example.com"}
    page = await browser.post(SOURCES, fields)
    assert page.location == f"{SOURCES}?said=source_made"
    assert "edge.example.com" in (await browser.get(f"{SOURCES}/{(await ids_of(harness, 'sources'))[-1]}")).text


# Schemas


async def test_registered_schema_is_shown_escaped(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    text = json.dumps({"type": "object", "description": HOSTILE}, indent=2)
    page = await browser.post(SCHEMAS, {"type": "invoice/eu.paid", "version": "v1", "schema": text})
    assert page.location == f"{SCHEMAS}?said=schema_put"
    displayed = await browser.get(f"{SCHEMAS}/invoice/eu.paid/v1")
    assert HOSTILE not in displayed.markup
    assert HOSTILE in displayed.text
    assert f"{SCHEMAS}/invoice/eu.paid/v1" in (await browser.get(SCHEMAS)).markup


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"type": "", "version": "v1", "schema": "{}"}, "invoice.paid"),
        ({"type": "a.b", "version": "3", "schema": "{}"}, "v3"),
        ({"type": "a.b", "version": "v1", "schema": "{"}, "JSON"),
        ({"type": "a.b", "version": "v1", "schema": '{"type": 7}'}, "/type"),
        ({"type": "a;b", "version": "v1", "schema": "{}"}, ""),
    ],
)
async def test_invalid_schema_is_rejected_and_kept_in_form(
    harness: ConsoleHarness, admin: IssuedCredential, fields: dict[str, str], expected: str
) -> None:
    page = await (await signed_in(harness, admin)).post(SCHEMAS, fields)
    assert page.status == 422
    (error,) = page.texts('role="alert"') + page.texts('class="field-error"')
    assert error
    assert expected in error
    assert fields["schema"] in page.text


async def test_form_rejects_a_schema_for_test_events(harness, admin):
    browser = await signed_in(harness, admin)
    page = await browser.post(SCHEMAS, {"type": "relay.test", "version": "v1", "schema": "{}"})
    assert page.status == 422
    assert (await browser.get(f"{SCHEMAS}/relay.test/v1")).status == 404


async def test_schema_version_is_immutable(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(SCHEMAS, {"type": "a.b", "version": "v1", "schema": "{}"})
    page = await browser.post(SCHEMAS, {"type": "a.b", "version": "v1", "schema": "true"})
    assert page.status == 422
    assert page.alert
    assert (await browser.get(f"{SCHEMAS}/a.b/v1")).texts('tabindex="0"') == ["{}"]


async def test_schema_is_indented(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(SCHEMAS, {"type": "a.b", "version": "v1", "schema": '{"type":"object"}'})
    assert "{\n  " in (await browser.get(f"{SCHEMAS}/a.b/v1")).markup


async def test_unknown_schema_returns_404(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    assert (await (await signed_in(harness, admin)).get(f"{SCHEMAS}/a.b/v9")).status == 404


# Tenants


async def test_operator_switches_tenant_and_back(harness: ConsoleHarness, operator: IssuedCredential) -> None:
    browser = await signed_in(harness, operator)
    await browser.post(TENANTS, {"id": "acct_acme", "name": "Acme"})
    assert "acct_acme" in (await browser.get(TENANTS)).text
    there = await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})
    banner = (await browser.get(there.location)).texts("notice elsewhere")[0]
    assert all(each in banner for each in ("Acme", "acct_acme"))
    back = await browser.post(f"{TENANTS}/look?tenant=acct_acme", {"tenant": ""})
    assert (await browser.get(back.location)).texts("notice elsewhere") == []


async def test_removing_selected_tenant_returns_to_own_tenant(
    harness: ConsoleHarness, operator: IssuedCredential
) -> None:
    browser = await signed_in(harness, operator)
    await harness.relay.credentials.tenant("acct_acme")
    await browser.get(f"{TENANTS}?tenant=acct_acme")
    removed = await browser.post(f"{TENANTS}/acct_acme/remove?tenant=acct_acme")
    assert (await browser.get(removed.location)).texts('role="status"') == [FLASH_MESSAGES["tenant_removed"]]


@pytest.mark.parametrize("tenant", ["acct_missing", HOSTILE])
async def test_cannot_switch_to_unknown_tenant(
    harness: ConsoleHarness, operator: IssuedCredential, tenant: str
) -> None:
    browser = await signed_in(harness, operator)
    assert (await browser.post(f"{TENANTS}/look", {"tenant": tenant})).status == 404
    assert (await browser.get("/console/")).status == 200


async def test_only_operators_can_switch_tenant(harness: ConsoleHarness, admin: IssuedCredential) -> None:
    await harness.relay.credentials.tenant("acct_acme")
    browser = await signed_in(harness, admin)
    assert "acct_acme" not in (await browser.get(TENANTS)).text
    assert (await browser.post(f"{TENANTS}/look", {"tenant": "acct_acme"})).status == 403


async def test_tenant_strict_mode_can_be_toggled(harness: ConsoleHarness, operator: IssuedCredential) -> None:
    browser = await signed_in(harness, operator)
    for strict in ("yes", "no"):
        await browser.post(f"{TENANTS}/acct_default/change", {"strict": strict})
        assert (await browser.get(TENANTS)).values("data-strict") == [strict]


async def test_nonempty_tenant_cannot_be_removed(harness: ConsoleHarness, operator: IssuedCredential) -> None:
    page = await (await signed_in(harness, operator)).post(f"{TENANTS}/acct_default/remove")
    assert (page.status, bool(page.alert)) == (422, True)


# Audit log


async def test_audit_log_replaces_a_generated_name(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="example.com-9ca10f", description="Billing")
    assert "Billing" in (await browser.get(AUDIT)).texts('class="summary"')


async def test_audit_log_shows_a_subject_that_starts_like_an_endpoint_id(
    harness: ConsoleHarness, admin: IssuedCredential
) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(SCHEMAS, {"type": "ep_created", "version": "v1", "schema": "{}"})
    page = await browser.get(AUDIT)
    assert (page.status, "ep_created" in page.text) == (200, True)


def test_every_audit_action_has_its_own_plain_label() -> None:
    assert len({action_label(each) for each in AuditAction} - set(AuditAction)) == len(AuditAction)


async def test_audit_log_shows_actor_action_and_escaped_subject(
    harness: ConsoleHarness, admin: IssuedCredential
) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(KEYS, {"name": HOSTILE, "scopes": "read"})
    page = await browser.get(AUDIT)
    assert HOSTILE not in page.markup
    for displayed in ("key:ada", action_label("key.create"), HOSTILE):
        assert displayed in page.text


@pytest.mark.parametrize(
    ("fields", "count"),
    [
        ({"actor": "key:ada"}, 2),
        ({"actor": "key:unknown"}, 0),
        ({"action": "key.create"}, 1),
        ({"action": "schema.put"}, 1),
        ({"subject": "a.b/v1"}, 1),
        ({"since": "2999-01-01"}, 0),
        ({"until": "2000-01-01 10:00"}, 0),
    ],
)
async def test_the_audit_is_filtered(
    harness: ConsoleHarness, admin: IssuedCredential, fields: dict[str, str], count: int
) -> None:
    browser = await signed_in(harness, admin)
    await browser.post(KEYS, {"name": "x", "scopes": "read"})
    await browser.post(SCHEMAS, {"type": "a.b", "version": "v1", "schema": "{}"})
    page = await browser.get(f"{AUDIT}?{urlencode(fields | {'actor': fields.get('actor', 'key:ada')})}")
    assert page.markup.count("<time datetime") == count


@pytest.mark.parametrize("fields", [{"since": "yesterday"}, {"action": "eat"}])
async def test_invalid_audit_filter_shows_field_error(
    harness: ConsoleHarness, admin: IssuedCredential, fields: dict[str, str]
) -> None:
    page = await (await signed_in(harness, admin)).get(f"{AUDIT}?{urlencode(fields)}")
    assert page.status == 400
    assert 'class="field-error"' in page.markup


# Durability


def replication_status(*, standby_names: str = "", standbys: int = 0, fsync: str = "on") -> ReplicationStatus:
    server = ReplicationSettings(standby_names=standby_names, levels=(), fsync=fsync, sees_standbys=True)
    return ReplicationStatus(
        1,
        standbys,
        standbys,
        standbys,
        ReplicatedSnapshot(XidEpoch(1, 1), 1),
        server,
        parse_standby_names(standby_names),
    )


def test_single_server_guarantee_is_described() -> None:
    durability = describe_commit(CommitSettings(True, "", "on", None))
    assert durability.shortcoming is None
    assert durability.guarantee != describe_durability(replication_status(), 2).guarantee


def test_fsync_off_is_reported() -> None:
    assert describe_commit(CommitSettings(False, "", "on", None)).shortcoming is not None


def test_available_quorum_is_described() -> None:
    durability = describe_durability(replication_status(standby_names="ANY 1 (r2, r3)", standbys=1), 2)
    assert ("2" in durability.guarantee, durability.shortcoming) == (True, None)


@pytest.mark.parametrize("status", [replication_status(), replication_status(standby_names="ANY 1 (r2, r3)")])
def test_missing_quorum_is_reported(status: ReplicationStatus) -> None:
    assert describe_durability(status, 2).shortcoming


async def test_page_shows_durability_health_and_version(browser: Browser) -> None:
    page = await browser.get(SETTINGS)
    assert page.values("data-durability") == ["1/1"]
    assert {"database", "journal"} <= set(page.values("data-check"))
    for displayed in (describe_commit(CommitSettings(True, "", "on", None)).guarantee, "1.2.3"):
        assert displayed in page.text


async def test_page_shows_which_dispatchers_are_alive(harness: ConsoleHarness, browser: Browser) -> None:
    assert (await browser.get(SETTINGS)).is_empty
    alive, silent = new_id(), new_id()
    for each in (alive, silent):
        await harness.relay.health.record_heartbeat(each, DISPATCHER)
    await harness.relay.sql("update heartbeats set reported_at = now() - interval '5 min' where process = $1", silent)
    page = await browser.get(SETTINGS)
    present = dict(zip(page.values("data-process"), page.values("data-present"), strict=True))
    assert present == {str(alive): "yes", str(silent): "no"}
