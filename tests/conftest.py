"""Rules that apply to every test. Fixtures live in `tests/support` and beside the tests that use them.

* The run has its own network namespace, so no test can reach another host (`tests/support/network.py`).
* A test whose external tool is missing is skipped. With `CI=true` it fails instead.
* A run that leaves a process or a temporary file behind fails (`tests/support/run.py`).
* Property tests draw the same examples on every machine. `--hypothesis-profile=explore` draws new ones.
"""

import gc
import inspect
import os
import shutil
import signal

import pytest
from hypothesis import settings

from relay.portability.processes import has_procfs
from relay.portability.resources import raise_open_file_limit, usable_cores
from relay.process.worker import GC_THRESHOLD
from tests.support import network
from tests.support.certificates import issue
from tests.support.forking import launcher
from tests.support.run import Run

# Make a failed assertion in these packages' helper modules show its values, as one in a test file does.
pytest.register_assert_rewrite(
    "tests.cli",
    "tests.dispatcher",
    "tests.extras",
    "tests.services",
    "tests.store",
    "tests.system",
    "tests.transports",
    "tests.web",
)

pytest_plugins = [
    "tests.support.advancing.library",
    "tests.support.cpu_report",
    "tests.support.skip_report",
    "tests.support.database",
    "tests.support.servers.cluster",
    "tests.support.servers.pgbouncer",
    "tests.support.servers.pubsub",
    "tests.support.servers.rabbitmq",
    "tests.support.servers.haproxy",
    "tests.support.servers.aws",
    "tests.support.servers.kafka",
    "tests.support.servers.kafka_cluster",
    "tests.support.servers.aws_compatible",
]

MISSING_TOOL = "missing tool"
CI = os.environ.get("CI") == "true"

# Tests spend part of their time waiting, but each worker collects every test and starts its own servers.
WORKERS_PER_CORE, MAX_WORKERS = 1.5, 12
OPEN_FILES = 8192  # macOS starts with 256.
SHARED_RELAYS = {"shared_relay", "shared_gateways", "production", "monitored_relay"}

settings.register_profile("repeatable", deadline=None, derandomize=True)
settings.register_profile("explore", deadline=None, derandomize=False, print_blob=True)
settings.load_profile("repeatable")

# `nohup` and background jobs ignore these signals, and services under test would inherit that. They do not inherit
# a handler.
for number in (signal.SIGHUP, signal.SIGINT):
    if signal.getsignal(number) is signal.SIG_IGN:
        signal.signal(number, lambda *_: None)

_run = pytest.StashKey[Run]()
_leftovers = pytest.StashKey[list[str]]()


@pytest.fixture(scope="session", autouse=True)
def small_bundle(tmp_path_factory):
    """Replace certifi's bundle with one certificate. httpx parses it for every client, which takes up to 0.1 s."""
    bundle = str(issue(tmp_path_factory.mktemp("bundle"), "localhost").ca_file)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("certifi.where", lambda: bundle)
        if network.is_isolated():  # httpx prefers these variables, and no host that needs them is reachable.
            patch.delenv("SSL_CERT_FILE", raising=False)
            patch.delenv("SSL_CERT_DIR", raising=False)
        yield bundle


@pytest.hookimpl(wrapper=True)
def pytest_collection():
    """Keep the garbage collector away from the imported modules and collected tests, which live for the whole run."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.set_threshold(GC_THRESHOLD)
        gc.enable()


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_pycollect_makeitem(collector, obj):
    """Do not generate the cases of a slow test that will be deselected."""
    collected = yield
    is_slow = inspect.isfunction(obj) and any(mark.name == "slow" for mark in getattr(obj, "pytestmark", ()))
    return None if is_slow and collector.config.getoption("markexpr") == "not slow" else collected


def pytest_collection_modifyitems(items):
    """Start the system tests first. They take the longest, and other workers would sit idle while they finish.

    In each directory of `tests`, the files that share a running Relay go last. It starts with its first test, and uses
    CPU time until the directory ends.
    """
    sharing_files = {item.path for item in items if not SHARED_RELAYS.isdisjoint(item.fixturenames)}

    def position(item):
        file = item.nodeid.partition("::")[0]
        directory = file.removeprefix("tests/").partition("/")[0]
        return directory != "system", directory, item.path in sharing_files

    items.sort(key=position)


def pytest_runtest_setup(item):
    launcher.may_fork = has_procfs() and item.get_closest_marker("real_start") is None
    for marker in item.iter_markers("requires_tool"):
        for name in marker.args:
            if shutil.which(name) is None:
                pytest.skip(f"{MISSING_TOOL}: {name}")
    if item.get_closest_marker("isolated") and not network.is_isolated():
        pytest.skip(f"{MISSING_TOOL}: a network namespace")


def _fail_in_ci_if_tool_is_missing(report):
    if CI and report.skipped and isinstance(report.longrepr, tuple):
        reason = report.longrepr[2].removeprefix("Skipped: ")
        if reason.startswith(MISSING_TOOL):
            report.outcome = "failed"
            report.longrepr = f"{reason} (not allowed with CI=true)"
    return report


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    return _fail_in_ci_if_tool_is_missing((yield))


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report():
    return _fail_in_ci_if_tool_is_missing((yield))


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers():
    return min(round(WORKERS_PER_CORE * usable_cores()), MAX_WORKERS)


@pytest.hookimpl(tryfirst=True)
def pytest_sessionstart(session):
    """Begin the run before any worker or temporary directory exists."""
    if hasattr(session.config, "workerinput"):
        # Linux may share CPU time by session (see "autogroup" in sched(7)), and every server under test has its own.
        # In one session, all workers together would get no more CPU than a single server. The price is that Ctrl-C
        # reaches only the main process, which stops the workers a few seconds later.
        os.setsid()
        return
    raise_open_file_limit(OPEN_FILES)
    network.ignore_proxies()
    # From a new namespace, that database or your own Docker engine's ports would be unreachable.
    if "RELAY_TEST_DATABASE_URL" not in os.environ and os.environ.get("RELAY_TEST_DOCKER") != "1":
        network.isolate()
    run = session.config.stash[_run] = Run.begin()
    run.watch(session.config._tmp_path_factory.getbasetemp())


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session, exitstatus):
    launcher.close()
    if run := session.config.stash.get(_run, None):
        session.config.stash[_leftovers] = run.end()
        if session.config.stash[_leftovers] and exitstatus == pytest.ExitCode.OK:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_terminal_summary(terminalreporter, config):
    if leftovers := config.stash.get(_leftovers, []):
        terminalreporter.section("left behind", red=True)
        for line in leftovers:
            terminalreporter.write_line(line)
