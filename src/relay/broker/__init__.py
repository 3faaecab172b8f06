"""The optional broker, which distributes the IDs of due deliveries among dispatchers.

The broker carries only the IDs of rows committed in PostgreSQL, so its data can be lost at any time. The dispatcher
decides what to announce and falls back to polling.

`RedisStreams` is imported lazily, because redis-py would add about 10 MB to a process without a broker.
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


def __getattr__(name: str) -> object:
    if name != "RedisStreams":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return import_module("relay.broker.redis_streams").RedisStreams
