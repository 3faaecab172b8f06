"""Tests for the notice about the vendor's events that an outage cost."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from uuid import uuid4

import pytest

from relay.domain.auth.vendor_sources import Dropped, Rejected, RequestCount, SignedRejected
from relay.domain.notices.changes import Memory, review
from relay.domain.notices.problems import Observer, open_problems
from relay.domain.notices.subjects import Loss, WatchedSource, WatchedTenant

DAY = 24 * 60


def at(minute):
    return datetime(2026, 1, 1, tzinfo=UTC) + timedelta(minutes=minute)


def outage(count, start, end):
    """Return a loss that was recorded when the database returned."""
    return Loss(count, at(start), at(end), first_recorded_at=at(end), recorded_at=at(end))


def full_disk(count, start, end):
    """Return a loss that was recorded while it grew."""
    return replace(outage(count, start, end), first_recorded_at=at(start))


class Recipient:
    def __init__(self, *, is_customer=False, **fields):
        self.memory, self.is_customer = Memory(), is_customer
        self.source = WatchedSource(uuid4(), "code", at(-1), **fields)

    def hear(self, minute, *losses, accepted=-1):
        """Return the requests of each loss that is due, and the kind of any other notice."""
        tenant = WatchedTenant("acct_a", sources=(replace(self.source, losses=losses, accepted_at=at(accepted)),))
        heard = []
        while True:
            observer = Observer(self.memory, timedelta(minutes=2), at(-DAY), at(minute), self.is_customer)
            items, self.memory = review(list(observer.check_tenant(tenant)), self.memory, at(minute))
            if not items:
                return heard
            heard += [(item.finding.problem and item.finding.problem.dropped) or item.kind for item in items]


FIRST, SECOND = outage(11, 0, 2), outage(1, 5, 7)
BOTH = RequestCount(12, at(0), at(7))


@pytest.mark.parametrize("is_customer", [False, True])
def test_loss_is_reported_once_despite_later_events(is_customer):
    recipient = Recipient(is_customer=is_customer)
    assert recipient.hear(2, FIRST, accepted=2) == []
    assert recipient.hear(3, FIRST, accepted=3) == [FIRST.requests]
    for minute in range(4, 30 * DAY, 600):
        assert recipient.hear(minute, FIRST, accepted=minute) == []
    assert recipient.memory == Memory()


def test_second_outage_has_its_own_count_and_period():
    recipient = Recipient()
    recipient.hear(3, FIRST)
    assert recipient.hear(8, FIRST, SECOND, accepted=4) == [SECOND.requests]


def test_unreported_outages_share_a_notice():
    assert Recipient().hear(DAY, FIRST, SECOND) == [BOTH]


@pytest.mark.parametrize(
    ("minute", "losses", "expected"), [(DAY + 3, [FIRST], FIRST.requests), (8, [FIRST, SECOND], BOTH)]
)
def test_loss_is_repeated_if_its_notice_did_not_arrive(minute, losses, expected):
    recipient = Recipient()
    recipient.hear(3, FIRST)
    recipient.memory = recipient.memory.awaiting(list(recipient.memory.reports), uuid4())
    assert recipient.hear(4, FIRST, accepted=4) == []
    assert recipient.hear(minute, *losses, accepted=4) == [expected]


def test_losses_without_a_success_between_them_are_reported_hourly():
    recipient = Recipient()
    recipient.hear(3, FIRST)
    assert recipient.hear(62, FIRST, SECOND) == []
    assert recipient.hear(63, FIRST, SECOND) == [SECOND.requests]


def test_loss_that_keeps_growing_is_reported_hourly():
    recipient = Recipient()
    heard = [minute for minute in range(1, 150) if recipient.hear(minute, full_disk(minute, 0, minute))]
    assert heard == [60, 120]


def rejecting(until, **fields):
    streak = 11, at(1), at(until)
    return Recipient(rejected=Rejected(*streak), signed=SignedRejected(*streak), rejection="Unavailable.", **fields)


def test_rejections_of_an_ended_outage_cause_no_other_notice_and_hide_no_silence():
    recipient = rejecting(until=2, expect_every_seconds=3600)
    assert recipient.hear(3, FIRST) == [FIRST.requests]
    assert recipient.hear(60, FIRST) == ["source_silent"]


@pytest.mark.parametrize("loss", [FIRST, full_disk(11, 0, 4)], ids=["after the outage", "during it"])
def test_source_that_still_rejects_is_reported(loss):
    assert "source_rejecting" in rejecting(until=4).hear(4, loss)


def test_loss_is_no_open_problem():
    assert open_problems(WatchedTenant("acct_a", sources=(Recipient(losses=(FIRST,)).source,)), at(3)) == []


def test_dropped_requests_add_up_to_the_latest_total():
    assert Dropped(2, at(1), at(2), "a", 7).plus(Dropped(1, at(0), at(3), "a", 8)) == Dropped(3, at(0), at(3), "a", 8)


def test_gap_and_its_counted_requests_are_one_notice_that_later_counts_do_not_delay():
    recipient, counted = Recipient(gap=outage(0, 0, 60)), replace(outage(3, 5, 10), recorded_at=at(60.2))
    assert recipient.hear(60.4, counted) == []
    assert recipient.hear(60.5, counted) == [RequestCount(3, at(0), at(60))]
    assert recipient.hear(DAY, counted) == []


def test_requests_that_were_not_kept_are_reported_once_unless_more_follow():
    recipient = Recipient(not_kept=RequestCount(3, at(0), at(1)))
    assert recipient.hear(5) == ["events_lost"]
    assert recipient.hear(2 * DAY) == []
    recipient.source = replace(recipient.source, not_kept=RequestCount(4, at(0), at(2 * DAY)))
    assert recipient.hear(2 * DAY + 1) == ["events_lost"]


def test_customer_is_not_told_of_requests_that_were_not_kept():
    assert Recipient(is_customer=True, not_kept=RequestCount(3, at(0), at(1))).hear(5) == []
