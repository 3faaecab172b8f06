"""Generate `relay.conf`, which `postgresql.conf` includes, and `pg_hba.conf` at each start.

The settings make acknowledged commits survive a power loss, and require a password for every login.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

SETTINGS_FILE = "relay.conf"
ACCESS_FILE = "pg_hba.conf"

INCLUDE = f"""
# Relay rewrites this included file at each start. Settings below this line override it.
include '{SETTINGS_FILE}'
"""
"""The text that is appended to `postgresql.conf` once."""

ACCESS = """\
# Written by Relay at each start. Only password logins over the Unix socket are allowed.
# TYPE  DATABASE     USER  METHOD
local   all          all   scram-sha-256
local   replication  all   scram-sha-256
"""
"""The contents of `pg_hba.conf`."""

_MIB = 1024 * 1024
_LEAST_BUFFERS = 32 * _MIB
_MOST_BUFFERS = 256 * _MIB
# A container's memory limit under cgroups v2 and v1. Outside a container, the files are missing or unlimited.
_MEMORY_BOUNDS = ("/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes")


CONNECTIONS = 100


@dataclass(frozen=True, slots=True)
class Place:
    """The inputs to a server's settings. `memory` is in bytes."""

    version: str
    built_with: str
    memory: int
    sockets: Path
    port: int
    cluster_name: str
    connections: int = CONNECTIONS


@dataclass(frozen=True, slots=True)
class Setting:
    """A PostgreSQL setting and the comment that explains it."""

    name: str
    value: str
    why: str

    def __str__(self) -> str:
        quoted = self.value.replace("\\", "\\\\").replace("'", "''")
        return f"# {self.why}\n{self.name} = '{quoted}'"


def usable_memory(limit_files: tuple[str, ...] = _MEMORY_BOUNDS) -> int:
    """Return the memory of this machine or container in bytes."""
    bounds = [os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")]
    for name in limit_files:
        path = Path(name)
        text = path.read_text(encoding="ascii").strip() if path.is_file() else "max"
        if text.isdecimal():
            bounds.append(int(text))
    return min(bounds)


def settings_text(place: Place, more: Mapping[str, str], replication: Sequence[Setting] = ()) -> str:
    """Return the text of `relay.conf`. `overrides` come last, so they take precedence."""
    settings = [*_access(place), *_durability(place), *_memory(place), *_upkeep(), *_diagnosis(place), *replication]
    settings += [Setting(name, value, "Set by the program that started this server.") for name, value in more.items()]
    head = f"# Written by Relay at each start, for PostgreSQL {place.version}. Changes to this file are lost.\n"
    return head + "\n".join(map(str, settings)) + "\n"


def _access(place: Place) -> Sequence[Setting]:
    return (
        Setting("listen_addresses", "", "Accept connections only over the Unix socket."),
        Setting("unix_socket_directories", str(place.sockets), "Only authorized users can enter this directory."),
        Setting(
            "unix_socket_permissions", "0777", "The directory controls access, since Relay may run as another user."
        ),
        Setting("port", str(place.port), "Used only in the socket's name."),
        Setting("password_encryption", "scram-sha-256", "Never send the password itself."),
        Setting("max_connections", str(place.connections), "Sized for Relay's workers. Each connection is a process."),
        Setting(
            "client_connection_check_interval",
            "5s",
            "Release a killed client's locks without waiting for its statement.",
        ),
    )


def _durability(place: Place) -> Sequence[Setting]:
    compression = "lz4" if "--with-lz4" in place.built_with else "off"
    return (
        Setting("fsync", "on", "Acknowledged events must survive a power loss."),
        Setting("synchronous_commit", "on", "A commit returns only when it is on disk."),
        Setting("full_page_writes", "on", "Allow recovery from torn pages."),
        Setting("wal_level", "replica", "Allow adding standbys without a restart."),
        Setting("max_slot_wal_keep_size", "4GB", "Rebuild an absent standby instead of letting its WAL fill the disk."),
        Setting("max_wal_size", "3GB", "Avoid extra checkpoints, each of which causes full-page writes."),
        Setting("min_wal_size", "256MB", "Reuse WAL segments instead of creating them under load."),
        Setting("checkpoint_timeout", "15min", "Limit full-page writes while keeping recovery within minutes."),
        Setting(
            "wal_compression",
            compression,
            "lz4 is cheap. pglz costs 75 µs of CPU time per page to save 40%.",
        ),
    )


def _memory(place: Place) -> Sequence[Setting]:
    buffers = min(max(place.memory // 8, _LEAST_BUFFERS), _MOST_BUFFERS)
    return (
        Setting(
            "shared_buffers", f"{buffers // _MIB}MB", "At most an eighth of the memory, since the machine is shared."
        ),
        Setting(
            "effective_cache_size",
            f"{place.memory // 2 // _MIB}MB",
            "The expected size of the operating system's cache.",
        ),
        Setting("random_page_cost", "1.1", "Assume SSDs. The queue is read by index."),
        Setting("jit", "off", "Compilation takes longer than Relay's statements do."),
        Setting("max_parallel_workers_per_gather", "0", "Cores are scarce, and /dev/shm is small in containers."),
    )


def _upkeep() -> Sequence[Setting]:
    return (
        Setting("autovacuum_naptime", "10s", "Queue tables produce dead rows quickly."),
        Setting("autovacuum_vacuum_cost_limit", "2000", "Let vacuum keep up with the queue."),
        Setting("autovacuum_vacuum_scale_factor", "0.05", "Vacuum earlier than the default of 20% dead rows."),
    )


def _diagnosis(place: Place) -> Sequence[Setting]:
    return (
        Setting("timezone", "UTC", "Use UTC days regardless of the machine's time zone."),
        Setting("log_timezone", "UTC", "Log in UTC."),
        Setting("lc_messages", "C", "Keep messages in English, so that they are searchable."),
        Setting("logging_collector", "off", "Relay rotates the log file."),
        Setting("log_destination", "stderr", "Relay redirects stderr to the log file."),
        Setting("log_min_messages", "warning", "Do not log routine activity."),
        Setting("log_startup_progress_interval", "2s", "Show progress during a long recovery."),
        Setting("log_line_prefix", "%m [%p] %q%u %a ", "Log the time, process, user and application."),
        Setting("cluster_name", place.cluster_name, "Identify this server's processes in their titles."),
    )
