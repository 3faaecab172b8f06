"""Building a verification report, which stays bounded in size."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.events.verification import (
    MAX_EXAMPLES,
    VIOLATION_DESCRIPTIONS,
    PartitionSummary,
    VerificationBuilder,
    VerificationCounts,
    VerificationReport,
    Violation,
    ViolationKind,
    ViolationSummary,
    format_position_range,
)

VIOLATIONS = st.builds(
    Violation,
    kind=st.sampled_from(ViolationKind),
    location=st.text(max_size=3),
    count=st.integers(1, 5),
    deliveries=st.integers(0, 5),
)
PASSING = VerificationReport(VerificationCounts(events=2, matched=3, delivered=1, waiting=1, dead=1), (), (), 0)


def test_balanced_report_without_violations_passes() -> None:
    assert PASSING.ok
    assert PASSING.gapless


@pytest.mark.parametrize("failing", [
    replace(PASSING, tally=replace(PASSING.tally, matched=4)),
    replace(PASSING, unaccounted=1),
    replace(PASSING, faults=(ViolationSummary(ViolationKind.HASH_MISMATCH, 1, ("rcp_1",)),)),
])  # fmt: skip # One case per line.
def test_any_problem_fails_report(failing: VerificationReport) -> None:
    assert not failing.ok


def test_only_missing_position_is_gap() -> None:
    duplicate = replace(PASSING, faults=(ViolationSummary(ViolationKind.DUPLICATE_POSITION, 1, ("p00:1",)),))
    missing = replace(PASSING, faults=(ViolationSummary(ViolationKind.MISSING_POSITION, 3, ("p00:1-p00:3",)),))
    assert duplicate.gapless
    assert not missing.gapless
    assert missing.count(ViolationKind.MISSING_POSITION) == 3


@given(st.lists(VIOLATIONS))
def test_every_violation_is_counted_and_examples_are_limited(violations: list[Violation]) -> None:
    builder = VerificationBuilder()
    builder.add(violations)
    found = builder.build([PartitionSummary(6, 1, 9)])
    assert sum(each.count for each in found.faults) == sum(violation.count for violation in violations)
    assert found.unaccounted == sum(violation.deliveries for violation in violations)
    for each in found.faults:
        locations = [violation.location for violation in violations if violation.kind is each.kind]
        assert each.first == tuple(locations[:MAX_EXAMPLES])
    assert found.partitions == (PartitionSummary(6, 1, 9),)
    assert found.ok == (not violations)


def test_only_first_violations_are_listed() -> None:
    builder = VerificationBuilder()
    builder.add(Violation(ViolationKind.HASH_MISMATCH, f"rcp_{number}") for number in range(MAX_EXAMPLES + 5))
    (found,) = builder.build([]).faults
    assert found == ViolationSummary(
        ViolationKind.HASH_MISMATCH, MAX_EXAMPLES + 5, tuple(f"rcp_{number}" for number in range(MAX_EXAMPLES))
    )


COUNTS = st.integers(0, 9)
COUNT_SETS = st.builds(VerificationCounts, COUNTS, COUNTS, COUNTS, COUNTS, COUNTS, COUNTS, COUNTS, COUNTS)


@given(COUNT_SETS, COUNT_SETS)
def test_counts_add_field_by_field(one: VerificationCounts, other: VerificationCounts) -> None:
    names = VerificationCounts.__dataclass_fields__
    total = one + other
    assert [getattr(total, name) for name in names] == [getattr(one, name) + getattr(other, name) for name in names]


def test_sum_of_counts_keeps_the_fields_of_both() -> None:
    total = VerificationCounts(events=2, dead=1) + VerificationCounts(events=3, canceled=4)
    assert total == VerificationCounts(events=5, dead=1, canceled=4)


def test_single_position_range_is_formatted_as_position() -> None:
    assert format_position_range(6, 17, 17) == "p06:17"
    assert format_position_range(6, 17, 19) == "p06:17-p06:19"


def test_every_violation_kind_has_a_description() -> None:
    assert set(VIOLATION_DESCRIPTIONS) == set(ViolationKind)
