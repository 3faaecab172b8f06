"""A submitted form."""

from collections.abc import Mapping

FORM_BYTES = 256 * 1024
"""Maximum size of a submitted form. It is large because a form may contain a JSON Schema."""


class Form:
    """A submitted form. Missing fields read as empty strings."""

    def __init__(self, fields: Mapping[str, list[str]]) -> None:
        self._fields = fields

    def text(self, name: str) -> str:
        """Return a field's value without surrounding whitespace."""
        return self._fields.get(name, [""])[0].strip()

    def raw(self, name: str) -> str:
        return self._fields.get(name, [""])[0]

    def many(self, name: str) -> list[str]:
        return list(self._fields.get(name, []))

    def filled(self, *names: str) -> dict[str, str]:
        """Return the values of the named fields, omitting empty values."""
        return {name: self.text(name) for name in names if self.text(name)}

    def has(self, name: str) -> bool:
        """Return whether a checkbox was selected or a button was pressed."""
        return name in self._fields

    def as_dict(self) -> dict[str, str]:
        """Return each field's text. A group of checkboxes gives its selected values, separated by spaces."""
        return {name: " ".join(values) for name, values in self._fields.items()}

    def with_values(self, values: Mapping[str, str]) -> Form:
        return Form({**self._fields, **{name: [text] for name, text in values.items()}})
