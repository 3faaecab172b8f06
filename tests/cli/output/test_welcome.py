"""The welcome message of `relay up`."""

import io

import pytest

from relay.app.up import LocalStack
from relay.cli.output.streams import Streams
from relay.cli.output.welcome import print_welcome


@pytest.mark.parametrize(("port", "exports"), [(8080, []), (8081, ["export RELAY_URL=http://127.0.0.1:8081"])])
def test_relay_url_is_given_if_commands_would_go_elsewhere(port, exports):
    url, out = f"http://127.0.0.1:{port}", io.StringIO()
    streams = Streams(out, io.StringIO())
    streams.text_requested = True
    stack = LocalStack(url, url, None, None, requires_auth=False, pools=(), database_supervisor=None)

    print_welcome(stack, streams, public_url=url, cli_url="http://127.0.0.1:8080", with_demo=False)

    assert [line for line in out.getvalue().splitlines() if line.startswith("export ")] == exports
