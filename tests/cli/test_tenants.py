"""Tests for the output of `relay tenants`, including after a partial failure."""

from __future__ import annotations

import re

from tests.cli.conftest import Shell, on_a_terminal, only_line
from tests.cli.scripted_api import Answer, Call, scripted

MADE = {"id": "acct_acme", "name": "Acme", "strict_schemas": False, "created_at": "2026-01-31T00:00:00.000Z"}


def test_a_tenant_that_was_made_and_could_not_be_made_strict_is_told_as_that() -> None:
    def answer(call: Call) -> Answer:
        return (201, MADE) if call.method == "POST" else (503, {"code": "database_unavailable", "title": "later"})

    with scripted(answer) as api:
        done = Shell(RELAY_URL=api.url).run("tenants", "create", "Acme", "--strict-schemas")
    assert done.returncode == 1
    assert "database_unavailable" in only_line(done.stderr)
    assert "relay tenants change acct_acme --strict-schemas" in only_line(done.stderr)
    assert [(call.method, call.path) for call in api.calls] == [
        ("POST", "/v1/tenants"),
        ("PATCH", "/v1/tenants/acct_acme"),
    ]


def test_a_tenant_says_the_same_of_itself_as_the_list_of_tenants() -> None:
    def answer(call: Call) -> Answer:
        return 200, {"data": [MADE], "next_cursor": None} if call.method == "GET" else MADE

    with scripted(answer) as api:
        shown = on_a_terminal(Shell(RELAY_URL=api.url), "tenants", "change", "acct_acme", "--no-strict-schemas")
        listed = on_a_terminal(Shell(RELAY_URL=api.url), "tenants", "list").splitlines()
    columns, values = (re.split(r"  +", line.strip()) for line in (listed[0], listed[-1]))
    facts = dict(re.split(r"  +", line.strip()) for line in shown.splitlines())
    (column,) = [name for name, value in zip(columns, values, strict=True) if value not in MADE.values()]
    assert facts[column] == values[columns.index(column)]
    assert "strict_schemas" not in shown
