"""Tests for the output and exit code of `relay admin verify`."""

import asyncio
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import asyncpg
import httpx
import pytest

from relay.embedded import running_dsn
from tests.cli.conftest import Shell, only_line, run_on_terminal
from tests.support.installation import NO_CA_CONTEXT, START_SECONDS, Service, eventually

ORPHAN = "0197c0de-0000-7000-8000-000000000000"
REQUIRED_FIELDS = {"ok", "events", "partitions", "gapless", "hash_mismatches", "unaccounted"}


@pytest.fixture
def data(relay: Service) -> str:
    """Return the running Relay's data directory."""
    return str(relay.started["data_dir"])


@contextmanager
def orphan(data: str) -> Iterator[None]:
    """Insert a receipt without an event for the duration of the block."""

    async def run(sql: str, *arguments: str) -> None:
        dsn = running_dsn(Path(data))
        assert dsn is not None
        connection = await asyncpg.connect(dsn)
        await connection.execute(sql, *arguments)
        await connection.close()

    asyncio.run(
        run(
            "insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)"
            " values ($1, 'acct_default', '2025-06-30', 'x', 'x', 1, 1)",
            ORPHAN,
        )
    )
    try:
        yield
    finally:
        asyncio.run(run("delete from receipts where id = $1", ORPHAN))


def test_canceled_delivery_is_counted_apart(shell: Shell, data: str) -> None:
    shell.run_json("endpoints", "create", "--pull", "--name", "canceling", "--event-type", "verified.never")
    (delivery,) = shell.run_json("send", "verified.never", stdin=b"{}")["deliveries"]
    before = shell.run_json("admin", "verify", "--data", data)["canceled"]
    shell.run_json("deliveries", "cancel", delivery["id"])
    found = shell.run_json("admin", "verify", "--data", data)
    assert (found["ok"], found["canceled"]) == (True, before + 1)
    assert found["matched"] == found["delivered"] + found["waiting"] + found["dead"]
    shown = shell.run("admin", "verify", "--data", data, "--text").stdout.decode()
    assert f"{found['delivered'] - found['canceled']} delivered + {found['canceled']} canceled" in shown


def test_consistent_database_passes_with_counts(shell: Shell, data: str) -> None:
    shell.run_json("send", "verified.now", stdin=b"{}")
    found = shell.run_json("admin", "verify", "--data", data)
    assert set(found) >= REQUIRED_FIELDS
    assert (found["ok"], found["gapless"], found["hash_mismatches"], found["unaccounted"]) == (True, True, 0, 0)
    assert found["faults"] == []
    # Other tests share this server. Their tenants write to other partitions, and some are deleted.
    partitions = {partition["partition"]: partition for partition in found["partitions"]}
    assert (partitions[6]["first"], partitions[6]["gaps"]) == (1, 0)
    stored = [partition for partition in partitions.values() if partition["last"]]
    assert partitions[6]["last"] - partitions[6]["pruned"] <= found["events"] <= sum(span["last"] for span in stored)
    assert found["matched"] == found["delivered"] + found["waiting"] + found["dead"]


def test_data_directory_can_come_from_environment(shell: Shell, data: str) -> None:
    shell.environment["RELAY_DATA_DIR"] = data
    assert shell.run_json("admin", "verify")["ok"] is True


def test_terminal_shows_summary(shell: Shell, data: str) -> None:
    shell.run_json("send", "verified.now", stdin=b"{}")
    shown = run_on_terminal(shell, "admin", "verify", "--data", data)
    assert "relay: " not in shown
    assert re.search(r"p06:1-[0-9]+", shown)
    assert re.search(r"unaccounted +0", shown)


def test_inconsistency_exits_1_and_is_named(shell: Shell, data: str) -> None:
    with orphan(data):
        done = shell.run("admin", "verify", "--data", data)
        shown = run_on_terminal(shell, "admin", "verify", "--data", data)
    found = json.loads(done.stdout)
    assert (done.returncode, found["ok"], found["unaccounted"]) == (1, False, 1)
    receipt = "rcp_" + ORPHAN.replace("-", "")
    assert found["faults"] == [{"fault": "receipt_without_event", "count": 1, "first": [receipt]}]
    assert "receipt_without_event" in only_line(done.stderr)
    assert only_line(done.stderr) in shown
    assert receipt in shown


def test_last_result_is_exported_as_gauge(shell: Shell, relay: Service, data: str) -> None:
    def gauge() -> float:
        text = httpx.get(relay.started["metrics"][1], trust_env=False, verify=NO_CA_CONTEXT).text
        return float(re.search(r"^relay_unaccounted_deliveries(?:\{[^}]*\})? (\S+)$", text, re.MULTILINE)[1])  # type: ignore[index] # the gauge is always exported

    async def wait_for_gauge(number: float) -> None:
        async def check() -> bool:
            return gauge() == number

        await eventually(check, START_SECONDS, f"the gauge is {number}")

    with orphan(data):
        assert shell.run("admin", "verify", "--data", data).returncode == 1
        asyncio.run(wait_for_gauge(1.0))
    assert shell.run_json("admin", "verify", "--data", data)["ok"] is True
    asyncio.run(wait_for_gauge(0.0))


def test_missing_database_gives_one_line_error(offline: Shell, tmp_path: Path) -> None:
    done = offline.run("admin", "verify", "--data", str(tmp_path))
    assert (done.returncode, done.stdout) == (1, b"")
    assert str(tmp_path) in only_line(done.stderr)


def test_unreachable_database_gives_one_line_error(offline: Shell) -> None:
    offline.environment |= {
        "DATABASE_URL": "postgresql://relay:x@127.0.0.1:1/relay",
        "RELAY_SECRET_KEYS": "kfZbZCwrqZg0cxyVZxVGmOn9KdVsz8jzbz8BPzrWmv8=",
    }
    done = offline.run("admin", "verify")
    assert (done.returncode, done.stdout) == (1, b"")
    assert "DATABASE_URL" in only_line(done.stderr)
