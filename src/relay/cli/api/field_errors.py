"""Replace JSON Pointers in API errors with the command-line options that the user typed.

A pointer that has no matching option is left unchanged.
"""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from types import MappingProxyType

from relay.api_client import ApiError

CREDENTIAL_FIELD_OPTIONS: Mapping[str, str] = MappingProxyType(
    {
        "name": "NAME",
        "scopes": "--scope",
        "source": "--source",
        "endpoint": "--endpoint",
        "tenant": "--tenant",
        "expires_at": "--expires-at",
        "auth": "--auth",
        "certificate_subject": "--subject",
        "type_from": "--type-from",
    }
)
"""Maps the request fields of API keys and sources to their command-line options."""


@contextmanager
def errors_as_options(options: Mapping[str, str]) -> Iterator[None]:
    """Rewrite API errors raised in the block so that they name options instead of request fields."""
    # Matches `/FIELD` or `/FIELD/PART` outside a longer path. For example, `/scopes/0` becomes `--scope 0`.
    pointer = re.compile(rf"(?<![\w/])/({'|'.join(options)})\b(?:/([\w-]+))?")

    def option(match: re.Match[str]) -> str:
        return f"{options[match[1]]} {match[2]}" if match[2] else options[match[1]]

    try:
        yield
    except ApiError as error:
        raise error.with_message(pointer.sub(option, str(error))) from error
