"""Test the endpoint actions: edit, pause, resume, rotate, test and remove."""

import asyncio
import re
from html import unescape
from typing import Any

import pytest

from relay.domain.auth.secret import Secret, warn_of_env_syntax
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.extras.console.harness import Browser, ConsoleHarness, Page

PATH = "/console/endpoints"
ACTIONS = ("edit", "pause", "resume", "rotate", "test", "remove")
HOSTILE = "<script>alert(1)</script>"
TOKEN = f"1:{'a' * 35}"

_SECRET = re.compile(r'id="secret"[^>]* value="([^"]+)"')
_REVISION = re.compile(r'name="seen" value="([^"]*)"')


def action_path(endpoint: Any, action: str) -> str:
    return f"{PATH}/{endpoint['id']}/{action}"


async def submit_action(browser: Browser, endpoint: Any, action: str, **fields: str) -> Page:
    """Open an action's confirmation page and submit its form."""
    page = await browser.get(action_path(endpoint, action))
    assert page.status == 200, page.text
    return await browser.post(
        action_path(endpoint, action), {"seen": unescape(_REVISION.findall(page.markup)[0]), **fields}
    )


async def get_endpoint(harness: ConsoleHarness, endpoint: Any) -> Any:
    return (await harness.relay.get(f"/v1/endpoints/{endpoint['id']}")).json()


@pytest.mark.parametrize("action", ACTIONS)
async def test_confirmation_page_has_no_effect(harness: ConsoleHarness, browser: Browser, action: str) -> None:
    endpoint = await harness.relay.create(name="ledger")
    page = await browser.get(action_path(endpoint, action))
    assert (page.status, f'action="{action_path(endpoint, action)}"' in page.markup) == (200, True)
    assert await get_endpoint(harness, endpoint) == {name: endpoint[name] for name in endpoint if name != "secret"}
    assert await harness.relay.count("receipts") == 0


async def test_read_key_is_forbidden_for_each_action(harness: ConsoleHarness) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await harness.relay.credentials.key("operator")
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("read")).secret)
    for action in ACTIONS:
        for request in (browser.get, browser.post):
            page = await request(action_path(endpoint, action))
            scope = "support" if action == "test" else "admin"
            assert (page.status, scope in page.alert) == (403, True), (request.__name__, action)
            rows = await harness.relay.sql("select status::text, removed_at, revision from endpoints")
            assert [tuple(row) for row in rows] == [("active", None, 1)], (request.__name__, action)


@pytest.mark.parametrize("method", ["get", "post"])
async def test_read_key_cannot_create_endpoint(harness: ConsoleHarness, method: str) -> None:
    await harness.relay.credentials.key("operator")
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("read")).secret)
    page = await (browser.get if method == "get" else browser.post)(f"{PATH}/new")
    assert page.status == 403


async def test_other_tenants_endpoint_returns_404(harness: ConsoleHarness) -> None:
    await harness.relay.credentials.key("operator")
    await harness.relay.credentials.tenant("acct_theirs")
    theirs = await harness.relay.credentials.key("admin", tenant="acct_theirs")
    response = await harness.relay.send("GET", "/v1/endpoints")
    assert response.status == 401
    ours = harness.browser()
    await ours.sign_in((await harness.relay.credentials.key("admin")).secret)
    await ours.get(f"{PATH}/new")
    await ours.post(f"{PATH}/new", {"name": "ledger", "url": "https://ledger.example/"})
    (row,) = await harness.relay.sql("select id from endpoints")
    browser = harness.browser()
    await browser.sign_in(theirs.secret)
    for action in ACTIONS:
        path = action_path({"id": f"ep_{row['id'].hex}"}, action)
        assert [(await request(path)).status for request in (browser.get, browser.post)] == [404, 404], action
        assert (await ours.get(path)).status == 200, action


async def test_endpoint_page_links_to_actions_for_admin(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    page = await browser.get(f"{PATH}/{endpoint['id']}")
    assert all(f'href="{action_path(endpoint, action)}"' in page.markup for action in ACTIONS if action != "resume")
    assert f'href="{action_path(endpoint, "resume")}"' not in page.markup
    assert f'href="{PATH}/new"' in (await browser.get(PATH)).markup
    await submit_action(browser, endpoint, "pause")
    page = await browser.get(f"{PATH}/{endpoint['id']}")
    assert f'href="{action_path(endpoint, "resume")}"' in page.markup


async def test_read_key_sees_no_action_links(harness: ConsoleHarness) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await harness.relay.credentials.key("operator")
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("read")).secret)
    for path in (PATH, f"{PATH}/{endpoint['id']}"):
        page = await browser.get(path)
        assert page.status == 200
        assert not any(f"/{action}" in page.markup.partition("<main")[2] for action in (*ACTIONS, "new"))


async def test_pause_and_resume_change_state(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    page = await submit_action(browser, endpoint, "pause")
    assert (page.status, page.location) == (303, f"{PATH}/{endpoint['id']}?said=endpoint_paused")
    assert (await get_endpoint(harness, endpoint))["state"] == "paused"
    page = await submit_action(browser, endpoint, "resume")
    assert page.location == f"{PATH}/{endpoint['id']}?said=endpoint_resumed"
    assert (await get_endpoint(harness, endpoint))["state"] == "active"


async def test_pausing_disabled_endpoint_reports_it_is_still_disabled(
    harness: ConsoleHarness, browser: Browser
) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await harness.relay.sql("update endpoints set status = 'disabled', status_cause = 'gone', status_reason = 'gone'")
    assert "disabled" in (await browser.get(action_path(endpoint, "pause"))).text
    page = await submit_action(browser, endpoint, "pause")
    assert page.location.endswith("said=endpoint_still_disabled")


async def test_rotation_shows_new_secret_once_and_old_secrets_expiry(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    page = await submit_action(browser, endpoint, "rotate")
    secret = unescape(_SECRET.findall(page.markup)[0])
    assert secret.startswith("whsec_")
    assert secret != endpoint["secret"]
    assert (await get_endpoint(harness, endpoint))["previous_secret_expires_at"] in page.markup
    assert secret not in unescape((await browser.get(action_path(endpoint, "rotate"))).markup)


async def test_resubmitted_rotation_rotates_once(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    revision = unescape(_REVISION.findall((await browser.get(action_path(endpoint, "rotate"))).markup)[0])
    await browser.post(action_path(endpoint, "rotate"), {"seen": revision})
    (before,) = await harness.relay.sql("select secret_id, previous_secret_id from endpoints")
    page = await browser.post(action_path(endpoint, "rotate"), {"seen": revision})
    assert page.status == 422
    assert page.alert
    (after,) = await harness.relay.sql("select secret_id, previous_secret_id from endpoints")
    assert after == before


async def test_only_one_of_two_concurrent_rotations_succeeds(harness: ConsoleHarness) -> None:
    endpoint = await harness.relay.create(name="ledger")
    pages = await harness.relay.race_for_endpoints(
        *(submit_action(harness.browser(), endpoint, "rotate", once=each) for each in "ab")
    )
    assert sorted((page.status, bool(_SECRET.search(page.markup))) for page in pages) == [(200, True), (422, False)]


async def test_github_rotation_shows_no_overlap_period(harness: ConsoleHarness, browser: Browser) -> None:
    github = await harness.relay.create(name="ledger", signature="github")
    explained = (await browser.get(action_path(github, "rotate"))).text
    assert (await submit_action(browser, github, "rotate")).values("datetime") == []

    await harness.relay.send("DELETE", f"/v1/endpoints/{github['id']}")
    usual = await harness.relay.create(name="ledger")
    assert (await browser.get(action_path(usual, "rotate"))).text != explained
    assert len((await submit_action(browser, usual, "rotate")).values("datetime")) == 1


async def test_chat_token_is_rotated_without_being_shown(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="chat", url="telegram://-1001", secret=TOKEN)
    wrong = await submit_action(browser, endpoint, "rotate", secret="not-a-token")
    assert (wrong.status, 'id="secret-error"' in wrong.markup) == (422, True)
    assert "not-a-token" not in wrong.markup
    page = await submit_action(browser, endpoint, "rotate", secret=f"2:{'b' * 35}")
    assert page.location == f"{PATH}/{endpoint['id']}?said=endpoint_token_changed"


async def test_creating_chat_endpoint_does_not_show_token(browser: Browser) -> None:
    await browser.get(f"{PATH}/new")
    page = await browser.post(f"{PATH}/new", {"name": "chat", "url": "telegram://-1001", "secret": TOKEN})
    page = await browser.get(page.location)
    assert page.status == 200
    assert TOKEN not in page.markup


async def test_test_event_page_shows_status_and_links_to_receipt(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger", event_types=["nothing.else"])
    sent = await submit_action(browser, endpoint, "test")
    assert sent.status == 303
    page = await browser.get(sent.location)
    (row,) = await harness.relay.sql("select id from receipts")
    assert f'href="/console/receipts/rcp_{row["id"].hex}"' in page.markup
    assert page.values("data-status") == ["pending"]
    assert "hx-trigger" in page.markup


@pytest.mark.parametrize(
    ("move", "outcome", "reason", "status"),
    [
        (DeliveryTransition.ACK, OutcomeClass.SUCCESS, None, "delivered"),
        (DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, DeadReason.PERMANENT_FAILURE, "dead"),
    ],
)
async def test_finished_test_event_shows_result_and_stops_polling(
    harness: ConsoleHarness,
    browser: Browser,
    move: DeliveryTransition,
    outcome: OutcomeClass,
    reason: DeadReason | None,
    status: str,
) -> None:
    endpoint = await harness.relay.create(name="ledger")
    sent = await submit_action(browser, endpoint, "test")
    await harness.relay.attempt(move, outcome, dead_reason=reason)
    page = await browser.get(sent.location)
    assert page.values("data-status") == [status]
    assert "hx-trigger" not in page.markup.partition('id="tested"')[2]


async def test_test_event_of_other_endpoint_returns_404(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    sent = await submit_action(browser, endpoint, "test")
    other = await harness.relay.create(name="crm")
    page = await browser.get(sent.location.replace(endpoint["id"], other["id"]))
    assert page.status == 404


async def test_removal_shows_backlog_and_removes_endpoint(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await harness.relay.post_event("invoice.paid")
    await harness.relay.post_event("invoice.paid")
    (stake,) = (await browser.get(action_path(endpoint, "remove"))).texts('data-stake="failed"')
    assert stake.split()[0] == "2"
    page = await submit_action(browser, endpoint, "remove")
    assert (page.status, page.location) == (303, f"{PATH}?said=endpoint_removed.never_sent-2")
    assert (await harness.relay.get(f"/v1/endpoints/{endpoint['id']}")).status == 404


@pytest.mark.parametrize("action", ACTIONS)
async def test_invalid_csrf_token_changes_nothing(harness: ConsoleHarness, browser: Browser, action: str) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await browser.get(action_path(endpoint, action))
    page = await browser.post(action_path(endpoint, action), {"seen": '"1"'}, csrf="0" * 64)
    assert page.status == 403
    assert await get_endpoint(harness, endpoint) == {name: endpoint[name] for name in endpoint if name != "secret"}


@pytest.mark.parametrize("action", ACTIONS)
async def test_endpoint_name_is_escaped_on_each_page(harness: ConsoleHarness, browser: Browser, action: str) -> None:
    endpoint = await harness.relay.create(name=HOSTILE)
    page = await browser.get(action_path(endpoint, action))
    assert HOSTILE in page.text
    assert HOSTILE not in page.markup


async def test_resubmitted_test_event_is_sent_once(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    await browser.get(f"/console/endpoints/{endpoint['id']}/test")
    path = f"/console/endpoints/{endpoint['id']}/test"
    pages = await asyncio.gather(*(browser.post(path, {"once": "a"}) for _ in range(4)))
    assert sorted(page.status for page in pages) == [303, 409, 409, 409]


async def test_rotation_warns_of_a_secret_with_env_syntax(harness: ConsoleHarness, browser: Browser) -> None:
    endpoint = await harness.relay.create(name="ledger")
    secret = "WEBHOOK_SECRET=0123456789abcdef0123456789abcdef"
    (warning,) = warn_of_env_syntax(Secret(secret))
    assert warning in (await submit_action(browser, endpoint, "rotate", secret=secret)).text
    assert warning not in (await submit_action(browser, endpoint, "rotate")).text
