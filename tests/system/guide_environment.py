"""The shell environment in which an organization follows a guide, and a wait for its effects."""

import os

import pytest

from tests.cli.conftest import Shell
from tests.support.installation import RELAY, START_SECONDS, eventually


@pytest.fixture
def environment(installation):
    url = installation.up().url
    key = Shell(RELAY_URL=url).run_json("keys", "create", "ops", "--scope", "operator")["secret"]
    operator = Shell(RELAY_URL=url, RELAY_API_KEY=key)
    operator.run_json("admin", "tenants", "create", "Acme", "--id", "acct_acme", "--kind", "organization")
    key = operator.run_json("keys", "create", "backend", "--scope", "admin", "--tenant", "acct_acme")["secret"]
    return {"PATH": f"{RELAY.parent}:{os.environ['PATH']}", "RELAY_URL": url, "RELAY_API_KEY": key}


async def until(condition, description):
    async def check():
        return condition()

    await eventually(check, 3 * START_SECONDS, description)
