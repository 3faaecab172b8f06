"""Test the setup of a vendor without JavaScript, for a first and for later sources and handlers."""

import re
from dataclasses import replace
from urllib.parse import urlsplit

import pytest

from relay.domain.auth.secret import Secret, warn_of_env_syntax
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.extras.console.harness import ConsoleHarness
from tests.gateway.api.harness import DEADLINE
from tests.support.asgi import call
from tests.support.installation import eventually
from tests.support.vendor_requests import signed_request

SOURCES = "/console/settings/sources"
URL = "https://example.com/hook"


async def start(admin, provider="github"):
    """Create a source with the suggested name, and return the path of its setup."""
    path = f"{SOURCES}/new/{provider}"
    return (await admin.post(path, (await admin.get(path)).form("name"))).location


async def save_secret(admin, setup, secret):
    return await admin.post(setup, (await admin.get(setup)).form("secret") | {"secret": secret})


async def add_handler(admin, setup, url=URL):
    return await admin.post(setup, (await admin.get(f"{setup}/handler")).form("url") | {"url": url})


async def post_from_github(harness, admin, setup, secret="right"):
    (url,) = (await admin.get(setup)).texts('id="ingest-url"')
    request = signed_request("github", urlsplit(url).path, secret=secret)
    return (await call(harness.app, "POST", request.url, headers=request.headers.items(), body=request.body)).status


async def listed(harness, path):
    return (await harness.relay.get(f"/v1/{path}")).json()["data"]


async def deliver(harness):
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)


async def is_set_up(admin, setup):
    return bool((await admin.get(setup)).texts("data-set-up"))


async def ready_for_events(admin, secret="right"):
    setup = await start(admin)
    await save_secret(admin, setup, secret)
    await add_handler(admin, setup)
    return setup


async def test_only_a_request_that_this_source_verified_completes_the_setup(harness, admin):
    setup = await ready_for_events(admin)
    source = f"/v1/sources/{setup.split('/')[-2]}"
    await harness.relay.send("POST", f"{source}/test", {})
    await deliver(harness)
    assert ((await admin.get(setup)).values("data-result"), await is_set_up(admin, setup)) == (["good"], False)

    await post_from_github(harness, admin, setup)
    await deliver(harness)
    await eventually(lambda: is_set_up(admin, setup), DEADLINE, "the source is set up")

    await harness.relay.send("DELETE", source)
    assert (await admin.get(await start(admin))).values("data-result") == ["waiting"]


async def test_the_setup_is_incomplete_until_every_kept_request_was_retried(harness, admin):
    setup = await ready_for_events(admin)
    await post_from_github(harness, admin, setup, secret="forged")
    await post_from_github(harness, admin, setup)
    await deliver(harness)

    async def waits_for_a_retry():
        return (await admin.get(setup)).values("data-result") == ["unretried", "good"]

    await eventually(waits_for_a_retry, DEADLINE, "the source has recorded its event")
    assert not await is_set_up(admin, setup)
    await harness.relay.send("POST", f"/v1/sources/{setup.split('/')[-2]}/rejections/retry")
    await eventually(lambda: is_set_up(admin, setup), DEADLINE, "the source is set up")


async def test_a_corrected_secret_continues_a_retry_that_ran_out_of_time(harness, admin):
    setup = await ready_for_events(admin, secret="wrong")
    for _ in range(2):
        await post_from_github(harness, admin, setup)
    harness.relay.api.state.deps = replace(harness.relay.api.state.deps, rejection_retry_seconds=0)
    admin.app = ConsoleHarness.wrapping(harness.relay).app
    await save_secret(admin, setup, "right")
    assert len(await harness.relay.sql("select from deliveries")) == 2


@pytest.mark.parametrize(("secret", "mark"), [("right", "data-good-news"), ("still wrong", "data-warning")])
async def test_a_retry_is_a_warning_only_if_a_request_is_still_rejected(harness, admin, secret, mark):
    setup = await start(admin)
    await save_secret(admin, setup, "wrong")
    await post_from_github(harness, admin, setup)

    saved = await save_secret(admin, setup, secret)

    assert [each for each in ("data-good-news", "data-warning") if each in saved.markup] == [mark]


async def test_a_handlers_url_in_another_spelling_is_a_duplicate(admin):
    setup = await ready_for_events(admin)
    assert "url-error" in (await add_handler(admin, setup, "HTTPS://Example.com/hook")).values("id")


async def test_reopening_the_result_of_a_retry_shows_the_source(admin):
    page = (await start(admin)).removesuffix("/setup")
    assert (await admin.get(f"{page}/rejections/retry")).location == page


async def test_a_sources_page_pauses_and_resumes_only_its_handlers(harness, admin):
    setup = await ready_for_events(admin)
    page = setup.removesuffix("/setup")
    await harness.relay.create(name="analytics", event_types=["github.*"])
    disabled = await harness.relay.create(name="old", source="github")
    await harness.relay.send("POST", f"/v1/endpoints/{disabled['id']}/disable")

    async def states():
        return {each["name"]: each["state"] for each in await listed(harness, "endpoints")}

    confirmation = await admin.get(f"{page}/pause")
    assert (confirmation.values("data-handler"), confirmation.values("data-other")) == (["github"], ["analytics"])
    await admin.post(f"{page}/pause", confirmation.form("handlers"))
    assert await states() == {"github": "paused", "analytics": "active", "old": "disabled"}
    assert await post_from_github(harness, admin, setup) == 200
    assert (await admin.get(page)).values("data-status")[0] == "paused"

    confirmation = await admin.get(f"{page}/resume")
    assert confirmation.values("data-stake") == ["sent"]
    await admin.post(f"{page}/resume", confirmation.form("handlers"))
    assert await states() == {"github": "active", "analytics": "active", "old": "disabled"}


async def test_every_account_and_handler_is_linked_and_signed(harness, admin):
    for provider in ("github", "github", "shopify"):
        setup = await start(admin, provider)
        await save_secret(admin, setup, "vendors-secret")
        page = await add_handler(admin, setup)
        assert (page.status, "vendors-secret" in page.markup) == (200, False)
    assert "url-error" in (await add_handler(admin, setup)).values("id")
    assert (await add_handler(admin, setup, f"{URL}/2")).values("data-handler") == ["shopify-2", "shopify"]
    assert (await add_handler(admin, await start(admin, "token"))).texts('id="signing-secret"')
    links = [(each["source"], each["sign_as_vendor"]) for each in await listed(harness, "endpoints")]
    assert links == [(name, True) for name in ("token", "shopify", "shopify", "github-2", "github")]


async def test_secret_is_saved_after_other_endpoints_and_sources_appear(harness, admin):
    setup = await start(admin)
    page = await admin.get("/console/")
    assert setup in page.values("action")
    await harness.relay.create(event_types=["order.*"])
    await start(admin, "stripe")
    await admin.post(setup, page.form("secret") | {"secret": "right"})
    assert await post_from_github(harness, admin, setup) == 200


async def test_corrected_secret_recovers_the_request_that_came_first(harness, admin):
    setup = await start(admin)
    assert await post_from_github(harness, admin, setup) == 503
    await save_secret(admin, setup, "wrong")
    assert (await add_handler(admin, setup, "nonsense")).status == 422
    assert (await add_handler(admin, setup)).values("data-result") == ["rejected"]
    await save_secret(admin, setup, "right")
    assert (await admin.get(setup)).values("data-result") == ["wait"]
    assert len(await harness.relay.sql("select from deliveries")) == 1


async def test_first_handler_gets_past_events_and_a_second_those_since_its_form_opened(harness, admin):
    setup = await start(admin)
    await save_secret(admin, setup, "right")
    await post_from_github(harness, admin, setup)
    await add_handler(admin, setup)
    form = (await admin.get(f"{setup}/handler")).form("url")
    await post_from_github(harness, admin, setup)
    await admin.post(setup, form | {"url": f"{URL}/2"})
    for handler, event in zip(await listed(harness, "endpoints"), await listed(harness, "receipts"), strict=True):
        (replay,) = await listed(harness, f"endpoints/{handler['id']}/replays")
        covered = await listed(harness, f"receipts?since={replay['since']}&until={replay['until']}")
        assert (replay["mode"], [each["receipt_id"] for each in covered]) == ("missing", [event["receipt_id"]])


async def test_a_test_event_goes_only_to_the_handlers_that_the_page_named(harness, admin):
    setup = await start(admin)
    path = re.sub("setup$", "test", setup)
    await save_secret(admin, setup, "right")
    await harness.relay.create()
    outdated = await admin.get(path)
    await add_handler(admin, setup)
    page = await admin.post(path, outdated.form("payload"))
    assert (page.status, page.values("data-handler"), await listed(harness, "receipts")) == (422, ["github"], [])
    (receipt,) = (await admin.post(path, page.form("payload"))).values("data-sent")
    assert (await admin.post(path, page.form("payload"))).status == 409
    assert len(await harness.relay.sql("select from deliveries")) == 1
    assert (await admin.get(f"/console/receipts/{receipt}")).texts("data-test")
    assert not (await admin.get(path)).texts('id="type-suggestions"')


async def test_the_test_page_sends_a_thin_event_for_a_versioned_stripe_type(harness, admin):
    path = re.sub("setup$", "test", await start(admin, "stripe"))
    await harness.relay.create(source="stripe")
    form = (await admin.get(path)).form("payload") | {"type": "stripe.v1.invoice.paid"}
    assert (await admin.post(path, form)).values("data-sent")
    (row,) = await harness.relay.sql("select payload from journal")
    assert b'"object":"v2.core.event"' in row["payload"]


async def test_a_chat_is_not_a_handler(harness, admin):
    setup = await start(admin)
    await save_secret(admin, setup, "right")
    await harness.relay.create(
        name="github", source="github", transport="slack", url="slack://T0123/B0456", secret="a" * 24
    )
    form = (await admin.get(setup)).form("url")
    assert "past" in form
    assert (await admin.post(setup, form | {"url": URL})).values("data-handler") == ["github-2"]


async def test_suggested_name_avoids_an_unrelated_endpoint(harness, admin):
    setup = await start(admin)
    await save_secret(admin, setup, "right")
    await harness.relay.create(name="github")
    assert (await add_handler(admin, setup)).values("data-handler") == ["github-2"]


@pytest.mark.parametrize("is_set_later", [False, True])
async def test_source_that_is_created_again_with_another_secret_warns(harness, admin, is_set_later):
    setup = await start(admin)
    await save_secret(admin, setup, "right")
    await add_handler(admin, setup)
    await harness.relay.send("DELETE", f"/v1/sources/{setup.split('/')[-2]}")
    if is_set_later:
        page = await save_secret(admin, await start(admin), "other")
    else:
        path = f"{SOURCES}/new/github"
        page = await admin.post(path, (await admin.get(path)).form("name") | {"secret": "other"})
    assert len(page.texts("data-warning")) == 1


async def test_duplicate_url_is_rejected_beyond_the_first_page_of_handlers(admin, monkeypatch):
    monkeypatch.setattr("relay.services.endpoints.source_links.fan_out.MAX_HANDLERS", 1)
    setup = await start(admin)
    await save_secret(admin, setup, "right")
    for url in (URL, f"{URL}/2"):
        await add_handler(admin, setup, url)
    assert "url-error" in (await add_handler(admin, setup)).values("id")


async def test_secret_with_env_syntax_gets_a_warning(admin):
    secret = "WEBHOOK_SECRET=right"
    (warning,) = warn_of_env_syntax(Secret(secret))
    assert warning in (await save_secret(admin, await start(admin), secret)).text


async def test_handler_of_a_source_without_events_starts_no_resend(harness, admin):
    await ready_for_events(admin)
    assert not await harness.relay.sql("select from audit where action = 'replay.create'")


async def test_paused_handler_leaves_its_step_open(harness, admin):
    setup = await ready_for_events(admin)
    assert not (await admin.get(setup)).values("aria-current").count("step")
    (handler,) = (await harness.relay.get("/v1/endpoints")).json()["data"]
    await harness.relay.send("POST", f"/v1/endpoints/{handler['id']}/pause")
    page = await admin.get(setup)
    assert "step" in page.values("aria-current")
    assert setup.replace("/setup", "/resume") in page.values("href")
