"""A worker's children, such as the script sandbox, must not keep its port open after it is killed."""

import os
from contextlib import suppress
from pathlib import Path

import pytest


def inheritable(pid):
    found = []
    for info in Path(f"/proc/{pid}/fdinfo").iterdir():
        with suppress(FileNotFoundError):  # The worker has just closed it.
            flags = int(info.read_text().partition("flags:")[2].split()[0], 8)
            if int(info.name) > 2 and not flags & os.O_CLOEXEC:
                found.append(str(Path(f"/proc/{pid}/fd/{info.name}").readlink()))
    return found


def listening_sockets(pid):
    rows = map(str.split, Path(f"/proc/{pid}/net/tcp").read_text().splitlines()[1:])
    return {f"socket:[{row[9]}]" for row in rows if row[3] == "0A"}


@pytest.mark.parametrize("kind", ["gateway", "dispatcher"])
async def test_listening_socket_is_not_inheritable(installation, kind):
    worker = getattr(installation, kind)().worker()
    listening = listening_sockets(worker)
    assert listening
    assert not listening.intersection(inheritable(worker))
