"""Force every portable fallback, by hiding from Python what macOS lacks and rejecting what macOS rejects.

Python imports this at startup if the directory is on `PYTHONPATH`. Other programs, such as `ps`, are not affected.
"""

import errno
import os
import resource
import select
import selectors
import socket
import sys

MAX_FILES_PER_PROCESS = 10_240
_LINUX_ONLY = {
    os: ("memfd_create", "sched_", "pidfd_", "eventfd", "pipe2", "fdatasync", "posix_fa", "getrandom", "O_PATH"),
    select: ("epoll", "EPOLL", "POLLRDHUP"),
    socket: ("TCP_INFO", "TCP_USER_TIMEOUT", "TCP_KEEPIDLE", "TCP_CORK", "TCP_QUICKACK", "SO_PEERCRED", "SOCK_CLOEXEC"),
    resource: ("prlimit",),
}
_setrlimit = resource.setrlimit


def _hide_kernel_files(event, args):
    if event in ("open", "os.listdir", "os.scandir") and f"{args[0]}/".startswith(("/proc/", "/sys/", "/dev/shm/")):  # noqa: S108 - hides the directory
        raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), args[0])


def _setrlimit_like_macos(kind, limits):
    if kind in (resource.RLIMIT_DATA, resource.RLIMIT_AS) or (
        kind == resource.RLIMIT_NOFILE and limits[0] > MAX_FILES_PER_PROCESS
    ):
        raise ValueError("current limit exceeds maximum limit")
    _setrlimit(kind, limits)


for module, prefixes in _LINUX_ONLY.items():
    for name in [name for name in vars(module) if name.startswith(prefixes)]:
        delattr(module, name)
selectors.DefaultSelector = selectors.PollSelector
resource.setrlimit = _setrlimit_like_macos
sys.addaudithook(_hide_kernel_files)
