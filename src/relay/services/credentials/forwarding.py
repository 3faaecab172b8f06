"""Create the endpoint of a source's `forward_to`, and keep it signing with the vendor's secret.

A handler that was written for Stripe or GitHub then verifies Relay's requests unchanged. The endpoint's metadata names
the source, so an export keeps the link, and removing that entry ends it.
"""

from __future__ import annotations

from relay.domain.endpoints.config import DEFAULT_TRANSPORT, Destination, RetryOn, SignatureProfile
from relay.domain.endpoints.portal import SECRET_SOURCE
from relay.services.context import Context
from relay.services.credentials.vendor_models import SourceEndpoint
from relay.services.endpoints import service, validation
from relay.services.endpoints.models import EndpointNew
from relay.services.parsing import invalid_field, parse_body
from relay.store.auth.source_rows import SourceRow
from relay.web.problems import ErrorCode, ProblemError

_PROFILES = {"stripe": SignatureProfile.STRIPE, "github": SignatureProfile.GITHUB}
"""The signature profile that repeats each provider's format."""


def check_url(ctx: Context, url: str) -> None:
    validation.validate_url(ctx.deps, DEFAULT_TRANSPORT, url)


async def create_endpoint(ctx: Context, source: SourceRow, type_prefix: str, url: str) -> SourceEndpoint:
    """Create an endpoint that has the source's name, and gets only its events."""
    assert source.vendor is not None, "only a vendor source accepts forward_to"
    fields: dict[str, object] = {
        "name": source.name,
        "url": url,
        "event_types": [f"{type_prefix}.*"],
        "filter": {"metadata": {"source": source.name}},
    }
    if not ctx.is_restricted:
        # An organization's defaults would opt out of the retry rules for vendors' events.
        fields |= {"retry": None, "retry_on": RetryOn.TRANSIENT}
    if profile := _PROFILES.get(source.vendor.provider):
        fields |= {"signature": profile, "metadata": {SECRET_SOURCE: source.name}}
    try:
        secret = source.vendor.secret if profile else None
        created = (await service.create_endpoint(ctx.client, parse_body(EndpointNew, fields), secret=secret)).value
    except ProblemError as error:
        if error.problem.code is not ErrorCode.INVALID:
            raise
        detail = f"Cannot create an endpoint named {source.name}. {error.problem.detail.removeprefix('/name: ')}"
        raise invalid_field("forward_to", detail) from None
    return SourceEndpoint(id=created.id, signature=created.signature, secret=None if profile else created.secret)


async def share_secret(ctx: Context, source: SourceRow, overlap_seconds: float) -> None:
    """Give the vendor's secret to the endpoints that name the source. Repeating this changes nothing."""
    vendor = source.vendor
    if vendor is None or vendor.secret is None or (profile := _PROFILES.get(vendor.provider)) is None:
        return
    async for endpoint in service.all_endpoints(ctx, source.tenant):
        config = endpoint.config
        # A portal user chose the settings of a `public_only` endpoint, and can read its secret.
        if config.metadata.get(SECRET_SOURCE) != source.name or config.signature is not profile or config.public_only:
            continue
        current = (await ctx.deps.destinations.read([endpoint.id])).get(endpoint.id)
        if not (isinstance(current, Destination) and current.secret == vendor.secret):
            # Each audit entry needs its own context.
            await Context(ctx.client, ctx.customer_access).endpoints.rotate_secret(
                source.tenant,
                endpoint.id,
                secret_id=ctx.new_id(),
                secret=vendor.secret,
                overlap_seconds=overlap_seconds,
                profile=profile,
            )
