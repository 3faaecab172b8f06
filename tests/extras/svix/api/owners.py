"""An application with private resources of every kind."""

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

import pytest

from relay.extras.svix.api.resources import ROUTES
from tests.extras.svix.api.harness import DEADLINE, Organization
from tests.support.installation import eventually
from tests.support.servers.receiver import Receiver

PRIVATE = [route for route in ROUTES if not route.path.startswith(("/health", "/openapi.json", "/auth/logout"))]
READS = [route for route in PRIVATE if route.method == "GET"]
EVENT_TYPE = "private.type"
SCRIPT = "function handler(privateName) { return privateName; }"


@dataclass(frozen=True)
class Owner:
    """An organization with one of each resource. `ids` has a value for every path parameter."""

    organization: Organization
    ids: dict
    operational_endpoint: str
    secret: str
    body: dict

    def call(self, client, route, **other_ids):
        """Call a route for the owner's resources. Unknown fields are ignored, so one body suits every route."""
        ids = self.ids | ({"endpoint": self.operational_endpoint} if route.path.startswith("/operational") else {})
        body = None if route.method in ("GET", "DELETE") else self.body
        return client.request(route.method, route.path.format(**ids | other_ids), json=body)

    def state(self):
        return [self.call(self.organization.api, route).raise_for_status().json() for route in READS]

    def leaks(self, response):
        private = [value for name, value in self.ids.items() if name != "name"]
        return [each for each in (*private, self.operational_endpoint, self.secret, SCRIPT) if each in response.text]


@pytest.fixture(scope="module")
def hook_url():
    with Receiver() as receiver:
        yield receiver.url()


@pytest.fixture
async def owner(organization, app, hook_url):
    def post(path, **body):
        return organization.api.post(path, json=body).raise_for_status().json()

    def get(path):
        return organization.api.get(path).raise_for_status().json()

    since = (datetime.now(UTC) - timedelta(hours=1)).isoformat()
    post("/event-type", name=EVENT_TYPE, description="", schemas={"1": {"examples": [{}]}})
    endpoint = post(f"/app/{app}/endpoint", url=hook_url)["id"]
    task = post(f"/app/{app}/endpoint/{endpoint}/recover", since=since)["id"]

    async def task_is_finished():
        return get(f"/background-task/{task}")["status"] == "finished"

    await eventually(task_is_finished, DEADLINE, "the task has finished")
    message = post(f"/app/{app}/msg", eventType=EVENT_TYPE, payload={})["id"]

    async def attempts():
        return get(f"/app/{app}/attempt/msg/{message}")["data"]

    attempt = (await eventually(attempts, DEADLINE, "the message was sent"))[0]["id"]
    # The customer writes the script, because a portal token cannot change the organization's.
    settings = {"portal": {"transformations": True}}
    organization.native.patch(f"/tenants/{organization.id}", json=settings).raise_for_status()
    portal = organization.server.client(organization.portal_token(app))
    portal.patch(f"/app/{app}/endpoint/{endpoint}/transformation", json={"code": SCRIPT}).raise_for_status()
    return Owner(
        organization,
        {"app": app, "endpoint": endpoint, "msg": message, "attempt": attempt, "task": task, "name": EVENT_TYPE},
        post("/operational-webhook/endpoint", url=hook_url)["id"],
        get(f"/app/{app}/endpoint/{endpoint}/secret")["key"],
        {"name": "new", "description": "", "url": hook_url, "headers": {}, "since": since}
        | {"eventType": EVENT_TYPE, "payload": {}, "key": "whsec_" + "A" * 32, "code": SCRIPT, "enabled": True},
    )
