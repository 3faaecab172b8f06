"""Run receivers that verify signatures with the vendors' own libraries.

Each receiver is a process whose code is in `tests/support/receiving`. It exits when its stdin closes, at the end of the
block that started it. To send requests as a vendor does, use `vendor_requests.py`.
"""

import contextlib
import json
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from select import select
from typing import Any

import httpx

from tests.support.installation import NO_CA_CONTEXT
from tests.support.tools import node, node_modules

PROGRAMS = Path(__file__).parent / "receiving"
START_SECONDS = 60.0
STOP_SECONDS = 20.0


@dataclass(frozen=True, slots=True)
class Library:
    """One library and the signature profile that it verifies. `registry` is `pypi`, `npm`, or `none` for no library."""

    profile: str
    registry: str
    name: str

    def __str__(self) -> str:
        return f"{self.profile}-{self.registry}-{self.name}"


RELAY_DOCUMENTED = Library("relay", "none", "documented")
STANDARD_DOCUMENTED = Library("standard", "none", "documented")
STRIPE_DOCUMENTED = Library("stripe", "none", "documented")
GITHUB_DOCUMENTED = Library("github", "none", "documented")
STANDARD_PYPI = Library("standard", "pypi", "standardwebhooks")
STANDARD_SVIX = Library("standard", "pypi", "svix")
STRIPE_PYPI = Library("stripe", "pypi", "stripe")
STANDARD_NPM = Library("standard", "npm", "standardwebhooks")
STRIPE_NPM = Library("stripe", "npm", "stripe")
GITHUB_NPM = Library("github", "npm", "octokit")

VENDORS = (STANDARD_PYPI, STANDARD_SVIX, STRIPE_PYPI, STANDARD_NPM, STRIPE_NPM, GITHUB_NPM)
DOCUMENTED = (RELAY_DOCUMENTED, STANDARD_DOCUMENTED, STRIPE_DOCUMENTED, GITHUB_DOCUMENTED)


@dataclass(frozen=True, slots=True)
class SeenDelivery:
    """A delivery as a receiver saw it. `at` is the receiver's time. Header names are lowercase."""

    status: int
    why: str
    sha256: str
    at: float
    headers: Mapping[str, str]


class VendorHook:
    """One path on a receiver."""

    def __init__(self, client: httpx.Client, url: str) -> None:
        self._client = client
        self.url = url

    def trust(self, *secrets: str, busy: int = 0) -> None:
        """Replace the trusted secrets, current one first. Respond with 503 to the next `busy` verified deliveries."""
        response = self._client.put(self.url, json={"secrets": secrets, "busy": busy})
        assert response.status_code == 204, response.text

    def seen(self) -> list[SeenDelivery]:
        """Return the deliveries received so far, in order."""
        return [SeenDelivery(**seen) for seen in self._client.get(self.url).json()]

    def deliver(self, headers: Mapping[str, str], body: bytes) -> int:
        """Post a body with the headers of an earlier delivery, and return the status code."""
        sent = {name: value for name, value in headers.items() if name not in {"host", "content-length"}}
        return self._client.post(self.url, content=body, headers=sent).status_code


class VendorReceivers:
    """The receivers for all libraries. Each starts on first use."""

    def __init__(self, stack: ExitStack, directory: Path) -> None:
        self._stack = stack
        self._client = stack.enter_context(httpx.Client(timeout=30.0, trust_env=False, verify=NO_CA_CONTEXT))
        self._directory = directory
        self._urls: dict[tuple[str, str], str] = {}

    def hook(self, library: Library, name: str) -> VendorHook:
        """Return a path on the library's receiver. Skips the test if the library is missing."""
        self.start([library])
        return VendorHook(self._client, f"{self._urls[library.registry, library.name]}/{library.profile}-{name}")

    def start(self, libraries: Sequence[Library]) -> None:
        """Start the receivers that are not running yet, in parallel."""
        missing = {(library.registry, library.name) for library in libraries} - self._urls.keys()
        commands = {each: self._command(*each) for each in sorted(missing)}
        started = {each: self._stack.enter_context(_running(command)) for each, command in commands.items()}
        for each, process in started.items():
            self._urls[each] = f"http://127.0.0.1:{_read_startup_record(process)['port']}"

    def _command(self, registry: str, name: str) -> list[str]:
        if registry != "npm":
            return [sys.executable, "-I", str(PROGRAMS / "receiver.py"), name]
        program = self._directory / "receiver.mjs"
        if not program.exists():  # Node.js resolves packages from the program's own directory.
            (self._directory / "node_modules").symlink_to(node_modules())
            shutil.copyfile(PROGRAMS / "receiver.mjs", program)
        return [node(), str(program), name]


@contextmanager
def _running(command: list[str]) -> Iterator[subprocess.Popen[str]]:
    """Run a process, and stop it on exit by closing its stdin."""
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    try:
        yield process
    finally:
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.communicate(timeout=STOP_SECONDS)
        process.kill()
        process.communicate()


def _read_startup_record(process: subprocess.Popen[str]) -> Mapping[str, Any]:
    """Return the JSON line that a receiver prints once it is listening."""
    assert process.stdout is not None
    ready, _, _ = select([process.stdout], [], [], START_SECONDS)
    line = process.stdout.readline() if ready else ""
    assert line, f"{process.args!r} did not start"
    return dict(json.loads(line))
