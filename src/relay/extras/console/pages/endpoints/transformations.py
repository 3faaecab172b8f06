"""The transformation editor in the console."""

from starlette.responses import Response
from starlette.routing import Route

from relay.domain import ids
from relay.extras.console.flash_messages import with_flash
from relay.extras.console.impact import impact_to_confirm, saved_page
from relay.extras.console.pages.endpoints.actions import current_endpoint_url
from relay.extras.console.pages.endpoints.impact import preview_script
from relay.extras.console.pages.endpoints.view import PATH
from relay.extras.console.requests import PageVisit, page_endpoint
from relay.extras.ui.transformation_editor import BUTTONS, FIELDS, Editor, open_editor, submit_editor
from relay.extras.ui.transformations import CHAT_SCRIPTS, TEMPLATES, template_names
from relay.extras.ui.wording import endpoint_label


async def show(visit: PageVisit) -> Response:
    return _page(visit, await open_editor(visit.client, visit.path_id(ids.ENDPOINT), CHAT_SCRIPTS))


async def submit(visit: PageVisit) -> Response:
    form = visit.form.filled(*FIELDS, *BUTTONS)
    # If the user saved before the preview appeared, the next page shows any harm to recent events.
    harm = await impact_to_confirm(visit, preview_script) if "save" in form else None
    result = await submit_editor(visit.client, visit.path_id(ids.ENDPOINT), form, TEMPLATES)
    # The result is the editor to show again, or else the name of a flash message.
    if isinstance(result, Editor):
        return _page(visit, result)
    if harm:
        return saved_page(visit, "Transformation saved", with_flash(current_endpoint_url(visit), result), harm)
    return visit.redirect_with_flash(current_endpoint_url(visit), result)


def _page(visit: PageVisit, editor: Editor) -> Response:
    return visit.page(
        "endpoints/transformation.html",
        status=422 if editor.errors else 200,
        title=f"Transformation for {endpoint_label(editor.endpoint)}",
        back=current_endpoint_url(visit),
        editor=editor,
        templates=template_names(editor.endpoint.transport),
    )


routes = [
    Route(f"{PATH}/{{id}}/transformation", page_endpoint(show), methods=["GET"]),
    Route(f"{PATH}/{{id}}/transformation", page_endpoint(submit), methods=["POST"]),
]
