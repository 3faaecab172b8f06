"""Show the export form, and stream the file."""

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
        return DownloadResponse((await export_attempts(visit.client, params)).for_spreadsheets())
    except ProblemError as rejection:
        if rejection.problem.code is not ErrorCode.BAD_FILTER:
            raise
        return await _form(visit, {"until": "Check the dates. The end of the period must be after its start."})


async def _form(visit: Visit, errors: dict[str, str] | None = None) -> Response:
    values = {name: visit.query(name) or "" for name in _FIELDS}
    return visit.render("export/form.html", errors, values=values, urls=await endpoint_urls(visit))


routes = [page("GET", "/export", export)]
