"""The minimal example that opens each operation of the API reference.

An everyday operation shows a common request and the main fields of its response. An ellipsis stands for generated text.
Any other operation shows the request from the OpenAPI document.
"""

import json
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import quote, urlencode

BASE = "http://127.0.0.1:8080"
"""The gateway's default address."""

_JSON = "application/json"


@dataclass(frozen=True, slots=True)
class Example:
    """Part of a response, and its request. The OpenAPI document supplies an omitted body or parameter."""

    response: Mapping[str, object] | None = None
    body: object = None
    parameters: Mapping[str, str] = field(default_factory=dict)


def _page_of(item: Mapping[str, object]) -> dict[str, object]:
    return {"data": [item], "next_cursor": None}


_RECEIPT = {"receipt_id": "rcp_…"}
_EVENT = {**_RECEIPT, "type": "invoice.paid"}
_ENDPOINT = {"id": "ep_…", "name": "ledger", "state": "active"}
_EVENT_TYPES = {"event_types": ["invoice.*", "refund.*"]}
_CUSTOMER = {"id": "acct_…", "uid": "cus_42", "name": "Ada"}
_BY_UID = {"id": "cus_42"}
_SOURCE = {"id": "src_…", "name": "stripe"}
_KEY = {"id": "key_…", "name": "on-call", "scopes": ["admin"]}

EVERYDAY: Mapping[str, Example] = {
    "post_event": Example(_RECEIPT),
    "post_batch": Example({"data": [_RECEIPT]}),
    "list_receipts": Example(_page_of(_EVENT)),
    "get_receipt": Example({**_EVENT, "deliveries": [{"consumer": "ledger", "state": "pending"}]}),
    "create_endpoint": Example({"id": "ep_…", "secret": "whsec_…"}),
    "list_endpoints": Example(_page_of(_ENDPOINT)),
    "get_endpoint": Example(_ENDPOINT),
    "change_endpoint": Example({"id": "ep_…", **_EVENT_TYPES}, body=_EVENT_TYPES),
    "put_customer": Example(_CUSTOMER, body={"name": "Ada"}),
    "create_tenant": Example({"id": "acct_…", "uid": "cus_43"}, body={"uid": "cus_43", "name": "Bolt"}),
    "list_tenants": Example(_page_of(_CUSTOMER), parameters={"kind": "customer"}),
    "get_tenant": Example(_CUSTOMER, parameters=_BY_UID),
    "change_tenant": Example({**_CUSTOMER, "name": "Ada Ltd"}, body={"name": "Ada Ltd"}, parameters=_BY_UID),
    "remove_tenant": Example(parameters=_BY_UID),
    "create_portal_session": Example({"url": "http…"}, parameters=_BY_UID),
    "revoke_portal_sessions": Example(parameters=_BY_UID),
    "create_source": Example(
        {"id": "src_…", "ingest_url": "http…/in/…"},
        body={"name": "stripe", "provider": "stripe", "secret": "whsec_example"},
    ),
    "list_sources": Example(_page_of(_SOURCE)),
    "get_source": Example(_SOURCE),
    "change_source": Example({**_SOURCE, "expect_every_seconds": 86400}, body={"expect_every_seconds": 86400}),
    "rotate_source": Example({"id": "src_…", "previous_secret_expires_at": "20…"}, body={"secret": "whsec_new"}),
    "redrive_dead_letters": Example(body={"consumer": "ledger"}),
    "create_key": Example({"id": "key_…", "secret": "rlk_…"}),
    "list_keys": Example(_page_of(_KEY)),
    "get_key": Example(_KEY),
}


def example_of(operation: Mapping[str, Any]) -> Example:
    """Return an operation's example, with its body and all the parameters that it sets."""
    example = EVERYDAY.get(operation["operationId"], Example())
    parameters = {}
    for parameter in operation.get("parameters", ()):
        if parameter["in"] == "path":
            parameters[parameter["name"]] = parameter["schema"]["examples"][0]
        elif "example" in parameter:
            parameters[parameter["name"]] = parameter["example"]
    body = example.body
    if body is None:
        body = operation.get("requestBody", {}).get("content", {}).get(_JSON, {}).get("example")
    return replace(example, body=body, parameters={**parameters, **example.parameters})


def curl(method: str, path: str, operation: Mapping[str, Any], *, base: str = BASE) -> str:
    """Return an operation's example as a curl command."""
    example = example_of(operation)
    locations = {parameter["name"]: parameter["in"] for parameter in operation.get("parameters", ())}
    query, options = {}, []
    for name, value in example.parameters.items():
        if locations[name] == "path":
            path = path.replace(f"{{{name}}}", quote(value))
        elif locations[name] == "query":
            query[name] = value
        else:
            options += ["-H", f"{name}: {value}"]
    if example.body is not None:
        options += ["-H", f"Content-Type: {_JSON}", "-d", json.dumps(example.body)]
    url = base + path + (f"?{urlencode(query, safe='*:')}" if query else "")
    command = ["curl"] if method == "GET" else ["curl", "-X", method]
    return shlex.join([*command, url, *options])
