"""Check this machine's settings, ports, disk space and TLS files."""

from __future__ import annotations

import errno
import shutil
import ssl
import time
from pathlib import Path

import httpx

from relay.admin.doctor.findings import Finding, Findings, fault, ok, warning
from relay.app.wiring.broker import broker_address
from relay.net import NoAuthorities
from relay.net.ca_bundle import find
from relay.process.errors import CannotRun
from relay.process.sockets import listen, url_of
from relay.settings import Bind, Settings, SettingsError, cautions
from relay.web.server.tls import tls_of

PORT_SECONDS = 2.0

NEARLY_FULL, FULL = 0.10, 0.02
"""Fractions of the disk that are free. PostgreSQL stops when it has no space for WAL."""

GIB = 1 << 30
ENOUGH_BYTES = 20 * GIB
"""This much free space is always enough, regardless of the disk's size."""


def examine_settings(settings: Settings) -> Findings:
    """Report invalid or inadvisable settings."""
    try:
        broker_address(settings)
    except SettingsError as refused:
        return tuple(fault("settings", line) for line in str(refused).splitlines())
    told = [warning("settings", each) for each in cautions(settings)]
    return tuple(told) or (ok("settings", "All valid. See `relay config`."),)


def examine_authorities() -> Findings:
    """Check the CA bundle used to verify endpoints."""
    try:
        bundle = find(None)
    except NoAuthorities as nowhere:
        return (fault("authorities", f"{str(nowhere).rstrip('.')}. Install the ca-certificates package."),)
    try:
        count = len(ssl.create_default_context(cafile=str(bundle)).get_ca_certs())
    except (OSError, ssl.SSLError) as unreadable:
        return (fault("authorities", f"Cannot read {bundle} ({unreadable}). Install the ca-certificates package."),)
    if not count:
        return (fault("authorities", f"{bundle} contains no certificates. Install the ca-certificates package."),)
    return (ok("authorities", f"{count} in {bundle}"),)


def examine_certificate(settings: Settings) -> Findings:
    """Check the gateway's certificate and its client certificate authorities, if configured."""
    try:
        tls = tls_of(settings)
    except CannotRun as trouble:
        return (fault("certificate", str(trouble)),)
    if tls is None:
        return ()
    fits = ok("certificate", f"{tls.certificate} matches its key")
    return (fits,) if tls.client_ca is None else (fits, _client_authorities(tls.context(), tls.client_ca))


def _client_authorities(context: ssl.SSLContext, path: Path) -> Finding:
    """Check whether any client certificate authority in `context` has expired."""
    count, now = context.cert_store_stats()["x509"], time.time()
    over = sum(ssl.cert_time_to_seconds(str(each["notAfter"])) < now for each in context.get_ca_certs())
    if over:
        return warning(
            "client authorities",
            f"{over} of {count} in {path} have expired. Certificates that they signed are rejected.",
        )
    return ok("client authorities", f"{count} in {path}")


def examine_disk(settings: Settings) -> Findings:
    """Check the free space for the embedded server. An external server's disk cannot be checked."""
    if settings.database_url is not None:
        return ()
    folder = settings.data_dir.expanduser().absolute()
    try:
        usage = shutil.disk_usage(_there(folder))
    except OSError as trouble:
        return (fault("disk", f"Cannot access {folder}: {trouble.strerror}."),)
    share = usage.free / usage.total if usage.total else 0.0
    text = f"{usage.free / GIB:.1f} GiB free for {folder}, {share:.0%} of the disk"
    if share < FULL and usage.free < ENOUGH_BYTES:
        return (fault("disk", f"{text}. Free up space now, or the database will stop."),)
    if share < NEARLY_FULL and usage.free < ENOUGH_BYTES:
        return (warning("disk", f"{text}. Free up space soon."),)
    return (ok("disk", text),)


def _there(folder: Path) -> Path:
    """Return the directory, or its nearest ancestor that exists."""
    return next(each for each in (folder, *folder.parents) if each.exists())


def examine_port(
    bind: Bind, setting: str, *, scheme: str = "http", needed: bool = True, within: float = PORT_SECONDS
) -> Findings:
    """Check that the port is free or that Relay is already listening on it."""
    check = f"port {bind.port}"
    try:
        listen(bind, setting).close()
    except CannotRun as trouble:
        if isinstance(trouble.__cause__, OSError) and trouble.__cause__.errno == errno.EADDRINUSE:
            return (_holder(check, bind, str(trouble), scheme, needed=needed, within=within),)
        return (fault(check, str(trouble)),)
    return (ok(check, f"{bind} is free ({setting})"),)


def _holder(check: str, bind: Bind, text: str, scheme: str, *, needed: bool, within: float) -> Finding:
    """Report a port that is in use. Relay is recognized by its `/healthz` response."""
    url = url_of(bind, scheme)
    try:
        answer = httpx.get(
            f"{url}/healthz",
            timeout=within,
            trust_env=False,
            verify=False,  # noqa: S501 - The request only identifies the listener and sends no secrets.
        )
        is_ours = "status" in answer.json()
    except (httpx.HTTPError, ValueError, TypeError):
        is_ours = False
    if is_ours:
        return ok(check, f"Relay is listening at {url}")  # Other addresses that `bind` covers are not checked.
    text = f"{text} The process does not respond like Relay."
    return fault(check, text) if needed else warning(check, text)
