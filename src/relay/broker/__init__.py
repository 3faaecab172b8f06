"""The optional broker, which distributes the IDs of due deliveries among dispatchers.

The broker carries only the IDs of rows committed in PostgreSQL, so its data can be lost at any time. The dispatcher
decides what to announce and falls back to polling.

Classes that need redis-py are imported lazily, which saves about 10 MB in a process without a broker.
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

_LAZY_IMPORTS = {"RedisStreams": "relay.broker.redis_streams"}


def __getattr__(name: str) -> object:
    if name not in _LAZY_IMPORTS:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(import_module(_LAZY_IMPORTS[name]), name)
