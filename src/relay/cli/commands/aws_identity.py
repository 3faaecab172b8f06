"""`relay aws-identity`: show the trust policy for a tenant's IAM role."""

from __future__ import annotations

import json

import click

from relay.cli.api.client import connect
from relay.cli.errors import CommandFailed
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.output.streams import Streams


@click.command("aws-identity", epilog=example("relay aws-identity | jq .trust_policy > trust-policy.json"))
@json_option
@click.pass_obj
def command(streams: Streams) -> None:
    """Show the trust policy for an IAM role. It names Relay's principal and your tenant's external ID."""
    with connect(read_settings()) as relay:
        identity = relay.call("GET", "/v1/aws-identity")
    if identity["principal"] is None:
        raise CommandFailed("Relay has no AWS identity. Set RELAY_AWS_PRINCIPAL on the servers, or use an access key.")
    streams.result(identity, json.dumps(identity["trust_policy"], indent=2))
