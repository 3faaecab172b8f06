"""Tests for the claim simulation's determinism and for the effects that it models."""

from __future__ import annotations

from dataclasses import replace

import pytest

from benchmarks.claim_simulation import CLAIM_MS, SimulatedDispatcher, Simulation, SimulationCase, SimulationResult

SMALL = SimulationCase(dispatchers=4, cores=4, rate=2_000.0, endpoints=200, seconds=0.5)


def simulate(case: SimulationCase) -> SimulationResult:
    return Simulation(case).run()


def test_simulation_is_deterministic_for_a_seed() -> None:
    first, again, other = simulate(SMALL), simulate(SMALL), simulate(replace(SMALL, seed=2))

    assert first == again
    assert first.waited_ms != other.waited_ms


def test_deliveries_are_claimed_promptly_below_capacity() -> None:
    result = simulate(SMALL)

    assert result.delivered > 0.9 * SMALL.rate * SMALL.seconds
    assert max(result.waited_ms) < 40.0


def test_no_endpoint_queue_is_held_by_two_claims(monkeypatch: pytest.MonkeyPatch) -> None:
    held: set[int] = set()
    pick = Simulation._pick  # The invariant is visible only in the simulation's private state.

    def checked_pick(self: Simulation, by: SimulatedDispatcher) -> tuple[dict[int, list[float]], bool]:
        held.update(self._locked)
        before = set(self._locked)
        picked, contended = pick(self, by)
        assert before.isdisjoint(picked)
        return picked, contended

    monkeypatch.setattr(Simulation, "_pick", checked_pick)
    simulate(replace(SMALL, rate=8_000.0))
    assert held


def test_overloaded_server_saturates() -> None:
    overloaded = replace(SMALL, cores=1, rate=40_000.0, seconds=0.1)

    result = simulate(overloaded)

    assert result.busy_ms > 0.9 * 1000.0 * overloaded.seconds
    assert result.delivered < 0.5 * overloaded.rate * overloaded.seconds


def test_broadcast_wakeups_cause_more_empty_claims() -> None:
    fleet = replace(SMALL, dispatchers=50, cores=32, rate=200.0)

    broadcast, targeted = simulate(fleet), simulate(replace(fleet, wake_all=False))

    assert broadcast.empty > 10 * targeted.empty
    assert broadcast.busy_ms > CLAIM_MS * broadcast.empty
