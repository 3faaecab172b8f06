"""Test the `--hmac-*` flags of endpoints, organizations and customers against a running Relay."""

from contextlib import closing

import pytest

from tests.cli.conftest import EXAMPLE_KEY, Shell
from tests.support.installation import Installation

URL = "http://127.0.0.1:9/hook"


@pytest.fixture(scope="module")
def shell(tmp_path_factory, shared_dsn):
    settings = {"RELAY_SECRET_KEYS": EXAMPLE_KEY}
    key = run(Shell(DATABASE_URL=shared_dsn, **settings), "keys create --local --scope operator")
    with closing(Installation(tmp_path_factory.mktemp("formats"), shared_dsn, settings)) as installation:
        yield Shell(RELAY_URL=installation.gateway().url, RELAY_API_KEY=key["secret"])


def run(shell, command):
    return shell.run_json(*command.split())


def test_flags_change_single_fields_and_a_rotation_needs_consent(shell):
    run(shell, f"endpoints create {URL} --name own --hmac-header X-Mac --hmac-prefix v0=")
    changed = run(shell, "endpoints update own --hmac-encoding base64 --hmac-prefix=")
    assert changed["hmac"] == {"header": "X-Mac", "encoding": "base64"}
    assert shell.run("endpoints", "rotate-secret", "own").returncode == 1
    assert run(shell, "endpoints show own")["previous_secret_expires_at"] is None
    assert run(shell, "endpoints rotate-secret own --force --overlap 7d")["warnings"]
    assert run(shell, "endpoints update own --reset hmac")["hmac"] is None


def test_customer_changes_only_its_header_name(shell):
    run(shell, "admin tenants create A --id acct_a --kind organization --hmac-header X-Mac --event-id-header X-Id")
    run(shell, "admin tenants update acct_a --hmac-prefix v0=")
    run(shell, "customers create Ada --uid ada --tenant acct_a")
    for command in ("update ada", "create Bob --uid bob"):
        defaults = run(shell, f"customers {command} --hmac-header X-Own --tenant acct_a")["endpoint_defaults"]
        assert (defaults["hmac"], defaults["event_id_header"]) == ({"header": "X-Own", "prefix": "v0="}, "X-Id")
