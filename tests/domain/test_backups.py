"""The names, schedule, rotation and status of backups."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.backups import BackupStatus, expired_files, is_due, next_file, parse_file

NOW = datetime(2026, 11, 30, 9, tzinfo=UTC)
FIRST = next_file("abc", None, NOW)


def test_name_round_trips():
    assert parse_file("abc", "relay-abc-00001-20261130T090000Z.dump") == FIRST


@pytest.mark.parametrize(("old", "new"), [("abc", "abd"), ("dump", "dump.gz"), ("relay", "my-relay"), ("1130", "1399")])
def test_other_names_are_not_in_the_series(old, new):
    assert parse_file("abc", FIRST.name.replace(old, new)) is None


@pytest.mark.parametrize(("hours", "due"), [(-2, True), (-0.5, False), (0, False), (23.9, False), (24, True)])
def test_backup_is_due_after_a_day_or_a_jump_back(hours, due):
    assert is_due(FIRST, NOW + timedelta(hours=hours)) is due


def test_rotation_follows_the_numbers_whatever_the_clock_does():
    files = [FIRST]
    for days in range(8):
        files.append(next_file("abc", files[-1], NOW - timedelta(days=days)))
    assert expired_files(files[:7]) == []
    assert expired_files(reversed(files)) == files[:2]


@pytest.mark.parametrize(
    ("status", "state"),
    [
        (BackupStatus(age=timedelta(days=9)), "external"),
        (BackupStatus(is_embedded=True), "none"),
        (BackupStatus(is_embedded=True, age=timedelta(hours=25)), "recent"),
        (BackupStatus(directory="/b", age=timedelta(days=2)), "overdue"),
        (BackupStatus(directory="/b", age=timedelta(0), error="full"), "failing"),
    ],
)
def test_state(status, state):
    assert status.state == state
