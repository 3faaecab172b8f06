"""Give a temporary name to a user ID that has none, as is common in containers.

`initdb` and single-user mode exit without a username. The nss_wrapper library makes them read another passwd file.
"""

from __future__ import annotations

import os
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

_LIBRARIES = ("lib/*-linux-*/libnss_wrapper.so", "lib*/libnss_wrapper.so")


def find_nss_wrapper() -> Path | None:
    return next((path for pattern in _LIBRARIES for path in Path("/usr").glob(pattern)), None)


@contextmanager
def temporary_username(uid: int, gid: int) -> Iterator[dict[str, str]]:
    """Yield the environment variables that name the user, or none if the library is missing. May raise `OSError`."""
    if (library := find_nss_wrapper()) is None:
        yield {}
        return
    with tempfile.NamedTemporaryFile("w", prefix="relay-passwd-") as passwd:
        passwd.write(f"relay:x:{uid}:{gid}::/:/bin/false\n")
        passwd.flush()
        os.fchmod(passwd.fileno(), 0o644)
        yield {"LD_PRELOAD": str(library), "NSS_WRAPPER_PASSWD": passwd.name, "NSS_WRAPPER_GROUP": "/etc/group"}
