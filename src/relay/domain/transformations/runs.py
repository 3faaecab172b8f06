"""The record of a delivery's script runs. It identifies each attempt's script and output.

A dispatcher stores a run before it sends the output. Later attempts of the same generation share that run, unless their
result differs, as it may after the endpoint's URL or script changes.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from hashlib import sha256

from relay.domain.transformations.script import Canceled, ScriptOutcome, Transformed

SHARED_REVISION = 0
"""The revision in a run of an organization's `chat_transformation`. An endpoint's own revisions start at 1."""


class RunResult(StrEnum):
    """The result of a transformation. Nothing is sent unless it is `transformed`."""

    TRANSFORMED = "transformed"
    CANCELED = "canceled"
    FAILED = "failed"


@dataclass(frozen=True, slots=True)
class ScriptRun:
    """A script's result for an attempt. `sha256` is the hash of the output's body, until the event is erased.

    An entry with `is_end` is not a run. It says that the endpoint had no script from this attempt on.
    """

    generation: int
    attempt: int
    revision: int
    result: RunResult
    sha256: str | None = None
    is_end: bool = False

    def ending_at(self, attempt: int) -> ScriptRun:
        return replace(self, attempt=attempt, result=RunResult.TRANSFORMED, sha256=None, is_end=True)

    def repeats(self, earlier: ScriptRun | None) -> bool:
        """Return whether this run differs from an earlier one only in its attempt number."""
        return earlier is not None and replace(earlier, attempt=self.attempt) == self


def describe_run(outcome: ScriptOutcome, *, generation: int, attempt: int, revision: int) -> ScriptRun:
    if isinstance(outcome, Transformed):
        return ScriptRun(generation, attempt, revision, RunResult.TRANSFORMED, sha256(outcome.body).hexdigest())
    result = RunResult.CANCELED if outcome == Canceled() else RunResult.FAILED
    return ScriptRun(generation, attempt, revision, result)


def find_run(runs: Sequence[ScriptRun], *, generation: int, attempt: int) -> ScriptRun | None:
    """Return the run that applies to an attempt. `runs` is oldest first."""
    for run in reversed(runs):
        if run.generation == generation and run.attempt <= attempt:
            return None if run.is_end else run
    return None
