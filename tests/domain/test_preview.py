"""Test the rules of a preview."""

from dataclasses import replace

import pytest

from relay.domain.endpoints.config import OPTIONS, CredentialValues, EndpointConfig
from relay.domain.preview import Treatment, effects, interleave, untried_fields

EXPECTED = {
    ("NOT_ROUTED", "SENT"): ["added"],
    ("NOT_ROUTED", "FAILED"): ["added", "failed"],
    ("CANCELED", "SENT"): ["added"],
    ("CANCELED", "FAILED"): ["added", "failed"],
    ("FAILED", "NOT_ROUTED"): ["removed"],
    ("SENT", "NOT_ROUTED"): ["removed"],
    ("SENT", "CANCELED"): ["removed"],
    ("SENT", "FAILED"): ["failed"],
}


@pytest.mark.parametrize("before", Treatment)
@pytest.mark.parametrize("after", Treatment)
def test_only_differences_are_effects(before, after):
    assert effects(before, after) == EXPECTED.get((before.name, after.name), [])


def test_small_groups_come_early_and_nothing_repeats():
    assert interleave([[0, 1, 2, 3], [9], [], [0, 3]]) == [0, 9, 1, 3, 2]


def test_every_changed_option_is_reported_as_not_tried():
    before = EndpointConfig(name="", url="")
    options = {option.name: object() for option in OPTIONS}
    after = replace(before, **options, event_types=("a",), credentials={"login": CredentialValues({}, {})})
    assert set(untried_fields(before, after)) == options.keys() - {"description"} | {"login"}
