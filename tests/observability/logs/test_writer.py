"""Tests for the non-blocking log writer."""

import os
import re
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from relay.observability.logs.writer import ATOMIC_WRITE_BYTES, MAX_BUFFER_BYTES, RESERVED_BYTES, LineWriter

TIMEOUT_SECONDS = 20.0


def gap(count: int) -> bytes:
    return b"missing %d\n" % count


class Pipe:
    """A pipe with a `LineWriter` on its write end."""

    def __init__(self) -> None:
        self.read_fd, self.write_fd = os.pipe()
        self.writer = LineWriter(self.write_fd, gap)
        self.ended = False

    def read_all(self) -> bytes:
        """Close the writer and return everything left in the pipe."""
        if self.ended:
            return b""
        self.ended = True
        parts: list[bytes] = []
        reading = threading.Thread(target=self._read, args=(parts,))
        reading.start()
        self.writer.close(TIMEOUT_SECONDS)
        os.close(self.write_fd)
        reading.join(TIMEOUT_SECONDS)
        os.close(self.read_fd)
        return b"".join(parts)

    def close_reader(self) -> None:
        """Close the read end but keep its descriptor number in use."""
        devnull = os.open(os.devnull, os.O_RDONLY)
        os.dup2(devnull, self.read_fd)
        os.close(devnull)

    def discard(self, count: int) -> None:
        """Read and discard `count` bytes."""
        while count > 0:
            count -= len(os.read(self.read_fd, count))

    def _read(self, parts: list[bytes]) -> None:
        while part := os.read(self.read_fd, 1 << 20):
            parts.append(part)


@pytest.fixture
def pipe() -> Iterator[Pipe]:
    created = Pipe()
    yield created
    # The writer thread must exit before its descriptor numbers are reused.
    created.read_all()


def test_lines_are_written_in_order(pipe: Pipe) -> None:
    for number in range(1000):
        pipe.writer.write(b"%d\n" % number)
    assert pipe.read_all().split() == [b"%d" % number for number in range(1000)]


def test_write_does_not_block_on_full_pipe(pipe: Pipe) -> None:
    line = b"x" * 999 + b"\n"
    for _ in range(20_000):
        pipe.writer.write(line)
    assert not pipe.writer.flush(0.0)


def test_buffer_is_bounded_and_drops_are_reported(pipe: Pipe) -> None:
    line = b"x" * 999 + b"\n"
    for _ in range(20_000):
        pipe.writer.write(line)
    dropped = pipe.writer.dropped
    output = pipe.read_all()
    assert output.count(line) + dropped == 20_000
    assert MAX_BUFFER_BYTES - len(line) <= output.count(line) * len(line) <= MAX_BUFFER_BYTES + 2 * 65_536
    assert sum(map(int, re.findall(rb"missing (\d+)\n", output))) == dropped


def test_gap_is_reported_before_later_lines(pipe: Pipe) -> None:
    big = b"y" * (MAX_BUFFER_BYTES // 4) + b"\n"
    for _ in range(10):
        pipe.writer.write(big)
    dropped = pipe.writer.dropped
    reading = threading.Thread(target=pipe.discard, args=(len(big),))
    reading.start()
    reading.join(TIMEOUT_SECONDS)
    pipe.writer.write(b"afterwards\n")
    output = pipe.read_all()
    assert sum(map(int, re.findall(rb"missing (\d+)\n", output))) == dropped
    assert output.endswith(b"\nafterwards\n")


def test_important_lines_use_reserved_space(pipe: Pipe) -> None:
    for _ in range(5000):
        pipe.writer.write(b"x" * 999 + b"\n")
    pipe.writer.write(b"trouble\n", important=True)
    assert b"\ntrouble\n" in pipe.read_all()


def test_important_lines_are_also_bounded(pipe: Pipe) -> None:
    for _ in range(20_000):
        pipe.writer.write(b"x" * 999 + b"\n", important=True)
    assert len(pipe.read_all()) <= MAX_BUFFER_BYTES + RESERVED_BYTES + 2 * 65_536


def test_broken_pipe_only_drops_lines(pipe: Pipe) -> None:
    pipe.close_reader()
    pipe.writer.write(b"one\ntwo\n", 2)
    assert pipe.writer.flush(TIMEOUT_SECONDS)
    pipe.writer.write(b"three\n")
    assert pipe.writer.flush(TIMEOUT_SECONDS)
    # The third may be the notice about the first two.
    assert pipe.writer.dropped >= 3


def test_full_disk_drops_lines_and_reports_them_later(monkeypatch: pytest.MonkeyPatch, pipe: Pipe) -> None:
    real, full = os.write, threading.Event()
    full.set()

    def write(descriptor: int, data: bytes) -> int:
        if full.is_set():
            raise OSError(28, "No space left on device")
        return real(descriptor, data)

    monkeypatch.setattr("relay.observability.logs.writer.os.write", write)
    pipe.writer.write(b"lost\n")
    assert pipe.writer.flush(TIMEOUT_SECONDS)
    full.clear()
    pipe.writer.write(b"kept\n")
    assert pipe.read_all() == b"missing 1\nkept\n"


def test_nonblocking_stream_loses_nothing(pipe: Pipe) -> None:
    os.set_blocking(pipe.write_fd, False)
    lines = [b"%06d" % number + b"z" * 500 + b"\n" for number in range(1000)]
    for line in lines:
        pipe.writer.write(line)
    assert pipe.read_all() == b"".join(lines)


def test_writes_fit_atomic_pipe_size(monkeypatch: pytest.MonkeyPatch, pipe: Pipe) -> None:
    real = os.write
    sizes: list[int] = []

    def write(descriptor: int, data: bytes) -> int:
        sizes.append(len(data))
        assert data.endswith(b"\n")
        return real(descriptor, data)

    monkeypatch.setattr("relay.observability.logs.writer.os.write", write)
    pipe.writer.write(b"".join(b"%04d" % number + b"w" * 400 + b"\n" for number in range(100)), 100)
    pipe.read_all()
    assert max(sizes) <= ATOMIC_WRITE_BYTES
    assert len(sizes) < 20


def test_oversized_line_is_written_whole(pipe: Pipe) -> None:
    lines = b"short\n" + b"l" * 50_000 + b"\nshort\n"
    pipe.writer.write(lines, 3)
    assert pipe.read_all() == lines


def test_close_times_out(pipe: Pipe) -> None:
    pipe.writer.write(b"x" * 1_000_000 + b"\n")
    pipe.writer.close(0.2)
    assert not pipe.writer.flush(0.0)  # The line is still waiting, so `close` did not wait for it.


def test_lines_after_close_count_as_dropped(pipe: Pipe) -> None:
    pipe.writer.write(b"one\n")
    assert pipe.read_all() == b"one\n"
    pipe.writer.write(b"two\n")
    assert pipe.writer.dropped == 1


def test_writes_to_regular_file(tmp_path: Path) -> None:
    with (tmp_path / "log").open("wb") as file:
        writer = LineWriter(file.fileno(), gap)
        writer.write(b"one\n")
        writer.close(TIMEOUT_SECONDS)
    assert (tmp_path / "log").read_bytes() == b"one\n"
