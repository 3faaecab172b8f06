"""Send each message to the leader of its partition, and report success once every in-sync replica has it.

Concurrent attempts share one metadata lookup and one connection per leader. Nothing is resent in the background, so
Relay writes no record after its attempt has ended.
"""

from __future__ import annotations

import asyncio
from collections import deque
from dataclasses import dataclass
from typing import TypeVar

from relay.domain.delivery import results
from relay.domain.delivery.outcome import OutcomeClass, classify_result
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.transports.connector import Network, SendFailed
from relay.transports.kafka.connector.appender import Appender
from relay.transports.kafka.connector.connection import Connection
from relay.transports.kafka.connector.errors import LEADER_NOT_AVAILABLE, NOT_LEADER, BrokerError
from relay.transports.kafka.connector.partitions import choose_partition, fetch_leaders
from relay.transports.kafka.connector.sasl import log_in
from relay.transports.kafka.url import STANDARD_PORTS, Broker, KafkaUrl
from relay.transports.login import Login
from relay.transports.message import Message

T = TypeVar("T")

METADATA_SECONDS = 300.0
"""How long metadata is cached, and therefore how long a new partition may stay unused."""

METADATA_SECONDS_AFTER_FAILURE = 1.0
"""Any failure may mean a new leader, but one offline partition must not cause a lookup for every message."""


@dataclass(slots=True)
class _Metadata:
    leaders: list[Broker | None]
    fetched_at: float
    max_age: float = METADATA_SECONDS


class Producer:
    """The connector for one topic."""

    def __init__(self, network: Network, url: KafkaUrl, login: Login | None) -> None:
        self._network = network
        self._url = url
        self._login = login
        self._appender = Appender(url.topic)
        # The broker that responded last comes first.
        self._bootstrap = deque(url.brokers)
        self._lookup: asyncio.Task[_Metadata] | None = None
        self._connections: dict[Broker, asyncio.Task[Connection]] = {}

    async def send(self, message: Message, /, *, deadline: float) -> SendResult:
        try:
            return await self._send_to_leader(message, deadline)
        except BrokerError as error:
            if error.code != NOT_LEADER:
                raise
        # Leaders move in every rolling restart, which should not cost an attempt.
        return await self._send_to_leader(message, deadline)

    async def close(self) -> None:
        tasks = [task for task in (self._lookup, *self._connections.values()) if task is not None]
        for task in tasks:
            task.cancel()
        # The attempts that waited for these tasks have reported their errors.
        for outcome in await asyncio.gather(*tasks, return_exceptions=True):
            if isinstance(outcome, Connection):
                outcome.close()

    async def _send_to_leader(self, message: Message, deadline: float) -> SendResult:
        metadata = await self._metadata(deadline)
        partition = choose_partition(message.group_key, len(metadata.leaders))
        try:
            connection = await self._leader_connection(metadata, partition)
            offset = await self._appender.append(connection, partition, message, deadline - self._network.clock())
        except SendFailed as error:
            has_moved = isinstance(error, BrokerError) and error.code == NOT_LEADER
            metadata.max_age = 0 if has_moved else min(metadata.max_age, METADATA_SECONDS_AFTER_FAILURE)
            raise
        return results.confirmed(f"partition {partition}, offset {offset}")

    async def _metadata(self, deadline: float) -> _Metadata:
        cached = _result(self._lookup)
        if cached is not None and self._network.clock() - cached.fetched_at < cached.max_age:
            return cached
        if self._lookup is None or self._lookup.done():
            self._lookup = asyncio.create_task(self._ask_any_broker(deadline))
        return await _share(self._lookup)

    async def _leader_connection(self, metadata: _Metadata, partition: int) -> Connection:
        if (leader := metadata.leaders[partition]) is None:
            raise BrokerError(LEADER_NOT_AVAILABLE, f"partition {partition} has no leader")
        opening = self._connections.get(leader)
        if (connection := _result(opening)) is not None and connection.is_usable:
            return connection
        if opening is None or opening.done():
            self._connections = {broker: task for broker, task in self._connections.items() if _is_alive(task)}
            opening = self._connections[leader] = asyncio.create_task(self._open(leader))
        return await _share(opening)

    async def _ask_any_broker(self, deadline: float) -> _Metadata:
        """Try each bootstrap broker for an equal share of the remaining time."""
        failures = []
        for untried in range(len(self._bootstrap), 0, -1):
            broker = self._bootstrap[0]
            try:
                async with asyncio.timeout((deadline - self._network.clock()) / untried):
                    return await self._ask(broker)
            except TimeoutError:
                failures.append(results.failed(ErrorClass.TOTAL_TIMEOUT, f"{broker} did not respond in time"))
            except BrokerError:
                raise
            except SendFailed as error:
                failures.append(error.result)
            self._bootstrap.rotate(-1)
        # One blocked address must not dead-letter a delivery while an allowed broker is down.
        raise SendFailed(min(failures, key=lambda each: classify_result(each).outcome_class is OutcomeClass.PERMANENT))

    async def _ask(self, broker: Broker) -> _Metadata:
        connection = await self._open(broker)
        try:
            return _Metadata(await fetch_leaders(connection, self._url.topic), self._network.clock())
        except SendFailed as error:
            # A broker that requires a login disconnects at this point, without an error code.
            if self._login is None and error.result.error_class is ErrorClass.RESET:
                raise SendFailed(results.failed(ErrorClass.RESET, f"{error}; it may require `login`")) from error
            raise
        finally:
            connection.close()

    async def _open(self, broker: Broker) -> Connection:
        _, connection = await self._network.connect(
            Connection, broker.host, broker.port, tls=self._url.tls, standard_ports=STANDARD_PORTS
        )
        try:
            await connection.negotiate_versions()
            if self._login is not None:
                await log_in(connection, self._login)
        except BaseException:
            connection.close()
            raise
        return connection


def _result(task: asyncio.Task[T] | None) -> T | None:
    """Return a task's result if it has succeeded."""
    return task.result() if task is not None and task.done() and task.exception() is None else None


def _is_alive(opening: asyncio.Task[Connection]) -> bool:
    return not opening.done() or (opening.exception() is None and opening.result().is_usable)


async def _share(task: asyncio.Task[T]) -> T:
    """Wait for a task that other attempts also need. Canceling this wait does not cancel the task."""
    await asyncio.wait([task])
    return task.result()
