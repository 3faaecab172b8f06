"""Tests for the rule that decides whether a failure is widespread."""

import pytest

from relay.domain.telemetry.customers import CustomerActivity, CustomerGroup, customer_activity, installation_activity

MINUTES, DAY, WEEK = 600, 86_400, 604_800


def working(customers, window=MINUTES):
    return CustomerGroup(window, False, None, customers)


def failing(customers, window=MINUTES, error="tls_certificate"):
    return CustomerGroup(window, True, error, customers)


@pytest.mark.parametrize(
    ("groups", "expected"),
    [
        pytest.param([], (0, 0, False), id="no customers"),
        pytest.param([failing(1), working(34)], (1, 35, False), id="one in 35"),
        pytest.param([failing(1), working(1)], (1, 2, False), id="one in two"),
        pytest.param([failing(2)], (2, 2, False), id="too few"),
        pytest.param([failing(3), working(4)], (3, 7, False), id="under half"),
        pytest.param([failing(3), working(3)], (3, 6, True), id="half"),
        pytest.param([failing(30), working(5), working(9000, DAY)], (30, 35, True), id="most have had no event yet"),
        pytest.param([failing(30, WEEK), working(5)], (30, 35, True), id="long outage"),
        pytest.param([failing(30, WEEK), working(2), working(900, DAY)], (30, 932, False), id="quiet night"),
    ],
)
def test_widespread_failure(groups, expected):
    activity = customer_activity(groups)
    assert (activity.failing, activity.active, activity.is_widespread) == expected


def test_common_error_is_the_one_that_most_customers_have():
    groups = [failing(3, error="http_500"), failing(2), failing(2, DAY)]
    assert customer_activity(groups).common_error == "tls_certificate"
    assert customer_activity([*groups, failing(1, error=None)]).common_error is None


@pytest.mark.parametrize(("count", "verdict"), [(0, "normal"), (1, "warn"), (35, "page")])
def test_verdict(count, verdict):
    assert CustomerActivity(35, count, None, WEEK).verdict == verdict


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        (failing(3), working(900), 1),
        (failing(3), failing(3), 2),
        (failing(2), failing(2), 1),
        (failing(2), working(2), 0),
    ],
)
def test_organizations_count_alone_and_together(first, second, expected):
    assert installation_activity({"first": [first], "second": [second]}).widespread_failures == expected


def test_customers_that_died_on_different_days_are_no_outage():
    assert not customer_activity([failing(2, WEEK), failing(1), working(2)]).is_outage


@pytest.mark.parametrize(
    ("errors", "explained"),
    [
        (["http_500", "http_410", "oauth2_failed"], set()),
        (["dns_failed", "dns_failed", "oauth2_failed"], set()),
        (["http_500", "http_410"] * 3, set()),
        (["dns_failed", "dns_timeout", "connect_failed", "http_410"], {"dns_failed", "dns_timeout", "connect_failed"}),
        (["http_410"] * 3, set()),
        (["http_403"] * 3 + ["dns_failed", None], {"http_403"}),
    ],
)
def test_outage_explains_only_the_symptom_that_most_customers_share(errors, explained):
    activity = customer_activity([working(2), *(failing(1, error=error) for error in errors)])
    assert (activity.verdict, set(filter(activity.explains, errors))) == ("page", explained)
