"""A failure inside Relay uses no attempts, and ends in a dead letter that names it only if it lasts."""

import errno
import os
from dataclasses import replace
from functools import partial

import pytest

from relay.app.dispatcher import log_request_bug
from relay.dispatcher.pipeline.executor import Executor
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.telemetry.events import (
    DeadLettered,
    DeliveriesHandedBack,
    DeliveryCrashed,
    ReceiptsClosed,
    RetriesScheduled,
)
from relay.net import HttpSender, connection_setup
from relay.net.route import UrlRouteCache
from relay.net.transfer import Transfer
from relay.store.db.filters import DeadLetterFilter
from relay.store.dead_letters.listing import DeadLetters
from relay.store.dead_letters.redrive import NotRedrivable, RedriveTransaction
from relay.store.encryption.vault import Vault, new_key
from relay.store.endpoints.destinations import Destinations
from relay.transports.http.request import HttpDestination
from tests.support import dispatching
from tests.support.dispatching import DEADLINE, TENANT, TUNING
from tests.support.servers.manual_receiver import ManualReceiver

ONE_ATTEMPT = {"max_attempts": 1, "base_seconds": 1, "window_seconds": 1}
RETRIES_IN_SHORTEST_WINDOW = 5


def total(harness, *kinds):
    return sum(each.count for kind in kinds for each in harness.emitted(kind))


async def skip_delays(harness, retries, deliveries=1):
    for times in range(1, retries + 1):
        expected = times * deliveries
        await harness.until(lambda n=expected: total(harness, DeliveriesHandedBack, RetriesScheduled) >= n)
        await harness.advance_time(30)


async def redrive(harness, work):
    async with harness.database.transaction() as connection:
        return await work(RedriveTransaction(connection, TENANT, os.urandom))


def raising(error):
    def fail(*_, **__):
        raise error

    return fail


@pytest.mark.parametrize(
    ("target", "name", "error", "cause"),
    [
        (
            connection_setup,
            "_AutoClosingSocket",
            OSError(errno.EAFNOSUPPORT, "Address family not supported"),
            "Address family",
        ),
        (Destinations, "_destination", KeyError("s3cret"), "KeyError"),
        (HttpDestination, "__init__", KeyError("s3cret"), "KeyError"),
        (HttpDestination, "request", KeyError("s3cret"), "KeyError"),
    ],
    ids=["socket", "row", "endpoint", "request"],
)
async def test_lasting_failure_is_dead_lettered(harness, receiver, monkeypatch, target, name, error, cause):
    endpoint = await harness.endpoint(receiver.url("/ok"), name="crm", retry=ONE_ATTEMPT)
    receipt = await harness.event(endpoint)
    monkeypatch.setattr(target, name, raising(error))
    async with harness.dispatching():
        await skip_delays(harness, RETRIES_IN_SHORTEST_WINDOW)
        await harness.until(lambda: total(harness, DeadLettered))
    delivery = await harness.delivery(receipt)
    assert harness.emitted(DeadLettered) == [
        DeadLettered(EndpointRef("crm", "acct_default", endpoint), DeadReason.INTERNAL_ERROR, 1)
    ]
    assert delivery.dead_reason is DeadReason.INTERNAL_ERROR
    assert cause in delivery.last_error
    assert "s3cret" not in delivery.last_error


async def test_response_bug_sends_a_limited_number_of_requests(harness, receiver, monkeypatch):
    retry = ONE_ATTEMPT | {"window_seconds": 3600}
    receipt = await harness.event(await harness.endpoint(receiver.url("/ok"), retry=retry))
    # Earlier failures that sent nothing must not count toward the limit.
    await harness.execute("update deliveries set internal_failures = 10")
    monkeypatch.setattr(Executor, "_handle_result", raising(KeyError("s3cret")))
    async with harness.dispatching():
        await skip_delays(harness, 4)
        await harness.until(lambda: total(harness, DeadLettered))
        dead = await harness.delivery(receipt)
        assert (dead.dead_reason, len(receiver.received())) == (DeadReason.INTERNAL_ERROR, 5)
        await redrive(harness, lambda work: work.delivery(dead.id))
        await harness.until(lambda: total(harness, RetriesScheduled) > 4)
    assert "KeyError" in dead.last_error
    assert "s3cret" not in dead.last_error


async def test_undecryptable_secret_is_dead_lettered_and_redrive_starts_over(harness, receiver):
    receipt = await harness.event(await harness.endpoint(receiver.url("/ok"), retry=ONE_ATTEMPT))
    harness.vault = Vault([new_key()])
    async with harness.dispatching():
        await skip_delays(harness, RETRIES_IN_SHORTEST_WINDOW)
        await harness.until(lambda: total(harness, DeadLettered))
        dead = await harness.delivery(receipt)
        await redrive(harness, lambda work: work.delivery(dead.id))
        await harness.until(lambda: total(harness, DeliveriesHandedBack) > RETRIES_IN_SHORTEST_WINDOW)
    assert (dead.dead_reason, dead.attempts) == (DeadReason.INTERNAL_ERROR, 0)
    assert "RELAY_SECRET_KEYS" in dead.last_error


async def test_backlog_survives_a_short_failure_after_a_long_wait(harness, receiver, monkeypatch):
    await harness.events(20, await harness.endpoint(receiver.url("/ok"), retry=ONE_ATTEMPT))
    monkeypatch.setattr(connection_setup, "_AutoClosingSocket", raising(OSError(errno.EMFILE, "Too many open files")))
    await harness.advance_time(86_400)
    async with harness.dispatching():
        await skip_delays(harness, 2, deliveries=20)
        monkeypatch.undo()
        await harness.advance_time(30)
        await harness.until(lambda: total(harness, ReceiptsClosed) == 20)
    assert harness.emitted(DeadLettered) == []


async def test_shutdown_during_last_attempt_leaves_delivery_pending(harness):
    async with ManualReceiver() as receiver:
        receipt = await harness.event(await harness.endpoint(receiver.url, retry=ONE_ATTEMPT))
        async with harness.dispatching(replace(TUNING, drain_seconds=0.0)):
            await receiver.next_request(DEADLINE)
        assert (await harness.delivery(receipt)).status is DeliveryStatus.PENDING
        await harness.advance_time(3600)
        async with harness.dispatching():
            (await receiver.next_request(DEADLINE)).respond()
            await harness.until(lambda: total(harness, ReceiptsClosed))
    attempts = await harness.receipts.attempts(await harness.delivery(receipt))
    assert sorted((each.attempt, each.error_class) for each in attempts) == [(1, "cut_short"), (2, None)]


async def test_delivery_without_event_is_dead_lettered_and_can_be_discarded(harness, receiver):
    endpoint = await harness.endpoint(receiver.url("/ok"), name="crm")
    lost, _ = await harness.events(2, endpoint)
    delivery = await harness.delivery(lost)
    await harness.execute("delete from journal where receipt_id = $1", lost)
    async with harness.dispatching():
        await harness.until(lambda: total(harness, DeadLettered) and total(harness, ReceiptsClosed))
    assert harness.emitted(DeadLettered) == [
        DeadLettered(EndpointRef("crm", "acct_default", endpoint), DeadReason.EVENT_MISSING, 1)
    ]
    assert harness.emitted(DeliveryCrashed) == []
    (group,) = (await DeadLetters(harness.database).groups(TENANT, limit=10)).groups
    assert group.reason is DeadReason.EVENT_MISSING
    assert "journal" in (await harness.receipts.delivery(TENANT, delivery.id)).last_error
    with pytest.raises(NotRedrivable):
        await redrive(harness, lambda work: work.delivery(delivery.id))
    assert (await redrive(harness, lambda work: work.bulk.discard(DeadLetterFilter()))).count == 1


@pytest.mark.own_database
async def test_delivery_can_be_redriven_after_its_partition_is_attached_again(harness, receiver):
    await harness.event(await harness.endpoint(receiver.url("/ok")))
    async with harness.database.connection() as connection:
        table, bounds = await connection.fetchrow(
            "select c.relname, pg_get_expr(c.relpartbound, c.oid) from journal j join pg_class c on c.oid = j.tableoid"
        )
    await harness.execute(f"alter table journal detach partition {table}")
    async with harness.dispatching():
        await harness.until(lambda: total(harness, DeadLettered))
        await harness.execute(f"alter table journal attach partition {table} {bounds}")
        await redrive(harness, lambda work: work.bulk.redrive(DeadLetterFilter(reason=DeadReason.EVENT_MISSING)))
        await harness.until(lambda: total(harness, ReceiptsClosed))
    assert len(receiver.received()) == 1


@pytest.mark.parametrize(("target", "name"), [(UrlRouteCache, "find"), (Transfer, "prepare")])
async def test_senders_bug_is_logged_with_its_endpoint(harness, receiver, monkeypatch, caplog, target, name):
    endpoint = await harness.endpoint(receiver.url("/ok"), name="crm")
    await harness.event(endpoint)
    monkeypatch.setattr(dispatching, "HttpSender", partial(HttpSender, on_request_error=log_request_bug))
    monkeypatch.setattr(target, name, raising(KeyError("a bug")))
    async with harness.dispatching():
        await harness.until(lambda: harness.emitted(DeliveriesHandedBack))
    logged = next(record.fields for record in caplog.records if record.msg == "sender_met_bug")
    assert (logged["tenant"], logged["endpoint_id"]) == (TENANT, f"ep_{endpoint.hex}")
    assert (logged["delivery_id"],) == harness.emitted(DeliveriesHandedBack)[0].delivery_ids
