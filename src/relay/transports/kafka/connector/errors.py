"""Translate Kafka's error codes and invalid responses into attempt results."""

from collections.abc import Iterator
from contextlib import contextmanager

from aiokafka.errors import kafka_errors

from relay.domain.delivery import results
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.transports.connector import SendFailed

UNKNOWN_TOPIC = 3
LEADER_NOT_AVAILABLE = 5
NOT_LEADER = 6
AUTHENTICATION_FAILED = 58
MAX_MESSAGE_CHARACTERS = 8192

# After these codes, a new leader or another partition may accept the record at once.
_RESENDABLE = frozenset({
    UNKNOWN_TOPIC, LEADER_NOT_AVAILABLE, NOT_LEADER,
    8,  # BROKER_NOT_AVAILABLE
    9,  # REPLICA_NOT_AVAILABLE
    19,  # NOT_ENOUGH_REPLICAS
    56,  # KAFKA_STORAGE_ERROR
})  # fmt: skip

# Each code's result builder, name and explanation. Any other code is a temporary error.
_KNOWN = {
    UNKNOWN_TOPIC: (results.misconfigured, "UNKNOWN_TOPIC_OR_PARTITION", "the topic does not exist; create it"),
    NOT_LEADER: (results.unavailable, "NOT_LEADER_OR_FOLLOWER", "the partition's leader is changing"),
    7: (results.unconfirmed, "REQUEST_TIMED_OUT", "the in-sync replicas did not confirm the record in time"),
    10: (results.rejected, "MESSAGE_TOO_LARGE", "the record is larger than the topic's max.message.bytes"),
    17: (results.misconfigured, "INVALID_TOPIC_EXCEPTION", "clients cannot write to this topic"),
    18: (results.rejected, "RECORD_LIST_TOO_LARGE", "the record is larger than the topic's segment.bytes"),
    29: (results.misconfigured, "TOPIC_AUTHORIZATION_FAILED", "grant the user Write on the topic"),
    33: (results.misconfigured, "UNSUPPORTED_SASL_MECHANISM", "use a mechanism that the broker offers"),
    34: (results.misconfigured, "ILLEGAL_SASL_STATE", "this port does not expect a login"),
    44: (
        results.throttled,
        "POLICY_VIOLATION",
        "the service is limiting requests; on Event Hubs, add throughput units",
    ),
    AUTHENTICATION_FAILED: (results.misconfigured, "SASL_AUTHENTICATION_FAILED", "check the credentials"),
    87: (results.rejected, "INVALID_RECORD", "the record failed the broker's validation"),
    89: (results.throttled, "THROTTLING_QUOTA_EXCEEDED", "the user has exceeded its quota"),
}


class ClusterError(SendFailed):
    """A failure that every broker would repeat, so Relay does not try another broker."""


class BrokerError(ClusterError):
    """An error code in a response. `message` replaces the standard explanation."""

    def __init__(self, code: int, message: str | None = None) -> None:
        name = kafka_errors[code].message if code in kafka_errors else f"error {code}"
        build, name, explanation = _KNOWN.get(code, (results.unavailable, name, "Kafka did not confirm the record"))
        super().__init__(build(f"{name}: {(message or explanation)[:MAX_MESSAGE_CHARACTERS]}"))
        self.code = code


def check_code(code: int, message: str | None = None) -> None:
    if code:
        raise BrokerError(code, message)


class PartitionFailed(SendFailed):
    """A failure that may affect only one partition. `code` is None if the record never reached the leader."""

    def __init__(self, result: SendResult, code: int | None = None) -> None:
        super().__init__(result)
        self.code = code
        self.can_resend = code is None or code in _RESENDABLE


def partition_error(code: int) -> SendFailed:
    """Translate a partition's error code in a produce response."""
    error = BrokerError(code)
    if code in _RESENDABLE or error.result.error_class in (ErrorClass.UNAVAILABLE, ErrorClass.UNCONFIRMED):
        return PartitionFailed(error.result, code)
    return error


def protocol_error(problem: str) -> SendFailed:
    return SendFailed(results.failed(ErrorClass.PROTOCOL, f"the server's response is not valid for Kafka: {problem}"))


@contextmanager
def reading(subject: str) -> Iterator[None]:
    """Blame the server for a truncated response, or one with a null or missing field."""
    try:
        yield
    except (ValueError, TypeError, LookupError) as error:
        raise protocol_error(f"cannot read {subject}") from error
