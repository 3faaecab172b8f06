"""Allow and preview scripts."""

from tests.gateway.api.harness import ENDPOINTS

SAMPLE = {"type": "invoice.paid", "payload": 9007199254740993}


async def preview(harness, endpoint, **fields):
    return await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/transformation/test", fields)


async def allow_scripts(harness, organization):
    reply = await harness.send("PATCH", f"/v1/tenants/{organization.id}", {"portal": {"transformations": True}})
    assert reply.json()["portal"]["transformations"]
    organization.act_in("ada")


def pointers(reply):
    assert reply.status == 422, reply
    return [each["pointer"] for each in reply.json()["errors"]]
