"""Connection slots are bounded and handed out in FIFO order, in constant time."""

import gc
import sys
from typing import Any

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from relay.net.connection_limiter import ConnectionLimiter, Origin

TOTAL, PER_ORIGIN = 4, 2
ORIGINS = range(3)


class LimiterMachine(RuleBasedStateMachine):
    """A state machine that compares the limiter with a list: the first waiter whose origin has capacity goes next."""

    def __init__(self) -> None:
        super().__init__()
        self.limiter: ConnectionLimiter[tuple[int, int]] = ConnectionLimiter(total=TOTAL, per_origin=PER_ORIGIN)
        self.origins: list[Origin[tuple[int, int]]] = [Origin() for _ in ORIGINS]
        self.waiters: list[tuple[int, int]] = []
        self.active: list[int] = []
        self.count = 0

    def has_capacity(self, number: int) -> bool:
        return len(self.active) < TOTAL and self.active.count(number) < PER_ORIGIN

    @rule(number=st.sampled_from(ORIGINS))
    def arrive(self, number: int) -> None:
        assert self.limiter.has_capacity(self.origins[number]) is self.has_capacity(number)
        if self.has_capacity(number):
            self.limiter.acquire(self.origins[number])
            self.active.append(number)
        else:
            self.count += 1
            self.waiters.append((number, self.count))
            self.limiter.enqueue(self.origins[number], self.waiters[-1])

    @precondition(lambda self: self.active)
    @rule(data=st.data(), acquires=st.booleans())
    def leave(self, data: Any, acquires: bool) -> None:
        number = data.draw(st.sampled_from(sorted(set(self.active))))
        self.active.remove(number)
        self.limiter.release(self.origins[number])
        while (item := self.limiter.next()) is not None:
            assert item == next(each for each in self.waiters if self.has_capacity(each[0]))
            self.waiters.remove(item)
            if acquires:  # Otherwise the request failed before it started.
                self.limiter.acquire(self.origins[item[0]])
                self.active.append(item[0])
        assert not any(self.has_capacity(number) for number, _ in self.waiters)

    @rule(kept=st.integers(1, 5))
    def expire(self, kept: int) -> None:
        expired = [each for each in self.waiters if each[1] % kept]
        assert sorted(self.limiter.remove_expired(lambda each: bool(each[1] % kept))) == sorted(expired)
        self.waiters = [each for each in self.waiters if each not in expired]

    @invariant()
    def counts_match_model(self) -> None:
        assert self.limiter.active == len(self.active)
        assert self.limiter.has_waiters is bool(self.waiters)


TestLimiter = LimiterMachine.TestCase
TestLimiter.settings = settings(max_examples=25, stateful_step_count=40, deadline=None)


def count_handoff_calls(waiting: int) -> int:
    limiter: ConnectionLimiter[int] = ConnectionLimiter(total=2, per_origin=1)
    full, other = Origin[int](), Origin[int]()
    limiter.acquire(full)
    limiter.acquire(other)
    for number in range(waiting):
        limiter.enqueue(full, number)
        limiter.enqueue(other, number)
    calls = 0

    def count(_frame: object, event: str, _arg: object) -> None:
        nonlocal calls
        calls += event in ("call", "c_call")

    gc.disable()  # Collecting other tests' garbage would add to the count.
    sys.setprofile(count)
    try:
        limiter.release(other)
        item = limiter.next()
    finally:
        sys.setprofile(None)
        gc.enable()
    assert item == 0
    return calls


@pytest.mark.parametrize("waiting", [100, 5000])
def test_slot_handoff_cost_is_independent_of_queue_length(waiting: int) -> None:
    assert count_handoff_calls(waiting) == count_handoff_calls(2)
