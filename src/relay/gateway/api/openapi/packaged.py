"""The OpenAPI document that the gateway serves, which `make reference` writes into the package.

To build the document, a gateway would have to build every route and model, and it would never get that memory back.
"""

import json
from pathlib import Path
from typing import Any

DOCUMENT_FILE = Path(__file__).with_name("openapi.json")


def read_document(version: str) -> dict[str, Any]:
    document: dict[str, Any] = json.loads(DOCUMENT_FILE.read_bytes())
    document["info"]["version"] = version
    return document
