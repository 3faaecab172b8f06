"""The list of open problems."""

from datetime import UTC, datetime
from uuid import UUID

from relay.domain.notices.notice import Kind
from relay.domain.notices.rejections import FailingProducer, ProducerError
from relay.domain.notices.subjects import DeadLetters, WatchedEndpoint, WatchedTenant
from relay.domain.notices.summary import MAX_PROBLEMS, summarize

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
