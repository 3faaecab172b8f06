"""`relay admin aws-identity`: show the trust policy for a tenant's IAM role."""

import json
from typing import TYPE_CHECKING

from relay.api_client import ApiClient
from relay.cli.api.command import api_command
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed

if TYPE_CHECKING:
    from relay.api_responses import AwsIdentity


@api_command(None, "aws-identity", "relay admin aws-identity | jq .trust_policy > trust-policy.json")
def command(relay: ApiClient, streams: Streams) -> None:
    """Show the trust policy for an IAM role. It names Relay's principal and your tenant's external ID."""
    identity: AwsIdentity = relay.call("GET", "/v1/aws-identity")
    if identity["principal"] is None:
        raise CommandFailed("Relay has no AWS identity. Set RELAY_AWS_PRINCIPAL on the servers, or use an access key.")
    streams.result(identity, json.dumps(identity["trust_policy"], indent=2))
