"""Print a forwarder's totals on stdout and its failures on stderr, without flooding either."""

import re
import time
from math import inf
from typing import Protocol

TOTALS_SECONDS = 2.0
REPEAT_SECONDS = 30.0
# Text such as ` in 1.5 s`. Failures that differ only in this count as repeats.
_COUNTDOWN = re.compile(r" in [\d.,]+ s\b")


class Output(Protocol):
    """A destination for status lines and notes, such as a command's stdout and stderr."""

    def status(self, value: object, text: str) -> None: ...

    def note(self, text: str) -> None: ...


class Progress:
    """The counts of one run. `forwarded` includes redelivered messages that Relay already had."""

    def __init__(self, output: Output, source: str) -> None:
        self.forwarded = self.dead_lettered = 0
        self.note = output.note
        self._output = output
        self._source = source
        self._status = ""
        self._shown = (0, 0)  # The forwarded and dead-lettered totals that were last printed.
        self._shown_at = -inf
        self._reported_at: dict[str, float] = {}

    def show(self, status: str) -> None:
        self._status = status
        self._shown, self._shown_at = (self.forwarded, self.dead_lettered), time.monotonic()
        totals = {"forwarded": self.forwarded, "dead_lettered": self.dead_lettered}
        self._output.status(
            {"status": status, "source": self._source, **totals},
            f"{time.strftime('%H:%M:%S')}  {self._source}  {status}: "
            f"{self.forwarded:,} forwarded, {self.dead_lettered:,} dead-lettered",
        )

    def update(self) -> None:
        if self._shown != (self.forwarded, self.dead_lettered) and time.monotonic() >= self._shown_at + TOTALS_SECONDS:
            self.show("forwarding")

    def report_standby(self) -> None:
        if self._status != "standby":
            self.note("Another forwarder is reading the queue. This one takes over when it stops.")
            self.show("standby")

    def report_failure(self, cause: str) -> None:
        now = time.monotonic()
        kind = _COUNTDOWN.sub("", cause)
        self._reported_at = {earlier: at for earlier, at in self._reported_at.items() if now < at + REPEAT_SECONDS}
        if kind not in self._reported_at:
            self._reported_at[kind] = now
            self.note(f"{cause.rstrip('.')}. Retrying.")
            self.show("retrying")
