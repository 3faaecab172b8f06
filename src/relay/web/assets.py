"""Serve style sheets, scripts, fonts and icons.

Each URL contains a digest of the files, so browsers can cache it forever. Pages load nothing from other hosts.
"""

import hashlib
from dataclasses import dataclass
from functools import cached_property
from importlib.resources import files

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from relay.web.errors import ErrorCode, reject

_MEDIA_TYPES = {"css": "text/css", "js": "text/javascript", "svg": "image/svg+xml", "woff2": "font/woff2"}
_CACHE_FOREVER = "public, max-age=31536000, immutable"


@dataclass(frozen=True)
class Assets:
    """The files in the `static` directories of `relay.web` and of `packages`, served under the path `prefix`."""

    prefix: str
    packages: tuple[str, ...]

    @cached_property
    def contents(self) -> dict[str, bytes]:
        """The content of each file, by name."""
        contents = {}
        for package in ("relay.web", *self.packages):
            for file in (files(package) / "static").iterdir():
                if _extension(file.name) in _MEDIA_TYPES:
                    contents[file.name] = file.read_bytes()
        return contents

    @cached_property
    def digest(self) -> str:
        """One digest for all files, so that a style sheet can refer to a font by a relative URL."""
        return hashlib.sha256(b"".join(body for _, body in sorted(self.contents.items()))).hexdigest()[:16]

    def url(self, name: str) -> str:
        """Return a file's URL. Raise `KeyError` if there is no such file."""
        if name not in self.contents:
            raise KeyError(name)
        return f"{self.prefix}/{self.digest}/{name}"

    def route(self) -> Route:
        return Route(f"{self.prefix}/{{digest}}/{{name}}", self._serve, methods=["GET"])

    async def _serve(self, request: Request) -> Response:
        name = request.path_params["name"]
        if name not in self.contents or request.path_params["digest"] != self.digest:
            raise reject(ErrorCode.NOT_FOUND, "This file does not exist.")
        media_type = _MEDIA_TYPES[_extension(name)]
        return Response(self.contents[name], media_type=media_type, headers={"cache-control": _CACHE_FOREVER})


def _extension(name: str) -> str:
    return name.rpartition(".")[2]
