"""Apply the current routing rules to unrouted events, which matched no rule when they arrived."""

from collections.abc import Sequence
from itertools import compress
from uuid import UUID

import asyncpg
import msgspec

from relay.domain import ids
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.events.routing import Rule, RuleSet
from relay.domain.filters.event import MAX_BATCH_STEPS
from relay.store.dead_letters.requeue import NewDelivery, Requeuer
from relay.store.journal.filtering import apply_rules
from relay.store.journal.matching import find_vendor_events, read_events
from relay.store.journal.routing_rules import read_rule

MAX_FAN_OUT = 20_000
"""Maximum number of deliveries that one bulk re-drive creates for events that had matched no routing rule.

At least one event is always routed, even if it alone exceeds this limit.
"""

_RULES = msgspec.json.Decoder(list[tuple[UUID, str, tuple[str, ...], str | None, list[str], str | None, list[str]]])


async def current_rules(requeuer: Requeuer) -> RuleSet:
    (row,) = await requeuer.fetch("tenant_rules")
    listed = _RULES.decode(row["rules_json"] or "[]")
    return RuleSet(
        row["rules"],  # The version of the rules.
        tuple(
            read_rule(endpoint, name, requeuer.tenant, patterns, filter_text, channels, source, vendors)
            for endpoint, name, patterns, filter_text, channels, source, vendors in listed
        ),
    )


async def route_again(
    requeuer: Requeuer,
    locked: Sequence[asyncpg.Record],
    rules: RuleSet,
    max_fan_out: int = MAX_FAN_OUT,
    *,
    is_bulk: bool,
) -> tuple[list[NewDelivery], bool]:
    """Create deliveries for the events whose receipt rows the caller has `locked`.

    If an event has subscribers but their filters or channels all reject it, close its receipt as `no_subscribers`. An
    event that still has no subscriber is left as it is.

    Return the deliveries, and whether some events were skipped because a limit on the work was reached.
    """
    created: list[NewDelivery] = []
    fan_outs: dict[UUID, int] = {}  # The number of new deliveries of each receipt.
    filtered_out: list[UUID] = []
    locked = [row for row in locked if not row["is_sealed_unrouted"]]
    matches, has_more = await _match(requeuer, locked, rules)
    for row in locked:
        matched = matches.get(row["id"])
        if matched is None:
            continue
        if fan_outs and len(created) + len(matched) > max_fan_out:
            has_more = True
            break
        for delivery, rule in zip(ids.delivery_ids(row["id"], len(matched), requeuer.entropy), matched, strict=True):
            created.append(NewDelivery(delivery, row["id"], rule.endpoint_id, row["journal_day"]))
        if matched:
            fan_outs[row["id"]] = len(matched)
        elif row["unrouted"]:  # Otherwise, the receipt is already closed.
            filtered_out.append(row["id"])
    if filtered_out:
        await requeuer.fetch("close_filtered_out", filtered_out)
        requeuer.closed[ReceiptOutcome.NO_SUBSCRIBERS] += len(filtered_out)
    await requeuer.insert(created, is_bulk=is_bulk)
    await requeuer.fetch("route_receipts", list(fan_outs), list(fan_outs.values()), rules.version)
    requeuer.redriven.update(fan_outs)
    return created, has_more


async def _match(
    requeuer: Requeuer, locked: Sequence[asyncpg.Record], rules: RuleSet
) -> tuple[dict[UUID, Sequence[Rule]], bool]:
    """Return the rules that accept each event, by receipt ID, and whether some events were left unread.

    An event is omitted if it has no subscriber or could not be checked. It has no rules if all subscribers reject it.
    """
    subscribers: dict[UUID, Sequence[Rule]] = {}
    conditional: list[UUID] = []  # The events whose type alone does not decide, so that they must be read.
    vendor_events = await find_vendor_events(requeuer.connection, requeuer.tenant, [row["id"] for row in locked])
    for row in locked:
        rules_of_type = rules.route(requeuer.tenant, row["type"])
        if vendor_event := vendor_events.get(row["id"]):
            rules_of_type = tuple(rule for rule in rules_of_type if rule.names_vendor(*vendor_event))
        if rules_of_type:
            subscribers[row["id"]] = rules_of_type
        if any(rule.reads_event for rule in rules_of_type):
            conditional.append(row["id"])
    matches = {receipt: subscribers[receipt] for receipt in subscribers.keys() - conditional}
    if not conditional:
        return matches, False
    events, unread = await read_events(requeuer.connection, requeuer.tenant, conditional)
    steps = 0
    for receipt, event in events.items():
        if steps >= MAX_BATCH_STEPS:
            return matches, True
        subscribed = [rule for rule in subscribers[receipt] if rule.admits(event.source)]
        if subscribed:
            accepted = await apply_rules(subscribed, event)
            matches[receipt] = list(compress(subscribed, accepted))
            steps += event.steps_used
    return matches, bool(unread)
