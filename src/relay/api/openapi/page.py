"""Render the `/docs` page from the OpenAPI document.

The page loads no scripts or external styles, so it works offline and under a strict content security policy. All text
from the document is escaped.
"""

from __future__ import annotations

import hashlib
import json
import re
import shlex
from base64 import b64encode
from collections.abc import Iterable, Iterator, Mapping
from html import escape
from typing import Any
from urllib.parse import quote, urlencode

from fastapi import APIRouter, Request, Response

from relay.web.problems import ERRORS

router = APIRouter(include_in_schema=False)

_STYLE = """
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
body { max-width: 60rem; margin: 0 auto; padding: 1.5rem }
code, pre { font: .875rem/1.45 ui-monospace, monospace }
pre { overflow-x: auto; padding: .75rem; background: color-mix(in srgb, currentColor 7%, transparent) }
summary { padding: .35rem 0; cursor: pointer }
summary b { display: inline-block; min-width: 4.5rem }
summary span { margin-left: .75rem; opacity: .8 }
details > *:not(summary) { margin-left: 1rem }
table { border-collapse: collapse; width: 100% }
th, td { text-align: left; vertical-align: top; padding: .3rem .75rem .3rem 0; border-bottom: 1px solid #8886 }
"""
_STYLE_HASH = b64encode(hashlib.sha256(_STYLE.encode()).digest()).decode()
_POLICY = (
    f"default-src 'none'; style-src 'sha256-{_STYLE_HASH}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
)

_CODE = re.compile(r"`([^`]+)`")
_BOUNDS = {
    "minimum": "at least {}",
    "maximum": "at most {}",
    "minLength": "at least {} characters",
    "maxLength": "at most {} characters",
    "minItems": "at least {} items",
    "maxItems": "at most {} items",
    "default": "default {}",
}

Schema = Mapping[str, Any]

BASE = "http://127.0.0.1:8080"
"""The gateway's default address."""

_JSON = "application/json"


@router.get("/docs")
async def docs(request: Request) -> Response:
    document: dict[str, Any] = request.app.openapi()
    headers = {"content-security-policy": _POLICY, "x-content-type-options": "nosniff"}
    return Response("".join(_page(document)), media_type="text/html", headers=headers)


def _page(document: Mapping[str, Any]) -> Iterator[str]:
    info = document["info"]
    yield f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{escape(info["title"])} API</title>'
    yield f'<meta name="viewport" content="width=device-width"><style>{_STYLE}</style>'
    yield f"<h1>{escape(info['title'])} API {escape(info['version'])}</h1><p>{_text(info['description'])}</p>"
    yield '<p>OpenAPI document: <a href="/openapi.json">/openapi.json</a></p>'
    for tag in document["tags"]:
        yield f"<h2>{escape(tag['name'].capitalize())}</h2><p>{_text(tag['description'])}</p>"
        for method, path, operation in operations(document):
            if operation["tags"] == [tag["name"]]:
                yield from _operation(method, path, operation)
    yield "<h2>Errors</h2><p>Each error is a problem document (RFC 9457) with one of these codes.</p>"
    yield "<table><tr><th>code<th>status<th>meaning</tr>"
    for code, kind in ERRORS.items():
        yield f'<tr id="{code}"><td><code>{code}</code><td>{kind.status}<td>{_text(kind.meaning)}</tr>'
    yield "</table><h2>Schemas</h2>"
    for name, schema in sorted(document["components"]["schemas"].items()):
        yield f'<details id="shape-{escape(name)}"><summary><b>{escape(name)}</b></summary>'
        yield from _schema(schema)
        yield "</details>"
    yield "</html>"


def _operation(method: str, path: str, operation: Mapping[str, Any]) -> Iterator[str]:
    yield f'<details id="{escape(operation["operationId"])}"><summary><b>{method}</b> <code>{escape(path)}</code>'
    yield f"<span>{_text(operation['summary'])}</span></summary>"
    if "description" in operation:
        yield f"<p>{_text(operation['description'])}</p>"
    yield f"<pre>{escape(curl(method, path, operation))}</pre>"
    if operation.get("parameters"):
        yield "<h4>Parameters</h4><table><tr><th>name<th>in<th>value<th>meaning</tr>"
        for each in operation["parameters"]:
            yield f"<tr><td><code>{escape(each['name'])}</code><td>{each['in']}<td>{_describe_type(each['schema'])}"
            yield f"<td>{_text(each.get('description', ''))}</tr>"
        yield "</table>"
    if "requestBody" in operation:
        yield "<h4>Body</h4>"
        yield from _contents(operation["requestBody"]["content"])
    yield "<h4>Responses</h4>"
    for status, response in operation["responses"].items():
        yield f"<p><b>{status}</b> {_text(response['description'])}</p>"
        if int(status) < 400:
            yield from _contents(response.get("content", {}))
    yield "</details>"


def _contents(content: Mapping[str, Any]) -> Iterator[str]:
    for media_type, media in content.items():
        schema = _describe_type(media.get("schema", {}))
        yield f"<p><code>{escape(media_type)}</code>{f': {schema}' if schema else ''}</p>"
        example = media.get("example")
        if example is not None:
            text = example if isinstance(example, str) else json.dumps(example, indent=2, ensure_ascii=False)
            yield f"<pre>{escape(text)}</pre>"


def _schema(schema: Schema) -> Iterator[str]:
    yield f"<p>{_text(schema.get('description', ''))}</p>"
    if "properties" not in schema:
        yield f"<p>{_describe_type(schema)}</p>"
        return
    required = schema.get("required", ())
    yield "<table><tr><th>field<th>value<th>meaning</tr>"
    for name, field in schema["properties"].items():
        kind = _describe_type(field) + ("" if name in required else ", optional")
        yield f"<tr><td><code>{escape(name)}</code><td>{kind}<td>{_text(field.get('description', ''))}</tr>"
    yield "</table>"


def _describe_type(schema: Schema) -> str:
    if "$ref" in schema:
        name = escape(schema["$ref"].removeprefix("#/components/schemas/"))
        return f'<a href="#shape-{name}">{name}</a>'
    for choice in ("anyOf", "oneOf"):
        if choice in schema:
            return " or ".join(_describe_type(each) for each in schema[choice]) + _bounds(schema)
    if "enum" in schema:
        return _values(schema["enum"]) + _bounds(schema)
    if "const" in schema:
        return _values([schema["const"]])
    kind = schema.get("format") or schema.get("type", "")
    if schema.get("type") == "array":
        kind = f"list of {_describe_type(schema.get('items', {})) or 'anything'}"
        return kind + _bounds(schema)
    if schema.get("type") == "object" and "properties" in schema:
        kind = "object with " + ", ".join(schema["properties"])
    return escape(str(kind)) + _bounds(schema)


def _values(values: Iterable[object]) -> str:
    return " or ".join(f"<code>{escape(str(value))}</code>" for value in values)


def _bounds(schema: Schema) -> str:
    bounds = [words.format(escape(json.dumps(schema[key]))) for key, words in _BOUNDS.items() if key in schema]
    return "".join(f", {each}" for each in bounds)


def _text(text: str) -> str:
    """Escape text, and render backticks as code."""
    return _CODE.sub(r"<code>\1</code>", escape(text))


def operations(document: Mapping[str, Any]) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Yield the method, path and definition of each operation."""
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            yield method.upper(), path, operation


def curl(method: str, path: str, operation: Mapping[str, Any], *, base: str = BASE) -> str:
    """Generate a runnable curl command for an operation from its examples."""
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
