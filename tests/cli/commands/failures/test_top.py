"""Tests for `relay top` on a terminal, on a pipe, and with an unreachable process."""

import json
import os
import pty
import select
import signal
import subprocess
import termios
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

import pytest

from relay.wording.signals import COMMIT
from tests.cli.conftest import Shell, only_line
from tests.support.installation import LOOPBACK, RELAY, START_SECONDS, Service
from tests.support.servers.scripted_server import Peer, ScriptedServer

UNREACHABLE_URL = f"http://{LOOPBACK}:1"
EXIT_ALTERNATE_SCREEN = b"\x1b[?1049l"


@dataclass
class TopProcess:
    """A `relay top` process on its own pseudo-terminal."""

    process: subprocess.Popen[bytes]
    master: int
    slave: int
    output: bytes = b""

    def wait_for_output(self, expected: bytes) -> bool:
        """Return whether the output contains `expected` before the timeout."""
        deadline = time.monotonic() + START_SECONDS
        while time.monotonic() < deadline:
            if select.select([self.master], [], [], 0.5)[0]:
                self.output += os.read(self.master, 65_536)
            if expected in self.output:
                return True
        return False

    def wait(self) -> int:
        """Wait for the process to exit, read its remaining output, and return the exit code."""
        code = self.process.wait(START_SECONDS)
        while select.select([self.master], [], [], 0)[0]:
            self.output += os.read(self.master, 65_536)
        return code


@contextmanager
def running_top(shell: Shell, *args: str) -> Iterator[TopProcess]:
    master, slave = pty.openpty()
    environment = {**shell.environment, "TERM": "xterm", "COLUMNS": "80", "LINES": "40"}
    command = [str(RELAY), "top", "--every", "0.2", *args]
    with subprocess.Popen(command, stdin=slave, stdout=slave, stderr=slave, env=environment) as process:
        try:
            yield TopProcess(process, master, slave)
        finally:
            process.kill()
            os.close(master)
            os.close(slave)


def test_pipe_gets_one_json_snapshot(relay: Service, shell: Shell) -> None:
    urls = [word for url in relay.started["metrics"] for word in ("--metrics", url)]
    snapshot = shell.run_json("top", "--every", "0.2", *urls)
    assert snapshot["away"] == {}
    assert None not in (
        snapshot["accepted_per_second"],
        snapshot["delivered_per_second"],
        snapshot["depth"],
        snapshot["dead_letters"],
    )


def test_text_option_prints_one_table_to_pipe(relay: Service, shell: Shell) -> None:
    done = shell.run("top", "--every", "0.2", "--text", "--metrics", relay.url)
    assert (done.returncode, b"\x1b" in done.stdout) == (0, False)
    assert COMMIT in done.stdout.decode()


def test_json_includes_the_three_signals(relay: Service, shell: Shell) -> None:
    snapshot = shell.run_json("top", "--every", "0.2", "--metrics", relay.url)
    pages = {name: each["marks"]["page"] for name, each in snapshot["signals"].items()}
    assert pages == {"commit_latency": 0.05, "oldest_open_receipt": 900, "dead_letter_inflow": 20}
    assert snapshot["signals_missing"] is None


def test_live_screen_shows_signals(relay: Service, shell: Shell) -> None:
    with running_top(shell, "--metrics", relay.url) as top:
        assert top.wait_for_output(COMMIT.encode())


def test_rejected_signals_request_is_explained_and_metrics_still_shown(relay: Service, shell: Shell) -> None:
    def reject(peer: Peer) -> None:
        peer.read_head()
        peer.respond(401, b'{"code": "credential_missing", "detail": "the call needs a credential"}')

    with ScriptedServer(reject) as locked:
        done = shell.run("top", "--every", "0.2", "--metrics", relay.url, environment={"RELAY_URL": locked.url("")})
    snapshot = json.loads(done.stdout)
    assert (done.returncode, snapshot["signals"], "RELAY_API_KEY" in snapshot["signals_missing"]) == (0, None, True)
    assert snapshot["accepted_per_second"] is not None


def test_unreachable_signals_are_explained_and_metrics_still_shown(relay: Service, offline: Shell) -> None:
    done = offline.run("top", "--every", "0.2", "--text", "--metrics", relay.url)
    assert UNREACHABLE_URL in done.stdout.decode()
    assert (done.returncode, COMMIT in done.stdout.decode(), b"p99" in done.stdout) == (0, False, True)


def test_unreachable_process_prints_one_line_and_exits_1(relay: Service, shell: Shell) -> None:
    done = shell.run("top", "--every", "0.2", "--metrics", relay.url, "--metrics", UNREACHABLE_URL)
    assert (done.returncode, UNREACHABLE_URL in only_line(done.stderr)) == (1, True)


@pytest.mark.parametrize("url", ["nonsense", "ftp://127.0.0.1:9091"])
def test_invalid_metrics_url_is_a_usage_error(offline: Shell, url: str) -> None:
    assert offline.run("top", "--metrics", url).returncode == 2


def test_survives_gateway_outage_and_q_restores_terminal(offline: Shell) -> None:
    with running_top(offline, "--metrics", UNREACHABLE_URL) as top:
        before = termios.tcgetattr(top.slave)
        assert top.wait_for_output(UNREACHABLE_URL.encode())
        top.output = b""
        assert top.wait_for_output(UNREACHABLE_URL.encode())
        os.write(top.master, b"q")
        assert top.wait() == 0
        assert EXIT_ALTERNATE_SCREEN in top.output
        assert termios.tcgetattr(top.slave) == before


@pytest.mark.parametrize("number", [pytest.param(signal.SIGINT, marks=pytest.mark.slow), signal.SIGTERM])
def test_signal_exits_and_restores_terminal(offline: Shell, number: signal.Signals) -> None:
    with running_top(offline, "--metrics", UNREACHABLE_URL) as top:
        before = termios.tcgetattr(top.slave)
        assert top.wait_for_output(UNREACHABLE_URL.encode())
        top.process.send_signal(number)
        assert top.wait() == 130
        assert EXIT_ALTERNATE_SCREEN in top.output
        assert termios.tcgetattr(top.slave) == before


@pytest.mark.parametrize("line", ["top --every nan", "events show rcp_1 --watch --timeout inf"])
def test_invalid_number_is_a_usage_error(offline: Shell, line: str) -> None:
    assert offline.run(*line.split()).returncode == 2
