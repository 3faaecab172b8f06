"""Find every request model, and every place in it that can hold many values."""

from pydantic import BaseModel

from relay.app.wiring.routers import ROUTERS
from relay.extras.svix.api.models import Body
from relay.extras.svix.api.resources import ROUTES
from relay.gateway.api.lazy_route import built_routes

assert ROUTES, "importing the routes defines the subclasses of Body"


def request_models():
    """Return the body models of both APIs. The console's and the portal's forms use the same ones."""
    routes = built_routes(route for router in ROUTERS for route in router.routes)
    bodies = [route.body_field.field_info.annotation for route in routes if route.body_field]
    return list(dict.fromkeys([*(each for each in bodies if issubclass(each, BaseModel)), *_subclasses(Body)]))


def _subclasses(model):
    for each in model.__subclasses__():
        yield each
        yield from _subclasses(each)


def collections_of(model):
    """Return a (path, `list` or `dict`) pair for each list, map, object and free-form value, at any depth."""
    document = model.model_json_schema()

    def walk(schema, path):
        if "$ref" in schema:
            schema = document["$defs"][schema["$ref"].rpartition("/")[2]]
        if "anyOf" in schema:
            for each in schema["anyOf"]:
                yield from walk(each, path)
        elif "type" not in schema:
            yield from ((path, list), (path, dict))
        elif schema["type"] == "array":
            yield path, list
            yield from walk(schema["items"], (*path, 0))
        elif schema["type"] == "object":
            yield path, dict
            for name, each in schema.get("properties", {}).items():
                yield from walk(each, (*path, name))
            if values := schema.get("additionalProperties"):
                yield from walk({} if values is True else values, (*path, "data"))

    return list(walk(document, ()))


def body_with(path, value):
    """Return a body that has only this value, at this path."""
    for step in reversed(path):
        value = [value] if step == 0 else {step: value}
    return value
