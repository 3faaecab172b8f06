"""Cache the facts that decide an endpoint's share of a claim: its tenant, its health and its payload size.

A `CapacityHolder` is the tenant together with an `EndpointStanding`: responsive, slow, untested or failing. Slots are
shared between holders.

Entries expire in bulk. Updates go to the current dictionary, which periodically replaces the previous one.
"""

from typing import NamedTuple
from uuid import UUID

from relay.domain.delivery.shares import CapacityHolder, EndpointStanding

GENERATION_SECONDS, GENERATION_SIZE = 300.0, 50_000
"""The age and the size at which the current dictionary becomes the previous one."""


class EndpointProfile(NamedTuple):
    """An endpoint's holder, and the expected size of its next payloads: a power of two, or zero if they are small."""

    holder: CapacityHolder
    payload_bytes: int = 0


class EndpointDirectory:
    """The profiles of recently seen endpoints."""

    def __init__(self) -> None:
        self._current: dict[UUID, EndpointProfile] = {}
        self._previous: dict[UUID, EndpointProfile] = {}
        self._started_at = 0.0

    def get(self, endpoint: UUID) -> EndpointProfile | None:
        return self._current.get(endpoint) or self._previous.get(endpoint)

    def put(self, endpoint: UUID, profile: EndpointProfile) -> None:
        self._current[endpoint] = profile

    def set_standing(self, endpoint: UUID, standing: EndpointStanding) -> None:
        known = self.get(endpoint)
        if known is not None and known.holder.standing is not standing:
            self.put(endpoint, EndpointProfile(CapacityHolder(known.holder.tenant, standing), known.payload_bytes))

    def set_payload_size(self, endpoint: UUID, size: int) -> None:
        if (known := self.get(endpoint)) is not None:
            next_power_of_two = 1 << (size - 1).bit_length() if size else 0
            self.put(endpoint, EndpointProfile(known.holder, next_power_of_two))

    def expire(self, now: float) -> None:
        if now - self._started_at >= GENERATION_SECONDS or len(self._current) >= GENERATION_SIZE:
            self._previous, self._current, self._started_at = self._current, {}, now
