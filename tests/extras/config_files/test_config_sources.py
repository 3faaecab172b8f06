"""Tests for the `sources` section of a configuration, and for sources that are created with their endpoint."""

import asyncio

import pytest

from relay.domain.endpoints.routing_warnings import MAX_CHECKED
from relay.domain.vendors.providers import PROVIDERS
from relay.services.sources.models import SourceNew
from tests.extras.config_files.applying import URL, apply, export, wait_until_blocked
from tests.extras.config_files.sources import create_all, listed, signing_secret
from tests.services.sources.management import SOURCES, authenticate, create_source, error_summary, patch
from tests.services.sources.vendor_sources import rotate, secrets
from tests.store import bulk

HMAC = {"header": "X-Mac", "prefix": "v1="}
ENTRIES = {
    "stripe": {"provider": "stripe", "secret": "whsec_hunter", "type_prefix": "eu", "max_payload_bytes": 9},
    "waiting": {"provider": "github", "keep_rejected": False, "expect_every_seconds": 60},
    "custom": {"provider": "hmac", "secret": "hunter", "hmac": HMAC, "forward_headers": ["X-Shop"]},
    "token": {"provider": "token"},
    "signed": {"auth": ["hmac", "bearer"], "type_from": "header:X-Type"},
    "certified": {"auth": ["mtls"], "certificate_subject": "billing.example.com"},
}


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    return harness


async def test_sources_are_created_and_exported_without_drift(harness):
    changes = await create_all(harness, {"sources": ENTRIES})
    sources, exported = await listed(harness), await export(harness)
    for change in changes:
        urls = [each["new"].strip('"') for each in change["fields"] if each["field"] == "ingest_url"]
        source = sources[change["path"][1]]
        assert (urls or [None]) == ["***" if source["provider"] == "token" else source["ingest_url"]]
    assert sources["token"]["ingest_url"].rpartition("/")[2] not in str(changes)
    assert "hunter" not in str(exported)
    assert "/in/" not in str(exported)
    fields = {name for each in exported["sources"].values() for name in each}
    assert SourceNew.model_fields.keys() - fields == {"name", "tenant", "forward_to"}
    assert await apply(harness, {"sources": ENTRIES}) == await apply(harness, exported, prune=True) == []

    copies = {f"{name}-2": each for name, each in exported["sources"].items() if name != "certified"}
    await create_all(harness, {"sources": copies})
    assert (await export(harness))["sources"].items() >= copies.items()


async def test_changes_keep_the_url_and_rotate_the_secret(harness):
    source = await create_source(harness, "a", **ENTRIES["stripe"])
    await create_source(harness, "b", **ENTRIES["certified"])
    entries = {"a": {"secret": "whsec_hunter2", "type_prefix": None}, "b": {"auth": ["hmac"]}}
    assert await apply(harness, {"sources": entries}) == ["change sources a"] * 2 + ["change sources b"]
    assert await apply(harness, {"sources": entries}) == []
    changed = (await listed(harness))["a"]
    assert [changed[name] for name in ("ingest_url", "type_prefix", "max_payload_bytes")] == [
        source["ingest_url"],
        "stripe",
        9,
    ]
    assert await secrets(harness, source) == ["whsec_hunter2", "whsec_hunter"]


@pytest.mark.parametrize(("auth", "count"), [(["bearer"], 0), (["bearer", "hmac"], 1)])
async def test_generated_secret_is_a_warning_only_if_the_producer_needs_it(harness, auth, count):
    await create_all(harness, {"endpoints": {"app": {"url": URL}}})
    assert len(await warnings_of(harness, {"sources": {"a": {"auth": auth}}})) == count


async def test_null_keep_rejected_means_true(harness):
    await create_source(harness, "a", provider="github", keep_rejected=False)
    config = {"sources": {"a": {"keep_rejected": None}}}
    assert [await apply(harness, config) for _ in range(2)] == [["change sources a"], []]


async def test_expect_every_is_changed_kept_and_cleared(harness):
    await create_source(harness, "a", provider="github")
    for entry, expected in [
        ({"expect_every_seconds": 9}, 9),
        ({"id_from": "body:a", "expect_every_seconds": 9}, 9),
        ({"expect_every_seconds": None}, None),
    ]:
        assert [await apply(harness, {"sources": {"a": entry}}) for _ in range(2)] == [["change sources a"], []]
        assert (await export(harness))["sources"]["a"]["expect_every_seconds"] == expected


async def test_only_a_sources_section_prunes_sources(harness):
    await create_source(harness, "a", provider="token")
    assert await apply(harness, {"settings": {}, "schemas": {}, "endpoints": {}}, prune=True) == []
    assert await apply(harness, {"sources": {}}) == []
    assert await apply(harness, {"sources": {}}, prune=True) == ["remove sources a"]


async def test_invalid_entries_change_nothing(harness):
    await create_source(harness, "old", provider="stripe")
    await create_source(harness, "own", auth=["hmac"])
    entries = {
        "fine": {"provider": "github"},
        "old": {"provider": "github"},
        "own": {"secret": "hunter"},
        "a": {"provider": "stripe", "secret": "hunter"},
        "b": {"provider": "stripe", "tenant": "acct_other"},
        "c": {},
    }
    pointers = ("old/provider", "own/secret", "a/secret", "b/tenant", "c/auth")
    assert await apply(harness, {"sources": entries}) == [f"/config/sources/{each}" for each in pointers]


async def test_source_that_fails_while_writing_undoes_the_other_changes(harness):
    await create_source(harness, "old", provider="stripe", secret="whsec_one")
    before, audited = await export(harness), await harness.count("audit")
    entries = {"old": {"secret": "whsec_two"}, "fine": ENTRIES["certified"], "same-subject": ENTRIES["certified"]}
    config = {"settings": {"strict_schemas": True}, "endpoints": {"a": {"url": URL}}, "sources": entries}
    assert (await harness.send("POST", "/v1/config/apply", {"config": config})).status == 422
    assert (await export(harness), await harness.count("audit")) == (before, audited)
    assert await secrets(harness, (await listed(harness))["old"]) == ["whsec_one"]
    del entries["same-subject"]
    assert len(await create_all(harness, config)) == 4


async def test_secret_must_fit_the_key_encoding_and_can_change_with_it(harness):
    source = await create_source(harness, "a", **ENTRIES["custom"])
    unfit = ENTRIES["custom"] | {"hmac": HMAC | {"key_encoding": "hex"}}
    pointers = await apply(harness, {"sources": {"a": unfit, "b": unfit}})
    assert pointers == ["/config/sources/a/secret", "/config/sources/b/secret"]
    config = {"sources": {"a": unfit | {"secret": "c0ffee"}}}
    assert [await apply(harness, config) for _ in range(2)] == [["change sources a"], []]
    assert await secrets(harness, source) == ["c0ffee"]


async def test_new_secret_does_not_deadlock_with_an_edit_of_the_forwarding_endpoint(harness):
    await create_source(harness, "a", provider="github", secret="one", forward_to=URL)
    async with asyncio.timeout(30), harness.database.transaction() as edit:
        await edit.execute("select from endpoints for no key update")
        applying = asyncio.create_task(create_all(harness, {"sources": {"a": {"secret": "two"}}}))
        await wait_until_blocked(applying, edit)
        await edit.execute("select from versions for no key update nowait")
    await applying
    assert await signing_secret(harness, "a") == "two"


async def test_forwarding_endpoint_follows_the_vendors_secret(harness):
    source = await create_source(harness, "a", provider="github", forward_to=URL)
    await create_source(harness, "b", provider="github", secret="other", forward_to=URL)
    assert (source["endpoint"]["signature"], source["endpoint"]["secret"]) == ("github", None)
    await patch(harness, source, secret="short")
    assert await signing_secret(harness, "a") == "short"
    await rotate(harness, source, secret="next")
    assert [await signing_secret(harness, name) for name in "ab"] == ["next", "other"]
    assert await apply(harness, await export(harness), prune=True) == []


async def test_customers_forwarding_endpoint_has_the_retries_for_vendors(harness, organization):
    defaults = {"retry": {"preset": "patient"}, "retry_on": "any", "timeout_seconds": 5}
    await harness.send("PATCH", f"/v1/tenants/{organization.id}", {"endpoint_defaults": defaults})
    harness.default_headers.append(("relay-tenant", "ada"))
    await create_source(harness, "a", provider="github", forward_to=URL)
    endpoint = (await listed(harness, "/v1/endpoints"))["a"]
    assert (endpoint["retry"]["max_attempts"], endpoint["retry_on"], endpoint["timeout_seconds"]) == (120, "all", 30)


async def test_restricted_customer_can_forward(harness, organization):
    await harness.send("PATCH", f"/v1/tenants/{organization.id}", {"restrict_customer_keys": True})
    key = (await harness.send("POST", "/v1/keys", {"name": "own", "scopes": ["admin"], "tenant": "ada"})).json()
    harness.default_headers[:] = [("authorization", f"Bearer {key['secret']}")]
    source = await create_source(harness, "a", provider="github", forward_to="https://example.com/hook")
    assert (await listed(harness, "/v1/endpoints"))["a"]["id"] == source["endpoint"]["id"]


@pytest.mark.parametrize("exists", [False, True])
@pytest.mark.parametrize(("secret", "warnings"), [({"secret": "hunter"}, 0), ({}, 1)])
async def test_shared_secret_is_a_warning_only_if_the_file_does_not_set_it(harness, exists, secret, warnings):
    if exists:
        await create_source(harness, "a", provider="github")
    endpoint = {"url": URL, "signature": "github", "source": "a", "sign_as_vendor": True}
    config = {"sources": {"a": {"provider": "github", **secret}}, "endpoints": {"app": endpoint}}
    reply = await harness.send("POST", "/v1/config/apply", {"config": config})
    assert sum(each.startswith(("app ", "app: ")) for each in reply.json()["warnings"]) == warnings
    assert (await signing_secret(harness, "app") == "hunter") is (warnings == 0)


async def test_other_providers_endpoint_has_its_own_secret(harness):
    source = await create_source(harness, "a", provider="shopify", secret="one", type_prefix="eu", forward_to=URL)
    await patch(harness, source, secret="two")
    assert await signing_secret(harness, "a") == source["endpoint"]["secret"] != "one"
    assert (await listed(harness, "/v1/endpoints"))["a"]["event_types"] == ["*"]


@pytest.mark.parametrize(
    ("fields", "error"),
    [
        ({"provider": "stripe", "forward_to": "ftp://example.com"}, ("url_refused", [])),
        ({"provider": "stripe", "secret": "wrong"}, ("invalid", ["/secret"])),
        ({"provider": "stripe", "name": "taken"}, ("invalid", ["/forward_to"])),
        ({"auth": ["hmac"]}, ("invalid", ["/forward_to"])),
    ],
)
async def test_error_leaves_neither_source_nor_endpoint(harness, fields, error):
    await harness.create(name="taken")
    reply = await harness.send("POST", SOURCES, {"name": "a", "forward_to": URL, **fields})
    assert error_summary(reply)[1:] == error
    assert (await listed(harness), [*await listed(harness, "/v1/endpoints")]) == ({}, ["taken"])


@pytest.mark.parametrize("link", [{}, {"source": "bank", "sign_as_vendor": True}])
async def test_a_conflicting_profile_ends_the_vendors_signature_unless_the_file_names_it(harness, link):
    await create_all(harness, {"sources": {"bank": {"provider": "gocardless", "secret": "hunter", "forward_to": URL}}})
    config = {"endpoints": {"bank": {"url": URL, "signature": "standard", **link}}}
    plan = (await harness.send("POST", "/v1/config/apply", {"config": config})).json()
    assert any("webhook-signature" in each for each in plan["warnings"])
    assert (await listed(harness, "/v1/endpoints"))["bank"]["sign_as_vendor"] == bool(link)


async def warnings_of(harness, config, **options):
    return (await harness.send("POST", "/v1/config/apply", {"config": config, **options})).json()["warnings"]


@pytest.mark.parametrize(("provider", "secret", "count"), [("github", "a", 0), ("github", "b", 1), ("gitlab", "a", 1)])
async def test_apply_warns_about_the_handler_of_a_recreated_source(harness, provider, secret, count):
    old = await create_source(harness, "code", provider="github", secret="a", forward_to=URL)
    await harness.send("DELETE", f"{SOURCES}/{old['id']}")
    config = {"sources": {"code": {"provider": provider, "secret": secret}}}
    assert [len(await warnings_of(harness, config, dry_run=each)) for each in (True, False)] == [1, count]


async def test_apply_warns_when_a_handler_loses_the_vendors_secret(harness):
    await create_source(harness, "code", provider="github", secret="a", forward_to=URL)
    config = {"endpoints": {"code": {"url": URL, "source": "code", "sign_as_vendor": False}}}
    assert [len(await warnings_of(harness, config, dry_run=each)) for each in (True, False, False)] == [1, 1, 0]


async def test_many_endpoints_hide_neither_a_handler_nor_a_missing_one(harness):
    await create_source(harness, "handled", provider="token", forward_to=URL)
    async with harness.database.connection() as connection:
        await bulk.add_endpoints(connection, MAX_CHECKED + 1)
    await harness.sql("update endpoints set event_types = '{order.*}' where source is null")
    await create_source(harness, "alone", provider="token")
    assert {name: len(each["warnings"]) for name, each in (await listed(harness)).items()} == {"handled": 0, "alone": 1}


BARE_HMAC = {"provider": "hmac", "hmac": {"header": "X-Mac"}}


@pytest.mark.parametrize("is_stored", [False, True])
@pytest.mark.parametrize(
    ("section", "entry", "defaults"),
    [
        ("sources", {"provider": "stripe"}, {"type_prefix": "stripe", "id_from": "body:id", "type_from": "body:type"}),
        ("sources", {"provider": "github"}, {"forward_headers": list(PROVIDERS["github"].forward_headers)}),
        ("sources", {"provider": "token"}, {"challenge_response": "text", "keep_rejected": True}),
        ("sources", BARE_HMAC, {"hmac": {"header": "X-Mac", "algorithm": "sha256", "tolerance": "5m"}}),
        ("endpoints", {"url": URL, "hmac": {"header": "X-Mac"}}, {"hmac": {"header": "X-Mac", "encoding": "hex"}}),
    ],
)
async def test_a_stated_default_equals_an_omitted_one(harness, section, entry, defaults, is_stored):
    await create_all(harness, {section: {"a": entry | defaults if is_stored else entry}})
    for each in (entry, entry | defaults, dict.fromkeys(defaults) | entry):
        body = {"config": {section: {"a": each}}, "dry_run": True}
        result = (await harness.send("POST", "/v1/config/apply", body)).json()
        assert (result["changes"], result["omitted"]) == ([], [])
        assert await apply(harness, body["config"], reset_omitted=True) == []


async def test_a_value_that_is_not_the_default_is_stored_even_without_an_effect_yet(harness):
    await create_all(harness, {"sources": {"a": {"provider": "token"}}})
    assert await apply(harness, {"sources": {"a": {"challenge_response": "json:x"}}}) == ["change sources a"]


async def test_an_applications_types_and_interval_are_applied_exported_and_removed(harness):
    limited = {"auth": ["bearer"], "event_types": ["invoice.*"], "expect_every_seconds": 60}
    assert await apply(harness, {"sources": {"a": limited}}) == ["create sources a"]
    exported = await export(harness)
    assert exported["sources"]["a"].items() >= limited.items()
    assert await apply(harness, exported) == []

    empty = await harness.send("POST", "/v1/config/apply", {"config": {"sources": {"a": {"event_types": []}}}})
    assert empty.status == 422

    unlimited = {"sources": {"a": {"auth": ["bearer"]}}}
    assert [await apply(harness, unlimited) for _ in range(2)] == [["change sources a"], []]
    source = (await listed(harness))["a"]
    assert (source["event_types"], source["expect_every_seconds"]) == (None, None)
