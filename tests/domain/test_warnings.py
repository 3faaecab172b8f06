"""A warning keeps its code, whatever its words."""

from relay.domain.warnings import CodedWarning, WarningCode, about, without


def test_warnings_are_left_out_by_code_even_when_they_have_a_subject():
    result = CodedWarning(WarningCode.RESULT, "Done.")
    assert without(["Done.", result, about("ledger", result)], WarningCode.RESULT) == ["Done."]
