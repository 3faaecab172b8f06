"""Tests that the documented receivers accept only Relay's signatures and process each delivery once.

Each snippet is extracted from its page and run with a small harness that feeds it requests signed by Relay's own code.
The sender snippet in docs/guides/authentication.md is tested too.
"""

import base64
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any
from uuid import UUID, uuid4

import pytest
import standardwebhooks
import stripe
import svix.webhooks

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import create_signer
from scripts import generate_docs
from tests.support import tools
from tests.support.doc_blocks import all_blocks, block

HARNESSES = Path(__file__).parents[1] / "support" / "receiving" / "snippets"
RUN_SECONDS = 270.0
"""Long enough for Go to compile its standard library on first use."""

SECRET, NEW_SECRET, WRONG_SECRET = (f"whsec_{base64.b64encode(bytes([n]) * 32).decode()}" for n in range(3))
BODY = b'{"type": "order.paid", "caf\xe9": "\x00"}'


@dataclass(frozen=True, slots=True)
class Request:
    """A request and the status that the receiver should return."""

    headers: dict[str, str]
    body: bytes
    status: int


def signed(*secrets: str, status: int, age: int = 0, body: bytes = BODY, delivery: UUID | None = None) -> Request:
    """Build a delivery that Relay signed `age` seconds ago."""
    signer = create_signer(SignatureProfile.RELAY, tuple(map(Secret, secrets)))
    delivery = delivery or uuid4()
    headers = dict(signer.headers(int(time.time()) - age, delivery, "order.paid", body))
    return Request({name.lower(): text for name, text in headers.items()} | _delivery_header(delivery), body, status)


def _delivery_header(delivery: UUID) -> dict[str, str]:
    return {"relay-delivery-id": str(delivery)}


def requests() -> list[Request]:
    """Return valid requests, followed by requests that must be rejected."""
    delivery = uuid4()
    good = signed(SECRET, status=204, delivery=delivery)
    signature = good.headers["relay-signature"]
    forged = [
        Request(good.headers, BODY + b" ", 401),
        Request(good.headers | {"relay-timestamp": str(int(good.headers["relay-timestamp"]) + 1)}, BODY, 401),
        Request(good.headers | {"relay-signature": signature.removeprefix("v1=")}, BODY, 401),
        Request(good.headers | {"relay-signature": signature[:-1]}, BODY, 401),
        Request(good.headers | {"relay-signature": "v1=" + "é" * 64}, BODY, 401),
        Request(good.headers | {"relay-signature": ""}, BODY, 401),
        Request(_delivery_header(delivery), BODY, 401),
        Request({**_delivery_header(delivery), "relay-signature": signature, "relay-timestamp": "now"}, BODY, 401),
    ]
    return [
        good,
        good,  # A duplicate.
        signed(SECRET, status=204, delivery=delivery, age=2),  # A retry with a new signature.
        signed(NEW_SECRET, SECRET, status=204),  # A rotation, where the receiver has the older secret.
        signed(SECRET, NEW_SECRET, status=204),  # A rotation, where the receiver has the newer secret.
        signed(SECRET, status=204, body=b""),
        signed(SECRET, status=204, age=290),
        signed(SECRET, status=401, age=310),
        signed(SECRET, status=401, age=-310),
        signed(WRONG_SECRET, status=401),
        *forged,
    ]


def expected_work_counts(sent: list[Request]) -> list[int]:
    """Return the expected count of processed deliveries after each request."""
    seen: set[str] = set()
    counts = []
    for each in sent:
        if each.status == 204:
            seen.add(each.headers["relay-delivery-id"])
        counts.append(len(seen))
    return counts


def python(source: Path) -> list[str]:
    return [sys.executable, str(source)]


def node(source: Path) -> list[str]:
    return [tools.node(), str(source)]


GO_DIRECTORY = "/usr/local/go/bin"
"""Go's default install location, which may not be on the PATH."""


def go(source: Path) -> list[str]:
    """Build the Go receiver and return its command. Skip if Go is missing, because it is too large to download."""
    found = shutil.which("go") or shutil.which("go", path=GO_DIRECTORY)
    if found is None:
        pytest.skip("Go is not installed on this machine")
    shutil.copy(HARNESSES / "harness.go", source.parent)
    environment = {**os.environ, "GO111MODULE": "off", "GOTOOLCHAIN": "local"}
    built = source.parent / "receiver"
    files = [str(source), str(source.parent / "harness.go")]
    subprocess.run([found, "build", "-o", built, *files], env=environment, check=True, timeout=RUN_SECONDS)
    return [str(built)]


def php(source: Path) -> list[str]:
    """Return a command that uses the system's PHP or the downloaded Debian package."""
    return [*_command(tools.find_program("php", "usr/bin/php[0-9]*")), "-n", str(source)]


def ruby(source: Path) -> list[str]:
    """Return a command that uses the system's Ruby or the downloaded Debian package."""
    if found := shutil.which("ruby"):
        return [found, str(source)]
    root = tools.downloaded("debian")
    paths = [f"-I{path}" for path in root.glob("usr/lib/**/ruby/[0-9]*") if path.is_dir()]
    return [*_command(tools.unpacked_program("usr/bin/ruby[0-9]*")), "--disable-gems", *paths, str(source)]


def _command(program):
    return ["env", *(f"{name}={value}" for name, value in program.environment.items()), str(program.path)]


RECEIVERS = {
    "py": ("docs/guides/verify-webhooks.md", "def receive(headers", python),
    "js": ("docs/guides/verify-webhooks.md", "function receive(headers", node),
    "go": ("docs/guides/verify-webhooks.md", "func receive", go),
    "php": ("docs/guides/verify-webhooks.md", "function receive(array", php),
    "rb": ("docs/guides/verify-webhooks.md", "def receive(env", ruby),
}


# Go compiles its standard library when the build cache is empty.
@pytest.mark.parametrize(
    "language", [pytest.param(name, marks=[pytest.mark.slow] if name == "go" else []) for name in RECEIVERS]
)
def test_receiver_accepts_only_valid_signatures(language: str, tmp_path: Path) -> None:
    page, beginning, command = RECEIVERS[language]
    text = block(page, beginning).text.replace("whsec_…", SECRET)
    assert SECRET in text
    if language != "go":
        text += "\n" + (HARNESSES / f"harness.{language}").read_text()
    source = tmp_path / f"receiver.{language}"
    source.write_text(text)
    argv = command(source)

    sent = requests()
    lines = [{"headers": each.headers, "body": base64.b64encode(each.body).decode()} for each in sent]
    done = subprocess.run(
        argv,
        input="".join(json.dumps(line) + "\n" for line in lines),
        capture_output=True,
        text=True,
        timeout=RUN_SECONDS,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    responses = [tuple(map(int, line.split())) for line in done.stdout.splitlines()]
    assert responses == [(each.status, works) for each, works in zip(sent, expected_work_counts(sent), strict=True)]


def test_console_snippets_match_docs() -> None:
    found = {path: path.read_text(encoding="utf-8") for path in generate_docs.RECEIVERS.iterdir()}
    assert found == generate_docs.receivers(), f"run {generate_docs.COMMAND}"


def test_every_documented_receiver_is_tested() -> None:
    documented = {(each.page, each.language) for each in all_blocks() if "whsec_…" in each.text}
    names = {"py": "python", "rb": "ruby"}
    receivers = {(page, names.get(language, language)) for language, (page, _, _) in RECEIVERS.items()}
    assert documented == {*receivers, ("docs/guides/verify-webhooks.md", "sh")}


@pytest.fixture
def receiver() -> Iterator[str]:
    """Serve the README's receiver with `SECRET`, and yield its URL."""
    names: dict[str, Any] = {"work": len}
    exec(block("docs/guides/verify-webhooks.md", "def receive(headers").text.replace("whsec_…", SECRET), names)  # noqa: S102 - our own docs

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(names["receive"](dict(self.headers), body))
            self.end_headers()

        def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - the name comes from the base class
            """Suppress request logging."""

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05})
        thread.start()
        yield f"http://127.0.0.1:{server.server_port}/hook"
        server.shutdown()
        thread.join()


@pytest.mark.requires_tool("curl", "openssl")
@pytest.mark.parametrize(("secret", "status"), [(SECRET, 204), (WRONG_SECRET, 401)])
def test_manual_curl_delivery_is_verified(receiver: str, secret: str, status: int) -> None:
    written = block("docs/guides/verify-webhooks.md", "SECRET=").text
    text = written.replace("whsec_…", secret).replace("http://127.0.0.1:9000/hook", receiver)
    assert receiver in text
    done = subprocess.run(["sh", "-euc", text], capture_output=True, text=True, timeout=RUN_SECONDS, check=False)
    assert done.returncode == 0, done.stderr
    assert done.stdout.split()[1] == str(status)


def test_library_snippets_verify_signatures() -> None:
    body, delivery = b'{"type": "order.paid"}', uuid4()
    lines = block("docs/guides/verify-webhooks.md", "standardwebhooks.Webhook").text.splitlines()
    profiles = [SignatureProfile.STANDARD, SignatureProfile.STANDARD, SignatureProfile.STRIPE]
    known = {"standardwebhooks": standardwebhooks, "svix": svix, "stripe": stripe}
    for line, profile in zip(lines, profiles, strict=True):
        for secret in (SECRET, WRONG_SECRET):
            headers = dict(
                create_signer(profile, (Secret(SECRET),)).headers(int(time.time()), delivery, "order.paid", body)
            )
            names = {**known, "secret": secret, "body": body, "headers": headers}
            try:
                exec(line, names)  # noqa: S102 - code from our own docs
                verified = True
            except Exception:  # noqa: BLE001 - each library raises its own exception type
                verified = False
            assert verified == (secret == SECRET), line


def test_sender_snippet_signs_like_relay() -> None:
    names: dict[str, object] = {}
    exec(block("docs/guides/authentication.md", "def signed").text, names)  # noqa: S102 - code from our own docs
    sender_headers = names["signed"]("billing", SECRET, BODY)  # type: ignore[operator] # names defined by exec are untyped
    ours = create_signer(SignatureProfile.RELAY, (Secret(SECRET),)).headers(
        int(sender_headers["Relay-Timestamp"]), uuid4(), "", BODY
    )
    assert sender_headers == {"Relay-Source": "billing", **dict(ours)}
