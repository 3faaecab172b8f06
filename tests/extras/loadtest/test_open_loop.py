"""Tests for the event bodies that the load generator posts."""

import json
from collections import Counter

from relay.extras.loadtest.generator.open_loop import MAX_PREBUILT_BYTES, EventBodies


def kinds(bodies: EventBodies, number: int) -> list[tuple[str, int]]:
    return [(json.loads(bodies[index])["type"], len(bodies[index])) for index in range(number)]


def test_sizes_rotate() -> None:
    assert [size for _, size in kinds(EventBodies((100, 200)), 4)] == [100, 200, 100, 200]


def test_every_type_comes_in_every_size() -> None:
    bodies = EventBodies((100, 200), types=4)
    assert Counter(kinds(bodies, len(bodies))) == Counter(
        {(f"bench.event.{index}", size): 1 for index in range(4) for size in (100, 200)}
    )


def test_types_rotate() -> None:
    assert [kind for kind, _ in kinds(EventBodies((100, 200), types=2), 3)] == [
        "bench.event.0",
        "bench.event.1",
        "bench.event.0",
    ]


def test_large_body_sets_are_not_cached() -> None:
    assert EventBodies((500,), types=1_000).fit_in_memory
    assert not EventBodies((MAX_PREBUILT_BYTES // 100,), types=101).fit_in_memory
