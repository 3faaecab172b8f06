"""An endpoint's link to its source, and the settings that imply one."""

from dataclasses import replace

import pytest

from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import EndpointConfig, SignatureProfile
from relay.domain.endpoints.implied_links import (
    SECRET_SOURCE,
    gets_api_events,
    with_requested_link,
    with_stored_link,
    without_implied_link,
)
from relay.domain.endpoints.source_link import (
    UnmarkedPeriod,
    VendorSecret,
    describe_link_change,
    follows_secret,
    forwarding_fields,
    is_from_namesake,
    may_receive,
    with_prefix,
)
from relay.domain.events.routing import Rule
from relay.domain.filters.event import FilterInput
from relay.domain.filters.pattern import count_conditions

VENDORS = {
    each.name: each
    for each in (
        VendorSecret("a", "github", Secret("one"), "token-a", previous_secret=Secret("old")),
        VendorSecret("b", "github", Secret("shared")),
        VendorSecret("c", "github", Secret("shared")),
        VendorSecret("waiting", "github", None),
        VendorSecret("connect", "stripe", Secret("whsec_x,whsec_y")),
    )
}
PLAIN = EndpointConfig("app", "https://example.com", signature=SignatureProfile.GITHUB)
UNLINKED = (None, False)


def filtering(name):
    return {"filter": {"metadata": {"source": name}}}


def asking(name):
    return {"metadata": {SECRET_SOURCE: name}}


@pytest.mark.parametrize(
    ("fields", "secret", "stored", "requested"),
    [
        (filtering("a") | asking("a"), "one", ("a", True), ("a", True)),
        (asking("a"), "one", ("a", True), ("a", True)),
        ({}, "one", ("a", False), ("a", False)),
        (filtering("b"), "one", ("a", False), ("a", False)),
        (asking("a"), "own", UNLINKED, UNLINKED),
        (asking("waiting"), "own", UNLINKED, UNLINKED),
        (filtering("a") | asking("a"), "own", ("a", False), ("a", False)),
        (filtering("waiting") | asking("waiting"), "own", ("waiting", True), ("waiting", True)),
        (filtering("deleted") | asking("deleted"), "own", ("deleted", True), ("deleted", True)),
        (filtering("a"), "own", ("a", False), UNLINKED),
        (filtering("a") | {"name": "a"}, "own", ("a", False), ("a", False)),
        (filtering("key:admin"), "own", UNLINKED, UNLINKED),
        (asking("a") | {"public_only": True}, "one", ("a", False), ("a", False)),
        (asking("a") | {"portal_fields": ("transformation",)}, "one", ("a", False), ("a", False)),
        ({"url": "https://relay.example.com/in/token-a"}, "one", UNLINKED, UNLINKED),
        ({}, "old", ("a", False), ("a", False)),
        ({}, "shared", UNLINKED, UNLINKED),
        (asking("c"), "shared", ("c", True), ("c", True)),
        ({}, "whsec_y", UNLINKED, UNLINKED),
        ({"signature": SignatureProfile.STRIPE}, "whsec_y", ("connect", False), ("connect", False)),
        ({"signature": SignatureProfile.RELAY}, "one", UNLINKED, UNLINKED),
        ({"event_types": ("deploy.*",)}, "one", UNLINKED, ("a", False)),
        ({"event_types": ("deploy.*", "github.push")}, "one", ("a", False), ("a", False)),
        (filtering("key:ci"), "one", UNLINKED, ("a", False)),
    ],
)
def test_implied_link(fields, secret, stored, requested):
    found = [
        link(replace(PLAIN, **fields), Secret(secret), VENDORS, ["http"])
        for link in (with_stored_link, with_requested_link)
    ]
    assert [(each.source, each.sign_as_vendor) for each in found] == [stored, requested]


def test_former_source_leaves_the_rest_of_the_filter_and_the_metadata():
    old = replace(PLAIN, filter={"metadata": {"source": "a"}, "id": "1"}, metadata={SECRET_SOURCE: "a", "team": "x"})
    new = without_implied_link(old, "a")
    assert (new.filter, new.metadata) == ({"id": "1"}, {"team": "x"})
    assert [count_conditions(each.filter) for each in (old, new)] == [2, 1]


@pytest.mark.parametrize(("provider", "follows"), [("github", True), ("stripe", True), ("shopify", False)])
def test_forwarding_endpoint_follows_the_secret_if_its_profile_is_the_vendors(provider, follows):
    config = EndpointConfig(**forwarding_fields("a", provider, PLAIN.url))
    assert follows_secret(config, VendorSecret("a", provider, None)) is follows


def test_patterns_follow_the_prefix():
    patterns = ("s.*", "s.invoice.*", "s.eu.paid", "*.created", "sx.paid")
    assert with_prefix(patterns, "s", "s.eu") == ("*", "s.eu.invoice.*", "s.eu.paid", "*.created", "sx.paid")
    assert with_prefix(("s.eu.paid",), "s.eu", "s") == ("s.paid",)


def test_source_binds_routing_and_existing_deliveries():
    rule, sources = (
        Rule(None, "app", "acct_a", ("relay.*",), source="a"),
        ("a", "b", "relay:operations", "example:key:a"),
    )
    assert (rule.reads_event, rule.is_conditional) == (True, False)
    assert [each for each in sources if rule.accepts(FilterInput("1", "relay.x", each, ids.EPOCH, b""))] == ["a"]
    assert [each for each in sources if may_receive("a", each)] == ["a", "example:key:a"]


@pytest.mark.parametrize("own", [None, {"id": "1"}, {"$and": [{"id": "1"}]}])
def test_endpoint_with_a_shared_secret_is_limited_to_its_sources_once(own):
    old = replace(PLAIN, filter=own)
    new = with_stored_link(old, Secret("shared"), VENDORS, ["http"])
    assert (gets_api_events(old), gets_api_events(new)) == (True, False)
    assert count_conditions(new.filter) == (2 if own else 1)
    assert with_stored_link(new, Secret("shared"), VENDORS, ["http"]) == new


def test_customers_endpoint_signs_only_with_the_customers_secret():
    vendors = (VENDORS["a"], replace(VENDORS["a"], is_customers=True))
    assert [each.may_sign_at(replace(PLAIN, public_only=True)) for each in vendors] == [False, True]


def test_each_change_of_a_link_is_described():
    linked, signing = replace(PLAIN, source="a"), replace(PLAIN, source="a", sign_as_vendor=True)
    changes = ((PLAIN, signing), (signing, linked), (linked, linked))
    assert [len([*describe_link_change(*each)]) for each in changes] == [2, 1, 0]


def test_unmarked_event_is_the_vendors_only_within_the_period():
    times = before, since, until = [ids.EPOCH.replace(year=year) for year in (2024, 2025, 2026)]
    for period, namesakes in (
        (None, []),
        (UnmarkedPeriod(since, None), [before]),
        (UnmarkedPeriod(since, until), [before, until]),
        (UnmarkedPeriod(None, None), times),
    ):
        assert [each for each in times if is_from_namesake(period, each, is_marked=False)] == namesakes
        assert not any(is_from_namesake(period, each, is_marked=True) for each in times)


@pytest.mark.parametrize(
    ("provider", "profile", "types", "source"),
    [
        ("clerk", "svix", "*", "users"),
        ("standard", "standard", "standard.*", "users"),
        ("clerk", "svix", "deploy.*", None),
        ("clerk", "relay", "*", None),
        ("stripe", "standard", "*", None),
    ],
)
def test_stored_handler_of_a_standard_webhooks_vendor_is_linked(provider, profile, types, source):
    secret = Secret("whsec_c2VjcmV0")
    old = replace(PLAIN, signature=SignatureProfile(profile), event_types=(types,))
    assert with_stored_link(old, secret, {"users": VendorSecret("users", provider, secret)}, ["http"]).source == source


def test_removing_a_former_source_keeps_another_sources_link():
    config = replace(PLAIN, filter={"metadata": {"source": "a"}}, metadata={SECRET_SOURCE: "a"})
    assert without_implied_link(config, "b") == config
