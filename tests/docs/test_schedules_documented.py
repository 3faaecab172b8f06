"""Tests for the retry table in `docs/guides/retries.md`."""

from scripts.generate_docs import COMMAND, SCHEDULES


def test_the_table_of_retries_is_what_the_rules_give() -> None:
    assert SCHEDULES.written() == SCHEDULES.make(), f"docs/guides/retries.md is out of date: run `{COMMAND}`"
