"""`relay admin verify`: check the journal's integrity. Exits with 0 only if every check ran and passed."""

import asyncio
from contextlib import closing
from pathlib import Path
from typing import Any

import click

from relay.app.installation import find_installation
from relay.cli.input.options import Command, example, json_option
from relay.cli.input.settings import DATABASE, read_settings, startup_errors
from relay.cli.output.progress import LazyProgressBar
from relay.cli.output.restores import describe_restore, restore_document
from relay.cli.output.streams import Streams
from relay.cli.output.tables import escaped_text, key_values, show, table
from relay.command_errors import DONE, FAILED
from relay.domain.events.verification import VIOLATION_DESCRIPTIONS, VerificationReport, ViolationKind, ViolationSummary
from relay.domain.plurals import count_of
from relay.operations.verify import verify

_MAX_EXAMPLES = 5
"""Maximum number of examples shown for each kind of integrity violation. The JSON output includes more."""

_PROGRESS_THRESHOLD = 100_000
"""A progress bar is shown only if verification has more than this many steps. Smaller runs take a second or two."""


@click.command("verify", Command, epilog=example("relay admin verify --data ~/.local/share/relay"))
@click.option(
    "--data",
    type=click.Path(path_type=Path, file_okay=False),
    metavar="DIR",
    help="Data directory of a running embedded database [RELAY_DATA_DIR].",
)
@json_option
@click.pass_obj
def command(streams: Streams, data: Path | None) -> int:
    """Verify that every event is stored intact and accounted for.

    Checks that journal positions have no gaps, payloads match their hashes, every event has a receipt, and every
    receipt has all of its deliveries in a consistent state. You can run it while Relay is running.

    Uses DATABASE_URL, or the embedded database running in RELAY_DATA_DIR. Exits with 1 if it finds a problem.
    """
    settings = read_settings(DATABASE, command_line={} if data is None else {"RELAY_DATA_DIR": str(data)})
    bar = LazyProgressBar(streams, "verified", threshold=_PROGRESS_THRESHOLD)
    with closing(bar), startup_errors():
        report = asyncio.run(verify(find_installation(settings), bar.update, streams.note))
    if streams.json:
        streams.document(document(report))
    else:
        _show(report, streams)
    if not report.ok:
        kinds = ", ".join(f"{fault.kind} {fault.count}" for fault in report.faults)
        streams.error(f"Verification failed: {kinds or 'the totals do not match'}.")
    return DONE if report.ok else FAILED


def document(report: VerificationReport) -> dict[str, Any]:
    counts = report.tally
    return {
        "ok": report.ok,
        "events": counts.events,
        "partitions": [
            {
                "partition": span.partition,
                "first": span.first,
                "last": span.last,
                "gaps": span.gaps,
                "missing": span.missing,
                "pruned": span.pruned,
            }
            for span in report.partitions
        ],
        "gapless": report.gapless,
        "hash_mismatches": report.count(ViolationKind.HASH_MISMATCH),
        "unaccounted": report.unaccounted,
        "matched": counts.matched,
        "delivered": counts.delivered,
        "canceled": counts.canceled,
        "waiting": counts.waiting,
        "dead": counts.dead,
        "discarded": counts.discarded,
        "no_route": counts.no_route,
        "void": counts.void,
        "restores": [restore_document(restore) for restore in report.restores],
        "faults": [{"fault": fault.kind, "count": fault.count, "first": fault.first} for fault in report.faults],
    }


def _show(report: VerificationReport, streams: Streams) -> None:
    counts = report.tally
    dead = f"{counts.dead:,} dead" + (f" ({counts.discarded:,} discarded)" if counts.discarded else "")
    finished = f"{counts.delivered - counts.canceled:,} delivered"
    if counts.canceled:
        finished += f" + {counts.canceled:,} canceled"
    events = f"{counts.events:,}"
    if counts.void:
        events += f", and {counts.void:,} void (not replicated, so never accepted)"
    rows = [
        ("events", events),
        ("positions", _positions(report)),
        ("payloads", count_of(report.count(ViolationKind.HASH_MISMATCH), "hash mismatch", "hash mismatches")),
        ("deliveries", f"{counts.matched:,} = {finished} + {counts.waiting:,} waiting + {dead}"),
        ("unaccounted", f"{report.unaccounted:,}"),
        *(("restores", describe_restore(restore)) for restore in report.restores),
    ]
    show(streams, key_values(rows))
    if report.faults:
        streams.line("")
        violation_rows = [
            (fault.kind, f"{fault.count:,}", VIOLATION_DESCRIPTIONS[fault.kind], _examples(fault))
            for fault in report.faults
        ]
        show(
            streams,
            table(("problem", "count", "description", "where"), violation_rows, wrappable=("description", "where")),
        )
    if report.ok:
        streams.line("")
        exception = ", apart from any that a restore lost" if report.restores else ""
        show(streams, escaped_text(f"All events are intact and accounted for{exception}.", "bold green"))


def _positions(report: VerificationReport) -> str:
    text = "gapless" if report.gapless else "with gaps"
    spans = [f"p{span.partition:02d}:{span.first}-{span.last}" for span in report.partitions if span.first]
    if spans:
        text += f" ({', '.join(spans)})"
    if pruned := sum(span.pruned for span in report.partitions):
        text += f"; {pruned:,} deleted by retention or with a customer"
    return text


def _examples(fault: ViolationSummary) -> str:
    return " ".join(fault.first[:_MAX_EXAMPLES]) + (" …" if fault.count > _MAX_EXAMPLES else "")
