"""Tests for the output and exit code of `relay doctor`."""

import asyncio
import json
import os
from pathlib import Path
from typing import Any

import pytest

from relay.operations.doctor import deliveries, failure, run_checks
from relay.operations.doctor.findings import CHECK_TIMEOUT_SECONDS
from relay.settings import read
from tests.cli.conftest import Shell, run_on_terminal, write_broken_library
from tests.support.installation import LOOPBACK, Service, free_port
from tests.support.messages import numbers


@pytest.fixture
def configured_shell(relay: Service, shell: Shell) -> Shell:
    """Provide a shell with the running Relay's settings."""
    started = relay.started
    shell.environment |= {
        "RELAY_DATA_DIR": str(started["data_dir"]),
        "RELAY_BIND": relay.url.removeprefix("http://"),
        "RELAY_METRICS_BIND": started["metrics"][1].removeprefix("http://").removesuffix("/metrics"),
        "RELAY_TESTKIT_BIND": started["receiver"].removeprefix("http://"),
        "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true",
    }
    return shell


@pytest.fixture
def offline(offline: Shell, tmp_path: Path) -> Shell:
    """Provide a shell that checks only this test's directory and ports, never the default ones."""
    binds = ("RELAY_BIND", "RELAY_METRICS_BIND", "RELAY_TESTKIT_BIND")
    offline.environment |= {"RELAY_DATA_DIR": str(tmp_path), **{name: f"{LOOPBACK}:{free_port()}" for name in binds}}
    return offline


def by_check(document: Any) -> dict[str, str]:
    return {each["check"]: each["level"] for each in document["checks"]}


def test_healthy_relay_passes_all_checks(relay: Service, configured_shell: Shell) -> None:
    configured_shell.run_json(
        "endpoints", "create", f"{relay.started['receiver']}/ok", "--name", "healthy", "--type", "healthy.*"
    )
    done = configured_shell.run("doctor", "--endpoint", "healthy")
    document = json.loads(done.stdout)
    levels = by_check(document)
    assert (document["ok"], done.returncode) == ((False, 1) if levels["disk"] == "fault" else (True, 0))
    assert {"gateway", "database", "dispatcher", "keys", "schema", "disk", "endpoint healthy"} <= set(levels)
    # Free disk space depends on the machine.
    assert {level for check, level in levels.items() if check != "disk"} == {"ok"}


def test_one_reachable_endpoint_that_rejects_events_is_a_fault(relay: Service, configured_shell: Shell) -> None:
    url = f"{relay.started['receiver']}/status/400"
    configured_shell.run_json("endpoints", "create", url, "--name", "rejecting", "--type", "rejecting.all")
    configured_shell.run("events", "show", configured_shell.run_json("send", "rejecting.all")["receipt_id"], "--watch")
    checks = json.loads(configured_shell.run("doctor", "--endpoint", "rejecting").stdout)["checks"]
    assert {each["level"] for each in checks if each["check"] == "endpoint rejecting"} == {"ok", "fault"}
    configured_shell.run_json("endpoints", "delete", "rejecting", "--yes")


def test_service_settings_apply_and_stuck_deliveries_are_warnings(relay: Service, configured_shell: Shell) -> None:
    del configured_shell.environment["RELAY_ALLOW_PRIVATE_ENDPOINTS"]
    configured_shell.run_json(
        "endpoints", "create", f"{relay.started['receiver']}/status/410", "--name", "departed", "--type", "departed.now"
    )
    receipt = configured_shell.run_json("send", "departed.now")["receipt_id"]
    configured_shell.run("events", "show", receipt, "--watch")
    configured_shell.run_json(
        "endpoints", "create", f"{relay.started['receiver']}/ok", "--name", "local", "--type", "local.*"
    )
    checks = json.loads(configured_shell.run("doctor").stdout)["checks"]
    findings = {each["check"]: (each["level"], each["text"]) for each in checks}
    assert "egress" not in findings
    assert findings["endpoint local"][0] == "ok"
    level, text = findings["endpoint departed"]
    assert (level, "relay recover --endpoint" in text) == ("warning", True)
    level, text = findings["dead letters"]
    assert (level, "relay dlq list" in text) == ("warning", True)
    assert ("dead letters", True) in [(check["check"], check["is_note"]) for check in checks]
    lines = configured_shell.run("doctor", "--text").stdout.decode().splitlines()
    assert [line.split()[0] for line in lines if "departed" in line] == ["warning"]
    assert "note" in [line.split()[0] for line in lines if "relay dlq list" in line]


def test_ca_file_that_only_this_shell_has_is_not_reported_as_ok(configured_shell: Shell, small_bundle: str) -> None:
    done = configured_shell.run("doctor", "--endpoint", "none", environment={"RELAY_CA_FILE": small_bundle})
    texts = [each["text"] for each in json.loads(done.stdout)["checks"] if each["check"] == "authorities"]
    assert [small_bundle in each for each in texts] == [False]


def test_embedded_server_does_not_hide_the_outage_at_a_remote_url(configured_shell, monkeypatch):
    async def outage(*_):
        return (failure("customers", "Most are failing"), failure("api", "The key cannot list endpoints"))

    monkeypatch.setenv("no_proxy", "*")
    monkeypatch.setattr(deliveries, "diagnose_through_api", outage)
    found = asyncio.run(run_checks(read(configured_shell.environment), endpoint=None, is_local=False))
    expected = {"database": "ok", "installation": "warning", "customers": "fault", "api": "warning"}
    assert {each.check: each.level for each in found}.items() >= expected.items()


def test_stopped_gateway_is_the_only_fault_and_comes_first(offline: Shell, tmp_path: Path) -> None:
    done = offline.run("doctor")
    assert (done.returncode, done.stderr) == (1, b"")
    document = json.loads(done.stdout)
    assert document["ok"] is False
    # Free disk space depends on the machine.
    checked = {check: level for check, level in by_check(document).items() if level != "skipped" and check != "disk"}
    assert checked == {"gateway": "fault"}
    text = offline.run("doctor", "--text").stdout.decode()
    assert text.splitlines()[1].split()[:2] == ["fault", "gateway"]
    assert all(check in run_on_terminal(offline, "doctor") for check in ("gateway", "schema"))
    assert ("relay up" in text, "DATABASE_URL_FILE" in text) == (False, True)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    "command", ["admin backup {}/dump", "admin verify", "migrate", "admin mark-restored", "admin reencrypt"]
)
def test_database_command_in_a_client_shell_names_the_service_settings(offline, tmp_path, command):
    done = offline.run(*command.format(tmp_path).split())
    assert (done.returncode, b"DATABASE_URL_FILE" in done.stderr, b"relay up" in done.stderr) == (1, True, False)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.slow
def test_hanging_check_times_out(offline: Shell, tmp_path: Path) -> None:
    never_written = tmp_path / "certificate.pem"
    os.mkfifo(never_written)
    offline.environment |= {
        "RELAY_TLS_CERT": str(never_written),
        "RELAY_TLS_KEY": str(never_written),
    }
    done = offline.spawn("doctor")
    assert (done.returncode, done.stderr) == (1, b"")
    texts = {each["check"]: each["text"] for each in json.loads(done.stdout)["checks"]}
    assert by_check(json.loads(done.stdout))["certificate"] == "fault"
    assert numbers(texts["certificate"]) == [CHECK_TIMEOUT_SECONDS]


def test_invalid_settings_are_findings(offline: Shell) -> None:
    done = offline.run("doctor", environment={"RELAY_BINDD": "x", "RELAY_WORKERS": "many"})
    assert done.returncode == 1
    checks = json.loads(done.stdout)["checks"]
    assert {(each["check"], each["level"]) for each in checks} == {("settings", "fault")}
    assert ("RELAY_BINDD" in checks[0]["text"], "RELAY_WORKERS" in checks[1]["text"]) == (True, True)


@pytest.mark.slow
def test_import_error_is_a_finding_and_other_checks_run(offline: Shell, tmp_path: Path) -> None:
    """On Debian 12's Python, the broker client needs a library that later versions do not."""
    write_broken_library("redis", tmp_path)
    done = offline.spawn(
        "doctor", environment={"PYTHONPATH": str(tmp_path), "RELAY_BROKER_URL": f"redis://{LOOPBACK}:{free_port()}"}
    )
    assert (done.returncode, done.stderr) == (1, b"")
    found = {each["check"]: (each["level"], each["text"]) for each in json.loads(done.stdout)["checks"]}
    level, text = found["broker"]
    assert (level, "No module named 'missing_part'" in text) == ("fault", True)
    assert {"gateway", "database", "disk"} <= set(found)
