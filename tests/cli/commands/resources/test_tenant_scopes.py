"""Run the commands that can span tenants beside a second organization."""

import json
from uuid import uuid4

import pytest

from relay.cli.input.tenant import Reach, reach_of
from relay.cli.main import relay as root
from tests.cli.commands.resources.organization import Organization, operator
from tests.cli.conftest import Shell
from tests.cli.output.samples import all_commands
from tests.support.tenant_scopes import DECLARED

__all__ = ["operator"]

SCOPES = {Reach.ONE: "one", Reach.NAMED: "named", Reach.OWN: "star", Reach.HISTORY: "customers"}


def test_every_command_declares_its_scope():
    found = {}
    for path, command in all_commands(root, "relay"):
        takes_tenant = any("--tenant" in param.opts for param in command.params)
        found[path] = SCOPES[reach_of(command)] if takes_tenant else "installation"
    declared = {name: scope for name, scope in DECLARED.items() if name.startswith("relay ")}
    assert found == declared, "Decide which tenants the command covers, and list it in tenants.txt."


@pytest.fixture(scope="module")
def organizations(operator):
    """Two organizations, each with the ID of a customer that has one of everything."""
    both = []
    for organization in (Organization(operator), Organization(operator)):
        customer = organization.add(event_types=["other"])["tenant"]
        organization.call("PATCH", f"tenants/{customer}", organization.id, unrouted="dead_letter")
        organization.call("POST", "events", customer, type="unrouted")
        organization.call("POST", "keys", customer, name="own", scopes=["read"])
        organization.call("POST", "sources", customer, name="till", auth=["hmac"])
        both.append((organization, customer))
    return both


@pytest.mark.parametrize("command", ["events list", "dlq list", "admin audit"])
def test_operators_history_has_only_the_selected_organizations_customers(organizations, command):
    (acme, ours), (_, theirs) = organizations
    shell, command = acme.shell_in("acct_default", "operator"), f"{command} --json --tenant {acme.id}"
    shown = json.dumps(acme.run(command, shell=shell)[0])
    assert ours in shown
    assert theirs not in shown
    assert ours not in {row["tenant"] for row in acme.run(f"{command} --no-customers", shell=shell)[0]}


@pytest.mark.parametrize("command", ["endpoints list", "keys list", "sources list", "dlq discard --dry-run"])
def test_other_commands_reach_customers_only_with_a_star(organizations, command):
    (acme, ours), (_, theirs) = organizations
    rows, note = acme.run(f"{command} --json")
    assert ours not in json.dumps(rows)
    assert "--tenant '*'" in note
    shown = json.dumps(acme.run(f"{command} --json --tenant '*'")[0])
    assert ours in shown
    assert theirs not in shown


def operator_in(organization, tenant):
    key = organization.call("POST", "keys", "acct_default", name=uuid4().hex, scopes=["operator"])
    return Shell(RELAY_URL=str(organization.http.base_url), RELAY_API_KEY=key["secret"], RELAY_TENANT=tenant)


@pytest.mark.parametrize(
    "command", ["endpoints list", "keys list", "sources list", "dlq discard --dry-run", "events list", "admin audit"]
)
def test_operators_star_stays_in_the_organization_of_relay_tenant(organizations, command):
    (acme, ours), (_, theirs) = organizations
    for tenant in (acme.id, ours):
        shown = json.dumps(acme.run(f"{command} --json --tenant '*'", shell=operator_in(acme, tenant))[0])
        assert ours in shown
        assert theirs not in shown


def test_operators_star_fails_if_relay_tenant_is_unknown(organizations):
    (acme, _), _ = organizations
    acme.run("endpoints list --tenant '*'", code=1, shell=operator_in(acme, "acct_misspelled"))


def test_note_keeps_an_operator_in_the_selected_organization(organizations):
    (acme, _), _ = organizations
    _, note = acme.run(f"endpoints list --tenant {acme.id}", shell=acme.shell_in("acct_default", "operator"))
    assert f"RELAY_TENANT={acme.id}" in note


def test_list_in_one_customer_has_no_note(organizations):
    (acme, ours), _ = organizations
    _, note = acme.run(f"endpoints list --tenant {ours}")
    assert note == ""


def test_empty_list_suggests_a_first_endpoint_only_if_it_omits_no_customers(organizations):
    (acme, _), _ = organizations
    own = acme.shell.run("endpoints", "list", "--text")
    assert (own.returncode, b"endpoints create" in own.stdout) == (0, False)
    assert b"--tenant '*'" in own.stderr

    new_customer = acme.call("POST", "tenants", acme.id, name="New")["id"]
    assert b"endpoints create" in acme.shell.run("endpoints", "list", "--text", "--tenant", new_customer).stdout
