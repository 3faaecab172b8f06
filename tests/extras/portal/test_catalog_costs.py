"""Count the schemas that a page filters, and the examples that it assembles."""

from unittest.mock import Mock
from uuid import uuid4

import pytest

from relay.extras.portal.app import create_portal
from relay.services.catalog import hiding
from relay.store.catalog import event_types
from tests.extras.portal.customer import BASE, Customer, customer, new_session

VISIBLE = ("invoice.paid", "invoice.sent", "invoice.voided")
HIDDEN = "risk.scored"


@pytest.fixture
async def catalog(harness, organization):
    for name in (*VISIBLE, HIDDEN):
        fields = {"related": {"enum": [*VISIBLE, HIDDEN]}, "total": {"examples": [5]}}
        schema = {"title": uuid4().hex, "properties": fields}  # No other test has left this schema in the cache.
        entry = {"payload_schema": schema, "feature_flags": ["beta"] if name == HIDDEN else []}
        assert (await harness.send("PUT", f"/v1/event-types/{name}", entry)).status == 201


def count_calls(monkeypatch, module, name):
    monkeypatch.setattr(module, name, spy := Mock(wraps=getattr(module, name)))
    return spy


@pytest.mark.parametrize("path", ["event-types", "endpoints/new", "deliveries"])
async def test_page_that_only_names_types_reads_no_schema(organization, catalog, monkeypatch, path):
    ada = await customer(organization, "ada")
    filtered = count_calls(monkeypatch, hiding, "filter_schema")
    assembled = count_calls(monkeypatch, event_types, "describe")
    body = (await ada.open("GET", f"{BASE}/{path}")).reply.body.decode()
    assert [name for name in (*VISIBLE, HIDDEN) if name in body] == [*VISIBLE]
    assert (filtered.call_count, assembled.call_count) == (0, 0)


async def test_schema_is_filtered_once_until_other_types_are_hidden(harness, organization, catalog, monkeypatch):
    ada = Customer(create_portal(harness.api.state.deps), (await new_session(organization))["token"], {})
    filtered = count_calls(monkeypatch, hiding, "filter_schema")

    async def download():
        return (await ada.open("GET", f"{BASE}/openapi.json")).reply.body

    first = await download()
    assert (await download(), filtered.call_count) == (first, len(VISIBLE))
    assert b"invoice.sent" in first
    await harness.send("PATCH", "/v1/event-types/invoice.sent", {"feature_flags": ["beta"]})
    assert b"invoice.sent" not in await download()


def test_cache_drops_its_oldest_schemas():
    cache, schema = hiding.FilteredSchemas(max_bytes=25_000), b" " * 10_000
    for key in (b"a", b"b", b"b", b"c"):
        cache.add(key, schema)
    assert [cache.get(key) for key in (b"a", b"b", b"c")] == [None, schema, schema]
