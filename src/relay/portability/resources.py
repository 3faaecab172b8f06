"""This machine's CPUs and memory, and this process's limits."""

import ctypes
import os
import platform
import resource
import sys
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

from relay.portability.imports import LazyModule
from relay.portability.processes import has_procfs, run_system_tool

if TYPE_CHECKING:
    import psutil
else:
    psutil = LazyModule("psutil")

# A container's memory limit under cgroups v2 and v1. Outside a container, the files are missing or unlimited.
_CGROUP_MEMORY_FILES = ("/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes")

_AMPLE_MEMORY = 2**30
"""With less memory than this, memory counts as scarce."""
_WORKING_MEMORY = 384 * 2**20
"""The memory that Relay and its embedded database need, apart from buffers."""
_MIN_BUFFER = 32 * 2**20
_MIN_SANDBOX = 160 * 2**20
"""Enough for the interpreter and a script's whole heap."""
# By default, glibc keeps freed blocks of up to 32 MiB. These options make it return them sooner.
# Each is (environment variable, `mallopt` number, value).
_FRUGAL_MALLOC = (("MALLOC_MMAP_THRESHOLD_", -3, 2 * 2**20), ("MALLOC_TRIM_THRESHOLD_", -1, 4 * 2**20))


def usable_cores() -> int:
    return len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1


def processor_name() -> str:
    if has_procfs():
        lines = Path("/proc/cpuinfo").read_text(encoding="utf-8", errors="replace").splitlines()
        name = next((line.partition(":")[2] for line in lines if line.startswith("model name")), "")
    else:
        name = run_system_tool("sysctl", "-n", "machdep.cpu.brand_string")
    return name.strip() or platform.machine()


def machine_cpu_seconds() -> float:
    """Return the CPU time that this machine has used since boot."""
    times = psutil.cpu_times()
    return sum(float(getattr(times, state, 0)) for state in ("user", "nice", "system", "irq", "softirq"))


def physical_memory() -> int:
    """Return the memory of this machine in bytes."""
    return os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")


def usable_memory(limit_files: tuple[str, ...] = _CGROUP_MEMORY_FILES) -> int:
    """Return the memory of this machine, container or process in bytes."""
    limits = [physical_memory()]
    if (heap := resource.getrlimit(resource.RLIMIT_DATA)[0]) != resource.RLIM_INFINITY:
        limits.append(heap)
    for name in limit_files:
        with suppress(OSError, ValueError):  # The file is missing or says "max".
            limits.append(int(Path(name).read_text(encoding="ascii")))
    return min(limits)


def is_memory_scarce() -> bool:
    return usable_memory() < _AMPLE_MEMORY


def buffer_limit(usual: int) -> int:
    """Return the size of a buffer for payloads. It is smaller than usual if memory is scarce."""
    if not is_memory_scarce():
        return usual
    spare = usable_memory() - _WORKING_MEMORY
    return min(usual, max(_MIN_BUFFER, spare // 4))


def large_payload_limit() -> int:
    """Return how many bytes of large payloads one process may work on at once."""
    return usable_memory() // 16


def sandbox_limit(usual: int) -> int:
    """Return the heap limit of a child process. It shares this container with the parent's copy of its payload."""
    spare = usable_memory() - _WORKING_MEMORY - large_payload_limit()
    return min(usual, max(_MIN_SANDBOX, spare))


@cache
def max_json_values() -> int:
    """Return how many JSON keys and values one request may build. Each takes up to 100 bytes."""
    return max(2**20, usable_memory() // 512)


def limit_memory(size: int) -> None:
    """Limit this process's heap where possible. macOS rejects the limit, and a lower hard limit cannot be raised."""
    with suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_DATA, (size, size))


def return_free_memory() -> None:
    """Make glibc return the gaps in the heap to the system. Other allocators have no such call."""
    if (trim := getattr(ctypes.CDLL(None), "malloc_trim", None)) is not None:
        trim(0)


def tune_allocator() -> None:
    """Make glibc return each large block to the system when it is freed, if memory is scarce."""
    if is_memory_scarce() and (mallopt := getattr(ctypes.CDLL(None), "mallopt", None)) is not None:
        for _, option, value in _FRUGAL_MALLOC:
            mallopt(option, value)


def allocator_environment() -> dict[str, str]:
    """Return the variables that have the effect of `tune_allocator` on another program."""
    return {name: str(value) for name, _, value in _FRUGAL_MALLOC} if is_memory_scarce() else {}


def open_file_limit() -> int:
    soft, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
    return sys.maxsize if soft == resource.RLIM_INFINITY else soft


def hard_open_file_limit() -> int:
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    return sys.maxsize if hard == resource.RLIM_INFINITY else hard


def fitting_pool_size(requested: int, active: int, open_files: int) -> int:
    """Return the maximum number of outbound connections. Each of the `active` requests can always have one.

    Idle connections grow the pool to at most a quarter of the file descriptors. Anonymous inbound clients may hold half
    of the descriptors. The rest are for authenticated clients, the database, other transports and DNS.
    """
    return max(active, min(requested, open_files // 4))


def raise_open_file_limit(desired: int) -> None:
    """Raise the soft limit on open files as far toward `desired` as the system allows."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    limit = desired if hard == resource.RLIM_INFINITY else min(hard, desired)
    while soft != resource.RLIM_INFINITY and soft < limit:
        try:
            resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
            return
        except ValueError, OSError:  # macOS reports no hard limit, but enforces `kern.maxfilesperproc`.
            limit //= 2
