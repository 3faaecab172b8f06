"""The script behind `make run-services` stops at Ctrl-C, and starts again on its data."""

import os
import re
import signal
import subprocess

import psutil
import pytest

from tests.docs.tree import ROOT
from tests.support.installation import LOOPBACK, START_SECONDS, free_port

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("bash", "openssl")]


def run_until_ctrl_c(directory, environment):
    """Run the example, interrupt it as a terminal does, and return its output."""
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "start_new_session": True}
    with psutil.Popen(["examples/services/run.sh"], cwd=directory, env=environment, **options) as script:
        output = ""
        try:
            while "Ctrl-C" not in output and (line := script.stdout.readline()):
                output += line
            started = script.children(recursive=True)
        finally:
            os.killpg(script.pid, signal.SIGINT)
        assert script.wait(START_SECONDS) == 0, output
    assert psutil.wait_procs(started, START_SECONDS)[1] == []
    assert list(directory.glob(".relay-services/**/postmaster.pid")) == []
    return output


def test_second_run_finds_the_first_runs_receipt(embedded_installation):
    directory = embedded_installation.directory
    for name in (".venv", "examples", "clients"):
        (directory / name).symlink_to(ROOT / name)
    environment = {"PATH": os.environ["PATH"], "HOME": str(directory)}
    environment |= {f"RELAY_{name}": f"{LOOPBACK}:{free_port()}" for name in ("BIND", "METRICS_BIND", "TESTKIT_BIND")}
    environment |= {f"{name}_PORT": str(free_port()) for name in ("LEDGER", "ANALYTICS", "EMAIL")}

    first, second = (re.findall(r"rcp_\w+", run_until_ctrl_c(directory, environment)) for _ in range(2))

    assert first[0] == second[0]
    assert not (directory / ".relay").exists()
