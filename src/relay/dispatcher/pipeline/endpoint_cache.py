"""Cache endpoint configuration by id and revision.

Each claim returns its endpoints' current revisions, and an entry is reloaded when a claim has a newer one. A delivery
is therefore never sent with configuration older than its claim. A source has no revision, so the source of an endpoint
with `sign_as_vendor` is read after each claim.
"""

from collections import OrderedDict
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from functools import lru_cache, partial
from typing import Any
from uuid import UUID

from relay.dispatcher.pipeline.oauth2_connector import OAuth2Connector
from relay.dispatcher.pipeline.token_cache import TokenCache
from relay.domain.delivery.backoff import DEFAULT, RetryPolicy
from relay.domain.delivery.internal_failure import describe_exception
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.outcome import DEFAULT_STATUS_RULES, StatusRules
from relay.domain.delivery.vendor_retries import vendor_retry_on
from relay.domain.endpoints.config import DeliveryOptions, SignatureProfile, TlsOptions
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.endpoints.source_link import UnmarkedPeriod
from relay.domain.vendors.signing import SigningSource
from relay.store.encryption.vault import DecryptionFailed
from relay.store.endpoints.destinations import Destinations
from relay.transports.connector import Connector, Network
from relay.transports.interface import PreparedDestination
from relay.transports.message import MessageDestination
from relay.transports.registry import CHAT_TRANSPORTS, DRIVERS

MAX_CACHED_ENDPOINTS = 150_000
"""Maximum number of cached endpoints. The least recently used ones are evicted beyond this."""

ConnectorFactory = Callable[[Network], Connector[Any]]


@dataclass(frozen=True, slots=True, kw_only=True)
class CachedEndpoint:
    """An endpoint's configuration, prepared for building requests."""

    endpoint_id: UUID
    tenant: str
    revision: int
    consumer: str
    options: DeliveryOptions
    retry: RetryPolicy
    prepared: PreparedDestination
    status_rules: StatusRules = DEFAULT_STATUS_RULES
    # None unless the endpoint uses OAuth2.
    tokens: TokenCache | None = None
    organization: str | None = None
    # Creates the connector that makes the endpoint's attempts. None if each attempt is one HTTP request.
    connect: ConnectorFactory | None = None
    tls: TlsOptions | None = None
    public_only: bool = False
    # The full configuration, if the endpoint has or had a script, or may use its organization's. A retry records that
    # the script is gone.
    scripted: Destination | None = None
    # For a customer's chat, the organization whose `chat_transformation` can apply.
    script_organization: str | None = None
    # This replaces `status_rules` for a delivery that has the retry policy for vendors' events.
    vendor_status_rules: StatusRules = DEFAULT_STATUS_RULES
    # The only source whose events the endpoint receives, if it has one.
    source: str | None = None
    # The period in which only a vendor could use that source's name. An event without a vendor's mark has no other
    # sign that a vendor sent it.
    unmarked_period: UnmarkedPeriod | None = None
    # The source's options and secrets, for `sign_as_vendor`.
    vendor: SigningSource | None = None
    # For a handler, this replaces `retry` for its own test events.
    test_retry: RetryPolicy | None = None
    # Whether it is an ordinary HTTP endpoint, and not a chat or a queue.
    is_webhook: bool = False

    @property
    def ref(self) -> EndpointRef:
        return EndpointRef(self.consumer, self.tenant, self.endpoint_id)

    @property
    def uses_allowed_hosts(self) -> bool:
        return self.organization is None and not self.public_only


@dataclass(frozen=True, slots=True)
class UnusableEndpoint:
    """An endpoint that cannot be used now, for example because its secret cannot be decrypted.

    `error` is set if the cause is an unexpected exception.
    """

    ref: EndpointRef
    retry: RetryPolicy
    reason: str
    error: Exception | None = None


Prepare = Callable[[Destination], PreparedDestination]

# Endpoints with equal rules share one object.
_shared_status_rules = lru_cache(StatusRules)


class EndpointCache:
    """The endpoints that this process has loaded."""

    def __init__(self, destinations: Destinations, prepare: Prepare, *, capacity: int = MAX_CACHED_ENDPOINTS) -> None:
        self._destinations = destinations
        self._prepare = prepare
        self._capacity = capacity
        self._cache: OrderedDict[UUID, CachedEndpoint] = OrderedDict()

    async def get_many(self, claimed: Iterable[ClaimedDelivery]) -> Mapping[UUID, CachedEndpoint | UnusableEndpoint]:
        """Return each delivery's endpoint, at the claimed revision or newer. Raises `StoreUnavailable`."""
        found: dict[UUID, CachedEndpoint | UnusableEndpoint] = {}
        stale: list[UUID] = []
        handlers: dict[UUID, SigningSource] = {}
        revisions = {delivery.endpoint_id: delivery.endpoint_revision for delivery in claimed}
        for endpoint, revision in revisions.items():
            cached = self._cache.get(endpoint)
            if cached is not None and cached.revision >= revision:
                self._cache.move_to_end(endpoint)
                found[endpoint] = cached
                if cached.vendor is not None:
                    handlers[endpoint] = cached.vendor
            else:
                stale.append(endpoint)
        if handlers:
            source_names = {endpoint: source.name for endpoint, source in handlers.items()}
            current = await self._destinations.signing_sources(source_names)
            stale += [endpoint for endpoint, source in handlers.items() if current.get(endpoint) != source]
        if stale:
            found |= await self._load(stale)
        while len(self._cache) > self._capacity:
            self._cache.popitem(last=False)
        return found

    def clear(self) -> None:
        self._cache.clear()

    async def _load(self, endpoints: list[UUID]) -> dict[UUID, CachedEndpoint | UnusableEndpoint]:
        found = await self._destinations.read(endpoints)
        loaded: dict[UUID, CachedEndpoint | UnusableEndpoint] = {}
        errors: dict[UUID, Exception | None] = {}
        for endpoint in endpoints:
            entry = self._build_entry(endpoint, found.get(endpoint))
            if isinstance(entry, CachedEndpoint):
                loaded[endpoint] = self._cache[endpoint] = entry
                self._cache.move_to_end(endpoint)
            else:
                errors[endpoint] = entry
        policies = await self._destinations.retry_policies(list(errors)) if errors else {}
        for endpoint, error in errors.items():
            unknown = EndpointRef(str(endpoint), "", endpoint)
            ref, retry = policies.get(endpoint, (unknown, DEFAULT))
            loaded[endpoint] = _unusable(ref, retry, error)
        return loaded

    def _build_entry(self, endpoint: UUID, found: Destination | Exception | None) -> CachedEndpoint | Exception | None:
        """Return the cache entry, the exception that prevents one, or None if the endpoint does not exist."""
        if not isinstance(found, Destination):
            return found
        try:
            prepared = self._prepare(found)
        except Exception as error:  # noqa: BLE001 - one endpoint's error must not block the others
            return error
        tokens = self._token_cache(found)
        options = found.options
        is_svix = options.signature is SignatureProfile.SVIX
        is_webhook = DRIVERS[found.transport].is_webhook
        is_handler = is_webhook and found.test_retry is not None
        retry_on_for_vendors = vendor_retry_on(options.retry_on, is_webhook=is_webhook)
        statuses = options.success_statuses
        is_customers_chat = found.organization is not None and found.transport in CHAT_TRANSPORTS
        return CachedEndpoint(
            endpoint_id=endpoint,
            tenant=found.tenant,
            revision=found.revision,
            consumer=found.name,
            options=options,
            retry=found.retry,
            prepared=prepared,
            status_rules=_shared_status_rules(options.retry_on, statuses, is_svix, retries_blocked=is_handler),
            tokens=tokens,
            organization=found.organization,
            connect=_connector_factory(prepared, tokens),
            tls=found.tls,
            public_only=found.public_only,
            scripted=found if found.had_script or is_customers_chat else None,
            script_organization=found.organization if is_customers_chat else None,
            vendor_status_rules=_shared_status_rules(
                retry_on_for_vendors, statuses, is_svix, retries_blocked=is_webhook
            ),
            source=found.source,
            unmarked_period=found.unmarked_period,
            vendor=found.vendor,
            test_retry=found.test_retry if is_webhook else None,
            is_webhook=is_webhook,
        )

    def _token_cache(self, destination: Destination) -> TokenCache | None:
        """Return the endpoint's token cache. The token is kept unless the OAuth2 or TLS options changed."""
        if destination.oauth2 is None:
            return None
        previous = self._cache.get(destination.endpoint_id)
        tokens = None if previous is None else previous.tokens
        if tokens is not None and (tokens.options, tokens.tls) == (destination.oauth2, destination.tls):
            return tokens
        return TokenCache(destination.oauth2, destination.tls, self._destinations.shared_token(destination))


def _connector_factory(prepared: PreparedDestination, tokens: TokenCache | None) -> ConnectorFactory | None:
    if isinstance(prepared, MessageDestination):
        return prepared.connect
    return None if tokens is None else partial(OAuth2Connector, tokens)


def _unusable(ref: EndpointRef, retry: RetryPolicy, error: Exception | None) -> UnusableEndpoint:
    if error is None:
        return UnusableEndpoint(ref, retry, "the endpoint is not in the database")
    if isinstance(error, DecryptionFailed):
        return UnusableEndpoint(ref, retry, str(error))
    return UnusableEndpoint(ref, retry, describe_exception(error, "loading the endpoint"), error)
