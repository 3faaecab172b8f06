"""The API and `relay apply` give the same result and the same warnings for the same input."""

from typing import NamedTuple

import pytest

from tests.extras.config_files.applying import SECRET, URL, apply, export
from tests.services.sources.management import authenticate, create_source

STRIPE = {"provider": "stripe", "secret": "whsec_" + "REVG" * 8}
HOOK = {"url": URL, "secret": SECRET}
HANDLER = {"url": URL, "source": "pay", "sign_as_vendor": True, "signature": "stripe"}
HMAC = {"header": "Stripe-Signature"}
BY_SOURCE = {"filter": {"metadata": {"source": "pay"}}}
BASE = {
    "event_types": {"invoice.paid": {}},
    "sources": {"pay": STRIPE, "later": {"provider": "stripe", "type_prefix": "later"}, "app": {"auth": ["bearer"]}},
}


class Case(NamedTuple):
    """A request for the entry `it`. `before` is the request that created it, if it exists."""

    section: str
    request: dict
    before: dict | None = None
    warns: tuple[str, ...] = ()  # A term of each warning.
    rejects: str | None = None  # The field of the error.
    defaults: dict | None = None  # The endpoint defaults, if the tenant is an organization.


def endpoint(request, before=None, **expected):
    return Case("endpoints", request, before, **expected)


def source(request, before=None, **expected):
    return Case("sources", request, before, **expected)


CASES = {
    "duplicate": endpoint(HOOK | {"url": f"{URL}/app"}, warns=("of-app",)),
    "plain": endpoint(HOOK | {"event_types": ["invoice.*", "stripe.charge.failed"]}),
    "unknown type": endpoint(HOOK | {"event_types": ["invoce.paid"]}, warns=("invoce.paid",)),
    "unused default": endpoint(HOOK | {"signature": "stripe"}, defaults={"hmac": HMAC}, warns=("`hmac`",)),
    "default channels": endpoint(HOOK | {"wildcard_sources": ["pay"]}, defaults={"channels": ["v2"]}, warns=("pay",)),
    "handler": endpoint(HANDLER | {"timeout_seconds": 9}, defaults={"channels": ["v2"]}),
    "handler with few retries": endpoint(HANDLER | {"retry": {"max_attempts": 2}}, warns=("Retries",)),
    "handler without a secret": endpoint(HANDLER | {"source": "later"}, warns=("later",)),
    "type without its prefix": endpoint(HANDLER | {"event_types": ["paid"]}, warns=("stripe.paid",)),
    "inferred source": endpoint({"url": URL, "signature": "stripe", "secret": STRIPE["secret"]}, warns=("`source`",)),
    "vendor's secret": endpoint({"url": URL, "hmac": HMAC, "secret": STRIPE["secret"]}, warns=("API keys",)),
    "vendor only in the filter": endpoint(HOOK | BY_SOURCE, warns=("`wildcard_sources`",)),
    "vendor also in the list": endpoint(HOOK | BY_SOURCE | {"wildcard_sources": ["pay"]}),
    "operational events": endpoint(HOOK | {"event_types": ["relay.*"]}, warns=("`operational_events`",)),
    "missing source": endpoint(HOOK | {"source": "nobody"}, rejects="source"),
    "application as a vendor": endpoint(HANDLER | {"source": "app"}, rejects="sign_as_vendor"),
    "another secret": endpoint(HANDLER | {"secret": SECRET}, rejects="secret"),
    "missing wildcard source": endpoint(HOOK | {"wildcard_sources": ["nobody"]}, rejects="wildcard_sources"),
    "change": endpoint({"description": "New", "burst": 3}, HOOK),
    "change to an unknown type": endpoint({"event_types": ["invoce.*"]}, HOOK, warns=("invoce.*",)),
    "change to a handler": endpoint(HANDLER, HOOK),
    "change from a handler": endpoint({"source": None}, HANDLER, warns=("Rotate", "`source: pay`")),
    "change of the filter": endpoint(BY_SOURCE, HOOK, warns=("`wildcard_sources`",)),
    "change of the retries": endpoint({"retry": {"max_attempts": 1}}, HOOK, warns=("Retries",)),
    "change of the signature": endpoint({"signature": "none"}, HOOK),
    "change to adaptive": endpoint(
        {"adaptive_concurrency": True}, HOOK | {"max_in_flight": 3}, warns=("max_in_flight",)
    ),
    "change to a missing source": endpoint({"source": "nobody"}, HOOK, rejects="source"),
    "change to an application": endpoint({"wildcard_sources": ["app"]}, HOOK, rejects="wildcard_sources"),
    "change beyond a limit": endpoint({"timeout_seconds": 299}, HOOK, rejects="timeout_seconds"),
    "vendor": source(STRIPE | {"type_prefix": "eu"}),
    "vendor without a secret": source({"provider": "stripe"}, warns=("`secret`",)),
    "application": source({"auth": ["bearer"], "type_from": "header:X-Type"}),
    "unknown vendor": source({"provider": "strip"}, rejects="provider"),
    "vendor with auth": source(STRIPE | {"auth": ["hmac"]}, rejects="auth"),
    "application with a prefix": source({"auth": ["bearer"], "type_prefix": "a"}, rejects="type_prefix"),
    "change of a vendor": source({"type_prefix": "eu", "keep_rejected": False}, STRIPE),
    "change of an application": source({"type_from": "header:X-Type"}, {"auth": ["bearer"]}),
    "change of a vendor's auth": source({"auth": ["hmac"]}, STRIPE, rejects="auth"),
    "change to an application's secret": source({"secret": SECRET}, {"auth": ["bearer"]}, rejects="secret"),
}


async def enter_new_tenant(harness, name, case):
    """Act in a new tenant with the `BASE` configuration. Return the path of `it`, if that exists beforehand."""
    kind = {"kind": "organization", "endpoint_defaults": case.defaults} if case.defaults else {}
    tenant = await harness.send("POST", "/v1/tenants", {"name": name, **kind})
    assert tenant.status == 201, tenant
    harness.default_headers.append(("Relay-Tenant", tenant.json()["id"]))
    # Every source has an endpoint, so that an apply has no warnings about the rest of the tenant.
    receivers = {
        f"of-{each}": HOOK | {"url": f"{URL}/{each}", "source": each, "channels": []} for each in BASE["sources"]
    }
    assert (await harness.send("POST", "/v1/config/apply", {"config": BASE | {"endpoints": receivers}})).status == 200
    if case.before is None:
        return None
    created = await harness.send("POST", f"/v1/{case.section}", {"name": "it", **case.before})
    assert created.status == 201, created
    return f"/v1/{case.section}/{created.json()['id']}"


async def outcome(harness, reply, case):
    """Return the reply's errors and warnings without the entry's name, and the tenant's sources and endpoints."""
    body, config = reply.json(), await export(harness)
    errors = [
        (each["pointer"].removeprefix(f"/config/{case.section}/it"), each["detail"]) for each in body.get("errors", [])
    ]
    harness.default_headers.pop()
    warnings = [each.removeprefix("it: ") for each in body.get("warnings", [])]
    return errors, warnings, config["sources"], config["endpoints"]


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
async def test_api_and_apply_agree(harness, case):
    await authenticate(harness)
    if path := await enter_new_tenant(harness, "By API", case):
        reply = await harness.send("PATCH", path, case.request)
    else:
        reply = await harness.send("POST", f"/v1/{case.section}", {"name": "it", **case.request})
    by_api = await outcome(harness, reply, case)
    await enter_new_tenant(harness, "By file", case)
    reply = await harness.send("POST", "/v1/config/apply", {"config": {case.section: {"it": case.request}}})

    assert await outcome(harness, reply, case) == by_api
    errors, warnings, *_ = by_api
    assert [pointer for pointer, _ in errors] == ([f"/{case.rejects}"] if case.rejects else [])
    # Nothing receives the source `it`.
    terms = (*case.warns, "No endpoint") if case.section == "sources" and not errors else case.warns
    assert len(warnings) == len(terms), warnings
    assert all(term in warning for term, warning in zip(terms, warnings, strict=True)), warnings


async def test_export_with_wildcard_sources_applies_to_an_empty_tenant(harness):
    await authenticate(harness)
    config = {"sources": {"pay": STRIPE}, "endpoints": {"all": HOOK | {"wildcard_sources": ["pay"]}}}
    assert (await harness.send("POST", "/v1/config/apply", {"config": config})).status == 200
    assert (await export(harness))["endpoints"]["all"]["wildcard_sources"] == ["pay"]


async def test_file_cannot_prune_a_source_that_it_lists_in_wildcard_sources(harness):
    await authenticate(harness)
    endpoints = {"all": HOOK | {"wildcard_sources": ["pay"]}}
    await create_source(harness, "pay", **STRIPE)
    await apply(harness, {"endpoints": endpoints})
    errors = await apply(harness, {"sources": {}, "endpoints": endpoints}, prune=True)
    assert errors == ["/config/endpoints/all/wildcard_sources"]
    assert await apply(harness, {"sources": {}, "endpoints": {"all": HOOK}}, prune=True) == ["remove sources pay"]


@pytest.mark.parametrize("is_rotated_already", [False, True])
async def test_entry_with_a_vendors_previous_secret_is_linked_to_it(harness, is_rotated_already):
    await authenticate(harness)
    rotated = {"sources": {"pay": STRIPE | {"secret": SECRET}}}
    await create_source(harness, "pay", **STRIPE)
    if is_rotated_already:
        await apply(harness, rotated)
    entry = {"url": URL, "signature": "stripe", "secret": STRIPE["secret"]}
    await apply(harness, rotated | {"endpoints": {"by-file": entry}})
    await harness.create(name="by-api", **entry)
    sources = {name: each["source"] for name, each in (await export(harness))["endpoints"].items()}
    assert sources == {"by-api": "pay", "by-file": "pay"}


async def test_applied_fields_commit_with_the_change(harness):
    await harness.sql("alter table endpoints add constraint refuses check (applied_fields = '{}')")
    config = {"endpoints": {"a": HOOK | {"headers": {"X-Word": "b"}}}}
    try:
        assert (await harness.send("POST", "/v1/config/apply", {"config": config})).status >= 500
    finally:
        await harness.sql("alter table endpoints drop constraint refuses")
    assert (await export(harness))["endpoints"] == {}
