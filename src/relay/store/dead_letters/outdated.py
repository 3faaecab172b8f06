"""Keep a bulk re-drive from overwriting later events at `latest_only` endpoints."""

from __future__ import annotations

from dataclasses import replace

from relay.domain.events.routing import RuleSet
from relay.store.dead_letters.listing import BulkSelection
from relay.store.dead_letters.requeue import Requeuer


async def drop_outdated(requeuer: Requeuer, picked: BulkSelection, rules: RuleSet) -> tuple[BulkSelection, int]:
    """Return the dead letters to re-drive, and the number that stay in the queue because they may be outdated.

    An unrouted event that is known to be outdated stays selected, so that it gets a replaced delivery.
    """
    endpoints = await requeuer.fetch("latest_only_among", [rule.endpoint_id for rule in rules.rules])
    if not (latest_only := {row["id"] for row in endpoints}):
        return picked, 0
    routes = [
        (event["id"], rule.endpoint_id)
        for event in await requeuer.fetch("types_of_receipts", picked.unrouted)
        for rule in rules.route(requeuer.tenant, event["type"])
        if rule.endpoint_id in latest_only
    ]
    rows = [
        *await requeuer.fetch("outdated_dead_letters", picked.deliveries, list(latest_only)),
        *await requeuer.fetch(
            "maybe_outdated_routes", [receipt for receipt, _ in routes], [endpoint for _, endpoint in routes]
        ),
    ]
    dropped = {row["id"] for row in rows}
    kept = replace(
        picked,
        deliveries=tuple(each for each in picked.deliveries if each not in dropped),
        unrouted=tuple(each for each in picked.unrouted if each not in dropped),
    )
    return kept, sum(not row["is_certain"] for row in rows)
