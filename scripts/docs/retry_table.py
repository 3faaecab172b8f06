"""Generate the table of retry schedules from the retry policies.

It shows the delays from `backoff.next_try` when every attempt fails immediately, the endpoint is never blocked, and
there is no jitter.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import groupby

from relay.domain.delivery.backoff import DEFAULT, FOR_A_DAY, PRESETS, RetryPolicy, next_try

_MIDDLE = 0.5
"""The random value that leaves a delay unchanged."""

_UNITS = (("d", 86_400), ("h", 3600), ("min", 60), ("s", 1))


def reference() -> str:
    """Render the default policies, followed by the presets."""
    chats = ("default for chat endpoints", DEFAULT.overridden(FOR_A_DAY))
    rules = [("default", DEFAULT), chats, *((f"`{name}`", policy) for name, policy in PRESETS.items())]
    rows = [_row(name, policy) for name, policy in rules]
    heads = ("policy", "attempts", "delays between attempts", "last attempt after", "window")
    return "\n".join([_line(heads), _line("---" for _ in heads).replace(" ", ""), *rows, ""])


def waits(policy: RetryPolicy) -> list[float]:
    """Return the seconds between attempts when every attempt fails immediately."""
    planned: list[float] = []
    while (wait := next_try(policy, failed_attempt=len(planned) + 1, age=sum(planned), draw=_MIDDLE)) is not None:
        planned.append(wait)
    return planned


def duration(seconds: float) -> str:
    """Format a duration in its two largest units, such as `1 h 5 min`."""
    parts: list[str] = []
    left = round(seconds)
    for unit, size in _UNITS:
        if left >= size and len(parts) < 2:
            parts.append(f"{left // size} {unit}")
            left %= size
    return " ".join(parts) or "0 s"


def _run(wait: float, times: int) -> str:
    """Format a delay that occurs `times` times in a row."""
    return f"{times} times {duration(wait)}" if times > 1 else duration(wait)


def _row(name: str, policy: RetryPolicy) -> str:
    planned = waits(policy)
    steps = ", ".join(_run(wait, len(list(same))) for wait, same in groupby(planned))
    return _line((name, f"{len(planned) + 1}", steps, duration(sum(planned)), duration(policy.window_seconds)))


def _line(cells: Iterable[str]) -> str:
    return f"| {' | '.join(cells)} |"
