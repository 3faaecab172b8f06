"""Check this machine's settings, ports, disk space and TLS files."""

import errno
import os
import shutil
import ssl
import time
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import httpx
from cryptography import x509

from relay.app.wiring.broker import broker_address
from relay.app.wiring.sender import private_cas
from relay.domain.disk import DiskState, DiskStatus
from relay.net import CaBundleNotFound
from relay.net.ca_bundle import find
from relay.operations.doctor.findings import Finding, Findings, failure, ok, warning
from relay.portability.paths import is_present
from relay.process.errors import CannotRun
from relay.process.sockets import listen, local_url
from relay.settings import BindAddress, Settings, SettingsError, memory_warnings, security_warnings
from relay.settings.loader import variable_warnings
from relay.store.disk.volume import Volume
from relay.web.auth.certificates import EXPIRY_WARNING_SECONDS
from relay.web.server.tls import tls_from_settings
from relay.wording.disk import REMEDY, TITLES, format_space

PORT_TIMEOUT_SECONDS = 2.0

NEARLY_FULL, FULL = 0.10, 0.02
"""The disk check warns if the free fraction of the disk is below `NEARLY_FULL`, and fails if it is below `FULL`.
PostgreSQL stops when the disk is full.
"""

GIB = 1 << 30
ENOUGH_FREE_BYTES = 20 * GIB
"""The disk check always passes if at least this many bytes are free."""


def diagnose_settings(settings: Settings) -> Findings:
    try:
        broker_address(settings)
    except SettingsError as error:
        return tuple(failure("settings", line) for line in str(error).splitlines())
    warnings = [
        warning("settings", text)
        for text in (*security_warnings(settings), *memory_warnings(settings), *variable_warnings(os.environ))
    ]
    return tuple(warnings) or (ok("settings", "All valid. See `relay admin config`."),)


def diagnose_ca_bundle() -> Findings:
    try:
        bundle = find(None)
    except CaBundleNotFound as error:
        return (failure("authorities", f"{str(error).rstrip('.')}. Install the ca-certificates package."),)
    try:
        count = len(ssl.create_default_context(cafile=str(bundle)).get_ca_certs())
    except (OSError, ssl.SSLError) as unreadable:
        return (failure("authorities", f"Cannot read {bundle} ({unreadable}). Install the ca-certificates package."),)
    if not count:
        return (failure("authorities", f"{bundle} contains no certificates. Install the ca-certificates package."),)
    return (ok("authorities", f"{count} in {bundle}"),)


def diagnose_ca_file(settings: Settings) -> Findings:
    try:
        count = private_cas(settings).count("BEGIN CERTIFICATE")
    except CannotRun as error:
        return (failure("authorities", str(error)),)
    return (ok("authorities", f"{count} in {settings.ca_file}"),) if count else ()


def diagnose_certificate(settings: Settings) -> Findings:
    """Check the gateway's certificate and its client certificate authorities, if configured."""
    try:
        tls = tls_from_settings(settings)
    except CannotRun as error:
        return (failure("certificate", str(error)),)
    if tls is None:
        return ()
    own = _own_certificate_finding(tls.certificate)
    return (own,) if tls.client_ca is None else (own, _client_ca_finding(tls.context(), tls.client_ca))


def _own_certificate_finding(path: Path) -> Finding:
    """Check the dates of the gateway's certificate. Its intermediates may include an expired cross-signature."""
    try:
        certificate = x509.load_pem_x509_certificate(path.read_bytes())
    except ValueError as error:  # OpenSSL, which serves it, is more lenient.
        return warning("certificate", f"The dates of {path} could not be read: {error}. Check them yourself.")
    begins_at, ends_at = certificate.not_valid_before_utc, certificate.not_valid_after_utc
    now = datetime.now(UTC)
    remedy = "Renew it, and restart the gateway."
    if now < begins_at:
        return failure("certificate", f"{path} is not valid until {begins_at:%Y-%m-%d %H:%M} UTC. Check the clock.")
    if ends_at < now:
        return failure("certificate", f"{path} expired on {ends_at:%Y-%m-%d}. {remedy}")
    if ends_at < now + timedelta(seconds=EXPIRY_WARNING_SECONDS):
        return warning("certificate", f"{path} expires on {ends_at:%Y-%m-%d}. {remedy}")
    return ok("certificate", f"{path} matches its key, and is valid until {ends_at:%Y-%m-%d}")


def _client_ca_finding(context: ssl.SSLContext, path: Path) -> Finding:
    """Warn if any CA certificate that is used to verify client certificates has expired."""
    count, now = context.cert_store_stats()["x509"], time.time()
    expired = sum(ssl.cert_time_to_seconds(str(cert["notAfter"])) < now for cert in context.get_ca_certs())
    if expired:
        return warning(
            "client authorities",
            (
                f"{expired} of {count} CA certificates in {path} have expired. Client certificates that they "
                "signed are rejected."
            ),
        )
    return ok("client authorities", f"{count} in {path}")


def diagnose_disk(settings: Settings, pending_deliveries: int = 0) -> Findings:
    """Check the free disk space for the embedded database. The disk of an external database cannot be checked."""
    if settings.database_url is not None:
        return ()
    directory = settings.data_dir.expanduser().absolute()
    try:
        existing = next(path for path in (directory / "pg", directory, *directory.parents) if is_present(path))
        space = replace(Volume(existing).measure(), pending_deliveries=pending_deliveries)
        usage = shutil.disk_usage(existing)
    except OSError as error:
        return (failure("disk", f"Cannot access {directory}: {error.strerror}."),)
    free_fraction = usage.free / usage.total if usage.total else 0.0
    state = DiskStatus(space, None).state
    text = f"{format_space(space.available)} of {format_space(space.total)} available for new events in {directory}"
    if not usage.total:
        text = f"The file system of {directory} does not report its size"
    if state is DiskState.FULL:
        return (failure("disk", f"{text}. {TITLES[state]}. {REMEDY}"),)
    if free_fraction < FULL and usage.free < ENOUGH_FREE_BYTES:
        return (failure("disk", f"{text}. Free up space now, or Relay will reject events."),)
    if state is DiskState.LOW or (free_fraction < NEARLY_FULL and usage.free < ENOUGH_FREE_BYTES):
        return (warning("disk", f"{text}. {TITLES[DiskState.LOW]}. {REMEDY}"),)
    return (ok("disk", text),)


def diagnose_port(
    bind: BindAddress,
    setting: str,
    *,
    required: bool = True,
    within: float = PORT_TIMEOUT_SECONDS,
) -> Findings:
    """Check that the port is free or that Relay is already listening on it."""
    check = f"port {bind.port}"
    try:
        listen(bind, setting).close()
    except CannotRun as error:
        if isinstance(error.__cause__, OSError) and error.__cause__.errno == errno.EADDRINUSE:
            return (_port_in_use_finding(check, bind, str(error), required=required, within=within),)
        return (failure(check, str(error)),)
    return (ok(check, f"{bind} is free ({setting})"),)


def _port_in_use_finding(check: str, bind: BindAddress, text: str, *, required: bool, within: float) -> Finding:
    # The running Relay may use TLS although this shell's settings do not.
    for url in (local_url(bind, "http"), local_url(bind, "https")):
        if _is_relay(url, within):
            return ok(check, f"Relay is listening at {url}")  # Other addresses that `bind` covers are not checked.
    text = f"{text} That process does not appear to be Relay."
    return failure(check, text) if required else warning(check, text)


def _is_relay(url: str, within: float) -> bool:
    """Recognize Relay by sending a GET to a route that does not allow one.

    Many servers respond to `/healthz` as Relay does, but few return errors in its JSON format.
    """
    try:
        response = httpx.get(
            f"{url}/v1/events",
            timeout=within,
            trust_env=False,
            verify=False,  # noqa: S501 - The request only identifies the listener and sends no secrets.
        )
        return response.json()["status"] == response.status_code and "code" in response.json()
    except httpx.HTTPError, KeyError, ValueError, TypeError:
        return False
