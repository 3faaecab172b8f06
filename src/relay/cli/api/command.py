"""Define a command that calls the API, and report a deletion."""

from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from functools import wraps
from json import loads
from typing import Any

import click
import httpx

from relay.api_client import TIMEOUT, ApiClient
from relay.cli.api.customers import connect_in_reach
from relay.cli.api.field_errors import errors_as_options
from relay.cli.input.options import Command, HelpSections, example, json_option
from relay.cli.input.tenant import Reach, declare_reach
from relay.cli.output.streams import Streams


def api_command(  # noqa: PLR0913 - optional parts of a declaration
    group: click.Group | None,
    name: str,
    *examples: str,
    fields: Mapping[str, str] | None = None,
    common: Sequence[str] = (),
    sections: HelpSections | None = None,
    flag_errors: Mapping[str, str] | None = None,
    help_text: str | None = None,
    reach: Reach = Reach.ONE,
    timeout: httpx.Timeout = TIMEOUT,
    decode: Callable[[bytes], Any] = loads,
) -> Callable[[Callable[..., None]], click.Command]:
    """Make a command with `--json` from a function whose first arguments are an `ApiClient` and the `Streams`.

    `fields` maps each request field to its option, so that an API error names the option. `common` and `sections` order
    the options in the help. With a wider `reach`, the command must add `ApiClient.scope` to its query parameters.
    """

    def decorate(function: Callable[..., None]) -> click.Command:
        @wraps(function)
        def run(streams: Streams, /, **given: object) -> None:
            with (
                connect_in_reach(streams, timeout, decode=decode) as relay,
                errors_as_options(fields) if fields else nullcontext(),
            ):
                function(relay, streams, **given)

        declare = click.command(
            name,
            Command,
            help=help_text,
            epilog=example(*examples),
            common=common,
            sections=sections,
            flag_errors=flag_errors,
        )
        command = declare_reach(reach)(declare(click.pass_obj(run)))
        json_option(command)
        if group is not None:
            group.add_command(command)
        return command

    return decorate


def remove(
    relay: ApiClient, streams: Streams, path: str, done: str, shown: Sequence[str] = (), /, **identity: str
) -> None:
    """Delete the resource at `path`. `done` is a clause such as "the key was revoked", whose last word is printed.

    The JSON result has that word and the `identity`, as in `{"id": "key_1", "revoked": true}`.
    The server's warnings come before it, except those that the user was `shown` in a question.
    """
    response = relay.send("DELETE", path, content=b"", headers={})
    streams.mark_done(done)
    streams.warn(*(warning for warning in response.headers.get_list("relay-warning") if warning not in shown))
    outcome = done.rpartition(" ")[2]
    streams.result({**identity, outcome: True}, outcome)
