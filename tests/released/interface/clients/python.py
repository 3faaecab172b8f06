"""The Python client's public modules, classes, functions and arguments."""

import inspect
import tomllib
from collections.abc import Callable, Iterator
from typing import Any

import relay_client
from tests.released.interface import checkout
from tests.released.interface.facts import Fact

_PROTOCOL_METHODS = {"__init__", "__enter__", "__exit__", "__aenter__", "__aexit__"}


def project() -> dict[str, Any]:
    return tomllib.loads((checkout.root() / "clients/python/pyproject.toml").read_text())["project"]


def collect() -> Iterator[Fact]:
    yield "distribution", project()["name"]
    yield from ((f"extra {name}", True) for name in project()["optional-dependencies"])
    yield from member_facts("relay_client", relay_client)
    # Only an instance has the attributes that the constructor sets.
    yield from ((f"relay_client.APIError.{name}", "value") for name in vars(relay_client.APIError(400, {})))


def member_facts(path: str, member: Any) -> Iterator[Fact]:
    if inspect.ismodule(member):
        for name in member.__all__:
            yield from member_facts(f"{path}.{name}", getattr(member, name))
    elif inspect.isclass(member):
        yield from _class_facts(path, member)
    elif inspect.isfunction(member):
        yield from _function_facts(path, member)
    else:
        yield path, "value"


def _class_facts(path: str, cls: type) -> Iterator[Fact]:
    yield path, "class"
    yield from ((f"{path} extends {base.__name__}", True) for base in cls.__mro__[1:-1] if base.__name__[0] != "_")
    for name in {name for base in cls.__mro__ if base.__module__ != "builtins" for name in vars(base)}:
        if not name.startswith("_") or name in _PROTOCOL_METHODS:
            yield from member_facts(f"{path}.{name}", getattr(cls, name))


def _function_facts(path: str, function: Callable) -> Iterator[Fact]:
    if inspect.isasyncgenfunction(function):
        yield path, "async generator"
    else:
        yield path, "async function" if inspect.iscoroutinefunction(function) else "function"
    required = []
    parameters = [each for each in inspect.signature(function).parameters.values() if each.name != "self"]
    for position, parameter in enumerate(parameters, 1):
        if parameter.kind in {parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD}:
            yield f"{path} takes {parameter.kind.description} arguments", True
            continue
        label = f"{path}({parameter.name})"
        if parameter.kind is not parameter.KEYWORD_ONLY:
            yield f"{label} position", position
        if parameter.kind is not parameter.POSITIONAL_ONLY:
            yield f"{label} keyword", True
        if parameter.default is parameter.empty:
            required.append(parameter.name)
        else:
            is_literal = isinstance(parameter.default, str | int | float | None)
            yield f"{label} default", parameter.default if is_literal else repr(parameter.default)
    yield f"{path} required arguments", sorted(required)
