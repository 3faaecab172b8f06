"""Suggested commands keep the caller's tenant, and users' text stays as it is."""

import io
import re
import shlex
from functools import partial

import pytest

from relay.cli.input.tenant import accepts_tenant
from relay.cli.main import relay as root
from relay.cli.output.streams import Streams
from relay.wording.commands import commands_in_tenant, in_tenant
from tests.cli.commands.resources.organization import URL, acme, operator  # noqa: F401 - fixtures
from tests.cli.conftest import run_on_terminal
from tests.cli.output.samples import all_commands

# ruff: noqa: F811 - the fixtures are arguments

ACCEPTS_TENANT = partial(accepts_tenant, root)


@pytest.fixture
def customer(acme):
    return acme.call("PUT", "tenants/cus_1", acme.id, name="Ada")["id"]


def suggested(shell, command):
    return re.findall(r"`relay ([^`]+)`", run_on_terminal(shell, *shlex.split(command)))


@pytest.mark.parametrize(
    "command",
    ["event-types list", "keys list", "endpoints show x", "deliveries list --endpoint x", "events list --source x"],
)
def test_hints_and_errors_name_the_tenant_once(acme, customer, command):
    for typed in (f"{command} --customer cus_1", f"--tenant cus_1 {command}"):
        assert suggested(acme.shell, typed)[0].count("--tenant cus_1") == 1


def test_suggested_endpoint_is_created_in_the_customer(acme, customer):
    (command,) = suggested(acme.shell, "endpoints list --tenant cus_1")
    created, _ = acme.run(command.replace("https://example.com/hooks", URL))
    assert created["tenant"] == customer


def test_servers_warning_keeps_the_tenant(acme, tmp_path):
    file = tmp_path / "relay.yaml"
    file.write_text("sources: {billing: {auth: [hmac]}}")
    _, warnings = acme.run(f"apply {file} --tenant {acme.id}")
    assert f"`relay sources rotate-secret --tenant {acme.id}`" in warnings


def test_users_text_is_unchanged(acme, customer):
    acme.add(customer, description="See `relay dlq list`")
    assert suggested(acme.shell, "endpoints show main --tenant cus_1") == ["dlq list"]
    commands = suggested(acme.shell, "endpoints show '`relay dlq list`' --tenant cus_1")
    assert commands == ["dlq list", "endpoints list --tenant cus_1"]


def test_verbatim_note_is_unchanged():
    stderr = io.StringIO()
    streams = Streams(io.StringIO(), stderr, ACCEPTS_TENANT)
    streams.tenant = "c"
    streams.note_verbatim("`relay top`")
    assert stderr.getvalue() == "relay: `relay top`\n"


@pytest.mark.parametrize(
    ("message", "tenant", "expected"),
    [
        ("`relay endpoints show -- -x`", "c", "`relay endpoints show --tenant c -- -x`"),
        ("`relay send 'a  -- `--tenant'`", "-c", "`relay send 'a  -- `--tenant' --tenant=-c`"),
        ("Ada's `relay top` and customers' keys", "c", "Ada's `relay top --tenant c` and customers' keys"),
        ("`relay dlq list`, `relay send x`", "*", "`relay dlq list --tenant '*'`, `relay send x`"),
        ("`relay sources rejections x`", "*", "`relay sources rejections x`"),
    ],
)
def test_option_is_placed_and_quoted(message, tenant, expected):
    assert commands_in_tenant(message, tenant, (), ACCEPTS_TENANT) == expected


@pytest.mark.parametrize(
    "message",
    ['"a `relay top`"', "'`relay top`'", "`relay typed`", "`relay top --tenant=x`", "`relay keys create --local`"],
)
def test_quotations_and_commands_with_their_own_scope_are_unchanged(message):
    assert commands_in_tenant(message, "c", ["a `relay typed`"], ACCEPTS_TENANT) == message


def test_exactly_the_commands_that_accept_a_tenant_get_one():
    for path, command in all_commands(root, "relay"):
        accepts = any("--tenant" in param.opts for param in command.params)
        assert (in_tenant(path, "c", ACCEPTS_TENANT) != path) == (accepts and "admin tenants" not in path), path


@pytest.mark.parametrize(
    "command", ["portal session", "customers show", "endpoints list --tenant", "keys list --tenant"]
)
def test_customers_name_used_as_a_uid_leads_to_its_id(acme, customer, command):
    assert customer in run_on_terminal(acme.shell, *command.split(), "Ada")
    assert customer not in run_on_terminal(acme.shell, *command.split(), "Ad")


def test_healthy_endpoint_shows_its_retries(acme):
    endpoint = acme.add(acme.id, retry_on="transient")
    output = run_on_terminal(acme.shell, "endpoints", "show", "main")
    assert re.search(rf"retry_duration_seconds +{endpoint['retry_duration_seconds']}", output)
    assert re.search(r"retry_on +transient .*5xx", output)
