"""Count a process's Python calls. Python imports this at startup if the directory is on `PYTHONPATH`.

Each process keeps its count in a memory-mapped file in `BENCH_CALLS_DIR`, which the benchmark can read at any time.
Resuming a coroutine or a generator counts as a call. Calling a C function does not.
"""

import mmap
import os
import sys
import threading
from pathlib import Path


def start_counting() -> None:
    with Path(os.environ["BENCH_CALLS_DIR"], str(os.getpid())).open("a+b") as file:
        file.truncate(8)
        calls = memoryview(mmap.mmap(file.fileno(), 8)).cast("Q")

    def count(_frame: object, _event: str, _argument: object) -> None:
        calls[0] += 1

    threading.settrace(count)
    sys.settrace(count)


start_counting()
# Pause across a fork, or the child would overwrite its parent's count until it has a file of its own.
os.register_at_fork(before=lambda: sys.settrace(None), after_in_parent=start_counting, after_in_child=start_counting)
