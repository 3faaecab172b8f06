"""The transition tables of a delivery and a circuit breaker, which SQL statements implement."""

from enum import StrEnum

from relay.domain.delivery.circuit_breaker import BreakerState
from relay.domain.delivery.lifecycle import DeliveryStatus, DeliveryTransition

DELIVERY_TRANSITIONS: dict[tuple[DeliveryStatus, DeliveryTransition], DeliveryStatus] = {
    (DeliveryStatus.PENDING, DeliveryTransition.CLAIM): DeliveryStatus.IN_FLIGHT,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.HAND_BACK): DeliveryStatus.PENDING,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.REAP): DeliveryStatus.PENDING,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.RECEIVE): DeliveryStatus.IN_FLIGHT,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.ACK): DeliveryStatus.DELIVERED,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.RETRY): DeliveryStatus.PENDING,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.DEAD_LETTER): DeliveryStatus.DEAD,
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.REDRIVE): DeliveryStatus.PENDING,
    (DeliveryStatus.PENDING, DeliveryTransition.DEAD_LETTER): DeliveryStatus.DEAD,
    # A re-drive can skip the wait for the next retry, or resend a completed delivery.
    (DeliveryStatus.PENDING, DeliveryTransition.REDRIVE): DeliveryStatus.PENDING,
    (DeliveryStatus.DELIVERED, DeliveryTransition.REDRIVE): DeliveryStatus.PENDING,
    # An explicit acknowledgment counts at any time, even while a retry is pending or after dead-lettering.
    (DeliveryStatus.PENDING, DeliveryTransition.ACK): DeliveryStatus.DELIVERED,
    (DeliveryStatus.DEAD, DeliveryTransition.ACK): DeliveryStatus.DELIVERED,
    (DeliveryStatus.DEAD, DeliveryTransition.REDRIVE): DeliveryStatus.PENDING,
    (DeliveryStatus.PENDING, DeliveryTransition.VOID): DeliveryStatus.VOID,
    # The delivery is claimed but unsent, because nothing is sent before the quorum has confirmed it.
    (DeliveryStatus.IN_FLIGHT, DeliveryTransition.VOID): DeliveryStatus.VOID,
    (DeliveryStatus.VOID, DeliveryTransition.REVIVE): DeliveryStatus.PENDING,
}


class BreakerTransition(StrEnum):
    """An input that changes a circuit breaker."""

    RESET = "reset"
    """The endpoint responded, which resets the failure count."""
    COUNT = "count"
    """A send failed, but the threshold has not been reached."""
    TRIP = "trip"
    """A send failed and reached the threshold."""
    PROBE = "probe"
    """The cooldown or the previous probe's deadline has passed, so one send is allowed."""
    RECOVER = "recover"
    """A probe or a first attempt got a response."""
    RELAPSE = "relapse"
    """The probe failed, which doubles the cooldown."""
    RELEASE = "release"
    """The probe was inconclusive, so the next send may probe immediately."""


BREAKER_TRANSITIONS: dict[tuple[BreakerState, BreakerTransition], BreakerState] = {
    (BreakerState.CLOSED, BreakerTransition.RESET): BreakerState.CLOSED,
    (BreakerState.CLOSED, BreakerTransition.COUNT): BreakerState.CLOSED,
    (BreakerState.CLOSED, BreakerTransition.TRIP): BreakerState.OPEN,
    (BreakerState.OPEN, BreakerTransition.PROBE): BreakerState.HALF_OPEN,
    (BreakerState.OPEN, BreakerTransition.RECOVER): BreakerState.CLOSED,
    (BreakerState.HALF_OPEN, BreakerTransition.PROBE): BreakerState.HALF_OPEN,
    (BreakerState.HALF_OPEN, BreakerTransition.RECOVER): BreakerState.CLOSED,
    (BreakerState.HALF_OPEN, BreakerTransition.RELAPSE): BreakerState.OPEN,
    (BreakerState.HALF_OPEN, BreakerTransition.RELEASE): BreakerState.OPEN,
}
