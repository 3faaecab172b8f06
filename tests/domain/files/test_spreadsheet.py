"""Tests for CSV that is safe to open in a spreadsheet."""

import csv
import io

import pytest

from relay.domain.files.spreadsheet import csv_lines


def round_trip(*cells):
    (row,) = csv.reader(io.StringIO(csv_lines([cells]), newline=""))
    return row


@pytest.mark.parametrize("text", ["=1+1", "+1", "-1", "@SUM(A1)", "  =1", '"=1', "\tx", "\rx", "\uff1d1"])
def test_formula_becomes_text(text):
    assert round_trip(text) == [f"'{text}"]


def test_formula_after_another_separator_becomes_text():
    assert round_trip("a;=1", "a\n=1") == ["a;'=1", "a\n'=1"]


def test_other_values_are_unchanged():
    assert round_trip('a,"b"\r\nc', "Zoë a=b", -1, None) == ['a,"b"\r\nc', "Zoë a=b", "-1", ""]
