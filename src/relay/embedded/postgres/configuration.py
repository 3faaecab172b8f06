"""Generate `relay.conf` and `pg_hba.conf` each time the server starts.

`postgresql.conf` includes `relay.conf`. The settings ensure that acknowledged commits survive a power loss and that
every login requires a password.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from relay.portability.files import fsync_leaves_drive_cache

SETTINGS_FILE = "relay.conf"
WAL_FILE = "relay-wal.conf"
HBA_FILE = "pg_hba.conf"
STATISTICS_TARGET = 10

INCLUDE = f"""
# Relay rewrites this included file at each start. Settings below this line override it.
include '{SETTINGS_FILE}'
"""
"""The `include` directive that is appended to `postgresql.conf` when the data directory is created."""

HBA_TEXT = """\
# Written by Relay at each start. Only password logins over the Unix socket are allowed.
# TYPE  DATABASE     USER  METHOD
local   all          all   scram-sha-256
local   replication  all   scram-sha-256
"""

_MIB = 1024 * 1024
_MIN_BUFFERS = 32 * _MIB
_MAX_BUFFERS = 64 * _MIB

DEFAULT_MAX_CONNECTIONS = 100


@dataclass(frozen=True, slots=True)
class ServerEnvironment:
    """The values from which a server's settings are generated. `memory` is in bytes."""

    version: str
    memory: int
    sockets: Path
    port: int
    cluster_name: str
    connections: int = DEFAULT_MAX_CONNECTIONS


@dataclass(frozen=True, slots=True)
class PostgresSetting:
    """A PostgreSQL setting and the comment that explains it."""

    name: str
    value: str
    comment: str

    def __str__(self) -> str:
        quoted = self.value.replace("\\", "\\\\").replace("'", "''")
        return f"# {self.comment}\n{self.name} = '{quoted}'"


def settings_text(
    environment: ServerEnvironment, overrides: Mapping[str, str], replication: Sequence[PostgresSetting] = ()
) -> str:
    """Return the text of `relay.conf`. `overrides` come last, so they take precedence."""
    settings = [
        *_access(environment),
        *_durability(),
        *_memory(environment),
        *_autovacuum(),
        *_logging(environment),
        *replication,
    ]
    settings += [
        PostgresSetting(name, value, "Set by the program that started this server.")
        for name, value in overrides.items()
    ]
    header = f"# Written by Relay at each start, for PostgreSQL {environment.version}. Changes to this file are lost.\n"
    return header + "\n".join(map(str, settings)) + "\n"


def wal_settings_text(limit: int, *, is_replicated: bool) -> str:
    """Return the text of `relay-wal.conf`. `limit` is the server's share of the volume, in bytes."""
    size_mib = limit // _MIB
    settings = [
        PostgresSetting("max_wal_size", f"{size_mib}MB", "Avoid extra checkpoints, as far as the volume allows."),
        PostgresSetting(
            "min_wal_size", f"{min(size_mib, 256)}MB", "Reuse segments instead of creating them under load."
        ),
        PostgresSetting(
            "max_slot_wal_keep_size",
            f"{min(2 * size_mib, 4096)}MB",
            "Keep an offline standby from filling the disk with WAL. Beyond this limit, the standby is rebuilt.",
        ),
    ]
    if is_replicated:
        comment = "Keep WAL that other standbys may need after a promotion."
        settings.append(PostgresSetting("wal_keep_size", f"{min(size_mib // 2, 256)}MB", comment))
    header = "# Written by Relay when the free space changes. Changes to this file are lost.\n"
    return header + "\n".join(map(str, settings)) + "\n"


def _access(environment: ServerEnvironment) -> Sequence[PostgresSetting]:
    return (
        PostgresSetting("listen_addresses", "", "Accept connections only over the Unix socket."),
        PostgresSetting(
            "unix_socket_directories", str(environment.sockets), "Only authorized users can enter this directory."
        ),
        PostgresSetting(
            "unix_socket_permissions",
            "0777",
            "Relay may run as another user, so the socket is open to all. Its directory restricts access.",
        ),
        PostgresSetting("port", str(environment.port), "Used only in the socket's name."),
        PostgresSetting(
            "password_encryption", "scram-sha-256", "Use SCRAM, so that clients never send the password itself."
        ),
        PostgresSetting(
            "max_connections", str(environment.connections), "Sized for Relay's workers. Each connection is a process."
        ),
        PostgresSetting(
            "client_connection_check_interval",
            "5s",
            "Detect a disconnected client during a statement, so that its locks are released promptly.",
        ),
    )


def _durability() -> Sequence[PostgresSetting]:
    write_through = PostgresSetting("wal_sync_method", "fsync_writethrough", "Flush the drive's cache too.")
    return (
        *([write_through] if fsync_leaves_drive_cache() else []),
        PostgresSetting("fsync", "on", "Acknowledged events must survive a power loss."),
        PostgresSetting("synchronous_commit", "on", "A commit returns only when it is on disk."),
        PostgresSetting("full_page_writes", "on", "Allow recovery from torn pages."),
        PostgresSetting("wal_level", "replica", "Allow adding standbys without a restart."),
        PostgresSetting("include_if_exists", WAL_FILE, "The size of the WAL follows the volume."),
        PostgresSetting(
            "checkpoint_timeout",
            "15min",
            "Checkpoint rarely to reduce full-page writes. Crash recovery still takes minutes at most.",
        ),
        PostgresSetting(
            "wal_compression",
            "off",
            "Not every build can recover WAL that uses lz4, and pglz costs 75 µs of CPU time per page.",
        ),
    )


def _memory(environment: ServerEnvironment) -> Sequence[PostgresSetting]:
    buffers = min(max(environment.memory // 16, _MIN_BUFFERS), _MAX_BUFFERS)
    return (
        PostgresSetting(
            "shared_buffers", f"{buffers // _MIB}MB", "More gains little beside the operating system's cache."
        ),
        PostgresSetting(
            "effective_cache_size",
            f"{environment.memory // 2 // _MIB}MB",
            "The expected size of the operating system's cache.",
        ),
        PostgresSetting("dynamic_shared_memory_type", "mmap", "systemd deletes a user's files in /dev/shm at logout."),
        PostgresSetting("random_page_cost", "1.1", "Assume SSDs. The queue is read by index."),
        PostgresSetting("jit", "off", "JIT compilation would take longer than running Relay's queries."),
        PostgresSetting("max_parallel_workers_per_gather", "0", "Disable parallel queries. They need spare cores."),
    )


def _autovacuum() -> Sequence[PostgresSetting]:
    return (
        PostgresSetting("autovacuum_naptime", "10s", "Queue tables produce dead rows quickly."),
        PostgresSetting("autovacuum_vacuum_cost_limit", "2000", "Let vacuum keep up with the queue."),
        PostgresSetting("autovacuum_vacuum_scale_factor", "0.05", "Vacuum earlier than the default of 20% dead rows."),
        PostgresSetting(
            "default_statistics_target",
            str(STATISTICS_TARGET),
            "Sample fewer rows. ANALYZE runs often, and its CPU time delays deliveries.",
        ),
    )


def _logging(environment: ServerEnvironment) -> Sequence[PostgresSetting]:
    return (
        PostgresSetting("timezone", "UTC", "Calculate dates in UTC, regardless of the machine's time zone."),
        PostgresSetting("log_timezone", "UTC", "Log in UTC."),
        PostgresSetting("lc_messages", "C", "Keep messages in English, so that they are searchable."),
        PostgresSetting("logging_collector", "off", "Relay rotates the log file."),
        PostgresSetting("log_destination", "stderr", "Relay redirects stderr to the log file."),
        PostgresSetting("log_min_messages", "warning", "Do not log routine activity."),
        PostgresSetting("log_startup_progress_interval", "2s", "Show progress during a long recovery."),
        PostgresSetting("log_line_prefix", "%m [%p] %q%u %a ", "Log the time, process, user and application."),
        PostgresSetting("cluster_name", environment.cluster_name, "Include this server's name in its process titles."),
    )
