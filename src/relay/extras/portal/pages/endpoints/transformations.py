"""The transformation editor in the portal."""

from starlette.responses import Response

from relay.domain import ids
from relay.extras.portal.pages.endpoints.routes import show as show_endpoint
from relay.extras.portal.requests import Visit, page
from relay.extras.ui.stale_forms import find_stale
from relay.extras.ui.transformation_editor import Editor, open_editor, script_values, submit_editor
from relay.extras.ui.transformations import CHAT_SCRIPTS, TEMPLATES, template_names
from relay.services.endpoints.models import EndpointChange
from relay.services.endpoints.service import change_endpoint, get_endpoint
from relay.services.parsing import parse_body


async def show(visit: Visit) -> Response:
    return _page(visit, await open_editor(visit.client, visit.path_id(ids.ENDPOINT), CHAT_SCRIPTS))


async def remove(visit: Visit) -> Response:
    """Remove the customer's own script, which it can do even if the editor is turned off."""
    endpoint_id = visit.path_id(ids.ENDPOINT)
    current = await get_endpoint(visit.client, endpoint_id)
    if stale := find_stale(visit.form, script_values(current.value)):
        return await show_endpoint(visit, stale.errors)
    change = parse_body(EndpointChange, {"transformation": None})
    await change_endpoint(visit.client, endpoint_id, change, frozenset({current.revision}))
    return visit.redirect(f"/endpoints/{visit.request.path_params['id']}", "transformation_removed")


async def submit(visit: Visit) -> Response:
    """Handle the editor's form. Show the editor again, or return to the endpoint once a script is saved or removed."""
    result = await submit_editor(visit.client, visit.path_id(ids.ENDPOINT), visit.form, TEMPLATES)
    if isinstance(result, Editor):
        return _page(visit, result)
    return visit.redirect(f"/endpoints/{visit.request.path_params['id']}", result)


def _page(visit: Visit, editor: Editor) -> Response:
    return visit.render(
        "endpoints/transformation.html",
        editor.errors,
        editor=editor,
        templates=template_names(editor.endpoint.transport),
    )


routes = [
    page("GET", "/endpoints/{id}/transformation", show, is_form=True),
    page("POST", "/endpoints/{id}/transformation", submit),
    page("POST", "/endpoints/{id}/transformation/remove", remove),
]
