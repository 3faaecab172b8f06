"""`relay doctor`: diagnose common problems. Exits with 1 if a check fails. Warnings do not affect the exit code."""

from __future__ import annotations

import asyncio
import os

import click

from relay.admin.doctor import Findings, Level, failure, run_checks
from relay.cli.api.client import is_loopback_url, tls_verification
from relay.cli.errors import DONE, FAILED, CommandFailed
from relay.cli.input.options import example, json_option
from relay.cli.output.streams import Streams
from relay.cli.output.tables import escaped_text, show
from relay.settings import SettingsError, read

_STYLES = {Level.OK: "green", Level.WARNING: "yellow", Level.FAULT: "bold red"}


@click.command("doctor", epilog=example("relay doctor --endpoint ledger"))
@click.option("--endpoint", metavar="ID|NAME", help="Check only this endpoint instead of all active endpoints.")
@json_option
@click.pass_obj
def command(streams: Streams, endpoint: str | None) -> int:
    """Check for common problems and suggest a fix for each.

    Checks settings, ports, disk space, certificates, the gateway, the database (role, schema, encryption keys and
    dispatchers), clocks, and whether endpoints are reachable. While Relay runs, the checks use its settings, such as
    the quorum and the egress policy, instead of those in this shell.

    Changes nothing and sends no requests to endpoints. Exits with 1 if a check fails.
    """
    findings = _findings(endpoint)
    has_errors = any(finding.level is Level.FAULT for finding in findings)
    if streams.json:
        checks = [{"check": each.check, "level": each.level, "text": each.text} for each in findings]
        streams.document({"ok": not has_errors, "checks": checks})
    else:
        width = max(len(finding.check) for finding in findings)
        for finding in findings:
            level = escaped_text(f"{finding.level:<9}", _STYLES[finding.level])
            show(streams, level + escaped_text(f"{finding.check:<{width}}  ", "bold") + escaped_text(finding.text))
    return FAILED if has_errors else DONE


def _findings(endpoint: str | None) -> Findings:
    try:
        settings = read(os.environ)
    except SettingsError as errors:
        findings = tuple(failure("settings", line) for line in str(errors).splitlines())
        return (*findings, failure("settings", "Fix these settings to run the remaining checks."))
    is_local = is_loopback_url(settings.url)
    try:
        verify = tls_verification(settings.url)
    except CommandFailed as error:
        ca_findings = (failure("authorities", str(error)),)
        return (*ca_findings, *asyncio.run(run_checks(settings, endpoint=endpoint, is_local=is_local)))
    return asyncio.run(run_checks(settings, endpoint=endpoint, is_local=is_local, verify=verify))
