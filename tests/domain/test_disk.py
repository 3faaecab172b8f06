"""How a volume is divided, and when it counts as low or full."""

import pytest

from relay.domain.delivery.attempt import OMITTED_SNIPPET, AttemptRecord, for_full_disk
from relay.domain.disk import MIB, DiskSpace, DiskState, DiskStatus

GIB = 1024 * MIB


@pytest.mark.parametrize(
    ("total", "free", "days", "state"),
    [
        (500 * MIB, 400 * MIB, None, DiskState.OK),
        (500 * MIB, 400 * MIB, 6.9, DiskState.LOW),
        (500 * MIB, 150 * MIB, None, DiskState.LOW),
        (500 * MIB, 80 * MIB, None, DiskState.FULL),
        (200 * GIB, GIB, None, DiskState.LOW),
        (2000 * GIB, 10 * GIB, 7.0, DiskState.OK),
    ],
)
def test_only_a_full_volume_rejects_an_event(total, free, days, state):
    space = DiskSpace(total, free)
    assert DiskStatus(space, days).state is state
    assert space.admits(MIB) is (state is not DiskState.FULL)
    assert 0 < space.reserve_file < space.reserve


@pytest.mark.parametrize(
    ("total", "data", "servers", "reserve"),
    [
        (200 * GIB, 32 * MIB, 1, 100),
        (200 * GIB, 32 * MIB, 3, 300),
        (200 * GIB, 50 * GIB, 1, 512),
        (300 * MIB, 0, 1, 50),
    ],
)
def test_reserve_follows_the_data(total, data, servers, reserve):
    assert DiskSpace(total, 0, servers, data=data).reserve == reserve * MIB


def test_large_write_must_fit_on_every_server():
    assert DiskSpace(500 * MIB, 150 * MIB).admits(25 * MIB)
    assert not DiskSpace(500 * MIB, 150 * MIB, servers=3).admits(25 * MIB)


@pytest.mark.parametrize(("free", "size", "fits"), [(80, 50, True), (80, 70, False), (6, 1, True), (0, 0, True)])
def test_pruning_may_use_most_of_the_reserve(free, size, fits):
    assert DiskSpace(500 * MIB, free * MIB).can_copy(size * MIB) is fits


@pytest.mark.parametrize(
    ("space", "wal", "limit"),
    [
        (DiskSpace(500 * MIB, 400 * MIB), 0, 32 * MIB),
        (DiskSpace(10 * GIB, 9 * GIB), 0, 512 * MIB),
        (DiskSpace(10 * GIB, 9 * GIB, servers=3), 0, 128 * MIB),
        (DiskSpace(200 * GIB, 100 * GIB), 0, 3 * GIB),
        (DiskSpace(200 * GIB, GIB), GIB, 512 * MIB),
    ],
)
def test_wal_follows_the_size_and_the_free_space(space, wal, limit):
    assert space.wal_limit(wal) == limit


@pytest.mark.parametrize(
    ("free", "daily", "remaining", "days"), [(300, 50, 900, 4), (300, 50, 100, None), (300, 0, 0, None), (90, 0, 0, 0)]
)
def test_days_left_allow_for_retention(free, daily, remaining, days):
    assert DiskSpace(600 * MIB, free * MIB).days_left(daily * MIB, remaining * MIB) == days


@pytest.mark.parametrize("total", [100 * MIB, 2 * GIB, 200 * GIB])
def test_volume_that_grows_by_its_shortfall_accepts_events(total):
    added = DiskSpace(total, 0).shortfall
    assert DiskSpace(total + added, added).admits(MIB)


@pytest.mark.parametrize(("free", "pending", "keeps"), [(76, 0, True), (74, 0, False), (120, 100_000, False)])
def test_attempt_history_leaves_space_for_the_backlog(free, pending, keeps):
    assert DiskSpace(600 * MIB, free * MIB, pending_deliveries=pending).keeps_attempt_history is keeps


@pytest.mark.parametrize(("body", "stored"), [("x", OMITTED_SNIPPET), ("", "")])
def test_full_disk_omits_responses(body, stored):
    fields = {"snippet": body, "response_headers": "a: b"}
    record = for_full_disk(AttemptRecord(**dict.fromkeys(AttemptRecord._fields) | fields))
    assert (record.snippet, record.response_headers) == (stored, None)


def test_volume_is_nearly_full_once_no_more_than_its_reserve_is_available():
    assert [DiskSpace(600 * MIB, free * MIB).is_nearly_full for free in (200, 201)] == [True, False]
