"""Sending back the response of a GET changes nothing."""

import pytest

from tests.extras.svix.api.deliveries import URL, native_endpoint

pytestmark = pytest.mark.usefixtures("app")

ADA = {"relay-tenant": "ada"}
SCRIPT = "function handler(webhook) { return webhook; }"


def send_back(api, path, *methods):
    shown = api.get(path).raise_for_status().json()
    for method in methods:
        response = api.request(method, path, json=shown)
        assert response.is_success, response.text


@pytest.mark.parametrize(("action", "types"), [("pause", ["invoice.*"]), ("disable", ["*", "unregistered"])])
def test_endpoint(organization, action, types):
    fields = {
        "url": URL,
        "uid": "one",
        "event_types": types,
        "rate_per_second": 0.5,
        "headers": {"Authorization": "Bearer hidden", "X-Team": "a"},
        "transformation": {"code": SCRIPT, "variables": {"TOKEN": "hidden"}},
    }
    created = organization.native.post("/endpoints", json=fields, headers=ADA).raise_for_status().json()
    organization.native.post(f"/endpoints/{created['id']}/{action}", headers=ADA).raise_for_status()
    before = native_endpoint(organization)
    send_back(organization.api, "/app/ada/endpoint/one", "PATCH", "PUT")
    send_back(organization.api, "/app/ada/endpoint/one/headers", "PATCH", "PUT")
    send_back(organization.api, "/app/ada/endpoint/one/transformation", "PATCH")
    assert native_endpoint(organization) == before

    organization.api.patch("/app/ada/endpoint/one", json={"disabled": True, "description": "New"}).raise_for_status()
    after = native_endpoint(organization)
    assert (after["description"], after["state"]) == ("New", before["state"])


def test_application(organization):
    change = {"uid": "ada@example.com", "metadata": {"seats": 3, "tags": ["a"]}}
    before = organization.native.patch("/tenants/ada", json=change).raise_for_status().json()
    send_back(organization.api, f"/app/{before['id']}", "PATCH", "PUT")
    assert organization.native.get(f"/tenants/{before['id']}").json() == before


def test_event_type(organization):
    entry = {"name": "a.b", "description": "", "featureFlags": ["x", "y"], "schemas": {"1": {"maximum": 1.5}}}
    organization.api.post("/event-type", json=entry).raise_for_status()
    organization.native.put("/event-types/a.b", json={"description": "A", "example": {"a": 1}}).raise_for_status()

    def read():
        shown = organization.api.get("/event-type/a.b").json() | organization.native.get("/event-types/a.b").json()
        return shown | {"updatedAt": None, "updated_at": None}

    before = read()
    send_back(organization.api, "/event-type/a.b", "PATCH", "PUT")
    assert read() == before
