"""The names, schedule, rotation and status of backups."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.backups import BackupStatus, Claim, Series, expired_files, is_due, next_file, parse_file, renew_claim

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


@pytest.mark.parametrize(
    ("status", "seconds"),
    [
        (BackupStatus(age=timedelta(days=9)), 0),
        (BackupStatus(is_embedded=True), 0),
        (BackupStatus(directory="/b"), float("inf")),
        (BackupStatus(is_embedded=True, age=timedelta(hours=1)), 3600),
    ],
)
def test_monitored_age(status, seconds):
    assert status.monitored_age == seconds


def at(seconds):
    return NOW + timedelta(seconds=seconds)


@pytest.mark.parametrize(
    ("recorded", "found", "renewed_at"),
    [
        pytest.param(None, None, at(60), id="first claim"),
        pytest.param(at(-9), Claim(at(-9), at(-99)), at(60), id="restart"),
        pytest.param(at(-9), Claim(at(-69), at(-99)), at(60), id="crash before the file was written"),
        pytest.param(at(-69), Claim(at(-9), at(-99)), None, id="copy of an earlier state"),
        pytest.param(None, Claim(at(-9), at(-99)), None, id="copy from before the first claim"),
        pytest.param(at(3), Claim(at(30), at(20)), at(60), id="running original"),
        pytest.param(at(99), Claim(at(99), NOW), at(99.000001), id="clock jumped back"),
    ],
)
def test_claim(recorded, found, renewed_at):
    claim = renew_claim(Series("abc", [], recorded), found, Claim(at(60), NOW))
    assert claim == (renewed_at and Claim(renewed_at, NOW))
