"""Tell a tenant how to trust Relay's AWS identity, and verify its IAM role before an endpoint is saved.

Relay assumes every tenant's role with the same identity. A role must therefore require its tenant's external ID, or
another tenant could use it. A customer that sets the credentials itself has a separate ID (`by_customer`).
"""

from importlib.util import find_spec
from typing import Any

from pydantic import Field

from relay.domain.delivery.request import ErrorClass, OutboundRequest, SendResult
from relay.domain.endpoints import portal
from relay.domain.endpoints.config import EndpointConfig
from relay.services.context import Context, query
from relay.services.response_model import ResponseModel
from relay.store.auth.tenants import TenantStore
from relay.transports.aws.connector.client import Attempt
from relay.transports.aws.connector.keys import Role
from relay.transports.aws.credentials import AWS
from relay.transports.aws.resources import Resource, parse_resource
from relay.transports.aws.route import Route
from relay.transports.connector import SendFailed
from relay.transports.kafka.msk import msk_resource
from relay.transports.kafka.url import KafkaUrl, parse_kafka_url
from relay.web.errors import FieldError, ProblemError, invalid, pointer

VERIFICATION_SECONDS = 15.0

_USE_TRUST_POLICY = "Give the role the trust policy from the endpoint form or GET /v1/aws-identity."


class AwsIdentity(ResponseModel):
    """The values that an IAM role needs in order to trust Relay for one tenant."""

    principal: str | None = Field(
        description="The ARN that Relay runs as, or null if this installation does not support roles.",
        examples=["arn:aws:iam::123456789012:role/relay"],
    )
    external_id: str = Field(
        description="Your external ID in this tenant. It never changes. A customer's differs from its organization's.",
        examples=["3f1c9a7be2d04c58a6b1f0e49d27c835"],
    )
    trust_policy: dict[str, Any] | None = Field(
        description="The role's trust policy, or null if `principal` is null.", examples=[None]
    )


@query(portal=True)
async def get_aws_identity(ctx: Context) -> AwsIdentity:
    principal = ctx.deps.platforms.aws_principal
    external_id = await _external_id(ctx, by_customer=ctx.customer_access is not None)
    statement = {
        "Effect": "Allow",
        "Principal": {"AWS": principal},
        "Action": "sts:AssumeRole",
        "Condition": {"StringEquals": {"sts:ExternalId": external_id}},
    }
    policy = {"Version": "2012-10-17", "Statement": [statement]} if principal else None
    return AwsIdentity(principal=principal, external_id=external_id, trust_policy=policy)


async def verify_identity(ctx: Context, config: EndpointConfig) -> None:
    """Check AWS credentials that use Relay's identity instead of an access key.

    Raise `ProblemError` if they would not work, or if their role does not require the external ID.
    """
    credentials = AWS.read(config.credentials)
    if credentials is None or credentials.access_key is not None:
        return
    field = "role_arn" if credentials.role_arn else "use_relay_identity"
    if ctx.deps.platforms.aws_principal is None:
        raise _invalid(field, "This is not turned on here. Use an access key. An operator can set RELAY_AWS_PRINCIPAL.")
    if find_spec("botocore") is None:
        raise _invalid(field, "Relay's `aws` extra is not installed. Ask the operator to install it.")
    if credentials.role_arn:
        external_id = await _external_id(ctx, by_customer=portal.has_customer_credentials(config))
        route = Route(_resource(config), credentials, ctx.deps.platforms, ctx.tenant, external_id)
        await _verify_role(ctx, Role(route, credentials.role_arn))


def _resource(config: EndpointConfig) -> Resource:
    """Return the AWS resource that the endpoint sends to. For a Kafka URL, that is a topic in Amazon MSK."""
    url = parse_kafka_url(config.url)
    return msk_resource(url) if isinstance(url, KafkaUrl) else parse_resource(config.transport, config.url)


async def _external_id(ctx: Context, *, by_customer: bool) -> str:
    tenant_external_id = await ctx.deps.store(TenantStore).external_id(ctx.tenant)
    return portal.external_id(tenant_external_id, by_customer=by_customer)


async def _verify_role(ctx: Context, role: Role) -> None:
    """Reject the role unless Relay can assume it with the external ID, and cannot assume it without."""
    runtime = ctx.deps.runtime
    deadline = runtime.monotonic() + VERIFICATION_SECONDS

    async def send(request: OutboundRequest) -> SendResult:
        request.uses_allowed_hosts = not ctx.egress.for_customer
        return await ctx.deps.send_request(request)

    attempt = Attempt(send=send, clock=runtime.monotonic, deadline=deadline, timestamp=int(runtime.now().timestamp()))
    try:
        await role.assume(attempt)
        is_protected = await role.requires_external_id(attempt)
    except SendFailed as failure:
        remedy = _USE_TRUST_POLICY if failure.result.error_class is ErrorClass.MISCONFIGURED else "Try again later."
        raise _invalid("role_arn", f"Verification failed: {str(failure).rstrip('.')}. {remedy}") from None
    if not is_protected:
        detail = f"The role works without your external ID, so others could use it. {_USE_TRUST_POLICY}"
        raise _invalid("role_arn", detail)


def _invalid(field: str, detail: str) -> ProblemError:
    return invalid([FieldError(pointer(AWS.name, field), detail)])
