"""Serve the OpenAPI document, and render the `/docs` page from it.

The page loads only Relay's own files, so it works offline and under a strict content security policy. All text from the
document is escaped. `static/reference.js` adds the forms that send requests.
"""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from html import escape
from typing import Any

from fastapi import APIRouter, Request, Response
from fastapi.responses import JSONResponse

from relay.gateway.api.openapi.examples import BASE, curl, example_of
from relay.gateway.api.openapi.sections import SECTIONS
from relay.web.assets import Assets
from relay.web.errors import ERRORS
from relay.web.public_url import public_url

_ASSETS = Assets("/docs/static", ("relay.gateway.api.openapi",))

router = APIRouter(include_in_schema=False)
router.routes.append(_ASSETS.route())

_POLICY = (
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; connect-src 'self'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'"
)

_CREDENTIALS = """<div id="credentials" class="card"><label for="api-key">API key</label>
<input id="api-key" type="password" autocomplete="off" aria-describedby="api-key-hint">
<p id="api-key-hint" class="hint">Open an operation to try it. Requests are real and go to this gateway.
The key is forgotten when you leave the page.<br>
With curl, add <code>-H "Authorization: Bearer $RELAY_API_KEY"</code>.</p></div>"""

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

_JSON = "application/json"
_END_TABLE = "</table></div>"


@router.get("/openapi.json")
async def openapi(request: Request) -> Response:
    document, url = await request.app.state.document.get(), public_url(request.scope)
    shown = document if url is None else {**document, "servers": [{"url": url}]}
    return Response(_render_once(request, "openapi_json", lambda: bytes(JSONResponse(shown).body)), media_type=_JSON)


@router.get("/docs")
async def docs(request: Request) -> Response:
    document: dict[str, Any] = await request.app.state.document.get()
    headers = {"content-security-policy": _POLICY, "x-content-type-options": "nosniff"}
    page = _render_once(
        request, "docs_page", lambda: "".join(_page(document, public_url(request.scope) or BASE)).encode()
    )
    return Response(page, media_type="text/html", headers=headers)


def _render_once(request: Request, name: str, render: Callable[[], bytes]) -> bytes:
    """Render a body on first use and cache it, because anyone can request it and rendering takes many milliseconds."""
    if not hasattr(request.app.state, name):
        setattr(request.app.state, name, render())
    body: bytes = getattr(request.app.state, name)
    return body


def _page(document: Mapping[str, Any], base: str) -> Iterator[str]:
    info = document["info"]
    title = f"{escape(info['title'])} API"
    yield f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title>'
    yield '<meta name="viewport" content="width=device-width, initial-scale=1">'
    yield from (f'<link rel="stylesheet" href="{_ASSETS.url(asset)}">' for asset in ("ui.css", "reference.css"))
    yield f'<script src="{_ASSETS.url("reference.js")}" defer></script>'
    yield f'<nav aria-label="Sections"><a href="#top">{title}</a>'
    yield from (f'<a href="#tag-{section.anchor}">{section.title}</a>' for section in SECTIONS)
    yield '<a href="#error-codes">Errors</a><a href="#objects">Objects</a></nav>'
    yield f"<main><h1>{title} {escape(info['version'])}</h1><p>{_text(info['description'])}</p>"
    yield f'<p>OpenAPI document: <a href="/openapi.json">/openapi.json</a></p>{_CREDENTIALS}'
    for section in SECTIONS:
        yield f'<h2 id="tag-{section.anchor}">{section.title}</h2><p>{_text(section.description)}</p>'
        for method, path, operation in section.operations(document):
            yield from _operation(method, path, operation, base)
    yield '<h2 id="error-codes">Errors</h2><p>Each error is a problem document (RFC 9457) with one of these codes.</p>'
    yield _table("Code", "Status", "Meaning")
    for code, kind in ERRORS.items():
        yield f'<tr id="{code}"><td><code>{code}</code><td>{kind.status}<td>{_text(kind.meaning)}</tr>'
    yield f'{_END_TABLE}<h2 id="objects">Objects</h2>'
    for name, schema in sorted(document["components"]["schemas"].items()):
        yield f'<details class="section" id="shape-{escape(name)}"><summary><strong>{escape(name)}</strong></summary>'
        yield from _schema(schema)
        yield "</details>"
    yield "</main></html>"


def _operation(method: str, path: str, operation: Mapping[str, Any], base: str) -> Iterator[str]:
    yield f'<details class="section" id="{escape(operation["operationId"])}">'
    yield f'<summary><b class="{method.lower()}">{method}</b> <code>{escape(path)}</code>'
    yield f"<span>{_text(operation['summary'])}</span></summary>"
    yield f"<pre>{escape(curl(method, path, operation, base=base))}</pre>"
    if main_fields := example_of(operation).response:
        yield f'<p class="hint">The main fields of the response:</p><pre>{escape(_json(main_fields))}</pre>'
    if "description" in operation:
        yield f"<p>{_text(operation['description'])}</p>"
    yield f'<div data-operation="{escape(json.dumps(_form(method, path, operation)))}"></div>'
    yield "<details><summary>All parameters, fields and responses</summary>"
    yield from _specification(operation)
    yield "</details></details>"


def _specification(operation: Mapping[str, Any]) -> Iterator[str]:
    if operation.get("parameters"):
        yield "<h3>Parameters</h3>" + _table("Name", "In", "Value", "Meaning")
        for parameter in operation["parameters"]:
            yield f"<tr><td><code>{escape(parameter['name'])}</code><td>{parameter['in']}"
            yield f"<td>{_describe_type(parameter['schema'])}"
            yield f"<td>{_text(parameter.get('description', ''))}</tr>"
        yield _END_TABLE
    if "requestBody" in operation:
        yield "<h3>Body</h3>"
        yield from _contents(operation["requestBody"]["content"])
    yield "<h3>Responses</h3>"
    for status, response in operation["responses"].items():
        yield f"<p><b>{status}</b> {_text(response['description'])}</p>"
        if int(status) < 400:
            yield from _contents(response.get("content", {}))


def _form(method: str, path: str, operation: Mapping[str, Any]) -> dict[str, Any]:
    """Describe the form that tries an operation. Example ids and filters match nothing, so they are placeholders."""
    example = example_of(operation)
    parameters = [
        {
            "name": parameter["name"],
            "in": parameter["in"],
            "required": parameter.get("required", False),
            "placeholder": str(example.parameters.get(parameter["name"], parameter["schema"].get("examples", [""])[0])),
        }
        for parameter in operation.get("parameters", ())
    ]
    body = None if example.body is None else _json(example.body)
    return {"method": method, "path": path, "parameters": parameters, "body": body}


def _json(value: object) -> str:
    return json.dumps(value, indent=2, ensure_ascii=False)


def _table(*columns: str) -> str:
    """Start a table that can be scrolled with the keyboard. End it with `_END_TABLE`."""
    headers = "".join(f'<th scope="col">{column}' for column in columns)
    return f'<div class="scroll" tabindex="0"><table><thead><tr>{headers}<tbody>'


def _contents(content: Mapping[str, Any]) -> Iterator[str]:
    for media_type, media in content.items():
        schema = _describe_type(media.get("schema", {}))
        yield f"<p><code>{escape(media_type)}</code>{f': {schema}' if schema else ''}</p>"
        example = media.get("example")
        if example is not None:
            text = example if isinstance(example, str) else _json(example)
            yield f"<pre>{escape(text)}</pre>"


def _schema(schema: Schema) -> Iterator[str]:
    yield f"<p>{_text(schema.get('description', ''))}</p>"
    if "properties" not in schema:
        yield f"<p>{_describe_type(schema)}</p>"
        return
    required = schema.get("required", ())
    yield _table("Field", "Value", "Meaning")
    for name, field in schema["properties"].items():
        kind = _describe_type(field) + ("" if name in required else ", optional")
        yield f"<tr><td><code>{escape(name)}</code><td>{kind}<td>{_text(field.get('description', ''))}</tr>"
    yield _END_TABLE


def _describe_type(schema: Schema) -> str:
    if "$ref" in schema:
        name = escape(schema["$ref"].removeprefix("#/components/schemas/"))
        return f'<a href="#shape-{name}">{name}</a>'
    for choice in ("anyOf", "oneOf"):
        if choice in schema:
            return " or ".join(_describe_type(option) for option in schema[choice]) + _bounds(schema)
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
    return "".join(f", {bound}" for bound in bounds)


def _text(text: str) -> str:
    """Escape text, and render backticks as code."""
    return _CODE.sub(r"<code>\1</code>", escape(text))
