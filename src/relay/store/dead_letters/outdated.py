"""Keep a bulk re-drive from overwriting later events at `latest_only` endpoints.

Such an endpoint wants only the latest event of each ordering key and type. A dead letter is outdated if a later such
event exists. It may be outdated if Relay cannot tell, for example because later events were erased or pruned.
"""

from dataclasses import replace

from relay.domain.events.routing import RuleSet
from relay.store.dead_letters.listing import BulkSelection
from relay.store.dead_letters.requeue import Requeuer


async def drop_outdated(requeuer: Requeuer, picked: BulkSelection, rules: RuleSet) -> tuple[BulkSelection, int]:
    """Return the dead letters to re-drive, and the number that stay in the queue because they may be outdated.

    An event that matched no routing rule stays selected if it is known to be outdated. It then gets a delivery in the
    state `replaced`.
    """
    endpoints = await requeuer.fetch("latest_only_among", [rule.endpoint_id for rule in rules.rules])
    latest_only = {row["id"] for row in endpoints}
    if not latest_only:
        return picked, 0
    # These parallel lists pair each unrouted event with the `latest_only` endpoints that it would reach.
    route_receipts, route_endpoints = [], []
    for event in await requeuer.fetch("types_of_receipts", picked.unrouted):
        for rule in rules.route(requeuer.tenant, event["type"]):
            if rule.endpoint_id in latest_only:
                route_receipts.append(event["id"])
                route_endpoints.append(rule.endpoint_id)
    rows = [
        *await requeuer.fetch("outdated_dead_letters", picked.deliveries, list(latest_only)),
        *await requeuer.fetch("maybe_outdated_routes", route_receipts, route_endpoints),
    ]
    dropped = {row["id"] for row in rows}
    kept = replace(
        picked,
        deliveries=tuple(delivery for delivery in picked.deliveries if delivery not in dropped),
        unrouted=tuple(receipt for receipt in picked.unrouted if receipt not in dropped),
    )
    uncertain = [row for row in rows if not row["is_certain"]]
    return kept, len(uncertain)
