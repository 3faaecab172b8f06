"""Tests for assigning indexes to `consumer` label values."""

import json
from pathlib import Path

import pytest

from relay.observability.metrics.consumer_labels import FILE, ConsumerLabels


def test_consumers_are_numbered_in_arrival_order() -> None:
    labels = ConsumerLabels(3)
    assert [labels.index(name) for name in ("b", "a", "b", "c")] == [0, 1, 0, 2]


def test_consumers_beyond_limit_share_overflow_index(tmp_path: Path) -> None:
    for labels in (ConsumerLabels(2), ConsumerLabels(2, tmp_path)):
        assert [labels.index(name) for name in ("a", "b", "c", "d", "a")] == [0, 1, 2, 2, 0]
        assert labels.is_full
        assert list(labels.indexes) == ["a", "b"]


def test_consumer_named_other_uses_overflow_index() -> None:
    labels = ConsumerLabels(2)
    assert labels.index("other") == 2
    assert labels.indexes == {}


def test_workers_agree_on_indexes(tmp_path: Path) -> None:
    first, second = ConsumerLabels(10, tmp_path), ConsumerLabels(10, tmp_path)
    assert (first.index("a"), second.index("b"), first.index("c"), second.index("a")) == (0, 1, 2, 0)
    first.refresh()
    assert first.indexes == ConsumerLabels(10, tmp_path).indexes == {"a": 0, "b": 1, "c": 2}


def test_duplicate_entries_get_one_index(tmp_path: Path) -> None:
    (tmp_path / FILE).write_text('\n"a"\n\n"a"\n\n"b"\n')
    assert ConsumerLabels(10, tmp_path).indexes == {"a": 0, "b": 1}


@pytest.mark.parametrize("name", ['qu"ote', "line\nbreak", "ünïcode", "", "\x00", "\ud800"])
def test_any_name_round_trips(tmp_path: Path, name: str) -> None:
    ConsumerLabels(10, tmp_path).index(name)
    assert list(ConsumerLabels(10, tmp_path).indexes) == [name]


def test_truncated_entry_is_ignored(tmp_path: Path) -> None:
    (tmp_path / FILE).write_bytes(b'\n"a"\n\n"cut sho')
    labels = ConsumerLabels(10, tmp_path)
    assert (labels.index("b"), labels.indexes) == (1, {"a": 0, "b": 1})
    assert ConsumerLabels(10, tmp_path).indexes == {"a": 0, "b": 1}


def test_partial_line_is_read_on_next_refresh(tmp_path: Path) -> None:
    path = tmp_path / FILE
    path.write_bytes(b'\n"a"\n\n"b')
    labels = ConsumerLabels(10, tmp_path)
    assert list(labels.indexes) == ["a"]
    path.write_bytes(b'\n"a"\n\n"b"\n')
    labels.refresh()
    assert list(labels.indexes) == ["a", "b"]


def test_non_string_entries_are_skipped(tmp_path: Path) -> None:
    (tmp_path / FILE).write_text("\n".join(["", json.dumps(7), "{}", json.dumps("a"), ""]))
    assert ConsumerLabels(10, tmp_path).indexes == {"a": 0}


def test_unwritable_file_falls_back_to_overflow_index(tmp_path: Path) -> None:
    labels = ConsumerLabels(10, tmp_path / "gone")
    assert labels.index("a") == 10
