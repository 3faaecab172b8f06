"""Tests for the rules that find problems and decide which notice is due."""

from dataclasses import replace
from datetime import timedelta
from itertools import pairwise
from uuid import UUID

import pytest

from relay.domain.auth.vendor_sources import Rejected, SignedRejected
from relay.domain.backups import BackupStatus
from relay.domain.disk import MIB, DiskSpace, DiskStatus
from relay.domain.notices.changes import Memory, RateLimit, retry_delay
from relay.domain.notices.handlers import Routing, SeenType
from relay.domain.notices.installation import has_operator_problem, needs_operator
from relay.domain.notices.problems import open_problems, remembered_subjects
from relay.domain.notices.rejections import ExpiringKey, FailingProducer, KeptSummary, MissedType, ProducerError
from relay.domain.notices.subjects import (
    Backlog,
    DeadLetters,
    FailingEvent,
    Failure,
    Installation,
    WatchedEndpoint,
    WatchedSource,
    WatchedTenant,
)
from relay.domain.notices.summary import summarize
from relay.domain.quorum import Redundancy
from relay.domain.snapshots import OldSnapshot
from tests.domain.notices.listener import DAY, HEALTHY, HOUR, ID, Listener, at, failing, letters


def source(accepted=None, rejected=None, **fields):
    rejected = rejected and Rejected(rejected[0], at(rejected[1]), at(rejected[2]))
    if rejected and fields.get("rejection_cause") != "signature_missing":
        fields["signed"] = SignedRejected(rejected.count, rejected.since, rejected.until)
    accepted_at = None if accepted is None else at(accepted)
    fields = {"rejection": "The signature does not match."} | fields
    return WatchedSource(ID, "stripe", at(-10), accepted_at=accepted_at, rejected=rejected, **fields)


def test_each_change_of_an_endpoint_is_reported_once():
    listener = Listener()
    assert listener.hear(1, failing(0)) == []
    assert [listener.hear(minute, failing(0)) for minute in (2, 3)] == [["endpoint_failing"], []]
    for minute in (10, 20):
        disabled = failing(0, disabled_at=at(minute), is_active=False)
        assert [listener.hear(minute, disabled), listener.hear(minute + 1, disabled)] == [["endpoint_disabled"], []]
    assert remembered_subjects(listener.memory) == {ID}
    assert listener.hear(30, replace(HEALTHY, is_ok=False)) == []
    assert listener.hear(31, HEALTHY, is_in_transit=True) == []
    assert [listener.hear(minute, HEALTHY) for minute in (32, 33)] == [["endpoint_recovered"], []]
    assert (listener.items[0].report.since, listener.items[0].report.over_since) == (at(0), at(31))
    assert remembered_subjects(listener.memory) == set()
    assert (listener.hear(8 * DAY), listener.memory) == ([], Memory())


def test_unreported_failure_has_no_recovery_and_a_deleted_endpoint_is_forgotten():
    listener = Listener()
    assert listener.hear(1, failing(0)) + listener.hear(2, HEALTHY) == []
    assert listener.hear(10, failing(5)) == ["endpoint_failing"]
    assert (listener.hear(11), listener.memory) == ([], Memory())


def test_nearly_due_endpoints_join_a_notice():
    listener = Listener(delay=HOUR)
    endpoints = [replace(failing(since), id=UUID(int=since)) for since in (0, 30, 31)]
    assert listener.hear(59, *endpoints) == []
    assert (listener.hear(60, *endpoints), len(listener.items)) == (["endpoint_failing"], 2)


@pytest.mark.parametrize("down", [1, 3, 10, HOUR, 3 * HOUR])
@pytest.mark.parametrize("up", [1, 5, 20, HOUR, 5 * HOUR])
def test_a_day_of_flapping_gives_a_handful_of_notices_and_ends_with_the_truth(down, up):
    listener, kinds, dead = Listener(), [], None
    for minute in range(DAY):
        phase = minute % (down + up)
        dead = letters(0, minute) if phase < down else dead
        state = failing(minute - phase, minute) if phase < down else HEALTHY
        kinds += listener.hear(minute, replace(state, dead_letters=dead))
    for minute in range(DAY, 2 * DAY, 10):
        kinds += listener.hear(minute, HEALTHY)
    assert 2 <= len(kinds) <= 6
    assert kinds[-1] in ("endpoint_recovered", "dead_letters_cleared")


def test_brief_errors_do_not_keep_a_returned_failure_open():
    listener = Listener()
    kinds = [kind for minute in (2, 12) for kind in listener.hear(minute, failing(minute - 2))]
    kinds += listener.hear(13, HEALTHY) + listener.hear(22, failing(20))
    for minute in range(23, 40):
        kinds += listener.hear(minute, HEALTHY if minute % 2 else failing(minute))
    assert kinds == ["endpoint_failing", "endpoint_recovered"] * 2


def test_failure_is_not_reported_if_it_is_another_tenants_or_was_widespread():
    assert Listener().hear(10, failing(0, can_fix=False)) == []
    assert [len(Listener(held=held).hear(10, failing(0, 5, customer="Ada"))) for held in (4, 6)] == [1, 0]
    disabled = WatchedEndpoint(ID, "ledger", customer="Ada", disabled_at=at(0))
    assert [len(Listener(held=held).hear(20, disabled)) for held in (10, 11)] == [1, 0]
    dead = replace(HEALTHY, customer="Ada", dead_letters=letters(0, 5))
    assert [len(Listener(held=held).hear(10, dead)) for held in (4, 6)] == [1, 0]


def test_widespread_failure_does_not_hide_the_organizations_own_endpoint():
    assert Listener(held=10).hear(10, failing(0, 5)) == ["endpoint_failing"]
    assert Listener(held=10).hear(10, failing(0, disabled_at=at(5))) == ["endpoint_disabled"]


def test_failure_from_before_a_resume_covers_other_trouble_only_if_a_customer_heard_of_it():
    resumed = replace(failing(0), last_failed_at=None, dead_letters=letters(0), backlog=Backlog(at(0), is_growing=True))
    unaware, aware = Listener(), Listener(is_customer=True)
    assert unaware.hear(10, resumed) + unaware.hear(20, resumed) == ["dead_letters", "backlog_growing"]
    assert aware.hear(2, failing(0)) == ["endpoint_failing"]
    assert aware.hear(2 * DAY, resumed) + aware.hear(3 * DAY, resumed) == []


def test_endpoint_is_not_told_about_itself():
    assert Listener(own_endpoint=ID).hear(10, failing(0)) == []


def test_failure_covers_its_dead_letters_retries_and_backlog():
    listener = Listener()
    trouble = {
        "dead_letters": letters(0, 3 * HOUR),
        "failing_event": FailingEvent(ID, at(0), at(3 * HOUR)),
        "backlog": Backlog(at(0), is_growing=True),
    }
    kinds = [kind for minute in range(2, 3 * HOUR) for kind in listener.hear(minute, failing(0, **trouble))]
    recovered = replace(HEALTHY, **trouble | {"backlog": Backlog(at(0), is_growing=False)})
    kinds += [kind for minute in range(3 * HOUR, 3 * HOUR + 30) for kind in listener.hear(minute, recovered)]
    kinds += listener.hear(2 * DAY, replace(recovered, backlog=None))
    assert kinds + listener.hear(3 * DAY, HEALTHY) == ["endpoint_failing", "endpoint_recovered"]
    assert listener.hear(3 * DAY + 2, replace(HEALTHY, dead_letters=letters(3 * DAY))) == ["dead_letters"]


@pytest.mark.parametrize(
    ("is_customer", "day", "last"),
    [(False, 29, ["dead_letters_cleared"]), (False, 30, ["events_lost"]), (True, 30, [])],
)
def test_further_dead_letters_are_reported_daily_and_their_expiry_is_a_loss(is_customer, day, last):
    listener = Listener(is_customer=is_customer, dead_letter_lifetime=timedelta(days=30))

    def hear(minute, last):
        return listener.hear(minute, replace(HEALTHY, dead_letters=letters(0, last)))

    assert [hear(1, 0), hear(2, 0), hear(DAY, 100), hear(DAY + 2, 100)] == [[], ["dead_letters"], [], ["dead_letters"]]
    assert hear(3 * DAY, 100) + hear(8 * DAY, 100) == []
    assert listener.hear(day * DAY, HEALTHY) == last


@pytest.mark.parametrize(("days", "warning_hour"), [(30, 28 * 24), (1, 12)])
@pytest.mark.parametrize("is_active", [True, False])
def test_dead_letters_of_an_outage_get_a_notice_before_they_expire(days, warning_hour, is_active):
    listener = Listener(dead_letter_lifetime=timedelta(days=days))
    assert listener.hear(5, failing(0, dead_letters=letters(0))) == ["endpoint_failing"]
    later = replace(HEALTHY, dead_letters=letters(0), is_active=is_active)
    heard = [(hour, kind) for hour in range(1, days * 24) for kind in listener.hear(hour * HOUR, later)]
    assert heard == [(1, "endpoint_recovered"), (warning_hour, "dead_letters")]
    assert listener.hear(days * DAY, HEALTHY) == ["events_lost"]


def test_old_dead_letters_are_listed_but_start_no_notice():
    state = replace(HEALTHY, dead_letters=letters(0))
    assert Listener().hear(8 * DAY, state) == []
    assert len(open_problems(WatchedTenant("acct_a", (state,)), at(8 * DAY))) == 1


def test_backlog_covers_the_retries_that_wait_in_it():
    state = replace(
        HEALTHY, backlog=Backlog(at(0), is_growing=True), failing_event=FailingEvent(ID, at(0), at(3 * HOUR))
    )
    (finding,) = open_problems(WatchedTenant("acct_a", (state,)), at(3 * HOUR))
    assert finding.problem.kind == "backlog_growing"


@pytest.mark.parametrize(("days", "kinds"), [(1, []), (2, ["backlog_growing"])])
def test_customers_blocked_endpoint_becomes_its_organizations_problem(days, kinds):
    state = failing(0, can_fix=False, blocked_since=at(0), backlog=Backlog(at(0), is_growing=True))
    found = open_problems(WatchedTenant("acct_a", (state,)), at(days * DAY))
    assert [finding.problem.kind for finding in found] == kinds


def test_retries_behind_an_open_breaker_are_no_backlog():
    state = replace(HEALTHY, backlog=Backlog(at(0), is_growing=True, has_only_retries=True))
    assert open_problems(WatchedTenant("acct_a", (state,)), at(HOUR)) == []


@pytest.mark.parametrize(
    ("endpoints", "sources", "expected"),
    [
        ([replace(HEALTHY, dead_letters=DeadLetters(at(0), at(0), Failure("a", "http_422")))], [], ("a", "http_422")),
        ([failing(0, last_error="http_503")], [], (None, "http_503")),
        ([], [source(0, routing=Routing("stripe", "stripe", {"a": SeenType(at(0), at(0), True)}, ()))], ("a", None)),
    ],
)
def test_listed_problem_has_its_event_type_and_error(endpoints, sources, expected):
    (problem,) = summarize([WatchedTenant("acct_a", endpoints, sources)], at(HOUR), is_complete=True).problems
    assert (problem.event_type, problem.last_error) == expected


def test_listed_backlog_has_its_limit():
    state = replace(HEALTHY, backlog=Backlog(at(0), is_growing=True, blocked_by="rate_limit"))
    (problem,) = summarize([WatchedTenant("acct_a", (state,))], at(HOUR), is_complete=True).problems
    assert (problem.backlog.limit, problem.last_error) == ("rate_limit", None)


def test_unrouted_events_are_reported_and_cleared():
    listener = Listener()
    assert listener.hear(2, letters(0)) + listener.hear(3) == ["unrouted_events", "unrouted_events_cleared"]


@pytest.mark.parametrize(
    ("dead_letters", "ending"),
    [(None, [["event_failing_ended"], [], []]), (letters(4 * HOUR), [[], [], ["dead_letters"]])],
    ids=["sent", "dead"],
)
def test_event_that_fails_among_good_ones_is_not_the_endpoints_failure(dead_letters, ending):
    listener = Listener()

    def retried(minute):
        return failing(minute - 10, fails_only_retries=True, failing_event=FailingEvent(ID, at(0), at(minute - 10)))

    kinds = [listener.hear(minute, retried(minute)) for minute in (HOUR, 2 * HOUR, 3 * HOUR)]
    working = replace(HEALTHY, dead_letters=dead_letters)
    kinds += [listener.hear(hour * HOUR, working) for hour in (5, 6, 26)]
    assert kinds == [[], ["event_failing"], [], *ending]


def test_shrinking_backlog_is_reported_after_an_hour():
    listener, state = Listener(), replace(HEALTHY, backlog=Backlog(at(0), is_growing=False))
    assert [minute for minute in range(2 * HOUR) if listener.hear(minute, state)] == [HOUR]


def test_backlog_is_reported_early_only_if_it_keeps_growing():
    listener = Listener()

    def hear(minute, is_growing):
        return listener.hear(minute, replace(HEALTHY, backlog=Backlog(at(0), is_growing)))

    assert hear(10, True) + hear(15, True) + hear(16, False) + hear(17, True) + hear(22, True) == []
    assert [hear(23, True), hear(40, False), listener.hear(50, HEALTHY)] == [
        ["backlog_growing"],
        [],
        ["backlog_cleared"],
    ]


def kept(count, first, last):
    return KeptSummary(count, at(first), at(last), at(first + 7 * DAY))


@pytest.mark.parametrize(
    ("state", "first_minute"),
    [
        (source(0, (3, 1, 2)), 2),
        (source(0, (2, 1, 2)), None),
        (source(0, (9, 1, 2), rejection_cause="signature_missing"), None),
        (source(-2 * DAY, (9, -DAY, 0), rejection_cause="signature_missing", is_overdue=True), 1),
        (source(1, (5, 0, 2)), None),
        (source(3, (3, 1, 2)), None),
        (source(None, (3, 1, 2), rejection=None), None),
        (source(3, (3, 1, 2), mismatches=kept(3, 1, 2)), 2),
        (source(-2 * DAY, (9, -DAY, 0), rejection_cause="signature_missing"), None),
        (source(-2 * DAY, (3, -DAY, 0), rejection_cause="signature_missing", provider="github", unsigned_events=3), 1),
        (
            source(-2 * DAY, (3, -DAY, 0), rejection_cause="signature_missing", provider="stripe", unsigned_events=3),
            None,
        ),
    ],
    ids=[
        "series",
        "strays",
        "junk",
        "a day of junk",
        "accepted within",
        "accepted since",
        "fixed",
        "kept",
        "junk at a quiet source",
        "unsigned with the vendor's header",
        "unsigned with an ID in the body",
    ],
)
def test_source_is_reported_for_lasting_rejections(state, first_minute):
    listener = Listener(delay=HOUR)
    assert [minute for minute in range(1, 2 * HOUR) if listener.hear(minute, state)] == [first_minute] * bool(
        first_minute
    )


def test_customer_keeps_its_delay_for_a_rejecting_source():
    listener = Listener(delay=HOUR, is_customer=True)
    assert [listener.hear(minute, source(0, (3, 1, 2))) for minute in (HOUR, HOUR + 1)] == [[], ["source_rejecting"]]


def test_silence_is_reported_unless_rejections_explain_it():
    listener, hourly = Listener(), {"expect_every_seconds": 3600}
    assert [listener.hear(minute, source(0, **hourly)) for minute in (59, 60, 61)] == [[], ["source_silent"], []]
    assert listener.hear(62, source(0, expect_every_seconds=7200)) == []
    assert listener.hear(70, source(69, **hourly)) == ["source_resumed"]
    rejecting = source(69, (9, 70, 71), **hourly)
    assert listener.hear(72, rejecting) + listener.hear(DAY, rejecting) == ["source_rejecting"]
    assert listener.hear(DAY + 1, source(DAY, (9, 70, 71), **hourly)) == ["source_accepting"]


def disk(available, days_left=None):
    space = DiskSpace(6000 * MIB, (512 + available) * MIB)
    return Installation(DiskStatus(space, days_left), BackupStatus())


def test_disk_is_reported_as_low_then_full_and_ends_with_a_margin():
    listener, unseen = Listener(), Installation(None, BackupStatus())
    states = [disk(3000), disk(1000), disk(0), disk(1000), unseen, disk(1300), disk(3000, 8), disk(3000, 9)]
    kinds = [listener.hear(minute, state) for minute, state in enumerate(states)]
    assert kinds == [[], ["disk_low"], ["disk_full"], [], [], [], [], ["disk_recovered"]]
    assert [needs_operator(each) for each in (disk(3000), disk(1000), unseen)] == [False, True, False]


def test_failing_backups_are_reported_and_recover():
    listener, broken = Listener(), Installation(None, BackupStatus(error="Full", failing_since=at(0)))
    assert needs_operator(broken)
    assert (listener.hear(0, broken), has_operator_problem(listener.memory)) == (["backup_failing"], True)
    assert listener.hear(1, Installation(None, BackupStatus())) == ["backup_recovered"]


def cluster(servers, quorum=2):
    return Installation(None, BackupStatus(), redundancy=Redundancy(quorum, servers))


def test_lost_standby_is_reported_for_a_week():
    listener = Listener()
    assert [needs_operator(each) for each in (cluster(3), cluster(1, quorum=1), cluster(2))] == [False, False, True]
    assert [listener.hear(minute, cluster(2)) for minute in (0, 1, 2)] == [[], [], ["redundancy_lost"]]
    reminded = [day for day in range(1, 20) if listener.hear(day * DAY + 2, cluster(2))]
    assert reminded == [1, 2, 3, 4, 5, 6]
    assert listener.hear(20 * DAY, cluster(3)) == ["redundancy_restored"]


def test_restarted_standby_is_not_reported():
    listener = Listener()
    for minute, servers in enumerate((2, 2, 3, 2, 3)):
        assert listener.hear(minute, cluster(servers)) == []


def test_lost_quorum_is_news():
    listener = Listener()
    heard = [
        minute for minute, servers in enumerate((2, 2, 2, 2, 1, 1, 1, 1)) if listener.hear(minute, cluster(servers))
    ]
    assert heard == [2, 4]


def test_another_backup_problem_is_news():
    listener, stopped = Listener(), Installation(None, BackupStatus(stopped_at=at(5)))
    assert listener.hear(0, Installation(None, BackupStatus(directory="/b", missing_since=at(0)))) == ["backup_failing"]
    assert [listener.hear(minute, stopped) for minute in (5, 6)] == [["backup_failing"], []]


def test_failing_wal_archive_is_reported_without_daily_backups():
    backups = BackupStatus(is_embedded=True, is_off=True, age=timedelta(days=3), archive_failing_since=at(0))
    assert Listener().hear(5, Installation(None, backups)) == ["backup_failing"]
    assert backups.monitored_age == 0


def test_overdue_backup_gets_time_to_finish():
    overdue = Installation(None, BackupStatus(directory="/b", age=timedelta(days=3), last_at=at(-3 * DAY)))
    listener = Listener()
    assert [listener.hear(minute, overdue) for minute in (0, HOUR)] == [[], ["backup_failing"]]


@pytest.mark.parametrize(
    ("state", "kind", "is_released"),
    [
        (failing(0, misses_events=True), "endpoint_failing", True),
        (failing(0, misses_events=True, disabled_at=at(1)), "endpoint_disabled", True),
        (replace(HEALTHY, dead_letters=letters(0), blocked_since=at(0)), "dead_letters", True),
        (source(1, mismatches=KeptSummary(3, at(0), at(9 * DAY), at(16 * DAY))), "source_rejecting", False),
        (FailingProducer(ID, "app", ProducerError.SCHEMA, "a", 9, at(0), at(9 * DAY)), "producer_failing", False),
        (Installation(None, BackupStatus(), OldSnapshot(1, "", "", 10**6, None, None)), "old_snapshot", False),
    ],
)
def test_only_a_team_gets_reminders(state, kind, is_released):
    team, customer = (
        [each for minute in range(HOUR, 9 * DAY, HOUR) for each in listener.hear(minute, state)]
        for listener in (Listener(), Listener(is_customer=True))
    )
    assert (team, customer) == ([kind] * 9, [kind] * is_released)


def test_lost_start_and_end_are_repeated_daily_until_they_arrive():
    listener = Listener()
    for start, state, kind in ((2, failing(0), "endpoint_failing"), (3 * DAY, HEALTHY, "endpoint_recovered")):
        assert listener.hear(start, state) == [kind]
        listener.memory = listener.memory.awaiting(listener.memory.reports, ID)
        assert [listener.hear(start + wait, state) for wait in (DAY - 1, DAY)] == [[], [kind]]
        listener.memory = listener.memory.awaiting(listener.memory.reports, ID).confirming({ID})
        assert listener.hear(start + 2 * DAY, state) == []


def test_new_cause_after_a_success_is_news_three_times_a_day():
    listener = Listener()
    assert [len(listener.hear(2 + n, failing(0, last_error=f"http_50{n}"))) for n in range(2)] == [1, 0]
    heard = [len(listener.hear(10 * n + 2, failing(10 * n, last_error=f"http_50{n}"))) for n in range(1, 6)]
    assert heard == [1, 1, 1, 0, 0]


def test_failure_that_starts_to_block_is_news():
    listener, blocked = Listener(), failing(0, dead_letters=letters(25), blocked_since=at(25))
    assert [len(listener.hear(*each)) for each in ((2, failing(0)), (30, blocked), (40, blocked))] == [1, 1, 0]
    (finding,) = open_problems(WatchedTenant("acct_a", (blocked,)), at(30))
    assert finding.problem.is_blocking


@pytest.mark.parametrize(
    ("error", "can_fix", "streak"), [("http_503", True, 1), ("http_503", False, 1), ("http_429", False, 9)]
)
def test_occasional_failures_neither_hide_a_backlog_nor_are_listed(error, can_fix, streak):
    listener, kinds = Listener(), []
    for minute in range(10, 20):
        state = failing(minute - streak, last_error=error, can_fix=can_fix, backlog=Backlog(at(0), is_growing=True))
        kinds += listener.hear(minute, state)
        listed = open_problems(WatchedTenant("acct_a", (state,)), at(minute))
        assert [finding.problem.kind for finding in listed] == ["backlog_growing"]
    assert kinds == ["backlog_growing"]


@pytest.mark.parametrize(
    ("fields", "kinds"),
    [
        ({}, ["endpoint_failing"]),
        ({"last_error": "http_429"}, []),
        ({"dead_letters": letters(5)}, ["endpoint_failing"]),
        ({"dead_letters": DeadLetters(at(0), at(0), Failure(is_permanent=True))}, ["dead_letters"]),
        ({"dead_letters": letters(-DAY)}, ["dead_letters"]),
        ({"failing_event": FailingEvent(ID, at(-DAY), at(0))}, ["event_failing"]),
    ],
)
def test_one_new_event_is_no_outage_if_there_is_a_better_explanation(fields, kinds):
    assert Listener().hear(10, failing(0, fails_one_new_event=True, **fields)) == kinds


@pytest.mark.parametrize("hours_to_die", [1, 10, 70, 74])
def test_one_bad_event_a_day_gives_one_notice_a_day(hours_to_die):
    listener, heard, lifetime = Listener(), [], hours_to_die * HOUR
    for minute in range(0, 14 * DAY, HOUR):
        arrived = range(0, minute + 1, DAY)
        dead = [start + lifetime for start in arrived if start + lifetime <= minute]
        retried = [start for start in arrived if start + lifetime > minute]
        event = FailingEvent(ID, at(retried[0]), at(minute), at(retried[-1])) if retried else None
        state = replace(HEALTHY, failing_event=event, dead_letters=letters(dead[0], dead[-1]) if dead else None)
        heard += [minute for _ in listener.hear(minute, state)]
    assert 13 <= len(heard) <= 15
    assert all(later - earlier >= DAY for earlier, later in pairwise(heard[1:]))


def test_kept_requests_get_reminders_and_their_expiry_is_a_loss():
    listener, fixed = Listener(), source(HOUR, (4, 0, 1), mismatches=kept(4, 0, 1))
    assert [day for day in range(7) if listener.hear(day * DAY + 2, fixed)] == [0, 5, 6]
    assert listener.hear(7 * DAY, replace(fixed, mismatches=kept(1, 1, 1))) == []
    assert listener.hear(7 * DAY + 1, replace(fixed, mismatches=None)) == ["events_lost"]
    assert listener.items[0].report.lost == 4
    assert listener.hear(9 * DAY, replace(fixed, mismatches=None)) == []


@pytest.mark.parametrize(
    ("day", "state", "kinds"),
    [
        (1, source(0), ["source_accepting"]),
        (1, source(HOUR, (3, 1, 2)), ["source_accepting"]),
        (1, source(0, (3, 1, 2), rejection=None), []),
        (8, source(0, (3, 1, 2)), ["events_lost"]),
    ],
    ids=["discarded", "accepted", "unproven", "expired"],
)
def test_rejections_end_well_only_by_a_success_or_a_discard(day, state, kinds):
    listener = Listener()
    assert listener.hear(2, source(0, (3, 1, 2))) == ["source_rejecting"]
    assert listener.hear(day * DAY, state) == kinds


def test_lost_handler_is_reported_to_a_team_and_apart_from_its_own_unrouted_events():
    lost = source(0, routing=Routing("stripe", "stripe", {"stripe.a": SeenType(at(0), at(0), was_routed=True)}, ()))
    fixed = Listener()
    assert fixed.hear(2, lost, letters(0)) == ["unrouted_events"] * 2
    assert fixed.hear(3, source(0), letters(0)) == ["unrouted_events_cleared"]
    assert Listener(is_customer=True).hear(DAY, lost) == []


def test_retries_back_off():
    assert [retry_delay(count, is_rejected=False).seconds for count in (0, 1, 1000)] == [5, 10, 160]
    assert retry_delay(0, is_rejected=True) == timedelta(hours=1)


def test_rate_limit_waits_for_all_but_one_of_its_burst():
    assert RateLimit(6, timedelta(hours=1)).burst_interval == timedelta(hours=5)
    assert RateLimit(6, timedelta(hours=1)).test_interval == timedelta(hours=2)


def disabled(number, minute):
    return WatchedEndpoint(UUID(int=number), "shop", customer="Ada", is_active=False, disabled_at=at(minute))


def test_unnotified_customers_share_one_notice_a_day_without_reminders():
    listener, later = Listener(), (disabled(2, 5), disabled(3, 6))
    assert listener.hear(0, unnotified=(disabled(1, 0),)) == ["endpoint_disabled"]
    assert listener.hear(HOUR, unnotified=later) == []
    assert listener.hear(DAY, unnotified=later) == ["endpoint_disabled"]
    assert len(listener.items) == 2
    for day in range(2, 30):
        assert listener.hear(day * DAY, unnotified=later) == []
    assert remembered_subjects(listener.memory) == set()
    assert listener.hear(30 * DAY, unnotified=(disabled(2, 30 * DAY),)) == ["endpoint_disabled"]
    assert listener.hear(31 * DAY) + listener.hear(38 * DAY) == []
    assert listener.memory == Memory()


def test_widespread_failure_does_not_hold_the_unnotified_customers():
    listener = Listener(held=5)
    assert listener.hear(6, unnotified=(disabled(1, 0),)) == ["endpoint_disabled"]


def test_one_time_notice_is_repeated_only_if_it_did_not_arrive():
    listener, keys = Listener(), (ExpiringKey(ID, "backend", at(0), at(7 * DAY)),)
    assert listener.hear(0, expiring_keys=keys) == ["key_expiring"]
    listener.memory = listener.memory.awaiting(listener.memory.reports, ID)
    assert listener.hear(DAY, expiring_keys=keys) == ["key_expiring"]
    assert listener.hear(3 * DAY, expiring_keys=keys) == []


def test_missed_type_is_reported_once_until_it_returns():
    listener, missed = Listener(), MissedType("a", "billing", ("v2",), at(0))
    assert listener.hear(1, missed_types=(missed,)) == ["producer_failing"]
    assert listener.hear(9 * DAY, missed_types=(missed,)) + listener.hear(10 * DAY) == []
    assert listener.hear(11 * DAY, missed_types=(replace(missed, since=at(11 * DAY)),)) == ["producer_failing"]


def test_each_cause_of_a_producer_is_listed_once():
    forgetful = FailingProducer(ID, "billing", ProducerError.NO_CHANNELS, "a", 5, at(0), at(0))
    tenant = WatchedTenant(
        "acct_a",
        producers=(forgetful,),
        expired_keys=(replace(forgetful, cause=ProducerError.KEY_EXPIRED),),
        expiring_keys=(ExpiringKey(ID, "backend", at(0), at(DAY)),),
        missed_types=(MissedType("a", "billing", ("v2",), at(0)), MissedType("b", "shop", ("v2",), at(0))),
    )
    causes = [problem.cause for problem in summarize([tenant], at(5), is_complete=True).problems]
    assert causes == ["no_channels", "key_expired", "no_default_channel", None]
    assert Listener().hear(5, forgetful, expired_keys=tenant.expired_keys) == ["producer_failing"] * 2


@pytest.mark.parametrize(
    ("state", "expected"),
    [
        (replace(HEALTHY, backlog_died_at=at(30)), []),
        (replace(HEALTHY, is_active=False), []),
        (failing(30, can_fix=False), []),
        (replace(HEALTHY, backlog_died_at=at(-DAY)), ["backlog_cleared"]),
    ],
)
def test_only_a_delivered_backlog_has_caught_up(state, expected):
    listener, behind = Listener(), replace(HEALTHY, backlog=Backlog(at(0), is_growing=True))
    assert listener.hear(10, behind) + listener.hear(20, behind) == ["backlog_growing"]
    assert listener.hear(30, state) + listener.hear(2 * DAY, state) == expected


def test_dismissed_failures_are_no_outage():
    assert Listener().hear(10, failing(0, fails_one_new_event=True, has_dismissed_failures=True)) == []


@pytest.mark.parametrize("is_customer", [False, True])
def test_turning_off_is_reported_once_and_then_forgotten(is_customer):
    listener = Listener(is_customer=is_customer)
    disabled = WatchedEndpoint(ID, "ledger", is_active=False, failing_since=at(0), disabled_at=at(0))
    assert listener.hear(1, disabled) == ["endpoint_disabled"]
    turned_off = replace(disabled, is_turned_off=True, disabled_at=at(90 * DAY))
    assert [listener.hear(day * DAY, turned_off) for day in (90, 92)] == [["endpoint_disabled"], []]
    assert listener.hear(98 * DAY, replace(turned_off, disabled_at=None)) == []
    assert listener.memory.reports == {}


def test_deleted_source_ends_its_problem_at_once():
    rejecting, listener = source(rejected=(9, 0, 10)), Listener()
    assert listener.hear(10, rejecting) == ["source_rejecting"]
    assert listener.hear(11, replace(rejecting, is_deleted=True)) == ["source_accepting"]


def test_deleted_source_shares_no_notice_with_a_fixed_one():
    rejecting, listener = source(rejected=(9, 0, 10)), Listener()
    fixed = replace(source(accepted=11), id=UUID(int=2))
    listener.hear(10, rejecting, replace(rejecting, id=fixed.id))
    assert listener.hear(11, replace(rejecting, is_deleted=True), fixed) == ["source_accepting"] * 2
