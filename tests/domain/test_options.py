"""Options are derived from the annotated fields of a dataclass."""

from dataclasses import dataclass
from typing import Annotated

import pytest

from relay.domain.endpoints.config import AckMode
from relay.domain.endpoints.options import Option, format_value
from relay.domain.options import declared_options

OPTION = Option(flag="--flag", label="Label", description="Description.")


@dataclass
class Config:
    name: str
    headers: dict[str, str]
    timeout: Annotated[float | None, OPTION] = None
    ack: Annotated[AckMode, OPTION] = AckMode.EXPLICIT
    ordered: Annotated[bool, OPTION] = False


def test_options_take_name_type_and_default_from_their_fields():
    options = [(each.name, each.value_type, each.nullable, each.default) for each in declared_options(Config, Option)]

    assert options == [
        ("timeout", float, True, None),
        ("ack", AckMode, False, AckMode.EXPLICIT),
        ("ordered", bool, False, False),
    ]


def test_enums_and_booleans_have_choices():
    assert [each.choices for each in declared_options(Config, Option)] == [
        (),
        ("response", "explicit"),
        ("true", "false"),
    ]


@pytest.mark.parametrize(
    ("value", "text"), [(None, ""), (10.0, "10"), (0.05, "0.05"), (20, "20"), (True, "true"), ("V1.0", "V1.0")]
)
def test_values_are_formatted_as_typed(value, text):
    assert format_value(value) == text
