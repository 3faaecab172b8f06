"""Keep a server's WAL within its share of the volume.

The limits have their own settings file, because they change with the free space while the server runs.
"""

from pathlib import Path

from relay.domain.disk import MIB
from relay.embedded.files import read_or_none
from relay.embedded.postgres.configuration import WAL_FILE, wal_settings_text
from relay.embedded.query import PsqlClient
from relay.portability.atomic_files import write_atomically
from relay.store.disk.volume import Volume, file_size

_SKIPPED_BYTES = 256 * MIB
"""The total size of the spare segments that one call of `shrink_wal` may use up. This bounds its time."""

# PostgreSQL keeps old WAL segments as spares, and deletes a spare only after it has used it. This statement uses up the
# spares beyond `max_wal_size` by switching segments once for each. It writes a message first, because a switch does
# nothing in an empty segment.
_SKIP_SPARE_SEGMENTS = f"""
    SELECT pg_logical_emit_message(false, 'relay', ''), pg_switch_wal()
    FROM (SELECT sum(size) OVER (ORDER BY name) - pg_size_bytes(current_setting('max_wal_size')) AS excess
          FROM pg_ls_waldir() WHERE name ~ '^[0-9A-F]{{24}}$' AND name > pg_walfile_name(pg_current_wal_insert_lsn())) s
    WHERE excess BETWEEN 1 AND {_SKIPPED_BYTES}
"""  # noqa: S608 - The only value is a constant.


def wal_bytes(volume: Volume) -> int:
    return sum(file_size(path) for cluster in volume.clusters() for path in cluster.glob("pg_wal/*"))


def wal_limit(volume: Volume) -> int:
    """Return each server's `max_wal_size`. The WAL is measured only if its size can affect the result."""
    space = volume.measure()
    limit_without_wal = space.wal_limit(0)
    limit_if_all_is_wal = space.wal_limit(space.total)
    if limit_without_wal == limit_if_all_is_wal:
        return limit_without_wal
    return space.wal_limit(wal_bytes(volume))


def write_wal_settings(cluster: Path, limit: int, *, is_replicated: bool, owner: tuple[int, int] | None) -> bool:
    """Write the settings file for a `max_wal_size` of `limit` bytes, and return whether it changed."""
    text = wal_settings_text(limit, is_replicated=is_replicated)
    if read_or_none(cluster / WAL_FILE) == text:
        return False
    write_atomically(cluster / WAL_FILE, text, owner=owner)
    return True


def shrink_wal(client: PsqlClient, *, is_standby: bool) -> None:
    """Have a server delete WAL beyond its limit now. May raise `QueryFailed`."""
    if not is_standby:
        client.query(_SKIP_SPARE_SEGMENTS)
    client.query("CHECKPOINT")
