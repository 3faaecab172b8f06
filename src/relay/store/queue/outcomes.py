"""Record the outcomes of delivery attempts. `functions/record/record_attempts.sql` lists the steps.

Two SQL statements do this. The general one, `record_attempts`, handles any attempt. The cheap one, `record_successes`,
handles only "plain successes": first attempts that do nothing but acknowledge their delivery.

An apply (`relay apply`) changes a tenant's configuration in one long transaction, which locks its endpoints.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from operator import attrgetter
from uuid import UUID

import asyncpg

from relay.domain.delivery.attempt import AttemptRecord, for_full_disk
from relay.domain.delivery.attempt_effects import breaker_signal, disable_reason, failure_cause, health_signal
from relay.domain.delivery.breaker_policy import BreakerPolicy
from relay.domain.delivery.circuit_breaker import BreakerState
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.events.receipt import ReceiptOutcome
from relay.store.db import statements
from relay.store.db.calls import Connection
from relay.store.db.database import Database

MIN_SPLIT = 50
"""A batch with at least this many plain successes is split, so that the cheap statement can record them."""

_OUTCOMES = {outcome.value: outcome for outcome in ReceiptOutcome}


@dataclass(frozen=True, slots=True)
class BreakerTransition:
    """A circuit breaker's new state, with its number of consecutive trips and its cooldown."""

    endpoint_id: UUID
    state: BreakerState
    trips: int
    cooldown_seconds: float


@dataclass(frozen=True, slots=True)
class RecordResult:
    """The result of recording a batch of attempts.

    Attributes:
        lost: The (delivery id, lease token) pairs whose lease was no longer held.
        closed: The outcome of each receipt that the batch closed.
        breakers: The circuit breakers that changed state.
        acked_concurrently: The (delivery id, lease token) pairs that an explicit ack or a cancellation had ended.
        blocked: Endpoints that were disabled, blocked by a circuit breaker, or paused after a 429. A 429 pauses all
            endpoints that use the same credential.
        postponed: The (delivery id, lease token) pairs to record again later, because an apply locks their endpoints.
    """

    lost: frozenset[tuple[UUID, UUID]]
    closed: Mapping[UUID, ReceiptOutcome]
    breakers: tuple[BreakerTransition, ...] = ()
    acked_concurrently: frozenset[tuple[UUID, UUID]] = frozenset()
    blocked: frozenset[UUID] = frozenset()
    postponed: frozenset[tuple[UUID, UUID]] = frozenset()


async def record_outcomes(
    database: Database, attempts: Sequence[AttemptRecord], policy: BreakerPolicy | None, *, may_postpone: bool
) -> RecordResult:
    """Record the plain successes with a cheap statement, and the remaining attempts with the general one.

    Each statement is its own transaction, because it takes its locks in the standard order from the start.
    """
    if database.disk is not None and not database.disk.sample().keeps_attempt_history:
        attempts = [for_full_disk(attempt) for attempt in attempts]
    plain = _plain_successes(attempts)
    closed: dict[UUID, ReceiptOutcome] = {}
    # Use the cheap statement if it covers the whole batch, or enough of it to be worth a second transaction.
    if plain and len(plain) >= min(len(attempts), MIN_SPLIT):
        async with database.connection() as connection:
            recorded, closed = await _record_successes(connection, plain)
        if len(recorded) == len(attempts):
            return RecordResult(lost=frozenset(), closed=closed)
        done = {id(attempt) for attempt in recorded}
        attempts = [attempt for attempt in attempts if id(attempt) not in done]
    result = await _record_or_postpone(database, attempts, policy, may_postpone=may_postpone)
    return replace(result, closed={**closed, **result.closed})


async def _record_or_postpone(
    database: Database, attempts: Sequence[AttemptRecord], policy: BreakerPolicy | None, *, may_postpone: bool
) -> RecordResult:
    """Record attempts with the general statement.

    If an apply has locked some of their endpoints, wait for it. With `may_postpone`, record only the other endpoints'
    attempts instead, and return the rest as postponed.
    """
    async with database.connection() as connection:
        if result := await _record_all_or_none(connection, attempts, policy, may_postpone=may_postpone):
            return result
        # Nothing was recorded, because an endpoint is locked. Try once more without the locked endpoints.
        endpoints = [attempt.endpoint_id for attempt in attempts]
        locked = set(await connection.fetchval(statements.text("locked_by_apply"), endpoints))
        unlocked = [attempt for attempt in attempts if attempt.endpoint_id not in locked]
        result = await _record_all_or_none(connection, unlocked, policy, may_postpone=True) if unlocked else None
    if result is None:
        result = RecordResult(lost=frozenset(), closed={})
        postponed = list(attempts)
    else:
        postponed = [attempt for attempt in attempts if attempt.endpoint_id in locked]
    return replace(result, postponed=frozenset((attempt.delivery_id, attempt.lease_token) for attempt in postponed))


def _plain_successes(attempts: Sequence[AttemptRecord]) -> list[AttemptRecord]:
    """Return the plain successes, sorted by delivery id.

    If an endpoint has any other kind of attempt, all its attempts are left out, because a circuit breaker depends on
    their order.
    """
    excluded = set()
    for attempt in attempts:
        if not _is_first_success(attempt) or _affects_endpoint(attempt):
            excluded.add(attempt.endpoint_id)
    if excluded:
        attempts = [attempt for attempt in attempts if attempt.endpoint_id not in excluded]
    return sorted(attempts, key=attrgetter("delivery_id"))


def _is_first_success(attempt: AttemptRecord) -> bool:
    # `move` is the delivery's status transition. A 2xx response can still have an error, such as a reset during its
    # body. That is not a plain success, because the delivery's row has no column for the error.
    is_clean = attempt.move is DeliveryTransition.ACK and attempt.error_class is None and attempt.reason is None
    return is_clean and attempt.attempt == 1 and attempt.generation == 0


def _affects_endpoint(attempt: AttemptRecord) -> bool:
    feedback = attempt.endpoint_feedback
    return feedback is not None and (not feedback.responded or feedback.disable or feedback.hold_seconds != 0)


async def _record_successes(
    connection: Connection, attempts: Sequence[AttemptRecord]
) -> tuple[list[AttemptRecord], dict[UUID, ReceiptOutcome]]:
    """Return the attempts that were recorded, and the outcomes of the receipts that closed."""
    phases = [attempt.phases for attempt in attempts]
    wait_ms, connect_ms, send_ms, first_byte_ms, total_ms = zip(*phases, strict=True)
    (row,) = await connection.fetch(
        *statements.bind(
            "record_successes",
            deliveries=[attempt.delivery_id for attempt in attempts],
            tokens=[attempt.lease_token for attempt in attempts],
            status_codes=[attempt.status_code for attempt in attempts],
            snippets=[attempt.snippet for attempt in attempts],
            display_urls=[attempt.display_url for attempt in attempts],
            response_headers=[attempt.response_headers for attempt in attempts],
            wait_ms=wait_ms,
            connect_ms=connect_ms,
            send_ms=send_ms,
            first_byte_ms=first_byte_ms,
            total_ms=total_ms,
            endpoints=list({attempt.endpoint_id for attempt in attempts}),
        )
    )
    ordinals, receipts, outcomes = [array or () for array in row]  # An aggregate of no rows is null.
    recorded = [attempts[ordinal - 1] for ordinal in ordinals]  # SQL counts from 1.
    closed = {receipt: _OUTCOMES[outcome] for receipt, outcome in zip(receipts, outcomes, strict=True)}
    return recorded, closed


async def _record_all_or_none(
    connection: Connection, attempts: Sequence[AttemptRecord], policy: BreakerPolicy | None, *, may_postpone: bool
) -> RecordResult | None:
    """Record all of the attempts, or return None to postpone them because of an apply."""
    rows = [_attempt_row(ordinal, attempt) for ordinal, attempt in enumerate(attempts, 1)]
    (result,) = await connection.fetch(statements.text("record_attempts"), rows, _policy_row(policy), may_postpone)
    if result["is_postponed"]:
        return None
    breakers = tuple(_transition(row) for row in result["breakers"])
    opened = (breaker.endpoint_id for breaker in breakers if breaker.state is BreakerState.OPEN)
    return RecordResult(
        lost=_leases(attempts, result["lost"]),
        closed={receipt: _OUTCOMES[outcome] for receipt, outcome in result["closed"]},
        acked_concurrently=_leases(attempts, result["preacked"]),
        breakers=breakers,
        blocked=frozenset((*result["blocked"], *opened)),
    )


def _attempt_row(ordinal: int, attempt: AttemptRecord) -> tuple[object, ...]:
    """Return the fields of the SQL type `finished_attempt`."""
    feedback = attempt.endpoint_feedback
    return (
        ordinal,
        # The claim.
        attempt.delivery_id,
        attempt.lease_token,
        attempt.receipt_id,
        attempt.endpoint_id,
        attempt.claimed_at,
        attempt.attempt,
        attempt.generation,
        # The row in `delivery_attempts`.
        attempt.outcome_class,
        attempt.reason,
        attempt.status_code,
        attempt.error_class,
        attempt.snippet,
        attempt.response_headers,
        attempt.display_url,
        *attempt.phases,
        # The effect on the delivery.
        attempt.move,
        attempt.delay_seconds,
        attempt.is_free and attempt.move is DeliveryTransition.RETRY,  # It does not count toward the retry policy.
        attempt.dead_reason,
        # The effect on the endpoint.
        breaker_signal(attempt),
        health_signal(attempt),
        failure_cause(attempt),
        feedback.hold_seconds if feedback is not None and feedback.hold_seconds else None,
        feedback is not None and feedback.is_global_hold,
        disable_reason(attempt),
    )


def _policy_row(policy: BreakerPolicy | None) -> dict[str, object]:
    """Return the fields of the SQL type `breaker_policy`."""
    if policy is None:
        return {"is_enabled": False}
    return {
        "is_enabled": True,
        "threshold": policy.threshold,
        "cooldown_seconds": policy.cooldown_seconds,
        "max_cooldown_seconds": policy.max_cooldown_seconds,
    }


def _leases(attempts: Sequence[AttemptRecord], ordinals: Sequence[int]) -> frozenset[tuple[UUID, UUID]]:
    """Return the (delivery id, lease token) pairs of the attempts at these positions, which SQL counts from 1."""
    return frozenset((attempts[ordinal - 1].delivery_id, attempts[ordinal - 1].lease_token) for ordinal in ordinals)


def _transition(row: asyncpg.Record) -> BreakerTransition:
    return BreakerTransition(row["endpoint_id"], BreakerState(row["state"]), row["trips"], row["cooldown_seconds"])
