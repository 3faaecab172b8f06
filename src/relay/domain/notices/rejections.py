"""Lasting problems with incoming requests. Accepted requests do not end them.

A "producer" is an API key or an application source that sends events.

The SQL functions `kept_mismatches` and `failing_producers` return these values only while the problem is open.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import NamedTuple
from uuid import UUID


@dataclass(frozen=True, slots=True)
class KeptMismatches:
    """A vendor source's rejected requests that probably met a wrong or missing secret.

    Relay keeps them for a retry. `expires_at` is when the first of them expires.
    """

    count: int
    first_at: datetime
    last_at: datetime
    expires_at: datetime


class ProducerError(StrEnum):
    """Why a producer's event reached no endpoint, and left no dead letter."""

    SCHEMA = "schema"
    NO_CHANNELS = "no_channels"


class ProducerErrors(NamedTuple):
    """The errors that one gateway has yet to store. `tenant` is a top-level tenant, and `event_type` is the latest."""

    tenant: str
    producer: str
    cause: ProducerError
    event_type: str
    events: int


@dataclass(frozen=True, slots=True)
class FailingProducer:
    """An API key or application source whose events keep failing for one cause. `event_type` is the latest."""

    id: UUID
    name: str
    cause: ProducerError
    event_type: str
    count: int
    first_at: datetime
    last_at: datetime
