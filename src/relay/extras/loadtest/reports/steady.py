"""Format the results of a steady load as text, as JSON and as a result file.

A result file has everything needed to repeat the run and to merge or plot its latencies.
"""

import json
from dataclasses import asdict
from typing import Any

from relay.domain.plurals import count_of
from relay.extras.loadtest.measurement.machine import MachineInfo
from relay.extras.loadtest.reports.latency import ALL_PERCENTILES, latency_header, latency_row, status_counts
from relay.extras.loadtest.scenarios.steady import LoadSpec, SteadyResult

FORMAT = "relay loadtest steady, 1"
HISTOGRAMS = "HdrHistogram, compressed, second version, in base64; microseconds from 1 to 3600000000, three digits"

MIN_GROWTH_SECONDS = 60
"""Memory growth per minute is reported only for runs that last at least this long."""


def text(steady: SteadyResult) -> str:
    costs = (
        f"CPU time per event: gateway {steady.gateway_us:.0f} µs, dispatcher {steady.dispatcher_us:.0f} µs, "
        f"PostgreSQL {steady.postgres_us:.0f} µs; load generator: {steady.generator_us:.0f} µs"
    )
    lines = [
        f"{_describe_load(steady.load)}: {status_counts(steady.answers)}",
        *_receivers(steady),
        latency_header("latency from scheduled time, ms", ALL_PERCENTILES),
        latency_row("accepted (202)", steady.answered_ms, ALL_PERCENTILES),
        latency_row("delivered", steady.arrived_ms, ALL_PERCENTILES),
        f"the load generator fell at most {steady.late_ms:.1f} ms behind schedule",
        costs,
        *_backlog_and_memory(steady),
        f"lost {steady.lost}, duplicates {steady.duplicates}",
    ]
    return "\n".join(lines)


def _describe_load(load: LoadSpec) -> str:
    sizes = " and ".join(f"{size:,}" for size in load.sizes)
    targets = (
        f"{load.endpoints_per_event} of {load.endpoints} endpoints round-robin"
        if load.types  # The events have several types, which go to different endpoints.
        else count_of(load.endpoints, "endpoint")
    )
    arrivals = "" if load.arrivals == "constant" else f" ({load.arrivals})"
    return (
        f"{load.rate:,.0f} events/s{arrivals} of {sizes} bytes for {load.seconds:.0f} s to {targets},"
        f" authentication: {load.auth or 'anonymous'}, gateways: {load.gateways}, dispatchers: {load.dispatchers}"
    )


def _receivers(steady: SteadyResult) -> list[str]:
    """Return the lines about simulated endpoint failures, if the run had any."""
    description = steady.load.receivers.describe()
    if not description:
        return []
    counted = ", ".join(f"{number:,} {outcome}" for outcome, number in steady.refusals.items())
    return [
        f"receivers: {description}",
        f"requests: {counted}; deliveries pending for unreachable endpoints: {steady.undeliverable:,}",
    ]


def _backlog_and_memory(steady: SteadyResult) -> list[str]:
    lines = []
    if steady.queue is not None:
        backlog = ", ".join(f"{count:,}" for count in steady.queue.owed)
        unanswered = ", ".join(f"{count:,}" for count in steady.queue.unanswered)
        flat = "flat" if steady.queue.is_flat else "growing: Relay is not keeping up"
        lines.append(
            f"after each quarter of the run: backlog {backlog}; requests awaiting a response {unanswered} ({flat})"
        )
    for process, mib in steady.memory.items():
        growth = f", {mib.slope_per_minute:+.2f} MiB per minute" if steady.load.seconds >= MIN_GROWTH_SECONDS else ""
        lines.append(
            f"{process} memory: {mib.start:.1f} MiB before, {mib.middle:.1f} halfway, {mib.end:.1f} at the end{growth}"
        )
    return lines


def as_json(steady: SteadyResult) -> str:
    return json.dumps(document(steady))


def document(steady: SteadyResult) -> dict[str, Any]:
    fields = asdict(steady)
    if steady.queue is not None:
        fields["queue"]["is_flat"] = steady.queue.is_flat
    return {**fields, "faults": steady.errors()}


def result(steady: SteadyResult, machine: MachineInfo) -> str:
    """Return the contents of a result file."""
    contents = {"form": FORMAT, "histograms": HISTOGRAMS, "machine": asdict(machine), **document(steady)}
    return json.dumps(contents, indent=2) + "\n"
