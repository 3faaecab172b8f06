"""Get a topic's metadata from whichever broker responds first."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Callable, Coroutine
from typing import Any

from relay.domain.delivery import results
from relay.domain.delivery.outcome import OutcomeClass, classify
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.transports.connector import SendFailed
from relay.transports.kafka.cluster import Cluster
from relay.transports.kafka.connector.errors import ClusterError
from relay.transports.kafka.connector.partitions import Metadata
from relay.transports.kafka.url import Broker

HEAD_START_SECONDS = 1.0
"""How long a broker may stay silent before Relay also asks the next one."""


async def discover(
    cluster: Cluster, ask: Callable[[Broker], Coroutine[Any, Any, Metadata]], seconds: float
) -> Metadata:
    """Ask the known brokers in turn, for up to `seconds` in all. Raise `SendFailed` if none returns the metadata.

    A `ClusterError` ends the search at once, because every broker would repeat it.
    """
    untried = deque(cluster.brokers)
    head_start = min(HEAD_START_SECONDS, seconds / len(untried))
    asking: dict[asyncio.Task[Metadata], Broker] = {}
    failures: list[SendResult] = []
    try:
        async with asyncio.timeout(seconds):
            while untried or asking:
                if untried:
                    broker = untried.popleft()
                    cluster.ask_last(broker)  # Move it to the end of the cluster's list, for the next search.
                    asking[asyncio.create_task(ask(broker))] = broker
                done, _ = await asyncio.wait(
                    asking, timeout=head_start if untried else None, return_when=asyncio.FIRST_COMPLETED
                )
                for task in done:
                    outcome = _read(cluster, asking.pop(task), task)
                    if isinstance(outcome, Metadata):
                        return outcome
                    failures.append(outcome)
    except TimeoutError:
        failures += [
            results.failed(ErrorClass.TOTAL_TIMEOUT, f"{broker} did not respond in time") for broker in asking.values()
        ]
    finally:
        for task in asking:
            task.cancel()
        await asyncio.gather(*asking, return_exceptions=True)
    # Prefer a temporary failure. One blocked address must not dead-letter a delivery while an allowed broker is down.
    raise SendFailed(min(failures, key=lambda failure: classify(failure) is OutcomeClass.PERMANENT))


def _read(cluster: Cluster, broker: Broker, task: asyncio.Task[Metadata]) -> Metadata | SendResult:
    """Return a finished task's metadata or failure. On success, update the cluster's list of brokers."""
    try:
        metadata = task.result()
    except ClusterError:
        raise
    except SendFailed as error:
        return error.result
    if cluster.is_foreign(broker, metadata.cluster_id):
        return results.unavailable(f"{broker} now belongs to another cluster")
    cluster.learn(broker, metadata.cluster_id, metadata.brokers)
    return metadata
