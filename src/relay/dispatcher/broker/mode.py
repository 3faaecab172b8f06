"""Track whether deliveries arrive through the broker or by polling.

The broker is used only when it works for two loops: the claimer, which consumes from it, and the publisher. Each change
of mode emits one telemetry event and wakes the claimer.

After a failure, the broker is not used for a cooldown period. The cooldown doubles, up to a maximum, if the broker
fails again soon after recovering. Without a cooldown, a broker that accepts some commands and rejects others would
switch the mode many times per second.
"""

from collections.abc import Callable

from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.telemetry.events import BrokerModeChanged, Listener, Loop

PACE_SECONDS = 0.010
"""Minimum time before the publisher scans again, or a consumer retries deliveries that it could not claim."""

MIN_COOLDOWN_SECONDS = 1.0
MAX_COOLDOWN_SECONDS = 60.0
STABLE_SECONDS = 30.0
"""How long the broker must work to reset the cooldown to its minimum."""


class BrokerMode:
    """Tracks whether this process gets deliveries from the broker or by polling. It starts by polling."""

    def __init__(
        self, *, wakeup: Wakeup, clock: Callable[[], float], emit: Listener, shortest_rest: float = MIN_COOLDOWN_SECONDS
    ) -> None:
        self._min_cooldown_seconds = shortest_rest
        self._wakeup = wakeup
        self._clock = clock
        self._emit = emit
        # The latest error of each loop for which the broker does not work. The claimer starts with an empty error, so
        # that the broker is not used until the claimer has tried it.
        self._errors: dict[Loop, str] = {Loop.CLAIMER: ""}
        # None until the first change of mode.
        self._active: bool | None = None
        self._reason = ""
        self._cooldown = 0.0
        self._changed_at = clock()

    @property
    def is_active(self) -> bool:
        return self._active is True

    @property
    def unavailable_reason(self) -> str:
        """Why the broker is not in use. During a cooldown, this is the error that started it."""
        if self.is_active:
            return ""
        first_error = next(iter(self._errors.values()), "")
        return first_error or self._reason

    @property
    def cooldown_seconds(self) -> float:
        """The time that is left of the cooldown."""
        return 0.0 if self.is_active else max(0.0, self._changed_at + self._cooldown - self._clock())

    def mark_unavailable(self, loop: Loop, reason: str) -> None:
        self._errors[loop] = self._reason = reason
        if self._active is False:
            return
        was_stable = self._active is None or self._clock() - self._changed_at >= STABLE_SECONDS
        if was_stable:
            self._cooldown = self._min_cooldown_seconds
        else:
            doubled = max(2 * self._cooldown, self._min_cooldown_seconds)
            self._cooldown = min(doubled, MAX_COOLDOWN_SECONDS)
        self._change_mode(active=False)

    def mark_available(self, loop: Loop) -> None:
        """Record that the broker works for `loop` (the claimer or the publisher), or that `loop` does not need it.

        During the cooldown after a broker failure, this does not change the mode, so call it again later.
        """
        self._errors.pop(loop, None)
        if not (self.is_active or self._errors or self.cooldown_seconds):
            self._reason = ""
            self._change_mode(active=True)

    def _change_mode(self, *, active: bool) -> None:
        self._active, self._changed_at = active, self._clock()
        self._emit(BrokerModeChanged(active, self._reason))
        self._wakeup.notify()
