"""Test the warnings about sources and endpoints that do not reach each other."""

import pytest

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.flow import MAX_CHECKED, Flow, Producer, Subscriber, link_warnings

LIVE, EU, OWN = Producer("live", "stripe", "stripe"), Producer("live", "eu", "stripe"), Producer("live")


def handler(**fields):
    return Subscriber.of(EndpointConfig(**{"name": "app", "url": "", "source": "live", **fields}))


def flow(*endpoints, source=LIVE, **options):
    return Flow({source.name: source}, {each.name: each for each in endpoints}, **options)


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
    assert warning.split()[-1] == f"{suggestion}."


@pytest.mark.parametrize(
    ("fields", "for_vendor", "for_application"),
    [
        ({"event_types": ["*", "*.paid", "stripe.*", "stripe.invoice.paid"]}, 0, 0),
        ({"event_types": list("abcdefg")}, 1, 0),
        ({"event_types": ["a"], "source": None}, 0, 0),
        ({"channels": ["eu"]}, 1, 0),
        ({"filter": {"data": {"object": {"amount": {"$gte": 400}}}}}, 1, 0),
        ({"filter": {"$or": [{"id": "a"}, {"data": {"object": {"$not": {"paid": True}}}}]}}, 1, 0),
        ({"filter": {"data": {"object": {"$in": ["event"]}, "data": {"object": {"amount": 400}}}}}, 0, 0),
        ({"filter": {"metadata": {"source": "sandbox"}}}, 1, 1),
        ({"filter": {"metadata": {"source": "live"}, "data": {"type": "invoice.paid"}}}, 0, 0),
        ({"filter": {"type": {"$in": "invoice", "$startsWith": "str", "$endsWith": "paid"}}}, 0, 0),
        ({"filter": {"$not": {"type": {"$startsWith": "stripe."}}}}, 1, 0),
        ({"filter": {"type": "stripe.a"}, "event_types": ["stripe.b"]}, 0, 0),  # The filter has its own warning.
    ],
)
def test_only_what_the_source_cannot_send_is_a_warning(fields, for_vendor, for_application):
    assert [len(link_warnings(handler(**fields), each)) for each in (LIVE, OWN)] == [for_vendor, for_application]


def test_a_source_needs_an_endpoint_unless_it_may_send_to_customers():
    assert flow(handler()).warnings() == flow(handler(source=None)).warnings() == []
    assert flow().warnings() == flow(is_organization=True).warnings() != []
    assert flow(source=OWN).warnings() != flow(source=OWN, is_organization=True).warnings() == []


def test_a_change_warns_only_about_what_it_disconnects():
    both = flow(handler(), handler(name="archive", source=None, event_types=["stripe.*"]))
    one = both.with_endpoint("app", None)
    none = one.with_endpoint("archive", None)

    assert (one.unreceived_since(both), none.unreceived_since(none), len(none.unreceived_since(one))) == ([], [], 1)
    assert [each.split(":")[0] for each in both.with_source("live", EU).disconnected_since(both)] == ["archive"]
    assert [each.split(":")[0] for each in both.with_source("live", None).warnings()] == ["app"]


def test_a_partly_read_tenant_gets_no_false_warning():
    sources = {str(each): Producer(str(each)) for each in range(MAX_CHECKED + 1)}
    assert Flow(sources, {"app": handler()}).with_source("0", None).warnings() == []


@pytest.mark.parametrize("source", ["mail", None])
@pytest.mark.parametrize("is_new", [True, False])
def test_a_former_type_gets_a_warning_at_a_new_source(source, is_new):
    endpoints = {"a": Subscriber("a", source, ["postmark.unknown"])}
    assert len(Flow({"mail": Producer("mail", "postmark", "postmark", is_new)}, endpoints).warnings()) == is_new


@pytest.mark.parametrize("source", ["live", None])
def test_a_partly_read_tenant_says_which_sources_are_unchecked(source):
    many = [Subscriber(str(each), event_types=["order.*"]) for each in range(MAX_CHECKED + 1)]
    received = flow(*many, handler(source=source))
    assert flow().unchecked(["live"]) == received.unchecked(["live"]) == []
    assert len(flow(*many).unchecked(["live"])) == len(received.unchecked(["live"], without="app")) == 1
