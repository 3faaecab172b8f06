"""The main loop of a worker process that runs tenants' scripts or schemas.

It reads requests from stdin, responds on stdout, and exits when stdin closes. Python cannot interrupt native code, so a
kernel CPU timer kills the process when a request takes too long.
"""

import os
import resource
import signal
import sys
from collections.abc import Callable
from contextlib import suppress

import msgspec

LIMIT_SIGNAL = signal.SIGPROF
"""The signal that kills a worker that exceeds its time or memory limit."""

LENGTH_BYTES = 4


def frame(message: msgspec.Struct) -> bytes:
    """Encode a message as MessagePack, preceded by its length."""
    encoded = msgspec.msgpack.encode(message)
    return len(encoded).to_bytes(LENGTH_BYTES, "big") + encoded


def prepare_process() -> None:
    """Set up signals and priority. The only command-line argument is the process's nice value."""
    if niceness := int(sys.argv[1]):
        with suppress(PermissionError):  # A system call filter may deny it. Only fairness depends on the priority.
            os.nice(niceness)
    # Ctrl-C reaches the whole process group. Ignore it, because this process exits when its pipe closes.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(LIMIT_SIGNAL, signal.SIG_DFL)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def set_cpu_timer(seconds: float) -> float:
    """Kill this process after `seconds` of CPU time, or never if that is 0. Return the previous timer's remainder."""
    return signal.setitimer(signal.ITIMER_PROF, seconds)[0]


def serve(respond: Callable[[bytes], msgspec.Struct]) -> None:
    requests, responses = sys.stdin.buffer, sys.stdout.buffer
    while len(prefix := requests.read(LENGTH_BYTES)) == LENGTH_BYTES:
        request = requests.read(int.from_bytes(prefix, "big"))
        responses.write(frame(respond(request)))
        responses.flush()
