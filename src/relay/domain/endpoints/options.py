"""The declaration of a scalar endpoint option.

To add an option, declare it on `DeliveryOptions`, add a column with the same name in a migration, and list the column
in the statements `insert_endpoint` and `update_endpoint`.
"""

from dataclasses import dataclass
from typing import Literal

from relay.domain.options import Declaration

SECTIONS = {
    "events": "Events",
    "limits": "Limits",
    "retries": "Retries",
    "requests": "Requests",
    "security": "Authentication",
    "general": "Name and metadata",
}
"""The headings under which the console and `--help` list an endpoint's options."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Option(Declaration):
    """The declaration of a field of `EndpointConfig`."""

    default_setting: str = ""
    """The setting that supplies the option's default, as shown in help text, or an empty string if there is none.

    If there is such a setting, passing null for the option when creating an endpoint selects that default.
    """
    other_defaults: str = ""
    """A sentence for `--help` and the API reference that says which endpoints start with another value."""
    section: Literal["general", "limits", "retries", "requests"] = "requests"
    """The part of the console's form and of `--help` that contains the option, as a key of `SECTIONS`."""
    api_before: str = "state"
    """The field that follows this option in the API schema. If no field has that name, the option comes last."""


def format_value(value: object) -> str:
    """Return an option's value as a user would type it. None becomes an empty string."""
    if isinstance(value, bool | float):
        return repr(value).lower().removesuffix(".0")
    return "" if value is None else str(value)
