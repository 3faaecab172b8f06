"""Return what an API operation would put at stake, without running it. The `relay` command asks from this."""

from typing import Any, Literal, assert_never

from pydantic import Field

from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.services import erasure
from relay.services.auth import keys, tenants
from relay.services.auth.tenant_models import TenantChange
from relay.services.catalog import event_types
from relay.services.context import Client, Context, query
from relay.services.dead_letters.dismissal import EventsToDismiss, get_dismissal_stakes
from relay.services.endpoints.models import EndpointChange
from relay.services.endpoints.secrets.models import SecretGiven
from relay.services.endpoints.service import get_change_stakes
from relay.services.endpoints.stakes import EndpointAction, get_stakes
from relay.services.fields import Text, Timestamp, request_config
from relay.services.parsing import parse_body, parse_id, parse_tenant_id
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel
from relay.services.sources import sender_stakes
from relay.services.sources.models import SourceChange, SourceNew
from relay.services.sources.stakes import get_source_stakes
from relay.services.sources.vendor_models import SourceRotation
from relay.services.stake_models import StakeShown
from relay.web import timestamps
from relay.web.auth.caller import require_scope
from relay.wording.stakes import Stake

Operation = Literal[
    "change_endpoint",
    "pause_endpoint",
    "disable_endpoint",
    "resume_endpoint",
    "remove_endpoint",
    "rotate_secret",
    "dismiss_skipped_events",
    "create_source",
    "change_source",
    "remove_source",
    "rotate_source",
    "discard_rejections",
    "change_tenant",
    "remove_tenant",
    "revoke_key",
    "remove_event_type",
    "erase_payload",
    "create_erasure",
]

_ON_ENDPOINTS: dict[str, EndpointAction] = {
    "pause_endpoint": "pause",
    "disable_endpoint": "disable",
    "resume_endpoint": "resume",
    "remove_endpoint": "delete",
}


class PlannedOperation(RequestModel):
    """A request that you have not made yet."""

    model_config = request_config({"operation": "remove_tenant", "id": "cus_42"})

    operation: Operation = Field(description="The request's `operationId`.")
    id: Text = Field("", description="The ID or event type in its path. For `create_erasure`, its `tenant`, if any.")
    body: dict[str, Any] = Field({}, max_length=100, description="Its body, if it has one.")


class StakesShown(ResponseModel):
    """The effects that an operation would have."""

    stakes: list[StakeShown]
    as_of: Timestamp = Field(description="When Relay began to count. Pass it to a dismissal as `until`.")


@query(Scope.ADMIN, Scope.PORTAL)
async def preview_stakes(ctx: Context, planned: PlannedOperation) -> StakesShown:
    as_of = await ctx.deps.dead_letters.cutoff(ctx.tenant)
    if planned.operation != "change_tenant":  # The portal scope can run no other.
        require_scope(ctx.caller, Scope.ADMIN)
    stakes = await _read(ctx.client, planned.operation, planned.id, planned.body)
    return StakesShown(stakes=[*map(StakeShown.of, stakes)], as_of=timestamps.write(as_of))


async def _read(  # noqa: C901 - one case for each operation
    client: Client, operation: Operation, target: str, body: dict[str, Any]
) -> list[Stake]:
    match operation:
        case "change_endpoint":
            stakes = await get_change_stakes(client, parse_id(ids.ENDPOINT, target), parse_body(EndpointChange, body))
        case "pause_endpoint" | "disable_endpoint" | "resume_endpoint" | "remove_endpoint":
            stakes = await get_stakes(client, parse_id(ids.ENDPOINT, target), _ON_ENDPOINTS[operation])
        case "rotate_secret":
            overlap = parse_body(SecretGiven, body).overlap_seconds
            stakes = await get_stakes(client, parse_id(ids.ENDPOINT, target), "rotate", overlap)
        case "dismiss_skipped_events":
            wanted = parse_body(EventsToDismiss, body)
            stakes = await get_dismissal_stakes(client, parse_id(ids.ENDPOINT, target), wanted)
        case "create_source" | "change_source" | "remove_source" | "rotate_source" | "discard_rejections":
            stakes = await _read_on_source(client, operation, target, body)
        case "change_tenant":
            stakes = await tenants.get_change_stakes(client, parse_tenant_id(target), parse_body(TenantChange, body))
        case "remove_tenant":
            stakes = await tenants.get_deletion_stakes(client, parse_tenant_id(target))
        case "revoke_key":
            key = await keys.get_key(client, parse_id(ids.KEY, target))
            stakes = (await keys.get_revocation_stakes(client, [key]))[key.id]
        case "remove_event_type":
            stakes = event_types.deletion_stakes(await event_types.get_event_type(client, target))
        case "erase_payload":
            stakes = await erasure.get_payload_stakes(client, parse_id(ids.RECEIPT, target))
        case "create_erasure":
            stakes = await erasure.get_erasure_stakes(client, parse_body(erasure.ErasureNew, body), target or None)
        case _:
            assert_never(operation)
    return stakes


async def _read_on_source(client: Client, operation: Operation, target: str, body: dict[str, Any]) -> list[Stake]:
    if operation == "create_source":
        return await sender_stakes.get_creation_stakes(client, parse_body(SourceNew, body))
    source_id = parse_id(ids.SOURCE, target)
    if operation == "change_source":
        return await sender_stakes.get_change_stakes(client, source_id, parse_body(SourceChange, body))
    if operation == "rotate_source":
        of_secret = await sender_stakes.get_new_secret_stakes(client, source_id, parse_body(SourceRotation, body))
        return of_secret + await get_source_stakes(client, source_id, "rotate")
    return await get_source_stakes(client, source_id, "delete" if operation == "remove_source" else "discard")
