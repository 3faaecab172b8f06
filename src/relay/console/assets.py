"""What pages load besides themselves: the style sheet and the scripts, each under a name that changes with its bytes.

Owns these files and their route. They are read once, and come from here alone: pages load nothing from another host.
Invariant: what a browser keeps under a name is what the name stands for, in every version of Relay.
"""

from __future__ import annotations

import hashlib
from dataclasses import dataclass
from functools import cache
from importlib.resources import files

from starlette.requests import Request
from starlette.responses import Response

from relay.web.problems import ErrorCode, refuse

PREFIX = "/console/static"

_TYPES = {"css": "text/css", "js": "text/javascript", "svg": "image/svg+xml"}
_FOREVER = "public, max-age=31536000, immutable"


@dataclass(frozen=True, slots=True)
class Asset:
    """One file: `digest` is that of its bytes."""

    body: bytes
    media_type: str
    digest: str


@cache
def assets() -> dict[str, Asset]:
    """Every file, by its name."""
    found = {}
    for each in files("relay.console").joinpath("static").iterdir():
        body = each.read_bytes()
        kind = _TYPES.get(each.name.rpartition(".")[2])
        if kind is not None:
            found[each.name] = Asset(body, kind, hashlib.sha256(body).hexdigest()[:16])
    return found


def url_of(name: str) -> str:
    """Where a browser finds that file."""
    return f"{PREFIX}/{assets()[name].digest}/{name}"


async def serve_asset(request: Request) -> Response:
    """The file of that name and digest. Raises `Refused` (`not_found`)."""
    asset = assets().get(request.path_params["name"])
    if asset is None or asset.digest != request.path_params["digest"]:
        raise refuse(ErrorCode.NOT_FOUND, "there is no such file")
    return Response(asset.body, media_type=asset.media_type, headers={"cache-control": _FOREVER})
