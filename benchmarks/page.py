"""The workloads of the performance page, and the block of figures that one run writes into it."""

import re
import textwrap
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from benchmarks.report import markdown, summary
from benchmarks.runner import Results, Scenario, find_scenarios
from benchmarks.versions import WORKING_TREE, Version
from relay.extras.loadtest.measurement.machine import MachineInfo

BEGIN, END = "<!-- figures: begin -->", "<!-- figures: end -->"
BLOCK = re.compile(f"{BEGIN}.*?{END}", re.DOTALL)
WIDTH = 120

BOTH_LAYOUTS = (
    replace(WORKING_TREE, name="Separate processes"),
    replace(WORKING_TREE, name="One process", single_process=True),
)


@dataclass(frozen=True, slots=True)
class Workload:
    """A section of the page. Its table has a column for each of several `versions`, or else for each of `cases`."""

    name: str
    title: str
    description: str
    figures: Sequence[str]
    cases: Mapping[str, str] = field(default_factory=lambda: {"": "Result"})
    """The column heading of each case to measure."""
    versions: Sequence[Version] = (WORKING_TREE,)
    is_long: bool = False
    """Whether it takes so long that it gets only one round."""

    @property
    def scenario(self) -> Scenario:
        return find_scenarios()[self.name].with_cases(self.cases)

    def section(self, results: Results) -> str:
        columns = {
            version.name if len(self.versions) > 1 else heading: results[case][version.name]
            for case, heading in self.cases.items()
            for version in self.versions
        }
        rows = [[figure, *(summary(samples[figure]) for samples in columns.values())] for figure in self.figures]
        table = markdown([["Figure", *columns], *rows])
        return f"### {self.title} (`{self.name}`)\n\n{textwrap.fill(self.description, WIDTH)}\n\n{table}"


_LATENCIES = ("time to 202 p50, ms", "time to 202 p99, ms", "post to arrival p50, ms", "post to arrival p99, ms")
_DELIVERY_COSTS = ("deliveries per second", "CPU per delivery, µs", "WAL bytes per delivery", "disk bytes per delivery")
_MEMORY = ("memory, MiB", "PostgreSQL memory, busy, MiB")
_QUIET_MEMORY = ("memory, MiB", "PostgreSQL memory, quiet, MiB", "PostgreSQL memory, busy, MiB")
_THROUGHPUT = ("events delivered per second", "CPU per event, µs", *_MEMORY)

WORKLOADS = (
    Workload(
        "light",
        "Light load",
        "A producer posts 200 events per second for six seconds.",
        (*_LATENCIES, "CPU per event, µs", "statements per event"),
        versions=BOTH_LAYOUTS,
    ),
    Workload(
        "latency",
        "Higher rates",
        "A producer posts events at a fixed rate for six seconds.",
        (*_LATENCIES, "CPU per event, µs"),
        cases={"1000": "1,000 per second", "2000": "2,000 per second"},
    ),
    Workload(
        "full",
        "Full load",
        "A producer keeps 64 requests in progress for six seconds.",
        _THROUGHPUT,
        versions=BOTH_LAYOUTS,
    ),
    Workload(
        "disk",
        "Disk space",
        "A producer posts 30,000 events at full load, and Relay delivers and indexes them. PostgreSQL compresses large "
        "payloads.",
        ("disk bytes per event", "WAL bytes per event"),
        cases={"small": "500 bytes", "key": "With an idempotency key", "10-kb": "10 KB of JSON"},
    ),
    Workload(
        "idle",
        "No traffic",
        "Relay starts on a migrated database, delivers 200 events, and then idles for ten seconds. So soon after a "
        "start, the CPU time can include PostgreSQL's first vacuum.",
        ("start to ready, s", "CPU per second, µs", "statements per second", *_QUIET_MEMORY),
        versions=BOTH_LAYOUTS,
    ),
    Workload("drain", "A backlog", "Relay delivers a backlog of 24,000 events.", _DELIVERY_COSTS),
    Workload(
        "flat",
        "Fan-out and large payloads",
        "Relay delivers a backlog of 24 events to 1,000 endpoints each, or 4,000 events of 100 KiB to one endpoint.",
        _DELIVERY_COSTS[:2],
        cases={"fan-out": "1,000 endpoints", "payload": "100 KiB"},
    ),
    Workload(
        "tls",
        "Many customers",
        "One dispatcher worker sends 2 KB events to 1,000 HTTPS hosts, which have a P-384 intermediate certificate and "
        "take 100 ms. Two broadcasts each connect to every host. Then 15,000 events follow at full load, and a few "
        "hosts get most of them.",
        (
            *_THROUGHPUT,
            "TLS handshakes per event",
            "first broadcast, s",
            "second broadcast, s",
            "second broadcast, sessions resumed, %",
            "failed attempts in broadcasts",
        ),
        cases={"many-hosts": "HTTP/2", "http1": "HTTP/1.1"},
    ),
    Workload(
        "services",
        "The cost of explicit acks",
        "A producer keeps 32 events in progress, each with an idempotency key, an HMAC signature, a client certificate "
        "and a schema. Three endpoints acknowledge each event over TLS. A plain event has a bearer key, no TLS and one "
        "endpoint, whose 2xx is the ack. A round runs each load twice, in opposite orders.",
        (
            *(f"{load}: CPU per event, µs" for load in ("plain", "three acks", "acks and receipt")),
            *(f"{load}: CPU, times plain" for load in ("three acks", "acks and receipt")),
        ),
        cases={"cost": "Result"},
    ),
    Workload(
        "services",
        "Explicit acks with a quorum",
        "A producer posts 200 such events, one at a time, and two of three database servers must have each write. The "
        "acks come one after another, while a reader calls `/wait`. The servers share the machine's cores and disk.",
        (
            "gateway's checks p99, ms",
            "time to 202 p50, ms",
            "last ack's request p50, ms",
            "last ack's response to that of /wait p50, ms",
            "post to the response of /wait p50, ms",
        ),
        cases={"quorum": "Result"},
    ),
    Workload(
        "defaults",
        "Default settings",
        "Plain `relay up` serves 1,000 customers, whose endpoints keep their default limits. A producer posts about "
        "6,000 events in 150 seconds, half of them in bursts, and a few customers get most of them. Of the receivers, "
        "5% are down, 5% take 2 to 5 s, and the rest take 50 to 300 ms. Meanwhile, Relay indexes the events, sends a "
        "notice and writes a backup. It has one round.",
        ("CPU per event, µs", "CPU per event: PostgreSQL, µs", "statements per event", "buffers per event"),
        is_long=True,
    ),
    Workload(
        "quiet",
        "A small installation",
        "Plain `relay up` serves 1,000 customers and a recipient of notices. A producer posts one event per second for "
        "45 seconds. Five receivers are down. It has one round.",
        ("CPU per event, µs", "CPU per event: PostgreSQL, µs", "statements per event", "buffers per event"),
        is_long=True,
    ),
    Workload(
        "month",
        "A month of events",
        "The database has a million events from 30 days and 1,000 customers. One event in 200 is a dead letter. Relay "
        "delivers new events during the backup. It has one round.",
        ("database, GB", "backup: file, GB", "backup: time, s", "restore: time, s", "restore: peak memory, MiB"),
        cases={"million": "Result"},
        is_long=True,
    ),
)


def write_page(page: Path, sections: Sequence[str], machine: MachineInfo, *, rounds: int, scale: float) -> None:
    """Replace the page's block with these sections."""
    conditions = (
        f"Relay {machine.relay}, Python {machine.python} and PostgreSQL {machine.postgresql} on "
        f"{machine.cores} cores of {machine.processor} with {machine.memory_gib} GiB, {machine.system}.\n"
        f"Rounds: {rounds}. Scale: {scale:g}. Load average before the run: {machine.busy}"
        f"{'' if machine.is_idle else ', **too high for reliable times**'}."
    )
    block = "\n\n".join([BEGIN, conditions, *sections, END])
    page.write_text(BLOCK.sub(lambda _: block, page.read_text(encoding="utf-8")), encoding="utf-8")
