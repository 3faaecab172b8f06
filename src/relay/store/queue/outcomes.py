"""Record the outcomes of delivery attempts."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from operator import attrgetter
from uuid import UUID

import asyncpg

from relay.domain.delivery.attempt import AttemptRecord, for_full_disk
from relay.domain.delivery.circuit_breaker import BreakerPolicy, BreakerState, cooldown
from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import DeferralReason
from relay.domain.events.receipt import ReceiptOutcome
from relay.store.db import statements
from relay.store.db.calls import Connection
from relay.store.db.database import Database

MIN_SPLIT = 50
"""The number of plain successes at which a mixed batch is worth two transactions."""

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
        acked_concurrently: The (delivery id, lease token) pairs that an explicit ack had already completed.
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
        attempts = [for_full_disk(each) for each in attempts]
    plain = _plain_successes(attempts)
    closed: dict[UUID, ReceiptOutcome] = {}
    if plain and len(plain) >= min(len(attempts), MIN_SPLIT):
        async with database.connection() as connection:
            recorded, closed = await _record_successes(connection, plain)
        if len(recorded) == len(attempts):
            return RecordResult(frozenset(), closed)
        done = {id(each) for each in recorded}
        attempts = [each for each in attempts if id(each) not in done]
    result = await _record_unlocked(database, attempts, policy, may_postpone=may_postpone)
    return replace(result, closed={**closed, **result.closed})


async def _record_unlocked(
    database: Database, attempts: Sequence[AttemptRecord], policy: BreakerPolicy | None, *, may_postpone: bool
) -> RecordResult:
    """Record the attempts whose endpoints no apply has locked, and postpone or wait for the others."""
    async with database.connection() as connection:
        if result := await _record_any(connection, attempts, policy, may_postpone=may_postpone):
            return result
        locked = set(await connection.fetchval(statements.text("locked_by_apply"), [a.endpoint_id for a in attempts]))
        unlocked = [a for a in attempts if a.endpoint_id not in locked]
        result = await _record_any(connection, unlocked, policy, may_postpone=True) if unlocked else None
    postponed = frozenset((a.delivery_id, a.lease_token) for a in attempts if not result or a.endpoint_id in locked)
    return replace(result or RecordResult(frozenset(), {}), postponed=postponed)


def _plain_successes(attempts: Sequence[AttemptRecord]) -> list[AttemptRecord]:
    """Return the first attempts that only acknowledge their delivery, sorted by delivery id.

    If an endpoint has any other attempt, all its attempts are left out, because a circuit breaker depends on
    their order.
    """
    excluded = {a.endpoint_id for a in attempts if not _is_first_success(a) or _affects_endpoint(a)}
    plain = [a for a in attempts if a.endpoint_id not in excluded] if excluded else attempts
    return sorted(plain, key=attrgetter("delivery_id"))


def _is_first_success(attempt: AttemptRecord) -> bool:
    # A 2xx response can still have an error, such as a reset during its body. The delivery's row has no column for it.
    is_clean = attempt.move is DeliveryTransition.ACK and attempt.error_class is None and attempt.reason is None
    return is_clean and attempt.attempt == 1 and attempt.generation == 0


def _affects_endpoint(attempt: AttemptRecord) -> bool:
    feedback = attempt.endpoint_feedback
    return feedback is not None and (not feedback.responded or feedback.disable or feedback.hold_seconds != 0)


async def _record_successes(
    connection: Connection, attempts: Sequence[AttemptRecord]
) -> tuple[list[AttemptRecord], dict[UUID, ReceiptOutcome]]:
    """Return the attempts that were recorded, and the outcomes of the receipts that closed."""
    wait_ms, connect_ms, send_ms, first_byte_ms, total_ms = zip(*[a.phases for a in attempts], strict=True)
    ((ordinals, receipts, outcomes),) = await connection.fetch(
        *statements.bind(
            "record_successes",
            deliveries=[a.delivery_id for a in attempts],
            tokens=[a.lease_token for a in attempts],
            status_codes=[a.status_code for a in attempts],
            snippets=[a.snippet for a in attempts],
            display_urls=[a.display_url for a in attempts],
            response_headers=[a.response_headers for a in attempts],
            wait_ms=wait_ms,
            connect_ms=connect_ms,
            send_ms=send_ms,
            first_byte_ms=first_byte_ms,
            total_ms=total_ms,
            endpoints=list({a.endpoint_id for a in attempts}),
        )
    )
    closed = {receipt: _OUTCOMES[outcome] for receipt, outcome in zip(receipts or (), outcomes or (), strict=True)}
    return [attempts[ordinal - 1] for ordinal in ordinals or ()], closed


async def _record_any(
    connection: Connection, attempts: Sequence[AttemptRecord], policy: BreakerPolicy | None, *, may_postpone: bool
) -> RecordResult | None:
    """Record all of the attempts, or return None to postpone them because of an apply."""
    rows = await connection.fetch(
        *statements.bind(
            "record_outcomes",
            deliveries=[a.delivery_id for a in attempts],
            tokens=[a.lease_token for a in attempts],
            receipts=[a.receipt_id for a in attempts],
            claimed_at=[a.claimed_at for a in attempts],
            attempts=[a.attempt for a in attempts],
            generations=[a.generation for a in attempts],
            outcome_classes=[a.outcome_class for a in attempts],
            transitions=[
                "free_retry" if a.is_free and a.move is DeliveryTransition.RETRY else a.move for a in attempts
            ],
            delay_seconds=[a.delay_seconds for a in attempts],
            dead_reasons=[a.dead_reason for a in attempts],
            reasons=[a.reason for a in attempts],
            status_codes=[a.status_code for a in attempts],
            error_classes=[a.error_class for a in attempts],
            snippets=[a.snippet for a in attempts],
            wait_ms=[a.phases.wait_ms for a in attempts],
            connect_ms=[a.phases.connect_ms for a in attempts],
            send_ms=[a.phases.send_ms for a in attempts],
            first_byte_ms=[a.phases.first_byte_ms for a in attempts],
            total_ms=[a.phases.total_ms for a in attempts],
            display_urls=[a.display_url for a in attempts],
            endpoints=[a.endpoint_id for a in attempts],
            responded=[None if a.endpoint_feedback is None else a.endpoint_feedback.responded for a in attempts],
            hold_seconds=[_hold(a) for a in attempts],
            hold_reasons=[_hold_reason(a) for a in attempts],
            threshold=None if policy is None else policy.threshold,
            cooldown_seconds=None if policy is None else policy.cooldown_seconds,
            max_cooldown_seconds=None if policy is None else policy.max_cooldown_seconds,
            response_headers=[a.response_headers for a in attempts],
            may_postpone=may_postpone,
        )
    )
    if not rows:
        return None
    endpoint_changes = [row for row in rows if row["delivery_id"] is None]
    moved = {(row["delivery_id"], row["lease_token"]) for row in rows if row["moved"]}
    preacked = frozenset((row["delivery_id"], row["lease_token"]) for row in rows if row["moved"] is None)
    outcomes = {
        row["delivery_id"]: ReceiptOutcome(row["outcome"])
        for row in rows
        if row["moved"] and row["outcome"] is not None
    }
    return RecordResult(
        lost=frozenset((a.delivery_id, a.lease_token) for a in attempts) - moved - preacked,
        closed={a.receipt_id: outcomes[a.delivery_id] for a in attempts if a.delivery_id in outcomes},
        acked_concurrently=preacked,
        breakers=tuple(_transition(row, policy) for row in endpoint_changes if row["breaker"]),
        blocked=frozenset(
            row["endpoint_id"] for row in endpoint_changes if row["breaker"] in (None, BreakerState.OPEN)
        ),
    )


def _transition(row: asyncpg.Record, policy: BreakerPolicy | None) -> BreakerTransition:
    state = BreakerState(row["breaker"])
    seconds = 0.0 if policy is None or state is not BreakerState.OPEN else cooldown(policy, row["trips"])
    return BreakerTransition(row["endpoint_id"], state, row["trips"], seconds)


def _hold(attempt: AttemptRecord) -> float | None:
    """Return the seconds to pause the endpoint after this attempt: None for no pause, or infinity to disable it."""
    feedback = attempt.endpoint_feedback
    if feedback is None or not (feedback.disable or feedback.hold_seconds):
        return None
    return math.inf if feedback.disable else feedback.hold_seconds


def _hold_reason(attempt: AttemptRecord) -> str | None:
    if attempt.endpoint_feedback is None:
        return None
    if attempt.endpoint_feedback.disable:
        response = "410 Gone" if attempt.status_code == 410 else attempt.reason
        return f"the endpoint returned {response or 'a permanent error'}"
    if attempt.endpoint_feedback.is_global_hold:
        # `apply_endpoint_feedback` holds the whole transport, and stores the reason as `retry_after`.
        return "global"
    return DeferralReason.RETRY_AFTER if attempt.endpoint_feedback.hold_seconds else None
