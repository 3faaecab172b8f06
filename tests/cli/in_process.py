"""Run the `relay` command in the test process, which is about 30 times cheaper than starting Python.

The command gets its own environment and standard streams. Services such as `relay up` also configure logging and signal
handlers, so they need a subprocess once their settings are valid.
"""

import os
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from unittest.mock import patch

from relay.cli.main import main


def run_in_process(args, environment, stdin, stdout, stderr, end_input=None):
    """Run a command on these three file descriptors and return its exit code.

    If the test times out, `end_input` must release a command that waits for input. Nothing else can stop its thread.
    """
    encoding = environment.get("PYTHONIOENCODING", "utf-8")
    with ExitStack() as stack:
        stack.enter_context(patch.dict(os.environ, environment, clear=True))
        stack.enter_context(_as_descriptor_0(stdin))
        for name, descriptor, mode in (("stdin", stdin, "r"), ("stdout", stdout, "w"), ("stderr", stderr, "w")):
            stream = stack.enter_context(os.fdopen(os.dup(descriptor), mode, encoding=encoding))
            stack.enter_context(patch.object(sys, name, stream))
        # Some commands start an event loop, and this thread may already be running one.
        command = stack.enter_context(ThreadPoolExecutor(1)).submit(main, args)
        try:
            return command.result()
        finally:
            if end_input and not command.done():
                end_input()


@contextmanager
def _as_descriptor_0(descriptor):
    """Redirect descriptor 0, because commands read payloads from it and not from `sys.stdin`."""
    saved = os.dup(0)
    os.dup2(descriptor, 0)
    try:
        yield
    finally:
        os.dup2(saved, 0)
        os.close(saved)
