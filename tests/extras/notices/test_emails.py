"""Tests for notification emails, with a real database and SMTP server."""

from datetime import timedelta

import pytest

from relay.domain.notices.changes import CUSTOMER_LIMIT, TEAM_LIMIT
from relay.domain.telemetry.events import EmailNotSent
from relay.operations.doctor.notices import diagnose_emails
from relay.store.erasure.customers import DeletionSteps
from tests.extras.notices.email_scene import HOUR, Scene, scene
from tests.services.customers.access import portal_headers
from tests.services.resending.recoveries import outage
from tests.support.backfills import run_backfill
from tests.support.credentials import bearer
from tests.support.database import tables_containing
from tests.support.failing import exhaust, fail_for, fail_script, gone, stay_silent, succeed
from tests.support.harness_vendor import create_vendor
from tests.support.notices import pass_time
from tests.support.organizations import create_organization

__all__ = ["scene"]


async def test_reports_each_change_once_per_customer(harness, scene):
    path, _ = await scene.add_failing("ada"), await scene.add_failing("ada", "b")
    assert await scene.emails(HOUR - 600) == []
    assert await scene.emails(600) == ["ada failing"]
    assert scene.inbox.messages[0].get_content().count("ep_") == 2
    assert await scene.emails() == []
    await scene.attempt("ada", gone)
    assert [await scene.emails(), await scene.emails()] == [["ada disabled"], []]
    await harness.send("POST", f"{path}/resume")
    assert await scene.emails() == []
    await scene.attempt("ada", succeed)
    assert [await scene.emails(), await scene.emails()] == [["ada recovered"], []]


async def test_customers_email_links_to_the_product(scene):
    await scene.configure("acct_org", portal={"home_url": "https://app.example.com/hooks"})
    await scene.add_failing("ada")
    assert await scene.emails() == ["ada failing"]
    assert "https://app.example.com/hooks" in scene.inbox.messages[0].get_content().split()


@pytest.mark.parametrize("author", ["org", "ada"])
async def test_broken_script_is_reported_to_its_author(harness, scene, author):
    await scene.add_broken_script("ada")
    await harness.sql("update transformations set by_customer = $1", author == "ada")
    assert [await scene.emails(), await scene.emails()] == [[f"{author} failing"], []]
    await scene.attempt("ada", succeed)
    assert await scene.emails() == [f"{author} recovered"]


async def test_organization_hears_only_of_its_own_scripts_even_if_all_fail(harness, scene):
    for uid in ("ada", "bob", "cyd"):
        await scene.add_broken_script(uid)
    scene.organization = await create_organization(harness, "acct_other", ("x",))
    scene.organization.act_in("x")
    await harness.create()
    await scene.attempt("x", fail_script)
    assert await scene.emails() == ["org failing"]
    assert scene.inbox.messages[0].get_content().count("ep_") == 3


async def test_time_with_a_broken_script_does_not_disable_the_endpoint(harness, scene):
    path = await scene.add_broken_script("ada", disable_after_seconds=HOUR)
    for result, state in ((fail_script, "active"), (exhaust, "active"), (exhaust, "disabled")):
        await stay_silent(harness, 2 * HOUR)
        await scene.attempt("ada", result)
        await fail_for(harness, 0)
        assert (await harness.get(path)).json()["state"] == state


async def test_dead_letters_are_reported_after_the_hour_and_once_per_episode(harness, scene):
    await scene.configure("ada", notification_emails=["ada@example.org"])
    scene.organization.act_in("ada")
    await harness.create(event_types=["*", "shop.*"])
    send = await create_vendor(harness)

    async def emails_after_dead_letter():
        await send()
        await exhaust(harness)
        await harness.post_event()
        await succeed(harness)
        at_once = await scene.emails(0)
        await pass_time(harness, timedelta(hours=1))
        return at_once, await scene.emails(0)

    assert await emails_after_dead_letter() == ([], ["ada failed events"])
    assert await emails_after_dead_letter() == ([], [])
    await harness.send("POST", "/v1/dead-letters/discard", {})
    assert await scene.emails(0) == ["ada no more"]
    assert await emails_after_dead_letter() == ([], ["ada failed events"])


async def test_delay_is_inherited_unless_set(scene):
    await scene.configure("acct_org", notify_after_seconds=1)
    await scene.configure("bob", notify_after_seconds=1000)
    await scene.add_failing("ada")
    await scene.add_failing("bob")
    assert [await scene.emails(1), await scene.emails(1000)] == [["ada failing"], ["bob failing"]]


async def test_endpoint_that_a_user_stopped_is_not_reported(harness, scene):
    for action in ("pause", "disable"):
        await harness.send("POST", f"{await scene.add_failing('ada', action)}/{action}")
    assert await scene.emails() == []


async def test_rate_limit_delays_emails_and_ends_with_the_truth(harness, scene):
    for number in range(CUSTOMER_LIMIT.burst + 1):
        await scene.add_failing("ada", f"type{number}")
        assert await scene.emails() == (["ada failing"] if number < CUSTOMER_LIMIT.burst else [])
    await scene.attempt("ada", succeed, f"type{number}")
    await scene.add_failing("ada", "last")
    assert await scene.emails() == []
    await scene.skip_delays()
    assert await scene.emails() == ["ada failing"]
    assert scene.inbox.messages[0].get_content().count("ep_") == 1


@pytest.fixture
async def former_columns(harness):
    await harness.sql(
        "alter table email_recipients add column reported jsonb not null default '{}',"
        " add column reported_dead_letters jsonb not null default '{}'"
    )


async def repeat_reports_in_column(harness):
    """Fill the former column `reported`, given that every report is an open one about an endpoint."""
    await harness.sql("""
        update email_recipients set reported = (
            select coalesce(jsonb_object_agg(split_part(key, ':', 2), value -> 'latest'), '{}')
            from jsonb_each(memory -> 'reports'))
    """)


@pytest.mark.usefixtures("former_columns")
async def test_email_that_only_a_column_records_is_not_repeated_and_gets_its_recovery(harness, scene):
    await scene.add_failing("ada")
    assert await scene.emails() == ["ada failing"]
    await repeat_reports_in_column(harness)
    await harness.sql("update email_recipients set memory = '{}'")
    await run_backfill(harness, "merge_notice_memory")
    assert await scene.emails() == []
    await scene.attempt("ada", succeed)
    assert await scene.emails() == ["ada recovered"]


@pytest.mark.usefixtures("former_columns")
async def test_recovery_that_only_a_column_records_is_not_repeated(harness, scene):
    await scene.add_failing("ada")
    assert await scene.emails() == ["ada failing"]
    await scene.attempt("ada", succeed)
    await harness.sql("update email_recipients set reported = '{}'")
    await run_backfill(harness, "merge_notice_memory")
    assert await scene.emails() == []


@pytest.mark.parametrize("key", ["reports", "newer_reports", "handler_reports", "added_reports"])
@pytest.mark.usefixtures("former_columns")
async def test_upgrade_merges_the_keys_of_the_memory(harness, scene, key):
    await scene.add_failing("ada")
    assert await scene.emails() == ["ada failing"]
    before = await harness.sql("select memory from email_recipients order by address")
    await repeat_reports_in_column(harness)
    await harness.sql(
        "update email_recipients set memory = memory - 'reports' || jsonb_build_object($1::text, memory -> 'reports')",
        key,
    )
    await run_backfill(harness, "merge_notice_memory")
    assert await harness.sql("select memory from email_recipients order by address") == before


@pytest.mark.usefixtures("former_columns")
async def test_upgrade_remembers_recent_dead_letters(harness, scene):
    await scene.add_failing("ada")
    await scene.emails()
    await harness.sql(
        "update email_recipients set memory = '{}', reported = '{}',"
        " reported_dead_letters = jsonb_build_object('recent', now(), 'old', now() - interval '8 days', 'none', null)"
    )
    await run_backfill(harness, "merge_notice_memory")
    keys = await harness.sql("select distinct jsonb_object_keys(memory -> 'reports') from email_recipients")
    assert [key for (key,) in keys] == ["dead_letters:recent"]


async def test_widespread_failure_leaves_no_stale_email(scene):
    for uid in ("ada", "bob", "cyd"):
        await scene.add_failing(uid)
    assert await scene.emails() == []
    await scene.attempt("ada", succeed)
    assert await scene.emails() == []
    await scene.attempt("bob", succeed)
    await scene.attempt("cyd", exhaust)
    assert await scene.emails() == ["cyd failing"]


async def test_flapping_outage_is_reported_once_and_the_next_one_again(scene):
    await scene.start_outage()
    for _ in range(2):
        assert await scene.emails_after(3) == ["org started"]
        assert "3 of 3" in scene.inbox.messages[0].get_content()
        for result in (succeed, exhaust, succeed):
            await scene.attempt_all(result)
            assert await scene.emails_after(9) == []
        assert [await scene.emails_after(1), await scene.emails_after(60)] == [["org ended"], []]
        await scene.attempt_all(exhaust)
        assert await scene.emails(0) == []


async def test_brief_outages_are_not_reported(scene):
    await scene.start_outage()
    assert await scene.emails_after(2) == []
    await scene.attempt_all(succeed)
    assert await scene.emails_after(10) == []
    await scene.attempt_all(exhaust)
    assert await scene.emails(0) == []


async def test_outage_does_not_end_with_time_or_while_no_dispatcher_runs(harness, scene):
    await scene.start_outage()
    assert await scene.emails_after(3) == ["org started"]
    await harness.sql("update email_recipients set due_at = 'epoch', refilled_at = 'epoch'")
    await fail_for(harness, 48 * HOUR)
    assert [await scene.emails_after(48 * 60), await scene.emails_after(11)] == [[], []]


async def test_outage_that_the_mail_server_missed_is_reported_afterward(harness, organization):
    scene = Scene(harness, organization)
    await scene.start_outage()
    assert await scene.emails_after(3) == []
    await scene.attempt_all(succeed)
    await scene.skip_delays()
    assert await scene.emails_after(60) == []
    await scene.skip_delays()
    with scene.inbox.serving():
        while (await scene.sender.step()).has_more:
            pass
    assert [each["Subject"].split()[-1] for each in scene.inbox.messages] == ["started", "ended"]


async def test_outage_is_reported_despite_the_rate_limit(harness, scene):
    await scene.configure("acct_org", notification_emails=["org@example.org"])
    await harness.create()
    await scene.attempt(None, exhaust)
    assert await scene.emails() == ["org failing"]
    await harness.sql(
        "update email_recipients set due_at = due_at + $1::interval, refilled_at = refilled_at + $1",
        TEAM_LIMIT.burst * TEAM_LIMIT.refill * 10,
    )
    await scene.attempt(None, gone)
    await scene.start_outage()
    assert await scene.emails_after(3) == ["org started"]
    await scene.attempt_all(succeed)
    await harness.sql("delete from email_holds")
    assert [await scene.emails_after(10), await scene.emails(0)] == [["org ended"], []]


async def test_customers_that_stay_dead_are_notified_after_a_day(scene):
    for uid in ("ada", "bob", "cyd"):
        await scene.add_failing(uid)
    assert await scene.emails(23 * HOUR) == []
    for uid in ("ada", "bob", "cyd"):
        await scene.attempt(uid, exhaust)
    assert await scene.emails(HOUR) == ["ada failing", "bob failing", "cyd failing"]


@pytest.mark.parametrize("others", [("x", "y"), ("x", "y", "z")])
async def test_another_organizations_outage_holds_nothing(harness, scene, others):
    await scene.add_failing("ada")
    scene.organization = await create_organization(harness, "acct_other", others)
    for uid in others:
        await scene.add_failing(uid)
    assert "ada failing" in await scene.emails()


async def test_mail_outage_is_visible_and_retried(harness, organization):
    scene = Scene(harness, organization)
    await scene.add_failing("ada")
    assert await scene.emails() == []
    assert any(isinstance(each, EmailNotSent) for each in scene.events)
    assert [each.level for each in await diagnose_emails(harness.database)] == ["warning"]
    with scene.inbox.serving():
        await scene.skip_delays()
        assert await scene.emails() == ["ada failing"]
    assert await diagnose_emails(harness.database) == ()


async def test_refused_address_blocks_no_other(scene):
    await scene.add_failing("ada")
    scene.inbox.refusals = {"gone@example.org": "550 Unknown", "full@example.org": "452 Full"}
    await scene.configure("ada", notification_emails=[*scene.inbox.refusals, "ada@example.org"])
    assert await scene.emails() == ["ada failing"]
    assert {each.retry_seconds for each in scene.events if isinstance(each, EmailNotSent)} == {5, HOUR}
    scene.inbox.refusals.clear()
    await scene.skip_delays()
    await scene.attempt("ada", succeed)
    assert await scene.emails() == ["ada recovered"]


async def test_removed_addresses_and_customers_leave_no_trace(harness, scene):
    await scene.add_failing("ada")
    await scene.add_failing("bob")
    assert len(await scene.emails()) == 2
    await scene.configure("ada", notification_emails=[])
    await scene.sender.step()
    await harness.send("DELETE", "/v1/tenants/bob")
    while await DeletionSteps(harness.database).take_step():
        pass
    assert await tables_containing(harness, "@example.org") == set()


async def test_only_the_organization_sets_addresses(harness, organization):
    path = f"/v1/tenants/{organization.customers['ada']}"
    for invalid in ({"notification_emails": ["a@b\r\nBcc: c@d"]}, {"notify_after_seconds": 0}):
        assert (await harness.send("PATCH", path, invalid)).status == 422
    organization.act_in("ada")
    key = (await harness.send("POST", "/v1/keys", {"name": "own", "scopes": ["admin"]})).json()["secret"]
    portal = await portal_headers(harness, organization, "ada")
    other = await create_organization(harness, "acct_other", ())
    for headers in ([bearer(key)], portal, other.headers()):
        harness.default_headers[:] = headers
        for method in ("PATCH", "PUT"):
            assert (await harness.send(method, path, {"notification_emails": ["a@example.org"]})).status in (403, 404)


@pytest.mark.parametrize(("mailbox", "expected"), [("ada", ["ada disabled"]), (None, ["org disabled"])])
async def test_disabled_endpoint_is_reported_to_its_customer_or_else_the_organization(
    harness, scene, mailbox, expected
):
    await scene.configure("acct_org", notification_emails=["org@example.org"])
    await scene.add_failing("ada")
    if mailbox is None:
        await scene.configure("ada", notification_emails=[])
    await scene.attempt("ada", gone)
    assert await scene.emails(0) == expected
    await pass_time(harness, timedelta(days=2))
    assert await scene.emails(0) == []


async def test_email_counts_the_missing_events_after_a_resume(harness, scene):
    await scene.configure("ada", notification_emails=["ada@example.org"])
    scene.organization.act_in("ada")
    endpoint, _ = await outage(harness, 5, "gone")
    await harness.send("POST", f"/v1/endpoints/{endpoint['id']}/resume", {})
    await scene.attempt("ada", succeed, "invoice.paid")
    await pass_time(harness, timedelta(hours=5))
    await scene.sender.step()
    (message,) = scene.inbox.messages
    assert "missing 6 events" in " ".join(message.get_content().split())
