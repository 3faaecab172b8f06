"""Tests for the retry table in `docs/receivers.md`."""

from scripts.generate_docs import COMMAND, SCHEDULES


def test_the_table_of_retries_is_what_the_rules_give() -> None:
    assert SCHEDULES.written() == SCHEDULES.make(), f"docs/receivers.md is out of date: run `{COMMAND}`"
