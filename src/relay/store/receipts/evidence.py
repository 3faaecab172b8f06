"""Read the facts that explain why an event was not delivered, beyond those in its receipt and deliveries.

The "head" of an ordering key is its first delivery, for which the key's other deliveries wait.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from typing import NamedTuple
from uuid import UUID

from relay.store.db.calls import Connection, on, read_row
from relay.store.maintenance.health import PRESENT_SECONDS


class LastAttempt(NamedTuple):
    """A delivery's latest recorded attempt. A late one ended after its lease, and had no effect on the delivery."""

    number: int
    generation: int
    succeeded: bool
    is_late: bool
    status_code: int | None
    error_class: str | None
    reason: str | None
    url: str | None
    was_acked: bool


@dataclass(frozen=True, slots=True)
class DeliveryEvidence:
    """Facts about an unacknowledged delivery and its endpoint.

    Attributes:
        skips: Whether the endpoint's `when_disabled` is `skip`.
        failed_internally: Whether the latest try failed inside Relay, which may leave no attempt on record.
        awaits_dead_letter: Whether the head of the delivery's ordering key is a dead letter.
        awaited_until: The time for which that head is scheduled, if it is in the future.
        is_replaceable: Whether `latest_only` applies to the delivery, so that it can replace or be replaced.
        awaits_recovery: Whether a recovery holds the endpoint's ordered deliveries.
        is_endpoint_changed: Whether the endpoint has changed since the delivery became a dead letter.
        is_spared: Whether the ack deadline has passed, but the consumer is still acknowledging earlier deliveries.
        is_recoverable: Whether a recovery covers the endpoint, because no user has it paused or disabled.
    """

    is_pull: bool
    is_chat: bool
    state_reason: str | None
    skips: bool
    breaker: str
    is_due: bool
    is_lease_expired: bool
    failed_internally: bool
    awaits_dead_letter: bool
    awaited_until: datetime | None
    is_replaceable: bool
    awaits_recovery: bool
    is_endpoint_changed: bool
    is_spared: bool
    is_recoverable: bool
    has_dispatcher: bool
    last_attempt: LastAttempt | None


@dataclass(frozen=True, slots=True)
class Evidence:
    """The facts about an event's unacknowledged deliveries, by ID."""

    deliveries: Mapping[UUID, DeliveryEvidence]

    def without_errors(self) -> Evidence:
        """Return the facts without the text of the attempts' errors."""
        deliveries = dict(self.deliveries)
        for delivery, facts in self.deliveries.items():
            if facts.last_attempt is not None:
                deliveries[delivery] = replace(facts, last_attempt=facts.last_attempt._replace(reason=None))
        return replace(self, deliveries=deliveries)


async def read_delivery_evidence(
    connection: Connection, tenant: str, awaited: Mapping[UUID, UUID | None], not_before: datetime, ack_seconds: float
) -> dict[UUID, DeliveryEvidence]:
    """Return the facts about the deliveries in `awaited`.

    `awaited` maps each one to the delivery that it waits for, if any. Attempts before `not_before` are not read.
    """
    rows = await on(connection).fetch(
        "delivery_evidence", tenant, list(awaited), list(awaited.values()), not_before, PRESENT_SECONDS, ack_seconds
    )
    return {row["id"]: read_row(row, DeliveryEvidence) for row in rows}
