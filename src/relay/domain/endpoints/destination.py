"""An endpoint as the dispatcher sees it when it builds and sends a request."""

from __future__ import annotations

from dataclasses import dataclass, field
from uuid import UUID

from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import RetryPolicy
from relay.domain.endpoints.config import (
    AckMode,
    CredentialValues,
    HttpMethod,
    OAuth2Options,
    RetryOn,
    SignatureProfile,
    TlsOptions,
)
from relay.domain.endpoints.source_link import UnmarkedPeriod
from relay.domain.vendors.signing import SigningSource


@dataclass(frozen=True, slots=True)
class Destination:
    """The endpoint configuration and secrets that a dispatcher needs to send a request."""

    endpoint_id: UUID
    tenant: str
    # Increases with every change to the endpoint. A cached copy is valid until a claimed delivery has a newer revision.
    revision: int
    name: str
    url: str
    transport: str
    signature: SignatureProfile
    ack: AckMode
    secret: Secret
    # After a secret rotation, requests are also signed with the old secret until it expires.
    previous_secret: Secret | None
    headers: tuple[tuple[str, str], ...]
    retry: RetryPolicy
    # None means that the installation's total timeout applies.
    timeout_seconds: float | None
    retry_on: RetryOn = RetryOn.TRANSIENT
    # The statuses that count as success in addition to 2xx.
    success_statuses: tuple[int, ...] = ()
    method: HttpMethod = HttpMethod.POST
    tls: TlsOptions | None = None
    oauth2: OAuth2Options | None = None
    credentials: dict[str, CredentialValues] = field(default_factory=dict)
    # The tenant's organization, if the tenant is a customer.
    organization: str | None = None
    # Whether requests may reach only public addresses, and which of the endpoint's credentials a customer set.
    public_only: bool = False
    portal_fields: tuple[str, ...] = ()
    svix_id: str | None = None
    # The endpoint's `max_in_flight` if its concurrency is adaptive, and otherwise None.
    adaptive_limit: int | None = None
    # The most concurrent requests while the receiver fails, so that new events still get a first attempt.
    failing_limit: int = 1
    # The same, for a vendor's events.
    vendor_failing_limit: int = 1
    rate_per_second: float = 0.0
    # The identifier in the trust policy of a cloud role. It is loaded only along with `credentials`.
    external_id: str | None = None
    # If the endpoint's source is a vendor's: the period in which events under that name came from the vendor. This
    # identifies those that were stored without a vendor's mark.
    unmarked_period: UnmarkedPeriod | None = None
    # Set if the endpoint has `sign_as_vendor`. It can change without a new revision.
    vendor: SigningSource | None = None
    # False for a handler that 0.4.0 created. Its URL may be signed, or be compared as a whole.
    gets_vendor_query: bool = True
    # False after an edit by an earlier release, which may have given a handler a secret of its own.
    is_link_checked: bool = True
    # The revision of the endpoint's script, or None if it has no enabled script.
    transformation_revision: int | None = None
    # Whether the endpoint has ever had a script.
    had_script: bool = False
    # A custom signature format.
    hmac: dict[str, str] | None = None
    event_id_header: str | None = None
    event_type_header: str | None = None
    user_agent: str | None = None
    source: str | None = None
    # Set for a vendor's endpoint. It replaces `retry` for the endpoint's own test events.
    test_retry: RetryPolicy | None = None
