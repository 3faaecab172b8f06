"""The routers under `/v1`, in the order of the OpenAPI document."""

from __future__ import annotations

from relay.gateway.api.v1 import (
    aws,
    config,
    credentials,
    endpoints,
    erasures,
    export,
    notices,
    portal,
    pull,
    receipts,
    recoveries,
    rejections,
    replays,
    schemas,
    signals,
    source_tests,
    sources,
)

ROUTERS = (
    endpoints.router,
    aws.router,
    pull.router,
    replays.router,
    recoveries.router,
    receipts.router,
    export.router,
    erasures.router,
    signals.router,
    notices.router,
    schemas.router,
    config.router,
    sources.router,
    credentials.router,
    rejections.router,
    source_tests.router,
    portal.router,
)
