"""Routes for consumers that fetch their events."""

from typing import Annotated

from fastapi import Query

from relay.domain import ids
from relay.gateway.api.routing import BODY_ERRORS, ApiClient, EndpointId, Router, UntilDisconnected
from relay.services.fields import ScopeQuery
from relay.services.pull import listen as listening
from relay.services.pull import service
from relay.services.pull.listen import ListenedEvents, ListenOptions
from relay.services.pull.listen_signing import EventSigned, EventToSign, sign_event
from relay.services.pull.models import (
    LeasesApplied,
    LeasesGiven,
    LeasesToExtend,
    LeasesToReject,
    ReceivedDeliveries,
    ReceiveOptions,
)
from relay.services.search import client_for
from relay.web.errors import ErrorCode

router = Router("pull")

_ERRORS = (ErrorCode.NOT_FOUND, *BODY_ERRORS, ErrorCode.INVALID)
_DEFAULT_OPTIONS = ReceiveOptions()


@router.operation("receive_deliveries", "POST /endpoints/{id}/receive", service.receive.permission, *_ERRORS)
async def receive(
    client: ApiClient, endpoint_id: EndpointId, disconnected: UntilDisconnected, body: ReceiveOptions = _DEFAULT_OPTIONS
) -> ReceivedDeliveries:
    """Lease a pull endpoint's due deliveries. The call returns as soon as one is due, or after `wait_seconds`."""
    return await service.receive(client, endpoint_id, body, disconnected)


@router.operation("ack_leases", "POST /endpoints/{id}/ack", service.ack.permission, *_ERRORS)
async def ack(client: ApiClient, endpoint_id: EndpointId, body: LeasesGiven) -> LeasesApplied:
    """Acknowledge leased deliveries. This also works after a lease has expired, and repeating it changes nothing."""
    return await service.ack(client, endpoint_id, body)


@router.operation("nack_leases", "POST /endpoints/{id}/nack", service.nack.permission, *_ERRORS)
async def nack(client: ApiClient, endpoint_id: EndpointId, body: LeasesToReject) -> LeasesApplied:
    """Reject leased deliveries. They are retried by the endpoint's retry policy. A stale lease changes nothing."""
    return await service.nack(client, endpoint_id, body)


@router.operation("extend_leases", "POST /endpoints/{id}/extend", service.extend.permission, *_ERRORS)
async def extend(client: ApiClient, endpoint_id: EndpointId, body: LeasesToExtend) -> LeasesApplied:
    """Extend leases. A stale lease changes nothing."""
    return await service.extend(client, endpoint_id, body)


@router.operation("release_leases", "POST /endpoints/{id}/release", service.release.permission, *_ERRORS)
async def release(client: ApiClient, endpoint_id: EndpointId, body: LeasesGiven) -> LeasesApplied:
    """Give back unhandled deliveries. They are due at once, and no attempt is used. A stale lease changes nothing."""
    return await service.release(client, endpoint_id, body)


@router.operation("listen", "POST /listen", listening.listen.permission, *_ERRORS, ErrorCode.PAYLOAD_ERASED)
async def listen(
    client: ApiClient, disconnected: UntilDisconnected, params: Annotated[ScopeQuery, Query()], body: ListenOptions
) -> ListenedEvents:
    """Read copies of events. `relay listen` uses this. It creates no deliveries and affects no receipt."""
    return await listening.listen(client, body, disconnected, params.tenant)


@router.operation(
    "sign_listened_event",
    "POST /listen/sign",
    sign_event.permission,
    *_ERRORS,
    ErrorCode.PAYLOAD_ERASED,
)
async def sign_listened_event(
    client: ApiClient, params: Annotated[ScopeQuery, Query()], body: EventToSign
) -> EventSigned:
    """Sign a stored event as its vendor. `relay listen --source` uses this.

    You need the right to set the source's secret. If the vendor sends that secret itself, the call is audited.
    """
    owner = (
        await client_for(client, ids.parse(ids.RECEIPT, body.receipt_id), params.tenant) if params.tenant else client
    )
    return await sign_event(owner, body)
