"""Preview how an unsaved change to an endpoint would have affected recent events.

The change comes from the endpoint's form, its filter's form or its script editor.
"""

from starlette.responses import Response
from starlette.routing import Route

from relay.domain import ids
from relay.extras.console.impact import impact_fragment
from relay.extras.console.pages.endpoints.actions import current_endpoint
from relay.extras.console.pages.endpoints.fields import change_body
from relay.extras.console.pages.endpoints.view import PATH
from relay.extras.console.requests import PageVisit, page_endpoint
from relay.extras.ui.rendering import as_json
from relay.extras.ui.transformation_editor import FIELDS, script_change
from relay.services.endpoints.models import EndpointChange
from relay.services.parsing import invalid_field, parse_body
from relay.services.preview.models import Impact
from relay.services.preview.service import preview_endpoint

SUBSCRIPTION_FIELDS = ("event_types", "filter", "channels", "wildcard_sources", "source", "sign_as_vendor")
"""The fields that decide which events an endpoint gets. The browser sends no others for a preview."""

_OTHER_FIELDS = "The preview does not try this form's other settings, such as the rate, timeout and retries."


async def preview_subscription(visit: PageVisit) -> Impact | None:
    """Preview the edited `SUBSCRIPTION_FIELDS`, or return None if there are none."""
    endpoint = (await current_endpoint(visit)).value
    edited, errors = change_body(visit.form, as_json(endpoint))
    if "filter" in errors:
        raise invalid_field("filter", errors["filter"])
    is_endpoint_form = visit.form.has("event_types")  # Otherwise, it is the filter's form.
    names = SUBSCRIPTION_FIELDS if is_endpoint_form else ("filter",)
    body = {name: edited[name] for name in names if name in edited}
    if not body:
        return None
    previewed = await preview_endpoint(visit.client, visit.path_id(ids.ENDPOINT), parse_body(EndpointChange, body))
    if is_endpoint_form:
        previewed.impact.assumptions.append(_OTHER_FIELDS)
    return previewed.impact


async def preview_script(visit: PageVisit) -> Impact:
    endpoint = (await current_endpoint(visit)).value
    change = script_change(endpoint, {name: visit.form.text(name) for name in FIELDS})
    previewed = await preview_endpoint(visit.client, visit.path_id(ids.ENDPOINT), change)
    return previewed.impact


async def show_impact(visit: PageVisit) -> Response:
    await current_endpoint(visit)  # An unknown endpoint is a 404, not a failed preview.
    is_script = visit.form.has("code")
    return await impact_fragment(visit, preview_script if is_script else preview_subscription, in_editor=is_script)


routes = [Route(f"{PATH}/{{id}}/preview", page_endpoint(show_impact), methods=["POST"])]
