"""The optional message broker, which distributes the IDs of due deliveries among dispatchers.

Losing the broker's data is harmless, because it carries only the IDs of rows that are committed in PostgreSQL. The
dispatcher decides which IDs to publish, and polls PostgreSQL while the broker is unavailable.
"""

from importlib import import_module
from typing import TYPE_CHECKING

from relay.broker.address import BrokerAddress, InvalidBrokerUrl, parse_broker_url
from relay.broker.interface import MAX_IDS_PER_MESSAGE, Broker, BrokerUnavailable, Message

if TYPE_CHECKING:
    from relay.broker.redis_streams import RedisStreams

__all__ = [
    "MAX_IDS_PER_MESSAGE",
    "Broker",
    "BrokerAddress",
    "BrokerUnavailable",
    "InvalidBrokerUrl",
    "Message",
    "RedisStreams",
    "parse_broker_url",
]


# `RedisStreams` is imported lazily, because redis-py would add about 10 MB to a process without a broker.
def __getattr__(name: str) -> object:
    if name != "RedisStreams":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return import_module("relay.broker.redis_streams").RedisStreams
