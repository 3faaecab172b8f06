"""The flags of `relay endpoints add` and `change`, and the request body that they produce.

The body contains only the flags that were given, so the API's defaults or the current values apply to the rest. Every
credential can be read from a file instead of the command line.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from enum import Enum
from typing import Any, TypeVar

import click

from relay.cli.input.files import read_secret
from relay.cli.input.options import parse_pairs
from relay.cli.output.streams import Streams
from relay.domain.delivery.backoff import PRESETS
from relay.domain.endpoints.config import OPTIONS
from relay.transports.registry import describe_default

F = TypeVar("F", bound=Callable[..., Any])

_RETRY_NUMBERS: Mapping[str, type[int | float]] = {
    "max_attempts": int,
    "base_seconds": float,
    "max_seconds": float,
    "window_seconds": float,
}

FIELD_FLAGS = {
    "url": "--url",
    "name": "--name",
    "event_types": "--event-type",
    "headers": "--header",
    "retry": "--retry",
    "secret": "--secret-file",
    **{option.name: option.flag for option in OPTIONS},
}
"""The flag for each field of the request body."""

RESETTABLE = {"retry": "retry", **{each.flag.removeprefix("--"): each.name for each in OPTIONS if each.nullable}}
"""Maps each `--reset` choice to the request field that it sets to null."""


def endpoint_options(*, defaults: bool) -> Callable[[F], F]:
    """Add the flags that `add` and `change` share. With `defaults`, their help includes the default values."""

    def describe(text: str, default: str) -> str:
        return f"{text} {default}" if defaults else text

    flags = [
        click.option(
            "--name",
            help=describe(
                "A unique name, also used as `consumer` in metrics.", "Default: derived from the URL's hostname."
            ),
        ),
        click.option(
            "--event-type",
            "--type",
            "types",
            multiple=True,
            metavar="PATTERN",
            help=describe("An event type to subscribe to. Can be repeated.", "Default: all types."),
        ),
        *(
            click.option(
                option.flag,
                option.name,
                type=click.Choice(option.choices) if issubclass(option.value_type, Enum) else option.value_type,
                help=describe(option.description, describe_default(option)),
            )
            for option in OPTIONS
        ),
        click.option(
            "--header", "headers", multiple=True, metavar="NAME:VALUE", help="A custom header. Can be repeated."
        ),
        click.option(
            "--header-file",
            "header_files",
            multiple=True,
            metavar="NAME=FILE|-",
            help="A custom header whose value, such as a credential, is read from a file. Can be repeated.",
        ),
        click.option(
            "--preset", type=click.Choice(list(PRESETS)), help="Retry for three days instead of half an hour."
        ),
        click.option(
            "--retry",
            multiple=True,
            metavar="NUMBER=VALUE",
            help=(
                f"Override one retry setting: {', '.join(_RETRY_NUMBERS)}. Can be repeated. The other retry "
                "settings come from RELAY_RETRY_*."
            ),
        ),
    ]

    def decorate(command: F) -> F:
        for flag in reversed(flags):
            command = flag(command)
        return command

    return decorate


def secret_option(help_text: str) -> Callable[[F], F]:
    return click.option("--secret-file", type=click.Path(allow_dash=True), metavar="FILE|-", help=help_text)


def read_body(given: Mapping[str, Any], streams: Streams) -> dict[str, Any]:
    """Build the request body from the given flags. Raise `click.UsageError` if they are invalid."""
    headers = _headers(given, streams)
    body = {
        "url": given["url"],
        "name": given["name"],
        "event_types": list(given["types"]) or None,
        **{option.name: given[option.name] for option in OPTIONS},
        "headers": headers or None,
        "retry": _retry(given["preset"], given["retry"]) or None,
        "secret": read_secret(given["secret_file"], streams) if given.get("secret_file") else None,
    }
    return {name: value for name, value in body.items() if value is not None}


def changed_headers(current: Mapping[str, str], given: Mapping[str, str], removed: Iterable[str]) -> dict[str, str]:
    """Return the endpoint's headers after adding `given` and deleting `removed`.

    Masked values (`***`) can be sent back unchanged, because the API then keeps the stored value.
    """
    dropped = {name.lower() for name in (*removed, *given)}
    return {**{name: value for name, value in current.items() if name.lower() not in dropped}, **given}


def _headers(given: Mapping[str, Any], streams: Streams) -> dict[str, str]:
    files = parse_pairs(given["header_files"], "=", "NAME=FILE")
    if [*files.values(), given.get("secret_file")].count("-") > 1:
        raise click.UsageError("Only one value can be read from stdin. Pass the other values in files.")
    read = {name: read_secret(file, streams) for name, file in files.items()}
    return {**parse_pairs(given["headers"], ":", "NAME:VALUE"), **read}


def _retry(preset: str | None, numbers: Iterable[str]) -> dict[str, Any]:
    rule: dict[str, Any] = {} if preset is None else {"preset": preset}
    for name, text in parse_pairs(numbers, "=", "NUMBER=VALUE").items():
        number = _RETRY_NUMBERS.get(name)
        if number is None:
            raise click.BadParameter(f"{name!r} is not one of {', '.join(_RETRY_NUMBERS)}.", param_hint="--retry")
        try:
            rule[name] = number(text)
        except ValueError:
            raise click.BadParameter(f"{text!r} is not a valid number for {name}.", param_hint="--retry") from None
    return rule
