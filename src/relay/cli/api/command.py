"""Define a command that calls the API."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from functools import wraps
from json import loads
from typing import Any

import click

from relay.api_client import connect
from relay.cli.api.field_errors import errors_as_options
from relay.cli.input.options import Command, example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.output.streams import Streams
from relay.domain.auth.tenants import ALL_TENANTS


def api_command(
    group: click.Group | None,
    name: str,
    *examples: str,
    fields: Mapping[str, str] | None = None,
    common: Sequence[str] = (),
    help_text: str | None = None,
    all_tenants: bool = False,
    decode: Callable[[bytes], Any] = loads,
) -> Callable[[Callable[..., None]], click.Command]:
    """Make a command with `--json` from a function whose first arguments are an `ApiClient` and the `Streams`.

    `fields` maps request fields to the options that errors name instead. The help lists the `common` options first.
    With `all_tenants`, the command accepts `--tenant '*'`, and must add the client's `scope` to its queries.
    """

    def decorate(function: Callable[..., None]) -> click.Command:
        @wraps(function)
        def run(streams: Streams, /, **given: object) -> None:
            settings = read_settings()
            everywhere = all_tenants and settings.tenant == ALL_TENANTS
            with (
                connect(settings, tenant_header=not everywhere, decode=decode) as relay,
                errors_as_options(fields) if fields else nullcontext(),
            ):
                relay.spans_tenants = everywhere
                function(relay, streams, **given)

        command = click.command(name, Command, help=help_text, epilog=example(*examples))(click.pass_obj(run))
        command.common = common
        json_option(command)
        if group is not None:
            group.add_command(command)
        return command

    return decorate
