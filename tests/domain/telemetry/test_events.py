"""Telemetry event types and their broadcast."""

import dataclasses
from importlib import import_module
from pkgutil import iter_modules
from uuid import UUID

import pytest

from relay.domain.delivery.circuit_breaker import BreakerState
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import HandBackReason, MoveToDeadLetters, OutcomeClass, OutcomeReason
from relay.domain.delivery.request import ErrorClass
from relay.domain.telemetry import events, maintenance
from relay.domain.telemetry.broadcast import Broadcast
from relay.domain.telemetry.declaration import DEBUG, INFO, WARNING
from relay.domain.telemetry.events import (
    EVENT_TYPES,
    EndpointBlocked,
    EndpointThrottled,
    LeasesReaped,
    Loop,
    LoopStarted,
    TelemetryEvent,
    attempts_recorded,
)
from tests.support.attempt_facts import attempt, ref

ACKED = attempt("ledger")
DEAD = ACKED._replace(
    outcome_class=OutcomeClass.RETRYABLE,
    verdict=MoveToDeadLetters(DeadReason.EXHAUSTED, OutcomeReason.BROKEN_OFF),
    status_code=None,
    error_class=ErrorClass.RESET,
    delivery_seconds=None,
)


def test_every_event_class_is_declared() -> None:
    modules = [import_module(each.name) for each in iter_modules(events.__path__, f"{events.__name__}.")]
    records = {
        value
        for module in (*modules, maintenance)
        for value in vars(module).values()
        if isinstance(value, type) and issubclass(value, TelemetryEvent) and value.__module__ == module.__name__
    }

    assert set(EVENT_TYPES) == records


def test_events_are_immutable() -> None:
    reaped = LeasesReaped(3)

    with pytest.raises(dataclasses.FrozenInstanceError):
        reaped.count = 4  # type: ignore[misc] # This assignment must fail.
    with pytest.raises(AttributeError):
        ACKED.attempt = 2  # type: ignore[misc] # This assignment must fail.


def test_log_event_name_is_derived_from_class() -> None:
    assert LeasesReaped.log_name == "leases_reaped"
    assert LoopStarted.log_name == "loop_started"


def test_renamed_events_keep_their_released_log_names() -> None:
    assert (EndpointBlocked.log_name, EndpointThrottled.log_name) == ("lane_found_closed", "lane_held")


def test_attempt_batch_keeps_its_attempts_in_order() -> None:
    recorded = attempts_recorded(iter([ACKED, DEAD, ACKED]), 0.004)

    assert recorded.attempts == (ACKED, DEAD, ACKED)
    assert recorded.seconds == 0.004


def test_broadcast_skips_a_listener_that_ignores_the_event() -> None:
    class Selective(list):
        __call__ = list.append

        def handles(self, kind):
            return kind is LoopStarted

    received = Selective()
    broadcast = Broadcast((received,))

    broadcast(attempts_recorded([ACKED], 0.0))
    broadcast(LoopStarted(Loop.REAPER))

    assert received == [LoopStarted(Loop.REAPER)]


def test_broadcast_calls_listeners_in_order() -> None:
    received: list[tuple[str, TelemetryEvent]] = []
    broadcast = Broadcast(
        (lambda event: received.append(("metrics", event)), lambda event: received.append(("log", event)))
    )

    broadcast(LoopStarted(Loop.REAPER))

    assert received == [("metrics", LoopStarted(Loop.REAPER)), ("log", LoopStarted(Loop.REAPER))]


@pytest.mark.parametrize(
    ("event", "level"),
    [
        (events.BrokerModeChanged(active=True, reason=""), INFO),
        (events.BrokerModeChanged(active=False, reason=""), WARNING),
        (events.DeliveriesHandedBack(ref("billing"), 1, HandBackReason.LOCAL), DEBUG),
        (events.DeliveriesHandedBack(ref("billing"), 1, HandBackReason.DRAINING), INFO),
        (events.DeadLettered(ref("crm"), DeadReason.EXHAUSTED), DEBUG),
        (events.DeadLettered(ref("crm"), DeadReason.EXHAUSTED, delivery_ids=(UUID(int=1),)), WARNING),
        (events.DeadLettered(None, DeadReason.NO_ROUTE), WARNING),
        (events.BreakerMoved(ref("crm"), BreakerState.OPEN, 1, 30.0), WARNING),
        (events.BreakerMoved(ref("crm"), BreakerState.CLOSED, 0, 0.0), INFO),
    ],
)
def test_log_level_depends_on_the_event(event, level):
    assert type(event).log_level(event) == level


def test_consumer_is_the_endpoints_name_or_empty_without_a_route():
    assert EndpointThrottled(ref("hook"), 1.0).consumer == "hook"
    assert events.DeadLettered(ref("hook"), DeadReason.EXHAUSTED).consumer == "hook"
    assert events.DeadLettered(None, DeadReason.NO_ROUTE).consumer == ""
