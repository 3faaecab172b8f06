"""The duplicates that the real 0.11.0 kept become events after an upgrade, and after a rollback."""

import json
from contextlib import nullcontext
from urllib.parse import urlsplit

import pytest

from tests.released.database.vendors import sign
from tests.support.installation import api
from tests.support.releases import PREVIOUS, ReleasedCode
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import from_release, stop_and_migrate
from tests.system.ingest.vendor_installation import new_key

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]
old, installation = upgrading.old, upgrading.installation

PAYLOADS = "select payload from journal where source = 'desk' and erased_at is null order by number"
SOURCE = {
    "name": "desk",
    "provider": "github",
    "secret": "first-secret",
    "id_from": "body:ticket",
    "subject_from": "body:user",
}


def send(client, source, **fields):
    body = json.dumps(fields).encode()
    headers = {
        "content-type": "application/json",
        "x-github-event": "push",
        "x-hub-signature-256": f"sha256={sign(SOURCE['secret'], body)}",
    }
    client.post(urlsplit(source["ingest_url"]).path, content=body, headers=headers).raise_for_status()


async def stored(installation):
    return [json.loads(payload)["n"] for (payload,) in await installation.fetch(PAYLOADS)]


@from_release("0.11.0")
@pytest.mark.parametrize("rolls_back", [False, True])
async def test_kept_duplicates_outlive_their_secret_and_first_copy_but_not_its_subject(
    installation, tmp_path, rolls_back
):
    with api(installation.services[0]) as client:
        key = client.headers["authorization"] = new_key(client, scopes=["operator"])
        source = client.post("/v1/sources", json=SOURCE).raise_for_status().json()
        # It keeps the second request with each ticket as a duplicate.
        send(client, source, ticket="a", n=1)
        send(client, source, ticket="a", n=2)
        send(client, source, ticket="b", n=3)
        send(client, source, ticket="b", n=4)
        send(client, source, ticket="c", n=5, user="ada")
        send(client, source, ticket="c", n=6)
    assert await stored(installation) == [1, 3, 5]

    await stop_and_migrate(installation)
    with ReleasedCode(PREVIOUS, tmp_path / "previous").running_in(installation) if rolls_back else nullcontext():
        gateway = installation.gateway()
    with api(gateway) as client:
        client.headers["authorization"] = key
        path = f"/v1/sources/{source['id']}"
        send(client, source, ticket="a", n=1)
        assert client.get(f"{path}/rejections").json()["total"] == 3

        (first_copy,) = client.get("/v1/receipts", params={"event_id": "b"}).json()["data"]
        client.delete(f"/v1/receipts/{first_copy['receipt_id']}/payload").raise_for_status()
        client.post("/v1/erasures", json={"subject": "ada", "now": True}).raise_for_status()

        client.patch(path, json={"secret": "second-secret"}).raise_for_status()
        client.post(f"{path}/rejections/retry").raise_for_status()  # The previous release needs this call.
        assert client.get(f"{path}/rejections").json()["total"] == 0
    assert await stored(installation) == [1, 2, 4]
