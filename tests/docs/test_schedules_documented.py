"""Tests for the retry table in `docs/guides/retries.md`."""

from scripts.generate_docs import COMMAND, SCHEDULES


def test_retry_table_is_up_to_date() -> None:
    assert SCHEDULES.read() == SCHEDULES.make(), f"docs/guides/retries.md is out of date: run `{COMMAND}`"
