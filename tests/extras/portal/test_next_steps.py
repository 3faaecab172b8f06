"""The portal's pages agree with themselves, and lead to the step that gets the missed events."""

import json
import re

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from relay.extras.portal.app import create_portal
from relay.extras.portal.pages.deliveries import routes
from tests.extras.portal.customer import BASE, Customer, new_session
from tests.gateway.api.harness import attempt_record
from tests.services.failures.disabling import act, disable_as_failing
from tests.services.resending import recoveries, replays
from tests.services.resending.recoveries import recover, step
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.failing import exhaust, fail, succeed


async def sign_in(harness, organization):
    ada = Customer(create_portal(harness.api.state.deps), (await new_session(organization))["token"], {})
    organization.act_in("ada")
    return ada


async def test_delivery_that_ends_while_its_page_loads_shows_its_attempt(harness, organization, monkeypatch):
    ada = await sign_in(harness, organization)
    await harness.create()
    await harness.post_event()
    claimed = await harness.claim()
    explain_receipt = routes.explain_receipt

    async def explain_after_success(*arguments):
        await harness.queue.record([attempt_record(claimed, DeliveryTransition.ACK, OutcomeClass.SUCCESS)])
        return await explain_receipt(*arguments)

    monkeypatch.setattr(routes, "explain_receipt", explain_after_success)
    page = await ada.open("GET", f"{BASE}/deliveries/{claimed.id}")
    assert 'data-cause="delivered"' in page.markup
    assert 'id="response-1"' in page.markup


async def test_deleted_chat_has_one_remedy_after_it_is_reenabled(harness, organization):
    ada = await sign_in(harness, organization)
    endpoint = await harness.create(url="slack://T1/B2", secret="s3cretToken")
    await harness.post_event()
    fields = {"status_code": 404, "dead_reason": DeadReason.PERMANENT_FAILURE}
    failure = attempt_record(await harness.claim(), DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, **fields)
    await harness.queue.record([failure._replace(endpoint_feedback=EndpointFeedback(responded=True, disable=True))])
    await harness.send("POST", f"/v1/endpoints/{endpoint['id']}/resume")
    page = await ada.open("GET", f"{BASE}/endpoints/{endpoint['id']}")
    assert 'data-remedy="add"' in page.markup
    assert 'id="advice"' not in page.markup


async def test_empty_recovery_links_to_resending_past_events(harness, organization):
    ada = await sign_in(harness, organization)
    endpoint = await harness.create()
    recovery = await recover(harness, endpoint=endpoint["id"])
    page = await ada.open("GET", f"{BASE}/recoveries/{recovery['id']}")
    assert f'href="{BASE}/endpoints/{endpoint["id"]}/replay"' in page.markup


@pytest.mark.parametrize("dry_run", [False, True])
@pytest.mark.parametrize("kind", ["recoveries", "replays"])
async def test_progress_page_follows_a_job_until_it_ends_or_is_stopped(harness, organization, kind, dry_run):
    ada = await sign_in(harness, organization)
    await harness.post_event()
    endpoint = await harness.create()

    async def start():
        if kind == "replays":
            path = await replays.start(harness, endpoint, dry_run=dry_run)
        else:
            path = await recoveries.start(harness, endpoint=endpoint["id"], missing_since="2020-01-01", dry_run=dry_run)
        return BASE + path.removeprefix("/v1")

    stopped, finished = await start(), await start()
    assert f"{stopped}/cancel" in (await ada.open("GET", stopped)).values("action")
    await ada.open("POST", f"{stopped}/cancel")
    await replays.finish(harness)
    while await step(harness):
        pass

    assert (await ada.open("GET", stopped)).states == ["warn"]
    page = await ada.open("GET", finished)
    assert page.states == ([] if dry_run else ["good"])
    can_send = dry_run and kind == "recoveries"
    assert page.values("action") == ([f"{BASE}/endpoints/{endpoint['id']}/recover"] if can_send else [])


async def test_resume_and_recovery_offer_what_passed_while_the_endpoint_was_turned_off(harness, organization):
    ada = await sign_in(harness, organization)
    endpoint = await harness.create(when_disabled="skip")
    await act(harness, endpoint, "disable")
    await harness.post_event()
    await act(harness, endpoint, "resume")
    recovery = await recover(harness, since=None, endpoint=endpoint["id"])

    resumed = await ada.open("GET", f"{BASE}/endpoints/{endpoint['id']}?notice=resumed")
    result = await ada.open("GET", f"{BASE}/recoveries/{recovery['id']}")

    fields = result.form("turned_off_since")
    assert resumed.form("turned_off_since")["turned_off_since"] == fields["turned_off_since"]
    await ada.open("POST", f"{BASE}/endpoints/{endpoint['id']}/recover", **fields)
    while await step(harness):
        pass
    assert await harness.count("deliveries where status = 'pending'") == 1


async def test_endpoint_that_was_disabled_and_then_paused_is_not_turned_off(harness, organization):
    ada = await sign_in(harness, organization)
    paused, turned_off = [await harness.create(name=name, when_disabled="skip") for name in ("first", "second")]
    await disable_as_failing(harness, paused)
    await act(harness, paused, "pause")
    await act(harness, turned_off, "disable")
    for endpoint, cause in ((paused, "paused_while_disabled"), (turned_off, "disabled_by_user")):
        assert (await ada.open("GET", f"{BASE}/endpoints/{endpoint['id']}")).values("data-cause") == [cause]


async def test_session_is_warned_of_missing_events_without_a_command(harness, organization):
    ada = await sign_in(harness, organization)
    endpoint = await harness.create(when_disabled="skip")
    await disable_as_failing(harness, endpoint)
    await harness.post_event()
    resumed = await call(harness.api, "POST", f"/v1/endpoints/{endpoint['id']}/resume", headers=[bearer(ada.token)])
    (warning,) = resumed.json()["warnings"]
    assert "`" not in warning


@pytest.mark.parametrize("owner", ["customer", "organization"])
async def test_only_a_scripts_owner_can_review_it_and_dismiss_its_failures(harness, organization, owner):
    organization.act_in()
    await harness.send("PATCH", "/v1/tenants/acct_org", {"portal": {"transformations": True}})
    ada = await sign_in(harness, organization)
    script = {"code": "function handler(webhook) { throw new Error('no') }"}
    body = {"url": "https://example.com/hook", "transformation": script}
    if owner == "customer":
        headers = [bearer(ada.token), ("content-type", "application/json")]
        created = await call(harness.api, "POST", "/v1/endpoints", headers=headers, body=json.dumps(body).encode())
    else:
        created = await harness.send("POST", "/v1/endpoints", body)
    page = f"{BASE}/endpoints/{created.json()['id']}"
    await harness.post_event()
    claimed, reason = await harness.claim(), DeadReason.TRANSFORMATION_FAILED
    failure = attempt_record(claimed, DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=reason)
    await harness.queue.record([failure])

    assert (await ada.open("GET", f"{BASE}/deliveries/{claimed.id}")).values("data-script-owner") == [owner]
    shown = await ada.open("GET", page)
    assert (shown.values("data-missing"), f"{page}/dismiss" in shown.values("href")) == (["1"], owner == "customer")


async def test_recover_is_a_button_only_while_it_would_send_something(harness, organization):
    ada = await sign_in(harness, organization)
    path = f"{BASE}/endpoints/{(await harness.create())['id']}"
    button = re.compile(rf'<a class="button[^"]*" href="{path}/recover"')

    async def has_button():
        return [bool(button.search((await ada.open("GET", each)).markup)) for each in (path, f"{BASE}/deliveries")]

    await harness.post_event()
    assert await has_button() == [False, False]
    await fail(harness)
    await harness.send("PATCH", f"/v1{path.removeprefix(BASE)}", {"url": "https://example.com/corrected"})
    assert await has_button() == [True, True]
    await succeed(harness)
    assert await has_button() == [False, False]
    await harness.post_event()
    await exhaust(harness)
    assert await has_button() == [True, True]


async def test_waiting_retry_stays_in_view_after_a_success(harness, organization):
    ada = await sign_in(harness, organization)
    endpoint = await harness.create()
    await harness.post_event()
    await fail(harness)
    await harness.sql("update deliveries set due_at = now() + interval '1 hour'")
    await harness.post_event()
    await succeed(harness)
    assert "wait" in (await ada.open("GET", f"{BASE}/endpoints/{endpoint['id']}")).values("id")


async def test_resend_to_a_stopped_endpoint_offers_to_resume_it(harness, organization):
    ada = await sign_in(harness, organization)
    endpoint = await harness.create()
    await harness.post_event()
    await exhaust(harness)
    await disable_as_failing(harness, endpoint)
    url = f"{BASE}/endpoints/{endpoint['id']}"
    progress = (await ada.open("POST", f"{url}/replay", mode="listed")).location
    assert f"{url}/resume" in (await ada.open("GET", progress)).values("action")
    await ada.open("POST", f"{url}/resume")
    assert f"{url}/resume" not in (await ada.open("GET", progress)).values("action")
