"""Build and serve the OpenAPI document of the Svix-compatible API."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from http import HTTPStatus
from typing import Any

from pydantic import BaseModel
from pydantic.json_schema import GenerateJsonSchema, models_json_schema
from pydantic_core.core_schema import WithDefaultSchema

from relay import __version__
from relay.extras.svix.api import PREFIX
from relay.extras.svix.api.history import HistoryQuery
from relay.extras.svix.api.models import Query
from relay.extras.svix.api.responses import ErrorOut, ValidationErrorOut
from relay.extras.svix.api.routing import Description, Request, Route, Router, respond
from relay.web.responses import HttpResponse

_Json = dict[str, Any]

_STRING = {"type": "string"}
_REFERENCE = "#/components/schemas/{model}"


class _SchemaGenerator(GenerateJsonSchema):
    def normalize_name(self, name: str) -> str:
        return super().normalize_name(name).lstrip("_")

    def default_schema(self, schema: WithDefaultSchema) -> _Json:
        """Omit defaults. A generated client would send them in a PATCH, where an absent field keeps its value."""
        return self.generate_inner(schema["schema"])


def with_openapi_route(routes: Sequence[Route]) -> list[Route]:
    """Return the routes and one more, which serves their document. It is built on first use."""
    router = Router()
    response = cache(lambda: respond(_document(routes)))

    @router.operation("GET /openapi.json", public=True)
    async def get_document(_: Request) -> HttpResponse:
        return response()

    return [*routes, *router.routes]


def _document(routes: Sequence[Route]) -> _Json:
    described = [(route, route.description) for route in routes if route.description]
    models: list[type[BaseModel]] = []
    for _, description in described:
        models += [model for model in (description.response, description.body, description.query) if model]
    models += [ErrorOut, ValidationErrorOut]
    references, schemas = models_json_schema(
        [(model, "validation") for model in dict.fromkeys(models)],
        ref_template=_REFERENCE,
        schema_generator=_SchemaGenerator,
    )
    contents: dict[type, _Json] = {}  # Each model's OpenAPI `content` object.
    queries: dict[type[Query], _Json] = {}  # The schemas of each query model's fields, by name.
    for (model, _), reference in references.items():
        contents[model] = {"application/json": {"schema": reference}}
        if issubclass(model, Query):
            # A query's fields are listed as parameters, so it needs no schema of its own.
            schema_name = reference["$ref"].rpartition("/")[2]
            queries[model] = schemas["$defs"].pop(schema_name)["properties"]
    paths: dict[str, _Json] = defaultdict(dict)
    for route, description in described:
        parameters = list(_parameters(route, description.query, queries))
        operation = _operation(route, description, contents) | {"parameters": parameters}
        paths[PREFIX + route.path][route.method.lower()] = operation
    return {
        "openapi": "3.1.0",
        "info": {"title": "Relay's Svix-compatible API", "version": __version__},
        "paths": paths,
        "components": {"schemas": schemas["$defs"], "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}},
    }


def _operation(route: Route, description: Description, contents: Mapping[type, _Json]) -> _Json:
    responses: _Json = {}
    models = dict.fromkeys(description.statuses, description.response) | {422: ValidationErrorOut}
    for status, model in models.items():
        content = {"content": contents[model]} if model and status != HTTPStatus.NO_CONTENT else {}
        responses[str(status)] = {"description": HTTPStatus(status).phrase, **content}
    operation: _Json = {
        # For example, `GET /app/{app_id}` gives `get_app_by_app_id`.
        "operationId": route.method.lower() + re.sub(r"\W+", "_", route.path.replace("{", "by_")).rstrip("_"),
        "summary": route.handler.__name__.replace("_", " ").capitalize(),
        "security": [] if route.permission is None else [{"token": []}],
        "responses": responses | {"default": {"description": "Error", "content": contents[ErrorOut]}},
    }
    if description.body:
        operation["requestBody"] = {"required": True, "content": contents[description.body]}
    return operation


def _parameters(route: Route, query: type[Query] | None, queries: Mapping[type[Query], _Json]) -> Iterator[_Json]:
    for name in route.pattern.groupindex:
        yield {"name": name, "in": "path", "required": True, "schema": _STRING}
    if query:
        for name, schema in queries[query].items():
            yield {"name": name, "in": "query", "schema": schema}
        if issubclass(query, HistoryQuery):
            yield {"name": "event_types", "in": "query", "schema": {"type": "array", "items": _STRING}}
    if route.method == "POST":
        yield {"name": "Idempotency-Key", "in": "header", "schema": _STRING}
