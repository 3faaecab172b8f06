"""The routes for a tenant's health signals and its counts of deliveries."""

from typing import Annotated

from fastapi import Query

from relay.gateway.api.routing import ApiClient, Router
from relay.services.signals import delivery_counts, service
from relay.services.signals.delivery_counts import DeliveryCountsQuery, DeliveryCountsShown
from relay.services.signals.service import SignalsQuery, SignalsShown

router = Router("health")


@router.operation("read_signals", "GET /signals", service.read_signals.permission)
async def read_signals(client: ApiClient, params: Annotated[SignalsQuery, Query()]) -> SignalsShown:
    """Retrieve the three health signals. They are commit latency, the age of the oldest open receipt, and new dead
    letters. The response includes their normal ranges and related statistics.

    Commit latency is measured across all tenants. `customers` covers an organization's customers. Everything else
    covers only your tenant, unless you set `tenant=*`. The response is cached for 1 to 30 seconds.
    """
    return await service.read_signals(client, params)


@router.operation("count_deliveries", "GET /delivery-counts", delivery_counts.count_deliveries.permission)
async def count_deliveries(client: ApiClient, params: Annotated[DeliveryCountsQuery, Query()]) -> DeliveryCountsShown:
    """Count deliveries by outcome. Each counts once, in the hour when its event was accepted.

    The response covers the latest part of your period that was counted without a gap, so check its `since` and `until`.
    For a share, divide by `delivered + waiting + failed`.
    """
    return await delivery_counts.count_deliveries(client, params)
