"""Serve the style sheet, scripts and icon.

Each URL contains a digest of the file, so browsers can cache it forever. Pages load nothing from other hosts.
"""

from __future__ import annotations

import hashlib
from dataclasses import dataclass
from functools import cache
from importlib.resources import files

from starlette.requests import Request
from starlette.responses import Response

from relay.web.problems import ErrorCode, reject

PREFIX = "/console/static"

_MEDIA_TYPES = {"css": "text/css", "js": "text/javascript", "svg": "image/svg+xml"}
_CACHE_FOREVER = "public, max-age=31536000, immutable"


@dataclass(frozen=True, slots=True)
class Asset:
    """A static file and the digest of its content."""

    body: bytes
    media_type: str
    digest: str


@cache
def assets() -> dict[str, Asset]:
    found = {}
    for each in files("relay.console").joinpath("static").iterdir():
        body = each.read_bytes()
        media_type = _MEDIA_TYPES.get(each.name.rpartition(".")[2])
        if media_type is not None:
            found[each.name] = Asset(body, media_type, hashlib.sha256(body).hexdigest()[:16])
    return found


def asset_url(name: str) -> str:
    return f"{PREFIX}/{assets()[name].digest}/{name}"


async def serve_asset(request: Request) -> Response:
    asset = assets().get(request.path_params["name"])
    if asset is None or asset.digest != request.path_params["digest"]:
        raise reject(ErrorCode.NOT_FOUND, "This file does not exist.")
    return Response(asset.body, media_type=asset.media_type, headers={"cache-control": _CACHE_FOREVER})
