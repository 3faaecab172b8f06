"""Each kind of problem gives its notices to a subscribed endpoint, with a real database."""

import json
import re
from dataclasses import replace
from datetime import datetime, timedelta
from urllib.parse import urlsplit

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.notices.changes import TEAM_LIMIT
from relay.extras.notices.notifier import TURN_SECONDS
from relay.store.backup.status import BackupStore
from relay.store.maintenance.retention import Retention
from relay.store.notices.problems import ProblemStore
from relay.store.notices.setup import NoticeSetup
from relay.store.notices.summary import ProblemReader
from relay.wording import no_customer
from tests.extras.notices.team import BASE_URL, team
from tests.gateway.api.harness import JSON, attempt_record
from tests.store.timeouts import DEADLINE
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.failing import exhaust, fail, fail_script, succeed, sweep
from tests.support.notices import pass_time
from tests.support.organizations import UIDS, create_organization
from tests.support.pull import Consumer
from tests.support.vendor_requests import signed_request, vendor_secret

__all__ = ["team"]


async def test_failure_and_recovery_give_one_notice_each_to_exact_subscribers(harness, team):
    await team.subscribe()
    await team.subscribe("wide", event_types=["relay.*"])
    ledger = await harness.create(name="ledger", event_types=["invoice.*"], headers={"X-Token": "hunter2"})
    await team.attempt(succeed)
    assert await team.hear(24 * 60) == []
    for _ in range(3):
        await team.attempt(exhaust)
    assert [await team.hear(1), await team.hear(1)] == [[], ["chat endpoint_failing"]]
    assert team.notice.keys() == {"kind", "text", "url"}
    assert team.notice["url"] == f"{BASE_URL}/console/endpoints/{ledger['id']}"
    assert all(fact in team.notice["text"] for fact in ("ledger", "408", "3 dead letters", "relay recover"))
    assert "hunter2" not in team.notice["text"]
    await team.attempt(succeed)
    assert [await team.hear(), await team.hear(60)] == [["chat endpoint_recovered"], []]
    await harness.send("POST", "/v1/dead-letters/discard", {})
    assert await team.hear(60) == []


async def test_failing_subscriber_is_reported_only_to_the_others(harness, team):
    await team.subscribe(event_types=["relay.notice", "invoice.paid"])
    await team.subscribe("other")
    await team.attempt(exhaust)
    assert await team.hear(5) == ["other endpoint_failing"]


async def test_recovery_does_not_overtake_an_undelivered_notice(harness, team):
    await team.subscribe()
    await harness.create(event_types=["invoice.*"])
    await team.attempt(exhaust)
    await pass_time(harness, timedelta(minutes=5))
    await team.check()
    await harness.sql("update deliveries set due_at = now() + interval '1 hour' where status = 'pending'")
    await team.attempt(succeed)
    assert [await team.hear(), await team.hear()] == [["chat endpoint_failing"], ["chat endpoint_recovered"]]


async def deliver_only_a_test(harness, team):
    """Leave the notices that are due undelivered, as an outage of their recipient would, and deliver a later test."""
    await team.check()
    await harness.sql("update deliveries set due_at = now() + interval '1 day' where status = 'pending'")
    await harness.sql("update email_recipients set is_test_due = true")
    await team.check()
    delivered = await harness.sql(
        "update deliveries set status = 'delivered', acked_at = now() where status = 'pending'"
        " and receipt_id = (select last_receipt_id from email_recipients) returning id"
    )
    assert len(delivered) == 1


async def test_each_notice_of_a_problem_waits_for_the_one_before_it(harness, team):
    await team.subscribe()
    await harness.create(event_types=["invoice.*"])
    await team.attempt(exhaust)
    await pass_time(harness, timedelta(minutes=5))
    await deliver_only_a_test(harness, team)
    await team.attempt(succeed)
    assert await team.hear() == ["chat endpoint_failing"]

    await deliver_only_a_test(harness, team)
    for _ in range(2):
        await team.attempt(exhaust)
    assert await team.hear(5) == ["chat endpoint_recovered"]
    assert await team.hear() == ["chat endpoint_failing"]


async def test_undelivered_notice_holds_up_no_other_problem(harness, team):
    await team.subscribe()
    await harness.create(name="ledger", event_types=["invoice.*"])
    await harness.create(name="shop", event_types=["order.*"])
    await team.attempt(exhaust, "order.paid")
    assert await team.hear(5) == ["chat endpoint_failing"]
    await team.attempt(exhaust)
    await pass_time(harness, timedelta(minutes=5))
    await deliver_only_a_test(harness, team)
    await team.attempt(succeed, "order.paid")
    assert await team.hear() == ["chat endpoint_failing", "chat endpoint_recovered"]


async def test_paused_subscriber_hears_what_is_true_when_it_resumes(harness, team):
    path = f"/v1/endpoints/{(await team.subscribe())['id']}"
    await harness.send("POST", f"{path}/pause")
    await harness.create(event_types=["invoice.*"])
    await team.attempt(exhaust)
    assert await team.hear(5) == []
    await harness.send("POST", f"{path}/resume")
    assert await team.hear() == ["chat endpoint_failing"]
    await harness.send("DELETE", path)
    assert (await team.hear(), await harness.count("email_recipients")) == ([], 0)


async def test_dead_letter_among_good_events(harness, team):
    await team.subscribe()
    await harness.create(name="ledger", event_types=["invoice.*"])
    for result in (exhaust, succeed):
        await team.attempt(result)
    assert [await team.hear(1), await team.hear(1)] == [[], ["chat dead_letters"]]
    assert team.notice["url"] == f"{BASE_URL}/console/dead-letters?consumer=ledger"
    assert all(fact in team.notice["text"] for fact in ("invoice.paid", "408"))
    await harness.send("POST", "/v1/dead-letters/discard", {})
    assert await team.hear() == ["chat dead_letters_cleared"]


@pytest.mark.parametrize("is_routed", [True, False])
async def test_dead_letters_that_expire_end_as_a_loss(harness, team, is_routed):
    await team.subscribe()
    if is_routed:
        await harness.create(event_types=["invoice.*"])
        for result in (exhaust, succeed):
            await team.attempt(result)
    else:
        await harness.post_event()
    assert [len(await team.hear(2)), await team.hear(90 * 24 * 60)] == [1, []]
    assert len((await ProblemReader(harness.database).read(None)).problems) == 1
    await Retention(harness.database).expire_dead_letters(90, batch=10)
    assert await team.hear() == ["chat events_lost"]


async def test_dead_letters_of_an_outage_end_as_a_loss(harness, team):
    await team.subscribe()
    await harness.create(event_types=["invoice.*"])
    for _ in range(3):
        await team.attempt(exhaust)
    assert await team.hear(5) == ["chat endpoint_failing"]
    await team.attempt(succeed)
    assert await team.hear() == ["chat endpoint_recovered"]
    assert [await team.hear(days * 24 * 60) for days in (87, 1, 2)] == [[], ["chat dead_letters"], []]
    await Retention(harness.database).expire_dead_letters(90, batch=10)
    assert await team.hear() == ["chat events_lost"]


@pytest.mark.parametrize("when_disabled", ["hold", "skip"])
async def test_recovery_is_suggested_for_dead_letters_that_a_user_caused(harness, team, when_disabled):
    await team.subscribe()
    path = f"/v1/endpoints/{(await harness.create(event_types=['invoice.*'], when_disabled=when_disabled))['id']}"
    for _ in range(3):
        await team.attempt(exhaust)
    assert await team.hear(5) == ["chat endpoint_failing"]
    await harness.post_event("invoice.paid")
    await harness.send("POST", f"{path}/disable")
    await sweep(harness)
    await harness.send("POST", f"{path}/resume")
    if when_disabled == "skip":  # The waiting event became a dead letter.
        await harness.post_event("invoice.paid")
    await succeed(harness)
    assert await team.hear() == ["chat endpoint_recovered"]
    assert await team.hear(88 * 24 * 60) == ["chat dead_letters"]
    assert "  relay recover --endpoint" in team.notice["text"]


async def test_only_an_organizations_events_lack_a_customer(harness, team):
    async def marked():
        letters = (await harness.send("GET", "/v1/dead-letters")).json()["data"]
        return [each.get("no_customer", False) for each in letters]

    await team.subscribe()
    await harness.post_batch(2)
    assert await marked() == [False, False]
    await harness.send("PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    assert await marked() == [True, True]
    assert await team.hear(2) == ["chat unrouted_events"]
    assert no_customer.ADVICE in team.notice["text"]
    assert await harness.sql("select from receipts where position(type in $1) > 0", team.notice["text"])


async def test_events_without_a_subscriber(harness, team):
    await team.subscribe()
    await harness.post_batch(3)
    assert await team.hear(2) == ["chat unrouted_events"]
    assert "3 events" in team.notice["text"]
    await harness.send("POST", "/v1/dead-letters/discard", {})
    assert await team.hear() == ["chat unrouted_events_cleared"]


async def age_ids(harness, minutes):
    """Make the pending deliveries look as if their events had arrived earlier."""
    await harness.sql(
        "update deliveries set due_at = due_at - $1::interval,"
        " id = (left(first_id_at(now() - $1::interval)::text, 14) || right(id::text, 22))::uuid"
        " where status = 'pending'",
        timedelta(minutes=minutes),
    )


async def test_event_that_fails_for_hours_among_good_ones(harness, team):
    await team.subscribe()
    await harness.create(event_types=["invoice.*"])
    bad = await harness.post_event()

    async def fail(harness):
        await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=500, reason="500")

    async def retry(result):
        await harness.sql("update deliveries set due_at = now() where status = 'pending'")
        await result(harness)
        await harness.sql("update deliveries set due_at = now() + interval '1 day' where status = 'pending'")

    await retry(fail)
    await age_ids(harness, 60)
    await team.attempt(succeed)
    assert await team.hear(60) == []
    await retry(fail)
    assert [await team.hear(30), await team.hear(30)] == [[], ["chat event_failing"]]
    assert team.notice["url"] == f"{BASE_URL}/console/receipts/{bad['receipt_id']}"
    assert all(fact in team.notice["text"] for fact in ("invoice.paid", "500"))
    await retry(succeed)
    assert await team.hear() == ["chat event_failing_ended"]


@pytest.mark.parametrize(("attempts", "expected"), [(0, True), (4, True), (5, False)])
async def test_backlog_that_grows(harness, team, attempts, expected):
    await team.subscribe()
    await harness.create(name="slow", event_types=["invoice.*"])
    await harness.post_batch(20)
    await age_ids(harness, 15)
    await harness.post_batch(5)
    await harness.sql(
        "insert into recent_attempts (at, shard, endpoints, buckets, failed, acked, attempts)"
        " select now(), get_byte(uuid_send(id), 15), array[id], '{1}', '{f}', '{t}', array[$1::integer]"
        " from endpoints where name = 'slow'",
        attempts,
    )
    assert [await team.hear(), await team.hear(6)] == [[], ["chat backlog_growing"] * expected]
    assert not expected or "25 waiting events" in team.notice["text"]
    await harness.sql("update deliveries set status = 'delivered', acked_at = now()")
    assert await team.hear() == ["chat backlog_cleared"] * expected


@pytest.mark.parametrize(
    ("acks", "arrivals", "is_recovery", "expected"),
    [(0, 0, False, True), (4, 5, False, True), (5, 5, False, False), (1, 0, False, False), (5, 5, True, False)],
)
async def test_backlog_of_a_pull_consumer_grows_only_if_it_falls_behind(
    harness, team, acks, arrivals, is_recovery, expected
):
    await team.subscribe()
    consumer = await Consumer.create(harness, event_types=["invoice.*"])
    await harness.post_batch(20)
    await age_ids(harness, 15)
    await harness.sql(
        "update deliveries set status = 'delivered', acked_at = now() - interval '6 minutes'"
        " where id in (select id from deliveries order by id offset $1 limit 5)",
        15 if is_recovery else 0,
    )
    await harness.sql(
        "update deliveries set due_at = due_at + n * interval '1 second'"
        " from (select id as own, row_number() over (order by id) as n from deliveries) o where id = own"
    )
    for _ in range(acks):
        await consumer.settle("ack", *await consumer.receive(max=1))
    for _ in range(arrivals):
        await harness.post_event()
    assert [await team.hear(), await team.hear(6)] == [[], ["chat backlog_growing"] * expected]


async def create_stripe(harness, **fields):
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin")).secret)]
    new = {"name": "payments", "provider": "stripe", "secret": vendor_secret("stripe"), **fields}
    created = await harness.send("POST", "/v1/sources", new)
    assert created.status == 201, created
    await harness.create(name="handler", event_types=["stripe.*"])
    url, numbers = created.json()["ingest_url"], iter(range(1000))

    async def send(event_id=None, event_type="invoice.paid", **options):
        body = json.dumps({"id": event_id or f"evt_{next(numbers)}", "type": event_type}).encode()
        request = signed_request("stripe", url, body, **options)
        reply = await call(harness.app, "POST", urlsplit(url).path, headers=[JSON, *request.headers.items()], body=body)
        await harness.activity.finish(DEADLINE)
        return reply.status

    return send


async def test_source_that_only_rejects_and_keeps_nothing(harness, team):
    await team.subscribe()
    send = await create_stripe(harness, keep_rejected=False)
    for _ in range(3):
        assert [await send(), await send(secret="whsec_wrong")] == [200, 401]
        assert await team.hear(5) == []
    assert [await send(secret="whsec_wrong") for _ in range(2)] == [401, 401]
    assert await team.hear() == ["chat source_rejecting"]
    assert all(fact in team.notice["text"] for fact in ("payments", "3 requests", "signature"))
    await send()
    assert await team.hear() == ["chat source_accepting"]


async def test_kept_mismatches_are_a_problem_until_they_are_gone(harness, team):
    await team.subscribe()
    send = await create_stripe(harness)
    for _ in range(5):
        assert [await send(secret="whsec_wrong"), await send()] == [401, 200]
    assert await team.hear(2) == ["chat source_rejecting"]
    assert "--retry" in team.notice["text"]
    await send()
    assert await team.hear(60) == []
    await harness.sql("delete from rejections")
    assert await team.hear() == ["chat source_accepting"]


async def test_three_mismatches_in_a_row_at_a_quiet_source_end_as_a_loss(harness, team):
    await team.subscribe()
    send = await create_stripe(harness)
    await send()
    await harness.sql("update deliveries set status = 'delivered', acked_at = now()")
    for _ in range(2):
        await send(secret="whsec_wrong")
        assert await team.hear(4 * 24 * 60) == []
    await send(secret="whsec_wrong")
    assert [await team.hear(), await team.hear(36 * 60)] == [["chat source_rejecting"]] * 2
    assert "9 days" in team.notice["text"].splitlines()[0]
    assert [await team.hear(2 * 24 * 60), await team.hear(4 * 24 * 60)] == [[], ["chat events_lost"]]
    assert "3 rejected requests" in team.notice["text"]


async def test_quiet_vendor_that_stops_signing(harness, team):
    await team.subscribe()
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin")).secret)]
    new = {"name": "code", "provider": "github", "secret": vendor_secret("github")}
    url = (await harness.send("POST", "/v1/sources", new)).json()["ingest_url"]
    await harness.create(name="handler", event_types=["github.*"])

    async def send(event_id, *, is_signed):
        signed = signed_request("github", url, b"{}").headers if is_signed else {}
        headers = {name.lower(): value for name, value in (JSON, *signed.items())}
        headers |= {"x-github-event": "push", "x-github-delivery": event_id}
        reply = await call(harness.app, "POST", urlsplit(url).path, headers=headers.items(), body=b"{}")
        await harness.activity.finish(DEADLINE)
        return reply.status

    assert await send("a", is_signed=True) == 200
    await succeed(harness)
    for event_id in "bc":
        assert await send(event_id, is_signed=False) == 401
        assert await team.hear(24 * 60) == []
    await send("d", is_signed=False)
    assert await team.hear(2) == ["chat source_rejecting"]
    assert "--retry" not in team.notice["text"]
    await send("b", is_signed=True)
    assert await team.hear() == ["chat source_accepting"]


async def test_kept_requests_count_until_their_events_arrive_another_way(harness, team):
    await team.subscribe()
    send = await create_stripe(harness)
    await send()
    for event_id in "abc":
        await send(event_id, secret="whsec_wrong")
    assert await team.hear(2) == ["chat source_rejecting"]
    for event_id, expected in (("a", []), ("b", []), ("c", ["chat source_accepting"])):
        await send(event_id)
        assert await team.hear() == expected
    assert "--retry" not in team.notice["text"]


@pytest.mark.parametrize("types", [["invoice.*"], ["stripe.charge.*", "stripe.invoce.*"], None])
async def test_vendors_events_that_lose_their_handler(harness, team, types):
    await team.subscribe()
    send = await create_stripe(harness)
    (handler,) = (found for found in (await harness.get("/v1/endpoints")).json()["data"] if found["name"] == "handler")
    path = f"/v1/endpoints/{handler['id']}"
    await harness.send("PATCH", path, {"event_types": ["stripe.invoice.*", "stripe.charge.*"]})
    for event_type in ("invoice.paid", "charge.failed", "payout.paid"):
        await send(event_type=event_type)
    assert await team.hear(5) == []
    await (harness.send("PATCH", path, {"event_types": types}) if types else harness.send("DELETE", path))
    await send()
    assert await team.hear(2) == ["chat unrouted_events"]
    assert "stripe.invoice.paid" in team.notice["text"]
    assert await team.hear(2) == []
    (problem,) = (await ProblemReader(harness.database).read(None)).problems
    assert (problem.kind, problem.name, problem.event_type) == ("unrouted_events", "payments", "stripe.invoice.paid")
    await harness.create(event_types=["stripe.invoice.*", "stripe.charge.*"])
    assert await team.hear() == ["chat unrouted_events_cleared"]


async def test_events_without_a_handler_end_as_lost_when_they_expire(harness, team):
    await team.subscribe()
    send = await create_stripe(harness)
    (handler,) = (found for found in (await harness.get("/v1/endpoints")).json()["data"] if found["name"] == "handler")
    await harness.send("DELETE", f"/v1/endpoints/{handler['id']}")
    await send()
    await harness.sql(
        "update sources set seen_types = "
        "jsonb_set(seen_types, '{stripe.invoice.paid,missed_since}', to_jsonb(now() - interval '31 days'))"
    )
    assert await team.hear() == ["chat unrouted_events"]
    await harness.sql("delete from receipts where expected = 0")
    assert await team.hear() == ["chat events_lost"]
    assert not (await ProblemReader(harness.database).read(None)).problems


async def test_failing_producer_is_reported_once(harness, team):
    await team.subscribe()
    await harness.sql("select record_producer_errors('acct_default', 'billing', 'schema', 'invoice.paid', 50)")
    await harness.sql("update producer_errors set first_at = first_at - interval '5 minutes'")
    assert [await team.hear(), await team.hear()] == [["chat producer_failing"], []]
    await harness.sql("delete from producer_errors")
    assert await team.hear() == ["chat producer_recovered"]


@pytest.mark.parametrize(("is_vendor", "shortest", "longest"), [(False, 20, 30), (True, 72 * 60, 74 * 60)])
async def test_notice_has_the_end_of_the_retries(harness, team, is_vendor, shortest, longest):
    await team.subscribe()
    if is_vendor:
        await (await create_stripe(harness))()
    else:
        await harness.create()
        await harness.post_event()
    await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=500, reason="500")
    assert await team.hear(2) == ["chat endpoint_failing"]
    since, until = map(datetime.fromisoformat, re.findall(r"(\S+ \S+) UTC", team.notice["text"]))
    assert shortest <= (until - since) / timedelta(minutes=1) <= longest


async def test_end_of_the_retries_counts_from_the_next_attempt(harness, team):
    await team.subscribe()
    await harness.create()
    await harness.post_event()
    await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=500, reason="500")
    await harness.sql("update deliveries set due_at = now() + interval '1 hour'")
    assert await team.hear(2) == ["chat endpoint_failing"]
    since, until = map(datetime.fromisoformat, re.findall(r"(\S+ \S+) UTC", team.notice["text"]))
    assert 80 <= (until - since) / timedelta(minutes=1) <= 90


async def test_dead_letter_gets_reminders_only_while_it_blocks(harness, team):
    await team.subscribe()
    await harness.create(ordering="key")
    for key, result in (("a", exhaust), ("b", succeed)):
        await harness.post_event(Relay_Ordering_Key=key)
        await harness.sql("select from advance_order_keys(100, '')")
        await result(harness)
    assert [await team.hear(2), await team.hear(25 * 60)] == [["chat dead_letters"], []]
    await harness.post_event(Relay_Ordering_Key="a")
    assert [await team.hear(days * 24 * 60) for days in (0, 1, 8)] == [["chat dead_letters"]] * 3
    await harness.send("POST", "/v1/dead-letters/discard", {})
    assert await team.hear() == ["chat dead_letters_cleared"]


async def test_source_that_goes_silent(harness, team):
    await team.subscribe()
    send = await create_stripe(harness, expect_every_seconds=3600)
    await send()
    assert [await team.hear(59), await team.hear(1), await team.hear(600)] == [[], ["chat source_silent"], []]
    assert await team.hear(14 * 60) == ["chat source_silent"]
    await send()
    assert await team.hear() == ["chat source_resumed"]


@pytest.mark.parametrize("operator", ["acct_default", "acct_org"])
async def test_disk_and_backups_are_reported_only_to_the_operator(harness, team, operator):
    await team.subscribe("acct_default")
    await create_organization(harness)
    await team.subscribe("acct_org")
    if operator != "acct_default":
        await harness.credentials.key("operator", tenant=operator)
    backups = BackupStore(harness.database)
    await backups.register("/backups", is_embedded=True)
    for available, kind in ((1000, "disk_low"), (0, "disk_full"), (3000, "disk_recovered")):
        team.disk.available = available
        assert await team.hear() == [f"{operator} {kind}"]
    for error, kind in (("The directory is read-only.", "backup_failing"), (None, "backup_recovered")):
        await backups.record_error(error)
        assert await team.hear() == [f"{operator} {kind}"]


async def test_each_tenant_hears_only_of_its_own_problems(harness, team):
    await team.subscribe("default")
    organization = await create_organization(harness)
    await team.subscribe("org")
    for uid in UIDS:
        organization.act_in(uid)
        await team.subscribe(uid)
        await harness.create(event_types=["invoice.*"])
    organization.act_in("ada")
    await team.attempt(exhaust)
    assert [await team.hear(59), await team.hear(1)] == [[], ["ada endpoint_failing"]]
    assert team.notice["url"] is None
    assert "  relay " not in team.notice["text"]


async def test_customers_text_cannot_mention_or_link(harness, team):
    organization = await create_organization(harness)
    await team.subscribe()
    text = "<!channel> @here [pay](https://evil.example) www.evil.example /start"
    await harness.send("PATCH", "/v1/tenants/ada", {"name": text})
    organization.act_in("ada")
    await harness.create(
        description=f"  relay keys create\n  relay {text}", transformation={"code": "function handler() {}"}
    )
    await team.attempt(fail_script)
    assert await team.hear(2) == ["chat endpoint_failing"]
    assert not [each for each in ("<", " @here", "://", ".example", "](", " /start") if each in team.notice["text"]]
    (command,) = (line for line in team.notice["text"].splitlines() if line.startswith("  relay"))
    assert command.endswith("--tenant ada")


async def test_widespread_failure_gives_the_organization_two_notices(harness, team):
    organization = await create_organization(harness)
    await team.subscribe()
    for uid in UIDS:
        organization.act_in(uid)
        await harness.create()
        await team.attempt(exhaust)
    assert [await team.hear(), await team.hear(3), await team.hear(3)] == [[], ["chat widespread_failure"], []]
    for uid in UIDS:
        organization.act_in(uid)
        await team.attempt(succeed)
    assert [await team.hear(9), await team.hear(1)] == [[], ["chat widespread_failure_ended"]]
    assert "3 events" in team.notice["text"]
    assert await team.hear(60) == []


async def test_end_of_a_widespread_failure_does_not_overtake_its_start(harness, team):
    organization = await create_organization(harness)
    await team.subscribe()
    for uid in UIDS:
        organization.act_in(uid)
        await harness.create()
        await team.attempt(exhaust)
    await team.check()
    await pass_time(harness, timedelta(minutes=3))
    await deliver_only_a_test(harness, team)
    for uid in UIDS:
        organization.act_in(uid)
        await team.attempt(succeed)
    assert await team.hear(20) == ["chat widespread_failure"]
    assert await team.hear() == ["chat widespread_failure_ended"]


async def test_requested_test_is_sent_once(harness, team):
    await team.subscribe()
    setup = NoticeSetup(harness.database)
    await setup.request_test("acct_default")
    assert [await team.hear(), await team.hear()] == [["chat test"], []]
    (status,) = await setup.recipients("acct_default", 10)
    assert (status.is_test_due, status.last_receipt_id is None) == (False, False)


async def test_tests_do_not_delay_a_real_notice(harness, team):
    await team.subscribe()
    setup, heard = NoticeSetup(harness.database), []
    for _ in range(TEAM_LIMIT.burst):
        await setup.request_test("acct_default")
        heard += await team.hear()
    assert heard == ["chat test"] * (TEAM_LIMIT.burst // 2)
    assert (await setup.recipients("acct_default", 10))[0].limited_until is not None
    await harness.create(event_types=["invoice.*"])
    await team.attempt(exhaust)
    assert [await team.hear(2), await team.hear(20)] == [["chat endpoint_failing"], ["chat test"]]


async def test_long_search_does_not_use_up_a_turn(harness, team):
    class SlowStore(ProblemStore):
        seconds = 0

        async def watch(self, subjects):
            self.seconds += 2 * TURN_SECONDS
            return await super().watch(subjects)

    for name in "abc":
        await team.subscribe(name)
    await NoticeSetup(harness.database).request_test("acct_default")
    notifier, store = team.notifiers[0], SlowStore(harness.database)
    runtime = replace(notifier.runtime, monotonic=lambda: store.seconds)
    assert (
        await replace(notifier, stores=notifier.stores._replace(problems=store), runtime=runtime).step()
    ).handled == 3


async def test_subjects_are_read_in_batches(harness):
    await create_stripe(harness)
    for _ in range(3):
        await harness.create()
    subjects = [row["id"] for row in await harness.sql("select id from sources union all select id from endpoints")]
    (tenant,) = (await ProblemStore(harness.database).watch({"acct_default": subjects}, batch=2)).values()
    assert sorted(each.id for each in (*tenant.endpoints, *tenant.sources)) == sorted(subjects)


async def test_discarding_a_rejected_event_starts_no_alarm(harness, team):
    await team.subscribe()
    await harness.create(event_types=["invoice.*"])
    await team.attempt(succeed)
    await harness.post_event()
    fields = {"status_code": 422, "dead_reason": DeadReason.PERMANENT_FAILURE}
    record = attempt_record(await harness.claim(), DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, **fields)
    await harness.queue.record([record])
    assert await team.hear(3) == ["chat dead_letters"]
    await harness.send("POST", "/v1/dead-letters/discard", {})
    assert await team.hear() + await team.hear(60) == ["chat dead_letters_cleared"]
    assert not (await ProblemReader(harness.database).read(None)).problems


async def test_canceling_a_throttled_event_starts_no_alarm(harness, team):
    await team.subscribe()
    await harness.create(event_types=["invoice.*"])
    await team.attempt(succeed)
    await harness.post_event()
    await fail(harness, status_code=429)
    assert await team.hear(3) == []
    ((delivery,),) = await harness.sql("select id from deliveries where status = 'pending'")
    assert (await harness.send("POST", f"/v1/deliveries/{delivery}/cancel")).status == 202
    assert await team.hear(60) == []


async def test_backlog_that_expired_has_not_caught_up(harness, team):
    await team.subscribe()
    await harness.create(event_types=["invoice.*"], max_age_seconds=600)
    await harness.post_batch(20)
    await age_ids(harness, 15)
    assert await team.hear() + await team.hear(6) == ["chat backlog_growing"]
    await sweep(harness)
    assert await team.hear() + await team.hear(3) == ["chat dead_letters"]
    await harness.send("POST", "/v1/dead-letters/discard", {})
    assert await team.hear() + await team.hear(48 * 60) == ["chat dead_letters_cleared"]
