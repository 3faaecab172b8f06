"""Send a test event through a vendor source.

The source's handlers treat the test as a real event unless they check the `Relay-Test` header. The form therefore lists
them before the user sends it.
"""

from starlette.responses import Response
from starlette.routing import Route

from relay.domain import ids
from relay.domain.auth.credentials import Scope, hash_secret
from relay.extras.console.lists import form_errors
from relay.extras.console.pages.endpoints.view import short_address
from relay.extras.console.pages.vendors.routes import SOURCES, current_vendor
from relay.extras.console.requests import PageVisit, page_endpoint
from relay.services.endpoints.references import label_names
from relay.services.endpoints.responses import EndpointShown
from relay.services.endpoints.source_links.fan_out import MAX_HANDLERS, list_linked, list_sent_types
from relay.services.parsing import parse_body
from relay.services.sources.source_tests import SourceTest, SourceTested, send_source_test
from relay.web.auth.caller import require_scope
from relay.web.errors import ProblemError

_STALE_FORM = "Nothing was sent, because the handlers changed after you opened this page. Review them and try again."


async def show(visit: PageVisit, errors: dict[str, str] | None = None, sent: SourceTested | None = None) -> Response:
    require_scope(visit.caller, Scope.ADMIN)
    source, _ = await current_vendor(visit)
    handlers = await list_linked(visit.client, source.name)
    return visit.page(
        "vendors/test.html",
        status=422 if errors else 200,
        title="Send a test event",
        source=source,
        handlers=handlers,
        is_partial=len(handlers) == MAX_HANDLERS,
        seen=_fingerprint(handlers),
        short_address=short_address,
        types=await list_sent_types(visit.client, source),
        form=visit.form,
        sent=sent,
        queued_for=await label_names(visit.client, [each.consumer for each in sent.deliveries]) if sent else [],
        errors=errors or {},
    )


async def send(visit: PageVisit) -> Response:
    source, _ = await current_vendor(visit)
    if visit.form.text("seen") != _fingerprint(await list_linked(visit.client, source.name)):
        return await show(visit, {"": _STALE_FORM})
    await visit.reject_duplicate()
    try:
        test = parse_body(SourceTest, visit.form.filled("type", "payload"))
        sent = await send_source_test(visit.client, visit.path_id(ids.SOURCE), test)
    except ProblemError as rejection:
        return await show(visit, form_errors(rejection, ("type", "payload")))
    return await show(visit, sent=sent)


def _fingerprint(handlers: list[EndpointShown]) -> str:
    """Hash the handlers that the form lists, so that a change before its submission is detected."""
    return hash_secret(" ".join(f"{handler.id} {handler.url}" for handler in handlers)).hex()


routes = [
    Route(f"{SOURCES}/{{id}}/test", page_endpoint(show), methods=["GET"]),
    Route(f"{SOURCES}/{{id}}/test", page_endpoint(send), methods=["POST"]),
]
