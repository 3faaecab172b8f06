"""The route that says what another request would lose."""

from functools import partial

from relay.gateway.api.owners import call_in_owner
from relay.gateway.api.routing import BODY_ERRORS, ApiClient, Router
from relay.services import stakes
from relay.services.owners import generated_id
from relay.services.stakes import PlannedOperation, StakesShown
from relay.web.errors import ErrorCode

router = Router("endpoints")


@router.operation(
    "preview_stakes",
    "POST /stakes",
    stakes.preview_stakes.permission,
    ErrorCode.TRANSFORMATION_FORBIDDEN,
    ErrorCode.NOT_FOUND,
    *BODY_ERRORS,
    ErrorCode.INVALID,
    ErrorCode.URL_REFUSED,
)
async def preview_stakes(client: ApiClient, body: PlannedOperation) -> StakesShown:
    """Count what a change or a deletion would lose. Nothing is changed."""
    read = partial(stakes.preview_stakes, planned=body)
    resource = generated_id(body.id)
    return await (read(client) if resource is None else call_in_owner(client, resource, read))
