"""Start `relay` commands by forking a parent that has already imported Relay. Imports are most of a start's CPU time.

A command starts as a new program if it has a variable that Python or a library reads while loading, or if its test is
marked `real_start`. Use that marker to test the start or exit itself, imports or memory use. Forked commands also share
one hash seed, and they do not inherit a test's changes to resource limits, the umask or signals.

The fork server needs Linux. Elsewhere, every command starts as a new program.
"""

import json
import os
import signal
import socket
import subprocess
import sys
import sysconfig
import tempfile
import threading
from contextlib import suppress
from pathlib import Path

RELAY = Path(sysconfig.get_path("scripts")) / "relay"

_READ_AT_STARTUP = ("PYTHON", "LD_", "LC_", "LANG", "TZ", "SSL_", "MALLOC_", "OTEL_PROPAGATORS", "PROMETHEUS_")
_MAX_REQUEST_BYTES = 65_536
_TIMEOUT_SECONDS = 90.0


class ForkedProcess:
    """A forked command, with the part of `subprocess.Popen`'s interface that the tests use."""

    def __init__(self, args, report):
        self.args = args
        self.returncode = None
        report.settimeout(_TIMEOUT_SECONDS)
        reply = report.recv(32)
        assert reply.startswith(b"pid "), f"could not fork {args}; see the captured stderr"
        self.pid = int(reply.removeprefix(b"pid "))
        self._waiter = threading.Thread(target=self._read_status, args=(report,), daemon=True)
        self._waiter.start()

    def poll(self):
        return self.returncode

    def wait(self, timeout):
        self._waiter.join(timeout)
        if self.returncode is None:
            raise subprocess.TimeoutExpired(self.args, timeout)
        return self.returncode

    def send_signal(self, number):
        if self.returncode is None:
            with suppress(ProcessLookupError):  # It has just exited.
                os.kill(self.pid, number)

    def _read_status(self, report):
        with report:
            report.settimeout(None)
            self.returncode = int(report.recv(32))


class Launcher:
    """Starts commands for one test worker. It starts its fork server on first use."""

    def __init__(self):
        self.may_fork = False
        self._lock = threading.Lock()
        self._server = self._requests = None

    def start(self, args, environment, directory, stdout, stderr):
        """Start a command in a new session, with its output in two open files."""
        args = [os.fspath(each) for each in args]
        if self.may_fork and args[0] == str(RELAY) and not any(key.startswith(_READ_AT_STARTUP) for key in environment):
            return self._fork(args, environment, directory, stdout, stderr)
        streams = {"stdin": subprocess.DEVNULL, "stdout": stdout, "stderr": stderr}
        return subprocess.Popen(args, env=environment, cwd=directory, start_new_session=True, **streams)

    def run(self, args, environment, directory, timeout):
        """Run a command to completion, and capture its output as text."""
        with tempfile.TemporaryFile("a+") as stdout, tempfile.TemporaryFile("a+") as stderr:
            process = self.start(args, environment, directory, stdout, stderr)
            try:
                process.wait(timeout)
            finally:
                process.send_signal(signal.SIGKILL)
                process.wait(_TIMEOUT_SECONDS)
            stdout.seek(0)
            stderr.seek(0)
            return subprocess.CompletedProcess(args, process.returncode, stdout.read(), stderr.read())

    def close(self):
        if self._server is not None:
            self._requests.close()
            self._server.wait(_TIMEOUT_SECONDS)

    def _fork(self, args, environment, directory, stdout, stderr):
        with self._lock:
            if self._server is None:
                self._start_server()
        request = json.dumps({"args": args, "environment": environment, "directory": directory}, default=os.fspath)
        assert len(request) <= _MAX_REQUEST_BYTES
        report, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        with theirs:
            socket.send_fds(self._requests, [request.encode()], [each.fileno() for each in (stdout, stderr, theirs)])
        return ForkedProcess(args, report)

    def _start_server(self):
        self._requests, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        # A forked command writes its own command line and environment over this padding.
        command = [sys.executable, "-P", Path(__file__).with_name("fork_server.py"), " " * 1024]
        environment = {"TMPDIR": tempfile.gettempdir(), "PADDING": " " * _MAX_REQUEST_BYTES}
        with theirs:
            self._server = subprocess.Popen(
                command, stdin=theirs, stdout=subprocess.DEVNULL, env=environment, start_new_session=True
            )


launcher = Launcher()
