"""The base class of response bodies."""

from pydantic import BaseModel, ConfigDict


class ResponseModel(BaseModel):
    """A model whose validator and serializer are built on first use, because a process uses few of them.

    Request models cannot do the same: pydantic would warn about the alias that FastAPI gives each parameter.
    """

    model_config = ConfigDict(defer_build=True)
