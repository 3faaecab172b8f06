"""Diagnose an installation from this machine (`relay doctor`).

The checks run concurrently, each with a timeout, and change nothing. The checks of deliveries read the API's
documents. With database access, this process produces them, and otherwise a gateway does.

"The shell's settings" are those in the environment of this command. The running gateways and dispatchers publish their
own in the database, and those take precedence as the "effective" settings.
"""

import asyncio
import ssl
from collections.abc import Awaitable, Callable
from dataclasses import replace

from relay.app.installation import find_installation
from relay.app.wiring.embedded import SERVICE_SETTINGS_ADVICE, NoDatabase, names_a_server
from relay.app.wiring.retention import retention_windows
from relay.operations.doctor import deliveries, machine
from relay.operations.doctor.backlog import diagnose_backlog
from relay.operations.doctor.backups import diagnose_backups
from relay.operations.doctor.broker import diagnose_broker, diagnose_shared_stream
from relay.operations.doctor.database import diagnose_database
from relay.operations.doctor.documents import Documents
from relay.operations.doctor.entries import without_notes
from relay.operations.doctor.findings import (
    CHECK_TIMEOUT_SECONDS,
    NO_RESPONSE,
    NOT_CHECKED,
    Finding,
    Findings,
    Level,
    failure,
    ok,
    skipped,
    warning,
    with_timeout,
)
from relay.operations.doctor.gateway import GatewayDiagnosis, diagnose_gateway
from relay.operations.doctor.in_process import InProcessDocuments
from relay.operations.doctor.notices import diagnose_emails
from relay.operations.doctor.receivers import diagnose_receivers
from relay.operations.doctor.running import RunningSettings, read_running_settings
from relay.operations.doctor.sessions import diagnose_snapshots
from relay.operations.doctor.size import diagnose_size
from relay.operations.doctor.sources import diagnose_secret_copies
from relay.operations.threads import DaemonThreadExecutor
from relay.process.errors import CannotRun
from relay.settings import Settings, SettingsError
from relay.store.db.database import Database
from relay.store.encryption.vault import Vault

__all__ = ["Finding", "Findings", "Level", "failure", "run_checks"]

_DATABASE_CHECKS = (
    "database",
    "role",
    "database clock",
    "connections",
    "schema",
    "keys",
    "quorum",
    "locks",
    "size",
    "backups",
    "snapshots",
    "retention",
    "jobs",
    "sources",
    "email",
    "service settings",
)
"""The checks that are listed as skipped if this shell has no database access."""


async def run_checks(
    settings: Settings, *, endpoint: str | None, is_local: bool, verify: ssl.SSLContext | bool = True
) -> Findings:
    """Run all checks and return their findings in a fixed order.

    `endpoint` limits the checks of stored data to one endpoint. `is_local` means that RELAY_URL points to this machine.
    `verify` is httpx's TLS verification option. This function replaces the event loop's default executor.
    """
    asyncio.get_running_loop().set_default_executor(DaemonThreadExecutor())
    gateway = asyncio.create_task(_diagnose_gateway(settings, verify=verify), name="gateway")
    # Without a database, use the API if the shell sets RELAY_URL or an API key, or if a gateway responds.
    if await _lacks_database(settings) and (names_a_server() or (await gateway).is_relay):
        return await _check_without_database(settings, await gateway, endpoint, is_local=is_local)
    findings = await _check_with_database(settings, gateway, endpoint)
    if is_local or settings.database_url is not None:
        return findings
    # The database was the embedded one, but RELAY_URL is not local, so there may be two installations.
    findings += await _check_remote_too(settings, await gateway, endpoint)
    return tuple(dict.fromkeys(findings))  # Remove duplicates, in case they are the same installation.


async def _check_remote_too(settings: Settings, gateway: GatewayDiagnosis, endpoint: str | None) -> Findings:
    """Return the problems at RELAY_URL, which may be a different installation from the embedded one."""
    text = (
        f"The database checks describe the embedded server in {settings.data_dir}, which may not be the Relay at "
        f"{settings.url}. To check only that Relay, set RELAY_DATA_DIR to an empty directory."
    )
    findings = [warning("installation", text)]
    if gateway.readiness.get("database") == "ok":
        for finding in await deliveries.diagnose_through_api(settings, endpoint):
            if finding.check == Documents.check:
                # The API could not be read, for example without a key. That is only a warning, because RELAY_URL may
                # be the public name of this machine, whose database was checked.
                findings.append(replace(finding, level=Level.WARNING))
            elif finding.level is not Level.OK:
                findings.append(finding)
    return tuple(findings)


async def _lacks_database(settings: Settings) -> bool:
    try:
        async with asyncio.timeout(CHECK_TIMEOUT_SECONDS):
            await asyncio.to_thread(find_installation, settings)
    except NoDatabase:
        return True
    except CannotRun, SettingsError, TimeoutError:
        return False  # The `database` check reports this.
    return False


async def _check_without_database(
    settings: Settings, gateway: GatewayDiagnosis, endpoint: str | None, *, is_local: bool
) -> Findings:
    """Check through the API, and check this machine.

    This shell may lack the service's settings, so a local check that passes is reported as skipped.
    """
    local_checks: list[Awaitable[Findings]] = [
        _in_thread("settings", lambda: machine.diagnose_settings(settings)),
        _diagnose_tls(settings),
        diagnose_broker(settings),
    ]
    not_run: tuple[str, ...] = _DATABASE_CHECKS if endpoint is None else (*_DATABASE_CHECKS, "connection test")
    if is_local and not gateway.is_relay:  # A full disk or a port in use may be why the gateway is down.
        local_checks += [_diagnose_disk(settings), *_port_checks(settings)]
    else:
        binds = (settings.bind, settings.metrics_bind, settings.testkit_bind)
        not_run = (*not_run, "disk", *(f"port {bind.port}" for bind in binds))
    api_findings, *groups = await asyncio.gather(_api_checks(settings, gateway, endpoint), *local_checks)
    local_findings = [finding for group in groups for finding in group]
    problems = [finding for finding in local_findings if finding.level is not Level.OK]
    checks_with_problems = {finding.check for finding in problems}
    passed = [finding.check for finding in local_findings if finding.check not in checks_with_problems]
    skipped_names = dict.fromkeys((*not_run, *passed))
    if any(finding.check == "quorum" for finding in api_findings):
        del skipped_names["quorum"]
    reason = f"{NOT_CHECKED}, because this shell lacks the service's settings. {SERVICE_SETTINGS_ADVICE}"
    return (*gateway.findings, *api_findings, *problems, *(skipped(name, reason) for name in skipped_names))


async def _api_checks(settings: Settings, gateway: GatewayDiagnosis, endpoint: str | None) -> Findings:
    if gateway.readiness.get("database") != "ok":
        reason = f"{NOT_CHECKED}, because the gateway or its database is unavailable."
        return tuple(skipped(name, reason) for name in ("dispatcher", *deliveries.CHECKS))
    findings = await deliveries.diagnose_through_api(settings, endpoint)
    if gateway.readiness.get("dispatcher") == "ok":
        return (*findings, ok("dispatcher", "The gateway sees a recent heartbeat"))
    return (*findings, failure("dispatcher", "No recent heartbeat. Check the dispatcher's log, or start one."))


async def _check_with_database(
    settings: Settings, gateway: Awaitable[GatewayDiagnosis], endpoint: str | None
) -> Findings:
    running = asyncio.create_task(read_running_settings(settings), name="running settings")
    checks = _InstallationChecks(settings, running, gateway, endpoint)
    database = asyncio.create_task(checks.database(), name="database")
    groups = await asyncio.gather(
        checks.settings(),
        checks.tls(),
        checks.disk(after=database),
        *_port_checks(settings),
        checks.gateway(),
        checks.broker(),
        database,
    )
    return tuple(finding for findings in groups for finding in findings)


class _InstallationChecks:
    """The checks that wait for the running services' settings or for the gateway's response."""

    def __init__(
        self,
        shell: Settings,
        running: Awaitable[RunningSettings],
        gateway: Awaitable[GatewayDiagnosis],
        endpoint: str | None,
    ) -> None:
        self._shell = shell
        self._running = running
        self._gateway = gateway
        self._endpoint = endpoint
        self._pending_deliveries = 0

    async def settings(self) -> Findings:
        running = await self._running
        return (*await _in_thread("settings", lambda: machine.diagnose_settings(running.settings)), *running.findings)

    async def tls(self) -> Findings:
        # Check the RELAY_CA_FILE that the dispatchers use. This shell's may be valid although they run without it.
        return await _diagnose_tls(replace(self._shell, ca_file=(await self._effective_settings()).ca_file))

    async def disk(self, *, after: Awaitable[Findings]) -> Findings:
        await after  # The database checks set `_pending_deliveries`.
        return await _diagnose_disk(self._shell, self._pending_deliveries)

    async def gateway(self) -> Findings:
        return (await self._gateway).findings

    async def broker(self) -> Findings:
        return await diagnose_broker(await self._effective_settings())

    async def database(self) -> Findings:
        return await diagnose_database(self._shell, self._effective_settings, self._contents)

    async def _contents(self, database: Database) -> Findings:
        """Check the stored endpoints, deliveries and backups, or only the selected endpoint."""
        vault = await asyncio.to_thread(_find_vault, self._shell)
        effective, endpoint = await self._effective_settings(), self._endpoint
        receivers = await diagnose_receivers(database, effective, endpoint, self._has_unknown_settings, vault=vault)
        documents = InProcessDocuments(database, effective, vault)
        if endpoint is not None:
            # A finding's `note` is its short form. A report on one endpoint prints every finding in full.
            state = await deliveries.diagnose_deliveries(documents, endpoint)
            limits = await deliveries.diagnose_limits(documents, endpoint)
            problems = [finding for finding in state if finding.level in (Level.WARNING, Level.FAULT)]
            return without_notes(tuple(dict.fromkeys((*receivers, *problems, *limits))))
        size = await diagnose_size(database, retention_windows(effective))
        self._pending_deliveries = 0 if database.disk is None else database.disk.pending_deliveries
        return (
            *await diagnose_shared_stream(effective, database),
            # Both can report the same client certificate.
            *dict.fromkeys((*receivers, *await deliveries.diagnose_deliveries(documents))),
            *await diagnose_secret_copies(database, vault),
            *await diagnose_emails(database),
            *size,
            *await diagnose_backups(database, self._shell),
            *await diagnose_snapshots(database),
            *await diagnose_backlog(database, retention_windows(effective)),
        )

    async def _effective_settings(self) -> Settings:
        return (await self._running).settings

    async def _has_unknown_settings(self) -> bool:
        """Return whether Relay is running but has not published its settings."""
        return (await self._gateway).is_relay and not (await self._running).is_known


async def _diagnose_tls(settings: Settings) -> Findings:
    groups = await asyncio.gather(
        _in_thread("authorities", machine.diagnose_ca_bundle),
        _in_thread("authorities", lambda: machine.diagnose_ca_file(settings)),
        _in_thread("certificate", lambda: machine.diagnose_certificate(settings)),
    )
    return tuple(finding for findings in groups for finding in findings)


async def _diagnose_disk(settings: Settings, pending_deliveries: int = 0) -> Findings:
    return await _in_thread("disk", lambda: machine.diagnose_disk(settings, pending_deliveries))


def _port_checks(settings: Settings) -> list[Awaitable[Findings]]:
    return [
        _in_thread("ports", lambda: machine.diagnose_port(settings.bind, "RELAY_BIND")),
        _in_thread("ports", lambda: machine.diagnose_port(settings.metrics_bind, "RELAY_METRICS_BIND")),
        _in_thread("ports", lambda: machine.diagnose_port(settings.testkit_bind, "RELAY_TESTKIT_BIND", required=False)),
    ]


def _find_vault(settings: Settings) -> Vault | None:
    try:
        return find_installation(settings).vault()
    except CannotRun:
        return None  # The `keys` check reports this.


async def _diagnose_gateway(settings: Settings, *, verify: ssl.SSLContext | bool) -> GatewayDiagnosis:
    try:
        async with asyncio.timeout(CHECK_TIMEOUT_SECONDS):
            return await diagnose_gateway(settings.url, verify=verify)
    except TimeoutError:
        timed_out = failure(
            "gateway", f"{NO_RESPONSE} from {settings.url} within {CHECK_TIMEOUT_SECONDS:g} s. Check the gateway's log."
        )
        return GatewayDiagnosis((timed_out,), is_relay=False)


async def _in_thread(check: str, work: Callable[[], Findings]) -> Findings:
    return await with_timeout(
        check, asyncio.to_thread(work), "The machine is overloaded, or its file system is not responding."
    )
