"""Create and read the sources that a configuration file describes."""

from relay.domain import ids
from tests.services.sources.management import SOURCES


async def listed(harness, path=SOURCES):
    return {each["name"]: each for each in (await harness.get(path)).json()["data"]}


async def create_all(harness, config):
    reply = await harness.send("POST", "/v1/config/apply", {"config": config})
    assert reply.status == 200, reply
    assert "hunter" not in str(reply.json())
    return reply.json()["changes"]


async def signing_secret(harness, name):
    endpoint_id = ids.parse(ids.ENDPOINT, (await listed(harness, "/v1/endpoints"))[name]["id"])
    return (await harness.api.state.deps.destinations.read([endpoint_id]))[endpoint_id].secret.expose()
