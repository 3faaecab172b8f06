"""Names of versioned JSON Schemas, such as `invoice.paid/v3`. A sender can pin one, or shorten it to `v3`."""

import re
from dataclasses import dataclass

from relay.domain.events.routing import InvalidEventType, check_event_type

MAX_VERSION = 999_999_999

_NUMBER = re.compile(r"v([1-9][0-9]{0,8})")


class InvalidSchemaName(ValueError):
    """The schema name is invalid. The message describes the expected format."""


@dataclass(frozen=True, slots=True)
class SchemaName:
    """An event type and the version number of its schema."""

    type: str
    number: int

    def __str__(self) -> str:
        return f"{self.type}/{format_version(self.number)}"


def format_version(number: int) -> str:
    return f"v{number}"


def parse_version(text: str) -> int:
    """Parse a version such as `v3`, or raise `InvalidSchemaName`."""
    match = _NUMBER.fullmatch(text)
    if match is None:
        raise InvalidSchemaName(
            f"a version must be v followed by a number from 1 to {MAX_VERSION} without leading zeros, such as v3"
        )
    return int(match[1])


def parse_schema_name(text: str) -> SchemaName:
    """Parse a name such as `invoice.paid/v3`, or raise `InvalidSchemaName`. The event type may contain slashes."""
    event_type, slash, number = text.rpartition("/")
    try:
        if slash:
            return SchemaName(check_event_type(event_type), parse_version(number))
    except InvalidEventType as error:
        raise InvalidSchemaName(str(error)) from None
    raise InvalidSchemaName("a schema name must be an event type and a version, such as invoice.paid/v3")


def parse_schema_pin(text: str) -> SchemaName | int:
    """Parse a sender's choice: a full name, or only a version such as `v3`. Raise `InvalidSchemaName` otherwise."""
    if "/" in text:
        return parse_schema_name(text)
    if _NUMBER.fullmatch(text) is None:
        raise InvalidSchemaName("a schema must be a version such as v3, or a full name such as invoice.paid/v3")
    return parse_version(text)


def pinned_schema(pin: SchemaName | int | None, event_type: str) -> SchemaName | None:
    """Return the schema that a pin names. A version alone belongs to the event's own type."""
    return SchemaName(event_type, pin) if isinstance(pin, int) else pin
