"""Follow the developer's tutorial with its own blocks, and check that its CI catches a removed field."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from relay_client.testing import RecordedEvent, check_events
from tests.cli.conftest import Shell
from tests.docs.tree import ROOT
from tests.support.doc_blocks import block

pytestmark = pytest.mark.requires_tool("bash", "git")

PAGE = "docs/tutorials/build-an-application.md"
MERGE = """
git init -q && git add openapi.json && git -c user.name=CI -c user.email=ci@example.com commit -qm Describe
git update-ref refs/remotes/origin/main HEAD
"""


def test_ci_catches_a_removed_field(relay, tmp_path):
    tenant = Shell(RELAY_URL=relay.url).run_json("admin", "tenants", "create", "Acme", "--kind", "organization")
    environment = {
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "PYTHONPATH": str(ROOT / "clients/python/src"),
        "RELAY_URL": relay.url,
        "RELAY_TENANT": tenant["id"],
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
    }

    def run(script, code=0):
        command = ["bash", "-ec", script]
        done = subprocess.run(
            command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=300, check=False
        )
        assert done.returncode == code, done.stdout + done.stderr
        return done

    application = block(PAGE, "class InvoicePaid").text
    generate, apply = block(PAGE, "python -c").text.splitlines()
    test, compare = block(PAGE, "python -m pytest").text.split("\n", 1)
    compare = f"unset RELAY_URL RELAY_TENANT\n{compare}"
    (tmp_path / "billing.py").write_text(application)
    (tmp_path / "test_billing.py").write_text(block(PAGE, "import sqlite3").text)
    for command in (generate, apply, test, MERGE, compare, block(PAGE, "relay event-types export").text):
        run(command)
    exported = (tmp_path / "webhooks.openapi.json").read_text()
    assert list(json.loads(exported)["webhooks"]) == ["invoice.paid"]
    without_total = RecordedEvent("invoice.paid", b'{"invoice": "in_1"}', idempotency_key="a")
    with pytest.raises(AssertionError, match='"total"'):
        check_events([without_total], json.loads(exported))

    (tmp_path / "billing.py").write_text(application.replace("    total: Decimal", "    # total: Decimal"))
    assert '"total"' in run(test, code=1).stdout
    run(generate)
    assert "total" in run(compare, code=1).stdout
    renamed = f"git add openapi.json && git mv openapi.json openapi-old.json\n{compare}"
    assert "total" in run(renamed, code=1).stdout
    run("git mv openapi-old.json openapi.json && git reset -q")

    run(f"mv openapi.json openapi-2027-01-15.json && git checkout -q openapi.json && git add openapi-*.json\n{compare}")
