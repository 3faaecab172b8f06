"""An import copies each field of hosted Svix, or reports it. It never widens, reveals or revives anything."""

from datetime import UTC, datetime

import httpx
import pytest
from svix import models

from tests.extras.svix.api.sdk_operations import field_paths
from tests.extras.svix.importer.source import Source

QUERY = 'all("eu", not("internal"))'
FUTURE = "2999-01-01T00:00:00Z"
SCRIPT = "function handler(webhook) { return webhook; }"
COMMON = {"uid": "one", "metadata": {"plan": "pro"}, "throttleRate": 5}

COPIED = {
    "EventTypeOut": {
        "name": "a.b",
        "description": "A",
        "archived": True,
        "deprecated": True,
        "groupName": "g",
        "schemas": {"1": {"type": "object"}},
        "featureFlags": ["beta"],
        "featureFlag": "beta",
    },
    "ApplicationOut": {"name": "Ada", **COMMON},
    "EndpointOut": {
        "url": "https://example.com/a",
        "description": "A",
        "disabled": True,
        "eventTypes": ["a.b"],
        "channels": ["eu"],
        **COMMON,
    },
    "EndpointSecretOut": {"key": "whsec_" + "A" * 32},
    "EndpointHeadersOut": {"headers": {"x-team": "1"}},
    "EndpointTransformationOut": {"code": SCRIPT, "enabled": True, "variables": {"a": "b"}},
}
"""A value for each field that an import copies, by the SDK's model."""

REPORTED = {
    "EventTypeOut": {"featureFlagsQuery": QUERY},
    "EndpointOut": {"channelsQuery": QUERY, "expiry": FUTURE},
    "EndpointHeadersOut": {"sensitive": ["Authorization"]},
}
HARMLESS = {"updatedAt", "descriptionTranslations"}
IDENTITY = {"id", "createdAt"}


@pytest.fixture
def source():
    return Source()


def problems(source, organization):
    return [(each["kind"], each["paused"]) for each in source.import_into(organization)["problems"]]


@pytest.mark.parametrize("model", COPIED)
def test_every_field_of_the_sdk_is_copied_reported_or_harmless(model):
    assert field_paths(getattr(models, model)) - HARMLESS - IDENTITY == {*COPIED[model], *REPORTED.get(model, ())}


def test_copied_fields_arrive(source, organization, api):
    event_type = source.add("/event-type", "a.b", **COPIED["EventTypeOut"])
    application = source.add_application()
    source.change(application, **COPIED["ApplicationOut"])
    credentials = COPIED["EndpointSecretOut"] | COPIED["EndpointHeadersOut"]
    script = COPIED["EndpointTransformationOut"]
    endpoint = source.add_endpoint(application, **COPIED["EndpointOut"], **credentials, transformation=script)

    assert problems(source, organization) == []

    paths = [
        event_type,
        application,
        endpoint,
        *(f"{endpoint}/{each}" for each in ("secret", "headers", "transformation")),
    ]
    for path, fields in zip(paths, COPIED.values(), strict=True):
        copy = api.get(path).json()
        assert {name: copy[name] for name in fields} == fields
    for path in (application, endpoint):
        assert all(api.get(path).json()[name] == source.items[path][name] for name in IDENTITY)


@pytest.mark.parametrize("field", (REPORTED["EndpointOut"] | REPORTED["EndpointHeadersOut"]).items(), ids=str)
def test_reported_field_pauses_the_endpoint(source, organization, field):
    source.add_endpoint(source.add_application(), **dict([field]))
    assert problems(source, organization) == [("endpoints", True)]


def test_channels_query_matches_nothing_until_a_user_sets_channels(source, organization, api):
    endpoint = source.add_endpoint(source.add_application(), channels=["eu"])
    assert problems(source, organization) == []

    source.change(endpoint, channels=None, channelsQuery=QUERY)
    assert problems(source, organization) == [("endpoints", True)]
    assert api.get(endpoint).json()["channels"] == ["not-imported"]

    api.patch(endpoint, json={"channels": ["eu-public"], "disabled": False}).raise_for_status()
    assert problems(source, organization) == [("endpoints", False)]
    assert api.get(endpoint).json()["channels"] == ["eu-public"]


def test_expired_endpoint_is_disabled(source, organization, api):
    application = source.add_application()
    expired = source.add_endpoint(application, expiry="2020-01-01T00:00:00Z")
    assert problems(source, organization) == []
    assert api.get(expired).json()["disabled"] is True


def test_endpoint_that_a_user_enabled_is_disabled_once_it_expires(source, organization, api):
    endpoint = source.add_endpoint(source.add_application(), expiry=FUTURE)
    source.import_into(organization)
    api.patch(endpoint, json={"disabled": False}).raise_for_status()

    source.items[endpoint]["expiry"] = datetime.now(UTC).isoformat()  # Its `updatedAt` stays.
    source.import_into(organization)

    assert api.get(endpoint).json()["disabled"] is True


def test_type_with_a_flags_query_stays_hidden(source, organization, api):
    source.add_application()
    event_type = source.add("/event-type", "a.b", name="a.b", featureFlags=["beta"])
    source.import_into(organization)
    source.change(event_type, featureFlags=None, **REPORTED["EventTypeOut"])

    assert problems(source, organization) == [("event_types", False)]

    customer = organization.server.client(organization.portal_token("ada", featureFlags=["beta"]))
    assert customer.get("/event-type").json()["data"] == []


@pytest.mark.parametrize("kind", ["oauth", "mtls"])
def test_authentication_pauses_the_endpoint(source, organization, kind):
    application = source.add_application()
    for is_enabled in (True, False):
        source.items[f"{source.add_endpoint(application)}/{kind}"] = {"enabled": is_enabled}
    assert problems(source, organization) == [("endpoints", True)]


def test_destinations_are_named(source, organization):
    source.items[f"{source.add_application()}/destination"] = {"data": [{"id": "sink_1"}], "done": True}
    (problem,) = source.import_into(organization)["problems"]
    assert "sink_1" in problem["reasons"][0]


def test_denied_reads_are_problems(source, organization):
    application = source.add_application()
    for path in (f"{application}/destination", f"{source.add_endpoint(application)}/oauth"):
        source.responses[path] = httpx.Response(403, json={"detail": "No"})
    assert sorted(problems(source, organization)) == [("applications", False), ("endpoints", True)]


def test_denied_read_does_not_resume_an_endpoint_with_authentication(source, organization):
    oauth = f"{source.add_endpoint(source.add_application())}/oauth"
    source.items[oauth] = {"enabled": True}
    source.import_into(organization)

    source.responses[oauth] = httpx.Response(403, json={"detail": "No"})

    assert problems(source, organization) == [("endpoints", True)]
