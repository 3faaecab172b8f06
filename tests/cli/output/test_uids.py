"""Text names a customer by its uid, and a suggested command selects that customer when a shell runs it."""

import json
import os
import re
import subprocess
from datetime import UTC, datetime
from urllib.parse import quote

import pytest

from relay.domain import ids
from relay.domain.notices.changes import Finding, Item, Problem, Report
from relay.domain.notices.notice import Kind
from relay.domain.notices.subjects import Affected, WatchedEndpoint
from relay.extras.notices.wording.lists import write_list
from relay.extras.notices.wording.reader import Reader
from tests.cli.commands.resources.organization import Organization, acme, operator  # noqa: F401 - fixtures
from tests.support.installation import RELAY, START_SECONDS

# ruff: noqa: F811 - the fixtures are arguments


def add_customer(organization, uid):
    """Create a customer, and return its endpoint."""
    customer = organization.call("PUT", f"tenants/{quote(uid, safe='')}", organization.id, name="Ada")
    return organization.add(customer["id"])


def paste(shell, command):
    environment = {**shell.environment, "PATH": f"{RELAY.parent}{os.pathsep}{shell.environment['PATH']}"}
    done = subprocess.run(
        ["/bin/sh", "-c", command], env=environment, capture_output=True, timeout=START_SECONDS, check=False
    )
    assert done.returncode == 0, (command, done.stderr)
    return json.loads(done.stdout)


def resume_by_doctor(organization, shell, endpoint, directory):
    """Pause an endpoint, and run the command that the doctor suggests. Return that command."""
    organization.run(f"endpoints pause {endpoint['id']}")
    done = shell.run("doctor", "--text", "--endpoint", endpoint["id"], environment={"RELAY_DATA_DIR": str(directory)})
    (command,) = re.findall(r"`(relay endpoints resume .*)`", done.stdout.decode())
    paste(shell, command)
    assert organization.on(endpoint)["state"] == "active"
    return command


@pytest.mark.parametrize("uid", ["cus_1", "o'b\"$HOME;$(x)&*", "--help", "=a", "~", "[b]#?%41\\"])
def test_doctors_command_runs_with_any_uid(acme, uid, tmp_path):
    assert "acct_" not in resume_by_doctor(acme, acme.shell, add_customer(acme, uid), tmp_path)


def test_command_keeps_the_id_unless_the_key_selects_the_customer_by_its_uid(acme, operator, tmp_path):
    endpoint, rival = add_customer(acme, "cus_1"), Organization(operator)
    add_customer(rival, "cus_1")
    operators = acme.shell_in("acct_default", "operator"), rival.shell_in(rival.id, "operator")
    for shell in (*operators, acme.shell_in(endpoint["tenant"])):
        assert resume_by_doctor(acme, shell, endpoint, tmp_path).endswith(f"--tenant {endpoint['tenant']}")


def test_command_keeps_the_id_without_a_usable_uid(acme, tmp_path):
    without_uid = acme.add(acme.call("POST", "tenants", acme.id, name="Bolt", kind="customer")["id"])
    like_an_id = acme.http.post(
        "/api/v1/app",
        json={"name": "Cyd", "uid": "acct_stripe1"},
        headers={"authorization": f"Bearer {acme.shell.environment['RELAY_API_KEY']}"},
    )
    assert like_an_id.is_success, like_an_id.text
    (imported,) = acme.call("GET", "tenants?search=Cyd", acme.id)["data"]
    for endpoint in (without_uid, acme.add(imported["id"]), add_customer(acme, "a`b")):
        assert resume_by_doctor(acme, acme.shell, endpoint, tmp_path).endswith(f"--tenant {endpoint['tenant']}")


@pytest.mark.parametrize("uid", ["o'b$HOME;(x)", "-x"])
def test_notices_command_runs(acme, uid):
    shown, kind, now = add_customer(acme, uid), Kind.ENDPOINT_FAILING, datetime.now(UTC)
    endpoint = WatchedEndpoint(ids.parse(ids.ENDPOINT, shown["id"]), "main", shown["tenant"], "Ada", customer_uid=uid)
    item = Item(kind, Finding("", endpoint, kind, Problem(kind, now)), Report(kind, now, now), None)
    text = write_list(Reader(acme.id, "Acme", "Acme"), [item], {endpoint.id: Affected(1, 0)}).text
    (command,) = (line for line in text.splitlines() if line.startswith("  relay"))
    assert "acct_" not in text
    assert paste(acme.shell, command)["tenant"] == shown["tenant"]


def test_previews_name_the_uid_and_their_json_keeps_the_id(acme, tmp_path):
    customer, file = add_customer(acme, "cus_1")["tenant"], tmp_path / "relay.yaml"
    acme.call("POST", "events", customer, type="invoice.paid")
    file.write_text("settings: {strict_schemas: true}")
    bulk = ("endpoints", "update", "--all", "--event-type", "other", "--dry-run")
    for command in (bulk, ("apply", str(file), "--dry-run")):
        text = acme.shell.run(*command, "--text").stdout.decode()
        assert ("in cus_1" in text, customer in text) == (True, False), text
    impact = acme.shell.run_json(*bulk)["impact"]
    assert [part["endpoint"] for part in impact["breakdown"]] == [f"main in {customer}"]
    assert [(example["tenant"], example["tenant_uid"]) for example in impact["examples"]] == [(customer, "cus_1")]
