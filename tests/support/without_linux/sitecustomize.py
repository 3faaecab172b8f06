"""Force every portable fallback, by hiding from Python what macOS lacks and rejecting what macOS rejects.

Python imports this at startup if the directory is on `PYTHONPATH`. Other programs are not affected. Neither is psutil,
which has its own implementation for macOS.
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
_KERNEL_DIRECTORIES = ("/proc/", "/sys/", "/dev/shm/")  # noqa: S108 - hides the directory
_setrlimit, _access = resource.setrlimit, os.access


def _is_hidden(path):
    if not f"{path}/".startswith(_KERNEL_DIRECTORIES):
        return False
    caller = sys._getframe(2)
    return caller.f_globals.get("__package__") != "psutil"


def _hide_kernel_features(event, args):
    if event == "ctypes.dlsym" and args[1] == "prctl":
        raise AttributeError(args[1])
    if event in ("open", "os.listdir", "os.scandir") and _is_hidden(args[0]):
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
del socket.SOCK_SEQPACKET  # macOS has the name, but no such Unix sockets.
if hasattr(os, "process_cpu_count"):  # Linux's version calls `sched_getaffinity`.
    os.process_cpu_count = os.cpu_count
os.access = lambda path, *args, **options: not _is_hidden(path) and _access(path, *args, **options)
selectors.DefaultSelector = selectors.PollSelector
resource.setrlimit = _setrlimit_like_macos
sys.addaudithook(_hide_kernel_features)
