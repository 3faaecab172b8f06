"""Tests for the output and exit code of `relay doctor`."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

import pytest

from relay.admin.doctor.findings import CHECK_SECONDS
from tests.cli.conftest import Shell, broken, on_a_terminal
from tests.support.installation import LOOPBACK, Service, free_port
from tests.support.messages import numbers


@pytest.fixture
def beside(relay: Service, shell: Shell) -> Shell:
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
def lonely(lonely: Shell, tmp_path: Path) -> Shell:
    """Provide a shell that checks only this test's directory and ports, never the default ones."""
    binds = ("RELAY_BIND", "RELAY_METRICS_BIND", "RELAY_TESTKIT_BIND")
    lonely.environment |= {"RELAY_DATA_DIR": str(tmp_path), **{name: f"{LOOPBACK}:{free_port()}" for name in binds}}
    return lonely


def by_check(document: Any) -> dict[str, str]:
    return {each["check"]: each["level"] for each in document["checks"]}


def test_nothing_is_wrong_with_a_relay_that_runs(relay: Service, beside: Shell) -> None:
    beside.document("endpoints", "add", f"{relay.started['receiver']}/ok", "--name", "healthy", "--type", "healthy.*")
    done = beside.run("doctor", "--endpoint", "healthy")
    document = json.loads(done.stdout)
    levels = by_check(document)
    assert (document["ok"], done.returncode) == ((False, 1) if levels["disk"] == "fault" else (True, 0))
    assert {"gateway", "database", "dispatcher", "keys", "schema", "disk", "endpoint healthy"} <= set(levels)
    # Free disk space depends on the machine.
    assert {level for check, level in levels.items() if check != "disk"} == {"ok"}


def test_a_shell_without_the_settings_of_the_relay_that_runs_is_told_so_once(relay: Service, beside: Shell) -> None:
    del beside.environment["RELAY_ALLOW_PRIVATE_ENDPOINTS"]
    beside.document(
        "endpoints", "add", f"{relay.started['receiver']}/status/410", "--name", "departed", "--type", "departed.now"
    )
    receipt = beside.document("send", "departed.now")["receipt_id"]
    beside.run("receipt", receipt, "--watch")
    beside.document("endpoints", "add", f"{relay.started['receiver']}/ok", "--name", "local", "--type", "local.*")
    checks = json.loads(beside.run("doctor").stdout)["checks"]
    told = {each["check"]: (each["level"], each["text"]) for each in checks}
    assert told["egress"][0] == "warning"
    assert "endpoint local" not in told
    level, text = told["endpoint departed"]
    assert (level, "relay endpoints resume departed" in text) == ("warning", True)
    level, text = told["dead letters"]
    assert (level, "relay dlq list" in text) == ("warning", True)


def test_a_fault_is_1_and_a_person_sees_a_line_for_each_check(lonely: Shell, tmp_path: Path) -> None:
    done = lonely.run("doctor")
    assert (done.returncode, done.stderr) == (1, b"")
    document = json.loads(done.stdout)
    assert document["ok"] is False
    lines = on_a_terminal(lonely, "doctor").splitlines()
    assert [line.split()[0] for line in lines] == [each["level"] for each in document["checks"]]
    assert [line for line in lines if "`relay up`" in line]
    assert list(tmp_path.iterdir()) == []


def test_a_check_that_hangs_for_ever_is_told_and_not_waited_for(lonely: Shell, tmp_path: Path) -> None:
    never_written = tmp_path / "certificate.pem"
    os.mkfifo(never_written)
    lonely.environment |= {
        "RELAY_TLS_CERT": str(never_written),
        "RELAY_TLS_KEY": str(never_written),
    }
    done = lonely.spawn("doctor")
    assert (done.returncode, done.stderr) == (1, b"")
    texts = {each["check"]: each["text"] for each in json.loads(done.stdout)["checks"]}
    assert by_check(json.loads(done.stdout))["certificate"] == "fault"
    assert numbers(texts["certificate"]) == [CHECK_SECONDS]


def test_faults_of_the_settings_are_found_too(lonely: Shell) -> None:
    done = lonely.run("doctor", environment={"RELAY_BINDD": "x", "RELAY_WORKERS": "many"})
    assert done.returncode == 1
    checks = json.loads(done.stdout)["checks"]
    assert {(each["check"], each["level"]) for each in checks} == {("settings", "fault")}
    assert ("RELAY_BINDD" in checks[0]["text"], "RELAY_WORKERS" in checks[1]["text"]) == (True, True)


def test_a_library_that_cannot_be_imported_is_a_finding_beside_the_others(lonely: Shell, tmp_path: Path) -> None:
    """On Debian 12's Python, the broker client needs a library that later versions do not."""
    broken("redis", tmp_path)
    done = lonely.spawn(
        "doctor", environment={"PYTHONPATH": str(tmp_path), "RELAY_BROKER_URL": f"redis://{LOOPBACK}:{free_port()}"}
    )
    assert (done.returncode, done.stderr) == (1, b"")
    found = {each["check"]: (each["level"], each["text"]) for each in json.loads(done.stdout)["checks"]}
    level, text = found["broker"]
    assert (level, "No module named 'missing_part'" in text) == ("fault", True)
    assert {"gateway", "database", "disk"} <= set(found)
