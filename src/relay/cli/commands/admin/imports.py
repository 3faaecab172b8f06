"""`relay admin import`: copy the configuration of another webhook service.

A "leftover" is an item that an earlier run imported and that has since been deleted in Svix.
"""

import asyncio
import json
import os

import click

from relay import api_client
from relay.cli.api.customers import first_two_tenants
from relay.cli.groups import Group
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.interruptible import run_interruptible
from relay.cli.output.escaping import printable
from relay.cli.output.streams import Streams
from relay.cli.output.tables import show, table
from relay.command_errors import CommandFailed
from relay.domain.egress.rejection import EgressRejection
from relay.domain.egress.url import parse_url
from relay.extras.svix.importer.client import Json, Server, connect
from relay.extras.svix.importer.copies import Options
from relay.extras.svix.importer.fields import differences
from relay.extras.svix.importer.importer import Importer
from relay.extras.svix.importer.report import OUTCOMES, Report

PROGRESS_SECONDS = 2.0
MAX_SHOWN_WARNINGS = 20

_TOKEN_VARIABLE = "SVIX_AUTH_TOKEN"  # noqa: S105 - a variable's name, not a secret
_SVIX_DEFAULTS = {"signature": "svix", "http_version": "1.1"}
_EXAMPLE = "relay admin import svix --url https://api.eu.svix.com"


@click.group("import", Group, epilog=example(_EXAMPLE))
def command() -> None:
    """Copy the configuration of another webhook service."""


@command.command("svix", epilog=example(f"{_EXAMPLE} --dry-run", _EXAMPLE))
@click.option("--url", required=True, metavar="URL", help="The address of the Svix server.")
@click.option("--dry-run", is_flag=True, help="Show what would be copied, without changing anything.")
@click.option("--overwrite", is_flag=True, help="Also replace items that were changed or deleted in Relay.")
@click.option("--only-source", is_flag=True, help="Assume that every imported application came from this source.")
@click.option("--strict", is_flag=True, help="Exit with 1 if any item was skipped or is left paused.")
@json_option
@click.pass_obj
def import_svix(streams: Streams, /, url: str, strict: bool, **flags: bool) -> None:
    """Copy event types, applications, endpoints, secrets and headers from Svix into an organization.

    Set SVIX_AUTH_TOKEN to the Svix token, and RELAY_API_KEY to the organization's admin key. Run the command again to
    resume it or to copy later changes. It lists the items that it could not copy completely, and disables the
    imported endpoints that were deleted in Svix.
    """
    parsed = parse_url(url)
    if isinstance(parsed, EgressRejection):
        raise click.BadParameter(parsed.detail, param_hint="--url")
    settings, options = read_settings(), Options(**flags)
    key = "" if settings.api_key is None else settings.api_key.expose()
    svix = Server("Svix", url, os.environ.get(_TOKEN_VARIABLE, "").strip(), _TOKEN_VARIABLE)
    relay = Server("Relay", settings.url, key, "RELAY_API_KEY", settings.tenant, is_relay=True)
    with connect(svix, streams.note) as source, connect(relay, streams.note) as target:
        importer = Importer(source, target, options)
        try:
            run_interruptible(_run_with_progress(importer, streams))
        except CommandFailed as failure:
            raise CommandFailed(
                f"{failure}\n{_progress(importer.report)} Run the command again to resume."
            ) from failure
    streams.note(_progress(importer.report))
    if not options.dry_run:
        streams.mark_done("the import finished")
    _show(importer.report, streams, dry_run=options.dry_run)
    _warn_about_defaults(streams)
    is_incomplete = any(item.outcome == "skipped" or item.paused for item in importer.report.problems)
    if strict and is_incomplete:
        raise CommandFailed("Some items were skipped or paused. Resolve their problems, and import again.")


def _warn_about_defaults(streams: Streams) -> None:
    """Print the commands that make the organization's endpoints send as Svix does, if it needs them."""
    try:
        with api_client.connect(read_settings()) as relay:
            organizations = first_two_tenants(relay, "organization")
    except CommandFailed as failure:  # A proxy may expose only /api/v1, which is enough for an import.
        streams.note(f"Warning: could not check the organization's endpoint defaults. {failure}")
        return
    if len(organizations) != 1:
        streams.note("Warning: could not check the organization's endpoint defaults. Name it with --tenant.")
        return
    tenant = organizations[0]["id"]
    if missing := differences(_SVIX_DEFAULTS, organizations[0]["endpoint_defaults"] or {}):
        remedy = f"relay admin tenants update {tenant} --endpoint-defaults '{json.dumps(missing)}'"
        streams.note_verbatim(f"Warning: receivers may need svix-* headers and HTTP/1.1. Run `{remedy}`.")
    if "http_version" in missing:
        remedy = f"relay endpoints update --all --http-version 1.1 --tenant {tenant}"
        streams.note_verbatim(f"Defaults apply only to new endpoints. For existing ones, run `{remedy}`.")


async def _run_with_progress(importer: Importer, streams: Streams) -> None:
    async def print_progress() -> None:
        while True:
            await asyncio.sleep(PROGRESS_SECONDS)
            streams.note(_progress(importer.report))

    printer = asyncio.create_task(print_progress())
    try:
        await importer.run()
    finally:
        printer.cancel()


def _progress(report: Report) -> str:
    event_types, applications, endpoints = (sum(counts.values()) for counts in report.counts.values())
    return (
        f"Processed {event_types:,} event types, {applications:,} of {report.total_applications:,} applications, "
        f"{endpoints:,} endpoints, {len(report.leftovers):,} leftovers."
    )


def _show(report: Report, streams: Streams, *, dry_run: bool) -> None:
    document = report.document()
    if streams.json:
        streams.document({"dry_run": dry_run, **document})
        return
    rows = [[kind.replace("_", " "), *numbers.values()] for kind, numbers in report.counts.items()]
    show(streams, table(("kind", *OUTCOMES), rows))
    for item in document["problems"]:
        streams.line(_describe(item, item["outcome"] + (", paused" if item["paused"] else "")))
    for item in document["leftovers"]:
        streams.line(_describe(item, "leftover"))
    for item in document["warnings"][:MAX_SHOWN_WARNINGS]:
        streams.line(_describe(item, "warning"))
    if len(report.warnings) > MAX_SHOWN_WARNINGS:
        streams.line(f"Use --json to see all {len(report.warnings):,} warnings.")
    if dry_run:
        streams.line("This was a dry run. Nothing was changed.")


def _describe(item: Json, label: str) -> str:
    where = "" if item["application"] is None else f" of {item['application']} ({item['url']})"
    return printable(f"{item['id']}{where}: {label}. {' '.join(item['reasons'])}")
