"""Make a path unreadable, whether or not the tests run as root."""

import ctypes
import os
import stat
import struct
from contextlib import contextmanager

_CAPABILITY_VERSION_3 = 0x20080522
_OVERRIDE_PERMISSIONS = 0b110  # CAP_DAC_OVERRIDE and CAP_DAC_READ_SEARCH


@contextmanager
def unreadable(path):
    """Deny access to a file or directory during the block. For root, that covers this thread and those it starts."""
    mode = stat.S_IMODE(path.stat().st_mode)
    path.chmod(0)
    try:
        with _obeying_permissions():
            yield
    finally:
        path.chmod(mode)


@contextmanager
def _obeying_permissions():
    if os.geteuid() != 0:
        yield
        return
    libc = ctypes.CDLL(None)
    header, saved = struct.pack("Ii", _CAPABILITY_VERSION_3, 0), ctypes.create_string_buffer(24)
    assert libc.capget(header, saved) == 0
    effective, *others = struct.unpack("6I", saved)
    assert libc.capset(header, struct.pack("6I", effective & ~_OVERRIDE_PERMISSIONS, *others)) == 0
    try:
        yield
    finally:
        assert libc.capset(header, saved) == 0
