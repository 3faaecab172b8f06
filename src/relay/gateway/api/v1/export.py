"""The route that exports attempts."""

from typing import Annotated

from fastapi import Query, Response

from relay.gateway.api.routing import ApiClient, Router
from relay.services.export import service
from relay.services.fields import EXAMPLE_TIME
from relay.services.retention import WARNINGS_HELP
from relay.web.downloads import DownloadResponse
from relay.web.errors import ErrorCode

router = Router("receipts")

_CONTENT = {
    service.MEDIA_TYPES["csv"]: {"example": ",".join(service.COLUMNS)},
    service.MEDIA_TYPES["jsonl"]: {"example": f'{{"at":"{EXAMPLE_TIME}","outcome":"success","status_code":200}}'},
}
_HEADERS = {"Relay-Warning": {"description": WARNINGS_HELP, "schema": {"type": "string"}}}


@router.operation(
    "export_attempts",
    "GET /attempts/export",
    service.export_attempts.permission,
    ErrorCode.NOT_FOUND,
    ErrorCode.RATE_LIMITED,
    raw=True,
    responses={200: {"description": "A row for each attempt.", "content": _CONTENT, "headers": _HEADERS}},
)
async def export_attempts(client: ApiClient, params: Annotated[service.ExportQuery, Query()]) -> Response:
    """Export attempts as CSV or JSON Lines. Rows are streamed by endpoint, oldest event first. If the export fails
    midway, the connection closes before the response is complete.
    """
    return DownloadResponse(await service.export_attempts(client, params))
