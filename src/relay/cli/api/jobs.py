"""Follow a job that runs on the server: a replay, a recovery or an erasure."""

import time
from math import inf
from typing import TYPE_CHECKING, cast

from relay.api_client import ApiClient
from relay.cli.output.progress import ProgressBar
from relay.cli.output.streams import Streams

if TYPE_CHECKING:
    from relay.api_responses import ErasureShown, RecoveryShown, ReplayShown

POLL_SECONDS = 0.25


def watch_job[Job: "ReplayShown | RecoveryShown | ErasureShown"](
    relay: ApiClient, streams: Streams, path: str, job: Job, label: str, *, stalled_seconds: float = inf
) -> Job:
    """Show a progress bar until the job at `path` ends, or waits for a deadline. Return its last state.

    If the job does not change for `stalled_seconds`, stop watching and return it, although it is still running.
    Print each new error of a step on stderr.
    """
    done, total = _steps(job)
    changed_at = time.monotonic()
    reported_error = ""
    # With this threshold, a job that has no steps left shows no bar.
    with ProgressBar(streams, label, total, threshold=done) as bar:
        while job["status"] == "running" and time.monotonic() - changed_at <= stalled_seconds:
            if job.get("deadline"):
                break
            done, _ = _steps(job)
            bar.update(done)
            time.sleep(POLL_SECONDS)
            latest: Job = relay.call("GET", path)
            if latest != job:
                changed_at = time.monotonic()
            job = latest
            error = job["last_error"]
            if error and error != reported_error:
                reported_error = error
                streams.note(f"A step failed and will be retried. {error}")
    return job


def _steps(job: ReplayShown | RecoveryShown | ErasureShown) -> tuple[int, int]:
    """Return the completed and total steps. A job that reports a fraction has 100 steps."""
    if "progress" not in job:
        return job["count"], job["total"]
    fraction = cast("ReplayShown | RecoveryShown", job)["progress"]
    return int(fraction * 100), 100
