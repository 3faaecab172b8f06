"""The route for a tenant's health signals."""

from __future__ import annotations

from typing import Annotated

from fastapi import Query

from relay.gateway.api.routing import ApiClient, Router
from relay.services.signals import service
from relay.services.signals.service import SignalsQuery, SignalsShown
from relay.web.problems import ErrorCode

router = Router("health")


@router.operation("read_signals", "GET /signals", service.read_signals.permission, ErrorCode.BAD_FILTER)
async def read_signals(client: ApiClient, params: Annotated[SignalsQuery, Query()]) -> SignalsShown:
    """Retrieve the three health signals. They are commit latency, the age of the oldest open receipt, and new dead
    letters. The response includes their normal ranges and related statistics.

    Commit latency is measured across all tenants. `customers` covers an organization's customers. Everything else
    covers only your tenant, unless you set `include_customers`. The response is cached for 1 to 30 seconds.
    """
    return await service.read_signals(client, params)
