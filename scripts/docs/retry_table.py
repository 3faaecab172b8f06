"""Generate the table of retry schedules from the retry policies.

It shows the delays from `backoff.next_retry_delay` when every attempt fails immediately, the endpoint is never
blocked, and there is no jitter.
"""

from collections.abc import Iterable
from itertools import groupby

from relay.domain.delivery.backoff import CHAT_RETRY_OVERRIDES, DEFAULT, PRESETS, RetryPolicy, next_retry_delay

_NO_JITTER = 0.5
"""The random value that leaves a delay unchanged."""

_UNITS = (("d", 86_400), ("h", 3600), ("min", 60), ("s", 1))


def reference() -> str:
    """Render the default policies, followed by the presets."""
    chats = ("default for chat endpoints", DEFAULT.with_overrides(CHAT_RETRY_OVERRIDES))
    policies = [("default", DEFAULT), chats, *((f"`{name}`", policy) for name, policy in PRESETS.items())]
    rows = [_row(name, policy) for name, policy in policies]
    headers = ("policy", "attempts", "delays between attempts", "last attempt after", "window")
    return "\n".join([_line(headers), _line("---" for _ in headers).replace(" ", ""), *rows, ""])


def retry_delays(policy: RetryPolicy) -> list[float]:
    """Return the seconds between attempts when every attempt fails immediately."""
    planned: list[float] = []
    while (wait := next_retry_delay(policy, failed_attempt=len(planned) + 1, draw=_NO_JITTER)) is not None:
        planned.append(wait)
    return planned


def duration(seconds: float) -> str:
    """Format a duration in its two largest units, such as `1 h 5 min`."""
    parts: list[str] = []
    remaining = round(seconds)
    for unit, size in _UNITS:
        if remaining >= size and len(parts) < 2:
            parts.append(f"{remaining // size} {unit}")
            remaining %= size
    return " ".join(parts) or "0 s"


def _format_repeated(wait: float, times: int) -> str:
    """Format a delay that occurs `times` times in a row."""
    return f"{times} times {duration(wait)}" if times > 1 else duration(wait)


def _row(name: str, policy: RetryPolicy) -> str:
    planned = retry_delays(policy)
    steps = ", ".join(_format_repeated(wait, len(list(same))) for wait, same in groupby(planned))
    return _line((name, f"{len(planned) + 1}", steps, duration(sum(planned)), duration(policy.window_seconds)))


def _line(cells: Iterable[str]) -> str:
    return f"| {' | '.join(cells)} |"
