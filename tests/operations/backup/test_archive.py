"""A backup that cannot be read in place is rejected with the command that prepares it."""

import gzip
import os
import re
import shlex
import subprocess
from pathlib import Path

import pytest

from relay.operations.backup.archive import Archive
from relay.process.errors import CannotRun

DUMP = b"PGDMP and the rest"


@pytest.mark.parametrize("name", ["-", "pipe", "my backup.gz", "relay.dump"])
async def test_suggested_command_writes_the_plain_backup(tmp_path, monkeypatch, name):
    monkeypatch.chdir(tmp_path)
    os.mkfifo("pipe")
    for each in ("my backup.gz", "relay.dump"):
        (tmp_path / each).write_bytes(gzip.compress(DUMP))
    with pytest.raises(CannotRun) as error:
        await Archive(Path(name)).select()
    assert run(re.findall("`(.*?)`", str(error.value))[0]) == DUMP
    assert gzip.decompress((tmp_path / "relay.dump").read_bytes()) == DUMP


def run(command):
    """Run a command that ends with the name of its output, and return that file."""
    subprocess.run(["/bin/sh", "-c", command], input=DUMP, check=True, timeout=60)
    return Path(shlex.split(command)[-1]).read_bytes()
