"""The filters of a list of events that cannot be combined. The API and the CLI each reject them in their own terms."""


def are_contradictory(state: str | None, endpoint: str | None, delivery_state: str | None) -> bool:
    """Return whether the filters ask for events without a delivery, and also for a property of their deliveries."""
    return state == "not_sent" and bool(endpoint or delivery_state)
