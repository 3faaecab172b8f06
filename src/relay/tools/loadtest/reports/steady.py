"""Format the results of a steady load as text, as JSON and as a result file.

A result file has everything needed to repeat the run and to merge or plot its latencies.
"""

from __future__ import annotations

import json
from dataclasses import asdict
from typing import Any

from relay.tools.loadtest.measurement.machine import Machine
from relay.tools.loadtest.reports.latency import ALL_SHOWN, times_head, times_row
from relay.tools.loadtest.scenarios.steady import Load, Steady

FORM = "relay loadtest steady, 1"
HISTOGRAMS = "HdrHistogram, compressed, second version, in base64; microseconds from 1 to 3600000000, three digits"

SLOPE_SECONDS = 60
"""Shorter runs are too brief to report memory growth per minute."""


def text(steady: Steady) -> str:
    """Format the report as text."""
    answers = ", ".join(f"{number:,} x {answer}" for answer, number in sorted(steady.answers.items()))
    costs = (
        f"CPU time per event: gateway {steady.gateway_us:.0f} µs, dispatcher {steady.dispatcher_us:.0f} µs, "
        f"PostgreSQL {steady.postgres_us:.0f} µs; load generator: {steady.generator_us:.0f} µs"
    )
    lines = [
        f"{_told(steady.load)}: {answers}",
        *_receivers(steady),
        times_head("ms from scheduled time to", ALL_SHOWN),
        times_row("accepted (202)", steady.answered_ms, ALL_SHOWN),
        times_row("delivered", steady.arrived_ms, ALL_SHOWN),
        f"maximum send lag: {steady.late_ms:.1f} ms",
        costs,
        *_meanwhile(steady),
        f"lost {steady.lost}, duplicates {steady.duplicates}",
    ]
    return "\n".join(lines)


def _told(load: Load) -> str:
    sizes = " and ".join(f"{size:,}" for size in load.sizes)
    to = f"{load.owed_to} of {load.endpoints} endpoints round-robin" if load.types else f"{load.endpoints} endpoint(s)"
    arrivals = "" if load.arrivals == "constant" else f" ({load.arrivals})"
    return (
        f"{load.rate:,.0f} events/s{arrivals} of {sizes} bytes for {load.seconds:.0f} s to {to},"
        f" {load.auth or 'anonymous'}, {load.gateways} gateway and {load.dispatchers} dispatcher process(es)"
    )


def _receivers(steady: Steady) -> list[str]:
    told = steady.load.receivers.told()
    if not told:
        return []
    counted = ", ".join(f"{number:,} {what}" for what, number in steady.refusals.items())
    return [
        f"receivers: {told}",
        f"requests: {counted}; pending for dead endpoints: {steady.undeliverable:,}",
    ]


def _meanwhile(steady: Steady) -> list[str]:
    lines = []
    if steady.queue is not None:
        owed, unanswered = (
            ", ".join(f"{each:,}" for each in of) for of in (steady.queue.owed, steady.queue.unanswered)
        )
        flat = "flat" if steady.queue.is_flat else "growing: Relay is not keeping up"
        lines.append(f"backlog after each quarter of the load: {owed}; awaiting a response: {unanswered} ({flat})")
    for name, each in steady.memory.items():
        grown = f", {each.slope_per_minute:+.2f} per minute" if steady.load.seconds >= SLOPE_SECONDS else ""
        lines.append(
            f"{name} memory: {each.start:.1f} MiB before, {each.middle:.1f} halfway, {each.end:.1f} at the end{grown}"
        )
    return lines


def as_json(steady: Steady) -> str:
    """Format the report as JSON."""
    return json.dumps(document(steady))


def document(steady: Steady) -> dict[str, Any]:
    """Return the report as a dictionary."""
    read = asdict(steady)
    if steady.queue is not None:
        read["queue"]["is_flat"] = steady.queue.is_flat
    return {**read, "faults": steady.faults()}


def result(steady: Steady, machine: Machine) -> str:
    """Return the contents of a result file."""
    whole = {"form": FORM, "histograms": HISTOGRAMS, "machine": asdict(machine), **document(steady)}
    return json.dumps(whole, indent=2) + "\n"
