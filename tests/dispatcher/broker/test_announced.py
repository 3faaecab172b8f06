"""The leader's record of announced deliveries: selecting new ones, forgetting old ones, and bounding the total."""

import dataclasses
from datetime import UTC, datetime
from uuid import UUID

import pytest

from relay.dispatcher.broker.announced import AnnouncementTracker
from relay.domain.delivery.shares import CapacityHolder, EndpointStanding
from relay.store.queue.announcements import ReadyDelivery, ReadyQueue, ReadyScan
from relay.store.queue.scans import FIRST_ENDPOINT
from tests.support.variants import slow_after

ENDPOINT, OTHER, LAST = UUID(int=10), UUID(int=20), UUID(int=30)
HEALTHY, FAILING = (
    CapacityHolder("acct_a", EndpointStanding.RESPONSIVE),
    CapacityHolder("acct_a", EndpointStanding.FAILING),
)


def rows(count: int, first: int = 1) -> tuple[ReadyDelivery, ...]:
    return tuple((UUID(int=number), None) for number in range(first, first + count))


def ids(count: int, first: int = 1) -> list[UUID]:
    return [row[0] for row in rows(count, first)]


def scan(*queues: ReadyQueue, after: UUID = FIRST_ENDPOINT, resume_after: UUID = FIRST_ENDPOINT) -> ReadyScan:
    return ReadyScan(after, queues, resume_after, is_unmarked=False)


def ready_queue(count: int, first: int = 1, *, endpoint: UUID = ENDPOINT, closings: str = "") -> ReadyQueue:
    return ReadyQueue(endpoint, closings, rows(count, first), HEALTHY)


def test_ready_delivery_is_announced_once() -> None:
    tracker = AnnouncementTracker()
    assert tracker.select_new(scan(ready_queue(3)), 0.0) == ids(3)
    assert tracker.select_new(scan(ready_queue(4)), 1.0) == ids(1, 4)


def test_delivery_claimed_since_is_announced_again() -> None:
    tracker = AnnouncementTracker()
    tracker.select_new(scan(ready_queue(1)), 0.0)
    again = ReadyQueue(ENDPOINT, "", ((UUID(int=1), datetime(2026, 1, 1, tzinfo=UTC)),), HEALTHY)
    assert tracker.select_new(scan(again), 1.0) == ids(1)


def test_claimed_delivery_is_forgotten() -> None:
    tracker = AnnouncementTracker()
    tracker.select_new(scan(ready_queue(3)), 0.0)
    tracker.select_new(scan(ready_queue(1, 3)), 1.0)
    assert tracker.size == 1


def test_blocked_endpoint_is_announced_again_when_unblocked() -> None:
    tracker = AnnouncementTracker()
    tracker.select_new(scan(ready_queue(3)), 0.0)
    assert tracker.select_new(scan(ready_queue(0)), 1.0) == []
    assert tracker.select_new(scan(ready_queue(3)), 2.0) == ids(3)


def test_endpoint_blocked_between_scans_is_announced_again() -> None:
    tracker = AnnouncementTracker()
    tracker.select_new(scan(ready_queue(3)), 0.0)
    assert tracker.select_new(scan(ready_queue(3, closings="held")), 1.0) == ids(3)


def test_only_stale_announcements_are_repeated() -> None:
    tracker = AnnouncementTracker()
    tracker.select_new(scan(ready_queue(1)), 0.0)
    tracker.select_new(scan(ready_queue(2)), 5.0)
    assert tracker.select_new(scan(ready_queue(2)), 6.0, stale_before=3.0) == ids(1)
    assert tracker.select_new(scan(ready_queue(2)), 7.0, stale_before=3.0) == []


@pytest.mark.parametrize(
    ("after", "resume_after", "remaining"),
    [
        (FIRST_ENDPOINT, FIRST_ENDPOINT, 1),
        (ENDPOINT, FIRST_ENDPOINT, 3),
        (FIRST_ENDPOINT, ENDPOINT, 1),
        (OTHER, LAST, 3),
    ],
    ids=["all endpoints", "endpoints after it", "endpoints up to it", "other endpoints"],
)
def test_endpoint_is_forgotten_when_scan_finds_it_empty(after: UUID, resume_after: UUID, remaining: int) -> None:
    tracker = AnnouncementTracker()
    tracker.select_new(scan(ready_queue(2)), 0.0)
    tracker.select_new(scan(ready_queue(1, 9, endpoint=LAST), after=after, resume_after=resume_after), 1.0)
    assert tracker.size == remaining


def of_tenant(number, queue):
    return dataclasses.replace(queue, holder=CapacityHolder(f"acct_{number}", EndpointStanding.RESPONSIVE))


def suspect_queues(number: int) -> list[ReadyQueue]:
    """Return queues of endpoints whose last request got no response, with one row each."""
    return [
        dataclasses.replace(ready_queue(1, 100_000 + each, endpoint=UUID(int=100_000 + each)), holder=FAILING)
        for each in range(number)
    ]


def test_unclaimed_announcements_are_bounded() -> None:
    tracker = AnnouncementTracker(limit=10)
    queues = [of_tenant(number, ready_queue(8, 100 * number, endpoint=UUID(int=number))) for number in range(1, 40)]
    for now in range(50):
        tracker.select_new(scan(*queues, *suspect_queues(20)), float(now))
    assert tracker.size == 10


def test_bound_holds_when_endpoints_become_suspect() -> None:
    tracker = AnnouncementTracker(limit=100)
    queues = [ready_queue(1, number, endpoint=UUID(int=number)) for number in range(1, 91)]
    tracker.select_new(scan(*queues), 0.0)
    suspect = [dataclasses.replace(each, holder=FAILING) for each in queues]
    assert tracker.select_new(scan(*suspect, ready_queue(500, 1_000, endpoint=UUID(int=1_000))), 1.0)
    assert tracker.size <= 100


def test_deep_backlogs_do_not_starve_new_endpoint() -> None:
    tracker = AnnouncementTracker(limit=100)
    deep = [ready_queue(60, 100 * number, endpoint=UUID(int=number)) for number in range(1, 11)]
    for now in range(50):
        tracker.select_new(scan(*deep), float(now))
    fresh = ready_queue(1, 9_000, endpoint=LAST)
    assert tracker.select_new(scan(*deep, fresh), 60.0) == ids(1, 9_000)


@pytest.mark.parametrize("noisy", [FAILING, CapacityHolder("acct_noisy", EndpointStanding.RESPONSIVE)])
def test_other_backlogs_leave_space_for_each_next_delivery(noisy) -> None:
    tracker = AnnouncementTracker(limit=1_000)
    queues = [dataclasses.replace(each, holder=noisy) for each in suspect_queues(1_500)]
    tracker.select_new(scan(*queues), 0.0)
    for number in range(1, 4):
        assert tracker.select_new(scan(*queues, ready_queue(1, number, endpoint=LAST)), number) == ids(1, number)


@pytest.mark.parametrize("is_suspect", [False, True], ids=["healthy", "suspect"])
@pytest.mark.parametrize("count", slow_after(1, [1, 30]), ids=["one row", "deep"])
def test_endpoints_take_turns_when_they_outnumber_slots(is_suspect: bool, count: int) -> None:
    """Every announced delivery is claimed before the next scan, and another becomes due in its place."""
    tracker, counts = AnnouncementTracker(limit=100), dict.fromkeys(range(1, 151), 0)
    for now in range(41):
        queues = []
        for number, announced in counts.items():
            ready = ready_queue(count, 10_000 * number + announced, endpoint=UUID(int=number))
            queues.append(dataclasses.replace(ready, holder=FAILING if is_suspect else HEALTHY))
        for delivery in tracker.select_new(scan(*queues), float(now)):
            counts[delivery.int // 10_000] += 1
    assert min(counts.values()) > 0
    assert count > 1 or max(counts.values()) - min(counts.values()) <= 1


def test_shrinking_queue_gets_no_new_announcements() -> None:
    tracker = AnnouncementTracker()
    tracker.select_new(scan(ready_queue(5)), 0.0)
    fewer = dataclasses.replace(ready_queue(5), rows=rows(2))
    assert (tracker.select_new(scan(fewer), 1.0), tracker.size) == ([], 2)
