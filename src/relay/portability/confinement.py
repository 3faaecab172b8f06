"""Restrict this process to computing, and to the file descriptors that it already has.

The restriction is a seccomp filter: a small BPF program that the kernel runs before each system call.
"""

import ctypes
import errno
import os
import struct
import sys

_MACHINES = ("x86_64", "aarch64")

# Each pair has a value for each of `_MACHINES`: the kernel's ID of the architecture, or a system call's number.
_AUDIT_ARCH = (0xC000003E, 0xC00000B7)
_ALLOWED_CALLS = {
    "read": (0, 63),
    "write": (1, 64),
    "mmap": (9, 222),
    "munmap": (11, 215),
    "brk": (12, 214),
    "rt_sigreturn": (15, 139),
    "mremap": (25, 216),
    "madvise": (28, 233),
    "setitimer": (38, 103),
    "gettimeofday": (96, 169),
    "futex": (202, 98),
    "clock_gettime": (228, 113),
    "exit_group": (231, 94),
}

_PR_SET_SECCOMP, _PR_SET_NO_NEW_PRIVS, _SECCOMP_MODE_FILTER = 22, 38, 2
_LOAD, _JUMP_IF_EQUAL, _RETURN = 0x20, 0x15, 0x06  # BPF operations.
_CALL_OFFSET, _ARCH_OFFSET = 0, 4  # Offsets in `struct seccomp_data`, the filter's input.
_ALLOW, _DENY, _KILL = 0x7FFF0000, 0x00050000 | errno.EPERM, 0x80000000


class _FilterProgram(ctypes.Structure):
    _fields_ = (("length", ctypes.c_ushort), ("instructions", ctypes.c_char_p))


def confine() -> bool:
    """Install a permanent seccomp filter in a single-threaded process. Return False if this system cannot.

    Other system calls then fail with EPERM, so import every module first.
    """
    system = os.uname()
    # A 32-bit Python on a 64-bit kernel has other call numbers.
    if not hasattr(ctypes.CDLL(None), "prctl") or system.machine not in _MACHINES or sys.maxsize < 2**32:
        return False
    instructions = _build_filter(_MACHINES.index(system.machine))
    program = _FilterProgram(len(instructions), b"".join(instructions))
    return _prctl(_PR_SET_NO_NEW_PRIVS, 1) and _prctl(_PR_SET_SECCOMP, _SECCOMP_MODE_FILTER, ctypes.addressof(program))


def _build_filter(machine: int) -> list[bytes]:
    """Return a program that allows only `_ALLOWED_CALLS`. `machine` is an index into `_MACHINES`.

    A call for another architecture kills the process, because its numbers mean other calls.
    """
    instructions = [
        _instruction(_LOAD, _ARCH_OFFSET),
        _instruction(_JUMP_IF_EQUAL, _AUDIT_ARCH[machine], skip_if_true=1),
        _instruction(_RETURN, _KILL),
        _instruction(_LOAD, _CALL_OFFSET),
    ]
    for numbers in _ALLOWED_CALLS.values():
        instructions += [_instruction(_JUMP_IF_EQUAL, numbers[machine], skip_if_false=1), _instruction(_RETURN, _ALLOW)]
    return [*instructions, _instruction(_RETURN, _DENY)]


def _instruction(operation: int, value: int, *, skip_if_true: int = 0, skip_if_false: int = 0) -> bytes:
    return struct.pack("HBBI", operation, skip_if_true, skip_if_false, value)


def _prctl(option: int, first: int, second: int = 0) -> bool:
    return not ctypes.CDLL(None).prctl(option, *map(ctypes.c_ulong, (first, second, 0, 0)))
