"""Warn about subscriptions that get nothing and endpoints that copy a vendor's secret.

A "flow" is the route of events from a source to its endpoints. A subscription to operational events, which Relay itself
sends, gets nothing if the tenant has them turned off.
"""

import asyncio
from collections.abc import Sequence
from typing import TYPE_CHECKING

from relay.app.installation import one_line
from relay.operations.doctor.documents import Documents, until_timeout
from relay.operations.doctor.findings import (
    MAX_LISTED,
    NOT_CHECKED,
    Finding,
    Findings,
    Subject,
    failure,
    skipped,
    warning,
)
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.encryption.vault import Vault
from relay.store.endpoints.secret_copies import SecretCopies
from relay.wording.commands import commands_in_tenant

if TYPE_CHECKING:
    from relay.api_responses import EndpointShown


_CHECK = "sources"
_FLOWS_SECONDS = 3.0
_COMPARE_SECONDS = 5.0


async def diagnose_secret_copies(database: Database, vault: Vault | None) -> Findings:
    """Name the endpoints that use a vendor's secret, but also receive events that are posted with an API key.

    Such events would look like the vendor's. Without a `vault`, nothing is checked: the `keys` check reports that.
    """
    if vault is None:
        return ()
    findings: list[Finding] = []
    try:
        async with asyncio.timeout(_COMPARE_SECONDS):
            async for tenant, name, sources in SecretCopies(database, vault).exposed():
                text = f"{name}: It signs API keys' events with the secret of {' and '.join(sources)}."
                findings.append(
                    _finding(tenant, f"{text} If it is their handler, set its source. Otherwise, rotate its secret.")
                )
    except TimeoutError:
        unfinished = skipped(_CHECK, f"{NOT_CHECKED} in time: whether the other endpoints sign with a source's secret.")
        return (*_shortened(findings), unfinished)
    except StoreUnavailable as error:
        return (failure(_CHECK, one_line(error)),)
    return _shortened(findings)


async def diagnose_flows(api: Documents, tenants: Sequence[str | None]) -> Findings:
    """Report the warnings that the API returns for each source. They include those about the source's endpoints."""
    findings: list[Finding] = []
    checked = 0
    for tenant in until_timeout(tenants, _FLOWS_SECONDS):
        sources = await api.sources(tenant)
        for source in sources.items:
            findings += _source_findings(source["tenant"], source["name"], source.get("warnings", ()))
        if not sources.is_complete:
            findings.append(skipped(_CHECK, f"Only {len(sources.items)} sources of one tenant were checked."))
        checked += 1
    unchecked = [skipped(_CHECK, f"Only {checked} tenants were checked.")] if checked < len(tenants) else []
    return (*_shortened(findings), *unchecked)


def subscription_findings(endpoints: Sequence[EndpointShown]) -> Findings:
    """Report the endpoints' warnings about a deleted source or about operational events. No source has these."""
    findings = []
    for endpoint in endpoints:
        texts = endpoint.get("subscription_warnings", ())
        findings += [_finding(endpoint["tenant"], f"{endpoint['name']}: {text}") for text in texts]
    return _shortened(findings)


def _source_findings(tenant: str, source: str, warnings: Sequence[str]) -> list[Finding]:
    subject = Subject(tenant, source, is_source=True)
    return [_finding(tenant, commands_in_tenant(text, tenant), subject) for text in warnings]


def _finding(tenant: str, text: str, *subjects: Subject) -> Finding:
    return warning(_CHECK, f"{text} (tenant {tenant})", *subjects)


def _shortened(findings: Sequence[Finding]) -> Findings:
    more = warning(_CHECK, "More sources or endpoints have warnings. Fix these, then check again.")
    return (*findings[:MAX_LISTED], more) if len(findings) > MAX_LISTED else tuple(findings)
