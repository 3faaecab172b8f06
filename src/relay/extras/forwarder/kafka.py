"""Read and write a Kafka topic.

A partition's committed offset never passes an unacknowledged record. After a rebalance, two forwarders may post the
same records. Both post each key's records in order and with the same IDs, so Relay stores them once and in order.
"""

import asyncio
import logging
import time
from array import array
from bisect import bisect_left
from collections import defaultdict
from collections.abc import Sequence
from contextlib import AsyncExitStack, suppress
from typing import Any

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, ConsumerRecord, TopicPartition, errors
from aiokafka.abc import AbstractTokenProvider
from aiokafka.partitioner import DefaultPartitioner

from relay import __version__
from relay.extras.forwarder import kafka_decoding
from relay.extras.forwarder.broker import (
    BrokerError,
    Message,
    Misconfigured,
    Note,
    Reader,
    Unsupported,
    Writer,
    certificate_failure,
)
from relay.portability.tls import client_context
from relay.transports.aws.connector import identity
from relay.transports.aws.sigv4 import AccessKey
from relay.transports.connector import SendFailed
from relay.transports.kafka.msk import msk_token
from relay.transports.kafka.url import KafkaUrl
from relay.transports.login import Login

FETCH_BYTES = 8 * 1024 * 1024
FETCH_RECORDS = 100
KEY_SECONDS = 10.0  # The timeout for loading an AWS access key.
POLL_MS = 2_000
REQUEST_MS = 20_000
REFRESH_PAUSE_SECONDS = 0.25
_UNLIMITED = 2**31 - 1
_LOGIN_ERRORS = (errors.SaslAuthenticationFailed, errors.UnsupportedSaslMechanismError, errors.IllegalSaslStateError)


class _LastError(logging.Handler):
    """Remembers the latest error in aiokafka's log. Only the log says why a connection failed."""

    text = ""
    cause: Exception | None = None

    def emit(self, record: logging.LogRecord) -> None:
        self.text = record.getMessage()
        self.cause = None
        for argument in record.args or ():
            if isinstance(argument, Exception):
                self.cause = argument
                break


_last_error = _LastError(logging.WARNING)
logging.getLogger("aiokafka").addHandler(_last_error)
kafka_decoding.install()


class MskTokens(AbstractTokenProvider):  # type: ignore[misc]  # aiokafka has no type annotations
    """Signs a token for each connection to Amazon MSK. Without a key, botocore finds the credentials."""

    def __init__(self, region: str, key: AccessKey | None) -> None:
        self._region = region
        self._key = key

    async def token(self) -> str:
        try:
            key = self._key or await identity.load_key(timeout=KEY_SECONDS)
        except SendFailed as error:
            # Raise one of aiokafka's own errors, because any other type would end its background tasks.
            raise errors.AuthenticationFailedError(str(error)) from error
        return msk_token(key, self._region, int(time.time()), f"Relay/{__version__}").expose()


class KafkaTopic:
    """A topic, and the consumer group that reads it."""

    def __init__(self, url: KafkaUrl, login: Login | MskTokens | None, group: str) -> None:
        self.url = str(url)
        self.name = url.topic
        self._group = group
        self._options: dict[str, Any] = {
            "bootstrap_servers": [str(broker) for broker in url.brokers],
            "client_id": "relay-forward",
            "request_timeout_ms": REQUEST_MS,
            "security_protocol": ("SASL_" if login else "") + ("SSL" if url.tls else "PLAINTEXT"),
            "ssl_context": client_context() if url.tls else None,
        }
        if isinstance(login, MskTokens):
            self._options |= {"sasl_mechanism": "OAUTHBEARER", "sasl_oauth_token_provider": login}
        elif login:
            self._options |= {
                "sasl_mechanism": login.mechanism.value,
                "sasl_plain_username": login.username,
                "sasl_plain_password": login.password.expose(),
            }

    async def open_reader(self, stack: AsyncExitStack, note: Note, /) -> Reader:
        consumer = AIOKafkaConsumer(
            **self._options,
            group_id=self._group,
            enable_auto_commit=False,
            auto_offset_reset="none",
            isolation_level="read_committed",
            fetch_max_bytes=FETCH_BYTES,
            max_poll_interval_ms=_UNLIMITED,  # Heartbeats and rebalances continue while Relay is down.
        )
        # During an outage, stopping can outlast its time limit. It must still finish, or it leaves tasks running.
        stack.push_async_callback(lambda: asyncio.shield(_stop(consumer)))
        await _start(consumer)
        self._require_topic(await consumer.topics())
        consumer.subscribe([self.name])
        _pace_refreshes(consumer)
        return _Reader(consumer, note)

    async def open_writer(self, stack: AsyncExitStack, /) -> Writer:
        # Compress dead letters, because the original record may have fit in its topic only when compressed.
        producer = AIOKafkaProducer(
            **self._options,
            acks="all",
            compression_type="gzip",
            max_request_size=_UNLIMITED,
            partitioner=_live_partition,
        )
        stack.push_async_callback(lambda: asyncio.shield(producer.stop()))
        await _start(producer)
        self._require_topic((await producer.client.fetch_all_metadata()).topics())
        return _Writer(producer, self.name)

    def _require_topic(self, topics: set[str]) -> None:
        # Search the list of all topics, because asking the broker for a misspelled topic by name would create it.
        if self.name not in topics:
            raise Misconfigured("the topic does not exist, or this user may not describe it")


def _pace_refreshes(consumer: AIOKafkaConsumer) -> None:
    """Pause between metadata requests. While a partition has no leader, aiokafka would send them in a tight loop."""
    refresh = consumer._client._metadata_update

    async def paced(*arguments: object) -> object:
        has_updated = await refresh(*arguments)
        await asyncio.sleep(REFRESH_PAUSE_SECONDS)
        return has_updated

    consumer._client._metadata_update = paced


def _live_partition(key: bytes | None, partitions: list[int], live: list[int]) -> int:
    """Choose the key's partition for a dead letter, or another one if that has no leader.

    `live` has the partitions with a leader. Waiting for one would stop all forwarding until the dead letter is written.
    """
    choose = DefaultPartitioner()
    partition: int = choose(key, partitions, live)
    return partition if partition in live or not live else int(choose(key, live, live))


async def _start(client: AIOKafkaConsumer | AIOKafkaProducer) -> None:
    try:
        await client.start()
    except errors.KafkaConnectionError as error:
        raise _connection_failure(_last_error.text or str(error), _last_error.cause) from error


def _connection_failure(text: str, cause: Exception | None) -> BrokerError:
    """Build an error with advice from aiokafka's log message (`text`) and the exception that it logged."""
    if cause is not None and not str(cause):  # The exception has no message, so `text` lacks a reason.
        text += "no response" if isinstance(cause, TimeoutError) else "the broker closed the connection"
    if isinstance(cause, _LOGIN_ERRORS):
        return Misconfigured(
            f"{text}. Check KAFKA_SASL_MECHANISM, and KAFKA_USERNAME and KAFKA_PASSWORD or the IAM policy"
        )
    if isinstance(cause, errors.AuthenticationFailedError):
        return BrokerError(text)
    hint = "Check the address, and use kafkas:// for a TLS port or kafka:// for a plain one"
    if not isinstance(cause, OSError):  # Kafka also disconnects a client that does not log in.
        hint += ". If the port requires a login, set KAFKA_USERNAME and KAFKA_PASSWORD"
    return certificate_failure(cause) or BrokerError(f"{text}. {hint}")


async def _stop(consumer: AIOKafkaConsumer) -> None:
    try:
        await consumer.stop()
    except asyncio.CancelledError:  # aiokafka raises this for a fetch that it canceled, and skips its last step.
        await consumer._client.close()


class _Reader:
    """Reads a topic, and commits each partition's offset up to its oldest unacknowledged record."""

    limit: str | None = None  # Kafka has no limit that stops `receive` from reading further. See `Reader`.

    def __init__(self, consumer: AIOKafkaConsumer, note: Note) -> None:
        self._consumer = consumer
        self._note = note
        # Each partition's unacknowledged offsets, in order. There can be millions.
        self._unacked: defaultdict[TopicPartition, array[int]] = defaultdict(lambda: array("q"))
        self._next_offsets: dict[TopicPartition, int] = {}  # The offset after each partition's latest fetched record.
        self._refresh: asyncio.Future[bool] | None = None  # The latest metadata request of `_check_cluster`.
        self._leaderless: set[int] = set()  # The partitions that have been reported to have no leader.

    async def receive(self, *, wait: bool) -> list[Message]:
        received = []
        for partition, records in await self._fetch(POLL_MS if wait else 0):
            unacked = self._unacked[partition]
            for record in records:
                at = bisect_left(unacked, record.offset)
                # A rebalance rewinds to the committed offset, so a record may be fetched again before its ack.
                is_repeat = at < len(unacked) and unacked[at] == record.offset
                if not is_repeat:
                    unacked.insert(at, record.offset)
                    received.append(_parse(record))
                self._next_offsets[partition] = record.offset + 1
        self._note_leaderless()
        # Check for an outage only while no record waits for its ack.
        if any(self._unacked.values()):
            self._refresh = None
        else:
            self._check_cluster()
        return received

    async def acknowledge(self, messages: Sequence[Message], /) -> None:
        partitions = set()
        for message in messages:
            partition, offset = message.handle
            unacked = self._unacked[partition]
            del unacked[bisect_left(unacked, offset)]
            partitions.add(partition)
        offsets = {}
        for partition in partitions & self._consumer.assignment():
            unacked, next_offset = self._unacked[partition], self._next_offsets[partition]
            # After a rebalance rewinds the partition, `next_offset` can be lower than every unacknowledged offset.
            offsets[partition] = min(unacked[0], next_offset) if unacked else next_offset
        if offsets:
            # The commit fails after a rebalance, and the partition's next owner then reads these records again. Ignore
            # the error, because reconnecting would only cause another rebalance.
            with suppress(errors.CommitFailedError):
                await self._consumer.commit(offsets)

    def _check_cluster(self) -> None:
        """Raise `BrokerError` if no broker responds, because an outage otherwise looks like an empty topic.

        Each call checks the previous metadata request and starts the next, so that fetching never waits for one.
        """
        if self._refresh is not None:
            if not self._refresh.done():
                return
            if not self._refresh.result():
                raise BrokerError("no broker responds")
        self._refresh = self._consumer._client.force_metadata_update()

    def _note_leaderless(self) -> None:
        leader_of = self._consumer._client.cluster.leader_for_partition
        leaderless = {
            assigned.partition for assigned in self._consumer.assignment() if leader_of(assigned) in (None, -1)
        }
        for partition in sorted(leaderless - self._leaderless):
            self._note(f"Partition {partition} has no leader. Its records wait, and the other partitions continue.")
        self._leaderless = leaderless

    async def _fetch(self, timeout_ms: int) -> list[tuple[TopicPartition, list[ConsumerRecord]]]:
        """Fetch records by partition. Move a partition without a valid offset to its beginning."""
        try:
            return list((await self._consumer.getmany(timeout_ms=timeout_ms, max_records=FETCH_RECORDS)).items())
        except errors.NoOffsetForPartitionError as error:
            partition = error.args[0]
        except errors.OffsetOutOfRangeError as error:
            ((partition, offset),) = error.args[0].items()
            self._note(
                f"Kafka no longer has offset {offset} of partition {partition.partition}, and may have deleted "
                "unread records. Continuing at the earliest offset. Check the topic's retention."
            )
        if partition in self._consumer.assignment():
            await self._consumer.seek_to_beginning(partition)
        return []


def _parse(record: ConsumerRecord) -> Message:
    headers = tuple((name, value or b"") for name, value in record.headers)
    message_id = f"{record.topic}:{record.partition}:{record.offset}"
    handle = (TopicPartition(record.topic, record.partition), record.offset)
    return Message(message_id, record.value, record.key, headers, handle)


class _Writer:
    def __init__(self, producer: AIOKafkaProducer, topic: str) -> None:
        self._producer = producer
        self._topic = topic

    async def send(self, message: Message, reason: str | None, /) -> None:
        # aiokafka needs a key or a value.
        body = b"" if message.body is None and message.key is None else message.body
        try:
            await self._producer.send_and_wait(self._topic, body, message.key, headers=message.headers_with(reason))
        except (errors.MessageSizeTooLargeError, errors.RecordListTooLargeError) as error:
            raise Unsupported("the message exceeds the topic's size limit") from error
