"""A customer who is signed in to the portal's pages."""

import re
from dataclasses import dataclass
from urllib.parse import urlencode

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.portal.app import create_portal
from tests.extras.console.harness import FORM, Page
from tests.gateway.api.harness import attempt_record
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.questions import answer_to

BASE = "/portal/acct_org"
HOSTILE = "\"'><x-evil onload=alert(1)>\u202egpj.exe"
JARGON = re.compile(
    r"\b(B[1-4]|journal|quorum|receipt|dead.letter|re-?drive|tenant|consumer|breaker|RELAY_\w+)\b", re.IGNORECASE
)


@dataclass
class Customer:
    """A signed-in customer with an endpoint, a failed delivery and a replay. `ids` is keyed by path segment."""

    app: object
    token: str
    ids: dict[str, str]

    def path(self, template):
        filled = re.sub(r"(\w+)/\{id\}", lambda found: f"{found[1]}/{self.ids[found[1]]}", template)
        return filled.replace("{type:path}", "invoice.paid")

    async def open(self, method, path, **fields):
        body = urlencode(fields).encode()
        return Page(await call(self.app, method, self.path(path), headers=[bearer(self.token), FORM], body=body))

    async def save(self, path, **fields):
        """Post a form, and answer its question if it has one."""
        page = await self.open("POST", path, **fields)
        return await self.open("POST", path, **fields | answer_to(page)) if answer_to(page) else page


async def new_session(organization, uid="ada", **fields):
    organization.act_in()
    return (await organization.harness.send("POST", f"/v1/tenants/{uid}/portal-sessions", fields)).json()


async def customer(organization, uid):
    harness = organization.harness
    token = (await new_session(organization, uid))["token"]
    await harness.send("PATCH", "/v1/tenants/acct_org", {"portal": {"transformations": True}})
    await harness.send("PUT", "/v1/event-types/invoice.paid", {"description": HOSTILE, "example": {HOSTILE: HOSTILE}})
    field = {"description": HOSTILE, "const": HOSTILE}
    await harness.send("PUT", "/v1/schemas/invoice.paid/v1", {"properties": {HOSTILE: field}})
    organization.act_in(uid)
    endpoint = await harness.create(url=f"https://{uid}.example.com/", description=HOSTILE, headers={"X-Key": "k3y"})
    event = await harness.post_event()
    claimed = await harness.claim()
    failure = attempt_record(
        claimed,
        DeliveryTransition.DEAD_LETTER,
        OutcomeClass.PERMANENT,
        status_code=422,
        dead_reason=DeadReason.EXHAUSTED,
    )
    await harness.queue.record([failure._replace(snippet=HOSTILE)])
    replay = await harness.send(
        "POST", f"/v1/endpoints/{endpoint['id']}/replays", {"since": "2020-01-01", "mode": "all"}
    )
    recovery = await harness.send("POST", "/v1/recoveries", {"since": "2020-01-01", "endpoint": endpoint["id"]})
    ids = {
        "endpoints": endpoint["id"],
        "events": event["receipt_id"],
        "deliveries": str(claimed.id),
        "recoveries": recovery.json()["id"],
        "replays": replay.json()["id"],
    }
    return Customer(create_portal(harness.api.state.deps), token, ids)
