"""Response models for endpoints, and the functions that fill them from a stored endpoint.

Fields for scalar options are generated from their declarations in `EndpointConfig`.
"""

from typing import TYPE_CHECKING, Any

from pydantic import Field, computed_field

from relay.domain.delivery.backoff import RetryPolicy, planned_retries
from relay.domain.delivery.headers import mask_headers
from relay.domain.delivery.vendor_retries import endpoint_policy, vendor_retry_on
from relay.domain.endpoints.config import (
    OPTIONS,
    BreakerHolds,
    Endpoint,
    EndpointConfig,
    EndpointState,
    Health,
    HealthStatus,
    RetryOn,
)
from relay.domain.endpoints.credentials import masked_url
from relay.domain.endpoints.options import Option
from relay.domain.endpoints.signing import signed_endpoint_id
from relay.domain.ids import ENDPOINT, write
from relay.domain.warnings import WarningCode, coded
from relay.services.customer_uids import TenantUid
from relay.services.endpoints.credentials.models import OAuth2Shown, TlsShown, shown_model, shown_values
from relay.services.endpoints.filters.models import WARNINGS_HELP
from relay.services.endpoints.models import Transport, with_options
from relay.services.endpoints.secrets.models import PUBLIC_KEY_HELP, SECRET_HELP
from relay.services.endpoints.transformations.models import TransformationShown
from relay.services.endpoints.warnings import describe_rotation, endpoint_warnings
from relay.services.fields import EndpointText, Timestamp
from relay.services.response_model import ResponseModel, WarningText
from relay.transports.registry import CREDENTIALS, DRIVERS
from relay.web import timestamps

if TYPE_CHECKING:
    from relay.services.deps import ServiceDeps

    # A type checker cannot see the fields that `with_options` adds, so it takes their types from the declarations.
    _OptionTypes = EndpointConfig
else:
    _OptionTypes = type("_OptionTypes", (), {})

CLOSED_BY_HELP = (
    "Why deliveries to the endpoint are currently blocked, such as `breaker` (the circuit breaker) or "
    "`rate_limit`. A delivery's `waiting_for` uses the same values."
)
FAILING_SINCE_HELP = "The first failure since the last success. Null unless `health` is `failing`."
LAST_ERROR_HELP = (
    "Why the latest attempt failed: a status such as `http_503`, an error class such as `tls_certificate`, "
    "`transformation_failed`, `signing_failed`, or `rejected` by a pull consumer or chat platform. "
    "Null unless `health` is `failing`."
)
OPENS_AT_HELP = "When deliveries stop being blocked for the reason in `closed_by`. Null if that time is unknown."
_SHOWN_CREDENTIALS = {name: (shown_model(credential) | None, ...) for name, credential in CREDENTIALS.items()}


def _response_field(option: Option) -> tuple[object, object]:
    """Return the type and the Pydantic field of an option in a response."""
    examples = [option.default] if type(option.default) in (int, float) else None
    annotation = (option.value_type | None) if option.nullable else option.value_type
    return annotation, Field(examples=examples)


class VendorRules(ResponseModel):
    """The rules that vendors' events follow instead of the endpoint's options of the same names."""

    retry: dict[str, Any]
    retry_on: RetryOn
    breaker_holds: BreakerHolds


@with_options(_response_field, _SHOWN_CREDENTIALS)
class EndpointShown(ResponseModel, _OptionTypes):
    """An endpoint."""

    id: EndpointText
    tenant: str = Field(examples=["acct_acme"])
    tenant_uid: TenantUid = None
    name: str = Field(examples=["ledger"])
    url: str = Field(
        description="Possible credentials appear as `***` unless your key has the `admin` scope. Empty for `pull`.",
        examples=["https://ledger.example.com/hooks/relay"],
    )
    transport: Transport
    source: str | None
    sign_as_vendor: bool
    event_types: list[str] = Field(examples=[["invoice.*"]])  # type: ignore[assignment]  # JSON has no tuples
    wildcard_sources: list[str]  # type: ignore[assignment]  # JSON has no tuples
    filter: dict[str, Any] | None
    transformation: TransformationShown | None  # type: ignore[assignment]  # the variables can be masked
    channels: list[str]  # type: ignore[assignment]  # JSON has no tuples
    uid: str | None
    retry: dict[str, Any] | None
    retry_duration_seconds: int = Field(
        description="About how long `retry` lasts, from the first attempt to the last.", examples=[1410]
    )
    vendor_rules: VendorRules | None = Field(
        description="Null if all events follow the endpoint's own options, as at a vendor source's handler."
    )
    headers: dict[str, str] = Field(
        description="Values that may be credentials appear as `***`. Sending `***` back keeps the stored value."
    )
    success_statuses: list[int]  # type: ignore[assignment]  # JSON has no tuples
    metadata: dict[str, str]
    tls: TlsShown | None  # type: ignore[assignment]  # the key is masked
    oauth2: OAuth2Shown | None  # type: ignore[assignment]  # the secret is masked
    hmac: dict[str, str] | None
    rotation_warning: str | None = Field(
        description="What a rotation would do, if `hmac` has room for only one signature. Read it before you rotate.",
        examples=[None],
    )
    public_only: bool = Field(
        description="Whether a portal session or restricted key has chosen a URL, which rules out private networks."
    )
    state: EndpointState
    state_reason: str | None
    is_turned_off: bool = Field(
        description="Whether it is disabled with `skip` and keeps no new events for a recovery."
    )
    health: HealthStatus
    failing_since: Timestamp | None = Field(description=FAILING_SINCE_HELP)
    last_error: str | None = Field(description=LAST_ERROR_HELP)
    closed_by: str | None = Field(description=CLOSED_BY_HELP)
    opens_at: Timestamp | None = Field(description=OPENS_AT_HELP)
    public_key: str | None = Field(description=PUBLIC_KEY_HELP)
    signed_endpoint_id: str | None = Field(
        description="The ID that a Standard Webhooks library needs along with `public_key`."
    )
    previous_secret_expires_at: Timestamp | None
    created_at: Timestamp
    updated_at: Timestamp
    warnings: list[WarningText] = Field(description=WARNINGS_HELP, examples=[[]])

    @computed_field(examples=[[]])  # type: ignore[prop-decorator]  # mypy supports no decorator above `property`
    @property
    def subscription_warnings(self) -> list[str]:
        """The `warnings` about a source that does not exist, or about a subscription to Relay's own events."""
        return [str(warning) for warning in self.warnings if coded(warning).code == WarningCode.SUBSCRIPTION]

    @classmethod
    def of(cls, endpoint: Endpoint, deps: ServiceDeps, *, full_url: bool) -> EndpointShown:
        return cls(**_fields(endpoint, deps, full_url=full_url))


class EndpointCreated(EndpointShown):
    """A new endpoint and its secret."""

    secret: str = Field(description=SECRET_HELP, examples=["whsec_C2FVsBQI..."])


class EndpointPage(ResponseModel):
    """A page of endpoints, newest first."""

    data: list[EndpointShown]
    next_cursor: str | None


def created_endpoint(endpoint: Endpoint, deps: ServiceDeps, secret: str) -> EndpointCreated:
    return EndpointCreated(**_fields(endpoint, deps, full_url=True), secret=endpoint.public_key or secret)


def health_fields(health: Health) -> dict[str, Any]:
    return {
        "health": health.status,
        "failing_since": timestamps.write_optional(health.failing_since),
        "last_error": health.last_error,
    }


def config_fields(config: EndpointConfig, *, full_url: bool) -> dict[str, Any]:
    return {
        "name": config.name,
        "url": config.url if full_url else masked_url(config),
        "transport": config.transport,
        "source": config.source,
        "sign_as_vendor": config.sign_as_vendor,
        "event_types": list(config.event_types),
        "wildcard_sources": list(config.wildcard_sources),
        "filter": config.filter,
        "transformation": config.transformation and TransformationShown.of(config.transformation, with_values=full_url),
        "warnings": endpoint_warnings(config),
        "channels": list(config.channels),
        "uid": config.uid,
        "retry": config.retry,
        "headers": mask_headers(config.headers),
        "success_statuses": list(config.success_statuses),
        "metadata": config.metadata,
        "hmac": config.hmac,
        "tls": TlsShown.of(config.tls) if config.tls else None,
        "oauth2": OAuth2Shown.of(config.oauth2) if config.oauth2 else None,
        **{name: shown_values(credential, config.credentials.get(name)) for name, credential in CREDENTIALS.items()},
        **{option.name: getattr(config, option.name) for option in OPTIONS},
        "public_only": config.public_only,
    }


def _vendor_rules(config: EndpointConfig, default_retry: RetryPolicy) -> VendorRules | None:
    """Return the retry rules for vendors' events, or None if they are the same as the endpoint's own."""
    own = endpoint_policy(default_retry, config)
    policy = own.for_vendors
    retry_on = vendor_retry_on(config.retry_on, is_webhook=DRIVERS[config.transport].is_webhook)
    if policy is None:
        return None
    if policy == own and retry_on == config.retry_on and config.breaker_holds == BreakerHolds.RETRIES:
        return None
    retry = config.retry if policy.schedule and config.retry else policy.numbers()
    return VendorRules(retry=retry, retry_on=retry_on, breaker_holds=BreakerHolds.RETRIES)


def _fields(endpoint: Endpoint, deps: ServiceDeps, *, full_url: bool) -> dict[str, Any]:
    _, retry_seconds = planned_retries(endpoint_policy(deps.limits.retry, endpoint.config))
    return {
        "id": write(ENDPOINT, endpoint.id),
        "tenant": endpoint.tenant,
        **config_fields(endpoint.config, full_url=full_url),
        "retry_duration_seconds": round(retry_seconds),
        "vendor_rules": _vendor_rules(endpoint.config, deps.limits.retry) if endpoint.has_vendor_source else None,
        "rotation_warning": describe_rotation(deps, endpoint),
        "state": endpoint.state,
        "state_reason": endpoint.state_reason,
        "is_turned_off": endpoint.is_turned_off,
        **health_fields(endpoint.health),
        "closed_by": endpoint.closed_by,
        "opens_at": timestamps.write_optional(endpoint.opens_at),
        "public_key": endpoint.public_key,
        "signed_endpoint_id": endpoint.public_key
        and signed_endpoint_id(endpoint.config.signature, endpoint.id, endpoint.config.svix_id),
        "previous_secret_expires_at": timestamps.write_optional(endpoint.previous_secret_expires_at),
        "created_at": timestamps.write(endpoint.created_at),
        "updated_at": timestamps.write(endpoint.updated_at),
    }
