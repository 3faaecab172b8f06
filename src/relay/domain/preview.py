"""The rules of a preview: which events it samples, and which differences it reports.

A preview tries a proposed configuration on stored events, and compares the results with those of the current one.
"""

from collections.abc import Iterable
from dataclasses import fields
from enum import Enum, auto
from itertools import chain, zip_longest
from typing import Literal

from relay.domain.endpoints.config import EndpointConfig

EffectKind = Literal["rejected", "removed", "added", "failed"]

TRIED_FIELDS = ("event_types", "filter", "channels", "source", "wildcard_sources", "transformation")
"""The endpoint fields that a preview exercises. It reports a change to any other as not tried."""

LABELS = ("name", "description", "metadata")
"""The fields that only describe something, so there is nothing to try."""

# Fields that Relay maintains itself.
_BOOKKEEPING = ("public_only", "portal_fields", "svix_id", "max_in_flight_is_explicit", "has_url_credentials")


class Treatment(Enum):
    """The result of running an event through one configuration of an endpoint: its routing rules, then its script."""

    NOT_ROUTED = auto()
    CANCELED = auto()
    FAILED = auto()
    SENT = auto()

    @property
    def is_wanted(self) -> bool:
        """Whether the event is routed to the endpoint and its script does not cancel it."""
        return self in (Treatment.SENT, Treatment.FAILED)


def effects(before: Treatment, after: Treatment) -> list[EffectKind]:
    """Return how a change affects one event at an endpoint: it is `added`, `removed` or newly `failed`.

    If a script used to fail on an event and now cancels it, the event does not count as removed.
    """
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


def interleave[T](groups: Iterable[Iterable[T]]) -> list[T]:
    """Take one item from each group in turn, without repeats, so that a large group cannot crowd out a small one."""
    in_turns = chain.from_iterable(zip_longest(*groups))  # Shorter groups are padded with None.
    return [item for item in dict.fromkeys(in_turns) if item is not None]
