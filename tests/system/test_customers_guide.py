"""Run the commands in docs/guides/customers.md against a real Relay."""

import json
import subprocess

import pytest

from tests.cli.conftest import Shell, run_on_terminal
from tests.support.doc_blocks import all_blocks
from tests.support.installation import RELAY, START_SECONDS, Installation

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("jq", "curl")]

ADD_CUSTOMER = """
relay admin tenants create Acme --id acct_acme --kind organization
export RELAY_API_KEY=$(relay keys create backend --scope admin --tenant acct_acme | jq -r .secret)
relay customers create "Ada's Bakery" --uid cus_42
relay endpoints create "$HOOK_URL" --name shop --tenant cus_42
echo '{}' | relay send invoice.paid --tenant cus_42
"""
WAIT_FOR_RECEIPTS = """
for id in $(relay events list --tenant cus_42 | jq -r '.[].receipt_id'); do
  curl -fsS "$RELAY_URL/v1/receipts/$id/wait" -H "Authorization: Bearer $RELAY_API_KEY" -H 'Relay-Tenant: cus_42'
done | jq -s 'map(.outcome)' > outcomes.json
printf %s "$RELAY_API_KEY" > key
"""


def assert_finds_the_customers_receipt(shell):
    receipt = shell.run_json("events", "list", "--tenant", "cus_42")[0]
    for reference in (receipt["receipt_id"], receipt["event_id"]):
        assert shell.run_json("events", "show", reference, "--watch")["receipt_id"] == receipt["receipt_id"]
    assert shell.run_json("deliveries", "show", receipt["deliveries"][0]["id"])["tenant"] == receipt["tenant"]
    for command in (["events", "list"], ["endpoints", "list"]):
        assert {"cus_42", receipt["tenant"]} <= set(run_on_terminal(shell, *command).split())


def test_an_organization_finds_its_customers_events(tmp_path, receiver):
    script = "\n".join(each.text for each in all_blocks() if each.note == "tests/system/test_customers_guide.py")
    installation = Installation(tmp_path, None)
    try:
        relay = installation.up()
        shell = Shell(RELAY_URL=relay.url)
        environment = {
            "PATH": f"{RELAY.parent}:{shell.environment['PATH']}",
            "RELAY_URL": relay.url,
            "RELAY_API_KEY": shell.run_json("keys", "create", "ops", "--scope", "operator")["secret"],
            "HOOK_URL": receiver.url("/ok"),
        }
        command = ["bash", "-euo", "pipefail", "-c", ADD_CUSTOMER + script + WAIT_FOR_RECEIPTS]
        subprocess.run(command, env=environment, cwd=tmp_path, timeout=3 * START_SECONDS, check=True)
        organization = Shell(RELAY_URL=relay.url, RELAY_API_KEY=(tmp_path / "key").read_text(), RELAY_TENANT="*")
        assert_finds_the_customers_receipt(organization)
    finally:
        installation.close()
    assert json.loads((tmp_path / "outcomes.json").read_text()) == ["delivered"]
