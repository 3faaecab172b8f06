"""Values are sent as meant, or the call fails."""

import json
from collections import deque
from dataclasses import dataclass, replace
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, IntEnum
from fractions import Fraction
from types import MappingProxyType
from typing import Any
from uuid import UUID

import pydantic
import pytest
from django.core.serializers.json import DjangoJSONEncoder
from hypothesis import given
from hypothesis import strategies as st
from pydantic import BaseModel, HttpUrl, RootModel, field_serializer

from relay_client import Event
from relay_client.testing import FakeRelay

AT = datetime(2026, 11, 30, 9, 5, tzinfo=UTC)
Color, Level = Enum("Color", {"RED": "red"}), IntEnum("Level", {"HIGH": 3})
CYCLE = []
CYCLE.append(CYCLE)


@dataclass(slots=True)
class Line:
    price: Decimal


class Order(BaseModel):
    lines: list[Line]
    url: HttpUrl
    sizes: set[Decimal]
    at: datetime

    @field_serializer("at", when_used="json")
    def year(self, value):
        return value.year


@pydantic.dataclasses.dataclass
class Account:
    balance: Decimal
    password: str = pydantic.Field(exclude=True)


class Login(BaseModel, serialize_by_alias=True):
    user_id: int = pydantic.Field(1, serialization_alias="userId")
    token: pydantic.SecretStr = pydantic.SecretStr("hidden")


class Wrapper(BaseModel):
    data: BaseModel


def sent(payload, encoder=None, **options):
    relay = FakeRelay(encoder=encoder)
    relay.send("a", payload, **options)
    return relay.events[0].payload


TEXT = st.text(st.characters(exclude_categories=()))
SCALARS = st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False)


@given(
    st.recursive(
        SCALARS | TEXT,
        lambda inner: (
            st.lists(inner) | st.tuples(inner) | st.dictionaries(TEXT, inner) | st.dictionaries(SCALARS, inner)
        ),
        max_leaves=8,
    )
)
def test_plain_values_keep_their_released_bytes(value):
    assert sent(value) == json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode(errors="backslashreplace")


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ([Decimal("12345678901234567.890"), Decimal("1E+400")], b"[12345678901234567.890,1E+400]"),
        (UUID(int=7), b'"00000000-0000-0000-0000-000000000007"'),
        ([AT, date(2026, 1, 2), time(3, 4)], b'["2026-11-30T09:05:00+00:00","2026-01-02","03:04:00"]'),
        ([timedelta(minutes=1), timedelta(seconds=-1.05)], b'["PT60S","-PT1.05S"]'),
        ({Color.RED: Level.HIGH, Level.HIGH: Color.RED, date(2026, 1, 2): 0}, b'{"red":3,"3":"red","2026-01-02":0}'),
        ({"b", "a", 1, frozenset()}, b'["a","b",1,[]]'),
        (MappingProxyType({"a": deque([Line(Decimal("1.10"))])}), b'{"a":[{"price":1.10}]}'),
        (
            Order(lines=[Line(Decimal("1.10"))], url="https://a.example/", sizes={"2.0", "1.0"}, at=AT),
            b'{"lines":[{"price":1.10}],"url":"https://a.example/","sizes":[1.0,2.0],"at":2026}',
        ),
        (RootModel[dict[int, Decimal]]({1: "1.10"}), b'{"1":1.10}'),
        (Account(Decimal("1.10"), "hidden"), b'{"balance":1.10}'),
        (RootModel[pydantic.SerializeAsAny[BaseModel]](Login()), b'{"userId":1,"token":"**********"}'),
        (Wrapper(data=pydantic.create_model("Empty")()), b'{"data":{}}'),
    ],
)
def test_a_value_has_one_form_alone_and_in_a_batch(value, expected):
    relay = FakeRelay()
    relay.send_batch([Event("a", value)])
    assert sent(value) == relay.events[0].payload == expected


@pytest.mark.parametrize(
    "value",
    [
        *(float("nan"), float("-inf"), Decimal("NaN"), RootModel[Any](float("nan")), RootModel[float](float("inf"))),
        *({1: "a", "1": "b"}, {None: 1, "null": 2}, {(1, 2): 3}, RootModel[dict]({1: "a", "1": "b"})),
        *(object(), Line, Order, [b"bytes"], iter([1]), CYCLE, RootModel[Any](object())),
        *(Wrapper(data=Login()), RootModel[dict[int, list[BaseModel]]]({1: [Login()]})),
    ],
)
def test_a_value_without_a_json_form_is_an_error(value):
    with pytest.raises((TypeError, ValueError)):
        sent(value)


def test_a_sqlmodel_row_keeps_its_fields_after_a_commit():
    from sqlmodel import Field, Session, SQLModel, create_engine  # noqa: PLC0415 - it is slow to import

    class Parcel(SQLModel, table=True):
        id: int = Field(primary_key=True)
        city: str

    engine, parcel = create_engine("sqlite://"), Parcel(city="Oslo", id=1)
    Parcel.__table__.create(engine)
    with Session(engine) as session:
        session.add(parcel)
        session.commit()
        assert sent(parcel) == b'{"id":1,"city":"Oslo"}'
    engine.dispose()


def test_an_encoder_adds_and_overrides_types():
    def ratio(value):
        return value.as_integer_ratio() if isinstance(value, Fraction) else value

    assert sent([Fraction(1, 3), RootModel[Any](Decimal("1.0"))], ratio) == b"[[1,3],1.0]"
    assert sent(Line(Decimal("1.0")), DjangoJSONEncoder) == b'{"price":"1.0"}'
    assert sent(Decimal("1.239"), lambda value: round(value, 2)) == b"1.24"
    with pytest.raises(TypeError):
        sent(object(), ratio)


def test_a_value_for_which_the_encoder_returns_none_is_not_sent():
    with pytest.raises(TypeError):
        sent({"hidden": Line(Decimal(1))}, lambda _: None)


@pytest.mark.parametrize(
    ("payload", "content_type", "expected"),
    [
        ('<order id="é"/>', "application/xml", '<order id="é"/>'.encode()),
        ("é", 'text/csv; Charset="ISO-8859-1"', b"\xe9"),
        ("{}\n{}\n", "application/x-ndjson", b"{}\n{}\n"),
        ("a", "Application/vnd.shop+JSON; charset=utf-8", b'"a"'),
        ({"a": 1}, "text/plain", b'{"a":1}'),
        (b"\xff", "image/png", b"\xff"),
    ],
)
def test_the_content_type_decides_how_text_is_sent(payload, content_type, expected):
    assert sent(payload, content_type=content_type) == expected


@pytest.mark.parametrize(
    ("payload", "options"),
    [
        ({}, {"content_type": "application/soap+xml"}),
        ({}, {"content_type": "application/x-www-form-urlencoded"}),
        ("a", {"content_type": "text/plain; charset=unknown"}),
        ("a", {"envelope": True, "content_type": "text/plain"}),
        (b'1,"type":"b"', {"envelope": True}),
        ({}, {"envelope": True, "idempotency_key": "k"}),
        ({}, {"envelope": True, "timestamp": AT.replace(tzinfo=None)}),
        ({}, {"envelope": True, "timestamp": 5}),
        ({}, {"timestamp": AT}),
    ],
)
def test_contradictory_options_are_an_error(payload, options):
    with pytest.raises((TypeError, ValueError)):
        sent(payload, **options)


@pytest.mark.parametrize("timestamp", [AT, "2026-11-30T10:05:00+01:00"])
def test_an_envelope_has_the_type_and_the_time_in_utc(timestamp):
    expected = b'{"type":"a","timestamp":"2026-11-30T09:05:00Z","data":[1.0]}'
    assert sent(b"[1.0]", envelope=True, timestamp=timestamp, idempotency_key="k") == expected


def test_a_batch_event_keeps_its_timestamp():
    relay, event = FakeRelay(), Event("a", 1, envelope=True)
    assert relay.send_batch([event]) == relay.send_batch([replace(event)])
    with pytest.raises(ValueError, match="timestamp"):
        Event("a", 1, envelope=True, idempotency_key=event.idempotency_key)
