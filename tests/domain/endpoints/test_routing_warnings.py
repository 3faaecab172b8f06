"""Test the warnings about sources and endpoints that do not reach each other."""

import pytest

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.routing_warnings import (
    MAX_CHECKED,
    EndpointRouting,
    SourceRouting,
    TenantRouting,
    link_warnings,
    unlinked_warnings,
)

LIVE, EU, OWN = SourceRouting("live", "stripe", "stripe"), SourceRouting("live", "eu", "stripe"), SourceRouting("live")

# Most warnings have no code, so each is recognized by a term that only it contains.
TERMS = {
    "missing_source": "`source`",
    "wrong_type": "never sends",
    "former_type": ".unknown",
    "channels": "`channels`",
    "stripe_path": "data.data.object",
    "filter": "filter matches",
    "unreceived": "No endpoint",
    "new_prefix": "no longer",
    "unchecked": "too many",
    "keyless": "`ordering_key_from`",
    "exposed": "wildcard",
    "unordered": "out of order",
}


def kind(warning):
    (found,) = (name for name, term in TERMS.items() if term in str(warning))
    return found


def kinds(warnings):
    return [kind(each) for each in warnings]


def by_endpoint(warnings):
    return [(each.subject, kind(each)) for each in warnings]


def handler(**fields):
    return EndpointRouting.of(EndpointConfig(**{"name": "app", "url": "", "source": "live", **fields}))


def routing(*endpoints, source=LIVE, **options):
    return TenantRouting({source.name: source}, {each.name: each for each in endpoints}, **options)


@pytest.mark.parametrize(
    ("source", "fields", "suggestion"),
    [
        (LIVE, {"event_types": ["invoice.*", "stripe.charge.*"]}, "stripe.invoice.*"),
        (LIVE, {"event_types": ["stripe"]}, "stripe.*"),
        (LIVE, {"event_types": ["Stripe.invoice.paid"]}, "stripe.invoice.paid"),
        (EU, {"event_types": ["stripe.invoice.*"]}, "eu.invoice.*"),
        (LIVE, {"filter": {"type": {"$neq": "invoice.paid"}}}, "stripe.invoice.paid"),
        (LIVE, {"filter": {"$or": [{"topic": {"$in": ["stripe.a", "b"]}}]}}, "stripe.b"),
        (LIVE, {"filter": {"type": {"$startsWith": "invoice"}}}, "stripe.invoice"),
    ],
)
def test_the_right_type_is_suggested(source, fields, suggestion):
    (warning,) = link_warnings(handler(**fields), source)
    assert (kind(warning), warning.split()[-1]) == ("wrong_type", f"{suggestion}.")


@pytest.mark.parametrize(
    ("fields", "for_vendor", "for_application"),
    [
        ({"event_types": ["*", "*.paid", "stripe.*", "stripe.invoice.paid"]}, [], []),
        ({"event_types": list("abcdefg")}, ["wrong_type"], []),
        ({"event_types": ["a"], "source": None}, [], []),
        ({"channels": ["eu"]}, ["channels"], []),
        ({"filter": {"data": {"object": {"amount": {"$gte": 400}}}}}, ["stripe_path"], []),
        ({"filter": {"$or": [{"id": "a"}, {"data": {"object": {"$not": {"paid": True}}}}]}}, ["stripe_path"], []),
        ({"filter": {"data": {"object": {"$in": ["event"]}, "data": {"object": {"amount": 400}}}}}, [], []),
        ({"filter": {"metadata": {"source": "sandbox"}}}, ["filter"], ["filter"]),
        ({"filter": {"metadata": {"source": "live"}, "data": {"type": "invoice.paid"}}}, [], []),
        ({"filter": {"type": {"$in": "invoice", "$startsWith": "str", "$endsWith": "paid"}}}, [], []),
        ({"filter": {"$not": {"type": {"$startsWith": "stripe."}}}}, ["filter"], []),
        ({"filter": {"type": "stripe.a"}, "event_types": ["stripe.b"]}, [], []),
    ],
)
def test_only_what_the_source_cannot_send_is_a_warning(fields, for_vendor, for_application):
    assert [kinds(link_warnings(handler(**fields), each)) for each in (LIVE, OWN)] == [for_vendor, for_application]


def test_a_source_needs_an_endpoint_unless_it_may_send_to_customers():
    assert routing(handler()).warnings() == routing(handler(source=None, event_types=("stripe.*",))).warnings() == []
    for unreceived in (routing(), routing(is_organization=True), routing(source=OWN)):
        assert kinds(unreceived.warnings()) == ["unreceived"]
    assert routing(source=OWN, is_organization=True).warnings() == []
    assert TenantRouting({"job": SourceRouting("job", "heartbeat", "token")}, {}).warnings() == []


def test_a_change_warns_only_about_what_it_disconnects():
    both = routing(handler(), handler(name="archive", source=None, event_types=["stripe.*"]))
    one = both.with_endpoint("app", None)
    none = one.with_endpoint("archive", None)

    assert one.unreceived_since(both) == none.unreceived_since(none) == []
    assert kinds(none.unreceived_since(one)) == ["unreceived"]
    assert by_endpoint(both.with_source("live", EU).disconnected_since(both)) == [("archive", "new_prefix")]
    assert by_endpoint(both.with_source("live", None).warnings()) == [("app", "missing_source")]


def test_a_partly_read_tenant_gets_no_false_warning():
    sources = {str(each): SourceRouting(str(each)) for each in range(MAX_CHECKED + 1)}
    assert TenantRouting(sources, {"app": handler()}).with_source("0", None).warnings() == []


@pytest.mark.parametrize("source", ["mail", None])
@pytest.mark.parametrize("is_new", [True, False])
def test_a_former_type_gets_a_warning_at_a_new_source(source, is_new):
    endpoints = {"a": EndpointRouting("a", source, ["postmark.unknown"])}
    warnings = TenantRouting({"mail": SourceRouting("mail", "postmark", "postmark", is_new)}, endpoints).warnings()
    assert by_endpoint(warnings) == ([("a", "former_type")] if is_new else [])


@pytest.mark.parametrize("source", ["live", None])
def test_a_partly_read_tenant_says_which_sources_are_unchecked(source):
    many = [EndpointRouting(str(each), event_types=["order.*"]) for each in range(MAX_CHECKED + 1)]
    received = routing(*many, handler(source=source, wildcard_sources=("live",)))
    assert routing().unchecked(["live"]) == received.unchecked(["live"]) == []
    assert (
        kinds(routing(*many).unchecked(["live"])) == kinds(received.unchecked(["live"], without="app")) == ["unchecked"]
    )


@pytest.mark.parametrize("link", ["live", None])
@pytest.mark.parametrize(
    ("source", "expected"), [(LIVE, ["unordered"]), (LIVE._replace(lacks_ordering_key=True), ["keyless"]), (OWN, [])]
)
def test_latest_only_warns_about_the_vendors_that_an_endpoint_receives(link, source, expected):
    endpoints = [
        EndpointRouting("a", link, latest_only=True, wildcard_sources=["live"]),
        EndpointRouting("b", event_types=["site.*"], latest_only=True),
    ]
    assert kinds(TenantRouting({"live": source}, {each.name: each for each in endpoints}).warnings()) == expected


def test_endpoint_of_another_source_receives_nothing():
    assert not handler(source="other").receives(LIVE)


def test_own_endpoint_that_misses_the_events_changes_the_remedy():
    (with_endpoint,) = routing().with_endpoint("app", handler(channels=("eu",))).unreceived_since(routing(handler()))
    (without_endpoint,) = routing().unreceived_since(routing(handler()))
    assert with_endpoint != without_endpoint


def test_only_a_changed_prefix_disconnects_an_endpoint():
    endpoints = handler(source=None, event_types=("stripe.*",)), handler(name="all", source=None, event_types=("*",))
    assert by_endpoint(routing(*endpoints, source=EU).disconnected_since(routing(*endpoints))) == [
        ("app", "new_prefix")
    ]
    assert routing(*endpoints).disconnected_since(routing(*endpoints)) == []


def test_incomplete_flow_is_neither_changed_nor_compared():
    endpoints = [
        EndpointRouting(f"e{number}", event_types=("stripe.*",), latest_only=True) for number in range(MAX_CHECKED + 1)
    ]
    large = routing(*endpoints)
    assert large.with_endpoint("e0", None) is large
    assert large.source_warnings("live") == []
    assert routing(*endpoints, source=EU).disconnected_since(large) == []
    assert routing(*endpoints, source=OWN, is_organization=True).unchecked(["live"]) == []


@pytest.mark.parametrize(
    ("fields", "is_received"),
    [
        ({}, False),
        ({"event_types": ["*.created", "order.*"]}, False),
        ({"wildcard_sources": ["other"]}, False),
        ({"wildcard_sources": ["live"]}, True),
        ({"wildcard_sources": ["live"], "state": "disabled", "when_disabled": "skip"}, False),
        ({"source": "live"}, True),
        ({"event_types": ["*", "stripe.*"]}, True),
    ],
)
def test_vendor_is_received_only_by_an_endpoint_that_names_it(fields, is_received):
    assert (routing(EndpointRouting("partner", **fields)).warnings() == []) == is_received


@pytest.mark.parametrize(
    ("pattern", "fields", "warns"),
    [
        ({"metadata": {"source": "live"}}, {}, True),
        ({"metadata": {"source": {"$in": ["app", "live"]}}}, {"event_types": ["*.paid"]}, True),
        ({"$or": [{"metadata": {"source": {"$startsWith": "li"}}}, {"data": {"a": 1}}]}, {}, True),
        ({"type": {"$startsWith": "stripe."}}, {}, True),
        ({"metadata": {"source": "live"}}, {"wildcard_sources": ["live"]}, False),
        ({"metadata": {"source": "live"}}, {"event_types": ["*", "stripe.*"]}, False),
        ({"metadata": {"source": "li"}}, {}, False),
        ({"metadata": {"source": {"$neq": "live"}}}, {}, False),
        ({"data": {"source": "live"}}, {}, False),
    ],
)
def test_wildcard_gets_a_warning_if_only_its_filter_names_the_vendor(pattern, fields, warns):
    endpoint = EndpointRouting("partner", filter=pattern, **fields)
    assert (bool(unlinked_warnings(endpoint, LIVE)), unlinked_warnings(endpoint, OWN)) == (warns, [])


@pytest.mark.parametrize("overrides", [{}, {"type_prefix": "eu", "type_from": "body:a", "ordering_key_from": "body:b"}])
def test_vendors_routing_follows_its_options(overrides):
    expected = EU if overrides else LIVE._replace(has_new_types=True, lacks_ordering_key=True)
    assert SourceRouting.of_vendor("live", "stripe", overrides, has_former_types=False) == expected


@pytest.mark.parametrize(("source", "is_complete"), [("live", True), (None, False)])
def test_large_filters_that_apply_to_every_source_limit_the_check(source, is_complete):
    endpoints = {str(n): EndpointRouting(str(n), source, filter={"id": "x" * 4_000}) for n in range(50)}
    assert TenantRouting({"live": LIVE}, endpoints).is_complete is is_complete


def test_only_a_vendor_needs_an_endpoint_that_names_it():
    (application,) = TenantRouting({"billing": SourceRouting("billing")}, {}).warnings()
    (vendor,) = TenantRouting({"shop": SourceRouting("shop", "shopify", "shopify")}, {}).warnings()
    assert ("this source" in application, "this source" in vendor) == (False, True)
