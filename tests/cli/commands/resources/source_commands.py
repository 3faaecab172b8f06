"""Run the `relay sources` commands."""

from contextlib import closing

import pytest

from tests.cli.conftest import EXAMPLE_KEY, Shell
from tests.support.installation import Installation

URL = "http://127.0.0.1:9/hook"


@pytest.fixture(scope="module")
def shell(tmp_path_factory, shared_dsn):
    """Use a separate gateway, because a source needs a key, and a key ends anonymous access."""
    settings = {"RELAY_SECRET_KEYS": EXAMPLE_KEY}
    key = Shell(DATABASE_URL=shared_dsn, **settings).run_json("keys", "create", "--local", "--scope", "admin")
    with closing(Installation(tmp_path_factory.mktemp("vendors"), shared_dsn, settings)) as installation:
        yield Shell(RELAY_URL=installation.gateway().url, RELAY_API_KEY=key["secret"])


def sources(shell, arguments, stdin=b""):
    return shell.run_json("sources", *arguments.split(), stdin=stdin)
