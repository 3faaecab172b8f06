"""A pytest plugin that reports the CPU time of each test file, including the servers and programs that it uses.

A shared server's start and its background work count toward the file that its worker is running at that time.
"""

import os
from collections import Counter

import pytest

from relay.portability.processes import read_process
from tests.support.processes import children

_PROPERTY = "cpu_seconds"


def tree_cpu_seconds(pid):
    """Return the CPU time of a process and all its descendants, including the ones that have exited."""
    tree = map(read_process, [pid, *children(pid, recursive=True)])
    return sum(process.cpu_seconds for process in tree if process)


class CpuReport:
    def __init__(self, length):
        self._length = length
        self._counted = 0.0
        self._by_file = Counter()

    def pytest_collection_finish(self):
        self._counted = tree_cpu_seconds(os.getpid())

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_teardown(self, item, nextitem):
        try:
            return (yield)
        finally:
            if nextitem is None or nextitem.path != item.path:
                before, self._counted = self._counted, tree_cpu_seconds(os.getpid())
                # A killed parent's children leave the tree, so the total can fall.
                item.user_properties.append((_PROPERTY, max(self._counted - before, 0.0)))

    def pytest_runtest_logreport(self, report):
        self._by_file[report.fspath] += dict(report.user_properties).get(_PROPERTY, 0.0)

    def pytest_terminal_summary(self, terminalreporter):
        terminalreporter.section(f"CPU time: {self._by_file.total():.0f} s in {len(self._by_file)} files")
        for path, seconds in self._by_file.most_common(self._length or None):
            terminalreporter.write_line(f"{seconds:7.1f} s  {path}")


def pytest_addoption(parser):
    parser.addoption("--cpu", type=int, metavar="N", help="list the N files that used the most CPU time (0 for all)")


def pytest_configure(config):
    if (length := config.getoption("cpu")) is not None:
        config.pluginmanager.register(CpuReport(length))
