"""`relay import`: copy the configuration of another webhook service."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from dataclasses import asdict

import click

from relay.cli.errors import CommandFailed
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.interruptible import run_interruptible
from relay.cli.output.escaping import printable
from relay.cli.output.streams import Streams
from relay.cli.output.tables import show, table
from relay.cli.svix_import.client import Server, connect
from relay.cli.svix_import.importer import OUTCOMES, Importer, Report
from relay.domain.egress.rejection import EgressRejection
from relay.domain.egress.url import parse_url

PROGRESS_SECONDS = 2.0

_TOKEN_VARIABLE = "SVIX_AUTH_TOKEN"  # noqa: S105 - a variable's name, not a secret
_EXAMPLE = "relay import svix --url https://api.eu.svix.com"


@click.group("import", epilog=example(_EXAMPLE))
def command() -> None:
    """Copy the configuration of another webhook service."""


@command.command("svix", epilog=example(f"{_EXAMPLE} --dry-run", _EXAMPLE))
@click.option("--url", required=True, metavar="URL", help="The address of the Svix server.")
@click.option("--dry-run", is_flag=True, help="Show what would be copied, without changing anything.")
@click.option("--overwrite", is_flag=True, help="Also replace items that were changed in Relay more recently.")
@json_option
@click.pass_obj
def import_svix(streams: Streams, url: str, dry_run: bool, overwrite: bool) -> None:
    """Copy event types, applications, endpoints, secrets and headers from Svix into an organization.

    Set SVIX_AUTH_TOKEN to the Svix token, and RELAY_API_KEY to the organization's admin key. Run the command again to
    resume it or to copy later changes. It lists the items that it could not copy completely.
    """
    if isinstance(parsed := parse_url(url), EgressRejection):
        raise click.BadParameter(parsed.detail, param_hint="--url")
    settings = read_settings()
    key = "" if settings.api_key is None else settings.api_key.expose()
    svix = Server("Svix", url, os.environ.get(_TOKEN_VARIABLE, "").strip(), _TOKEN_VARIABLE)
    relay = Server("Relay", settings.url, key, "RELAY_API_KEY", settings.tenant)
    with connect(svix, streams.note) as source, connect(relay, streams.note) as target:
        importer = Importer(source, target, dry_run, overwrite, _progress_printer(streams))
        try:
            run_interruptible(importer.run())
        except CommandFailed as failure:
            raise CommandFailed(
                f"{failure}\n{_progress(importer.report)} Run the command again to resume."
            ) from failure
    streams.note(_progress(importer.report))
    if not dry_run:
        streams.mark_done("the import finished")
    _show(importer.report, streams, dry_run=dry_run)


def _progress_printer(streams: Streams) -> Callable[[Report], None]:
    """Return a function that prints the progress at intervals. Svix has no totals, so there is no progress bar."""
    due = time.monotonic() + PROGRESS_SECONDS

    def on_progress(report: Report) -> None:
        nonlocal due
        if time.monotonic() >= due:
            due = time.monotonic() + PROGRESS_SECONDS
            streams.note(_progress(report))

    return on_progress


def _progress(report: Report) -> str:
    totals = (f"{sum(counts.values()):,} {kind.replace('_', ' ')}" for kind, counts in report.counts.items())
    return f"Processed {', '.join(totals)}."


def _show(report: Report, streams: Streams, *, dry_run: bool) -> None:
    problems = sorted(report.problems, key=lambda item: (item.application or "", item.id))
    if streams.json:
        counts = {str(kind): by_outcome for kind, by_outcome in report.counts.items()}
        streams.document({"dry_run": dry_run, **counts, "problems": [asdict(item) for item in problems]})
        return
    rows = [[kind.replace("_", " "), *numbers.values()] for kind, numbers in report.counts.items()]
    show(streams, table(("kind", *OUTCOMES), rows))
    for item in problems:
        where = "" if item.application is None else f" of {item.application} ({item.url})"
        outcome = "paused" if item.paused else item.outcome
        streams.line(printable(f"{item.id}{where}: {outcome}. {' '.join(item.reasons)}"))
    if dry_run:
        streams.line("This was a dry run. Nothing was changed.")
