"""The base class of response bodies."""

from typing import Annotated

from pydantic import BaseModel, ConfigDict, GetPydanticSchema, PlainSerializer, WithJsonSchema
from pydantic_core import core_schema

from relay.domain.warnings import AnyWarning, CodedWarning

# Pydantic's own schema for the record would appear in the OpenAPI document.
_WARNING = core_schema.union_schema([core_schema.str_schema(), core_schema.is_instance_schema(CodedWarning)])

WarningText = Annotated[
    AnyWarning,
    GetPydanticSchema(lambda *_: _WARNING),
    PlainSerializer(str, return_type=str),
    WithJsonSchema({"type": "string"}),
]
"""A warning that pages can inspect, and that the API returns as a string."""


class ResponseModel(BaseModel):
    """A model whose validator and serializer are built on first use, because a process uses few of them.

    Request models cannot do the same: pydantic would warn about the alias that FastAPI gives each parameter.
    """

    model_config = ConfigDict(defer_build=True)
