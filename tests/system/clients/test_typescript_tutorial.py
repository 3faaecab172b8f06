"""Follow the TypeScript tutorial with its own blocks, and check that its CI catches a removed field."""

import os
import re
import sys
from functools import partial
from pathlib import Path

import pytest

from scripts.install_test_tools import APPLICATION_NPM_PACKAGES
from tests.cli.conftest import Shell
from tests.support.doc_blocks import block
from tests.support.tools import node
from tests.support.typescript import new_application, run

pytestmark = pytest.mark.requires_tool("git", "diff")

PAGE = "docs/tutorials/build-a-typescript-application.md"
FILES = {
    "openapi.ts": "const InvoicePaid",
    "billing.ts": "export async function payInvoice",
    "billing.test.ts": "import { PGlite }",
    "ci.sh": "set -e",
}
PUSH = """git init -q && echo node_modules > .gitignore && git add *.json *.ts *.sql ci.sh
git -c user.name=Test -c user.email=test@example.com commit -qm Billing
git update-ref refs/remotes/origin/main HEAD"""


def test_the_tests_have_the_packages_that_the_page_installs():
    named = re.findall(
        r" (@?[a-z][\w/-]+)", block(PAGE, "npm install").text.partition(".tgz")[2].replace("install", "")
    )
    assert set(named) <= {package.rpartition("@")[0] for package in APPLICATION_NPM_PACKAGES}
    assert "vitest" in named


def test_ci_catches_a_removed_field(tmp_path_factory, running):
    project = new_application(tmp_path_factory)
    programs, node_directory = tmp_path_factory.mktemp("bin"), Path(node()).parent
    (programs / "npx").symlink_to(node_directory.parent / "lib/node_modules/npm/bin/npx-cli.js")
    path = os.pathsep.join(map(str, [programs, node_directory, Path(sys.executable).parent, os.environ["PATH"]]))
    shell = partial(run, project, "sh", "-ec", PATH=path, NO_COLOR="1", npm_config_offline="true")
    for name, prefix in FILES.items():
        (project / name).write_text(block(PAGE, prefix).text)
    generate = block(PAGE, "node openapi.ts >").text
    shell(generate)
    shell(PUSH)
    assert "1 passed" in shell("sh ci.sh")

    tenant = Shell(RELAY_URL=running.gateway.url).run_json(
        "admin", "tenants", "create", "Acme", "--kind", "organization"
    )
    relay = Shell(RELAY_URL=running.gateway.url, RELAY_TENANT=tenant["id"])
    assert relay.run_json("apply", str(project / "openapi.json"))["warnings"] == []
    (entry,) = (each for each in relay.run_json("event-types", "list") if each["type"] == "invoice.paid")
    assert entry["example"] == {"type": "invoice.paid", "invoice": "in_1042", "total": "49.90"}

    source = project / "openapi.ts"
    source.write_text(source.read_text().replace("  total:", "  // total:"))
    assert '"total"' in shell("sh ci.sh", code=1)
    shell(generate.splitlines()[0])
    assert re.search(r"invoice\.paid.*total", shell("sh ci.sh", code=1))
