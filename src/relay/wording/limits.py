"""Explain why Relay is not sending deliveries to an endpoint."""

from typing import TYPE_CHECKING

from relay.wording.causes import cause
from relay.wording.durations import exact_duration, readable_reason

if TYPE_CHECKING:
    from relay.api_responses import DeliveryDetail, DeliveryShown, EndpointShown

    type Delivery = DeliveryShown | DeliveryDetail


PAUSED = "paused"
"""The `waiting_for` value of a delivery whose endpoint is paused or disabled."""

DISABLED = "disabled"


def wait_reason(delivery: Delivery) -> str | None:
    """Return a delivery's `waiting_for` for display. For a disabled endpoint, `paused` becomes `disabled`."""
    reason = delivery.get("waiting_for")
    return DISABLED if reason == PAUSED and delivery.get("endpoint_state") == DISABLED else reason


def deferral_reason(reason: str) -> str:
    """Return the reason for a past wait for display. The API reports `paused` for disabled endpoints too."""
    return "paused or disabled" if reason == PAUSED else limit_name(reason)


def limit_name(limit: str) -> str:
    return "circuit breaker" if limit == "breaker" else limit


def wait_label(delivery: Delivery) -> str | None:
    """Return `wait_reason` in the words of a sentence or a table."""
    reason = wait_reason(delivery)
    return None if reason is None else limit_name(reason)


def blocked_note(endpoint: EndpointShown, resume: str) -> str | None:
    """Explain why deliveries to an endpoint are waiting, or return None. `resume` names the action that resumes it."""
    name = endpoint["name"]
    max_age = endpoint.get("max_age_seconds")
    expires = f", and its deliveries fail after waiting {exact_duration(max_age)}" if max_age else ""
    if endpoint["state"] == PAUSED:
        return f"{name} is paused{expires}. To continue its deliveries, use {resume}"
    if endpoint["state"] == DISABLED:
        skips = " and skips its deliveries" if endpoint.get("when_disabled") == "skip" else expires
        return (
            f"{name} is disabled ({readable_reason(endpoint['state_reason'])}){skips}. Fix the cause, then use {resume}"
        )
    limit = endpoint["closed_by"]  # The limit that blocks the endpoint until `opens_at`.
    if limit is None:
        return None
    until = f" until {endpoint['opens_at']}" if endpoint["opens_at"] else ""
    return f"{name} is blocked by {limit_name(limit)}{until}: {cause(limit).clause}"
