"""Diagnose an installation from this machine (`relay doctor`).

The checks run concurrently, each with a timeout, and change nothing.
"""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Callable

from relay.admin.doctor import machine
from relay.admin.doctor.backlog import examine_standing
from relay.admin.doctor.broker import examine_broker, examine_strangers
from relay.admin.doctor.database import examine_database
from relay.admin.doctor.findings import CHECK_SECONDS, Finding, Findings, Level, bounded, fault
from relay.admin.doctor.gateway import GatewayFound, examine_gateway
from relay.admin.doctor.receivers import examine_receivers
from relay.admin.doctor.threads import LeftAlone
from relay.app.wiring.retention import windows_of
from relay.settings import Settings
from relay.store.db.database import Database

__all__ = ["Finding", "Findings", "Level", "examine", "fault"]


async def examine(
    settings: Settings, *, endpoint: str | None, is_here: bool, verify: ssl.SSLContext | bool = True
) -> Findings:
    """Run all checks and return their findings in a fixed order.

    `is_local` means that RELAY_URL points to this machine, so no proxy is used. `verify` configures TLS verification
    for that URL. This replaces the event loop's default executor with one that uses daemon threads.
    """
    asyncio.get_running_loop().set_default_executor(LeftAlone())
    gateway = asyncio.create_task(_gateway(settings, trust_env=not is_here, verify=verify), name="gateway")

    async def elsewhere() -> bool:
        return (await gateway).answered and not is_here

    async def gateways() -> Findings:
        return (await gateway).findings

    async def answers() -> bool:
        return (await gateway).answered

    async def further(database: Database) -> Findings:
        receivers = await examine_receivers(database, settings, endpoint, answers)
        if endpoint is not None:
            return receivers
        strangers = await examine_strangers(settings, database)
        return (*strangers, *receivers, *await examine_standing(database, windows_of(settings)))

    scheme = "http" if settings.tls_cert is None else "https"
    groups = await asyncio.gather(
        _in_thread("settings", lambda: machine.examine_settings(settings)),
        _in_thread("authorities", machine.examine_authorities),
        _in_thread("certificate", lambda: machine.examine_certificate(settings)),
        _in_thread("disk", lambda: machine.examine_disk(settings)),
        _in_thread("ports", lambda: machine.examine_port(settings.bind, "RELAY_BIND", scheme=scheme)),
        _in_thread("ports", lambda: machine.examine_port(settings.metrics_bind, "RELAY_METRICS_BIND")),
        _in_thread("ports", lambda: machine.examine_port(settings.testkit_bind, "RELAY_TESTKIT_BIND", needed=False)),
        gateways(),
        examine_broker(settings),
        examine_database(settings, elsewhere, further),
    )
    return tuple(finding for findings in groups for finding in findings)


async def _gateway(settings: Settings, *, trust_env: bool, verify: ssl.SSLContext | bool) -> GatewayFound:
    try:
        async with asyncio.timeout(CHECK_SECONDS):
            return await examine_gateway(settings.url, trust_env=trust_env, verify=verify)
    except TimeoutError:
        late = fault("gateway", f"No response from {settings.url} within {CHECK_SECONDS:g} s. Check the gateway's log.")
        return GatewayFound((late,), answered=False)


async def _in_thread(check: str, work: Callable[[], Findings]) -> Findings:
    return await bounded(
        check, asyncio.to_thread(work), "The machine is overloaded, or its file system is not responding."
    )
