"""A field that lists its own type's name can gain other names without a warning."""

import pytest

from relay.domain.schemas.compatibility import Comparison
from relay.domain.schemas.references import References


def warned_types(types, listed, field="field"):
    old, new = ({"properties": {field: {"enum": values}}} for values in (listed, [*listed, "added"]))
    comparison = Comparison(References(old), References(new), types)
    return [name for name in types if comparison.warnings(name, old, new, name)]


@pytest.mark.parametrize(
    ("types", "listed", "warned"),
    [
        (["a.one", "a.unlisted", "a.two"], ["a.one", "a.two", "undocumented"], ["a.unlisted"]),
        (["paid", "sent"], ["paid", "sent"], []),
        (["paid", "sent"], ["paid", "open"], ["paid", "sent"]),
    ],
)
def test_only_a_list_of_types_can_grow(types, listed, warned):
    assert warned_types(types, listed) == warned


@pytest.mark.parametrize("listed", [["payment_failed", "open"], ["payment_failed"]])
@pytest.mark.parametrize(("field", "is_warned"), [("status", True), ("type", False), ("eventType", False)])
def test_name_that_can_be_a_status_counts_only_in_a_type_field(listed, field, is_warned):
    assert bool(warned_types(["payment_failed"], listed, field)) is is_warned
