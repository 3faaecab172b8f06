"""The rules of a preview: which events it samples, and which differences it reports."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import fields
from enum import Enum, auto
from itertools import chain, zip_longest
from typing import Literal, TypeVar

from relay.domain.endpoints.config import EndpointConfig

T = TypeVar("T")

EffectKind = Literal["rejected", "removed", "added", "failed"]

TRIED_FIELDS = ("event_types", "filter", "channels", "source", "transformation")
"""The endpoint fields that a preview exercises. It reports a change to any other as not tried."""

LABELS = ("name", "description", "metadata")
"""The fields that only describe something, so there is nothing to try."""

_BOOKKEEPING = ("public_only", "portal_fields", "svix_id", "max_in_flight_is_explicit", "has_url_credentials")


class Treatment(Enum):
    """What one configuration of an endpoint does with an event."""

    NOT_ROUTED = auto()
    CANCELED = auto()
    FAILED = auto()
    SENT = auto()

    @property
    def is_wanted(self) -> bool:
        return self in (Treatment.SENT, Treatment.FAILED)


def effects(before: Treatment, after: Treatment) -> list[EffectKind]:
    """Return what is new. A script that cancels an event on which it used to fail removes nothing."""
    found: list[EffectKind] = []
    if before.is_wanted != after.is_wanted and (before, after) != (Treatment.FAILED, Treatment.CANCELED):
        found.append("added" if after.is_wanted else "removed")
    if after is Treatment.FAILED and before is not Treatment.FAILED:
        found.append("failed")
    return found


def untried_fields(before: EndpointConfig, after: EndpointConfig) -> list[str]:
    """Return the changed fields that a preview does not exercise, by their names in the API."""
    old, new = _settings(before), _settings(after)
    return [name for name in old | new if old.get(name) != new.get(name)]


def _settings(config: EndpointConfig) -> dict[str, object]:
    skipped = (*TRIED_FIELDS, *LABELS, *_BOOKKEEPING, "credentials")
    settings = {field.name: getattr(config, field.name) for field in fields(config) if field.name not in skipped}
    return settings | config.credentials


def interleave(groups: Iterable[Iterable[T]]) -> list[T]:
    """Take one item from each group in turn, without repeats, so that a large group cannot crowd out a small one."""
    return [item for item in dict.fromkeys(chain.from_iterable(zip_longest(*groups))) if item is not None]
