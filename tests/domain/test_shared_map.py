"""A `SharedMap` behaves like a dictionary that is copied on every change."""

import tracemalloc

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.shared_map import MAX_RECENT, SharedMap

CHANGES = st.dictionaries(st.integers(0, 5), st.none() | st.integers(0, 3))


@given(st.lists(CHANGES, max_size=5))
def test_every_copy_keeps_its_own_contents(steps):
    pairs = [(SharedMap({0: 0, 1: 1}), {0: 0, 1: 1})]
    for changes in steps:
        shared, plain = pairs[-1]
        pairs.append((shared.with_changes(changes), {k: v for k, v in (plain | changes).items() if v is not None}))
    for shared, plain in pairs:
        assert (dict(shared), len(shared)) == (plain, len(plain))
        assert [(k in shared, shared.get(k)) for k in range(6)] == [(k in plain, plain.get(k)) for k in range(6)]


def test_removal_survives_the_merge_of_many_changes():
    before = SharedMap({"removed": 1, "kept": 2})
    added = dict.fromkeys(range(MAX_RECENT), 3)
    after = before.with_changes({"removed": None}).with_changes(added)
    assert (after, len(after), before) == ({"kept": 2, **added}, MAX_RECENT + 1, {"removed": 1, "kept": 2})
    with pytest.raises(KeyError):
        after["removed"]


def test_small_change_does_not_copy_the_table():
    large = SharedMap(dict.fromkeys(range(50_000), 1))
    tracemalloc.start()
    try:
        large.with_changes({0: 2})
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 50_000
