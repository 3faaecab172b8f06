"""A message's `deliverAt` holds its deliveries."""

from datetime import UTC, datetime, timedelta

import pytest

from tests.extras.svix.api.harness import load_sdk

MESSAGE = {"eventType": "trial.ending", "payload": {}}


async def test_sdk_schedules_a_message(organization, api, app, receiver):
    api.post(f"/app/{app}/endpoint", json={"url": receiver.url()}).raise_for_status()
    sdk, time = load_sdk(2), datetime.now(UTC).replace(microsecond=0) + timedelta(hours=1)
    with sdk.client(organization.server.url, organization.key) as svix:
        created = svix.message.create(app, sdk.api.MessageIn(event_type="trial.ending", payload={}, deliver_at=time))
        shown = [created, svix.message.get(app, created.id), *svix.message.list(app).data]
    assert [each.deliver_at for each in shown] == [time] * 3
    installation = organization.server.installation
    assert await installation.value("select count(*) from deliveries where due_at = $1", time) == 1


def test_header_is_the_default(api, app):
    time = datetime.now(UTC).replace(microsecond=0) + timedelta(hours=1)
    headers = {"Relay-Deliver-At": time.isoformat()}
    assert (
        datetime.fromisoformat(api.post(f"/app/{app}/msg", json=MESSAGE, headers=headers).json()["deliverAt"]) == time
    )
    past = api.post(f"/app/{app}/msg", json=MESSAGE | {"deliverAt": "2020-01-01T00:00:00Z"}, headers=headers)
    assert "deliverAt" not in past.raise_for_status().json()


@pytest.mark.parametrize("time", ["2999-12-01T09:00:00", "9000-01-01T00:00:00Z", "tomorrow"])
def test_invalid_time_is_rejected(api, app, time):
    response = api.post(f"/app/{app}/msg", json=MESSAGE | {"deliverAt": time})
    assert (response.status_code, response.json()["detail"][0]["loc"]) == (422, ["body", "deliverAt"])


@pytest.mark.parametrize("time", ["", "2020-01-01T00:00:00", 0])
def test_empty_or_past_time_needs_no_offset(api, app, time):
    response = api.post(f"/app/{app}/msg", json=MESSAGE | {"deliverAt": time})
    assert (response.status_code, "deliverAt" in response.json()) == (202, False)
