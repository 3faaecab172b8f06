"""An ext4 file system in an image file, whose power a test can cut. It needs root and loop devices.

The cut is the kernel's shutdown ioctl, which drops every write that was not flushed. It would do the same to the
machine's own disk, so keep the check in `cut_power`.
"""

import fcntl
import os
import struct
import subprocess
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.support.servers.postgres import throwaway_directory
from tests.support.tools import find_program

_SHUTDOWN = 0x8004587D  # EXT4_IOC_SHUTDOWN
_NO_LOG_FLUSH = struct.pack("I", 2)


class LoopDisk:
    def __init__(self, parent):
        self.image = parent.resolve() / "image"
        self.directory = parent / "disk"

    def mount(self):
        # With `loop`, unmounting detaches the device. With `noauto_da_alloc`, a rename flushes nothing, as on XFS.
        options = "loop,noauto_da_alloc,commit=600"
        subprocess.run(["mount", "-t", "ext4", "-o", options, self.image, self.directory], check=True, timeout=60)

    def unmount(self, *options):
        if self.owns(self.directory.stat()):
            subprocess.run(["umount", *options, self.directory], check=True, timeout=60)

    def owns(self, status):
        """Return whether a file is on a loop device that this disk's image backs."""
        device = f"{os.major(status.st_dev)}:{os.minor(status.st_dev)}"
        backing = Path("/sys/dev/block", device, "loop/backing_file")
        return backing.exists() and backing.read_text() == f"{self.image}\n"

    def flush(self):
        subprocess.run(["sync", "--file-system", self.directory], check=True, timeout=60)

    def cut_power(self):
        descriptor = os.open(self.directory, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
        try:
            if not self.owns(os.fstat(descriptor)):
                raise RuntimeError(f"{self.directory} is not on the loop device of {self.image}")
            fcntl.ioctl(descriptor, _SHUTDOWN, _NO_LOG_FLUSH)
        finally:
            os.close(descriptor)

    def restore_power(self):
        """Mount the disk again. First stop everything that uses it."""
        self.unmount()
        # Another test's mount namespace may have copied the mount. Removing the directory detaches such copies.
        self.directory.rmdir()
        self.directory.mkdir()
        self.mount()


@contextmanager
def loop_disk():
    """Mount an empty disk, or skip the test."""
    if os.geteuid() != 0 or not Path("/dev/loop-control").exists():
        pytest.skip("cutting a disk's power needs root and loop devices")
    mkfs = find_program("mkfs.ext4").path
    with throwaway_directory() as parent:
        parent.chmod(0o711)  # PostgreSQL runs as another user.
        disk = LoopDisk(parent)
        disk.directory.mkdir()
        subprocess.run([mkfs, "-q", disk.image, "2G"], check=True, timeout=60)
        try:
            disk.mount()
            yield disk
        finally:
            disk.unmount("--lazy")  # A failed test may have left a file open.
