"""Validate and create PostgreSQL data directories.

A new directory is built under a staging name. It is renamed only when its roles, database and access rules are
complete.
"""

from __future__ import annotations

import errno
import os
import shutil
import tempfile
from pathlib import Path

from relay.tools.embedded.account import Account, Runner
from relay.tools.embedded.credentials import OWNER, SUPERUSER, Credentials
from relay.tools.embedded.errors import DataFolderRefused
from relay.tools.embedded.files import append, read_or_none, settle
from relay.tools.embedded.layout import Layout
from relay.tools.embedded.postgres.configuration import INCLUDE


def exists(cluster: Path, major: str) -> bool:
    """Return whether `cluster` is a data directory of PostgreSQL `major`, or False if it is missing or empty.

    Raise `DataFolderRefused` if it contains anything else. May raise `OSError`.
    """
    if not cluster.exists():
        return False
    if not cluster.is_dir():
        raise DataFolderRefused(f"{cluster} is not a directory. Move it, or use another data directory.")
    version = read_or_none(cluster / "PG_VERSION")
    if version is None:
        if any(cluster.iterdir()):
            raise DataFolderRefused(
                f"{cluster} is not empty and is not a PostgreSQL data directory. Move it, or use another data "
                "directory."
            )
        return False
    if version.strip() != major:
        raise DataFolderRefused(
            f"{cluster} was created by PostgreSQL {version.strip()[:20]}, but this Relay runs PostgreSQL "
            f"{major}. Migrate the data with pg_dump or pg_upgrade, or use another data directory."
        )
    if not (cluster / "global" / "pg_control").is_file():
        raise DataFolderRefused(
            f"{cluster} is incomplete: global/pg_control is missing. Restore it from a backup, or move it."
        )
    return True


def scratch_folder(layout: Layout, account: Account) -> Path:
    """Create an empty directory, owned by the account, next to the data directory. May raise `OSError`."""
    folder = Path(tempfile.mkdtemp(prefix=layout.scratch_prefix, dir=layout.home))
    if account.gift is not None:
        # Changing the owner is safe here, because the directory is still empty and private.
        os.chown(folder, *account.gift)
    return folder


def initialise(folder: Path, runner: Runner, seconds: float) -> None:
    """Run `initdb` in an empty directory. May raise `StartFailed` or `OSError`.

    The builtin locale provider sorts by code point and supports Unicode case mapping without system locales. All logins
    are rejected until `pg_hba.conf` is replaced.
    """
    runner.run(
        "initdb",
        f"--pgdata={folder}",
        f"--username={SUPERUSER}",
        "--auth=reject",
        "--encoding=UTF8",
        "--locale-provider=builtin",
        "--builtin-locale=C.UTF-8",
        "--locale=C",
        "--data-checksums",
        "--no-instructions",
        seconds=seconds,
    )
    append(folder / "postgresql.conf", INCLUDE)


def create_roles(folder: Path, runner: Runner, credentials: Credentials, seconds: float) -> None:
    """Create the owner role and its database. May raise `StartFailed`."""
    _in_single_user_mode(
        folder,
        runner,
        seconds,
        f"CREATE ROLE {OWNER} LOGIN NOSUPERUSER",
        f"GRANT pg_monitor TO {OWNER}",
        f"CREATE DATABASE {OWNER} OWNER {OWNER}",
        *_passwords(credentials),
    )


def set_passwords(cluster: Path, runner: Runner, credentials: Credentials, seconds: float) -> None:
    """Set new passwords while the server is stopped. May raise `StartFailed`."""
    _in_single_user_mode(cluster, runner, seconds, *_passwords(credentials))


def _passwords(credentials: Credentials) -> tuple[str, ...]:
    return (
        f"ALTER ROLE {OWNER} PASSWORD '{credentials.owner.expose()}'",
        f"ALTER ROLE {SUPERUSER} PASSWORD '{credentials.superuser.expose()}'",
    )


def _in_single_user_mode(cluster: Path, runner: Runner, seconds: float, *statements: str) -> None:
    """Run one-line statements in single-user mode, which needs no login."""
    runner.run(
        "postgres",
        "--single",
        "-D",
        str(cluster),
        "-c",
        "exit_on_error=on",
        "-c",
        "log_min_error_statement=panic",  # Do not log statements, which contain passwords.
        "-c",
        "synchronous_standby_names=",  # No standby can connect in this mode.
        SUPERUSER,
        text="".join(f"{statement}\n" for statement in statements),
        seconds=seconds,
    )


def publish(folder: Path, layout: Layout) -> None:
    """Rename a complete staging directory into place. Raise `DataFolderRefused` if the name is taken.

    May also raise `OSError`.
    """
    try:
        folder.rename(layout.cluster)
    except OSError as fault:
        if fault.errno not in (errno.ENOTEMPTY, errno.EEXIST, errno.ENOTDIR, errno.EBUSY):
            raise
        raise DataFolderRefused(f"Cannot create {layout.cluster}: {fault.strerror}.") from fault
    settle(layout.home)


def discard(layout: Layout) -> None:
    """Delete a stopped server's data directory, renaming it first so that it vanishes atomically."""
    aside = Path(tempfile.mkdtemp(prefix=layout.scratch_prefix, dir=layout.home))
    layout.cluster.rename(aside)
    shutil.rmtree(aside)
