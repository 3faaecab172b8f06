"""Tests for `check_events` and `schema_encoder`."""

import json
from decimal import Decimal

import pytest
from fastapi import FastAPI
from pydantic import BaseModel, ConfigDict, Field
from pydantic.dataclasses import dataclass

from relay_client import schema_encoder
from relay_client.testing import FakeRelay, check_events


class Line(BaseModel):
    model_config = ConfigDict(populate_by_name=True)
    unit_price: Decimal = Field(alias="unitPrice")
    tags: set[str] = set()
    parts: list[Line] = []


LINE = Line(unit_price=Decimal("49.90"), tags={"b", "c", "a"})


@pytest.fixture(scope="module")
def catalog():
    app = FastAPI()

    @app.webhooks.post("line.added")
    def line_added(body: Line): ...

    @app.webhooks.post("ping")
    def ping(): ...

    return app.openapi()


def sent(event_type, payload, **options):
    relay = FakeRelay(**options)
    relay.send(event_type, payload)
    return relay.events


def test_only_the_encoder_makes_a_model_match_its_schema(catalog):
    [default], [encoded] = sent("line.added", LINE), sent("line.added", LINE, encoder=schema_encoder)
    assert default.payload == b'{"unit_price":49.90,"tags":["a","b","c"],"parts":[]}'
    assert encoded.json() == {"unitPrice": "49.90", "tags": ["a", "b", "c"], "parts": []}
    check_events([encoded], catalog)
    with pytest.raises(AssertionError, match="unitPrice"):
        check_events([default], catalog)


def test_the_encoder_handles_pydantic_dataclasses_and_rejects_nan():
    @dataclass
    class Price:
        net_amount: Decimal = Field(serialization_alias="net")

    assert sent("a", [Price(Decimal("1.50"))], encoder=schema_encoder)[0].payload == b'[{"net":"1.50"}]'
    with pytest.raises(ValueError, match="NaN"):
        sent("a", Decimal("NaN"), encoder=schema_encoder)


def test_every_problem_is_reported(catalog, tmp_path):
    (tmp_path / "openapi.json").write_text(json.dumps(catalog))
    nested = {"unitPrice": "1", "parts": [{"unitPrice": True}]}
    events = sent("line.added", nested) + sent("ping", 1) + sent("line.lost", {})
    with pytest.raises(AssertionError) as failure:
        check_events(events, tmp_path / "openapi.json")
    wrong_field, unknown_type = str(failure.value).splitlines()
    assert "/parts/0/unitPrice" in wrong_field
    assert "line.lost" in unknown_type


def test_a_referenced_request_body_is_checked():
    body = {"content": {"application/cloudevents+json": {"schema": {"required": ["total"]}}}}
    webhook = {"post": {"requestBody": {"$ref": "#/components/requestBodies/paid"}}}
    with pytest.raises(AssertionError, match="total"):
        check_events(sent("a", {}), {"webhooks": {"a": webhook}, "components": {"requestBodies": {"paid": body}}})


def test_another_file_is_never_fetched():
    body = {"content": {"application/json": {"schema": {"$ref": "http://127.0.0.1:9/a.json"}}}}
    with pytest.raises(ValueError, match="Bundle"):
        check_events(sent("a", {}), {"webhooks": {"a": {"post": {"requestBody": body}}}})
