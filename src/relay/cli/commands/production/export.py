"""`relay export`: print a tenant's configuration."""

from typing import TYPE_CHECKING

import click
import msgspec

from relay.api_client import ApiClient
from relay.cli.api import exact_json
from relay.cli.api.command import api_command
from relay.cli.output.streams import Streams
from relay.domain.events.exact_json import decode_exact
from relay.extras.config_files.parsing import variables, yaml_text
from relay.extras.config_files.size import MAX_CONFIG_BYTES, SPLIT_ADVICE

if TYPE_CHECKING:
    from relay.api_responses import Config

_REQUEST_OPTIONS_BYTES = 128
"""An allowance for the fields that `relay apply` sends beside the configuration."""


@api_command(None, "export", "relay export --brief > relay.yaml", decode=decode_exact)
@click.option("--brief", is_flag=True, help="Omit default values, and write a source's plain handler as forward_to.")
def command(relay: ApiClient, streams: Streams, brief: bool) -> None:
    """Print a tenant's configuration as YAML, even when piped.

    It has the settings, catalog, schemas, own endpoints and sources, without secrets. `relay apply` reads it, also as
    JSON.
    """
    exported: Config = relay.call("GET", "/v1/config?brief=true" if brief else "/v1/config")
    # `relay apply` expands `${NAME}`. Escape literal ones, then replace each masked credential with a variable.
    config = variables.name_credentials(variables.escape(exported))
    compact = msgspec.json.encode(config)
    if streams.json_requested:
        content = f"{exact_json.dumps(exact_json.loads(compact), indent=2)}\n".encode()
    else:
        content = yaml_text.dump(config).encode()  # UTF-8 in any locale.
    with streams.writing() as out:
        out.buffer.write(content)
    if len(compact) + _REQUEST_OPTIONS_BYTES > MAX_CONFIG_BYTES or len(content) > yaml_text.MAX_BYTES:
        streams.warn(f"This file is too large for `relay apply`. {SPLIT_ADVICE}")
