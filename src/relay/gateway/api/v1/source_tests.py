"""The route that sends a test event through a vendor source."""

from relay.gateway.api.idempotent_route import IdempotentRoute
from relay.gateway.api.routing import BODY_ERRORS, ApiClient, Router, SourceId
from relay.services.sources import source_tests
from relay.services.sources.source_tests import SourceTest, SourceTested
from relay.web.errors import ErrorCode

router = Router("credentials")

_DEFAULT_TEST = SourceTest.model_construct()


@router.operation(
    "send_source_test",
    "POST /sources/{id}/test",
    source_tests.send_source_test.permission,
    *BODY_ERRORS,
    ErrorCode.INVALID,
    ErrorCode.RATE_LIMITED,
    ErrorCode.NOT_FOUND,
    ErrorCode.OVERLOADED,
    ErrorCode.DRAINING,
    status=202,
    route_class=IdempotentRoute,
)
async def send_source_test(client: ApiClient, source_id: SourceId, body: SourceTest = _DEFAULT_TEST) -> SourceTested:
    """Send a test event through a vendor source.

    The endpoints that have this source handle it as a real event, and no other endpoint gets it. You need the right to
    set the source's secret. A test does not prove that this secret is correct.
    """
    return await source_tests.send_source_test(client, source_id, body)
