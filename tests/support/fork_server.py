"""A program that imports Relay once, and then forks a `relay` command for each request from `forking.py`.

Its stdin is a socket. A request carries the command's arguments, environment and directory, and three descriptors: the
command's stdout and stderr, and a socket that receives its process id and later its exit status. The server forks
a monitor, which forks the command and waits for it.
"""

import atexit
import ctypes
import gc
import json
import logging
import os
import pkgutil
import signal
import socket
import sys
import tempfile
from contextlib import suppress
from importlib import import_module
from pathlib import Path

import relay
from relay.cli.main import main
from relay.portability.imports import block_import
from relay.portability.processes import set_command_line

PRELOADED_PACKAGES = ("app", "cli", "gateway", "extras.console", "extras.portal", "extras.svix.api")


def preload():
    gc.disable()
    block_import("pydantic.v1")  # A gateway does this before it loads FastAPI.
    for package in PRELOADED_PACKAGES:
        for module in pkgutil.walk_packages(import_module(f"relay.{package}").__path__, f"relay.{package}."):
            import_module(module.name)
    import_module("httpcore")  # httpx imports it for the first client, which costs more than most commands.
    relay.gateway.api.lazy_route.built_routes(
        route for router in relay.app.wiring.routers.ROUTERS for route in router.routes
    )
    build_response_models()
    read_sql()
    gc.freeze()
    gc.enable()


def build_response_models():
    """Build the models that a gateway would build on first use."""
    models = [relay.services.response_model.ResponseModel]
    while models:
        model = models.pop()
        model.model_rebuild()
        models += model.__subclasses__()


def read_sql():
    """Fill the caches of the statements, the functions and the names that migrations create."""
    import_module("relay.store.db.statements").load()
    import_module("relay.store.db.migrate.names").is_relay_object("table", "journal")


def serve():
    """Handle requests, and exit when stdin closes. Only the forked commands return from this function."""
    max_request_bytes = len(os.environ["PADDING"])
    signal.signal(signal.SIGCHLD, reap_monitors)
    with socket.socket(fileno=os.dup(0)) as requests:
        while True:
            request, descriptors, _, _ = socket.recv_fds(requests, max_request_bytes, 3)
            if not request:
                os._exit(0)
            if os.fork() == 0:
                break
            for descriptor in descriptors:
                os.close(descriptor)

    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    stdout, stderr, report = descriptors
    if command := os.fork():
        try:
            os.close(stdout)
            os.close(stderr)
            os.write(report, b"%d" % os.waitstatus_to_exitcode(os.waitpid(command, 0)[1]))
        finally:
            os._exit(0)
    become_command(stdout, stderr, **json.loads(request))
    os.write(report, b"pid %d" % os.getpid())
    os.close(report)


def reap_monitors(*_):
    """Wait for the monitors that have exited. Ignoring SIGCHLD instead would hide their CPU time."""
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass


def become_command(stdout, stderr, args, environment, directory):
    """Give this process the state that a newly started program would have."""
    os.setsid()
    os.chdir(directory)
    for target, descriptor in enumerate((os.open(os.devnull, os.O_RDONLY), stdout, stderr)):
        os.dup2(descriptor, target)
        os.close(descriptor)
    # The old streams remember whether their files were seekable.
    sys.stdout = sys.__stdout__ = os.fdopen(1, "w", closefd=False)
    sys.stderr = sys.__stderr__ = os.fdopen(2, "w", buffering=1, errors="backslashreplace", closefd=False)
    sys.argv = args
    set_command_line([sys.executable, *args])
    set_environment(environment)
    tempfile.tempdir = None


def set_environment(environment):
    """Replace the environment, including the copy in /proc by which cleanup finds a test's processes."""
    os.environ.clear()
    os.environ.update(environment)
    fields = Path("/proc/self/stat").read_bytes().rpartition(b")")[2].split()
    start, end = map(int, fields[47:49])  # env_start and env_end
    block = b"\0".join(name + b"=" + value for name, value in os.environb.items())
    ctypes.memmove(start, block.ljust(end - start, b"\0"), end - start)


def exit_without_teardown(status):
    """Exit after the command's threads have ended. Freeing every preloaded module costs more than most commands."""
    logging.shutdown()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(status)


if __name__ == "__main__":
    preload()
    serve()
    status = 1
    atexit.register(lambda: exit_without_teardown(status))  # The command's own handlers run before this one.
    status = main()
    sys.exit(status)  # This sets the status if the handler cannot flush a stream.
