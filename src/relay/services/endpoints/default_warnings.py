"""Warn that existing endpoints keep an organization's old default, and give the command that updates them.

The store counts the endpoints in groups that have the same transport and options. A group `is_own` if it belongs to the
organization itself, not to its customers. `is_complete` is false if the count stopped at `MAX_COUNTED`.

`CUSTOMER_FIELDS` are the signature and its format, for which a customer can have its own defaults. An endpoint's
`channels` select a version of the payloads. Vendors' handlers inherit neither of these. For the options in
`HANDLER_FIELDS`, handlers have separate defaults.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from relay.domain.auth.tenants import TenantConfig, TenantKind
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.default_format import CUSTOMER_FIELDS, FIELDS_WITH_DEFAULTS
from relay.domain.endpoints.handlers import FIELDS as HANDLER_FIELDS
from relay.domain.endpoints.selection import is_same, matches
from relay.domain.plurals import count_of, inflect
from relay.services.context import Context
from relay.services.deps import ServiceDeps
from relay.services.endpoints.default_channels import missing_channel_warnings
from relay.services.endpoints.defaults import defaults_of
from relay.services.endpoints.responses import config_fields
from relay.services.endpoints.retry_warnings import warn_of_defaults
from relay.services.endpoints.validation import default_in_flight
from relay.store.auth.tenants import EndpointGroup, TenantRow, TenantStore
from relay.store.db.errors import StoreUnavailable
from relay.transports.registry import DRIVERS, option_errors
from relay.wording.endpoint_flags import bulk_command
from relay.wording.retries import RETRY_FIELDS

MAX_COUNTED = 20_000

_COUPLED = (CUSTOMER_FIELDS, ("ordering", "latest_only"))
"""Options that one command must change together. Otherwise, an endpoint could be unsigned or invalid in between."""

_DESPITE_WARNING = "Only if you want the retries in the warning above for them too, run"
_OLD_CHANNELS = "the old default for `channels`. Keep publishing to those channels until each customer has moved."
_CHANNELS_CAVEAT = (
    "Without channels, an endpoint gets every event. Pin it only to the version that it expects, and only once all "
    "your events have channels. The command skips vendors' handlers, and its --dry-run gives the exact count. "
)


class _Change(NamedTuple):
    """The values that identify an endpoint with the old default, and the values that it would get."""

    old: dict[str, Any]
    new: dict[str, Any]

    def sets_any(self, names: Iterable[str]) -> bool:
        return any(name in self.new for name in names)


async def old_default_warnings(ctx: Context, tenant: TenantRow, changed: TenantConfig) -> list[str]:
    """Describe the endpoints that have a default which `changed` replaces. Call this outside any transaction.

    Warnings about the new values come first, so that the user reads them before the command that spreads them.
    """
    retry_warnings = warn_of_defaults(ctx, tenant.config, changed)
    channel_warnings = await missing_channel_warnings(ctx, tenant, changed)
    endpoint_warnings = await _endpoint_warnings(ctx, tenant, changed, has_retry_warning=bool(retry_warnings))
    return retry_warnings + channel_warnings + endpoint_warnings


async def _endpoint_warnings(
    ctx: Context, tenant: TenantRow, changed: TenantConfig, *, has_retry_warning: bool
) -> list[str]:
    """Return warnings that say how many endpoints keep each old default, and how to update them."""
    if not (tenant.config.kind is changed.kind is TenantKind.ORGANIZATION):
        return []
    changes = list(_changes(ctx.deps, defaults_of(ctx.deps, tenant.config), defaults_of(ctx.deps, changed)))
    if not changes:
        return []
    options = ["source", *(name for change in changes for name in change.old)]
    try:
        groups, is_complete = await ctx.deps.store(TenantStore).group_endpoints(tenant.id, options, MAX_COUNTED)
    except StoreUnavailable:  # The change may already be saved, so this must not report a failure.
        return ["Existing endpoints keep the old defaults. Relay could not count them: the database is unavailable."]
    warnings: list[str] = []
    for change in changes:
        is_warned = has_retry_warning and change.sets_any(RETRY_FIELDS)
        lead = _DESPITE_WARNING if is_warned else "To apply the new default, run"
        warnings += _describe(tenant.id, change, groups, lead, is_complete=is_complete)
    return warnings


def _changes(deps: ServiceDeps, before: Mapping[str, Any], after: Mapping[str, Any]) -> Iterator[_Change]:
    """Yield a change for each default whose value differs. Options that are `_COUPLED` share one change."""
    old, new = _new_endpoint(deps, before), _new_endpoint(deps, after)
    changed = []
    for name in FIELDS_WITH_DEFAULTS:
        is_edited = before.get(name) != after.get(name)
        if is_edited and not is_same(name, old[name], new[name]):
            changed.append(name)
    for coupled_names in dict.fromkeys(map(_coupled_with, changed)):
        change = _Change(old={}, new={})
        for name in coupled_names:
            if name in changed:
                change.old[name], change.new[name] = old[name], new[name]
            elif old[name]:  # An unchanged coupled option also identifies the endpoints, if it is set.
                change.old[name] = old[name]
        yield change


def _coupled_with(name: str) -> tuple[str, ...]:
    """Return the options that must change together with this one, including itself."""
    for coupled_names in _COUPLED:
        if name in coupled_names:
            return coupled_names
    return (name,)


def _new_endpoint(deps: ServiceDeps, defaults: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options that a new endpoint would have with these defaults."""
    in_flight = default_in_flight(deps, adaptive=defaults.get("adaptive_concurrency", False))
    return {**config_fields(EndpointConfig("", "", max_in_flight=in_flight), full_url=True), **defaults}


def _describe(
    organization: str, change: _Change, groups: Sequence[EndpointGroup], lead: str, *, is_complete: bool
) -> Iterator[str]:
    """Yield the warnings about one change. `lead` is the text that introduces the command.

    The command must select only the endpoints that would inherit the new value if they were created today. It gets a
    condition on `source` or `transport` only where that is needed.
    """
    conditions = dict(change.old)
    names = ", ".join(f"`{name}`" for name in change.new)
    at_least = "" if is_complete else "At least "
    matching = [group for group in groups if matches(group.options, conditions.items())]
    if change.old.get("channels"):
        # Suggest no command. It would move every receiver to a payload version that it does not expect.
        count = sum(group.endpoints for group in matching if not group.is_own)
        if count:
            yield f"{at_least}{_have(count, 'of your customers')} {_OLD_CHANNELS}"
        return

    sets_channels = "channels" in change.new
    handlers_differ = sets_channels or change.sets_any(HANDLER_FIELDS) or change.sets_any(CUSTOMER_FIELDS)
    may_match_handlers = not is_complete or any(group.options["source"] for group in matching)
    if handlers_differ and may_match_handlers:
        # Every handler has a `source`, so leave out the endpoints that have one.
        matching = [group for group in matching if not group.options["source"]]
        # A command that sets channels needs no condition, because it skips handlers itself. The condition would also
        # exclude the endpoints whose source is an application.
        if not sets_channels:
            conditions["source"] = None

    caveats = "" if is_complete else "Relay counted only some endpoints. "
    if change.sets_any(CUSTOMER_FIELDS):
        caveats += "That includes any customer that chose the same format as its own. "
    if sets_channels:
        caveats += _CHANNELS_CAVEAT

    customers = [group for group in matching if not group.is_own]
    for transport, count in _count_by_transport(customers, change, is_complete=is_complete).items():
        selection = conditions if transport is None else {**conditions, "transport": transport}
        command = bulk_command(organization, selection, change.new)
        yield f"{at_least}{_have(count, 'of your customers')} the old default for {names}. {caveats}{lead}: {command}"

    own_groups = [group for group in matching if group.is_own]
    count = sum(group.endpoints for group in own_groups if _inherits(group.transport, change))
    if count:
        yield f"{_have(count, 'of the organization itself')} the old default for {names}. Update each one by name."


def _count_by_transport(
    groups: Sequence[EndpointGroup], change: _Change, *, is_complete: bool
) -> dict[str | None, int]:
    """Count the endpoints that would inherit the change, by transport.

    If all of them would, the command needs no condition on `transport`, and the total is returned under the key None.
    """
    counts: Counter[str] = Counter()
    for group in groups:
        counts[group.transport] += group.endpoints
    if not is_complete:
        counts.setdefault("http", 0)  # The endpoints that were not counted may include HTTP ones.
    inheriting = sorted(transport for transport in counts if _inherits(transport, change))
    if is_complete and inheriting and len(inheriting) == len(counts):
        return {None: counts.total()}
    return {transport: counts[transport] for transport in inheriting}


def _inherits(transport: str, change: _Change) -> bool:
    """Return whether a new endpoint with this transport would get the new values."""
    driver = DRIVERS[transport]
    has_own_default = any(name in driver.defaults for name in change.new)
    return not has_own_default and not any(option_errors(driver, change.new))


def _have(count: int, owner: str) -> str:
    """Return the start of a sentence, such as "3 endpoints of your customers have"."""
    return f"{count_of(count, 'endpoint')} {owner} {inflect(count, 'has', 'have')}"
