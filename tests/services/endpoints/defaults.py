"""Set an organization's endpoint defaults, and read which fields the API rejected."""


def rejected(reply):
    assert reply.status == 422, reply.json()
    return reply.json()["errors"][0]["pointer"]


async def set_defaults(harness, tenant, **defaults):
    return await harness.send("PATCH", f"/v1/tenants/{tenant}", {"endpoint_defaults": defaults})
