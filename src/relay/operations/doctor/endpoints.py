"""Check the endpoints' subscriptions, certificates and keys, or report the status of one endpoint."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from relay.domain.endpoints.status import EndpointStatus, classify_endpoint
from relay.operations.doctor import problems, sources
from relay.operations.doctor.ack_keys import diagnose_ack_keys
from relay.operations.doctor.documents import Documents, Listing
from relay.operations.doctor.findings import MAX_LISTED, Finding, Findings, Subject, failure, ok, skipped, warning
from relay.operations.doctor.receivers import certificate_findings
from relay.wording.causes import cause

if TYPE_CHECKING:
    from relay.api_responses import EndpointShown, OpenProblemShown, PassedEventsShown, SignalsShown

_PASSED = "passed events"


async def diagnose_endpoints(api: Documents) -> Findings:
    listing = await api.endpoints()
    findings = (*sources.subscription_findings(listing.items), *_check_certificates(listing.items))
    findings += await diagnose_ack_keys(api, listing.items)
    if listing.is_complete:
        return findings
    text = f"The subscriptions, certificates and keys of only {len(listing.items):,} endpoints were checked."
    return (*findings, skipped("endpoints", text))


def passed_findings(signals: Sequence[SignalsShown]) -> Findings:
    """Offer the events that passed an endpoint while it was turned off."""
    findings = [_passed_finding(offer) for response in signals for offer in response.get("passed_events", ())]
    if any(response.get("passed_events_incomplete") for response in signals):
        findings.append(skipped(_PASSED, "Not every endpoint that was turned off was checked."))
    return tuple(findings)


def _passed_finding(offer: PassedEventsShown) -> Finding:
    dismiss = f"To drop them instead, run `relay endpoints dismiss {offer['endpoint_id']} --tenant {offer['tenant']}`."
    return warning(_PASSED, f"{offer['name']}: {offer['text']} {dismiss}", Subject(offer["tenant"], offer["name"]))


def _check_certificates(endpoints: Sequence[EndpointShown]) -> Iterator[Finding]:
    for endpoint in endpoints:
        if endpoint["state"] == "active" and (tls := endpoint["tls"]):
            yield from certificate_findings(Subject(endpoint["tenant"], endpoint["name"]), tls["client_certificate"])


async def find_endpoints(api: Documents, id_or_name: str) -> Listing[EndpointShown]:
    """Find the endpoints with this ID or name. Failing ones come first."""
    if endpoint_with_id := await api.endpoint(id_or_name):
        return Listing([endpoint_with_id], is_complete=True)
    listing = await api.endpoints(search=id_or_name)
    matches = [endpoint for endpoint in listing.items if id_or_name in (endpoint["id"], endpoint["name"])]
    matches.sort(key=lambda endpoint: endpoint["health"] != "failing")
    return Listing(matches[:MAX_LISTED], listing.is_complete and len(matches) <= MAX_LISTED)


async def diagnose_endpoint(api: Documents, id_or_name: str) -> Findings:
    listing = await find_endpoints(api, id_or_name)
    matches = listing.items
    signals = [await api.signals(tenant) for tenant in {endpoint["tenant"] for endpoint in matches}]
    listed = [problem for response in signals for problem in response["problems"]]
    findings = [_endpoint_finding(endpoint, listed) for endpoint in matches]
    findings += _check_certificates(matches)
    matched_ids = {endpoint["id"] for endpoint in matches}
    offers = {offer["endpoint_id"]: offer for response in signals for offer in response.get("passed_events", ())}
    findings += [_passed_finding(offer) for endpoint_id, offer in offers.items() if endpoint_id in matched_ids]
    findings += await diagnose_ack_keys(api, matches)
    if not matches:
        findings.append(failure("endpoints", f"No endpoint is named {id_or_name!r}. See `relay endpoints list`."))
    if not listing.is_complete:
        findings.append(warning("endpoints", "More endpoints may match. Set RELAY_TENANT to check one tenant's."))
    return tuple(findings)


def _endpoint_finding(endpoint: EndpointShown, listed: Sequence[OpenProblemShown]) -> Finding:
    """Report an endpoint's open problems, or else its status. It is a fault if its latest attempt failed."""
    check, tenant = f"endpoint {endpoint['name']}", endpoint["tenant"]
    report = failure if endpoint["health"] == "failing" else warning
    if texts := [problems.describe(problem) for problem in listed if problem["subject_id"] == endpoint["id"]]:
        return report(check, " ".join(texts))
    status = classify_endpoint(endpoint["state"], endpoint["failing_since"])
    target = f"{endpoint['id']} --tenant {tenant}"
    if status.is_stopped:
        return report(check, f"It is {status}. Run `relay endpoints resume {target}`.")
    if status is EndpointStatus.FAILING:
        error = cause(endpoint["last_error"]).label if endpoint["last_error"] else "Repeated failures"
        return failure(check, f"{error}. Run `relay deliveries list --endpoint {target}`.")
    if endpoint["health"] == "ok":
        return ok(check, f"The latest attempt succeeded (tenant {tenant})")
    return skipped(check, f"It has had no delivery yet (tenant {tenant}). Send it a test event.")
