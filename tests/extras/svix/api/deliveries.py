"""Helpers for tests that follow deliveries to the receiver."""

import time

from tests.extras.svix.api.harness import DEADLINE

URL = "https://example.com/hook"
SECRET = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"


def post_event(organization, event_type="invoice.paid", tenant="ada"):
    """Post an event to a customer, and return the names of its deliveries' endpoints."""
    headers = {"relay-tenant": tenant, "relay-event-type": event_type}
    accepted = organization.native.post("/events", json={"n": 1}, headers=headers).raise_for_status().json()
    return [delivery["consumer"] for delivery in accepted["deliveries"]]


def native_endpoint(organization, tenant="ada"):
    """Return a customer's newest endpoint as Relay's own API shows it."""
    return organization.native.get("/endpoints", headers={"relay-tenant": tenant}).json()["data"][0]


def change_natively(organization, **changes):
    path = f"/endpoints/{native_endpoint(organization)['id']}"
    organization.native.patch(path, json=changes, headers={"relay-tenant": "ada"}).raise_for_status()


def recover(organization, **fields):
    """Run a recovery of the customer's whole history, and return the finished job."""
    native, tenant = organization.native, {"relay-tenant": "ada"}
    started = native.post("/recoveries", json={"since": "2021-01-01T00:00:00Z", **fields}, headers=tenant)
    path = f"/recoveries/{started.raise_for_status().json()['id']}"
    eventually(lambda: native.get(path, headers=tenant).json()["finished_at"])
    return native.get(path, headers=tenant).json()


def verifies(sdk, secret, arrival):
    try:
        sdk.webhooks.Webhook(secret).verify(arrival.body, dict(arrival.headers))
    except sdk.webhooks.WebhookVerificationError:
        return False
    return True


def eventually(condition):
    deadline = time.monotonic() + DEADLINE
    while not condition():
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.02)
