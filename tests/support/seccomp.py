"""Run a command under a systemd unit's system call filter, applied with libseccomp as systemd applies it."""

import ctypes.util
import functools
import subprocess
import sys

import pytest

from tests.support.systemd_units import unit

_EXEC_FILTERED = """
import ctypes, os, sys
KILL_PROCESS, ALLOW = 0x80000000, 0x7FFF0000
seccomp = ctypes.CDLL("libseccomp.so.2")
seccomp.seccomp_init.restype = ctypes.c_void_p
context = ctypes.c_void_p(seccomp.seccomp_init(KILL_PROCESS))
for name in sys.argv[1].split():
    if (number := seccomp.seccomp_syscall_resolve_name(name.encode())) >= 0:
        assert seccomp.seccomp_rule_add(context, ALLOW, number, 0) == 0, name
assert seccomp.seccomp_load(context) == 0
os.execv(sys.argv[2], sys.argv[2:])
"""


def filtered(name):
    """Return a command prefix under which a system call that the unit denies kills the process."""
    if ctypes.util.find_library("seccomp") is None:
        pytest.skip("missing tool: libseccomp")
    allowed = set(_expand("@default"))
    for line in unit(name)["SystemCallFilter"]:  # The first line is an allow list, and later lines amend it.
        calls = {call for word in line.removeprefix("~").split() for call in _expand(word)}
        allowed = allowed - calls if line.startswith("~") else allowed | calls
    return sys.executable, "-c", _EXEC_FILTERED, " ".join(sorted(allowed))


@functools.cache
def _expand(word):
    if not word.startswith("@"):
        return (word,)
    listing = subprocess.check_output(["systemd-analyze", "syscall-filter", word], text=True, timeout=30)
    members = [line.strip() for line in listing.splitlines()[1:]]
    return tuple(call for member in members if member and not member.startswith("#") for call in _expand(member))
