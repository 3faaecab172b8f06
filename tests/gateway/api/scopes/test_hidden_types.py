"""No route shows a customer any part of a hidden event type, whichever writer stored it in another type's schema."""

import pytest

from tests.gateway.api.scopes.routes import valid_fields

MARKER = "zq7marker"
HIDDEN = "risk.scored"
READERS = {
    "session": {"GET /portal/{organization}/event-types/{type}", "GET /v1/catalog/openapi.json"},
    "customer": {"GET /v1/catalog/openapi.json"},
}
"""Some routes that must show each reader the rest of the schema."""


def leaky_schema():
    """Return a schema that contains the hidden type in each way that generators write."""
    tagged = [
        {"properties": {"type": {"const": name}, field: {}}}
        for name, field in (("invoice.paid", "kept"), (HIDDEN, MARKER))
    ]
    return {
        "type": "object",
        "properties": {
            "tagged": {"oneOf": tagged},
            "untagged": {"anyOf": [{"$ref": "#/$defs/Risk"}, {"properties": {"kept": {}}}]},
            "name": {"enum": ["invoice.paid", HIDDEN], "description": f"* `{HIDDEN}` - {MARKER}", "examples": [HIDDEN]},
            "unlisted": {"enum": ["not.in.the.catalog", HIDDEN]},
            "conditional": {"if": {"properties": {"type": {"const": HIDDEN}}}, "then": {"$ref": "#/$defs/Then"}},
            "base": {"discriminator": {"propertyName": "type", "mapping": {HIDDEN: f"#/components/schemas/{MARKER}"}}},
            "cause": {"$ref": "#/$defs/Own"},
            "optional": {"anyOf": [{"$ref": "#/$defs/Own"}, {"type": "null"}]},
            "causes": {"type": "array", "items": {"$ref": "#/$defs/Own"}},
            "document": {"$ref": "#/$defs/Document"},
        },
        "$defs": {
            "Risk": {"title": "Risk", "properties": {MARKER: {}}},
            "Own": {"description": MARKER, "properties": {"type": {"const": HIDDEN}, MARKER: {"enum": [MARKER]}}},
            "Then": {"required": [MARKER]},
            "Unused": {"properties": {f"{MARKER}_unused": {}}},
            "Document": {"openapi": "3.1.0", "paths": {f"/{MARKER}": {}}},
        },
    }


SCHEMA = leaky_schema()
WRITERS = {
    "put": ("PUT /v1/event-types/{type}", {"payload_schema": SCHEMA}),
    "patch": ("PATCH /v1/event-types/{type}", {"payload_schema": SCHEMA}),
    "channel": ("PATCH /v1/event-types/{type}", {"channels": {"eu": {"payload_schema": SCHEMA}}}),
    "enforced": ("PUT /v1/schemas/{type}/v2", SCHEMA),
    "svix": ("PUT /api/v1/event-type/{name}", {"description": "", "schemas": {"1": SCHEMA, "2": SCHEMA}}),
    "apply": ("POST /v1/config/apply", {"config": {"event_types": {"invoice.paid": {"payload_schema": SCHEMA}}}}),
}


@pytest.mark.parametrize("writer", WRITERS)
async def test_no_customer_route_shows_a_hidden_type(site, writer):
    route, fields = WRITERS[writer]
    await site.admin(route, **fields)
    await site.admin(
        f"PUT /v1/event-types/{HIDDEN}", feature_flags=["staff"], payload_schema={"properties": {MARKER: {}}}
    )
    await site.admin(f"PATCH /v1/tenants/{site.organization.id}", restrict_customer_keys=False)
    site.tokens["session"] = (await site.admin("POST /v1/tenants/{id}/portal-sessions"))["token"]
    site.tokens["customer"] = (await site.admin("POST /v1/keys", name="own", scopes=["admin", "ingest"], tenant="ada"))[
        "secret"
    ]
    reads = [route for route in site.routes() if route.startswith("GET")]
    variants = [(route, valid_fields(site, route)) for route in reads]
    variants += [("GET /api/v1/event-type", {"with_content": "true"}), ("GET /v1/schemas/{type}/v2", {})]
    variants += [(route, {"channel": "eu"}) for route in reads if "event-types" in route or "openapi" in route]
    variants += [("POST /v1/events", {"type": "invoice.paid", "name": "invalid"})]
    variants += [("PUT /v1/schemas/{type}/v3", {"type": "object"}), ("DELETE /v1/schemas/{type}/v3", {})]
    # Remove things and sign out last.
    writes = sorted(site.routes() - set(reads), key=lambda each: (each.endswith("out"), "DELETE" in each, each))
    variants += [(route, valid_fields(site, route)) for route in writes]

    leaks, showing = [], set()
    for route, query in variants:
        for who in READERS:
            if who == "session" and " /console" in route:  # A session cannot sign in there.
                continue
            body = (await site.send(who, route, **query)).body.decode()
            if MARKER in body or HIDDEN in body:
                leaks.append((who, route, body[:500]))
            if "untagged" in body and "kept" in body:
                showing.add((who, route))

    assert leaks == []
    assert {(who, route) for who, routes in READERS.items() for route in routes} <= showing
    assert MARKER in str(await site.admin("GET /v1/config"))
    for channel in ({}, {"channel": "eu"}):
        assert MARKER not in str(await site.admin("GET /v1/catalog/openapi.json", **channel))


async def test_model_that_a_visible_type_shares_stays(site):
    shared = {"properties": {"total": {}}}
    union = {"anyOf": [shared, {"properties": {"other": {}}}]}
    await site.admin(f"PUT /v1/event-types/{HIDDEN}", feature_flags=["staff"], payload_schema=shared)
    await site.admin("PUT /v1/event-types/invoice.sent", payload_schema=shared)
    await site.admin("PUT /v1/event-types/{type}", payload_schema=union)

    assert (await site.send("viewer", "GET /v1/event-types/{type}")).json()["payload_schema"] == union


async def test_organizations_test_event_does_not_show_a_customer_a_hidden_type(site):
    fields = {"total": {"examples": [1]}, "cause": {"enum": [HIDDEN, "invoice.paid"]}}
    schema = {"required": list(fields), "properties": fields}
    await site.admin(f"PUT /v1/event-types/{HIDDEN}", feature_flags=["staff"])
    await site.admin("PUT /v1/event-types/invoice.voided", payload_schema=schema)

    sent = await site.admin("POST /v1/endpoints/{id}/test", type="invoice.voided")

    assert await site.admin(f"GET /v1/receipts/{sent['receipt_id']}/payload") == {"total": 1, "cause": "invoice.paid"}


async def test_customers_preview_does_not_quote_an_inherited_schema(site):
    await site.admin("PUT /v1/schemas/{type}/v2", properties={"name": {"enum": [HIDDEN, "invoice.paid"]}})
    await site.admin(f"PUT /v1/event-types/{HIDDEN}", feature_flags=["staff"])
    await site.admin(f"PATCH /v1/tenants/{site.organization.id}", restrict_customer_keys=False)
    key = await site.admin("POST /v1/keys", name="own", scopes=["admin", "ingest"], tenant="ada")
    site.tokens["customer"] = key["secret"]
    await site.send("customer", "PUT /v1/schemas/{type}/v3", type="object")
    await site.send("customer", "POST /v1/events", type="invoice.paid", name="invalid")

    preview = await site.send("customer", "POST /v1/schemas/preview", withdraw="invoice.paid/v3")

    assert [each["kind"] for each in preview.json()["impact"]["examples"]] == ["rejected"]
    assert HIDDEN not in preview.body.decode()
