"""`relay doctor`: diagnose common problems. Exits with 1 if a check fails. Warnings do not affect the exit code."""

from __future__ import annotations

import asyncio
import os

import click

from relay.admin.doctor import Findings, Level, examine, fault
from relay.cli.api.client import is_this_machine, trusted
from relay.cli.errors import DONE, FAILED, CommandFailed
from relay.cli.input.options import example, json_option
from relay.cli.output.streams import Streams
from relay.cli.output.tables import show, words
from relay.settings import SettingsError, read

_STYLES = {Level.OK: "green", Level.WARNING: "yellow", Level.FAULT: "bold red"}


@click.command("doctor", epilog=example("relay doctor --endpoint ledger"))
@click.option("--endpoint", metavar="ID|NAME", help="Check only this endpoint instead of all active endpoints.")
@json_option
@click.pass_obj
def command(streams: Streams, endpoint: str | None) -> int:
    """Check for common problems and suggest a fix for each.

    Checks settings, ports, disk space, certificates, the gateway, the database (role, schema, encryption keys and
    dispatchers), clocks, and whether endpoints are reachable.

    Changes nothing and sends no requests to endpoints. Exits with 1 if a check fails.
    """
    findings = _findings(endpoint)
    faulty = any(finding.level is Level.FAULT for finding in findings)
    if streams.json:
        checks = [{"check": each.check, "level": each.level, "text": each.text} for each in findings]
        streams.document({"ok": not faulty, "checks": checks})
    else:
        width = max(len(finding.check) for finding in findings)
        for finding in findings:
            level = words(f"{finding.level:<9}", _STYLES[finding.level])
            show(streams, level + words(f"{finding.check:<{width}}  ", "bold") + words(finding.text))
    return FAILED if faulty else DONE


def _findings(endpoint: str | None) -> Findings:
    try:
        settings = read(os.environ)
    except SettingsError as faults:
        told = tuple(fault("settings", line) for line in str(faults).splitlines())
        return (*told, fault("settings", "Fix these settings to run the remaining checks."))
    is_here = is_this_machine(settings.url)
    try:
        verify = trusted(settings.url)
    except CommandFailed as unreadable:
        named = (fault("authorities", str(unreadable)),)
        return (*named, *asyncio.run(examine(settings, endpoint=endpoint, is_here=is_here)))
    return asyncio.run(examine(settings, endpoint=endpoint, is_here=is_here, verify=verify))
