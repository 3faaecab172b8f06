"""Check that each active endpoint is reachable from this machine, without sending it a request.

A probe only opens a connection. The egress settings decide which addresses Relay may connect to.
"""

import asyncio
import time
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from uuid import UUID

from relay.app.dispatcher import send_limits
from relay.app.installation import one_line
from relay.app.wiring.egress import egress_policy, platform_settings
from relay.app.wiring.sender import log_sender_bug
from relay.domain import ids
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.egress.masking import mask_error
from relay.domain.egress.policy import check_url
from relay.domain.egress.rejection import EgressRejection
from relay.domain.egress.url import parse_url
from relay.domain.endpoints.config import TlsOptions
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.health import RecentAttempt
from relay.domain.plurals import count_of
from relay.domain.telemetry.events import Process
from relay.net import CaBundleNotFound, ca_bundle
from relay.net.dialer import Dialer
from relay.operations.doctor.findings import Finding, Findings, Subject, failure, ok, warning
from relay.process.errors import CannotRun
from relay.services.endpoints.credentials.pem import expiry_warnings
from relay.settings import Origin, Settings
from relay.settings.parsers import BIND
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.db.inspection import DatabaseInspector, EndpointAddress
from relay.store.encryption.vault import Vault
from relay.store.endpoints.destinations import Destinations
from relay.store.endpoints.health import EndpointHealthReader
from relay.store.maintenance.service_settings import running_service_settings
from relay.transports.registry import DRIVERS

PROBE_TIMEOUT_SECONDS = 4.0
"""The maximum time to wait for a connection to one endpoint."""

MAX_ENDPOINTS = 200
"""The maximum number of endpoints to check. They are checked concurrently."""

MAX_CERTIFICATES = 10_000

_EGRESS_SETTINGS = (
    "RELAY_EGRESS_ALLOW_HOSTS",
    "RELAY_ALLOW_PRIVATE_ENDPOINTS",
    "RELAY_REQUIRE_HTTPS",
    "RELAY_ALLOWED_PORTS",
    "RELAY_EGRESS_ALLOW_CIDRS",
)


async def _not_running() -> bool:
    return False


async def diagnose_receivers(
    database: Database,
    settings: Settings,
    endpoint: str | None,
    is_relay_running: Callable[[], Awaitable[bool]] = _not_running,
    *,
    within: float = PROBE_TIMEOUT_SECONDS,
    vault: Vault | None = None,
) -> Findings:
    """Check that all active endpoints are reachable, or only the endpoint with the given name or ID.

    `within` limits each connection attempt, in seconds. `vault` decrypts the endpoints' TLS options. Without it, they
    are probed with the installation's CAs.
    """
    inspector = DatabaseInspector(database)
    findings: list[Finding] = []
    try:
        settings = await _with_dispatcher_binds(database, settings)
        if endpoint is None:
            addresses = await inspector.endpoints(MAX_ENDPOINTS + 1)  # One more shows whether there are others.
            for tenant, name, chain in await inspector.client_certificates(MAX_CERTIFICATES):
                findings += certificate_findings(Subject(tenant, name), chain)
        else:
            addresses = await inspector.find_endpoints(endpoint, _parse_id(endpoint))
        tls_by_endpoint = {} if vault is None else await _tls_options(database, vault, settings, addresses)
        urls, queues = _split_urls_and_queues(addresses[:MAX_ENDPOINTS], settings)
        queue_findings = await _diagnose_queues(database, queues)
    except StoreUnavailable as error:
        return (failure("endpoints", one_line(error)),)
    if not addresses:
        return (_no_endpoints(endpoint), *findings)
    # If this shell has only the default egress settings, the running Relay may have looser ones that it has not saved
    # in the database. The endpoints that the defaults reject therefore share one warning, and are not probed.
    rejected: tuple[EndpointAddress, ...] = ()
    if _has_default_egress(settings) and await is_relay_running():
        rejected = await asyncio.to_thread(_rejected_by_policy, urls, settings)
    allowed = {address: url for address, url in urls.items() if address not in rejected}
    probed = await _probe_all(allowed, tls_by_endpoint, settings, within)
    findings += [*_egress_mismatch(rejected), *probed, *queue_findings]
    for address in addresses:
        if endpoint is not None and (tls := tls_by_endpoint.get(address.id)):
            findings += certificate_findings(Subject(address.tenant, address.name), tls.client_certificate)
    if len(addresses) > MAX_ENDPOINTS:
        findings.append(
            warning("endpoints", f"Only {MAX_ENDPOINTS} endpoints were checked. Use --endpoint to check another.")
        )
    return tuple(findings)


def certificate_findings(endpoint: Subject, chain: str | None) -> list[Finding]:
    texts = expiry_warnings(chain, datetime.now(UTC))
    return [warning("client certificate", f"{endpoint.name} ({endpoint.tenant}): {text}", endpoint) for text in texts]


async def _with_dispatcher_binds(database: Database, settings: Settings) -> Settings:
    """Return the settings with the running dispatcher's listen addresses, which its egress policy blocks."""
    published = (await running_service_settings(database)).get(Process.DISPATCHER.value, {})
    if "bind" not in published:
        return settings
    return replace(settings, bind=BIND.parse(published["bind"]), metrics_bind=BIND.parse(published["metrics_bind"]))


async def _tls_options(
    database: Database, vault: Vault, settings: Settings, endpoints: tuple[EndpointAddress, ...]
) -> dict[UUID, TlsOptions]:
    """Return the TLS options by endpoint. Omit those that cannot be decrypted: the `keys` check reports them."""
    destinations = Destinations(database, vault, default_retry=settings.retry)
    loaded = await destinations.read([endpoint.id for endpoint in endpoints])
    options = {}
    for endpoint_id, destination in loaded.items():
        if isinstance(destination, Destination) and destination.tls is not None:
            options[endpoint_id] = destination.tls
    return options


def _has_default_egress(settings: Settings) -> bool:
    # `FOLLOWS` marks a default that depends on RELAY_ALLOW_PRIVATE_ENDPOINTS.
    return all(settings.origin(name) in (Origin.DEFAULT, Origin.FOLLOWS) for name in _EGRESS_SETTINGS)


def _rejected_by_policy(urls: Mapping[EndpointAddress, str], settings: Settings) -> tuple[EndpointAddress, ...]:
    """Return the endpoints whose URLs the egress policy rejects before DNS resolution."""
    policy = egress_policy(settings)
    return tuple(endpoint for endpoint, url in urls.items() if isinstance(check_url(policy, url), EgressRejection))


def _egress_mismatch(rejected: tuple[EndpointAddress, ...]) -> Findings:
    if not rejected:
        return ()
    count = count_of(len(rejected), "active endpoint")
    example = rejected[0].name if len(rejected) == 1 else f"{rejected[0].name}, …"
    text = (
        f"{count} ({example}) would be blocked by the outbound network settings in "
        "this shell. If Relay runs with the same settings, deliveries to blocked endpoints are `refused`. "
        "If Relay runs with other settings (as with `relay up --dev`), "
        f"export its values of {', '.join(_EGRESS_SETTINGS)} and run this check again."
    )
    return (warning("egress", text),)


def _no_endpoints(endpoint: str | None) -> Finding:
    if endpoint is None:
        return ok("endpoints", "No endpoints to probe. A customer's endpoint is probed only with --endpoint ID.")
    return failure("endpoints", f"No endpoint is named {endpoint!r}. See `relay endpoints list`.")


def _parse_id(text: str) -> UUID | None:
    try:
        return ids.parse(ids.ENDPOINT, text)
    except ids.InvalidId:
        return None


async def _probe_all(
    urls: Mapping[EndpointAddress, str], tls: Mapping[UUID, TlsOptions], settings: Settings, within: float
) -> Findings:
    try:
        limits = send_limits(settings)
        ca_bundle.find(limits.ca_file)
        probe = Dialer(
            policy=await asyncio.to_thread(egress_policy, settings),
            limits=replace(limits, connect_seconds=min(limits.connect_seconds, within)),
            clock=time.monotonic,
            on_error=log_sender_bug,
        )
    except CaBundleNotFound, CannotRun:
        return ()  # The `authorities` check reports this.
    try:
        probes = (_probe_endpoint(probe, endpoint, url, tls.get(endpoint.id)) for endpoint, url in urls.items())
        return tuple(await asyncio.gather(*probes))
    finally:
        probe.close()


def _split_urls_and_queues(
    endpoints: Sequence[EndpointAddress], settings: Settings
) -> tuple[dict[EndpointAddress, str], list[EndpointAddress]]:
    """Return the URLs to probe, and the endpoints that have none, such as queues and buckets."""
    urls, queues = {}, []
    for endpoint in endpoints:
        url = DRIVERS[endpoint.transport].server_url(endpoint.url, platform_settings(settings))
        if url is None:
            queues.append(endpoint)
        else:
            urls[endpoint] = url
    return urls, queues


async def _probe_endpoint(probe: Dialer, endpoint: EndpointAddress, url: str, tls: TlsOptions | None) -> Finding:
    error = await probe.check(url, tls, public_only=endpoint.public_only, for_customer=endpoint.is_customer)
    check = f"endpoint {endpoint.name}"
    if error is None:
        return ok(check, f"{_host_and_port(url)} is reachable (tenant {endpoint.tenant})")
    return failure(
        check, f"{_host_and_port(url)}: {error} (tenant {endpoint.tenant})", Subject(endpoint.tenant, endpoint.name)
    )


def _host_and_port(url: str) -> str:
    """Return a URL's host and port, omitting the path and query, which may hold secrets.

    An invalid URL is hidden entirely, because its secret parts cannot be identified.
    """
    target = parse_url(url)
    if isinstance(target, EgressRejection):
        return "The endpoint's URL"
    return target.host_and_port


async def _diagnose_queues(database: Database, endpoints: Sequence[EndpointAddress]) -> Findings:
    """Report the latest attempts to queues and buckets, which cannot be probed without sending them a message."""
    by_tenant = defaultdict(list)
    for endpoint in endpoints:
        by_tenant[endpoint.tenant].append(endpoint.id)
    latest = {}
    for tenant, endpoint_ids in by_tenant.items():
        for health in await EndpointHealthReader(database).get_many(tenant, endpoint_ids):
            if health.attempts:
                latest[health.queue.endpoint_id] = health.attempts[0]
    return tuple(_queue_finding(endpoint, latest.get(endpoint.id)) for endpoint in endpoints)


def _queue_finding(endpoint: EndpointAddress, latest: RecentAttempt | None) -> Finding:
    if latest is None or latest.outcome_class is OutcomeClass.SUCCESS:
        return ok("endpoints", f"{endpoint.name} was not probed. To check a queue or bucket, send it a test event.")
    # An attempt has no reason if its event was erased.
    cause = mask_error(latest.reason) or latest.error_class
    text = f"The latest attempt failed: {cause} (tenant {endpoint.tenant})"
    note = f"The latest attempt at {endpoint.name} failed: {cause}"
    return warning(f"endpoint {endpoint.name}", text, Subject(endpoint.tenant, endpoint.name), note=note)
