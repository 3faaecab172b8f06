"""Follow a page as its reader does: in a clone, on real terminals, with default settings. Only the ports differ.

Every `sh` block without a comment runs in one shell. It must succeed, unless the page shows its output. These comments
mark the other blocks:

    <!-- server terminal -->   A command that keeps running in another terminal. The next such block ends it first.
    <!-- answer: y -->         A command that asks a question, and the reader's answer.
    <!-- file: NAME -->        A file that the reader saves.
    <!-- output -->            Text that the last command's terminal shows. It can come from a background job.
    <!-- output: later -->     The same, but it can take minutes.
    <!-- output: repeat -->    The reader repeats the last command until it shows this, which can take minutes.
"""

import os
import pty
import re
import select
import signal
import subprocess
import tempfile
import termios
import threading
import time
from collections import defaultdict
from contextlib import suppress

import psutil

from tests.docs.tree import ROOT
from tests.support.doc_blocks import ANSWER, FILE, OUTPUT, SERVER, SHELL, blocks
from tests.support.doc_examples import FOREIGN_URL
from tests.support.installation import POLL_SECONDS, START_SECONDS, free_port
from tests.support.shown_output import shows

COMMAND_SECONDS, LONG_SECONDS, REPEAT_SECONDS = 180, 420, 2
SIZE = (50, 120)
PORT = re.compile(r"(?:(?<=127\.0\.0\.1:)|(?<=localhost:)|(?<=--port ))\d{4}\b")

# `make` runs the real recipes, but never installs into the checkout's environment.
PRELUDE = f"""
set -o pipefail
make() {{ command make --no-print-directory -f '{ROOT}/Makefile' -o .venv/.runtime -o .venv/bin/python "$@"; }}
trap 'failed=1' ERR
"""


class Terminal:
    """A shell on a pseudo-terminal. `text` has everything that it showed since the last command began."""

    def __init__(self, directory, environment):
        self._shown = bytearray()
        self._screen, device = pty.openpty()
        termios.tcsetwinsize(device, SIZE)
        commands, self._commands = os.pipe()
        self._results, self._result_fd = os.pipe()
        self._shell = psutil.Popen(
            ["bash", f"/dev/fd/{commands}"],
            cwd=directory,
            env=environment,
            stdin=device,
            stdout=device,
            stderr=subprocess.STDOUT,
            pass_fds=(commands, self._result_fd),
            start_new_session=True,
        )
        for descriptor in (device, commands, self._result_fd):
            os.close(descriptor)
        os.write(self._commands, PRELUDE.encode())
        self._reading = threading.Thread(target=self._read, daemon=True)
        self._reading.start()

    @property
    def text(self):
        return self._shown.decode(errors="replace")

    def start(self, commands):
        self._shown.clear()
        os.write(self._commands, f"failed=0\n{commands}\necho $failed >&{self._result_fd}\n".encode())

    def type(self, line):
        os.write(self._screen, f"{line}\n".encode())

    def has_ended(self):
        return bool(select.select([self._results], [], [], 0)[0])

    def succeeds(self):
        """Wait for the commands to end, and return whether all of them succeeded."""
        assert select.select([self._results], [], [], COMMAND_SECONDS)[0], f"The commands did not end:\n{self.text}"
        return os.read(self._results, 16) == b"0\n"

    def close(self):
        processes = [self._shell, *self._shell.children(recursive=True)]
        os.killpg(self._shell.pid, signal.SIGTERM)
        self._shell.wait(START_SECONDS)
        self._reading.join(START_SECONDS)  # It ends when the last program has left the terminal.
        for process in processes[1:]:
            with suppress(psutil.NoSuchProcess):
                process.kill()
        for descriptor in (self._screen, self._commands, self._results):
            os.close(descriptor)

    def _read(self):
        with suppress(OSError):  # Linux reports the end of a terminal as an error.
            while data := os.read(self._screen, 65536):
                self._shown += data


class Reader:
    """A reader with a fresh clone in `directory`. Always call `close` at the end."""

    def __init__(self, directory):
        for name in (".venv", "examples", "clients"):
            (directory / name).symlink_to(ROOT / name)
        self._directory = directory
        self._ports = defaultdict(lambda: str(free_port()))
        self._environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(directory),
            "TMPDIR": tempfile.gettempdir(),  # `directory` can be too long for a socket's path.
            "LANG": "C.UTF-8",
            "TERM": "xterm",
            "RELAY_URL": self._localize("http://127.0.0.1:8080"),
            "RELAY_BIND": self._localize("127.0.0.1:8080"),
            "RELAY_METRICS_BIND": self._localize("127.0.0.1:9091"),
            "RELAY_TESTKIT_BIND": self._localize("127.0.0.1:9099"),
            # The consumers of examples/services.
            "LEDGER_PORT": self._ports["9001"],
            "ANALYTICS_PORT": self._ports["9002"],
            "EMAIL_PORT": self._ports["9003"],
        }
        self._server = None
        self._shell = self._last_terminal = Terminal(directory, self._environment)
        self._last_command = None

    def follow(self, page):
        steps = list(blocks(page))
        for step, following in zip(steps, [*steps[1:], None], strict=True):
            if step.mark == SERVER:
                self._start_server(step)
            elif step.mark == FILE:
                (self._directory / step.note).write_text(self._localize(step.text) + "\n")
            elif step.mark == OUTPUT:
                self._expect(step)
            elif step.language == SHELL and step.mark in ("", ANSWER):
                is_result_shown = following is not None and following.mark == OUTPUT
                assert self._run(step) or is_result_shown, f"{step} failed:\n{self._shell.text}"

    def close(self):
        self._shell.close()
        if self._server:
            self._server.close()

    def _start_server(self, step):
        if self._server:
            self._server.close()
        self._server = self._last_terminal = Terminal(self._directory, self._environment)
        self._server.start(self._localize(step.text))

    def _run(self, step):
        foreign = re.search(FOREIGN_URL, step.text.replace("//localhost:", "//127.0.0.1:"))
        assert not foreign, f"{step} names {foreign[0]}, which is not on this machine"
        self._last_command, self._last_terminal = step, self._shell
        self._shell.start(self._localize(step.text))
        if step.mark == ANSWER:
            self._shell.type(step.note)
        return self._shell.succeeds()

    def _expect(self, step):
        deadline = time.monotonic() + (LONG_SECONDS if step.note else START_SECONDS)
        while not shows(self._output(), step.text):
            if self._server and self._server.has_ended():
                deadline = min(deadline, time.monotonic() + START_SECONDS)  # Only its last lines can still arrive.
            assert time.monotonic() < deadline, f"{step} shows:\n{step.text}\n\nThe terminal has:\n{self._output()}"
            time.sleep(REPEAT_SECONDS if step.note else POLL_SECONDS)
            if step.note == "repeat" and not shows(self._output(), step.text):
                self._run(self._last_command)

    def _localize(self, text):
        return PORT.sub(lambda port: self._ports[port[0]], text)

    def _output(self):
        """Return the last command's output, with the page's ports."""
        text = self._last_terminal.text
        for documented, real in self._ports.items():
            text = re.sub(rf"(?<=[: ]){real}\b", documented, text)
        return text
