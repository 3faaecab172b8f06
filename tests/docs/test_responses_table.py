"""The documentation's table of responses has a row for each classification and covers every status and error."""

import re

from relay.domain.delivery.outcome import OutcomeReason, classify_result
from relay.domain.delivery.request import ErrorClass, SendResult
from scripts.docs.responses_table import STATUSES, reference

ROWS = {row.split(" | ")[2].strip("`"): row.split(" | ")[0] for row in reference().splitlines()[2:]}


def parse_statuses(cell: str) -> set[int]:
    found = re.findall(r"(?<!`)\b(\d{3})(?:\u2013(\d{3}))?", cell)
    return {status for first, last in found for status in range(int(first), int(last or first) + 1)}


def test_every_reason_has_row() -> None:
    assert list(ROWS) == [str(reason) for reason in OutcomeReason]


def test_every_status_is_in_row_of_its_classification() -> None:
    documented = {status: reason for reason, cell in ROWS.items() for status in parse_statuses(cell)}
    assert documented == {status: str(classify_result(SendResult(status)).reason) for status in STATUSES}


def test_every_error_is_in_row_of_its_classification() -> None:
    documented = {error: reason for reason, cell in ROWS.items() for error in re.findall(r"`(\w+)`", cell)}
    assert documented == {
        str(error): str(classify_result(SendResult(error_class=error)).reason) for error in ErrorClass
    }
