"""Find an endpoint's likely mistakes before a customer saves it."""

from collections.abc import Collection
from typing import Any
from uuid import UUID

import msgspec

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.events.operational import RESERVED_PREFIX
from relay.domain.events.routing import ALL, matching_patterns, subscribes
from relay.domain.filters.event import FilterInput
from relay.domain.filters.pattern import stored_filter
from relay.domain.preview import TRIED_FIELDS
from relay.services.catalog.choices import list_subscribed_examples
from relay.services.catalog.versions import other_versions_types
from relay.services.context import Context, query
from relay.services.endpoints.duplicates import duplicate_warnings
from relay.services.endpoints.models import EndpointChange, EndpointNew
from relay.services.endpoints.preparation import prepare_endpoint
from relay.services.endpoints.service import load_endpoint
from relay.services.endpoints.snapshot import TenantSnapshot
from relay.services.preview.service import preview_endpoint, preview_new_endpoint
from relay.web.errors import ErrorCode, ProblemError
from relay.wording.impact import unreached_findings
from relay.wording.stakes import Stake

_REPEATED_URL = "You already have an endpoint with this URL. An event that matches both would arrive twice."
_ALL_TYPES = "This endpoint will get events of every type, including future ones. To get fewer, choose their types."
_NO_EXAMPLES = "The filter matches none of the examples in the event catalog. Check its fields and values."
_NO_EVENTS = "None of your recent events would reach this endpoint. Check its event types, channels and filter."


@query(portal=True)
async def find_mistakes(
    ctx: Context,
    endpoint_id: UUID | None,
    body: EndpointNew | EndpointChange,
    catalog: Collection[str],
    *,
    is_narrowed: bool,
) -> list[Stake]:
    """Check the URL and the subscription. `is_narrowed` means that the endpoint will have a filter or channels."""
    current = None if endpoint_id is None else await load_endpoint(ctx, endpoint_id)
    prepared = await prepare_endpoint(ctx, current, body, TenantSnapshot(ctx), warns=False)
    stakes = [Stake("repeated_url", _REPEATED_URL)] if await duplicate_warnings(ctx, current, prepared.config) else []
    if current and ALL in prepared.config.event_types and ALL not in current.config.event_types:
        stakes.append(Stake("all_types", _ALL_TYPES))
    warnings = await _warn_of_unreached(ctx, endpoint_id, body, prepared.config, catalog, is_narrowed=is_narrowed)
    if body.model_fields_set & {"event_types", "channels"}:
        warnings += await _warn_of_other_versions(ctx, prepared.config)
    if warnings:
        stakes.append(Stake("unreached", " ".join(warnings)))
    return stakes


async def _warn_of_other_versions(ctx: Context, config: EndpointConfig) -> list[str]:
    """Warn if the endpoint names a type that its payload version does not have."""
    missing = await other_versions_types(ctx.client, config.channels) & set(config.event_types)
    if not missing:
        return []
    names = ", ".join(sorted(missing)[:5])
    return [f"This endpoint's version does not have {names}. The event catalog shows which version does."]


async def _warn_of_unreached(
    ctx: Context,
    endpoint_id: UUID | None,
    body: EndpointNew | EndpointChange,
    config: EndpointConfig,
    catalog: Collection[str],
    *,
    is_narrowed: bool,
) -> list[str]:
    """Warn if no recent event would reach the endpoint, and name the types that its new channels would stop."""
    if body.model_fields_set.isdisjoint(TRIED_FIELDS):
        return []
    try:
        if isinstance(body, EndpointNew):
            impact = await preview_new_endpoint(ctx.client, body)
        else:
            assert endpoint_id is not None, "a change has an endpoint"
            impact = (await preview_endpoint(ctx.client, endpoint_id, body, as_active=True)).impact
    except ProblemError as rejection:
        if rejection.problem.code is not ErrorCode.RATE_LIMITED:
            raise
        return ["We could not check these settings against your recent events."]
    remaining = sum(part.current for part in impact.breakdown) - impact.removed + impact.added
    warnings = []
    if impact.checked and not remaining:
        # An event of another type says nothing about the channels or the filter.
        of_its_types = [each for each in impact.examples if subscribes(body.event_types or ["*"], each.type, "")]
        examples = of_its_types if is_narrowed else impact.examples
        warnings = [_NO_EVENTS, *(f"For example, {each.type}: {each.reason}" for each in examples[:1])]
    if not impact.checked:  # Without events, only the catalog can show a mistake.
        warnings += _warn_of_unlisted(body.event_types or (), catalog)
        if body.filter:
            warnings += await _warn_of_unmatched_examples(ctx, config)
    if isinstance(body, EndpointChange):
        shown: Any = impact.model_dump(mode="json", by_alias=True)
        warnings += [finding.sentence for finding in unreached_findings(shown)]
    return warnings


def _warn_of_unlisted(patterns: Collection[str], catalog: Collection[str]) -> list[str]:
    listed = {pattern for event_type in catalog for pattern in matching_patterns(event_type)}
    unlisted = [pattern for pattern in patterns if pattern not in listed and not pattern.startswith(RESERVED_PREFIX)]
    return [f"The catalog does not list {', '.join(unlisted[:5])}. Check the spelling."] if catalog and unlisted else []


async def _warn_of_unmatched_examples(ctx: Context, config: EndpointConfig) -> list[str]:
    """Try the filter's conditions on the payload. An example has no ID, time or source for the others to test."""
    if not config.filter or "data" not in config.filter:
        return []
    condition = stored_filter({"data": config.filter["data"]})
    examples = await list_subscribed_examples(ctx.client, config.event_types, config.channels)
    for example in examples:
        if condition.matches(FilterInput("", "", "", ctx.deps.runtime.now(), msgspec.json.encode(example))):
            return []
        await ctx.deps.runtime.sleep(0)  # A filter can be slow, so let other tasks run.
    return [_NO_EXAMPLES] if examples else []
