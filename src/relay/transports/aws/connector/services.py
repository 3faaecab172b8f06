"""Send a message to each AWS service, and require its confirmation."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping
from math import inf
from urllib.parse import unquote

from relay.domain.delivery import results
from relay.domain.delivery.request import SendResult
from relay.transports.aws import calls
from relay.transports.aws.connector.client import Attempt, Client
from relay.transports.aws.connector.keys import key_source
from relay.transports.aws.connector.shared_step import SharedStep
from relay.transports.aws.route import Route
from relay.transports.connector import Network, SendFailed
from relay.transports.message import Message

BUS_CHECK_SECONDS = 1.0
"""How long a check of a bus is valid. `DescribeEventBus` shares a quota of 50 calls a second with other actions."""

MAX_SEQUENCE_NUMBERS = 256
MAX_SEQUENCE_NUMBER_LENGTH = 129


class AwsConnector(ABC):
    """The base class of the connectors, one for each AWS service."""

    def __init__(self, route: Route, network: Network) -> None:
        self._route = route
        self._resource = route.resource
        self._network = network
        self._client = Client(route.server, key_source(route))

    async def send(self, message: Message, /, *, deadline: float) -> SendResult:
        network = self._network
        return await self._deliver(message, Attempt(network.request, network.clock, deadline, message.timestamp))

    async def close(self) -> None:  # noqa: B027 - no service needs to override it
        """Do nothing, because the connections belong to the HTTP sender."""

    @abstractmethod
    async def _deliver(self, message: Message, attempt: Attempt) -> SendResult: ...


class _Sqs(AwsConnector):
    async def _deliver(self, message: Message, attempt: Attempt) -> SendResult:
        call = calls.send_message(self._resource, message, origin=self._client.server.origin)
        return (await self._client.call(call, attempt)).confirm("MessageId")


class _Sns(AwsConnector):
    async def _deliver(self, message: Message, attempt: Attempt) -> SendResult:
        return (await self._client.call(calls.publish(self._resource, message), attempt)).confirm("MessageId")


class _EventBridge(AwsConnector):
    """Sends to an event bus.

    EventBridge confirms an event for a missing bus and then drops it, so an event is sent only if the bus was seen
    within the last `BUS_CHECK_SECONDS`.
    """

    def __init__(self, route: Route, network: Network) -> None:
        super().__init__(route, network)
        self._bus_check = SharedStep(self._require_bus)
        self._next_check_at = -inf

    async def _deliver(self, message: Message, attempt: Attempt) -> SendResult:
        call = calls.put_events(self._resource, message)
        # The check comes first, so that its failure cannot cause a duplicate.
        if attempt.clock() >= self._next_check_at:
            await self._bus_check.run(attempt)
        return (await self._client.call(call, attempt)).confirm("EventId")

    async def _require_bus(self, attempt: Attempt) -> None:
        if attempt.clock() < self._next_check_at:  # Another attempt has just checked.
            return
        response = await self._client.call(calls.describe_event_bus(self._resource), attempt)
        if not response.is_complete_success or "Arn" not in response.fields:
            raise SendFailed(response.failure("confirm that the event bus exists"))
        self._next_check_at = attempt.clock() + BUS_CHECK_SECONDS


class _Kinesis(AwsConnector):
    """Sends to a stream.

    Kinesis strictly orders records that arrive close together only if each names its predecessor.
    """

    def __init__(self, route: Route, network: Network) -> None:
        super().__init__(route, network)
        # The latest sequence number of each recent ordering key, oldest first.
        self._latest: dict[str, str] = {}

    async def _deliver(self, message: Message, attempt: Attempt) -> SendResult:
        previous = self._latest.pop(message.group_key, None)
        response = await self._client.call(calls.put_record(self._resource, message, after=previous), attempt)
        if previous is not None and response.code.startswith("InvalidArgument"):  # The stream may have been recreated.
            response = await self._client.call(calls.put_record(self._resource, message), attempt)
        result = response.confirm("ShardId", "SequenceNumber")
        # Without an ordering key, `group_key` is the delivery ID, and no later record shares it.
        if result.error_class is None and message.group_key != message.delivery_id:
            self._latest[message.group_key] = response.fields["SequenceNumber"][:MAX_SEQUENCE_NUMBER_LENGTH]
            if len(self._latest) > MAX_SEQUENCE_NUMBERS:
                del self._latest[next(iter(self._latest))]
        return result


class _S3(AwsConnector):
    async def _deliver(self, message: Message, attempt: Attempt) -> SendResult:
        key = calls.object_key(self._resource, message)
        response = await self._client.call(calls.put_object(self._route.bucket_path + key, message), attempt)
        # S3 confirms with an ETag and no body. Any other 200 is from another server, such as a proxy or a login page.
        is_stored = dict(response.result.headers).get("etag") and not response.result.snippet.strip()
        if not (response.is_complete_success and is_stored):
            return response.failure()
        return results.confirmed(f"Key {unquote(key)}")._replace(phases=response.result.phases)


CONNECTORS: Mapping[str, Callable[[Route, Network], AwsConnector]] = {
    "sqs": _Sqs,
    "sns": _Sns,
    "eventbridge": _EventBridge,
    "kinesis": _Kinesis,
    "s3": _S3,
}
