"""`relay verify`: check the journal's integrity. Exits with 0 only if every check ran and passed."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Any

import click

from relay.admin.verify import verify
from relay.app.installation import Installation, find
from relay.cli.errors import DONE, FAILED, WRONG_USAGE, CommandFailed
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.output.progress import LateBar
from relay.cli.output.streams import Streams
from relay.cli.output.tables import facts, show, table, words
from relay.domain.events.verification import MEANINGS, FaultKind, FaultsFound, Verification
from relay.process.errors import CannotRun
from relay.settings import SettingsError

_SHOWN = 5
"""Maximum number of locations shown for each kind of violation. The JSON output has more."""

_QUICK = 100_000
"""Up to this many steps take only a second or two and need no progress bar."""


@click.command("verify", epilog=example("relay verify --data ~/.local/share/relay"))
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
    settings = read_settings(command_line={} if data is None else {"RELAY_DATA_DIR": str(data)})
    try:
        found = _verified(find(settings), streams)
    except SettingsError as fault:
        raise CommandFailed(str(fault), WRONG_USAGE) from fault
    except CannotRun as fault:
        raise CommandFailed(str(fault)) from fault
    if streams.json:
        streams.document(document(found))
    else:
        _show(found, streams)
    if not found.ok:
        kinds = ", ".join(f"{each.kind} {each.count}" for each in found.faults)
        streams.fault(f"Verification failed: {kinds or 'the totals do not match'}.")
    return DONE if found.ok else FAILED


def _verified(installation: Installation, streams: Streams) -> Verification:
    bar = LateBar(streams, "verified", short=_QUICK)
    try:
        return asyncio.run(verify(installation, bar.tell, streams.note))
    finally:
        bar.close()


def document(found: Verification) -> dict[str, Any]:
    """Convert the report to its JSON form."""
    tally = found.tally
    return {
        "ok": found.ok,
        "events": tally.events,
        "partitions": [
            {
                "partition": each.partition,
                "first": each.first,
                "last": each.last,
                "gaps": each.gaps,
                "missing": each.missing,
                "pruned": each.pruned,
            }
            for each in found.partitions
        ],
        "gapless": found.gapless,
        "hash_mismatches": found.count(FaultKind.HASH_MISMATCH),
        "unaccounted": found.unaccounted,
        "matched": tally.matched,
        "delivered": tally.delivered,
        "waiting": tally.waiting,
        "dead": tally.dead,
        "discarded": tally.discarded,
        "no_route": tally.no_route,
        "void": tally.void,
        "faults": [{"fault": each.kind, "count": each.count, "first": each.first} for each in found.faults],
    }


def _show(found: Verification, streams: Streams) -> None:
    tally = found.tally
    dead = f"{tally.dead:,} dead" + (f" ({tally.discarded:,} discarded)" if tally.discarded else "")
    pruned = sum(each.pruned for each in found.partitions)
    rows = [
        ("events", f"{tally.events:,}" + (f", and {tally.void:,} void" if tally.void else "")),
        ("positions", _positions(found) + (f"; {pruned:,} pruned" if pruned else "")),
        ("payloads", _number(found.count(FaultKind.HASH_MISMATCH), "hash mismatch", "hash mismatches")),
        ("deliveries", f"{tally.matched:,} = {tally.delivered:,} delivered + {tally.waiting:,} waiting + {dead}"),
        ("unaccounted", f"{found.unaccounted:,}"),
    ]
    show(streams, facts(rows))
    if found.faults:
        streams.line("")
        named = [(each.kind, f"{each.count:,}", MEANINGS[each.kind], _first(each)) for each in found.faults]
        show(streams, table(("problem", "count", "description", "where"), named, prose=("description", "where")))
    if found.ok:
        streams.line("")
        show(streams, words("All events are intact and accounted for.", "bold green"))


def _positions(found: Verification) -> str:
    spans = ", ".join(f"p{each.partition:02d}:{each.first}-{each.last}" for each in found.partitions if each.first)
    return ("gapless" if found.gapless else "with gaps") + (f" ({spans})" if spans else "")


def _number(count: int, one: str, many: str) -> str:
    return f"{count:,} {one if count == 1 else many}"


def _first(each: FaultsFound) -> str:
    return " ".join(each.first[:_SHOWN]) + (" …" if each.count > _SHOWN else "")
