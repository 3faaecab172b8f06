"""Tests for the output of `relay tenants`, including after a partial failure."""

from __future__ import annotations

import re

from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.cli.scripted_api import Call, ScriptedResponse, scripted

TENANT = {"id": "acct_acme", "name": "Acme", "strict_schemas": False, "created_at": "2026-01-31T00:00:00.000Z"}


def test_partial_creation_reports_command_to_finish() -> None:
    def respond(call: Call) -> ScriptedResponse:
        return (201, TENANT) if call.method == "POST" else (503, {"code": "database_unavailable", "title": "later"})

    with scripted(respond) as api:
        done = Shell(RELAY_URL=api.url).run("tenants", "create", "Acme", "--strict-schemas")
    assert done.returncode == 1
    assert "database_unavailable" in only_line(done.stderr)
    assert "relay tenants change acct_acme --strict-schemas" in only_line(done.stderr)
    assert [(call.method, call.path) for call in api.calls] == [
        ("POST", "/v1/tenants"),
        ("PATCH", "/v1/tenants/acct_acme"),
    ]


def test_tenant_view_matches_tenant_list() -> None:
    def respond(call: Call) -> ScriptedResponse:
        return 200, {"data": [TENANT], "next_cursor": None} if call.method == "GET" else TENANT

    with scripted(respond) as api:
        shown = run_on_terminal(Shell(RELAY_URL=api.url), "tenants", "change", "acct_acme", "--no-strict-schemas")
        listed = run_on_terminal(Shell(RELAY_URL=api.url), "tenants", "list").splitlines()
    columns, values = (re.split(r"  +", line.strip()) for line in (listed[0], listed[-1]))
    facts = dict(re.split(r"  +", line.strip()) for line in shown.splitlines())
    (column,) = [name for name, value in zip(columns, values, strict=True) if value not in TENANT.values()]
    assert facts[column] == values[columns.index(column)]
    assert "strict_schemas" not in shown
