"""Tests for explicit acks, using a fake Relay that records each call."""

import asyncio
import json
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

import httpx

from relay.extras.testkit.acks import RETRY_DELAYS_SECONDS, AckCounts, Acknowledger
from tests.support.installation import NO_CA_CONTEXT
from tests.support.servers.receiver import Receiver

RECEIPT = "rcp_0197c0de01977c0d8197c0de0197c0de"
DELIVERY = "0197c0de-0197-7c0d-8197-c0de00000001"
TIMEOUT_SECONDS = 60.0


@dataclass
class FakeRelay:
    """A server that records raw ack requests and responds with `statuses`, then with 200."""

    statuses: list[int] = field(default_factory=list)
    calls: list[bytes] = field(default_factory=list)
    changed: asyncio.Condition = field(default_factory=asyncio.Condition)
    url: str = ""
    body: bytes = b'{"acked_at": "2026-12-01T09:05:00.120Z"}'

    async def handle(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        head = await reader.readuntil(b"\r\n\r\n")
        length = int(head.lower().partition(b"content-length: ")[2].split(b"\r\n")[0])
        body = await reader.readexactly(length)
        status = self.statuses.pop(0) if self.statuses else 200
        writer.write(b"HTTP/1.1 %d X\r\nConnection: close\r\n\r\n%b" % (status, self.body if status == 200 else b"no"))
        writer.close()
        async with self.changed:
            self.calls.append(head + body)
            self.changed.notify_all()

    async def called(self, count: int) -> list[bytes]:
        async with asyncio.timeout(TIMEOUT_SECONDS), self.changed:
            await self.changed.wait_for(lambda: len(self.calls) >= count)
        return self.calls


@asynccontextmanager
async def relay(*statuses: int) -> AsyncIterator[FakeRelay]:
    running = FakeRelay(list(statuses))
    server = await asyncio.start_server(running.handle, "127.0.0.1", 0)
    async with server:
        running.url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        yield running


@asynccontextmanager
async def acknowledger(
    url: str, waiting: int = 10, pauses: Sequence[float] = RETRY_DELAYS_SECONDS
) -> AsyncIterator[Acknowledger]:
    sender = Acknowledger(url, max_pending=waiting, retry_delays=pauses)
    try:
        yield sender
    finally:
        await sender.close()


async def settled(sender: Acknowledger) -> AckCounts:
    async with asyncio.timeout(TIMEOUT_SECONDS):
        while sender._tasks:
            await asyncio.wait(sender._tasks)
    return sender.counts()


async def test_a_login_page_is_a_failed_ack() -> None:
    async with relay() as running, acknowledger(running.url) as sender:
        running.body = b"<h1>Sign in</h1>"
        sender.schedule(RECEIPT, DELIVERY, 0)
        counts = await settled(sender)
    assert (counts.sent, counts.failed) == (0, 1)


async def test_ack_is_sent_after_2xx() -> None:
    async with relay() as running:
        with Receiver(relay_url=running.url, api_key="key") as receiver:
            async with httpx.AsyncClient(timeout=TIMEOUT_SECONDS, trust_env=False, verify=NO_CA_CONTEXT) as client:
                response = await client.post(
                    receiver.url("/ack-later?ms=20"),
                    headers={"Relay-Receipt-Id": RECEIPT, "Relay-Delivery-Id": DELIVERY},
                )
            assert response.status_code == 202
            (call,) = await running.called(1)
    head, _, body = call.partition(b"\r\n\r\n")

    assert head.startswith(f"POST /v1/receipts/{RECEIPT}/acks HTTP/1.1\r\n".encode())
    assert b"authorization: bearer key" in head.lower()
    assert json.loads(body) == {"delivery_id": DELIVERY}


async def test_delivery_without_ids_is_rejected(receiver: Receiver) -> None:
    async with httpx.AsyncClient(timeout=TIMEOUT_SECONDS, trust_env=False, verify=NO_CA_CONTEXT) as client:
        response = await client.post(receiver.url("/ack-later"))

    assert response.status_code == 400


async def test_accepted_ack_counts_as_sent() -> None:
    async with relay() as running, acknowledger(running.url) as sender:
        sender.schedule(RECEIPT, DELIVERY, 0)

        assert await settled(sender) == AckCounts(waiting=0, sent=1, failed=0, last_failure=None)


async def test_ack_is_retried_after_5xx() -> None:
    async with relay(503, 500) as running, acknowledger(running.url, pauses=(0, 0)) as sender:
        sender.schedule(RECEIPT, DELIVERY, 0)
        counts = await settled(sender)

        assert len(running.calls) == 3
        assert (counts.sent, counts.failed) == (1, 0)


async def test_ack_is_not_retried_after_4xx() -> None:
    async with relay(404) as running, acknowledger(running.url) as sender:
        sender.schedule(RECEIPT, DELIVERY, 0)
        counts = await settled(sender)

        assert len(running.calls) == 1
        assert (counts.waiting, counts.sent, counts.failed) == (0, 0, 1)
        assert "404" in counts.last_failure


async def test_ack_to_unreachable_relay_eventually_fails() -> None:
    async with relay() as running:
        closed = running.url
    async with acknowledger(closed, pauses=(0,)) as sender:
        sender.schedule(RECEIPT, DELIVERY, 0)
        counts = await settled(sender)

        assert (counts.sent, counts.failed) == (0, 1)
        assert "ConnectError" in str(counts.last_failure)


async def test_pending_acks_are_bounded() -> None:
    async with relay() as running, acknowledger(running.url, waiting=2) as sender:
        scheduled = [sender.schedule(RECEIPT, DELIVERY, 600) for _ in range(3)]

        assert scheduled == [True, True, False]


async def test_close_cancels_pending_acks() -> None:
    async with relay() as running, acknowledger(running.url) as sender:
        sender.schedule(RECEIPT, DELIVERY, 600)
        await sender.close()

        assert sender.counts().waiting == 0
        assert running.calls == []
