"""List every operation of the locked Svix SDK, from its source code."""

import importlib
import inspect
import pkgutil
import re
from dataclasses import fields, is_dataclass
from functools import cache
from typing import NamedTuple, get_args

import svix.api
from pydantic import BaseModel

from relay.extras.svix.api import PREFIX
from relay.extras.svix.api.resources import ROUTES
from relay.extras.svix.api.routing import Route

_REQUEST = re.compile(r'method="(\w+)",\s+path="([^"]+)"')


class Operation(NamedTuple):
    """An SDK method's request. `route` is None if Relay does not serve it."""

    method: str
    path: str
    parameters: set[str]
    body: type[BaseModel] | None
    route: Route | None


@cache
def sdk_operations():
    operations = []
    for found in pkgutil.iter_modules(svix.api.__path__, "svix.api."):
        module = importlib.import_module(found.name)
        for resource in vars(module).values():
            if inspect.isclass(resource) and resource.__module__ == found.name:
                methods = filter(inspect.isfunction, vars(resource).values())
                operations += [_operation(each) for each in methods if "_request_sync" in each.__code__.co_names]
    return operations


def _operation(function):
    ((method, template),) = _REQUEST.findall(inspect.getsource(function))
    method, path = method.upper(), re.sub(r"\{\w+\}", "x", template).removeprefix(PREFIX)
    types = [each.annotation for each in inspect.signature(function).parameters.values()]
    parameters = {field.name for options in filter(is_dataclass, types) for field in fields(options)}
    route = next((each for each in ROUTES if each.method == method and each.pattern.fullmatch(path)), None)
    return Operation(method, path, parameters, next(_models(types), None), route)


def _models(types):
    for each in types:
        if inspect.isclass(each) and issubclass(each, BaseModel):
            yield each
        yield from _models(get_args(each))


def field_paths(model):
    """Return a model's JSON fields, including nested ones such as `application.uid`."""
    paths = set()
    for name, field in model.model_fields.items() if model else ():
        paths.add(path := field.alias or name)
        paths |= {f"{path}.{inner}" for nested in _models([field.annotation]) for inner in field_paths(nested)}
    return paths
