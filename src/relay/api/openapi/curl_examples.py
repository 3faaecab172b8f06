"""Generate a runnable curl command for each operation from the examples in the OpenAPI document."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import quote, urlencode

BASE = "http://127.0.0.1:8080"
"""The gateway's default address."""

_JSON = "application/json"


def operations(document: Mapping[str, Any]) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Yield the method, path and definition of each operation."""
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            yield method.upper(), path, operation


def curl(method: str, path: str, operation: Mapping[str, Any], *, base: str = BASE) -> str:
    parameters = operation.get("parameters", ())
    query = {each["name"]: each["example"] for each in parameters if each["in"] == "query" and "example" in each}
    for each in parameters:
        if each["in"] == "path":
            path = path.replace(f"{{{each['name']}}}", quote(each["schema"]["examples"][0]))
    url = base + path + (f"?{urlencode(query, safe='*:')}" if query else "")
    words = ["curl", *(["-X", method] if method != "GET" else []), url]
    for each in parameters:
        if each["in"] == "header" and "example" in each:
            words += ["-H", f"{each['name']}: {each['example']}"]
    body = operation.get("requestBody", {}).get("content", {}).get(_JSON, {}).get("example")
    if body is not None:
        words += ["-H", f"Content-Type: {_JSON}", "-d", json.dumps(body)]
    return shlex.join(words)
