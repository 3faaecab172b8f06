"""Pace background work."""

MAX_REST_SECONDS = 60.0
"""A step seems to take days if its container was paused or its machine suspended."""

DEFAULT_HEARTBEAT_SECONDS = 5.0


def rest_after(seconds: float, ratio: float) -> float:
    return min(ratio * seconds, MAX_REST_SECONDS)


def check_interval(seconds: float, heartbeat_seconds: float) -> float:
    """Return the time between costly checks: `seconds`, or a fraction of it if the heartbeat is faster than usual."""
    return seconds * min(heartbeat_seconds / DEFAULT_HEARTBEAT_SECONDS, 1.0)
