"""Send each message to the leader of its partition, and report success once every in-sync replica has it.

Concurrent attempts share one metadata lookup and one connection per leader. Nothing is resent in the background, so
Relay writes no record after its attempt has ended.

The handling of a message for a failing partition depends on the length of the outage:

1. At first, the message waits within its attempt. This covers a broker's clean shutdown.
2. A longer wait would take the healthy partitions' concurrency slots, so the delivery is then deferred: it returns to
   its queue without using an attempt.
3. Attempts fail only when the outage has lasted longer than the election of a new leader should.
"""

import asyncio
import math
from collections import deque
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Any

from relay.domain.delivery import results
from relay.domain.delivery.circuit_breaker import NOT_CONNECTED
from relay.domain.delivery.outcome import OutcomeClass, classify
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.transports.connector import Network, SendFailed
from relay.transports.kafka.cluster import Cluster
from relay.transports.kafka.connector.appender import Appender
from relay.transports.kafka.connector.connection import Connection
from relay.transports.kafka.connector.errors import (
    LEADER_NOT_AVAILABLE,
    NOT_LEADER,
    BrokerError,
    ClusterError,
    PartitionFailed,
)
from relay.transports.kafka.connector.partitions import Metadata, fetch_metadata
from relay.transports.kafka.connector.sasl import Attempt, LogIn
from relay.transports.kafka.url import STANDARD_PORTS, Broker, KafkaUrl
from relay.transports.message import Message

METADATA_SECONDS = 300.0
"""How long metadata is cached, and therefore how long a new partition may stay unused."""

MIN_PAUSE_SECONDS, MAX_PAUSE_SECONDS = 0.05, 1.0
"""The pause before a failed partition's leader is looked up again. It grows with the outage."""

HANDOVER_SECONDS = 1.0
"""For this long after a partition starts to fail, its messages wait within their attempts."""

ELECTION_SECONDS = 30.0
"""Until an outage is this old, its deliveries are deferred: they return to their queue without using an attempt.

Kafka notices a dead broker after 9 seconds, or after 18 with ZooKeeper.
"""

DEFERRAL_SECONDS, MAX_DEFERRAL_SECONDS = 0.5, 10.0
"""A deferral lasts a multiple of `DEFERRAL_SECONDS`, up to `MAX_DEFERRAL_SECONDS`."""

DEFERRALS_PER_SECOND = 200
"""Deferred deliveries return at this rate. Claiming a large backlog again and again would delay healthy partitions."""

GREETING_SHARE = 1 / 3
"""The share of an attempt's remaining time in which a leader must respond on a new connection."""

_BROKER_DOWN = {*NOT_CONNECTED, ErrorClass.RESET} - {ErrorClass.REFUSED_URL, ErrorClass.REFUSED_ADDRESS}
"""The errors that affect only one broker's partitions. A blocked address is a problem of the whole endpoint."""


class Producer:
    """The connector for one topic."""

    def __init__(self, network: Network, url: KafkaUrl, cluster: Cluster, log_in: LogIn | None) -> None:
        self._network = network
        self._url = url
        self._cluster = cluster
        self._log_in = log_in
        self._metadata: Metadata | None = None
        self._metadata_expires_at = -math.inf
        self._lookup: asyncio.Task[Metadata] | None = None
        self._appenders: dict[Broker, asyncio.Task[Appender]] = {}
        self._last_failure: SendResult | None = None
        self._deferred_until = -math.inf  # When the most recently deferred delivery is due, before rounding.

    async def send(self, message: Message, /, *, deadline: float) -> SendResult:
        try:
            return await self._send(message, Attempt(deadline, message.timestamp))
        except SendFailed as error:
            # Attempts that shared a connection or a lookup get the same result object. The circuit breaker should count
            # it once, so the repeats set `spares_endpoint`.
            is_repeat = error.result is self._last_failure
            self._last_failure = error.result
            return error.result._replace(spares_endpoint=True) if is_repeat else error.result

    async def close(self) -> None:
        tasks = [task for task in (self._lookup, *self._appenders.values()) if task is not None]
        for task in tasks:
            task.cancel()
        # The attempts that waited for these tasks have reported their errors.
        for outcome in await asyncio.gather(*tasks, return_exceptions=True):
            if isinstance(outcome, Appender):
                outcome.connection.close()

    async def _send(self, message: Message, attempt: Attempt) -> SendResult:
        """Append the message to its partition. Retry within this attempt while the partition's outage is short."""
        # No retry starts in the second half of the attempt, because it might not have time to finish.
        last_try_at = attempt.deadline - message.timeout_seconds / 2
        while True:
            metadata = await self._current_metadata(message, attempt)
            partition = metadata.choose_partition(message)
            try:
                return await self._append(metadata, partition, message, attempt)
            except PartitionFailed as error:
                now = self._network.clock()
                outage = self._cluster.record_failure(partition, now)
                metadata.failures[partition] = error
                pause = min(max(outage, MIN_PAUSE_SECONDS), MAX_PAUSE_SECONDS)
                metadata.retry_at = min(metadata.retry_at, now + pause)
                can_retry = error.can_resend and now < last_try_at
                if can_retry and metadata.choose_partition(message) != partition:
                    continue  # A message without an ordering key can use another partition at once.
                outage_at_retry = outage + metadata.retry_at - now
                if not can_retry or outage_at_retry > HANDOVER_SECONDS:
                    raise SendFailed(self._give_up(metadata, error, outage)) from error
            await asyncio.sleep(metadata.retry_at - now)  # noqa: TID251 - the attempt's deadline bounds it

    def _give_up(self, metadata: Metadata, error: PartitionFailed, outage: float) -> SendResult:
        """Return the result for a message whose partition has been failing for `outage` seconds.

        The result is a deferral, or a failure. With `spares_endpoint`, the circuit breaker ignores the failure.
        """
        # If the endpoint has never worked, an unreachable leader is probably a mistake that the user is waiting to see.
        may_be_election = self._cluster.has_confirmed or error.code in (LEADER_NOT_AVAILABLE, NOT_LEADER)
        if error.can_resend and may_be_election and outage < ELECTION_SECONDS:
            return error.result._replace(defer_seconds=self._next_deferral())
        # Spare the endpoint if a partition is known to work. After a missing leader, it is enough that a partition is
        # not failing, because only that error is known to be one partition's own problem.
        now = self._network.clock()
        spares_endpoint = self._cluster.has_working_partition(now)
        if not spares_endpoint and error.code == LEADER_NOT_AVAILABLE:
            live = metadata.live_partitions()
            spares_endpoint = any(not self._cluster.is_failing(partition, now) for partition in live)
        return error.result._replace(spares_endpoint=True) if spares_endpoint else error.result

    def _next_deferral(self) -> float:
        """Return a deferred delivery's delay, which puts it just after the previous deferred one.

        The delay is rounded up, because the deliveries with the same delay share a database write.
        """
        now = self._network.clock()
        seconds = min(max(self._deferred_until - now, 0) + 1 / DEFERRALS_PER_SECOND, MAX_DEFERRAL_SECONDS)
        self._deferred_until = now + seconds
        return math.ceil(seconds / DEFERRAL_SECONDS) * DEFERRAL_SECONDS

    async def _append(self, metadata: Metadata, partition: int, message: Message, attempt: Attempt) -> SendResult:
        """Send the record to the partition's leader once. An unreachable leader fails all of its partitions."""
        if (known := metadata.failures.get(partition)) and known.can_resend:
            raise PartitionFailed(known.result, known.code)
        if (leader := metadata.leaders[partition]) is None:
            offline = BrokerError(LEADER_NOT_AVAILABLE, f"partition {partition} has no leader")
            raise PartitionFailed(offline.result, offline.code)
        try:
            appender = await self._appender(leader, attempt)
        except SendFailed as error:
            if error.result.error_class is ErrorClass.LOCAL:
                raise
            if error.result.error_class not in _BROKER_DOWN:
                # The metadata may be outdated, so look it up again soon.
                self._metadata_expires_at = min(self._metadata_expires_at, self._network.clock() + MAX_PAUSE_SECONDS)
                raise
            unreachable = PartitionFailed(error.result)
            metadata.failures |= {
                affected: unreachable for affected, broker in enumerate(metadata.leaders) if broker == leader
            }
            raise unreachable from error
        confirmation = await appender.append(partition, message, attempt.deadline)
        self._cluster.record_success(partition, self._network.clock())
        return results.confirmed(confirmation)

    async def _current_metadata(self, message: Message, attempt: Attempt) -> Metadata:
        """Return the cached metadata, unless it has expired or the message's partition needs a new lookup."""
        cached, now = self._metadata, self._network.clock()
        if cached is not None and now < self._metadata_expires_at:
            is_stale = now >= cached.retry_at and cached.partition_of_key(message) in cached.failures
            if not is_stale:
                return cached
        if self._lookup is None or self._lookup.done():
            self._lookup = asyncio.create_task(self._look_up(attempt))
        return await _share(self._lookup)

    async def _look_up(self, attempt: Attempt) -> Metadata:
        seconds = attempt.deadline - self._network.clock()
        self._metadata = await discover(self._cluster, partial(self._fetch_metadata_from, attempt), seconds)
        self._metadata_expires_at = self._network.clock() + METADATA_SECONDS
        return self._metadata

    async def _fetch_metadata_from(self, attempt: Attempt, broker: Broker) -> Metadata:
        connection = await self._connect(broker, attempt)
        try:
            return await fetch_metadata(connection, self._url.topic)
        except SendFailed as error:
            # A broker that requires a login disconnects at this point, without an error code.
            if self._log_in is None and error.result.error_class is ErrorClass.RESET:
                raise SendFailed(results.failed(ErrorClass.RESET, f"{error}; it may require `login`")) from error
            raise
        finally:
            connection.close()

    async def _appender(self, leader: Broker, attempt: Attempt) -> Appender:
        """Return the sender of records for a leader's connection, and connect if there is no usable one."""
        opening = self._appenders.get(leader)
        if opening is None or not _is_alive(opening):
            self._appenders = {broker: task for broker, task in self._appenders.items() if _is_alive(task)}
            opening = self._appenders[leader] = asyncio.create_task(self._open_appender(leader, attempt))
        return opening.result() if opening.done() else await _share(opening)

    async def _open_appender(self, leader: Broker, attempt: Attempt) -> Appender:
        connection = await self._connect(leader, attempt, (attempt.deadline - self._network.clock()) * GREETING_SHARE)
        return Appender(connection, self._url.topic, leader, self._cluster, self._network.clock)

    async def _connect(self, broker: Broker, attempt: Attempt, greeting_seconds: float | None = None) -> Connection:
        _, connection = await self._network.connect(
            Connection, broker.host, broker.port, tls=self._url.tls, standard_ports=STANDARD_PORTS
        )
        try:
            await _greet(connection, broker, greeting_seconds)
            if self._log_in is not None:
                await self._log_in(connection, broker, attempt)
        except BaseException:
            connection.close()
            raise
        return connection


async def _greet(connection: Connection, broker: Broker, seconds: float | None) -> None:
    """Negotiate versions. The kernel also accepts connections for a frozen broker, which then never responds."""
    try:
        async with asyncio.timeout(seconds):
            await connection.negotiate_versions()
    except TimeoutError:
        raise SendFailed(results.failed(ErrorClass.CONNECT_TIMEOUT, f"{broker} did not respond in time")) from None


def _is_alive(opening: asyncio.Task[Appender]) -> bool:
    return not opening.done() or (opening.exception() is None and opening.result().connection.is_usable)


async def _share[T](task: asyncio.Task[T]) -> T:
    """Wait for a task that other attempts also need. Canceling this wait does not cancel the task."""
    await asyncio.wait([task])
    return task.result()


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
