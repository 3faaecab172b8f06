"""A filtered schema keeps no value, condition or annotation that names a hidden type."""

import msgspec
import pytest

from relay.domain.schemas.flagged_names import FlaggedNames
from relay.domain.schemas.hiding import filter_schema

HIDDEN = FlaggedNames({"risk.scored": ["staff"], "past_due": ["staff"], "invoice.paid": []}, ())


def filtered(field):
    schema = {"properties": {"a": field, "b": True}}
    return msgspec.json.decode(filter_schema(msgspec.json.encode(schema), HIDDEN))["properties"]["a"]


@pytest.mark.parametrize(
    ("field", "shown"),
    [
        ({"type": "string", "description": "Such as past_due.", "default": "risk.scored"}, {"type": "string"}),
        ({"enum": ["other", "risk.scored"]}, {"enum": ["other"]}),
        ({"enum": ["risk.scored"]}, {}),
        ({"const": "risk.scored"}, {}),
        ({"if": {"const": "risk.scored"}, "then": {"required": ["score"]}}, {}),
    ],
)
def test_mention_is_removed(field, shown):
    assert filtered(field) == shown


@pytest.mark.parametrize(
    "field", [{"enum": ["open", "past_due"]}, {"const": "past_due"}, {"required": ["past_due"], "title": "Invoice"}]
)
def test_ordinary_value_stays(field):
    assert filtered(field) == field
