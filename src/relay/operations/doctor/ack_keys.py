"""Find the endpoints that use explicit acks, but have no key with which to send them."""

from collections.abc import Sequence
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from relay.operations.doctor.documents import Documents
from relay.operations.doctor.findings import MAX_LISTED, Finding, Findings, Subject, skipped, warning
from relay.wording.commands import create_consume_key, in_tenant

if TYPE_CHECKING:
    from relay.api_responses import EndpointShown, KeyShown

CHECK = "ack keys"


async def diagnose_ack_keys(api: Documents, endpoints: Sequence[EndpointShown]) -> Findings:
    explicit = [endpoint for endpoint in endpoints if endpoint["ack"] == "explicit"]
    if not explicit:
        return ()
    keys = await api.keys()
    if not keys.items and api.sees_own_key:  # Relay has no keys yet, so acks need none.
        return ()
    now = datetime.now(UTC)
    with_key = {key["endpoint"] for key in keys.items if _is_active(key, now)}
    without_key = [endpoint for endpoint in explicit if endpoint["id"] not in with_key]
    if without_key and not keys.is_complete:
        text = f"Only {len(keys.items):,} keys were checked. To check one tenant's, set RELAY_TENANT."
        return (skipped(CHECK, text),)
    findings = list(map(_missing_key, without_key[:MAX_LISTED]))
    if unlisted := len(without_key[MAX_LISTED:]):
        findings.append(warning(CHECK, f"{unlisted:,} more endpoints have none. Fix these, and check again."))
    return tuple(findings)


def _is_active(key: KeyShown, now: datetime) -> bool:
    return key["expires_at"] is None or datetime.fromisoformat(key["expires_at"]) > now


def _missing_key(endpoint: EndpointShown) -> Finding:
    name, tenant = endpoint["name"], endpoint["tenant"]
    command = in_tenant(create_consume_key(name), tenant)
    text = f"{name} uses explicit acks, but has no `consume` key to send them with. Run `{command}`."
    return warning(CHECK, text, Subject(tenant, name))
