"""Delivery to chat endpoints, using a real database, real sockets and rate-limited fakes of the platforms."""

import json
import logging
from contextlib import AsyncExitStack
from typing import Any

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.egress.policy import EgressPolicy
from relay.domain.endpoints.config import EndpointState
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import (
    DeadLettered,
    EndpointDisabled,
    EndpointThrottled,
    RetriesScheduled,
)
from relay.store.receipts.statuses import EventStatuses
from relay.transports.interface import Platforms
from tests.dispatcher.redriving import request_redrive, until_attempts
from tests.support.chats import (
    BOT,
    DISCORD,
    GROUP,
    HOOK,
    TELEGRAM,
    attempts,
    chat_messages,
    closed,
    configure_chat,
    platforms,
)
from tests.support.deliveries import new_id
from tests.support.dispatching import PERMISSIVE_POLICY, TENANT, DispatchHarness
from tests.support.forbidden import ConnectionTrap
from tests.support.servers.receiver import Receiver
from tests.support.variants import slow_after

BOTH = pytest.mark.parametrize(("url", "secret"), [TELEGRAM, DISCORD])
ONE_THEN_BOTH = pytest.mark.parametrize(("url", "secret"), slow_after(1, [TELEGRAM, DISCORD]))
CONTROL = {GROUP: "/telegram/-1001234567890", "discord://4711": "/discord/4711", "slack://T1/B2": "/slack/B2"}
STRICT = EgressPolicy(require_https=False, allowed_ports=None)


@BOTH
async def test_event_becomes_message_and_closes_receipt(
    harness: DispatchHarness, receiver: Receiver, url: str, secret: str
) -> None:
    endpoint = await harness.chat(url, secret=secret)
    async with harness.dispatching(platforms=platforms(receiver)):
        receipt = await harness.event(endpoint, payload=b'{"amount":1.0}')
        await harness.until(lambda: closed(harness) == 1)
    assert (await harness.receipt(receipt)).outcome is ReceiptOutcome.DELIVERED
    (message,) = chat_messages(receiver, CONTROL[url])
    assert message["text"].startswith("order.paid\n")
    assert '"amount": 1.0' in message["text"]
    (attempt,) = await harness.receipts.attempts(await harness.delivery(receipt))
    assert attempt.status_code == 200
    assert attempt.display_url in (
        "https://api.telegram.org/bot***/sendMessage",
        "https://discord.com/api/v10/webhooks/4711/***?wait=true",
    )


@ONE_THEN_BOTH
async def test_platform_accepts_message_for_any_payload(
    harness: DispatchHarness, receiver: Receiver, url: str, secret: str
) -> None:
    """The fake counts UTF-16 code units and rejects messages that are too long."""
    payloads = [b"", b"\xff\xfe", b" ", "\U0001f680".encode() * 9000, b'"' + b"x" * 9000 + b'"']
    endpoint = await harness.chat(url, secret=secret)
    async with harness.dispatching(platforms=platforms(receiver)):
        for payload in payloads:
            await harness.event(endpoint, payload=payload)
        await harness.until(lambda: closed(harness) == len(payloads))
    assert attempts(harness) == len(payloads)


GONE = [
    (DISCORD, "unknown_webhook", "404: Unknown Webhook (10015)"),
    (TELEGRAM, "unauthorized", "401: Unauthorized"),
    (TELEGRAM, "topic_closed", "400: Bad Request: TOPIC_CLOSED"),
    (("slack://T1/B2", HOOK), "no_service", "404: no_service"),
    (TELEGRAM, "not_found", "404: Not Found"),
    (TELEGRAM, "chat_not_found", "400: Bad Request: chat not found"),
    (TELEGRAM, "not_ok", "400: Bad Request: chat not found"),
    (TELEGRAM, "blocked", "403: Forbidden: bot was blocked by the user"),
    (DISCORD, "invalid_token", "401: Invalid Webhook Token (50027)"),
    (DISCORD, "forbidden", "403: Missing Permissions (50013)"),
]


@pytest.mark.parametrize(("chat", "error", "error_prefix"), slow_after(1, GONE))
async def test_gone_chat_is_disabled_and_backlog_is_held(
    harness: DispatchHarness, receiver: Receiver, chat: tuple[str, str], error: str, error_prefix: str
) -> None:
    """Sending must stop: too many requests with a bad token get this host banned for every endpoint."""
    url, secret = chat
    endpoint = await harness.chat(url, secret=secret, max_in_flight=1)
    configure_chat(receiver, f"{CONTROL[url]}?error={error}")
    async with harness.dispatching(platforms=platforms(receiver)):
        receipts = await harness.events(3, endpoint)
        await harness.until(lambda: bool(harness.emitted(EndpointDisabled)))
        await harness.event(await harness.endpoint(receiver.url("/ok")))
        await harness.until(lambda: closed(harness) == 1)
    deliveries = [await harness.delivery(receipt) for receipt in receipts]
    statuses = sorted(delivery.status for delivery in deliveries)
    assert statuses == [DeliveryStatus.DEAD, DeliveryStatus.PENDING, DeliveryStatus.PENDING]
    (dead,) = [delivery for delivery in deliveries if delivery.status is DeliveryStatus.DEAD]
    assert (dead.dead_reason, dead.attempts) == (DeadReason.PERMANENT_FAILURE, 1)
    assert (dead.last_error or "").startswith(error_prefix)
    stored = await harness.endpoints.get(TENANT, endpoint)
    assert stored is not None
    assert stored.state is EndpointState.DISABLED
    assert dead.last_error in stored.state_reason


PERMANENT = [
    (TELEGRAM, "cannot_parse", "400: Bad Request: can't parse entities"),
    (DISCORD, "invalid_form", "400: Invalid Form Body (50035)"),
    (DISCORD, "not_kept", "400: Message blocked by harmful links filter (240000)"),
]


@pytest.mark.parametrize(("chat", "error", "error_prefix"), slow_after(1, PERMANENT))
async def test_rejected_message_is_not_retried(
    harness: DispatchHarness, receiver: Receiver, chat: tuple[str, str], error: str, error_prefix: str
) -> None:
    """A permanent 400 gets one attempt and does not block the next message."""
    url, secret = chat
    endpoint = await harness.chat(url, secret=secret)
    configure_chat(receiver, f"{CONTROL[url]}?error={error}&times=1")
    async with harness.dispatching(platforms=platforms(receiver)):
        receipt = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
        await harness.event(endpoint)
        await harness.until(lambda: closed(harness) == 1)
    delivery = await harness.delivery(receipt)
    assert (delivery.dead_reason, delivery.attempts) == (DeadReason.PERMANENT_FAILURE, 1)
    assert (delivery.last_error or "").startswith(error_prefix)


@pytest.mark.parametrize(("chat", "error"), slow_after(1, [(TELEGRAM, "bad_gateway"), (DISCORD, "server_error")]))
async def test_platform_errors_are_retried(
    harness: DispatchHarness, receiver: Receiver, chat: tuple[str, str], error: str
) -> None:
    url, secret = chat
    endpoint = await harness.chat(url, secret=secret)
    configure_chat(receiver, f"{CONTROL[url]}?error={error}&times=2")
    async with harness.dispatching(platforms=platforms(receiver)):
        receipt = await harness.event(endpoint)
        await harness.until(lambda: closed(harness) == 1)
    assert (await harness.delivery(receipt)).attempts == 3


async def test_migrated_group_reports_new_id_and_can_be_redriven(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.chat(GROUP, secret=BOT)
    configure_chat(receiver, f"{CONTROL[GROUP]}?error=migrated&migrate_to=-1009876543210")
    async with harness.dispatching(platforms=platforms(receiver)):
        receipt = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(EndpointDisabled)))
        error = (await harness.delivery(receipt)).last_error or ""
        assert "telegram://-1009876543210" in error
        moved = "update endpoints set url = 'telegram://-1009876543210', revision = revision + 1 where id = $1"
        await harness.execute(moved, endpoint)
        await harness.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
        await request_redrive(harness, (await harness.delivery(receipt)).id)
        await harness.until(lambda: closed(harness) == 1)
    assert len(chat_messages(receiver, "/telegram/-1009876543210")) == 1


@pytest.mark.parametrize(("chat", "error"), [(TELEGRAM, "too_many"), (DISCORD, "rate_limited")])
@pytest.mark.parametrize("header", slow_after(1, [0, 1]))
async def test_retry_after_in_body_holds_endpoint(
    harness: DispatchHarness, receiver: Receiver, chat: tuple[str, str], error: str, header: int
) -> None:
    """A 429 does not count as an endpoint failure."""
    url, secret = chat
    endpoint = await harness.chat(url, secret=secret, max_in_flight=1)
    configure_chat(receiver, f"{CONTROL[url]}?error={error}&retry_after=34.2&header={header}")
    async with harness.dispatching(platforms=platforms(receiver)):
        receipts = await harness.events(3, endpoint)
        await harness.until(lambda: bool(harness.emitted(EndpointThrottled)))
        await harness.event(await harness.endpoint(receiver.url("/ok")))
        await harness.until(lambda: closed(harness) == 1)
    assert (harness.emitted(EndpointThrottled)[0].seconds, harness.emitted(RetriesScheduled)[0].count) == (35, 1)
    views = [await harness.delivery(receipt) for receipt in receipts]
    assert sorted(view.attempts for view in views) == [0, 0, 1]
    assert {view.held_reason for view in views} == {"retry_after"}


async def test_429_of_an_often_throttled_message_holds_endpoint(harness: DispatchHarness, receiver: Receiver) -> None:
    url, secret = TELEGRAM
    receipt = await harness.event(await harness.chat(url, secret=secret))
    await harness.execute("update deliveries set attempts = 9, generation_attempts = 1, free_attempts = 8")
    await harness.execute("update endpoint_state set last_success_at = now()")
    configure_chat(receiver, f"{CONTROL[url]}?error=too_many&retry_after=600")
    async with harness.dispatching(platforms=platforms(receiver)):
        await harness.until(lambda: attempts(harness) == 1)
    assert (await harness.delivery(receipt)).held_reason == "retry_after"


SHARED_TOKEN_CASES = [
    (TELEGRAM, "too_many", ("telegram://-1002", BOT), ("telegram://-1003", f"{BOT}x")),
    (DISCORD, "rate_limited", ("discord://4711", HOOK), ("discord://4712", f"{HOOK}x")),
]


@pytest.mark.parametrize(("chat", "error", "same_token", "other_token"), slow_after(1, SHARED_TOKEN_CASES))
async def test_429_holds_only_endpoints_with_same_token(
    harness: DispatchHarness,
    receiver: Receiver,
    chat: tuple[str, str],
    error: str,
    same_token: tuple[str, str],
    other_token: tuple[str, str],
) -> None:
    """Other deliveries with the same token are held too, and resume when the hold expires."""
    held, same, other = [
        await harness.chat(url, secret=secret, max_in_flight=1) for url, secret in (chat, same_token, other_token)
    ]
    configure_chat(receiver, f"{CONTROL[chat[0]]}?error={error}&retry_after=600&times=1")
    async with harness.dispatching(platforms=platforms(receiver)):
        first = await harness.event(held)
        await harness.until(lambda: bool(harness.emitted(EndpointThrottled)))
        second = await harness.event(same, other)
        await harness.until(lambda: attempts(harness) == 2)
        waiting = {each.endpoint_id: each for each in (await harness.receipt(second)).deliveries}
        assert (waiting[same].attempts, waiting[same].held_reason) == (0, "retry_after")
        assert (waiting[other].status, waiting[other].attempts) == (DeliveryStatus.DELIVERED, 1)
        assert (await harness.delivery(first)).held_reason == "retry_after"
        await harness.advance_time(600)
        await harness.until(lambda: closed(harness) == 2)


async def test_discord_global_limit_holds_every_discord_endpoint(harness, receiver):
    limited = await harness.chat("discord://4711", secret=HOOK)
    sibling = await harness.chat("discord://4712", secret=f"{HOOK}x")
    telegram = await harness.chat(GROUP, secret=BOT)
    configure_chat(receiver, "/discord/4711?error=global_limit&retry_after=600&times=1")
    async with harness.dispatching(platforms=platforms(receiver)):
        await harness.event(limited)
        await harness.until(lambda: bool(harness.emitted(EndpointThrottled)))
        receipt = await harness.event(sibling, telegram)
        await harness.until(lambda: attempts(harness) == 2)
        deliveries = {each.endpoint_id: each for each in (await harness.receipt(receipt)).deliveries}
        assert (deliveries[sibling].attempts, deliveries[sibling].held_reason) == (0, "retry_after")
        assert deliveries[telegram].status is DeliveryStatus.DELIVERED
        await harness.advance_time(800)
        await harness.until(lambda: closed(harness) == 2)


async def test_message_reaches_its_thread_and_notifies_nobody(harness, receiver):
    chats = {
        "/telegram": ("telegram://-1001", BOT, "7"),
        "/discord": ("discord://4711", HOOK, "8"),
        "/slack": ("slack://T1/B2", HOOK, "1712345678.000100"),
    }
    endpoints = [await harness.chat(f"{url}?thread_id={thread}", secret=token) for url, token, thread in chats.values()]
    async with harness.dispatching(platforms=platforms(receiver)):
        await harness.event(*endpoints, payload=b'{"to":"@alice <@123> <!channel>"}')
        await harness.until(lambda: closed(harness) == 1)
    for path, (_, _, thread) in chats.items():
        (message,) = chat_messages(receiver, path)
        assert (message["thread_id"], message["pings"], "@alice" in message["text"]) == (thread, [], True)


async def test_rotated_token_is_not_held_with_old_one(harness: DispatchHarness, receiver: Receiver) -> None:
    held, moved = [await harness.chat(url, secret=BOT, max_in_flight=1) for url in (GROUP, "telegram://-1002")]
    await harness.endpoints.rotate_secret(
        TENANT, moved, secret_id=new_id(), secret=Secret(f"{BOT}x"), overlap_seconds=0
    )
    configure_chat(receiver, f"{CONTROL[GROUP]}?error=too_many&retry_after=600")
    async with harness.dispatching(platforms=platforms(receiver)):
        await harness.event(held)
        await harness.until(lambda: bool(harness.emitted(EndpointThrottled)))
        await harness.event(moved)
        await harness.until(lambda: closed(harness) == 1)


BURSTS = [
    (DISCORD, "/discord/4711?limit=5&seconds=0.4", 1),
    (DISCORD, "/discord/4711?limit=5&seconds=0.4", 3),
    (TELEGRAM, f"{CONTROL[GROUP]}?limit=20&seconds=2", 3),
]


@pytest.mark.slow
@pytest.mark.parametrize(("chat", "limit", "dispatchers"), BURSTS)
async def test_burst_over_rate_limit_is_delivered_with_few_retries(
    harness: DispatchHarness, receiver: Receiver, chat: tuple[str, str], limit: str, dispatchers: int
) -> None:
    """Thirty messages go out concurrently to a platform that accepts only a few per interval."""
    url, secret = chat
    configure_chat(receiver, limit)
    endpoint = await harness.chat(url, secret=secret, max_in_flight=32, rate_per_second=1000.0, burst=1000)
    async with AsyncExitStack() as running:
        for _ in range(dispatchers):
            await running.enter_async_context(harness.dispatching(platforms=platforms(receiver)))
        await harness.events(30, endpoint)
        await harness.until(lambda: closed(harness) == 30, timeout=45)
    assert len(chat_messages(receiver, CONTROL[url])) == 30
    assert harness.emitted(DeadLettered) == []
    assert attempts(harness) < 30 * 12 / 2


@ONE_THEN_BOTH
async def test_redrive_sends_message_again(harness: DispatchHarness, receiver: Receiver, url: str, secret: str) -> None:
    """Re-drive a dead delivery, a delivered one, and one whose endpoint is paused."""
    endpoint = await harness.chat(url, secret=secret)
    configure_chat(receiver, f"{CONTROL[url]}?error={'cannot_parse' if url == GROUP else 'invalid_form'}&times=1")
    async with harness.dispatching(platforms=platforms(receiver)):
        receipt = await harness.event(endpoint)
        await until_attempts(harness, 1)
        delivery = (await harness.delivery(receipt)).id
        for times in (2, 3):
            await request_redrive(harness, delivery)
            await until_attempts(harness, times)
        assert len(chat_messages(receiver, CONTROL[url])) == 2
        await harness.endpoints.set_state(TENANT, endpoint, EndpointState.PAUSED)
        await request_redrive(harness, delivery)
        held = await harness.delivery(receipt)
        assert (held.status, held.endpoint_state) == (DeliveryStatus.PENDING, EndpointState.PAUSED)
        await harness.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
        await until_attempts(harness, 4)
    assert len(chat_messages(receiver, CONTROL[url])) == 3


async def test_every_discord_request_disables_mentions(harness: DispatchHarness, receiver: Receiver) -> None:
    """This covers the first send, a retry, a re-drive and a truncated message."""
    pings = b'{"title":"@everyone","body":"@here <@&123456789012345678> <@123456789012345678> [](@everyone)"}'
    endpoint = await harness.chat("discord://4711", secret=HOOK)
    configure_chat(receiver, "/discord/4711?error=server_error&times=1")
    async with harness.dispatching(platforms=platforms(receiver)):
        receipt = await harness.event(endpoint, payload=pings)
        await harness.until(lambda: closed(harness) == 1)
        await request_redrive(harness, (await harness.delivery(receipt)).id)
        await until_attempts(harness, 3)
        await harness.event(endpoint, payload=pings[:-1] + b"," + b" " * 9000 + b'"more":"' + b"@here " * 999 + b'"}')
        await until_attempts(harness, 4)
    sent = [arrival.body or b"" for arrival in receiver.received("/api/v10/webhooks/4711/***")]
    assert len(sent) == 4
    assert all(b'"allowed_mentions":{"parse":[]}' in body for body in sent)
    assert all(b"@everyone" in body for body in sent)
    assert [message["pings"] for message in chat_messages(receiver, "/discord/4711")] == [[], [], []]


@ONE_THEN_BOTH
@pytest.mark.parametrize("host", slow_after(1, ["localhost", "127.0.0.1", "[::1]", "[::ffff:127.0.0.1]"]))
async def test_private_platform_address_is_never_dialed(
    harness: DispatchHarness, url: str, secret: str, host: str
) -> None:
    with ConnectionTrap() as trap:
        base = trap.url(host).removesuffix("/hook")
        endpoint = await harness.chat(url, secret=secret)
        async with harness.dispatching(policy=STRICT, platforms=Platforms(telegram=base, discord=base)):
            receipt = await harness.event(endpoint)
            await harness.until(lambda: bool(harness.emitted(DeadLettered)))
        assert trap.connections == 0
    assert (await harness.delivery(receipt)).dead_reason is DeadReason.REFUSED


@BOTH
@pytest.mark.parametrize("mode", slow_after(1, ["blocked", "away", "sent", "refused"]))
async def test_token_is_never_stored_or_logged(
    harness: DispatchHarness, receiver: Receiver, caplog: pytest.LogCaptureFixture, url: str, secret: str, mode: str
) -> None:
    caplog.set_level(logging.DEBUG)
    endpoint = await harness.chat(url, secret=secret, retry={"max_attempts": 1})
    where, policy = platforms(receiver), PERMISSIVE_POLICY
    if mode == "away":
        where = Platforms(telegram="http://127.0.0.1:1", discord="http://127.0.0.1:1")
    elif mode == "refused":
        policy = STRICT
    elif mode == "blocked":
        configure_chat(receiver, f"{CONTROL[url]}?error={'unauthorized' if url == GROUP else 'invalid_token'}")
    token = secret.rpartition(":")[2]
    async with harness.dispatching(platforms=where, policy=policy):
        await harness.event(endpoint, payload=b'{"says":"the services echo the message"}')
        await harness.until(lambda: bool(closed(harness) or harness.emitted(DeadLettered)))
    stored_rows = [str(row) for table in await _tables(harness) for row in await _rows(harness, table)]
    assert len(stored_rows) > 10
    outputs = [
        *stored_rows,
        *map(repr, harness.recorder.events),
        *[record.getMessage() for record in caplog.records],
        caplog.text,
    ]
    assert not [each for each in outputs if token in each]
    arrived = json.dumps([(each.path, each.query, each.header_lines.decode()) for each in receiver.received()])
    assert token not in arrived


async def _tables(harness: DispatchHarness) -> list[str]:
    async with harness.database.connection() as connection:
        rows = await connection.fetch("select tablename from pg_tables where schemaname = 'public'")
    return [row["tablename"] for row in rows]


async def _rows(harness: DispatchHarness, table: str) -> list[Any]:
    async with harness.database.connection() as connection:
        rows: list[Any] = await connection.fetch(f'select t::text as row from "{table}" t')  # noqa: S608 - The name comes from pg_tables.
    return rows


async def test_organizations_script_can_cancel_an_event_but_never_runs_for_a_notice(
    harness: DispatchHarness, receiver: Receiver
) -> None:
    url, secret = DISCORD
    endpoint = await harness.chat(url, secret=secret)
    notice, event = await harness.notice(endpoint), await harness.event(endpoint)
    await harness.execute(
        "insert into tenants (id, name, partition, kind, chat_transformation) "
        "values ('acct_org', 'Org', 0, 'organization', $1)",
        "function handler(webhook) { webhook.cancel = true; return webhook; }",
    )
    await harness.execute("update tenants set kind = 'customer', parent = 'acct_org' where id = $1", TENANT)
    async with harness.dispatching(platforms=platforms(receiver)):
        await harness.until(lambda: closed(harness) == 2)
    assert len(chat_messages(receiver, CONTROL[url])) == 1
    statuses = await EventStatuses(harness.database).summarize([TENANT], [notice, event])
    assert (statuses[notice].canceled, statuses[event].canceled) == (0, 1)
