"""`relay sources`: manage event sources. A source's secret is shown only when it is generated."""

from __future__ import annotations

import click

from relay.cli.api.client import connect
from relay.cli.api.field_errors import CREDENTIAL_FIELD_OPTIONS, errors_as_options
from relay.cli.api.lookup import find_id, find_resource
from relay.cli.api.rotation import check_overlap
from relay.cli.errors import CommandFailed
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.input.stdin import confirm, require_terminal_unless
from relay.cli.output.streams import Streams
from relay.cli.output.suggestions import suggest
from relay.cli.output.tables import key_values, show, table
from relay.domain.auth.credentials import Proof

PATH = "/v1/sources"

_SECRET_USAGE = {
    Proof.BEARER: "pass it as a Bearer token in the Authorization header (for `relay send`: export RELAY_API_KEY=…)",
    Proof.HMAC: "sign requests with it",
}
"""How a sender uses the secret with each authentication method."""

source_argument = click.argument("source", metavar="ID|NAME")
type_from_option = click.option(
    "--type-from",
    metavar="header:NAME|body:FIELD",
    help="Where the source's requests carry the event type, such as header:X-GitHub-Event or body:event.type.",
)


@click.group("sources", epilog=example("relay sources list"))
def command() -> None:
    """Manage sources: the systems that are allowed to send events."""


@command.command("list", epilog=example("relay sources list --json"))
@json_option
@click.pass_obj
def list_all(streams: Streams) -> None:
    """List the tenant's sources, newest first."""
    with connect(read_settings()) as relay:
        sources = list(relay.pages(PATH))
    if streams.json:
        streams.document(sources)
    elif not sources:
        streams.line(f"No sources yet. Create one with `{suggest('sources', 'create', 'billing', '--auth', 'hmac')}`.")
    else:
        rows = [
            (
                each["id"],
                each["name"],
                " and ".join(each["auth"]),
                each["certificate_subject"] or "",
                each.get("type_from") or "",
            )
            for each in sources
        ]
        show(
            streams,
            table(
                ("id", "name", "authentication", "certificate", "type from"),
                rows,
                shorten=("name", "certificate", "type from"),
            ),
        )


@command.command(
    "create",
    epilog=example(
        "relay sources create billing --auth hmac",
        "relay sources create warehouse --auth mtls --auth hmac --subject warehouse.example.com",
        "relay sources create jira --auth bearer --type-from body:webhookEvent",
    ),
)
@click.argument("name")
@click.option(
    "--auth",
    multiple=True,
    required=True,
    type=click.Choice([proof.value for proof in Proof]),
    help="Authentication method. Repeat to require several methods on every request.",
)
@click.option("--subject", metavar="NAME", help="For mtls: a name in the client certificate, or sha256:FINGERPRINT.")
@type_from_option
@json_option
@click.pass_obj
def create(streams: Streams, name: str, auth: tuple[str, ...], subject: str | None, type_from: str | None) -> None:
    """Create a source. Its secret is shown only once."""
    settings = read_settings()
    body = {
        "name": name,
        "auth": list(auth),
        "certificate_subject": subject,
        "type_from": type_from,
        "tenant": settings.tenant,
    }
    with connect(settings, tenant_header=False) as relay, errors_as_options(CREDENTIAL_FIELD_OPTIONS):
        created = relay.call("POST", PATH, body={field: value for field, value in body.items() if value is not None})
    rotate_command = suggest("sources", "rotate", name)
    streams.mark_done(f"source {created['id']} was created (run `{rotate_command}` to get a new secret)")
    if streams.json:
        streams.document(created)
    else:
        show(streams, key_values({**created, "auth": " and ".join(created["auth"])}.items()))
        _print_secret_usage(streams, created["auth"])


def _print_secret_usage(streams: Streams, auth: list[str]) -> None:
    uses = [_SECRET_USAGE[Proof(each)] for each in auth if Proof(each) in _SECRET_USAGE]
    if uses:
        streams.line(f"\nThe secret is shown only once. To send events, {' and '.join(uses)}.")


@command.command(
    "change",
    epilog=example(
        "relay sources change warehouse --subject warehouse-2.example.com",
        "relay sources change warehouse --auth hmac --no-certificate",
    ),
)
@source_argument
@click.option(
    "--auth",
    multiple=True,
    type=click.Choice([proof.value for proof in Proof]),
    help="New authentication method. Repeat to require several methods on every request.",
)
@click.option("--subject", metavar="NAME", help="New client certificate name, or sha256:FINGERPRINT.")
@click.option("--no-certificate", is_flag=True, help="Remove the client certificate. Requires --auth.")
@type_from_option
@click.option("--no-type-from", is_flag=True, help="Read the event type from the body's top-level type field again.")
@json_option
@click.pass_obj
def change(
    streams: Streams,
    source: str,
    *,
    auth: tuple[str, ...],
    subject: str | None,
    no_certificate: bool,
    type_from: str | None,
    no_type_from: bool,
) -> None:
    """Change how a source authenticates or where it puts the event type.

    The change applies to its next request, even on an open connection. Adding bearer or hmac authentication generates a
    new secret, which is shown only once.
    """
    if subject is not None and no_certificate:
        raise click.UsageError("--subject and --no-certificate cannot be used together.")
    if type_from is not None and no_type_from:
        raise click.UsageError("--type-from and --no-type-from cannot be used together.")
    body: dict[str, object] = {"auth": list(auth)} if auth else {}
    if subject is not None or no_certificate:
        body["certificate_subject"] = subject
    if type_from is not None or no_type_from:
        body["type_from"] = type_from
    if not body:
        raise click.UsageError(
            "Nothing to change. Add --auth, --subject, --no-certificate, --type-from or --no-type-from."
        )
    if no_certificate and not auth:
        raise click.UsageError("--no-certificate requires --auth with the remaining authentication methods.")
    with connect(read_settings()) as relay, errors_as_options(CREDENTIAL_FIELD_OPTIONS):
        found = find_id(relay, PATH, "source", source)
        changed = relay.call("PATCH", f"{PATH}/{found}", body=body)
    streams.mark_done("the source was changed")
    if streams.json:
        streams.document(changed)
    else:
        fields = {name: value for name, value in changed.items() if name != "secret" or value is not None}
        show(streams, key_values({**fields, "auth": " and ".join(changed["auth"])}.items()))


@command.command("rotate", epilog=example("relay sources rotate billing"))
@source_argument
@click.option("--force", is_flag=True, help="Rotate even if the previous secret would expire early.")
@json_option
@click.pass_obj
def rotate(streams: Streams, source: str, force: bool) -> None:
    """Rotate a source's secret. The new secret is shown only once.

    The old secret stays valid for a grace period. Rotating again during that period expires the oldest secret
    immediately, which breaks senders that still use it. The command then asks for confirmation, or requires --force if
    there is no terminal.
    """
    with connect(read_settings()) as relay:
        found = find_resource(relay, PATH, "source", source)
        if not force:
            check_overlap(found, "is valid")
        rotated = relay.call("POST", f"{PATH}/{found['id']}/rotate")
    streams.mark_done(f"the secret was rotated (the old one is valid until {rotated['previous_secret_expires_at']})")
    if streams.json:
        streams.document(rotated)
    else:
        show(streams, key_values(rotated.items()))


@command.command("remove", epilog=example("relay sources remove billing --yes"))
@source_argument
@click.option("--yes", is_flag=True, help="Skip the confirmation prompt.")
@json_option
@click.pass_obj
def remove(streams: Streams, source: str, yes: bool) -> None:
    """Remove a source and its API keys. Its next request is rejected."""
    require_terminal_unless(yes)
    with connect(read_settings()) as relay:
        found = find_id(relay, PATH, "source", source)
        if not (yes or confirm(f"Remove {source}? Its next request will be rejected.")):
            raise CommandFailed("Canceled. The source was not removed.")
        relay.call("DELETE", f"{PATH}/{found}")
    streams.mark_done("the source was removed")
    streams.result({"id": found, "removed": True}, "removed")
