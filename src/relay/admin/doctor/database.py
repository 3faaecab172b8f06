"""Check the database: connectivity, version, role, schema, encryption keys, quorum and dispatchers.

The checks write nothing. They are skipped if the server is unreachable.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime

from relay.admin.doctor.clocks import compare
from relay.admin.doctor.findings import Finding, Findings, bounded, fault, ok, warning
from relay.admin.doctor.sessions import examine_connections, examine_locks
from relay.app.installation import Installation, check_pooler, find, unused_standbys
from relay.app.wiring.key_warnings import key_notes
from relay.process.errors import CannotRun
from relay.settings import Settings, SettingsError
from relay.store.db.database import Database
from relay.store.db.errors import NotMigrated, QuorumNotPromised, StoreUnavailable
from relay.store.db.inspection import OLDEST_SUPPORTED, Examination
from relay.store.db.migrate import check_migrated
from relay.store.encryption.keys import OtherKeys, check_keys
from relay.store.maintenance.health import DISPATCHER, Health
from relay.store.replication.quorum import examine

CONNECTIONS = 5
CONNECT_SECONDS = 5.0
STATEMENT_SECONDS = 5.0
LOOK_SECONDS = 2.0
"""How long to wait for the other checks before looking for locks, so that a lock that blocks them is found too."""

SILENT_SECONDS = 30.0
"""The heartbeat age at which `/readyz` reports that no dispatcher is running."""

_LATE = "Check the server's load, its log and the network."


async def examine_database(
    settings: Settings, elsewhere: Callable[[], Awaitable[bool]], further: Callable[[Database], Awaitable[Findings]]
) -> Findings:
    """Run all database checks.

    A missing database configuration is only a warning if `is_remote` finds Relay running on another machine.
    `diagnose_contents` runs only if the schema is current.
    """
    try:
        installation = find(settings)
    except (CannotRun, SettingsError) as trouble:
        if settings.database_url is None and await elsewhere():
            return (warning("database", f"Not checked, because Relay runs on another machine. {trouble}"),)
        return (fault("database", str(trouble)),)
    try:
        async with asyncio.timeout(CONNECT_SECONDS):
            database = await installation.open("relay doctor", CONNECTIONS, within=STATEMENT_SECONDS)
    except TimeoutError:
        return (fault("database", f"Cannot connect within {CONNECT_SECONDS:g} s. {_LATE}"),)
    except CannotRun as trouble:
        return (fault("database", str(trouble)),)
    try:
        return await _examine(database, installation, settings, further)
    finally:
        await database.close(within=1.0)


async def _examine(
    database: Database,
    installation: Installation,
    settings: Settings,
    further: Callable[[Database], Awaitable[Findings]],
) -> Findings:
    asked = [
        bounded("database", _told(_server(database)), _LATE),
        bounded("connections", _told(examine_connections(database, settings)), _LATE),
        bounded("schema", _told(_schema(database)), _LATE),
    ]
    about = [finding for findings in await asyncio.gather(*asked) for finding in findings]
    if any(finding.check == "schema" and finding.level != "ok" for finding in about):
        return tuple(about)
    rest = asyncio.gather(
        bounded("keys", _told(_keys(database, installation)), _LATE),
        bounded("quorum", _told(_quorum(database, settings.journal_quorum)), _LATE),
        bounded("dispatcher", _told(_dispatcher(database)), _LATE),
        bounded("pooler", _pooler(database, installation), _LATE),
        further(database),
    )
    # A lock that blocks Relay also blocks these checks.
    await asyncio.wait([rest], timeout=LOOK_SECONDS)
    held = await bounded("locks", _told(examine_locks(database)), _LATE)
    return (*about, *held, *(finding for findings in await rest for finding in findings))


async def _told(check: Awaitable[Findings]) -> Findings:
    """Run a check, and turn a database outage into a finding."""
    try:
        return await check
    except StoreUnavailable as away:
        return (fault("database", " ".join(str(away).split())),)


async def _server(database: Database) -> Findings:
    asked = datetime.now(UTC)
    server = await Examination(database).server()
    answered = datetime.now(UTC)
    clock = compare("database", (server.clock, server.clock), asked, answered)
    return (*_version(server.version, server.major), _role(server.role, server.may_create), clock)


def _version(version: str, major: int) -> Findings:
    if major < OLDEST_SUPPORTED:
        return (fault("database", f"PostgreSQL {version} is too old. Upgrade to {OLDEST_SUPPORTED} or later."),)
    return (ok("database", f"PostgreSQL {version} is reachable"),)


def _role(role: str, may_create: bool) -> Finding:
    if not may_create:
        return fault("role", f"{role} cannot create tables. Run `ALTER DATABASE name OWNER TO {role}`.")
    return ok("role", f"{role} can create tables")


async def _schema(database: Database) -> Findings:
    foreign = await Examination(database).tables_of_others()
    if foreign:
        names = ", ".join(foreign[:3]) + (", …" if len(foreign) > 3 else "")
        return (
            fault("schema", f"The role does not own {names}. Run `ALTER TABLE … OWNER TO`, or connect as the owner."),
        )
    try:
        await check_migrated(database)
    except NotMigrated as missing:
        return (fault("schema", str(missing)),)
    return (ok("schema", "Up to date"),)


async def _pooler(database: Database, installation: Installation) -> Findings:
    """Check the connection pooler, if one is configured."""
    if installation.pooler is None:
        return ()
    try:
        async with installation.pooled("relay doctor", 1, within=STATEMENT_SECONDS) as pooled:
            await check_pooler(installation, database, pooled)
    except CannotRun as trouble:
        return (fault("pooler", str(trouble)),)
    return (ok("pooler", "RELAY_API_POOLER_URL points to the same database"),)


async def _keys(database: Database, installation: Installation) -> Findings:
    try:
        vault = installation.vault()
        sealed = await check_keys(database, vault)
    except (OtherKeys, CannotRun) as other:
        return (fault("keys", str(other)),)
    if notes := await key_notes(database, vault, ask=True):
        return tuple(warning("keys", note) for note in notes)
    return (ok("keys", "The encryption keys match the database" if sealed else "No secrets are encrypted yet"),)


async def _quorum(database: Database, quorum: int) -> Findings:
    try:
        sight = await examine(database, quorum)
    except QuorumNotPromised as weaker:
        return (fault("quorum", str(weaker)),)
    unused = unused_standbys(sight, quorum)
    if unused is not None:
        return (warning("quorum", unused),)
    if quorum == 1:
        return (ok("quorum", "A 202 waits for the disk of one server"),)
    if sight.streaming < quorum - 1:
        return (fault("quorum", sight.missing(quorum)),)
    return (ok("quorum", f"A 202 waits for {quorum} of {1 + len(sight.listed.names)} servers"),)


async def _dispatcher(database: Database) -> Findings:
    ago = await Health(database).seconds_since(DISPATCHER)
    if ago is None:
        return (fault("dispatcher", "No dispatcher has ever sent a heartbeat. Start one with `relay dispatcher`."),)
    if ago > SILENT_SECONDS:
        return (fault("dispatcher", f"No heartbeat for {ago:.0f} s. Check the dispatcher's log, or start one."),)
    return (ok("dispatcher", f"Last heartbeat {max(ago, 0.0):.0f} s ago"),)
