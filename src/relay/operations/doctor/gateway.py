"""Check that a gateway responds at RELAY_URL and is ready."""

import ssl
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime

import httpx

from relay.api_client.connections import AsyncTransport
from relay.app.installation import one_line
from relay.command_errors import CommandFailed
from relay.domain.exception_chains import causes
from relay.operations.doctor.clocks import compare_clocks
from relay.operations.doctor.findings import NO_RESPONSE, Finding, Findings, failure, ok, warning

RESPONSE_TIMEOUT_SECONDS = 4.0
"""The timeout for the `/readyz` request. It must exceed the two seconds that `/readyz` can take, and stay below
`CHECK_TIMEOUT_SECONDS`.
"""

_DATE_PRECISION = timedelta(seconds=2)
"""How far the `Date` header may lag: up to one second from rounding, and one more because the server caches it."""


@dataclass(frozen=True, slots=True)
class GatewayDiagnosis:
    """The findings of the gateway check, and whether the server that responded is Relay."""

    findings: Findings
    is_relay: bool
    readiness: Mapping[str, str] = field(default_factory=dict)
    """The checks in the `/readyz` response."""


async def diagnose_gateway(url: str, *, verify: ssl.SSLContext | bool = True) -> GatewayDiagnosis:
    """Check the gateway's readiness and clock by requesting `/readyz`. `verify` is passed to httpx."""
    sent_at = datetime.now(UTC)
    try:
        async with httpx.AsyncClient(
            timeout=RESPONSE_TIMEOUT_SECONDS, transport=AsyncTransport(url, verify), follow_redirects=False
        ) as http:
            response = await http.get(f"{url.rstrip('/')}/readyz")
    except CommandFailed as unusable_proxy:
        return _failed(str(unusable_proxy))
    except httpx.TimeoutException:
        return _failed(f"{NO_RESPONSE} from {url} within {RESPONSE_TIMEOUT_SECONDS:g} s. Check the gateway's log.")
    except httpx.HTTPError as error:
        if (tls_error := _certificate_error(error)) is not None:
            return _failed(
                f"The certificate of {url} is not trusted ({tls_error}). Set SSL_CERT_FILE to its certificate "
                "authority, or change RELAY_URL to a hostname that the certificate covers."
            )
        reason = one_line(error) or type(error).__name__
        return _failed(f"Cannot connect to {url} ({reason}). Start the gateway, or correct RELAY_URL.")
    received_at = datetime.now(UTC)
    checks = _parse_readiness(response)
    if checks is None:
        redirect = f", a redirect to {response.headers['location']}" if response.has_redirect_location else ""
        return _failed(f"The server at {url} is not Relay (status {response.status_code}{redirect}). Check RELAY_URL.")
    findings = (*_readiness_findings(url, checks), *_clock_findings(response, sent_at, received_at))
    return GatewayDiagnosis(findings, is_relay=True, readiness=checks)


def _certificate_error(error: BaseException | None) -> str | None:
    """Return the reason that certificate verification failed, or None for any other error."""
    for cause in causes(error):
        if isinstance(cause, ssl.SSLCertVerificationError):
            return str(cause.verify_message).rstrip(".")
    return None


def _failed(text: str) -> GatewayDiagnosis:
    return GatewayDiagnosis((failure("gateway", text),), is_relay=False)


def _parse_readiness(response: httpx.Response) -> Mapping[str, str] | None:
    """Return the checks in a `/readyz` response, or None if the response is not from Relay."""
    try:
        document = response.json()
    except ValueError:
        return None
    checks = document.get("checks") if isinstance(document, dict) and "ready" in document else None
    return checks if isinstance(checks, dict) else None


def _readiness_findings(url: str, checks: Mapping[str, str]) -> Findings:
    failing = {name: status for name, status in checks.items() if status != "ok"}
    if not failing:
        return (ok("gateway", f"Relay at {url} is ready"),)
    if "database" in failing:  # A database failure causes the other failures, so report only that one.
        return (failure("gateway", f"database: {failing['database']}"),)
    findings = []
    for name, status in failing.items():
        if name == "disk":  # The doctor's own disk check decides whether a full disk is a failure.
            findings.append(warning("gateway", f"{name}: {status}"))
        else:
            findings.append(failure("gateway", f"{name}: {status}"))
    return tuple(findings)


def _clock_findings(response: httpx.Response, sent_at: datetime, received_at: datetime) -> tuple[Finding, ...]:
    try:
        remote_time = parsedate_to_datetime(response.headers["date"])
    except KeyError, ValueError:
        return (warning("gateway clock", "The response has no Date header. A proxy may have removed it."),)
    return (compare_clocks("gateway", (remote_time, remote_time + _DATE_PRECISION), sent_at, received_at),)
