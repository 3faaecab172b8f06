"""The names, schedule, rotation and status of backups."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.backups import (
    BackupStatus,
    Claim,
    Inventory,
    Series,
    expired_files,
    is_due,
    next_file,
    parse_file,
    renew_claim,
    update_inventory,
)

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


@pytest.mark.parametrize(
    ("known", "found", "is_missing"),
    [
        (("/b", "", True), ("/b", "", True), False),
        (("/b", "ab", True), ("/b", "b", True), False),
        (("/b", "ab", True), ("/new", "", True), False),
        (("/b", "ab", True), ("/b", "", True), True),
        (("/b", "ab", True), ("/b", "123456", True), True),
        (("/b", "ab", True), ("/b", "1234567", True), False),
        (("/b", "ab", True), ("/b", "1234567", False), True),
        (("/b", "ab", False), ("/b", "1234567", False), False),
    ],
)
def test_backups_are_missing_until_they_return_or_are_replaced(known, found, is_missing):
    known, found = (Inventory(path, list(files), is_apart) for path, files, is_apart in (known, found))
    later = update_inventory(update_inventory(known, found, NOW), found, NOW + timedelta(days=1))
    assert later.missing_since == (NOW if is_missing else None)


OLD = {"is_embedded": True, "age": timedelta(days=2), "last_at": NOW - timedelta(days=2)}


@pytest.mark.parametrize(
    ("status", "since", "needs_attention"),
    [
        (BackupStatus(directory="/b", error="full", failing_since=NOW), NOW, True),
        (BackupStatus(directory="/b", age=timedelta(0), missing_since=NOW), NOW, True),
        (BackupStatus(stopped_at=NOW), NOW, True),
        (BackupStatus(directory="/b", **OLD), NOW, True),
        (BackupStatus(**OLD), None, True),
        (BackupStatus(is_off=True, **OLD), None, False),
        (BackupStatus(is_embedded=True), None, False),
    ],
)
def test_only_daily_backups_have_problems(status, since, needs_attention):
    assert (status.problem_since, status.needs_attention) == (since, needs_attention)


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        (BackupStatus(directory="/b", age=timedelta(0)), False),
        (BackupStatus(is_embedded=True, is_off=True), False),
        (BackupStatus(directory="/b", error="full"), True),
        (BackupStatus(directory="/b", age=timedelta(0), missing_since=NOW), True),
        (BackupStatus(age=timedelta(0), stopped_at=NOW), True),
    ],
)
def test_vanished_and_stopped_backups_count_as_failing(status, expected):
    assert status.is_failing is expected
