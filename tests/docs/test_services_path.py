"""The path between services shows the code's defaults, and quotes its example's files."""

import json
import shlex
import subprocess
from textwrap import indent

import pytest

from relay.domain.delivery.backoff import DEFAULT
from relay.domain.endpoints.config import DeliveryOptions
from relay.settings import read
from scripts.docs.retry_table import retry_delays
from tests.docs.tree import ROOT
from tests.support.doc_blocks import block

PAGE = "docs/tutorials/between-services.md"
EXAMPLE = ROOT / "examples/services"


def test_defaults_are_those_of_the_code():
    table = (ROOT / PAGE).read_text().partition("| Behavior | Default |\n|---|---|\n")[2].partition("\n\n")[0]
    documented = dict(line.strip("| ").split(" | ") for line in table.splitlines())
    settings, delays = read({}), retry_delays(DEFAULT)

    assert documented == {
        "Relay recognizes a repeated event ID": f"For {settings.idempotency_retention_secs / 3600:g} hours",
        "Time to start a response": f"{settings.read_timeout_secs:g} seconds",
        "Retries": f"{len(delays) + 1} attempts in about {sum(delays) / 60:.0f} minutes, but none after a 401 or 404",
        "Without an ack, Relay sends again": f"After {settings.receipt_deadline_secs / 60:g} minutes",
        "Rate limit": f"{DeliveryOptions().rate_per_second:g} requests per second",
        "Relay keeps a closed receipt": f"For {settings.retain_delivered_days} days",
    }


def test_page_quotes_the_examples_files():
    assert block(PAGE, "schemas:").text == (EXAMPLE / "relay.yaml").read_text().strip()
    assert indent(block(PAGE, "tls.load_cert_chain").text, " " * 4) in (EXAMPLE / "billing_api.py").read_text()
    assert indent(block(PAGE, "relay.receipts.ack").text, " " * 12) in (EXAMPLE / "consumer.py").read_text()


@pytest.mark.requires_tool("jq")
def test_proof_omits_other_invoices_that_the_search_finds():
    command = shlex.split(block(PAGE, "relay events list --type invoice.paid").text)
    payloads = {
        "longer": {"invoice": "in_55250"},
        "mentions": {"invoice": "in_5526", "replaces": "in_5525"},
        "wanted": {"invoice": "in_5525"},
    }
    found = [{"event_id": name, "payload": payload, "deliveries": []} for name, payload in payloads.items()]

    proof = subprocess.check_output(command[command.index("jq") :], input=json.dumps(found), text=True, timeout=60)

    assert [name for name in payloads if name in proof] == ["wanted"]
