"""Schemas: the catalogue of event types, and what each version says.

Owns these pages. What a schema may be is the API's to say. Invariant: a schema is shown and put as its own text, which
nothing here reads.
"""

from __future__ import annotations

from urllib.parse import quote

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import ApiRefused
from relay.console.forms import faults_of
from relay.console.lists import FROM, Asked
from relay.console.pages.settings.durability import PAGES, PATH
from relay.console.requests import Visit, visited

SCHEMAS = f"{PATH}/schemas"

PAGE = 50


async def show_schemas(visit: Visit) -> Response:
    """The event types that have schemas, and the form for another version."""
    return await _schemas(visit)


async def _schemas(visit: Visit, wrong: dict[str, str] | None = None) -> Response:
    asked = Asked.read(SCHEMAS, visit.request.query_params, ())
    answer = await visit.api.get("/v1/event-types", {**asked.query, "limit": str(PAGE)})
    return visit.page(
        "settings/schemas.html",
        status=422 if wrong else 200,
        title="Schemas",
        pages=PAGES,
        types=answer["data"],
        ways=asked.ways(answer["next_cursor"]),
        form=visit.form,
        wrong=wrong or {},
    )


async def show_schema(visit: Visit) -> Response:
    """One version, as its text."""
    name = visit.request.path_params["name"]
    text, _ = await visit.api.get_bytes(f"/v1/schemas/{quote(name, safe='/')}")
    return visit.page("settings/schema.html", title=name, pages=PAGES, name=name, text=text.decode("utf-8", "replace"))


async def put_schema(visit: Visit) -> Response:
    """Put a version into the catalogue."""
    place = quote(f"{visit.form.text('type')}/{visit.form.text('version')}", safe="/")
    if not (visit.form.text("type") and visit.form.text("version")):
        return await _schemas(visit, {"type": "a type and a version are needed, such as invoice.paid and v1"})
    try:
        await visit.api.put(f"/v1/schemas/{place}", visit.form.raw("schema").encode())
    except ApiRefused as refused:
        if refused.status == 404:
            return await _schemas(visit, {"version": "a version is v and a number, such as v3"})
        return await _schemas(visit, faults_of(refused, ()))
    return visit.say(SCHEMAS, "schema_put")


routes = [
    Route(SCHEMAS, visited(show_schemas, FROM), methods=["GET"]),
    Route(SCHEMAS, visited(put_schema), methods=["POST"]),
    Route(f"{SCHEMAS}/{{name:path}}", visited(show_schema), methods=["GET"]),
]
