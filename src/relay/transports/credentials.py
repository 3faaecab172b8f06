"""The declaration of a credential object, such as `login`.

A credential is a dataclass whose fields are annotated with `CredentialField`. Its API models, command-line flags and
form fields derive from them. A field's type is `str`, `bool`, `Secret` or a `StrEnum`, optionally with `| None`. A
field without a default is required. A `Secret` is stored encrypted and shown as `***`.

To reject a combination of fields, raise `ValueError` in `__post_init__`, with a message that quotes no value.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import MISSING, dataclass, fields, replace
from enum import StrEnum
from typing import Any, get_args, get_type_hints

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import CredentialValues


@dataclass(frozen=True, slots=True, kw_only=True)
class CredentialField:
    """A field's limits, and how it appears in the API, CLI and forms."""

    label: str
    description: str
    max_length: int = 1_000
    is_url: bool = False
    """Whether this is an HTTP URL that Relay connects to. It must then pass the egress policy and have no query."""
    is_identity: bool = False
    """Whether the credential's secrets belong to this value, so that a new value requires them again."""
    is_operator_only: bool = False
    """Whether only an operator can set the field, or change the destination of an endpoint that has it."""
    normalize_file: Callable[[str], str] | None = None
    """Set this if a secret is a whole file instead of one line. It returns the text to store or raises `ValueError`."""

    # `Credential` copies these from the annotated field.
    name: str = ""
    value_type: type[Any] = str
    is_required: bool = False

    @property
    def is_secret(self) -> bool:
        return self.value_type is Secret

    @property
    def choices(self) -> tuple[str, ...]:
        """The allowed values as text, or an empty tuple for free text."""
        if issubclass(self.value_type, StrEnum):
            return tuple(map(str, self.value_type))
        return ("true",) if self.value_type is bool else ()


class Credential[T]:
    """A credential object. `name` is its field in the API, and the dataclass's docstring describes it there."""

    def __init__(self, name: str, value_type: type[T], *, label: str) -> None:
        self.name = name
        self.label = label
        self.description = value_type.__doc__ or ""
        self.fields = tuple(_declared_fields(value_type))
        self._value_type = value_type

    def read(self, credentials: Mapping[str, CredentialValues]) -> T | None:
        """Return this credential from `credentials`, if it is set. Raise `ValueError` if it is invalid."""
        if (values := credentials.get(self.name)) is None:
            return None
        plain = {}
        for field in self.fields:
            if field.name in values.plain:
                plain[field.name] = field.value_type(values.plain[field.name])
        return self._value_type(**plain, **values.secrets)


def _declared_fields(value_type: type[Any]) -> Iterator[CredentialField]:
    hints = get_type_hints(value_type, include_extras=True)
    for field in fields(value_type):
        hint, declared = get_args(hints[field.name])
        # For `str | None`, the first type is `str`.
        types = get_args(hint) or (hint,)
        yield replace(declared, name=field.name, value_type=types[0], is_required=field.default is MISSING)
