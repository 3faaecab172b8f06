"""Tests for enums that keep unknown values."""

import copy
import pickle

import pytest

from relay.domain.delivery.lifecycle import DeadReason


@pytest.mark.parametrize("text", ["later", "EXHAUSTED"])
def test_an_unknown_value_keeps_its_text_and_does_not_become_a_member(text):
    reason = DeadReason(text)
    assert (reason, reason.value, f"{reason}", reason.is_known) == (text, text, text, False)
    assert {text: 1}[reason] == 1
    assert text not in list(DeadReason)


@pytest.mark.parametrize("text", ["later", "EXHAUSTED", "exhausted"])
def test_a_copy_keeps_its_value(text):
    assert copy.deepcopy(DeadReason(text)) == text
    assert pickle.loads(pickle.dumps(DeadReason(text))) == text  # noqa: S301 - the test wrote it


def test_members_are_known():
    assert all(DeadReason(each.value).is_known for each in DeadReason)


def test_only_text_is_accepted():
    with pytest.raises(ValueError, match="DeadReason"):
        DeadReason(None)
