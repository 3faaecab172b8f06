"""Switching between the broker and polling, using a fake clock."""

import pytest

from relay.dispatcher.broker.mode import MAX_COOLDOWN_SECONDS, MIN_COOLDOWN_SECONDS, STABLE_SECONDS, BrokerMode
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.telemetry.events import BrokerModeChanged, Loop
from tests.support.runtime import EventRecorder


class Clock:
    now = 100.0

    def __call__(self) -> float:
        return self.now


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def recorder() -> EventRecorder:
    return EventRecorder()


@pytest.fixture
def mode(clock: Clock, recorder: EventRecorder) -> BrokerMode:
    created = BrokerMode(wakeup=Wakeup(clock), clock=clock, emit=recorder)
    created.mark_available(Loop.CLAIMER)
    return created


def cooldowns(mode: BrokerMode, clock: Clock, *, losses: int, serving: float) -> list[float]:
    """Return the cooldown after each of `losses` outages that are separated by `serving` seconds of service."""
    found = []
    for _ in range(losses):
        clock.now += serving
        mode.mark_unavailable(Loop.CLAIMER, "gone")
        found.append(mode.cooldown_seconds)
        clock.now += mode.cooldown_seconds
        mode.mark_available(Loop.CLAIMER)
    return found


def test_cooldown_doubles_up_to_maximum(mode: BrokerMode, clock: Clock) -> None:
    assert cooldowns(mode, clock, losses=8, serving=0.1) == [1, 2, 4, 8, 16, 32, 60, 60]


def test_stable_broker_gets_minimum_cooldown(mode: BrokerMode, clock: Clock) -> None:
    cooldowns(mode, clock, losses=8, serving=0.1)
    assert cooldowns(mode, clock, losses=3, serving=STABLE_SECONDS) == [MIN_COOLDOWN_SECONDS] * 3


@pytest.mark.parametrize("loop", [Loop.CLAIMER, Loop.PUBLISHER])
def test_broker_stays_inactive_during_cooldown(mode: BrokerMode, clock: Clock, loop: Loop) -> None:
    mode.mark_unavailable(loop, "command rejected")
    for reported in (Loop.CLAIMER, Loop.PUBLISHER):
        mode.mark_available(reported)
    assert (mode.is_active, mode.unavailable_reason) == (False, "command rejected")
    clock.now += MIN_COOLDOWN_SECONDS
    mode.mark_available(loop)
    assert (mode.is_active, mode.unavailable_reason) == (True, "")


def test_each_change_is_reported_once(mode: BrokerMode, clock: Clock, recorder: EventRecorder) -> None:
    for reason in ("a", "b"):
        mode.mark_unavailable(Loop.CLAIMER, reason)
        mode.mark_unavailable(Loop.PUBLISHER, reason)
    clock.now += MAX_COOLDOWN_SECONDS
    for _ in range(2):
        mode.mark_available(Loop.CLAIMER)
        mode.mark_available(Loop.PUBLISHER)
    reported = [(each.active, each.reason) for each in recorder.of_type(BrokerModeChanged)]
    assert reported == [(True, ""), (False, "a"), (True, "")]
