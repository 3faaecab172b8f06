"""Check that a gateway responds at RELAY_URL and is ready."""

from __future__ import annotations

import ssl
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime

import httpx

from relay.admin.doctor.clocks import compare
from relay.admin.doctor.findings import Finding, Findings, fault, ok, warning

ANSWER_SECONDS = 4.0
"""Shorter than the check's timeout, and longer than the two seconds that `/readyz` may take."""

_GRAIN = timedelta(seconds=2)
"""The `Date` header has whole seconds and is refreshed once per second."""


@dataclass(frozen=True, slots=True)
class GatewayFound:
    """The findings, and whether the response came from Relay."""

    findings: Findings
    answered: bool


async def examine_gateway(url: str, *, trust_env: bool, verify: ssl.SSLContext | bool = True) -> GatewayFound:
    """Request `/readyz`. `trust_env` enables proxy environment variables, and `verify` configures TLS verification."""
    asked = datetime.now(UTC)
    try:
        async with httpx.AsyncClient(
            timeout=ANSWER_SECONDS, trust_env=trust_env, verify=verify, follow_redirects=False
        ) as http:
            response = await http.get(f"{url.rstrip('/')}/readyz")
    except httpx.TimeoutException:
        return _failed(f"No response from {url} within {ANSWER_SECONDS:g} s. Check the gateway's log.")
    except httpx.HTTPError as trouble:
        if (distrust := _distrust(trouble)) is not None:
            return _failed(
                f"The certificate of {url} is not trusted ({distrust}). Set SSL_CERT_FILE to its certificate "
                "authority, or use a hostname from the certificate in RELAY_URL."
            )
        why = " ".join(str(trouble).split()) or type(trouble).__name__
        return _failed(f"Cannot connect to {url} ({why}). Run `relay up` or `relay gateway`, or set RELAY_URL.")
    answered = datetime.now(UTC)
    checks = _checks(response)
    if checks is None:
        return _failed(f"The server at {url} is not Relay (status {response.status_code}). Check RELAY_URL.")
    return GatewayFound((*_told(url, checks), *_clock(response, asked, answered)), answered=True)


def _distrust(trouble: BaseException | None) -> str | None:
    """Return the reason that certificate verification failed, or None for any other error."""
    while trouble is not None:
        if isinstance(trouble, ssl.SSLCertVerificationError):
            return str(trouble.verify_message).rstrip(".")
        trouble = trouble.__cause__ or trouble.__context__
    return None


def _failed(text: str) -> GatewayFound:
    return GatewayFound((fault("gateway", text),), answered=False)


def _checks(response: httpx.Response) -> Mapping[str, str] | None:
    """Return the checks in a `/readyz` response, or None if the response is not from Relay."""
    try:
        document = response.json()
    except ValueError:
        return None
    checks = document.get("checks") if isinstance(document, dict) and "ready" in document else None
    return checks if isinstance(checks, dict) else None


def _told(url: str, checks: Mapping[str, str]) -> Findings:
    bad = {name: said for name, said in checks.items() if said != "ok"}
    if not bad:
        return (ok("gateway", f"Relay at {url} is ready"),)
    if "database" in bad:  # The other failures follow from this one.
        return (fault("gateway", f"database: {bad['database']}"),)
    return tuple(fault("gateway", f"{name}: {said}") for name, said in bad.items())


def _clock(response: httpx.Response, asked: datetime, answered: datetime) -> tuple[Finding, ...]:
    try:
        theirs = parsedate_to_datetime(response.headers["date"])
    except (KeyError, ValueError):
        return (warning("gateway clock", "The response has no Date header. A proxy may have removed it."),)
    return (compare("gateway", (theirs, theirs + _GRAIN), asked, answered),)
