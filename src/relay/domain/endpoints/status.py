"""The status of an endpoint, which every list, badge and problem shows.

Missing events are no status, because an endpoint can have them in each one. Their count goes beside it.
"""

from enum import StrEnum


class EndpointStatus(StrEnum):
    """An endpoint's `state`, except that an active endpoint is `failing` while its `health` is."""

    ACTIVE = "active"
    FAILING = "failing"
    PAUSED = "paused"
    DISABLED = "disabled"

    @property
    def is_stopped(self) -> bool:
        return self in (EndpointStatus.PAUSED, EndpointStatus.DISABLED)


def classify_endpoint(state: str, failing_since: object | None) -> EndpointStatus:
    """Return the status for an endpoint's `state` and its health's `failing_since`, which can be a time or its text."""
    status = EndpointStatus(state)
    if status is EndpointStatus.ACTIVE and failing_since is not None:
        return EndpointStatus.FAILING
    return status
