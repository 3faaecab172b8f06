"""Follow a job that runs on the server: a replay, a recovery or an erasure."""

from __future__ import annotations

import time
from math import inf
from typing import Any

from relay.api_client import ApiClient
from relay.cli.output.progress import ProgressBar
from relay.cli.output.streams import Streams

POLL_SECONDS = 0.25

Job = dict[str, Any]


def watch_job(
    relay: ApiClient,
    streams: Streams,
    path: str,
    job: Job,
    label: str,
    *,
    stalled_seconds: float = inf,
    notes_errors: bool = False,
) -> Job:
    """Show a progress bar until the job at `path` ends. Return its last state.

    A job that does not change for `stalled_seconds` is returned while it is still running. With `notes_errors`,
    each new error of a step is printed on stderr.
    """
    done, total = _steps(job)
    changed_at, reported = time.monotonic(), None
    with ProgressBar(streams, label, total, threshold=done) as bar:
        while job["status"] == "running" and time.monotonic() - changed_at <= stalled_seconds:
            bar.update(_steps(job)[0])
            time.sleep(POLL_SECONDS)
            before, job = job, relay.call("GET", path)
            if job != before:
                changed_at = time.monotonic()
            if notes_errors and job["last_error"] not in (None, reported):
                reported = job["last_error"]
                streams.note(f"A step failed and will be retried. {reported}")
    return job


def _steps(job: Job) -> tuple[int, int]:
    """Return the completed and total steps. A job that reports a fraction has 100 steps."""
    return (int(job["progress"] * 100), 100) if "progress" in job else (job["count"], job["total"])
