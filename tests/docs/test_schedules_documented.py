"""Tests for the retry table in `docs/reference/defaults.md`."""

from scripts.generate_docs import COMMAND, SCHEDULES


def test_retry_table_is_up_to_date() -> None:
    assert SCHEDULES.read() == SCHEDULES.make(), f"docs/reference/defaults.md is out of date: run `{COMMAND}`"
