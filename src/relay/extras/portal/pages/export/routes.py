"""Show the export form, and stream the file."""

from collections.abc import Sequence

from starlette.responses import Response

from relay.extras.portal.pages.deliveries.routes import endpoint_urls
from relay.extras.portal.requests import Visit, page
from relay.services.export.service import ExportQuery, export_attempts
from relay.services.parsing import parse_filter
from relay.web.downloads import DownloadResponse
from relay.web.errors import ErrorCode, ProblemError

_FIELDS = ("format", "endpoint", "since", "until")


async def export(visit: Visit) -> Response:
    if visit.query("format") is None:
        return await _form(visit)
    try:
        params = parse_filter(ExportQuery, {name: visit.query(name) for name in _FIELDS})
        download = await export_attempts(visit.client, params)
    except ProblemError as rejection:
        if rejection.problem.code is not ErrorCode.BAD_FILTER:
            raise
        return await _form(visit, {"until": "Check the dates. The end of the period must be after its start."})
    if download.warnings and not visit.query("warned"):
        await download.rest.aclose()
        form = await _form(visit, warnings=download.warnings)
        form.status_code = 422  # The page's script would save a successful response as the file.
        return form
    return DownloadResponse(download.for_spreadsheets())


async def _form(visit: Visit, errors: dict[str, str] | None = None, warnings: Sequence[str] = ()) -> Response:
    values = {name: visit.query(name) or "" for name in _FIELDS}
    urls = await endpoint_urls(visit)
    return visit.render("export/form.html", errors, values=values, urls=urls, retention_warnings=warnings)


routes = [page("GET", "/export", export)]
