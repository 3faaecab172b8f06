"""Tests for sources and their handlers in one configuration."""

from pathlib import Path

import msgspec
import pytest

from relay.extras.config_files.parsing import yaml_text
from relay.extras.config_files.parsing.variables import Variables
from tests.extras.config_files.applying import SECRET, URL, apply, export, forget_applies
from tests.extras.config_files.sources import create_all, listed, signing_secret
from tests.services.sources.management import authenticate, create_source

STRIPE = {"provider": "stripe", "secret": "whsec_hunter"}
FORWARDING = {"sources": {"pay": STRIPE | {"forward_to": URL}}}
HANDLER = {"url": URL, "source": "pay", "sign_as_vendor": True}
RULES = ("retry", "retry_on", "breaker_holds", "timeout_seconds")


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    return harness


async def preview(harness, config, **options):
    return (await harness.send("POST", "/v1/config/apply", {"config": config, "dry_run": True, **options})).json()


async def assert_no_drift(harness, config):
    for options in ({}, {"prune": True, "reset_omitted": True}):
        result = await preview(harness, config, **options)
        assert (result["changes"], result["omitted"]) == ([], [])


async def fields(harness, name, *names):
    endpoint = (await export(harness))["endpoints"][name]
    return [endpoint[each] for each in names]


@pytest.mark.parametrize("provider", ["stripe", "shopify"])
async def test_forward_to_is_the_same_in_a_file_and_exports_briefly(harness, provider):
    entry = STRIPE | {"provider": provider, "forward_to": URL}
    assert (await preview(harness, {"sources": {"a": entry}}))["warnings"] == []
    await create_all(harness, {"sources": {"a": entry}})
    await create_source(harness, "b", **entry)

    full, brief = await export(harness), (await harness.get("/v1/config?brief=true")).json()

    assert full["endpoints"]["a"] == full["endpoints"]["b"] | {"source": "a"}
    assert (brief["settings"], brief["endpoints"], brief["sources"]["a"]) == ({}, {}, entry | {"secret": "***"})
    for config in (full, brief, {"sources": {"a": entry, "b": entry}, "endpoints": {}}):
        await assert_no_drift(harness, config)


async def test_forward_to_moves_its_handler_takes_options_and_survives_a_rename(harness):
    await create_all(harness, FORWARDING)
    moved = {"sources": {"pay": {"forward_to": f"{URL}/new"}}}
    assert await apply(harness, moved | {"endpoints": {"pay": {"burst": 3}}}) == ["change endpoints pay"]
    assert await fields(harness, "pay", "url", "burst") == [f"{URL}/new", 3]
    await harness.send("PATCH", f"/v1/endpoints/{(await listed(harness, '/v1/endpoints'))['pay']['id']}", {"name": "b"})
    assert await apply(harness, moved | {"endpoints": {}}, prune=True) == []
    assert await fields(harness, "b", "url", "burst") == [f"{URL}/new", 3]


@pytest.mark.parametrize(
    ("sources", "endpoints", "pointer"),
    [
        ({}, {"a": HANDLER}, "endpoints/a/source"),
        ({}, {"other": {"source": ["pay"]}}, "endpoints/other/source"),
        ({"pay": {"auth": ["hmac"]}}, {"a": HANDLER}, "endpoints/a/sign_as_vendor"),
        ({"pay": {"auth": ["hmac"], "forward_to": URL}}, {}, "sources/pay/forward_to"),
        ({"pay": {"provider": "strip", "forward_to": URL}}, {"a": HANDLER}, "sources/pay/provider"),
        ({"pay": STRIPE | {"forward_to": "ftp://example.com"}}, {}, "sources/pay/forward_to"),
        ({"pay": STRIPE | {"forward_to": [URL]}}, {}, "sources/pay/forward_to"),
        ({"other": STRIPE | {"forward_to": URL}}, {}, "sources/other/forward_to"),
        (FORWARDING["sources"], {"pay": {"url": f"{URL}/b"}}, "sources/pay/forward_to"),
        (FORWARDING["sources"], {"pay": {"secret": SECRET}}, "endpoints/pay/secret"),
    ],
)
async def test_a_wrong_link_is_rejected_where_the_file_has_it(harness, sources, endpoints, pointer):
    await harness.create(name="other")
    assert await apply(harness, {"sources": sources, "endpoints": endpoints}) == [f"/config/{pointer}"]


@pytest.mark.parametrize("existing", [{}, FORWARDING])
async def test_omitted_rules_are_a_handlers_defaults(harness, existing):
    await create_all(harness, existing)
    await harness.create(name="brief", url=URL)
    await harness.create(name="full")
    full = (await export(harness))["endpoints"]["full"] | HANDLER
    config = FORWARDING | {"endpoints": {"new": HANDLER, "brief": HANDLER, "full": full}}
    await create_all(harness, config)
    defaults = await fields(harness, "pay", *RULES)
    assert [await fields(harness, name, *RULES) for name in config["endpoints"]] == [defaults] * 3
    await assert_no_drift(harness, config)

    await apply(harness, {"endpoints": {"new": HANDLER | {"retry": {"base_seconds": 7}, "retry_on": "transient"}}})
    await forget_applies(harness)
    config["endpoints"]["new"] = HANDLER | {"retry": {"max_attempts": 900}}
    (omitted,) = (await preview(harness, config))["omitted"]
    assert omitted["fields"] == ["retry_on"]
    await apply(harness, config, reset_omitted=True)
    assert await fields(harness, "new", *RULES) == [defaults[0] | {"max_attempts": 900}, *defaults[1:]]
    await assert_no_drift(harness, config)


async def test_only_null_ends_a_link(harness):
    await create_all(harness, FORWARDING)
    assert await apply(harness, {"endpoints": {"pay": {"signature": "stripe"}}}, reset_omitted=True) == []
    unlinked = {"endpoints": {"pay": {"source": None}}}
    # It loses its source and its secret, but still gets the vendor's events.
    assert len((await preview(harness, unlinked))["warnings"]) == 3
    await create_all(harness, unlinked)
    assert await fields(harness, "pay", "source", "sign_as_vendor") == [None, False]
    assert await signing_secret(harness, "pay") != STRIPE["secret"]
    await assert_no_drift(harness, (await harness.get("/v1/config?brief=true")).json())


async def test_types_follow_a_new_prefix_unless_the_file_sets_them(harness):
    typed = HANDLER | {"event_types": ["stripe.invoice.*"]}
    urls = {name: {"url": f"{URL}/{name}"} for name in "abc"}
    await create_all(harness, {"sources": {"pay": STRIPE}, "endpoints": {name: typed | urls[name] for name in urls}})
    await forget_applies(harness)
    endpoints = {"b": HANDLER | urls["b"], "c": typed | urls["c"]}
    config = {"sources": {"pay": {"type_prefix": "billing"}}, "endpoints": endpoints}

    (warning,) = (await preview(harness, config))["warnings"]

    assert (warning[:2], warning.split()[-1]) == ("c:", "billing.invoice.*.")
    assert [len(await apply(harness, config)) for _ in range(2)] == [3, 0]
    assert [await fields(harness, name, "event_types") for name in "ab"] == [[["billing.invoice.*"]]] * 2


async def test_pruning_one_side_warns_about_the_other(harness):
    await create_all(harness, FORWARDING)
    for sections, count in ((["sources"], 1), (["endpoints"], 1), (["sources", "endpoints"], 0)):
        assert len((await preview(harness, {each: {} for each in sections}, prune=True))["warnings"]) == count


@pytest.mark.parametrize("has_secrets", [True, False])
async def test_export_without_links_needs_them_and_then_gives_handlers_their_rules(harness, has_secrets):
    names = ("code", "payments", "sandbox", "shop")
    environment = {f"SOURCE_{each.upper()}_SECRET": f"whsec_{each}" for each in names if has_secrets}
    document = Variables(environment).expand(yaml_text.load(Path(__file__).with_name("export-0.4.0.yaml").read_bytes()))
    config = msgspec.json.decode(msgspec.json.encode(document.value))
    for each in config["endpoints"].values():
        each["url"] = URL
    assert await apply(harness, config) == [f"/config/endpoints/{name}/metadata" for name in names[:3]]

    linked = {name: config["endpoints"][name] | {"source": name, "sign_as_vendor": name != "shop"} for name in names}
    linked["code"]["retry"] = None
    await create_all(harness, config | {"endpoints": linked})
    # The file lists an ordinary endpoint's rules. Only the one that it chose is applied to a handler.
    assert await apply(harness, config) == ["change endpoints code"]

    assert [await fields(harness, name, "source", "sign_as_vendor", "retry_on") for name in names] == [
        ["code", True, "transient"],  # Its own `retry` had opted out of the rules for vendors' events.
        ["payments", True, "all"],
        ["sandbox", True, "all"],
        ["shop", False, "all"],
    ]
    assert (await signing_secret(harness, "payments") == "whsec_payments") is has_secrets
    await assert_no_drift(harness, config)
    await assert_no_drift(harness, await export(harness))


async def test_metadata_grants_nothing_and_its_export_applies_elsewhere(harness):
    await create_source(harness, "pay", **STRIPE)
    old = await harness.create(name="old", url=URL)
    entry = {"url": URL, "signature": "stripe", "metadata": {"relay.secret_from": "pay"}}
    await create_all(harness, {"endpoints": {"old": entry}})
    brief = (await harness.get("/v1/config?brief=true")).json()
    await create_all(harness, {"endpoints": {"new": brief["endpoints"][old["name"]]}})
    await create_all(harness, {"sources": {"pay": {"secret": "whsec_hunter2"}}})
    for name in ("old", "new"):
        assert await fields(harness, name, "source", "sign_as_vendor") == [None, False]
        assert "hunter" not in await signing_secret(harness, name)


@pytest.mark.parametrize(("secret", "count"), [({}, 1), ({"secret": "***"}, 1), ({"secret": "s" * 32}, 0)])
async def test_overlap_without_a_secret_gets_a_warning(harness, secret, count):
    await harness.create(name="a", signature="github")
    config = {"endpoints": {"a": {"overlap_seconds": 0, **secret}}}
    assert len((await harness.send("POST", "/v1/config/apply", {"config": config})).json()["warnings"]) == count
