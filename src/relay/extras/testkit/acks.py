"""Send the delayed acknowledgments (acks) of the test receiver's `/ack-later` mode.

The number of pending acks, their concurrency and their duration are limited. Each ack is counted as sent or failed,
unless `close` cancels it.
"""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

import httpx

from relay.domain.auth.secret import Secret

MAX_PENDING = 10_000
MAX_CONCURRENCY = 8
REQUEST_TIMEOUT_SECONDS = 5.0
RETRY_DELAYS_SECONDS = (0.2, 1.0, 5.0)


@dataclass(frozen=True, slots=True)
class AckCounts:
    """The number of acks in each state."""

    waiting: int
    sent: int
    failed: int
    last_failure: str | None


class Acknowledger:
    """Sends acks to `POST {relay_url}/v1/receipts/{id}/acks`, authenticated with `api_key` if it is given."""

    def __init__(
        self,
        relay_url: str,
        api_key: Secret | None = None,
        *,
        max_pending: int = MAX_PENDING,
        retry_delays: Sequence[float] = RETRY_DELAYS_SECONDS,
    ) -> None:
        self._relay_url = relay_url.rstrip("/")
        self._authorization = {} if api_key is None else {"authorization": f"Bearer {api_key.expose()}"}
        self._max_pending = max_pending
        self._retry_delays = retry_delays
        self._tasks: set[asyncio.Task[None]] = set()
        self._request_slots = asyncio.Semaphore(MAX_CONCURRENCY)
        self._client: httpx.AsyncClient | None = None
        self._sent = 0
        self._failed = 0
        self._last_failure: str | None = None

    def schedule(self, receipt_id: str, delivery_id: str, seconds: float) -> bool:
        """Schedule an ack. Return False, without scheduling it, if too many are pending."""
        if len(self._tasks) >= self._max_pending:
            return False
        task = asyncio.create_task(self._send_later(receipt_id, delivery_id, seconds))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return True

    def counts(self) -> AckCounts:
        return AckCounts(len(self._tasks), self._sent, self._failed, self._last_failure)

    async def close(self) -> None:
        """Cancel pending acks and close the connections."""
        tasks = tuple(self._tasks)
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        if self._client is not None:
            await self._client.aclose()

    async def _send_later(self, receipt_id: str, delivery_id: str, seconds: float) -> None:
        await asyncio.sleep(seconds)
        for delay in (*self._retry_delays, None):  # None marks the last try.
            async with self._request_slots:
                failure, is_retryable = await self._call(receipt_id, delivery_id)
            if failure is None:
                self._sent += 1
                return
            self._last_failure = failure
            if delay is None or not is_retryable:
                break
            await asyncio.sleep(delay)
        self._failed += 1

    async def _call(self, receipt_id: str, delivery_id: str) -> tuple[str | None, bool]:
        """Send one ack. Return the error (None on success) and whether it is retryable."""
        if self._client is None:
            # Ignore proxy environment variables.
            self._client = httpx.AsyncClient(
                timeout=REQUEST_TIMEOUT_SECONDS, trust_env=False, headers=self._authorization
            )
        url = f"{self._relay_url}/v1/receipts/{receipt_id}/acks"
        try:
            response = await self._client.post(url, json={"delivery_id": delivery_id})
        except httpx.HTTPError as error:
            return f"{type(error).__name__}: {error}", True
        if response.is_success and b'"acked_at"' in response.content:  # A proxy's login page has no such field.
            return None, False
        return f"status {response.status_code}: {response.text[:200]}", response.status_code >= 500
