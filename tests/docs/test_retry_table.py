"""The documentation's table of retry schedules."""

import re

import pytest

from relay.domain.delivery.backoff import DEFAULT, PATIENT
from scripts.docs.retry_table import duration, reference, retry_delays


@pytest.mark.parametrize(
    ("seconds", "text"),
    [
        (0, "0 s"),
        (2, "2 s"),
        (60, "1 min"),
        (254, "4 min 14 s"),
        (3900, "1 h 5 min"),
        (345_600, "4 d"),
        (90_061, "1 d 1 h"),
    ],
)
def test_duration_uses_two_largest_units(seconds: float, text: str) -> None:
    assert duration(seconds) == text


def test_waits_follow_policy_until_last_attempt() -> None:
    assert retry_delays(DEFAULT) == [2, 4, 8, 16, 32, 64, 128, 256, 300, 300, 300]
    assert retry_delays(PATIENT) == list(PATIENT.schedule)


def test_every_policy_has_row() -> None:
    rows = reference().splitlines()[2:]
    cells = [[cell.strip() for cell in row.split("|")[2:-1]] for row in rows]
    assert [(row[0], *row[2:]) for row in cells] == [
        ("12", "23 min 30 s", "30 min"),
        ("57", "23 h 34 min", "1 d"),
        ("10", "3 d 3 h", "4 d"),
        ("8", "1 d 3 h", "4 d"),
    ]
    assert re.match(r"2 s, 4 s, 8 s, 16 s, 32 s, 1 min 4 s, 2 min 8 s, 4 min 16 s, 3\D+5 min$", cells[0][1])
    assert cells[2][1] == "5 s, 5 min, 30 min, 2 h, 5 h, 10 h, 14 h, 20 h, 1 d"
