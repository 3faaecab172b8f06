"""Tests for grouping events into one append and assigning each request its result."""

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from msgspec import structs

from relay.domain.auth.credential_set import CredentialSet
from relay.domain.events.envelope import Envelope, JournalPosition
from relay.domain.events.routing import Rule, RuleSet
from relay.gateway.ingest.append.groups import (
    KEY_REUSED,
    MAX_BYTES,
    MAX_ROWS,
    AppendGroup,
    build_group,
    is_large,
    outcomes,
    select_events,
)
from relay.gateway.ingest.append.submission import AlreadyStored, Stored, Submission, SubmissionOutcome, SubmissionQueue
from relay.gateway.ingest.route_cache import RoutingTable
from relay.store.catalog.schemas import SchemaCatalog
from relay.store.journal.append import Appended, AppendResult, Versions
from relay.store.journal.routing_rules import RoutingSnapshot
from relay.store.replication.barrier import Durability
from relay.web.auth.caller import ANONYMOUS, Caller
from tests.gateway.ingest.harness import TENANT, new_id
from tests.support.runtime import real_runtime

NOW = datetime(2026, 1, 31, 9, 5, tzinfo=UTC)


def submission(
    event_type: str = "a", *, key: str | None = None, body: bytes = b"{}", source: str = "anonymous"
) -> Submission:
    """Build a submission whose fingerprint is its body."""
    future: asyncio.Future[SubmissionOutcome] = asyncio.Future(loop=asyncio.new_event_loop())
    future.get_loop().close()
    envelope = Envelope(
        receipt_id=new_id(),
        event_id=key or "evt_1",
        type=event_type,
        schema=None,
        tenant=TENANT,
        source=source,
        received_at=NOW,
        content_type="application/json",
        payload=body,
        payload_sha256=b"",
    )
    return Submission(envelope, structs.replace(ANONYMOUS, version=1), key, body if key else None, 0.0, future)


def routes(*subscriptions: str) -> RoutingTable:
    """Build a routing table with one endpoint for each pattern."""
    rules = tuple(
        Rule(endpoint_id=new_id(), consumer=f"consumer {n}", tenant=TENANT, patterns=(pattern,))
        for n, pattern in enumerate(subscriptions)
    )
    return RoutingTable(RoutingSnapshot(Versions(1, 1, 1), RuleSet(1, rules), {TENANT: 6}), SchemaCatalog(1))


def queue_of(submissions: Iterable[Submission]) -> SubmissionQueue:
    queue = SubmissionQueue()
    for each in submissions:
        queue.append(each)
    return queue


def _unexpected_recheck(_: Caller) -> None:
    raise AssertionError("callers with current credentials need no recheck")


def take(queue: SubmissionQueue, snapshot: RoutingTable, **options: bool) -> AppendGroup:
    selection = select_events(queue, snapshot, CredentialSet(0), _unexpected_recheck, **options)
    return asyncio.run(build_group(selection, snapshot, Durability(1, 1), real_runtime()))


def test_no_dispatcher_is_woken_for_an_endpoint_that_skips() -> None:
    healthy = Rule(new_id(), "healthy", TENANT, ("*",))
    disabled = Rule(new_id(), "disabled", TENANT, ("*",), skips=True)
    snapshot = RoutingSnapshot(Versions(1, 1, 1), RuleSet(1, [healthy, disabled]), {TENANT: 6})

    (member,) = take(queue_of([submission()]), RoutingTable(snapshot, SchemaCatalog(1))).members

    assert len(member.event.fan_out) == 2
    assert member.endpoints == (healthy.endpoint_id,)


def test_request_is_large_if_it_alone_exceeds_an_append() -> None:
    snapshot, half = routes(*["*"] * (MAX_ROWS // 2)), submission(body=b"x" * (MAX_BYTES // 2))
    assert [is_large(snapshot, [submission()] * count) for count in (2, 3)] == [False, True]
    assert [is_large(routes(), [half] * count) for count in (2, 3)] == [False, True]


def test_rest_of_a_split_batch_does_not_split_the_next_one() -> None:
    waiting = [submission() for _ in range(3)]
    for each, batch in zip(waiting, "abb", strict=True):
        each.batch = batch
    queue = queue_of(waiting)
    assert [take(queue, routes("*"), one_request=True).submissions for _ in range(2)] == [waiting[:1], waiting[1:]]


def test_other_tasks_run_while_a_large_group_is_built() -> None:
    pauses = []

    async def sleep(seconds: float) -> None:
        pauses.append(seconds)

    waiting, snapshot = [submission() for _ in range(3)], routes(*["*"] * (MAX_ROWS + 1))
    for each in waiting:
        each.batch = "a"
    selection = select_events(queue_of(waiting), snapshot, CredentialSet(0), _unexpected_recheck)
    asyncio.run(build_group(selection, snapshot, Durability(1, 1), replace(real_runtime(), sleep=sleep)))
    assert pauses == [0, 0]


def test_bisected_events_are_grouped_only_with_each_other() -> None:
    waiting = [submission() for _ in range(6)]
    for each in waiting[:3]:
        each.max_group_size = 2
    queue = queue_of(waiting)
    snapshot = routes("*")
    assert [list(take(queue, snapshot).submissions) for _ in range(3)] == [waiting[:2], waiting[2:3], waiting[3:]]


def outcomes_of(group: AppendGroup, results: Sequence[Appended]) -> dict[Submission, SubmissionOutcome | None]:
    pairs = [outcomes(member, result) for member, result in zip(group.members, results, strict=True)]
    return {request: outcome for verdict in pairs for request, outcome in verdict}


def test_group_keeps_queue_order() -> None:
    waiting = [submission() for _ in range(5)]
    queue = queue_of(waiting)
    group = take(queue, routes("*"))
    assert list(group.submissions) == waiting
    assert [member.submission for member in group.members] == waiting
    assert (len(queue), queue.payload_bytes) == (0, 0)


def test_batch_counts_as_one_request() -> None:
    waiting = [submission() for _ in range(7)]
    for each, batch in zip(waiting, ("a", "a", None, "b", "b", None, None), strict=True):
        each.batch = batch
    assert take(queue_of(waiting), routes("*")).requests == 5


def test_group_stops_at_row_limit() -> None:
    queue = queue_of(submission() for _ in range(10))
    group = take(queue, routes(*["*"] * (MAX_ROWS // 4)))
    assert len(group.members) == 4
    assert len(queue) == 6


def test_unrouted_events_count_toward_row_limit() -> None:
    queue = queue_of(submission() for _ in range(MAX_ROWS + 1))
    assert len(take(queue, routes()).members) == MAX_ROWS


def test_group_stops_at_byte_limit() -> None:
    queue = queue_of(submission(body=b"x" * (MAX_BYTES // 3)) for _ in range(5))
    assert len(take(queue, routes()).members) == 3
    assert queue.payload_bytes == 2 * (MAX_BYTES // 3)


@pytest.mark.parametrize("body", [b"{}", b"x" * (MAX_BYTES + 1)])
def test_oversized_event_forms_its_own_group(body: bytes) -> None:
    queue = queue_of([submission(body=body), submission()])
    assert len(take(queue, routes(*["*"] * (MAX_ROWS + 1))).members) == 1


def test_error_while_grouping_keeps_queue_intact() -> None:
    queue = queue_of([submission(), structs.replace(submission(), caller=ANONYMOUS)])
    with pytest.raises(AssertionError):
        take(queue, routes("*"))
    assert len(queue) == 2


def test_requeued_events_go_to_front() -> None:
    first, second, third = submission(body=b"1"), submission(body=b"22"), submission(body=b"333")
    queue = queue_of([third])
    queue.put_back([first, second])
    assert list(queue) == [first, second, third]
    assert queue.payload_bytes == 6


def test_fan_out_pairs_deliveries_with_endpoints() -> None:
    snapshot = routes("a", "b", "a")
    (member,) = take(queue_of([submission("a")]), snapshot).members
    assert [endpoint for _, endpoint in member.event.fan_out] == list(
        snapshot.route(TENANT, "a", member.event.envelope.source).endpoints
    )
    assert len({delivery for delivery, _ in member.event.fan_out}) == 2
    assert member.event.partition == 6


def test_requests_with_same_key_share_one_event() -> None:
    waiting = [submission(key="k"), submission(key="other"), submission(key="k"), submission(), submission()]
    group = take(queue_of(waiting), routes())
    assert [member.submission for member in group.members] == [waiting[0], waiting[1], waiting[3], waiting[4]]
    assert group.members[0].followers == [waiting[2]]
    assert set(group.submissions) == set(waiting)


def test_idempotency_keys_are_per_source() -> None:
    group = take(queue_of([submission(key="k", source="one"), submission(key="k", source="two")]), routes())
    assert [member.followers for member in group.members] == [[], []]


def test_followers_do_not_count_toward_limits() -> None:
    queue = queue_of([submission(key="k", body=b"x" * (MAX_BYTES // 2)) for _ in range(10)])
    assert len(take(queue, routes()).submissions) == 10


def test_follower_gets_first_requests_result() -> None:
    first, same, other = submission(key="k"), submission(key="k"), submission(key="k", body=b"[]")
    group = take(queue_of([first, same, other]), routes())
    outcomes = outcomes_of(group, [Appended(AppendResult.APPENDED, JournalPosition(6, 41), None)])
    stored = outcomes[first]
    assert isinstance(stored, Stored)
    assert b'"journal_pos":"p06:41"' in stored.body
    assert outcomes[same] == AlreadyStored(stored.body)
    assert type(outcomes[same]) is AlreadyStored
    assert outcomes[other] == KEY_REUSED


def test_used_key_replays_stored_response() -> None:
    first, same, other = submission(key="k"), submission(key="k"), submission(key="k", body=b"[]")
    group = take(queue_of([first, same, other]), routes())
    outcomes = outcomes_of(group, [Appended(AppendResult.REPLAYED, JournalPosition(6, 1), b"as before")])
    assert (outcomes[first], outcomes[same], outcomes[other]) == (
        AlreadyStored(b"as before"),
        AlreadyStored(b"as before"),
        KEY_REUSED,
    )


def test_follower_of_conflict_is_retried_unless_identical() -> None:
    first, same, other = submission(key="k"), submission(key="k"), submission(key="k", body=b"[]")
    group = take(queue_of([first, same, other]), routes())
    outcomes = outcomes_of(group, [Appended(AppendResult.CONFLICT, None, None)])
    assert (outcomes[first], outcomes[same], outcomes[other]) == (KEY_REUSED, KEY_REUSED, None)


def test_stored_response_equals_first_response() -> None:
    (member,) = take(queue_of([submission(key='a"\\b')]), routes("*", "*")).members
    key = member.event.key
    assert key is not None
    (pair,) = outcomes(member, Appended(AppendResult.APPENDED, JournalPosition(0, 7), None))
    assert pair[1] == Stored(key.response_head + b"p00:7" + key.response_tail)
