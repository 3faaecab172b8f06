"""Tests for the generated parts of `docs/reference/api.md` and `docs/reference/rules.md`."""

from scripts.generate_docs import CALLS, COMMAND, RESPONSES
from tests.gateway.api.openapi_document import operations


def test_routes_are_up_to_date() -> None:
    assert CALLS.read() == CALLS.make(), f"docs/reference/api.md is out of date: run `{COMMAND}`"


def test_every_operation_is_listed() -> None:
    lines = CALLS.read().splitlines()
    expected = [f"- `{each['method']} {each['path']}`: {each['summary']}" for each in operations().values()]
    assert sorted(expected) == sorted(line for line in lines if line.startswith("- "))


def test_response_table_is_up_to_date() -> None:
    assert RESPONSES.read() == RESPONSES.make(), f"docs/reference/rules.md is out of date: run `{COMMAND}`"
