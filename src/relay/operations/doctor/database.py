"""Check the database: connectivity, version, role, schema, encryption keys, quorum and dispatchers.

The checks write nothing. They are skipped if the server is unreachable.
"""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from datetime import UTC, datetime

from relay.app.installation import Installation, check_pooler, find_installation, one_line
from relay.app.wiring.key_warnings import key_warnings
from relay.operations.doctor.clocks import compare_clocks
from relay.operations.doctor.findings import NO_RESPONSE, Finding, Findings, failure, ok, warning, with_timeout
from relay.operations.doctor.sessions import diagnose_connections, diagnose_locks
from relay.process.errors import CannotRun
from relay.settings import Settings, SettingsError
from relay.store.db.database import CommitMode, Database
from relay.store.db.errors import NotMigrated, NotPermitted, QuorumNotConfigured, StoreUnavailable
from relay.store.db.inspection import MIN_POSTGRES_VERSION, DatabaseInspector
from relay.store.db.migrate import check_migrated, find_later_schema
from relay.store.db.migrate.access import describe_web_access
from relay.store.db.migrate.names import is_installed, require_free_names
from relay.store.db.migrate.older_processes import is_previous_release_connected
from relay.store.db.upgrade_gate import PREVIOUS_RELEASE
from relay.store.encryption.keys import EncryptionKeyMismatch, check_keys
from relay.store.maintenance.health import DISPATCHER, HealthStore
from relay.store.replication.commit_settings import FSYNC_OFF
from relay.store.replication.quorum import check_quorum_configuration
from relay.store.upgrade.conversion import check_converted
from relay.wording.redundancy import REMEDY, describe_redundancy, redundancy_title

CONNECTIONS = 5
CONNECT_SECONDS = 5.0
STATEMENT_SECONDS = 5.0
LOCK_CHECK_DELAY_SECONDS = 2.0
"""How long to delay the check for blocking locks, so that it also finds any lock that blocks the other checks."""

MAX_HEARTBEAT_AGE_SECONDS = 30.0
"""The heartbeat age at which `/readyz` reports that no dispatcher is running."""

_TIMEOUT_ADVICE = "Check the server's load, its log and the network."
_BEFORE_UPGRADE = (
    f"Relay {PREVIOUS_RELEASE} is running on this database, so its contents were not checked. "
    "Use that version's `relay doctor` until you have upgraded."
)


async def diagnose_database(
    settings: Settings,
    effective_settings: Callable[[], Awaitable[Settings]],
    diagnose_contents: Callable[[Database], Awaitable[Findings]],
) -> Findings:
    """Run all database checks, then call `diagnose_contents` if the schema is up to date.

    `settings` locate the database. The checks use `effective_settings`, which are the running Relay's if known.
    """
    try:
        installation = find_installation(settings)
    except (CannotRun, SettingsError) as error:
        return (failure("database", str(error)),)
    try:
        async with asyncio.timeout(CONNECT_SECONDS):
            database = await installation.open("relay doctor", CONNECTIONS, timeout=STATEMENT_SECONDS)
    except TimeoutError:
        return (failure("database", f"{NO_RESPONSE} within {CONNECT_SECONDS:g} s. {_TIMEOUT_ADVICE}"),)
    except CannotRun as error:
        return (failure("database", str(error)),)
    try:
        findings = await _diagnose(database, installation, await effective_settings(), diagnose_contents)
        return (*findings, *(warning("database", message) for message in installation.warnings()))
    finally:
        await database.close(timeout=1.0)


async def _diagnose(
    database: Database,
    installation: Installation,
    settings: Settings,
    diagnose_contents: Callable[[Database], Awaitable[Findings]],
) -> Findings:
    checks = [
        _run_check("database", _server(database)),
        _run_check("connections", diagnose_connections(database, settings)),
        _run_check("schema", _schema(database)),
    ]
    basics = [finding for findings in await asyncio.gather(*checks) for finding in findings]
    if any(finding.check in ("schema", "privileges") and finding.level != "ok" for finding in basics):
        return tuple(basics)
    rest = asyncio.gather(
        _run_check("keys", _keys(database, installation)),
        _run_check("quorum", _quorum(database, installation, settings.journal_quorum)),
        _run_check("dispatcher", _dispatcher(database)),
        _run_check("privileges", _privileges(database)),
        _run_check("upgrade", _upgrade(database)),
        with_timeout("pooler", _pooler(database, installation), _TIMEOUT_ADVICE),
        diagnose_contents(database),
    )
    # Give the other checks a head start, so that the lock check also finds any lock that blocks them.
    await asyncio.wait([rest], timeout=LOCK_CHECK_DELAY_SECONDS)
    locks = await _run_check("locks", diagnose_locks(database))
    return (*basics, *locks, *(finding for findings in await rest for finding in findings))


async def _run_check(name: str, check: Coroutine[None, None, Findings]) -> Findings:
    """Run a check with a timeout. Report a timeout or an unavailable database as a failed check."""
    try:
        return await with_timeout(name, check, _TIMEOUT_ADVICE)
    except StoreUnavailable as error:
        return (failure("database", one_line(error)),)


async def _server(database: Database) -> Findings:
    sent_at = datetime.now(UTC)
    server = await DatabaseInspector(database).server()
    received_at = datetime.now(UTC)
    clock = compare_clocks("database", (server.clock, server.clock), sent_at, received_at)
    return (*_version(server.version, server.major), _role(server.role, server.may_create), clock)


def _version(version: str, major: int) -> Findings:
    if major < MIN_POSTGRES_VERSION:
        return (failure("database", f"PostgreSQL {version} is too old. Upgrade to {MIN_POSTGRES_VERSION} or later."),)
    return (ok("database", f"PostgreSQL {version} is reachable"),)


def _role(role: str, may_create: bool) -> Finding:
    if not may_create:
        return failure("role", f"{role} cannot create tables. Run `ALTER DATABASE name OWNER TO {role}`.")
    return ok("role", f"{role} can create tables")


async def _schema(database: Database) -> Findings:
    try:
        async with database.connection() as connection:
            # Another program's tables may have Relay's names. Rule that out before advising a change of their owner.
            if not await is_installed(connection):
                await require_free_names(connection)
    except NotMigrated as error:
        return (failure("schema", str(error)),)
    except NotPermitted:
        pass  # The checks below name the missing ownership or privilege.
    unowned = await DatabaseInspector(database).unowned_tables()
    if unowned:
        names = _first_few(unowned)
        return (
            failure("schema", f"The role does not own {names}. Run `ALTER TABLE … OWNER TO`, or connect as the owner."),
        )
    if missing := await DatabaseInspector(database).missing_privileges():
        return (failure("privileges", f"The role lacks {_first_few(missing)}. Run `GRANT ALL ON … TO` the role."),)
    try:
        await check_migrated(database)
        await check_converted(database)
    except NotMigrated as error:
        async with database.connection() as connection:
            is_before_upgrade = await is_previous_release_connected(connection)
        return (warning("schema", _BEFORE_UPGRADE) if is_before_upgrade else failure("schema", str(error)),)
    return (ok("schema", "Up to date"),)


def _first_few(names: tuple[str, ...]) -> str:
    return ", ".join(names[:3]) + (", …" if len(names) > 3 else "")


async def _privileges(database: Database) -> Findings:
    exposure = await describe_web_access(database)
    findings = [warning("privileges", exposure)] if exposure else []
    if roles := await DatabaseInspector(database).other_writers():
        advice = "Revoke their privileges, including default privileges and membership in pg_write_all_data."
        findings.append(warning("privileges", f"Other roles can write Relay's tables: {', '.join(roles)}. {advice}"))
    return tuple(findings)


async def _upgrade(database: Database) -> Findings:
    if await DatabaseInspector(database).has_older_processes():
        return (warning("upgrade", "A gateway or dispatcher of an older version is still connected. Replace it."),)
    if later := await find_later_schema(database):
        advice = "This version can run on it, but cannot re-encrypt it or restore its backups."
        return (warning("upgrade", f"A later version of Relay has applied migration {later.name}. {advice}"),)
    return ()


async def _pooler(database: Database, installation: Installation) -> Findings:
    if installation.pooler is None:
        return ()
    try:
        async with installation.pooled("relay doctor", 1, timeout=STATEMENT_SECONDS) as pooled:
            await check_pooler(installation, database, pooled)
    except CannotRun as error:
        return (failure("pooler", str(error)),)
    return (ok("pooler", "RELAY_API_POOLER_URL points to the same database"),)


async def _keys(database: Database, installation: Installation) -> Findings:
    try:
        vault = installation.vault()
        has_secrets = await check_keys(database, vault)
    except (EncryptionKeyMismatch, CannotRun) as error:
        return (failure("keys", str(error)),)
    if warnings := await key_warnings(database, vault, identify_keys=True):
        return tuple(warning("keys", message) for message in warnings)
    return (ok("keys", "The encryption keys match the database" if has_secrets else "No secrets are encrypted yet"),)


async def _server_commit(installation: Installation) -> Finding:
    """Describe how durable an accepted event is at quorum 1, which depends on the server's own settings.

    This opens a new session, because a session that overrides `synchronous_commit` cannot see the server's value.
    """
    try:
        async with installation.database(
            "relay doctor", 1, commits=CommitMode.SERVER_DEFAULT, timeout=STATEMENT_SECONDS
        ) as database:
            server = await HealthStore(database).commit_settings()
    except CannotRun as error:
        return failure("quorum", str(error))
    if not server.fsync:
        return warning("quorum", FSYNC_OFF)
    if server.unused_standbys_warning is not None:
        return warning("quorum", server.unused_standbys_warning)
    if server.standby_names:
        return ok(
            "quorum", f"Relay returns 202 once the synchronous standbys ({server.standby_names}) confirm an event"
        )
    return ok("quorum", "Relay returns 202 once an event is on the disk of one server")


async def _quorum(database: Database, installation: Installation, quorum: int) -> Findings:
    if quorum == 1:
        return (await _server_commit(installation),)
    try:
        status = await check_quorum_configuration(database, quorum)
    except QuorumNotConfigured as error:
        return (failure("quorum", str(error)),)
    if status.streaming < quorum - 1:
        return (failure("quorum", f"{status.describe_missing(quorum)}. {REMEDY}"),)
    redundancy = status.redundancy(quorum)
    if redundancy.is_lost:
        return (warning("quorum", f"{redundancy_title(redundancy)}. {describe_redundancy(redundancy)}"),)
    return (ok("quorum", f"Relay returns 202 once an event is on {quorum} of {redundancy.servers} servers"),)


async def _dispatcher(database: Database) -> Findings:
    age = await HealthStore(database).seconds_since(DISPATCHER)
    if age is None:
        return (failure("dispatcher", "No dispatcher has ever sent a heartbeat. Start one with `relay dispatcher`."),)
    if age > MAX_HEARTBEAT_AGE_SECONDS:
        return (failure("dispatcher", f"No heartbeat for {age:.0f} s. Check the dispatcher's log, or start one."),)
    return (ok("dispatcher", f"Last heartbeat {max(age, 0.0):.0f} s ago"),)
