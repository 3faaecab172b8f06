"""Export the event catalog as an OpenAPI 3.1 document."""

import asyncio
import hashlib
import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

import msgspec
from pydantic import BaseModel, Field

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.own_format import signature_headers
from relay.domain.events.channels import CHANNEL_PATTERN
from relay.domain.events.exact_json import decode_exact
from relay.domain.schemas.bundling import embed
from relay.domain.schemas.channel_docs import choose_channel
from relay.services.catalog.hiding import load_filter
from relay.services.catalog.versions import list_versions
from relay.services.context import Context, query
from relay.services.endpoints.defaults import inherited_defaults
from relay.services.endpoints.models import EndpointChange
from relay.services.endpoints.validation import given_fields
from relay.services.parsing import parse_body
from relay.store.auth.tenants import TenantStore
from relay.store.catalog.event_types import EventType, EventTypeStore
from relay.web.errors import ErrorCode, reject

MAX_CATALOG_BYTES = 32 * 1024 * 1024

_PAGE_SIZE = 100
_TIMESTAMP = "The time of this attempt, in seconds since 1970. Reject the request if it is over 300 seconds off."
_HEADERS = {
    "webhook-id": "The same in every attempt. Use it to drop duplicates.",
    "webhook-timestamp": _TIMESTAMP,
    "webhook-signature": "Signatures of the raw body, as Standard Webhooks defines them. Accept any that matches.",
    "svix-id": "The same as `webhook-id`.",
    "svix-timestamp": "The same as `webhook-timestamp`.",
    "svix-signature": "The same as `webhook-signature`.",
    "relay-timestamp": _TIMESTAMP,
    "relay-signature": "`v1=` and the hex HMAC-SHA256 of `<relay-timestamp>.<body>`. Commas separate several.",
    "stripe-signature": "`t=<seconds>,v1=` and the hex HMAC-SHA256 of `<seconds>.<body>`.",
    "x-hub-signature-256": "`sha256=` and the hex HMAC-SHA256 of the raw body.",
    "x-github-delivery": "The same in every attempt. Use it to drop duplicates.",
    "x-github-event": "The event's type.",
}


class ExportQuery(BaseModel):
    """The types to export."""

    include_flagged: bool = Field(False, description="Include the types that have feature flags.")
    channel: str | None = Field(None, pattern=CHANNEL_PATTERN, description="Export this channel's payload version.")


@query(portal=True)
async def export_catalog(ctx: Context, channels: Collection[str] = (), *, include_flagged: bool = False) -> bytes:
    """Return the document for an endpoint with `channels`. A portal session gets the types that it may see.

    Other callers get flagged types only if they ask, because they may publish the document.
    """
    include_flagged = include_flagged or ctx.caller.portal is not None
    version = choose_channel(await list_versions(ctx.client), channels) if channels else None
    types, after, size = [], "", 0
    while page := await ctx.deps.store(EventTypeStore).page(ctx.tenant, after=after, limit=_PAGE_SIZE):
        after = page[-1].type
        for row in page:
            if version and row.is_only_in_others(channels):
                continue
            if ctx.may_see(row.entry.feature_flags) and (include_flagged or not row.entry.feature_flags):
                shown = row.in_channels(channels)
                shown = replace(shown, entry=replace(shown.entry, channels=None))  # Free the other versions.
                types.append(shown)
                size += shown.entry.size + len(shown.enforced_schema or b"")
        if size > MAX_CATALOG_BYTES:
            detail = "The catalog is too large for one document. Read its event types individually."
            raise reject(ErrorCode.LIMIT_REACHED, detail, limit=MAX_CATALOG_BYTES)
    schema_filter = await load_filter(ctx, ctx.feature_flags if include_flagged else ())
    types = await schema_filter.rows(types)
    headers = _header_parameters(await inherited_defaults(ctx))
    title = await _title(ctx)
    return await asyncio.to_thread(_document, f"{title} ({version})" if version else title, headers, types)


async def _title(ctx: Context) -> str:
    """Name the document after the catalog's owner, as its portal does."""
    owner = await ctx.deps.store(TenantStore).get(ctx.caller.organization or ctx.tenant)
    if owner is None:
        return "Webhooks"
    portal_name = owner.config.portal and owner.config.portal.name
    return f"{portal_name or owner.config.name} webhooks"


def _header_parameters(defaults: Mapping[str, Any]) -> dict[str, Any]:
    """Describe the headers that sign the requests to a new endpoint."""
    signing = {name: value for name, value in defaults.items() if name in ("signature", "hmac")}
    endpoint = EndpointConfig("", "", **given_fields(parse_body(EndpointChange, signing)))
    return {
        name: {
            "name": name,
            "in": "header",
            "description": _HEADERS.get(name, "Used to verify the request's signature."),
            "required": True,
            "schema": {"type": "string"},
        }
        for name in sorted(signature_headers(endpoint))
    }


def _document(title: str, headers: dict[str, Any], types: Sequence[EventType]) -> bytes:
    schemas: dict[str, Any] = {}
    parameters = {re.sub(r"[^a-z0-9._-]", "_", name): header for name, header in headers.items()}
    webhooks = {row.type: {"post": _operation(row, schemas, parameters)} for row in types}
    content = {"webhooks": webhooks, "components": {"schemas": schemas, "parameters": parameters}}
    info = {"title": title, "version": hashlib.sha256(msgspec.json.encode(content)).hexdigest()[:12]}
    return msgspec.json.format(msgspec.json.encode({"openapi": "3.1.0", "info": info, **content}))


def _operation(row: EventType, schemas: dict[str, Any], parameters: Iterable[str]) -> dict[str, Any]:
    schema = row.schema()
    media = {} if schema is None else {"schema": embed(schemas, row.type, schema)}
    if row.entry.example is not None:  # An import would store an assembled example, which then goes stale.
        media["example"] = decode_exact(row.entry.example)
    optional = {
        "description": row.entry.description,
        "deprecated": row.entry.deprecated or row.entry.archived,
        "x-svix-feature-flags": row.entry.feature_flags,
    }
    return {
        "operationId": row.type,
        **{name: value for name, value in optional.items() if value},
        "parameters": [{"$ref": f"#/components/parameters/{name}"} for name in parameters],
        "requestBody": {"required": True, "content": {"application/json": media}},
        "responses": {"2XX": {"description": "The event was received."}},
    }
