"""Subjects, ordering keys and payload retention of messages, with a real dispatcher."""

from hashlib import sha256

import pytest

from tests.extras.svix.api.harness import DEADLINE, load_sdk
from tests.extras.svix.api.resources import MESSAGE, add_endpoint, post
from tests.support.installation import eventually

pytestmark = pytest.mark.usefixtures("app")


@pytest.mark.parametrize(("value", "subject"), [(b"grace", "grace"), (b"Zo\xeb", "Zoë"), (b"x" * 300, "x" * 255)])
async def test_relay_headers_are_honored(server, organization, api, value, subject):
    headers = {b"relay-subject": value, b"relay-ordering-key": value}
    message = api.post("/app/ada/msg", json=MESSAGE | {"channels": ["eu"]}, headers=headers).raise_for_status()
    ((key,),) = await server.installation.fetch(
        "select ordering_key_of(forwarded) from journal j join tenants t on t.id = tenant where parent = $1",
        organization.id,
    )
    assert key == ("grace" if value == b"grace" else sha256(value).hexdigest())
    assert organization.native.post("/erasures?tenant=*", json={"subject": subject, "now": True}).json()["count"] == 1
    shown = api.get(f"/app/ada/msg/{message.json()['id']}").json()
    assert (shown["payload"], shown["channels"]) == ({"expired": True}, None)


async def test_message_retention_applies_unless_it_is_turned_off(server, organization, api):
    assert organization.native.get(f"/tenants/{organization.id}").json()["svix_payload_retention"] is True
    organization.native.patch(f"/tenants/{organization.id}", json={"svix_payload_retention": False}).raise_for_status()
    messages = [post(api, payloadRetentionHours=1).json()]
    organization.native.patch(f"/tenants/{organization.id}", json={"svix_payload_retention": True}).raise_for_status()
    for hours, days in (("soon", None), (None, None), (None, 5), (2, 90)):
        messages.append(post(api, payloadRetentionHours=hours, payloadRetentionPeriod=days).json())
    own = "tenant in (select id from tenants where parent = $1)"

    async def run(sql):
        return await server.installation.fetch(f"{sql} where {own}", organization.id)

    async def are_queued():
        return len(await run("select from payload_expiries")) == 2

    async def expired():
        payloads = [api.get(f"/app/ada/msg/{each['id']}").json()["payload"] for each in reversed(messages)]
        return [each == {"expired": True} for each in payloads] if payloads[0] == {"expired": True} else None

    await eventually(are_queued, DEADLINE, "the scan")
    due = await run("select round(extract(epoch from due_at - now()) / 3600) from payload_expiries")
    assert sorted(hours for (hours,) in due) == [2, 120]
    await run("update journal set committed_at = committed_at - interval '2 hours'")
    await run("update payload_expiries set due_at = now()")
    await eventually(expired, DEADLINE, "the last message's expiry")
    assert await expired() == [True, False, False, False, False]


async def test_dispatcher_expires_a_payload(organization, api):
    organization.native.patch(f"/tenants/{organization.id}", json={"payload_retention_seconds": 1}).raise_for_status()
    message = post(api, key="once").json()

    async def has_expired():
        return api.get(f"/app/ada/msg/{message['id']}").json()["payload"] == {"expired": True}

    await eventually(has_expired, DEADLINE, "the payload's expiry")
    assert post(api, key="once").json() == message | {"payload": {"expired": True}}


def test_message_that_waits_for_its_erasure_is_not_resent(organization, api, receiver):
    endpoint = add_endpoint(api, receiver.url("/status/500"), "failing")
    message = api.post("/app/ada/msg", json=MESSAGE, headers={"relay-subject": "grace"}).json()["id"]
    assert organization.native.post("/erasures?tenant=*", json={"subject": "grace"}).json()["status"] == "running"

    resent = api.post(f"/app/ada/msg/{message}/endpoint/{endpoint}/resend")

    assert (resent.status_code, resent.json()["code"]) == (400, "missing_payload")


def test_bulk_expunge_erases_the_listed_messages_of_the_application(organization, api):
    api.post("/app", json={"name": "Other", "uid": "other"}).raise_for_status()
    by_id, kept, foreign = (post(api, app=app).json()["id"] for app in ("ada", "ada", "other"))
    post(api, eventId="by-event-id").raise_for_status()
    sdk = load_sdk(2)

    def expunge(*references):
        with sdk.client(organization.server.url, organization.key) as svix:
            return svix.message.bulk_expunge_content("ada", sdk.api.BulkExpungeContentsIn(ids=references)).results

    erased, absent = dict.fromkeys([by_id, "by-event-id"], "expunged"), dict.fromkeys([foreign, "no"], "not-found")
    assert expunge(by_id, *erased, *absent) == erased | absent
    assert expunge(by_id) == {by_id: "not-found"}
    paths = [f"ada/msg/{by_id}", "ada/msg/by-event-id", f"ada/msg/{kept}", f"other/msg/{foreign}"]
    payloads = [api.get(f"/app/{path}").json()["payload"] for path in paths]
    assert payloads == [{"expired": True}] * 2 + [MESSAGE["payload"]] * 2
