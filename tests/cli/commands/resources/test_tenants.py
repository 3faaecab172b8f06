"""Tests for `relay admin tenants`."""

import re

import pytest

from tests.cli.conftest import Shell, run_on_terminal
from tests.cli.scripted_api import Call, ScriptedResponse, scripted, without_tenants
from tests.gateway.api.openapi_document import response_example

TENANT = {
    **response_example("get_tenant"),
    "uid": "cus_42",
    "strict_schemas": False,
}


def test_options_become_the_request_body() -> None:
    options = ("--uid", "a?b", "--metadata", "plan=pro", "--max-endpoints", "0", "--events-per-second", "none")
    with scripted(lambda _: (200, TENANT)) as api:
        Shell(RELAY_URL=api.url).run_json("admin", "tenants", "create", "Acme", "--strict-schemas", *options)
    assert api.calls[0].body == {
        "name": "Acme",
        "uid": "a?b",
        "metadata": {"plan": "pro"},
        "limits": {"events_per_second": None, "max_endpoints": 0},
        "strict_schemas": True,
    }


@pytest.mark.parametrize(("address", "after", "sent"), [("a@b", "1s", (["a@b"], 1)), ("none", "none", ([], None))])
def test_notification_options(address, after, sent):
    options = ("--notification-email", address, "--notify-after", after)
    with scripted(lambda _: (200, TENANT)) as api:
        Shell(RELAY_URL=api.url).run_json("admin", "tenants", "update", TENANT["id"], *options)
    assert (api.calls[-1].body["notification_emails"], api.calls[-1].body["notify_after_seconds"]) == sent


def test_tenant_option_overrides_the_variable() -> None:
    def respond(call: Call) -> ScriptedResponse:
        if call.path == "/v1/tenants/ada":
            return 200, {"id": "acct_ada", "kind": "customer", "parent": "acct_saas"}
        return 200, {"data": [], "next_cursor": None}

    with scripted(respond) as api:
        shell = Shell(RELAY_URL=api.url, RELAY_TENANT="ada")
        shell.run_json("keys", "list")
        shell.run_json("keys", "list", "--tenant", "bob")
        shell.run_json("--tenant", "cyd", "dlq", "list", "--reason", "exhausted")
        shell.run_json("endpoints", "list", "--tenant", "*")
        assert shell.run("endpoints", "create", "https://example.com/", "--tenant", "*").returncode == 2
        for tenant in ("", "a b"):
            assert shell.run("dlq", "discard", "--yes", "--tenant", tenant).returncode == 2
    tenants = [call.tenant for call in api.calls if not call.path.startswith("/v1/tenants")]
    assert tenants == ["ada", "bob", "cyd", "acct_saas"]  # A star stays in the variable's organization.


@pytest.mark.parametrize("command", ["events list", "keys list", "sources list", "schemas list"])
def test_empty_list_suggests_a_command_in_the_same_tenant(command: str) -> None:
    with scripted(lambda _: (200, {"data": [], "next_cursor": None})) as api:
        output = run_on_terminal(Shell(RELAY_URL=api.url), *command.split(), "--tenant", "cus_42")
    assert "--tenant cus_42`" in output


def test_replay_to_a_disabled_endpoint_suggests_commands_in_the_same_tenant() -> None:
    endpoint = {**response_example("get_endpoint"), "name": "shop", "state": "disabled", "closed_by": "disabled"}
    replay = {**response_example("get_replay"), "status": "running", "dry_run": False}

    def respond(call: Call) -> ScriptedResponse:
        if call.method == "POST":
            return 202, replay
        return 200, endpoint if call.path.startswith("/v1/endpoints/") else {**replay, "status": "done"}

    with scripted(without_tenants(respond)) as api:
        done = Shell(RELAY_URL=api.url).run(
            "events", "resend", "--status", "missing", "--endpoint", endpoint["id"], "--since", "7d", "--tenant", "a|b"
        )
    assert done.returncode == 0
    assert "relay endpoints resume shop --tenant 'a|b'" in done.stderr.decode()
    assert f"relay admin replays cancel {replay['id']} --tenant 'a|b'" in done.stderr.decode()


def test_tenant_view_matches_tenant_list() -> None:
    def respond(call: Call) -> ScriptedResponse:
        return 200, {"data": [TENANT], "next_cursor": None} if call.method == "GET" else TENANT

    with scripted(respond) as api:
        shown = run_on_terminal(
            Shell(RELAY_URL=api.url), "admin", "tenants", "update", "acct_acme", "--no-strict-schemas", "--yes"
        )
        listed = run_on_terminal(Shell(RELAY_URL=api.url), "admin", "tenants", "list").splitlines()
    columns, values = (re.split(r"  +", line.strip()) for line in (listed[0], listed[-1]))
    facts = dict(re.split(r"  +", line.strip()) for line in shown.splitlines()[:-1])
    (column,) = [name for name, value in zip(columns, values, strict=True) if value not in TENANT.values()]
    assert facts[column] == values[columns.index(column)]
    assert "strict_schemas" not in shown


@pytest.mark.parametrize(("text", "seconds"), [("60s", 60), ("7d", 604_800)])
def test_payload_retention_options(text, seconds):
    options = ("--payload-retention", text, "--svix-payload-retention", "--yes")
    with scripted(lambda _: (200, TENANT)) as api:
        Shell(RELAY_URL=api.url).run_json("admin", "tenants", "update", TENANT["id"], *options)
    assert api.calls[-1].body == {"payload_retention_seconds": seconds, "svix_payload_retention": True}


def test_customer_shows_its_inherited_retention():
    tenants = iter([{"parent": "acct_org", "payload_retention_seconds": None}, {"payload_retention_seconds": 4711}])
    with scripted(lambda _: (200, TENANT | next(tenants))) as api:
        assert "4711" in run_on_terminal(Shell(RELAY_URL=api.url), "admin", "tenants", "show", "cus_42")
