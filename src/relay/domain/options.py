"""The common part of endpoint options and tenant settings, which are each declared once.

A declaration annotates a field of a dataclass. The field's validation, API fields, command-line flag and console field
derive from it. Its type is `int`, `float`, `str`, `bool` or a `StrEnum`, optionally with `| None`.
"""

from dataclasses import dataclass, fields, replace
from enum import StrEnum
from types import NoneType
from typing import Any, get_args, get_type_hints


@dataclass(frozen=True, slots=True, kw_only=True)
class Declaration:
    """A scalar field's allowed range, and how it appears in the API, CLI and console."""

    flag: str
    label: str
    description: str
    minimum: float | None = None
    excludes_minimum: bool = False
    maximum: float | None = None
    """The largest number, or the maximum length of a text."""
    api_note: str = ""
    """A sentence that follows the description in the API reference."""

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


def declared_options[D: Declaration](config: type[Any], kind: type[D]) -> tuple[D, ...]:
    """Return the declarations of one kind that annotate the fields of a dataclass."""
    hints = get_type_hints(config, include_extras=True)
    options = []
    for field in fields(config):
        # `Annotated[int | None, Option(...)]` splits into the type and its declaration.
        hint, *metadata = get_args(hints[field.name]) or (None,)
        option = metadata[0] if metadata else None
        if isinstance(option, kind):
            types: tuple[Any, ...] = get_args(hint) or (hint,)
            nullable = NoneType in types
            options.append(
                replace(option, name=field.name, value_type=types[0], nullable=nullable, default=field.default)
            )
    return tuple(options)
