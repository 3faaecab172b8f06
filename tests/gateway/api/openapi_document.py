"""Helpers for reading the OpenAPI document."""

from collections.abc import Iterator
from typing import Any

from relay.app.wiring.routers import ROUTERS
from relay.gateway.api.app import openapi_document

DOCUMENT = openapi_document(ROUTERS, "1.2.3")


def operations(document: Any = DOCUMENT) -> dict[str, Any]:
    """Return the operations by ID, each with its `method` and `path` added."""
    return {
        operation["operationId"]: {**operation, "method": method.upper(), "path": path}
        for path, methods in document["paths"].items()
        for method, operation in methods.items()
    }


def media_types() -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Yield the operation ID, a label and the media type object of every request and response body."""
    for name, operation in operations().items():
        bodies = operation.get("requestBody", {}).get("content", {})
        responses = {
            f"{status} {media_type}": media
            for status, response in operation["responses"].items()
            for media_type, media in response.get("content", {}).items()
        }
        for label, media in {**bodies, **responses}.items():
            yield name, label, media


def response_example(name: str) -> Any:
    """Return the documented example of an operation's 200 response."""
    return operations()[name]["responses"]["200"]["content"]["application/json"]["example"]


def posts_by_key_support() -> dict[str, bool]:
    """Return whether each POST under `/v1` takes an `Idempotency-Key`, by its path. Publishing is left out."""
    supported = {}
    for operation in operations().values():
        path = operation["path"]
        if operation["method"] == "POST" and path.startswith("/v1/") and path != "/v1/events":
            supported[path] = any(parameter["name"] == "Idempotency-Key" for parameter in operation["parameters"])
    return supported
