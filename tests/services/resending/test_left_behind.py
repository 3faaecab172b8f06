"""Repair an endpoint or a source with the CLI, run only the commands that it prints, and check what arrives."""

import asyncio
import json
import re
import shlex
from pathlib import Path

import pytest

from relay import store
from relay.store.recoveries.left_behind import MAX_EVENTS
from tests.cli.conftest import Shell
from tests.services.failures.disabling import act
from tests.services.ordering.ordered_events import drain
from tests.services.resending.recoveries import ordered_outage, outage, recover, state, step
from tests.services.resending.replays import pending
from tests.support.asgi import served
from tests.support.failing import exhaust, fail, succeed, sweep

DISMISSALS_BACKFILL = next(Path(store.__file__).parent.glob("migrations/*_dismissed_periods.backfill.sql"))
NEW_URL = "https://new.example.com/hooks"


class Operator:
    def __init__(self, harness, shell):
        self.harness = harness
        self.shell = shell
        self.counted = None  # The number with which the last offer began.

    async def run(self, line):
        """Run a command, and return the commands in its warnings."""
        done = await asyncio.to_thread(self.shell.run, *shlex.split(line))
        assert done.returncode == 0, done.stderr
        if counted := re.search(r"Warning: (\d+) event", done.stderr.decode()):
            self.counted = int(counted[1])
        return re.findall(r"Warning: .*`relay ([^`]+)`", done.stderr.decode())

    async def preview(self, line):
        """Wait for a dry run, and return the command that it prints."""
        started = await asyncio.to_thread(self.shell.run, *shlex.split(line), "--no-wait", "--json")
        while await step(self.harness):
            pass
        done = await asyncio.to_thread(self.shell.run, "recover", "--watch", json.loads(started.stdout)["id"])
        (command,) = re.findall(r"`relay (recover [^`]+)`", done.stderr.decode())
        return command

    async def follow(self, line):
        """Run a command, then those that it prints, and so on. Return "preview" or the first word of each."""
        followed = []
        for printed in await self.run(line):
            command = printed
            if "--dry-run" in printed:
                followed.append("preview")
                command = await self.preview(printed)
            is_job = command.startswith("recover")
            followed += [command.split()[0], *await self.follow(f"{command} --no-wait" if is_job else command)]
            while await step(self.harness):
                pass
        return followed


@pytest.fixture
async def operator(harness, organization):
    organization.act_in("ada")
    async with served(harness.app) as (host, port):
        yield Operator(harness, Shell(RELAY_URL=f"http://{host}:{port}", RELAY_API_KEY=organization.secret))


def receipts(events):
    return {event["receipt_id"] for event in events}


async def post_alone(harness, *arguments, **headers):
    """Post an event that shares its millisecond with no earlier change or event."""
    await harness.sql("select pg_sleep(0.002)")
    return await harness.post_event(*arguments, **headers)


@pytest.mark.parametrize(
    ("cause", "repair", "expected"),
    [
        ("failing", "resume", ["recover"]),
        ("gone", f"update --url {NEW_URL}", ["recover"]),
        ("manual", "resume", ["recover", "recover"]),
        ("manual", f"update --url {NEW_URL}", ["endpoints", "recover", "recover"]),
    ],
)
async def test_disabled_endpoint_gets_what_it_missed(harness, operator, cause, repair, expected):
    await harness.post_event()
    endpoint, missed = await outage(harness, 3, cause, name="shop")
    assert await operator.follow(f"endpoints {repair} shop --tenant ada") == expected
    assert (await pending(harness, endpoint)).keys() == receipts(missed)
    assert await operator.run("endpoints resume shop --tenant ada") == []


async def test_command_names_the_customer_by_its_uid(harness, operator):
    await outage(harness, name="shop")
    (command,) = await operator.run("endpoints resume shop --tenant ada")
    assert command.endswith("--tenant ada")


async def test_ordered_endpoint_keeps_its_order(harness, operator):
    endpoint, missed = await ordered_outage(harness)
    await operator.run(f"endpoints update {endpoint['id']} --url {NEW_URL}")
    assert await operator.follow(f"endpoints resume {endpoint['id']}") == []
    while await step(harness):
        pass
    assert await drain(harness) == [event["event_id"] for event in missed]


async def test_failed_and_unsubscribed_events_keep_their_order(harness, operator):
    endpoint = await harness.create(event_types=["invoice.paid"], ordering="endpoint")
    events = [await post_alone(harness, event_type) for event_type in ("invoice.sent", "invoice.paid") * 2]
    await harness.sql("select from advance_order_keys(100, '')")
    await exhaust(harness)
    followed = await operator.follow(f"endpoints update {endpoint['id']} --event-type 'invoice.*'")
    assert followed == ["recover", "recover"]
    assert await drain(harness) == [event["event_id"] for event in events]


@pytest.mark.parametrize(
    ("steps", "offered"),
    [
        (["update --type a --type b"], "b0"),
        ([f"update --type b --url {NEW_URL}"], "b0"),
        (["update --type a --type b", "update --type x --type b", "update --type b --type a"], "b0 a2"),
        (["update --type x", "update --rate 5", "update --type y", "update --type a"], "a1 a2 a3"),
        (["update --type x", "update --type a"] * 2, "a1 a3"),
        (["update --type x", "disable", "resume", "update --type a"], "a1 a2 a3"),
        (["update --type x", "disable", "update --type a", "resume"], "a1 a2 a3"),
        (["pause", "update --type b", "resume"], "b0 b1"),
        (["disable", "update --type b", "resume"], "b0 b1 b2"),
        (["disable", "resume"], "a1"),
        (["""update --filter '{"type": "x"}'""", "update --filter {}"], "a1"),
        (["update --type b", f"update --url {NEW_URL}"], ""),
        (["update --type b", "pause", "resume"], ""),
        (["disable", "resume", "pause", "resume"], "a1"),
    ],
)
async def test_offer_counts_what_its_command_sends(harness, operator, steps, offered):
    """An event of each type precedes every step. Its name is its type and the step's index."""
    endpoint = await harness.create(event_types=["a"], when_disabled="skip")
    names = {}
    for index, change in enumerate(steps):
        for event_type in "ab":
            event = await post_alone(harness, event_type)
            if not event["deliveries"]:
                names[event["receipt_id"]] = f"{event_type}{index}"
            elif await state(harness, endpoint) == "active":
                await succeed(harness)
        commands = await operator.run(f"endpoints {change} {endpoint['id']}")

    assert len(commands) == bool(offered)
    for command in commands:
        assert operator.counted == len(offered.split())
        await operator.run(f"{command} --no-wait")
    while await step(harness):
        pass
    queued = names.keys() & await pending(harness, endpoint)
    assert {names[receipt] for receipt in queued} == set(offered.split())


async def test_result_of_a_recovery_offers_what_passed_while_turned_off(harness, operator):
    endpoint = await harness.create(when_disabled="skip")
    passed = []
    for _ in range(2):
        await act(harness, endpoint, "disable")
        passed.append(await post_alone(harness))
        await act(harness, endpoint, "resume")

    recovery = await recover(harness, since=None, endpoint=endpoint["id"])
    assert recovery["count"] == 0
    await operator.follow(f"recover --watch {recovery['id']}")

    assert (await pending(harness, endpoint)).keys() == receipts(passed)
    assert (await recover(harness, since=None, endpoint=endpoint["id"]))["warnings"] == []


async def test_offer_omits_what_was_dismissed_before_the_upgrade(harness, operator):
    endpoint = await harness.create(event_types=["a"], when_disabled="skip")
    await act(harness, endpoint, "disable")
    await post_alone(harness, "a")
    await harness.sql("select pg_sleep(0.002)")
    await act(harness, endpoint, "resume")
    await harness.sql(
        "insert into audit (id, tenant, actor, actor_tenant, action, subject)"
        " values (gen_random_uuid(), $1, 'local', $1, 'endpoint.dismiss', $2)",
        endpoint["tenant"],
        endpoint["id"],
    )
    await harness.sql(DISMISSALS_BACKFILL.read_text(), None)
    later = await post_alone(harness, "b")

    assert (await recover(harness, since=None, endpoint=endpoint["id"]))["warnings"] == []
    await operator.follow(f"endpoints update {endpoint['id']} --type a --type b")

    assert (await pending(harness, endpoint)).keys() == receipts([later])


@pytest.mark.parametrize("changes", [[f"update --url {NEW_URL}"], ["update --http-version 1.1"], ["pause", "resume"]])
async def test_later_repair_sends_only_the_failed_delivery(harness, operator, changes):
    endpoint = await harness.create(name="shop", event_types=["paid"])
    failed = await post_alone(harness, "paid")
    await exhaust(harness)
    await post_alone(harness, "refund")
    await operator.run("endpoints update shop --type paid --type refund --tenant ada")

    for change in changes:
        followed = await operator.follow(f"endpoints {change} shop --tenant ada")

    assert followed == ["recover"]
    assert (await pending(harness, endpoint)).keys() == receipts([failed])


async def test_apply_offers_the_events_of_a_new_type(harness, organization, operator, tmp_path):
    organization.act_in()
    endpoint = await harness.create(name="shop", event_types=["a"])
    missed = await post_alone(harness, "b")
    file = tmp_path / "relay.json"
    file.write_text(json.dumps({"endpoints": {"shop": {"url": NEW_URL, "event_types": ["b"]}}}))
    assert await operator.follow(f"apply {file}") == ["recover"]
    assert (await pending(harness, endpoint)).keys() == receipts([missed])


async def test_missing_events_need_an_endpoint(harness):
    since = "2026-01-01T00:00:00Z"
    reply = await harness.send("POST", "/v1/recoveries", {"since": since, "missing_since": since})
    assert [error["pointer"] for error in reply.json()["errors"]] == ["/missing_since"]


async def test_missing_events_come_only_in_the_endpoints_version(harness, organization, operator):
    organization.act_in()
    await harness.send("PATCH", "/v1/tenants/acct_org", {"endpoint_defaults": {"channels": ["v1"]}})
    organization.act_in("ada")
    endpoint = await harness.create(event_types=["paid"])
    own, _ = [await post_alone(harness, relay_channels=channel) for channel in ("v1", "v2")]
    await operator.follow(f"endpoints update {endpoint['id']} --event-type invoice.paid")
    assert (await pending(harness, endpoint)).keys() == receipts([own])


async def test_repair_suggests_nothing_for_events_that_arrive_by_themselves(harness, operator):
    await harness.create(event_types=["invoice.paid"])
    for outcome in (succeed, exhaust, fail):
        await harness.post_event()
        await outcome(harness)
    await harness.send("POST", "/v1/dead-letters/discard", {})
    assert await operator.follow("endpoints update --all --event-type 'invoice.*' --yes") == []


async def test_applied_script_offers_the_dead_letter(harness, organization, operator, tmp_path):
    organization.act_in()
    await harness.create(name="shop")
    await harness.post_event()
    await exhaust(harness)
    entry = {"url": NEW_URL, "transformation": {"code": "function handler(webhook) { return webhook; }"}}
    file = tmp_path / "relay.json"
    file.write_text(json.dumps({"endpoints": {"shop": entry}}))
    assert await operator.follow(f"apply {file}") == ["recover"]
    assert await harness.count("deliveries where generation = 1") == 1


@pytest.mark.parametrize("options", [{}, {"transport": "pull", "url": ""}])
async def test_subscription_brings_no_older_or_discarded_event(harness, organization, operator, options):
    organization.act_in()
    await harness.post_event()
    endpoint = await harness.create(name="shop", event_types=["paid"], **options)
    first, discarded, last = [await post_alone(harness) for _ in range(3)]
    reply = await harness.send("POST", "/v1/dead-letters/discard", {"receipt_id": discarded["receipt_id"]})
    assert reply.json()["count"] == 1
    await operator.follow("endpoints update shop --event-type invoice.paid")
    assert (await pending(harness, endpoint)).keys() == receipts([first, last])


async def test_subscription_that_is_too_long_for_the_audit_log_is_checked(harness, operator):
    endpoint = await harness.create(event_types=[f"some.other.type{number}" for number in range(400)])
    missed = await post_alone(harness)
    await operator.follow(f"endpoints update {endpoint['id']} --event-type invoice.paid")
    assert (await pending(harness, endpoint)).keys() == receipts([missed])


async def test_resume_covers_a_subscription_that_changed_during_the_outage(harness, operator):
    endpoint, missed = await outage(harness, event_types=["invoice.paid"])
    missed.append(await harness.post_event("invoice.sent"))
    await operator.run(f"endpoints update {endpoint['id']} --event-type 'invoice.*'")
    assert await operator.follow(f"endpoints resume {endpoint['id']}") == ["recover", "recover"]
    assert (await pending(harness, endpoint)).keys() == receipts(missed)


@pytest.mark.parametrize("together", ["", "--event-type 'invoice.*'"])
async def test_no_event_arrives_again_in_its_other_version(harness, operator, together):
    endpoint = await harness.create(event_types=["invoice.paid"], channels=["v1"])
    for channel in ("v1", "v2"):
        await post_alone(harness, relay_channels=channel)
    await succeed(harness)
    assert await operator.run(f"endpoints update {endpoint['id']} --channel v2 {together}") == []
    _, refund = [await post_alone(harness, "refund", relay_channels=channel) for channel in ("v1", "v2")]
    await operator.follow(f"endpoints update {endpoint['id']} --event-type '*'")
    assert (await pending(harness, endpoint)).keys() == receipts([refund])


async def test_corrected_channel_offers_the_events_since_the_mistake(harness, operator):
    endpoint = await harness.create(channels=["v1"])
    for channel in ("v1", "v2"):
        await post_alone(harness, relay_channels=channel)
    await succeed(harness)
    assert await operator.run(f"endpoints update {endpoint['id']} --channel v22") == []
    _, lost = [await post_alone(harness, relay_channels=channel) for channel in ("v1", "v2")]
    await harness.send("POST", f"/v1/endpoints/{endpoint['id']}/test")
    await succeed(harness)
    await operator.follow(f"endpoints update {endpoint['id']} --channel v2")
    assert (await pending(harness, endpoint)).keys() == receipts([lost])


async def test_plain_recovery_repeats_the_offer_of_a_repair(harness, operator):
    endpoint = await harness.create(event_types=["invoce.*"])
    lost = await post_alone(harness)
    assert await operator.run(f"endpoints update {endpoint['id']} --event-type '*'")
    offered = await operator.preview(f"recover --endpoint {endpoint['id']}")
    assert "--missing-since" in offered
    started = await asyncio.to_thread(operator.shell.run, *shlex.split(offered), "--no-wait", "--json")
    while await step(harness):
        pass
    assert (await pending(harness, endpoint)).keys() == receipts([lost])
    assert (await harness.get(f"/v1/recoveries/{json.loads(started.stdout)['id']}")).json()["warnings"] == []


async def test_endpoint_that_moved_while_turned_off_gets_each_event_once(harness, operator):
    endpoint = await harness.create(channels=["v1"], when_disabled="skip")
    await act(harness, endpoint, "disable")
    _, new = [await post_alone(harness, relay_channels=channel) for channel in ("v1", "v2")]
    await operator.run(f"endpoints update {endpoint['id']} --channel v2")
    await operator.follow(f"endpoints resume {endpoint['id']}")
    assert (await pending(harness, endpoint)).keys() == receipts([new])


async def test_skipped_event_keeps_its_version(harness, organization, operator):
    organization.act_in()
    await harness.send("PATCH", "/v1/tenants/acct_org", {"endpoint_defaults": {"channels": ["v1"]}})
    organization.act_in("ada")
    endpoint, _ = await outage(harness, channels=[])
    await harness.send("POST", "/v1/dead-letters/discard", {})
    await operator.run(f"endpoints update {endpoint['id']} --channel v1")
    old, new = [await harness.post_event(relay_channels=channel) for channel in ("v1", "v2")]
    assert await operator.run(f"endpoints update {endpoint['id']} --channel v2") == []
    await operator.follow(f"endpoints resume {endpoint['id']}")
    assert (await pending(harness, endpoint)).keys() & receipts([old, new]) == receipts([old])


async def test_command_covers_an_event_beyond_the_search(harness, operator):
    endpoint = await harness.create(event_types=["paid"])
    missed = await post_alone(harness)
    for _ in range(MAX_EVENTS // 500 + 1):
        await harness.post_batch(500, "other")
    await operator.follow(f"endpoints update {endpoint['id']} --event-type invoice.paid")
    assert (await pending(harness, endpoint)).keys() == receipts([missed])


async def test_resend_to_a_skipping_endpoint_leads_to_its_recovery(harness, operator):
    endpoint, missed = await outage(harness)
    (resume,) = await operator.run(f"events resend {missed[0]['receipt_id']}")
    await sweep(harness)
    await operator.follow(resume)
    assert (await pending(harness, endpoint)).keys() == receipts(missed)
