"""Start the sink, which stands in for all endpoints, and ask it what has arrived. `sink_server` is its process."""

import contextlib
import signal
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal
from urllib.parse import urlencode

import msgspec

from relay.extras.loadtest.processes import ChildProcess, child_process

SINK_MODULE = "relay.extras.loadtest.sink_server"


class Behavior(msgspec.Struct, frozen=True, omit_defaults=True):
    """How one of the sink's URLs responds. By default, every request gets a 200 at once. Times are in seconds."""

    fail: float = 0.0
    """The share of requests that get a 500."""
    throttle: float = 0.0
    """The share of requests that get a 429 with `retry_after`."""
    retry_after: float = 0.0
    slow: float = 1.0
    """The share of requests whose response waits for `delay` plus up to `jitter`."""
    delay: float = 0.0
    jitter: float = 0.0
    arrival: Literal["request", "success", "never"] = "request"
    """When a delivery counts as arrived: at its first request, at its first 200, or never."""


@dataclass(slots=True)
class SinkCounts:
    """The sink's counters."""

    requests: int = 0
    connections: int = 0
    arrived: int = 0
    """Distinct deliveries."""
    failed: int = 0
    """Requests that got a 500."""
    throttled: int = 0
    """Requests that got a 429."""
    slow: int = 0
    """Requests that got a delayed response."""
    cut: int = 0
    """Requests whose client disconnected before the response."""

    @property
    def successes(self) -> int:
        """Return the number of requests that got a 200 or still wait for their response."""
        return self.requests - self.failed - self.throttled - self.cut


@dataclass(slots=True)
class Sink(ChildProcess):
    """A running sink. `origins` has the scheme, host and port of each of its listeners."""

    origins: list[str]

    def url(self, behavior: Behavior, index: int = 0) -> str:
        query = urlencode(msgspec.to_builtins(behavior))
        url = f"{self.origins[index]}/hooks"
        return f"{url}?{query}" if query else url

    def counts(self) -> SinkCounts:
        self.process.send_signal(signal.SIGUSR1)
        return SinkCounts(**self.read_json())

    def arrivals(self) -> dict[str, float]:
        """Return the monotonic time of each delivery's arrival, by delivery ID."""
        self.process.send_signal(signal.SIGUSR2)
        return self.read_json()


@contextlib.contextmanager
def start_sink(*, ports: int = 1, pem_file: str | None = None, seed: int = 0) -> Iterator[Sink]:
    """Run a sink for the duration of the block. With a certificate and its key in `pem_file`, it serves HTTPS."""
    scheme, tls = ("https", ["--pem-file", pem_file]) if pem_file else ("http", [])
    with child_process(SINK_MODULE, f"--ports={ports}", f"--seed={seed}", *tls) as child:
        yield Sink(child.process, [f"{scheme}://127.0.0.1:{port}" for port in child.read_json()["ports"]])
