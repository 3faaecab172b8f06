"""Tests for the benchmarks' TLS sink and for trusting its certificate authority."""

from __future__ import annotations

import asyncio
import os
import ssl
import subprocess
import sys
from pathlib import Path

import pytest

from benchmarks.flat import trusting
from relay.tools.loadtest.processes import child_process
from relay.tools.loadtest.sink import RESPONSE
from tests.support.certificates import ServerCertificate, issue


@pytest.fixture
def issued(tmp_path: Path) -> ServerCertificate:
    return issue(tmp_path, "127.0.0.1")


async def test_tls_sink_serves_keep_alive_connection(issued: ServerCertificate) -> None:
    context = ssl.create_default_context(cafile=str(issued.ca_file))
    with child_process("benchmarks.tls_sink", str(issued.certificate), str(issued.key)) as sink:
        port = sink.read_json()["port"]
        reader, writer = await asyncio.open_connection("127.0.0.1", port, ssl=context)
        for _ in range(2):
            writer.write(b"POST /sink HTTP/1.1\r\nHost: sink\r\nContent-Length: 2\r\n\r\n{}")
            assert await reader.readexactly(len(RESPONSE)) == RESPONSE
        writer.close()
        counts = sink.request_counts()
    assert (counts["requests"], counts["connections"]) == (2, 1)


def test_benchmark_process_trusts_only_the_benchmark_ca(issued: ServerCertificate) -> None:
    program = "from relay.net import ca_bundle; print(ca_bundle.find(None))"
    with trusting(issued.ca_file):
        result = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True, timeout=30)
    assert result.stdout.strip() == str(issued.ca_file)
    assert "TRUSTED_AUTHORITY" not in os.environ
