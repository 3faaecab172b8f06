"""Tests for the rules of the notices about a widespread failure."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.notices.widespread import Stage, WidespreadFailure, due_stage
from relay.domain.telemetry.customers import CustomerActivity

START = datetime(2026, 1, 1, 12, 30, 45, tzinfo=UTC)
FAILING, WORKING = CustomerActivity(36, 35, "tls_certificate", 600), CustomerActivity(36, 0, None, 600)


def failure(minutes, is_reported=False):
    return WidespreadFailure(START, START + timedelta(minutes=minutes), FAILING, is_reported)


@pytest.mark.parametrize(
    ("known", "current", "minute", "expected"),
    [
        (failure(2), FAILING, 2, None),
        (failure(2), WORKING, 60, None),
        (failure(3), FAILING, 3, Stage.STARTED),
        (failure(3), WORKING, 60, Stage.STARTED),
        (failure(3, is_reported=True), FAILING, 60, None),
        (failure(3, is_reported=True), FAILING, 24 * 60, Stage.CONTINUES),
        (failure(3, is_reported=True), WORKING, 12, None),
        (failure(3, is_reported=True), WORKING, 13, Stage.ENDED),
    ],
)
def test_due_stage(known, current, minute, expected):
    assert due_stage(known, current, START + timedelta(minutes=minute)) is expected
