"""Apply the rules of `relay.domain.endpoints.handlers` to requests."""

from __future__ import annotations

from dataclasses import replace
from typing import TypeVar

from relay.domain.delivery.vendor_retries import endpoint_policy
from relay.domain.endpoints.config import Endpoint, EndpointConfig
from relay.domain.endpoints.handlers import FIELDS, HandlerDefaults, Rules, lacks_rules, retry_warnings, rules_of
from relay.services.context import Context
from relay.services.endpoints import validation
from relay.services.endpoints.defaults import inherited_defaults
from relay.services.endpoints.models import EndpointChange, EndpointNew, RetryRule
from relay.services.parsing import parse_body
from relay.store.endpoints.config import ConfigChange
from relay.transports.registry import DRIVERS

B = TypeVar("B", EndpointNew, EndpointChange)


def handler_defaults(ctx: Context, inherited: Rules) -> HandlerDefaults:
    limits, parsed = ctx.deps.limits, validation.given_fields(parse_body(EndpointChange, inherited))
    return HandlerDefaults(limits.retry, limits.timeout_seconds, limits.max_timeout_seconds, parsed, ctx.is_restricted)


async def load_defaults(ctx: Context) -> HandlerDefaults:
    return handler_defaults(ctx, await inherited_defaults(ctx))


async def complete_new(ctx: Context, new: EndpointNew) -> EndpointNew:
    """Fill in the rules that a request for a new handler leaves out."""
    if not await _is_handler(ctx, validation.requested_transport(new), new.source):
        return new
    defaults = await load_defaults(ctx)
    return _with_rules(new, defaults.changed(defaults.rules, validation.given_fields(new)))


async def complete_change(ctx: Context, old: EndpointConfig, change: EndpointChange) -> EndpointChange:
    """Return a change that spells out a handler's new rules. It is valid only for `old`."""
    given = validation.given_fields(change)
    source = given.get("source", old.source)
    if given.keys().isdisjoint((*FIELDS, "source")) or not await _is_handler(ctx, old.transport, source):
        return change
    defaults, current = await load_defaults(ctx), rules_of(old)
    if source != old.source and not await _is_handler(ctx, old.transport, old.source):
        current = defaults.adopted(current)
    elif lacks_rules(current):
        current = defaults.upgraded(current)
    rules = defaults.changed(current, given)
    return _with_rules(
        change, {name: rules[name] for name in FIELDS if name in given or rules[name] != getattr(old, name)}
    )


async def complete_implied(ctx: Context, config: EndpointConfig) -> EndpointConfig:
    """Give its rules to a handler whose request was written for 0.4.0, and only implies the source."""
    if not await _is_handler(ctx, config.transport, config.source):
        return config
    return replace(config, **(await load_defaults(ctx)).upgraded(rules_of(config)))


async def with_implied_rules(ctx: Context, old: EndpointConfig, change: ConfigChange) -> ConfigChange:
    """Extend a change that links an endpoint unasked, so that it also stores a handler's rules."""
    if old.source or ctx.client.is_planned or not await _is_handler(ctx, old.transport, change(old).source):
        return change
    defaults = await load_defaults(ctx)
    return lambda latest: replace(linked := change(latest), **defaults.upgraded(rules_of(linked)))


def check_retry(ctx: Context, body: EndpointNew | EndpointChange, endpoint: Endpoint) -> list[str]:
    """Warn once, when a request sets `retry`, if vendors' events then run out of attempts early."""
    if not (body.retry and endpoint.config.source and endpoint.has_vendor_source):
        return []
    policy = endpoint_policy(ctx.deps.limits.retry, endpoint.config)
    return retry_warnings(policy.for_vendors or policy)


async def _is_handler(ctx: Context, transport: str, source: str | None) -> bool:
    if source is None or not DRIVERS[transport].is_webhook:
        return False
    return await ctx.deps.endpoints.handlers.is_vendor_source(ctx.tenant, source)


def _with_rules(body: B, rules: Rules) -> B:
    retry = {"retry": RetryRule.model_construct(**rules["retry"])} if rules.get("retry") else {}
    return body.model_copy(update={**rules, **retry})
