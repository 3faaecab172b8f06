"""Pace background work by resting in proportion to its last step."""

MAX_REST_SECONDS = 60.0
"""A step seems to take days if its container was paused or its machine suspended."""


def rest_after(seconds: float, ratio: float) -> float:
    return min(ratio * seconds, MAX_REST_SECONDS)
