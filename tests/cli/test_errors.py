"""Tests that CLI errors are one line with advice, the right exit code and no traceback."""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from threading import Thread

import pytest

from relay.cli.spellings import SECTIONS
from tests.cli.conftest import EXAMPLE_KEY, Shell, only_line, write_broken_library
from tests.cli.scripted_api import scripted
from tests.support.installation import LOOPBACK, free_port
from tests.support.messages import numbers

HEAVY_MODULES = {
    "asyncio",
    "asyncpg",
    "fastapi",
    "httpx",
    "pycurl",
    "rich",
    "starlette",
    "relay.app",
    "relay.store",
}


def slow(command):
    return pytest.param(command, marks=pytest.mark.slow)


def test_help_imports_no_heavy_modules() -> None:
    program = "import sys; from relay.cli.main import main; main(['--help']); print(*sys.modules, file=sys.stderr)"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    assert HEAVY_MODULES & set(done.stderr.split()) == set()
    assert [name for section in SECTIONS.values() for name in section if f"  {name}" not in done.stdout] == []


@pytest.mark.parametrize(("command", "library"), [("admin verify", "asyncpg"), ("endpoints list", "httpx")])
def test_import_error_is_one_line_with_advice(offline: Shell, tmp_path: Path, command: str, library: str) -> None:
    write_broken_library(library, tmp_path)
    done = offline.spawn(*command.split(), environment={"PYTHONPATH": str(tmp_path)})
    assert done.returncode == 1
    assert "No module named 'missing_part'" in only_line(done.stderr)
    assert "requirements.lock" in only_line(done.stderr)


@pytest.mark.parametrize(
    "words", [(b"send", b"\xff"), (b"receipt", b"rcp_\xe9"), (b"dlq", b"list", b"--type", b"\xff.paid")]
)
def test_undecodable_argument_is_a_usage_error(offline: Shell, words: tuple[bytes, ...]) -> None:
    done = offline.run(*map(os.fsdecode, words))
    assert done.returncode == 2
    assert ascii(os.fsdecode(words[-1])) in only_line(done.stderr)


@pytest.mark.parametrize("words", [(), ("endpoints",)], ids=["relay", "relay endpoints"])
def test_missing_command_prints_help_and_exits_2(offline: Shell, words: tuple[str, ...]) -> None:
    done = offline.run(*words)
    assert done.returncode == 2
    assert b"Usage:" in done.stderr


@pytest.mark.parametrize(
    ("words", "says"),
    [
        (("sned",), r"'sned'.*`relay --help`"),
        (("version",), r"`relay --version`.*`relay --help`"),
        (("recept",), r"Did you mean `relay events list`.*`relay --help`"),
        (("endpoints", "lst"), r"Did you mean `relay endpoints list`\?"),
        (("send", "a.b", "-", "nope"), r"\(nope\).*`relay send --help`"),
        (("send",), r"TYPE.*`relay send --help`"),
        (("up", "--workers", "0"), r"'--workers': 0 .*`relay up --help`"),
        (("up", "--demo"), r"--dev.*`relay up --help`"),
        (("send", "a.b", "no-such-file"), r"no-such-file.*No such file or directory"),
        (("endpoints", "create", "https://a.example", "--header", "x"), r"NAME:VALUE"),
        (("endpoints", "update", "ep_1"), r"`relay endpoints update --help`"),
        (("endpoints", "update", "ep_1", "--timeout", "5", "--reset", "timeout"), r"--reset timeout"),
        (("endpoints", "update", "ep_1", "--retry", "attempts=5"), r"'attempts'.*max_attempts"),
        (("endpoints", "update", "ep_1", "--retry", "max_attempts=few"), r"'few'"),
        (("endpoints", "create", "https://a.example", "--header-file", "X=/nowhere/at/all"), r"/nowhere/at/all"),
        (("endpoints", "create", "https://a.example", "--header-file", "X=-", "--secret-file", "-"), r"stdin"),
        (("endpoints", "delete", "ep_1"), r"--yes"),
        (("send", "naïve"), r"ASCII"),
    ],
    ids=lambda case: " ".join(case) if isinstance(case, tuple) else "",
)
def test_usage_error_is_one_line_and_exits_2(offline: Shell, words: tuple[str, ...], says: str) -> None:
    done = offline.run(*words)
    assert done.returncode == 2
    assert re.search(says, only_line(done.stderr))
    assert done.stdout == b""


@pytest.mark.parametrize(
    ("command", "used"),
    [
        *((command, "RELAY_WORKERS") for command in ("admin config", "up", "gateway")),
        ("send a.b", "RELAY_URL"),
        ("endpoints list", "RELAY_URL"),
        ("migrate", "DATABASE_URL"),
        ("admin testkit", "RELAY_LOG_LEVEL"),
    ],
)
def test_every_command_reports_unknown_names_and_the_invalid_settings_that_it_uses(offline, command, used):
    meant = "RELAY_TENANT" if used == "RELAY_URL" else "RELAY_BIND"  # A client rejects only typos of its own settings.
    typo = meant + meant[-1]
    done = offline.run(*command.split(), environment={typo: "x", "RELAY_WORKERS": "many", used: "many"})
    assert done.returncode == 2
    unknown, invalid = done.stderr.decode().splitlines()
    assert set(re.findall(r"RELAY_\w+", unknown)) == {typo, meant}
    assert used in invalid


@pytest.mark.parametrize("command", ["apply", "send a.b"])
def test_bad_file_is_reported_before_a_bad_setting(offline, tmp_path, command):
    file = tmp_path / "broken.json"
    file.write_text('{"a": [')
    alone = offline.run(*command.split(), str(file))
    both = offline.run(*command.split(), str(file), environment={"RELAY_URL": "many"})
    assert b"broken.json" in alone.stderr
    assert (both.returncode, both.stderr) == (alone.returncode, alone.stderr)


@pytest.mark.parametrize(
    "url",
    [
        "redis://127.0.0.1/abc",
        "redis://127.0.0.1/0/1",
        "redis://127.0.0.1?sream=x",
        "redis://127.0.0.1:0",
        "redis+sentinel://127.0.0.1",
        "rediss://127.0.0.1?ssl_ca_certs=/nowhere.pem",
        "rediss://127.0.0.1?ssl_ca_certs=/etc/hostname",
        "redis://default:9021?hunter2@127.0.0.1",
    ],
)
def test_config_rejects_invalid_broker_url(offline: Shell, url: str) -> None:
    done = offline.run("admin", "config", environment={"RELAY_BROKER_URL": url})
    assert (done.returncode, b"hunter2" in done.stderr + done.stdout) == (2, False)
    assert "RELAY_BROKER_URL" in only_line(done.stderr)


def test_the_dispatcher_rejects_a_broker_url_with_the_same_error_as_config(offline: Shell) -> None:
    environment = {"RELAY_BROKER_URL": f"redis://:hunter2@{LOOPBACK}:1/abc"}
    results = [
        offline.run("admin", "config", environment=environment),
        offline.spawn("dispatcher", environment=environment),
    ]
    assert [(done.returncode, b"hunter2" in done.stderr + done.stdout) for done in results] == [(2, False)] * 2
    assert results[0].stderr == results[1].stderr


@pytest.mark.parametrize("command", ["gateway", "migrate", slow("dispatcher"), slow("up")])
def test_external_database_without_keys_is_a_usage_error(offline: Shell, command: str) -> None:
    settings = {
        "DATABASE_URL": f"postgresql://relay@{LOOPBACK}:1/relay",
        "RELAY_BIND": f"{LOOPBACK}:0",
        "RELAY_METRICS_BIND": f"{LOOPBACK}:0",
    }
    done = (offline.run if command == "migrate" else offline.spawn)(command, environment=settings)
    assert done.returncode == 2
    assert "RELAY_SECRET_KEYS" in only_line(done.stderr)
    assert "relay admin secret-key" in only_line(done.stderr)


@pytest.mark.parametrize("command", ["up", "migrate", slow("gateway"), slow("dispatcher")])
def test_unreachable_database_error_hides_password(offline: Shell, command: str) -> None:
    settings = {
        "DATABASE_URL": f"postgresql://relay:hunter2@{LOOPBACK}:1/relay",
        "RELAY_SECRET_KEYS": EXAMPLE_KEY,
        "RELAY_BIND": f"{LOOPBACK}:0",
        "RELAY_METRICS_BIND": f"{LOOPBACK}:0",
    }
    done = (offline.run if command == "migrate" else offline.spawn)(command, environment=settings)
    assert done.returncode == 1
    assert "DATABASE_URL" in only_line(done.stderr)
    assert b"hunter2" not in done.stderr + done.stdout


@pytest.mark.parametrize("command", ["dispatcher", "migrate", slow("gateway")])
def test_missing_database_error_lists_the_options(offline: Shell, command: str, tmp_path: Path) -> None:
    del offline.environment["RELAY_URL"]
    done = (offline.run if command == "migrate" else offline.spawn)(
        command, environment={"RELAY_DATA_DIR": str(tmp_path)}
    )
    assert done.returncode == 1
    assert re.search(r"`relay up`.*RELAY_DATA_DIR", only_line(done.stderr))
    assert list(tmp_path.iterdir()) == []


def test_up_rejects_invalid_broker_url_and_hides_password(offline: Shell, tmp_path: Path) -> None:
    url = "redis+sentinel://:hunter2@127.0.0.1"
    done = offline.spawn("up", environment={"RELAY_BROKER_URL": url, "RELAY_DATA_DIR": str(tmp_path / "data")})
    assert done.returncode == 2
    assert "RELAY_BROKER_URL" in only_line(done.stderr)
    assert b"hunter2" not in done.stderr
    assert list(tmp_path.iterdir()) == []


def test_unreachable_relay_suggests_relay_up(offline: Shell) -> None:
    done = offline.run("endpoints", "list")
    assert done.returncode == 1
    assert re.search(r"Connection refused.*`relay up`", only_line(done.stderr))


def no_endpoints(_):
    return 200, {"data": [], "next_cursor": None}


def test_proxy_is_bypassed_for_local_relay(offline: Shell) -> None:
    with scripted(no_endpoints) as proxy, scripted(no_endpoints) as api:
        done = offline.run("endpoints", "list", environment={"HTTP_PROXY": proxy.url, "RELAY_URL": api.url})
    assert (done.returncode, bool(api.calls), proxy.calls) == (0, True, [])


def test_proxy_is_used_for_remote_relay(offline: Shell) -> None:
    # The command treats this spelling of 127.0.0.1 as a remote host. Even without the proxy, nothing leaves loopback.
    elsewhere = f"http://127.1:{free_port()}"
    with scripted(no_endpoints) as proxy:
        done = offline.run("endpoints", "list", environment={"HTTP_PROXY": proxy.url, "RELAY_URL": elsewhere})
    assert done.returncode == 0
    assert proxy.calls[-1].path.partition("?")[0] == f"{elsewhere}/v1/endpoints"
    unreachable = offline.run("endpoints", "list", environment={"RELAY_URL": elsewhere})
    assert (unreachable.returncode, "relay up" in only_line(unreachable.stderr)) == (1, False)


class NonRelayHandler(BaseHTTPRequestHandler):
    """A handler that returns the same HTML page for every GET."""

    status = 200

    def do_GET(self) -> None:
        body = b"<h1>It works!</h1>"
        self.send_response(self.status)
        self.send_header("content-type", "text/html")
        self.send_header("content-length", str(len(body)))
        if self.status == 302:
            self.send_header("location", f"http://{LOOPBACK}:1/")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Suppress the access log."""


@contextmanager
def non_relay_server(status: int) -> Iterator[str]:
    handler = type("Answering", (NonRelayHandler,), {"status": status})
    with HTTPServer((LOOPBACK, 0), handler) as server:
        Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()
        yield f"http://{LOOPBACK}:{server.server_port}"
        server.shutdown()


@pytest.mark.parametrize("status", [200, 302, 404, 502])
def test_non_relay_server_is_recognized(offline: Shell, status: int) -> None:
    with non_relay_server(status) as url:
        done = offline.run("events", "show", "rcp_1", environment={"RELAY_URL": url})
    assert done.returncode == 1
    assert status in numbers(only_line(done.stderr))
    assert "RELAY_URL" in only_line(done.stderr)


def test_api_key_with_control_characters_is_a_usage_error(offline: Shell) -> None:
    done = offline.run("endpoints", "list", environment={"RELAY_API_KEY": "key\x01"})
    assert done.returncode == 2
    assert "RELAY_API_KEY" in only_line(done.stderr)


def test_empty_environment_is_supported() -> None:
    done = subprocess.run(
        [sys.executable, "-m", "relay", "admin", "config"],
        env={},
        cwd=os.fspath(Path.cwd()),
        capture_output=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
