"""The conformance suite, with one test for each guarantee of `relay.broker.Broker`.

`test_conformance.py` runs it against real servers and against the in-memory broker that other tests use.
"""

import asyncio
import time

import pytest

from relay.broker import MAX_IDS_PER_MESSAGE
from relay.broker.interface import MAX_WAIT_SECONDS, BrokerBacklog
from relay.domain.telemetry.events import BrokerEmptied, BrokerEntriesDropped
from tests.broker.backends import Backend, deliveries, ids

NO_WAIT = 0.0
LONG_WAIT = MAX_WAIT_SECONDS


class Conformance:
    """Tests that every broker implementation must pass."""

    async def test_messages_are_received_in_order(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([ids(2), ids(1, first=3)])
        messages = await broker.receive(count=10, wait_seconds=LONG_WAIT)
        assert [message.deliveries for message in messages] == [tuple(ids(2)), tuple(ids(1, first=3))]

    async def test_message_carries_fifty_ids(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([ids(MAX_IDS_PER_MESSAGE)])
        assert deliveries(tuple(await broker.receive(count=1, wait_seconds=LONG_WAIT))) == ids(MAX_IDS_PER_MESSAGE)

    @pytest.mark.parametrize("count", [0, MAX_IDS_PER_MESSAGE + 1])
    async def test_empty_or_oversized_message_raises(self, backend: Backend, count: int) -> None:
        with pytest.raises(ValueError, match=str(MAX_IDS_PER_MESSAGE)):
            await backend.consumer().announce([ids(1), ids(count)])

    async def test_empty_announcement_is_no_op(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([])
        assert await broker.backlog() == BrokerBacklog(unread=0, pending=0)

    async def test_backlog_reports_unread_age(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.receive(count=1, wait_seconds=NO_WAIT)
        assert (await broker.backlog()).unread_seconds == 0
        started = time.monotonic()
        await broker.announce([ids(1)])
        assert 0 <= (await broker.backlog()).unread_seconds < time.monotonic() - started + 1

    async def test_receive_respects_count(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([[each] for each in ids(3)])
        assert deliveries(tuple(await broker.receive(count=2, wait_seconds=LONG_WAIT))) == ids(2)
        assert await broker.receive(count=0, wait_seconds=LONG_WAIT) == ()

    async def test_nonblocking_read_of_empty_broker_returns_nothing(self, backend: Backend) -> None:
        assert list(await backend.consumer().receive(count=1, wait_seconds=NO_WAIT)) == []

    async def test_blocking_read_waits_for_announcement(self, backend: Backend) -> None:
        reader, announcer = backend.consumer("a"), backend.consumer("b")
        await reader.receive(count=1, wait_seconds=NO_WAIT)
        waiting = asyncio.create_task(reader.receive(count=1, wait_seconds=LONG_WAIT))
        await announcer.announce([ids(1)])
        assert deliveries(tuple(await waiting)) == ids(1)

    async def test_blocking_read_does_not_block_other_calls(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.receive(count=1, wait_seconds=NO_WAIT)  # The first read creates the group and does not wait.
        waiting = asyncio.create_task(broker.receive(count=1, wait_seconds=LONG_WAIT))
        await asyncio.sleep(0)
        assert (await broker.backlog()).unread == 0
        await broker.announce([ids(1)])
        assert deliveries(tuple(await waiting)) == ids(1), "the read must still have been waiting"

    async def test_blocking_read_times_out_empty(self, backend: Backend) -> None:
        assert list(await backend.consumer().receive(count=1, wait_seconds=0.05)) == []

    async def test_canceled_read_leaves_broker_usable(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.receive(count=1, wait_seconds=NO_WAIT)
        with pytest.raises(TimeoutError):
            async with asyncio.timeout(0.05):
                await broker.receive(count=1, wait_seconds=LONG_WAIT)
        await broker.announce([ids(1), ids(1, first=2)])
        found = deliveries(tuple(await broker.reclaim(idle_seconds=0, count=10)))
        found += deliveries(tuple(await broker.receive(count=10, wait_seconds=NO_WAIT)))
        found += deliveries(tuple(await broker.reclaim(idle_seconds=0, count=10)))
        assert set(found) == set(ids(2))

    async def test_each_message_is_read_by_one_consumer(self, backend: Backend) -> None:
        first, second = backend.consumer("a"), backend.consumer("b")
        await first.announce([[each] for each in ids(20)])
        read = [deliveries(tuple(await each.receive(count=15, wait_seconds=NO_WAIT))) for each in (first, second)]
        assert [len(each) for each in read] == [15, 5]
        assert set(read[0] + read[1]) == set(ids(20))

    async def test_message_is_pending_until_acknowledged(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([ids(2), ids(3)])
        (message,) = await broker.receive(count=1, wait_seconds=NO_WAIT)
        assert await broker.backlog() == BrokerBacklog(unread=1, pending=1)
        await broker.acknowledge([message.id])
        assert await broker.backlog() == BrokerBacklog(unread=1, pending=0)

    async def test_acknowledged_message_is_never_redelivered(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([ids(1)])
        (message,) = await broker.receive(count=1, wait_seconds=NO_WAIT)
        await broker.acknowledge([message.id])
        assert list(await broker.reclaim(idle_seconds=0, count=10)) == []
        assert list(await broker.receive(count=10, wait_seconds=NO_WAIT)) == []

    async def test_acknowledging_unknown_message_is_ignored(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([ids(1)])
        (message,) = await broker.receive(count=1, wait_seconds=NO_WAIT)
        await broker.acknowledge([message.id])
        await broker.acknowledge([message.id])
        await broker.acknowledge([])

    async def test_abandoned_messages_are_reclaimed(self, backend: Backend) -> None:
        gone, successor = backend.consumer("a"), backend.consumer("b")
        await gone.announce([[each] for each in ids(10)])
        await gone.receive(count=10, wait_seconds=NO_WAIT)
        taken = [*await successor.reclaim(idle_seconds=0, count=6), *await successor.reclaim(idle_seconds=0, count=6)]
        assert deliveries(taken)[:10] == ids(10)

    async def test_recently_read_message_is_not_reclaimed(self, backend: Backend) -> None:
        holder, other = backend.consumer("a"), backend.consumer("b")
        await holder.announce([ids(1)])
        await holder.receive(count=1, wait_seconds=NO_WAIT)
        assert list(await other.reclaim(idle_seconds=60, count=10)) == []

    async def test_reclaimed_message_belongs_to_new_consumer(self, backend: Backend) -> None:
        gone, successor = backend.consumer("a"), backend.consumer("b")
        await gone.announce([ids(1)])
        await gone.receive(count=1, wait_seconds=NO_WAIT)
        (message,) = await successor.reclaim(idle_seconds=0, count=1)
        assert list(await gone.reclaim(idle_seconds=60, count=1)) == []
        await successor.acknowledge([message.id])
        assert await successor.backlog() == BrokerBacklog(unread=0, pending=0)

    async def test_closed_consumer_with_pending_messages_is_kept(self, backend: Backend) -> None:
        """Its messages stay pending, so another consumer can reclaim them."""
        stopped, successor = backend.consumer("a"), backend.consumer("b")
        await stopped.announce([[each] for each in ids(10)])
        read = await stopped.receive(count=10, wait_seconds=NO_WAIT)
        await stopped.acknowledge([read[0].id])
        await stopped.close()
        assert "a" in backend.consumers()
        assert deliveries(tuple(await successor.reclaim(idle_seconds=0, count=10))) == ids(9, first=2)

    async def test_closed_consumer_without_pending_messages_is_removed(self, backend: Backend) -> None:
        """Otherwise consumers would accumulate with every restart."""
        stopped = backend.consumer("a")
        await stopped.announce([ids(1)])
        (message,) = await stopped.receive(count=1, wait_seconds=NO_WAIT)
        await stopped.acknowledge([message.id])
        await stopped.close()
        assert backend.consumers() == set()

    async def test_close_is_idempotent(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.close()
        await broker.close()

    async def test_empty_broker_has_no_backlog(self, backend: Backend) -> None:
        assert await backend.consumer().backlog() == BrokerBacklog(unread=0, pending=0)

    async def test_broker_works_after_flush(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([ids(1)])
        await broker.receive(count=1, wait_seconds=NO_WAIT)
        for first in (10, 20, 30):
            backend.flush()
            await broker.announce([ids(2, first=first)])
            assert deliveries(tuple(await broker.receive(count=10, wait_seconds=LONG_WAIT))) == ids(2, first=first)

    async def test_each_flush_is_reported_once(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.receive(count=1, wait_seconds=NO_WAIT)
        assert backend.events == []
        for _ in range(2):
            backend.flush()
            for _ in range(3):
                assert list(await broker.receive(count=1, wait_seconds=NO_WAIT)) == []
                assert list(await broker.reclaim(idle_seconds=0, count=1)) == []
        assert backend.events == [BrokerEmptied(), BrokerEmptied()]

    async def test_blocking_read_survives_flush(self, backend: Backend) -> None:
        """This holds whichever error the server returns to the blocked client."""
        broker, announcer = backend.consumer("a"), backend.consumer("b")
        await announcer.announce([ids(1)])
        await broker.receive(count=1, wait_seconds=NO_WAIT)
        waiting = asyncio.create_task(broker.receive(count=1, wait_seconds=LONG_WAIT))
        await announcer.backlog()
        backend.flush()
        await announcer.announce([ids(1, first=7)])
        found = deliveries(tuple(await waiting)) or deliveries(
            tuple(await broker.receive(count=1, wait_seconds=LONG_WAIT))
        )
        assert found == ids(1, first=7)

    async def test_acknowledging_after_flush_succeeds(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([ids(1)])
        (message,) = await broker.receive(count=1, wait_seconds=NO_WAIT)
        backend.flush()
        await broker.acknowledge([message.id])
        assert await broker.backlog() == BrokerBacklog(unread=0, pending=0)

    async def test_foreign_entries_are_dropped_and_counted(self, backend: Backend) -> None:
        broker = backend.consumer()
        await broker.announce([ids(1)])
        backend.insert_foreign_entry()
        backend.insert_foreign_entry()
        await broker.announce([ids(1, first=2)])
        assert deliveries(tuple(await broker.receive(count=10, wait_seconds=LONG_WAIT))) == ids(2)
        assert backend.events == [BrokerEntriesDropped(2)]
        assert await broker.backlog() == BrokerBacklog(unread=0, pending=2)
