"""The smallest event that a vendor's handlers can parse. It has the vendor's structure, but no realistic data.

`sample_request` adds the type and the ID where the provider reads them, and fills in the `$` placeholders:

- `$id` is a unique UUID, and `$hex` is the same without hyphens.
- `$time` is the current time in RFC 3339, and `$seconds` is the same in Unix seconds.
- `$resource` is the type without its last part or a leading `customer.`. `$subtype` is the type without its first part.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Sample:
    """A default type, a JSON body, and a function that returns the vendor's other headers for a type."""

    type: str | None = "test"
    body: str = '{"timestamp":"$time","data":{}}'
    headers: Callable[[str], Mapping[str, str]] = lambda _: {}
    is_form: bool = False
    # The words that a type can start with, if there are only a few. The first is the default.
    kinds: tuple[str, ...] = ()
    # Returns the body of a type that has another structure, or None.
    other_body: Callable[[str], str | None] = lambda _: None
    # Restores the vendor's spelling of a type that Relay shows with underscores.
    spell_type: Callable[[str], str] = lambda name: name
