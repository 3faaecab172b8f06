"""Move the test run into its own network namespace, which has only a loopback interface.

Every worker and subprocess inherits the namespace. No test can then reach a resolver or another host, and no other host
can reach a test server, even if Relay's egress policy is broken.

Some systems do not allow this, for example macOS and, by default, Docker. There, the tests marked `isolated`
are skipped. Give that marker to any test that names a host other than this machine or listens on a wildcard address.
"""

import ctypes
import fcntl
import os
import socket
import struct
from pathlib import Path

from relay.portability.processes import has_procfs

OWN_ADDRESS = "198.51.100.77"
"""A second address of the loopback interface, for `isolated` tests that need a local address outside 127.0.0.0/8."""

_MARKER = "PYTEST_NETWORK_NAMESPACE"
_NAMESPACE = Path("/proc/self/ns/net")

_CLONE_NEWUSER, _CLONE_NEWNET = 0x10000000, 0x40000000
_SIOCSIFFLAGS, _SIOCSIFADDR, _SIOCSIFNETMASK = 0x8914, 0x8916, 0x891C
_IFF_UP = 0x1
_CAPABILITY_VERSION_3 = 0x20080522

_libc = ctypes.CDLL(None, use_errno=True)


def isolate():
    """Enter a new network namespace if the system allows it. Call this before any thread starts."""
    if not has_procfs():
        return
    # Try in a child first: a process cannot leave a namespace in which it may not bring up loopback.
    child = os.fork()
    if child == 0:
        status = 1
        try:
            _enter_namespace()
            status = 0
        finally:
            os._exit(status)
    if os.waitpid(child, 0)[1] == 0:
        _enter_namespace()
        os.environ[_MARKER] = str(_NAMESPACE.readlink())


def ignore_proxies():
    """Forget this machine's proxies, to which HTTP clients would send even loopback requests."""
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    # Without any such variable, Python reads macOS's system settings. "*" would also disable a test's own proxy.
    os.environ["NO_PROXY"] = "unused.invalid"


def is_isolated():
    """Return whether this process is in a namespace that `isolate` made."""
    return has_procfs() and os.environ.get(_MARKER) == str(_NAMESPACE.readlink())


def _enter_namespace():
    uid, gid = os.geteuid(), os.getegid()
    if uid == 0:
        _check(_libc.unshare(_CLONE_NEWNET))
        _configure_loopback()
        return
    # An ordinary user needs a user namespace to own the network namespace. The user keeps its ids there.
    _check(_libc.unshare(_CLONE_NEWUSER | _CLONE_NEWNET))
    Path("/proc/self/setgroups").write_text("deny")
    Path("/proc/self/uid_map").write_text(f"{uid} {uid} 1")
    Path("/proc/self/gid_map").write_text(f"{gid} {gid} 1")
    _configure_loopback()
    # Drop the capabilities that came with the user namespace, so that file permissions apply as usual.
    _check(_libc.capset(struct.pack("Ii", _CAPABILITY_VERSION_3, 0), bytes(24)))


def _configure_loopback():
    with socket.socket(type=socket.SOCK_DGRAM) as control:
        fcntl.ioctl(control, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))
        for request, address in ((_SIOCSIFADDR, OWN_ADDRESS), (_SIOCSIFNETMASK, "255.255.255.255")):
            fcntl.ioctl(
                control, request, struct.pack("16sH2x4s16x", b"lo:1", socket.AF_INET, socket.inet_aton(address))
            )


def _check(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
