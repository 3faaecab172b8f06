"""The optional broker, which distributes the IDs of due deliveries among dispatchers.

The broker carries only the IDs of rows committed in PostgreSQL, so its data can be lost at any time. The dispatcher
decides what to announce and falls back to polling.

Classes that need redis-py are imported lazily, which saves about 10 MB in a process without a broker.
"""

from importlib import import_module
from typing import TYPE_CHECKING

from relay.broker.address import Address, AddressRefused, read_address
from relay.broker.interface import (
    LONGEST_WAIT_SECONDS,
    MESSAGE_DELIVERIES,
    Broker,
    BrokerUnavailable,
    Message,
    Standing,
)

if TYPE_CHECKING:
    from relay.broker.client import ServerFacts
    from relay.broker.redis_streams import RedisStreams

__all__ = [
    "LONGEST_WAIT_SECONDS",
    "MESSAGE_DELIVERIES",
    "Address",
    "AddressRefused",
    "Broker",
    "BrokerUnavailable",
    "Message",
    "RedisStreams",
    "ServerFacts",
    "Standing",
    "read_address",
]

_LATER = {"RedisStreams": "relay.broker.redis_streams", "ServerFacts": "relay.broker.client"}


def __getattr__(name: str) -> object:
    if name not in _LATER:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(import_module(_LATER[name]), name)
