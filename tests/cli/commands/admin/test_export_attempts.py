"""Tests for `relay admin export-attempts`."""

import asyncio
import csv
import json

import pytest

from tests.cli.conftest import Shell
from tests.support.doc_blocks import block
from tests.support.servers.receiver import Receiver
from tests.web.downloads import failing_download
from tests.web.server.serving import served


@pytest.mark.slow
def test_exports_to_a_file_and_to_stdout(shell, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Receiver() as receiver:
        shell.run_json("endpoints", "create", receiver.url("/ok"), "--name", "exported", "--type", "exported")
        receipt = shell.run_json("send", "exported")["receipt_id"]
        shell.run("events", "show", receipt, "--watch")
    page = "docs/guides/troubleshooting-deliveries.md"
    documented = block(page, "relay admin export-attempts").text.replace("ledger", "exported")
    assert shell.run(*documented.split()[1:]).returncode == 0
    file = tmp_path / "attempts.csv"
    assert [row["receipt_id"] for row in csv.DictReader(file.read_text().splitlines())] == [receipt]
    assert (
        json.loads(shell.run("admin", "export-attempts", "--endpoint", "exported", "--format", "jsonl").stdout)[
            "receipt_id"
        ]
        == receipt
    )
    assert b"not_found" in shell.run("admin", "export-attempts", "--endpoint", "unknown").stderr


async def test_failure_midway_keeps_the_previous_file(tmp_path):
    file = tmp_path / "attempts.csv"
    file.write_text("previous")
    async with served(failing_download) as server:
        done = await asyncio.to_thread(
            Shell(RELAY_URL=server.url).spawn, "admin", "export-attempts", "--output", str(file)
        )
    assert done.returncode == 1
    assert b"incomplete" in done.stderr
    assert {each: each.read_text() for each in tmp_path.iterdir()} == {file: "previous"}


def test_dash_is_stdout(shell, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    done = shell.run("admin", "export-attempts", "--output", "-")
    assert done.returncode == 0
    assert "receipt_id" in next(csv.reader(done.stdout.decode().splitlines()))
    assert list(tmp_path.iterdir()) == []
