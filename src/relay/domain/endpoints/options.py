"""The declaration of a scalar endpoint option.

A field of `EndpointConfig` that is annotated with an `Option` gets its validation, API fields, command-line flag and
console field from that annotation. Its type is `int`, `float`, `str`, `bool` or a `StrEnum`, optionally with `| None`.

To add an option, declare it on `EndpointConfig`, add a column with the same name in a migration, and list the column in
the statements `insert_endpoint` and `update_endpoint`.
"""

from __future__ import annotations

from dataclasses import dataclass, fields, replace
from enum import StrEnum
from types import NoneType
from typing import Any, Literal, get_args, get_type_hints


@dataclass(frozen=True, slots=True, kw_only=True)
class Option:
    """An endpoint option's allowed range, and how it appears in the API, CLI and console."""

    flag: str
    label: str
    description: str
    minimum: float | None = None
    maximum: float | None = None
    """The largest number, or the maximum length of a text."""
    default_setting: str = ""
    """The setting that supplies the option's default, as shown in help text, or an empty string if there is none.

    If there is such a setting, passing null for the option when creating an endpoint selects that default.
    """
    section: Literal["general", "limits", "retries", "requests"] = "requests"
    """The part of the console's form that contains the field."""
    api_note: str = ""
    """A sentence that follows the description in the API reference."""
    api_before: str = "state"
    """The field that follows this option in the API schema. If no field has that name, the option comes last."""

    # `declared_options` copies these from the annotated field.
    name: str = ""
    value_type: type[Any] = str
    nullable: bool = False
    default: object = None

    @property
    def choices(self) -> tuple[str, ...]:
        """The allowed values as text, or an empty tuple for numbers and free text."""
        if issubclass(self.value_type, StrEnum):
            return tuple(map(str, self.value_type))
        return ("true", "false") if self.value_type is bool else ()


def declared_options(config: type[Any]) -> tuple[Option, ...]:
    """Return the options that annotate the fields of a dataclass."""
    hints = get_type_hints(config, include_extras=True)
    options = []
    for field in fields(config):
        hint, *metadata = get_args(hints[field.name]) or (None,)
        if metadata and isinstance(option := metadata[0], Option):
            types: tuple[Any, ...] = get_args(hint) or (hint,)
            nullable = NoneType in types
            options.append(
                replace(option, name=field.name, value_type=types[0], nullable=nullable, default=field.default)
            )
    return tuple(options)


def format_value(value: object) -> str:
    """Return an option's value as a user would type it. None becomes an empty string."""
    if isinstance(value, bool | float):
        return repr(value).lower().removesuffix(".0")
    return "" if value is None else str(value)
