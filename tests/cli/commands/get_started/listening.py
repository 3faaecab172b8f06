"""Run `relay listen` against a local handler."""

import json

import pytest

from tests.support.servers.scripted_server import OK, ScriptedServer, responding


@pytest.fixture
def handler():
    with ScriptedServer(responding(OK)) as server:
        yield server


def listen(shell, server, receipt, *options, stdin=b""):
    return shell.run("listen", "--forward-to", server.url(), "--receipt", receipt, *options, stdin=stdin)


def records(done):
    return [json.loads(line) for line in done.stdout.splitlines()]
