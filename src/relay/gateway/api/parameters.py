"""Read a handler's parameters from its signature, because FastAPI has no documented way to list them.

A handler names its request body `body`, and annotates each query parameter, or a model of them, with `Query()`.
"""

from collections.abc import Callable
from inspect import Parameter, signature
from typing import get_args, get_type_hints

from fastapi import Query
from pydantic import BaseModel
from pydantic.fields import FieldInfo

_QUERY: type[FieldInfo] = type(Query())


def body_parameter(handler: Callable[..., object]) -> Parameter | None:
    return signature(handler).parameters.get("body")


def body_names(handler: Callable[..., object]) -> list[str]:
    """Return the fields of the handler's request body, as a request spells them."""
    hint = get_type_hints(handler).get("body")
    fields: dict[str, FieldInfo] = {}
    for kind in get_args(hint) or (hint,):  # A body can be a union of models.
        if isinstance(kind, type) and issubclass(kind, BaseModel):
            fields |= kind.model_fields
    return [field.alias or name for name, field in fields.items()]


def query_names(handler: Callable[..., object]) -> list[str]:
    """Return the handler's query parameters, as a request spells them."""
    fields: dict[str, FieldInfo] = {}
    for name, hint in get_type_hints(handler, include_extras=True).items():
        for marker in get_args(hint):
            if isinstance(marker, _QUERY):
                kind = get_args(hint)[0]  # The `T` of `Annotated[T, Query()]`.
                is_model = isinstance(kind, type) and issubclass(kind, BaseModel)
                fields |= kind.model_fields if is_model else {name: marker}
    return [field.alias or name for name, field in fields.items()]
