"""Run the commands in ``docs/operations.md`` as an on-call engineer would."""

import re
import subprocess

import pytest

from tests.docs.tree import ROOT
from tests.ops.conftest import MonitoredRelay
from tests.support.installation import RELAY

PAGE = "docs/operations.md"
GATEWAY, DISPATCHER = "http://127.0.0.1:8080", "http://127.0.0.1:9091"
FENCE = re.compile(r"^<!-- run: tests/ops/test_pages\.py -->\n```sh\n(.*?)^```", re.MULTILINE | re.DOTALL)
LINES = [line for block in FENCE.findall((ROOT / PAGE).read_text()) for line in block.splitlines()]
COMMANDS = sorted({line.partition(" #")[0].strip() for line in LINES})
NEED_THE_DATABASE = ("relay admin verify",)
MAY_EXIT_NONZERO = ("relay doctor",)
"""Exit code 1 means that the command found a problem, and the monitored Relay has some."""


def test_every_shell_block_is_marked_to_run() -> None:
    assert len(FENCE.findall((ROOT / PAGE).read_text())) == (ROOT / PAGE).read_text().count("```sh") > 0


@pytest.mark.slow
@pytest.mark.parametrize("command", COMMANDS)
def test_runbook_command_succeeds(monitored_relay: MonitoredRelay, command: str) -> None:
    environment = {**monitored_relay.environment} | {"RELAY_URL": monitored_relay.gateway.url}
    environment["PATH"] = f"{RELAY.parent}:{environment['PATH']}"
    if not command.startswith(NEED_THE_DATABASE):  # The tutorial's shell has no database settings.
        del environment["DATABASE_URL"], environment["RELAY_SECRET_KEYS"]
    script = command.replace(GATEWAY, monitored_relay.gateway.url).replace(DISPATCHER, monitored_relay.dispatcher.url)
    result = subprocess.run(
        ["bash", "-euc", script], env=environment, capture_output=True, text=True, timeout=90, check=False
    )
    allowed = (0, 1) if command.startswith(MAY_EXIT_NONZERO) else (0,)
    assert result.returncode in allowed, result.stderr
    assert result.stdout
