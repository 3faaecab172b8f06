"""The list of open problems."""

from datetime import UTC, datetime
from uuid import UUID

import pytest

from relay.domain.notices.notice import Kind
from relay.domain.notices.rejections import FailingProducer, ProducerError
from relay.domain.notices.subjects import DeadLetters, WatchedEndpoint, WatchedTenant
from relay.domain.notices.summary import MAX_PROBLEMS, OpenProblem, ProblemSummary, summarize
from relay.domain.quorum import Redundancy

NOW = datetime(2026, 1, 1, tzinfo=UTC)


def test_an_outage_crowds_out_no_other_problem():
    tenant = WatchedTenant(
        "acct_default",
        endpoints=tuple(WatchedEndpoint(UUID(int=each), "shop", disabled_at=NOW) for each in range(MAX_PROBLEMS)),
        unrouted=DeadLetters(NOW, NOW),
        producers=tuple(FailingProducer(UUID(int=1), name, ProducerError.SCHEMA, "a", 5, NOW, NOW) for name in "ab"),
    )
    summary = summarize([tenant], NOW, is_complete=True)
    assert [each.kind for each in summary.problems[:3]] == [*[Kind.PRODUCER_FAILING] * 2, Kind.UNROUTED_EVENTS]
    assert (len(summary.problems), summary.is_complete) == (MAX_PROBLEMS, False)


def test_customers_take_turns():
    def customer(name, endpoints):
        fields = {"tenant": name, "customer": name, "disabled_at": NOW}
        return WatchedTenant(name, tuple(WatchedEndpoint(UUID(int=each), "shop", **fields) for each in endpoints))

    summary = summarize([customer("ada", (1, 2)), customer("bob", (3,))], NOW, is_complete=True)
    assert [each.tenant for each in summary.problems] == ["ada", "bob", "ada"]


@pytest.mark.parametrize(
    ("fields", "kinds"),
    [
        ({"stop_cause": "manual"}, []),
        ({"stop_cause": "manual", "misses_events": True}, [Kind.ENDPOINT_DISABLED]),
        ({"stop_cause": "manual", "dead_letters": DeadLetters(NOW, NOW)}, [Kind.ENDPOINT_DISABLED]),
        ({"stop_cause": "gone", "misses_events": True, "disabled_at": NOW}, [Kind.ENDPOINT_DISABLED]),
        ({"stop_cause": "manual", "is_paused": True, "misses_events": True}, []),
        ({"stop_cause": "manual", "is_paused": True, "dead_letters": DeadLetters(NOW, NOW)}, [Kind.DEAD_LETTERS]),
        ({"stop_cause": "upgrade", "is_paused": True}, []),
        ({"stop_cause": "upgrade", "is_paused": True, "misses_events": True}, [Kind.BACKLOG_GROWING]),
    ],
)
def test_stopped_endpoint_is_listed_once_if_it_keeps_events_back(fields, kinds):
    endpoint = WatchedEndpoint(UUID(int=1), "shop", "acct_a", is_active=False, stopped_at=NOW, **fields)
    summary = summarize([WatchedTenant("acct_a", (endpoint,))], NOW, is_complete=True)
    assert [each.kind for each in summary.problems] == kinds


@pytest.mark.parametrize(
    ("kind", "fields", "severity"),
    [
        (Kind.ENDPOINT_FAILING, {}, "critical"),
        (Kind.ENDPOINT_FAILING, {"customer": "Ada", "blocks_events": True}, "warning"),
        (Kind.ENDPOINT_DISABLED, {"stop_cause": "gone"}, "critical"),
        (Kind.ENDPOINT_DISABLED, {"stop_cause": "manual"}, "warning"),
        (Kind.DEAD_LETTERS, {}, "warning"),
        (Kind.DEAD_LETTERS, {"blocks_events": True}, "critical"),
        (Kind.REDUNDANCY_LOST, {"redundancy": Redundancy(2, servers=2)}, "warning"),
        (Kind.REDUNDANCY_LOST, {"redundancy": Redundancy(2, servers=1)}, "critical"),
    ],
)
def test_severity(kind, fields, severity):
    assert OpenProblem(kind, NOW, "acct_a", **fields).severity == severity


def test_joined_lists_have_each_problem_once_and_are_complete_only_if_both_are():
    first, second = (OpenProblem(Kind.ENDPOINT_DISABLED, NOW, "acct_a", subject_id=each) for each in "ab")
    own = ProblemSummary([first], is_complete=True)
    assert own.followed_by(None) == own
    assert own.followed_by(ProblemSummary([second, first], is_complete=False)) == ProblemSummary(
        [first, second], is_complete=False
    )
