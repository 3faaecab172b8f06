"""Inspect processes on any system. A process that has exited or belongs to another user gives an empty result."""

import psutil


def _read(pid, getter, default):
    try:
        return getter(psutil.Process(pid))
    except psutil.Error:
        return default


def children(pid, *, recursive=False):
    return _read(pid, lambda process: [child.pid for child in process.children(recursive)], [])


def command_line(pid):
    return _read(pid, psutil.Process.cmdline, [])


def environment_of(pid):
    return _read(pid, psutil.Process.environ, {})


def directory_of(pid):
    return _read(pid, psutil.Process.cwd, "")


def is_stopped(pid):
    return _read(pid, psutil.Process.status, None) in (psutil.STATUS_STOPPED, psutil.STATUS_TRACING_STOP)


def has_open_files(pid):
    """Return whether a process still exists, and is more than a zombie without other threads."""
    return _read(pid, lambda process: process.status() != psutil.STATUS_ZOMBIE or process.num_threads() > 1, False)
