"""The server's version, which a command reads before it changes anything."""

from pydantic import BaseModel, Field

from relay import __version__
from relay.domain.auth.credentials import Scope
from relay.gateway.api.routing import Router
from relay.web.auth.caller import Permission

router = Router("health")

_ANY_SCOPE = Permission(Scope.READ, portal=True, alternatives=(Scope.INGEST, Scope.CONSUME, Scope.PORTAL))


class VersionShown(BaseModel):
    """The version of the gateway that responded."""

    version: str = Field(description="The same value as in the `Relay-Version` header.", examples=["0.14.0"])


@router.operation("get_version", "GET /version", _ANY_SCOPE)
async def get_version() -> VersionShown:
    """Retrieve Relay's version. Every valid key can call this."""
    return VersionShown(version=__version__)
