"""Keep the names of event types that have feature flags out of other types' descriptions.

Generated schemas often share one `enum` of all event types, which would show a flagged type's name to every customer.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import msgspec

from relay.domain.schemas.subschemas import map_subschemas

_WORD = re.compile(r"[\w.-]+")


@dataclass(frozen=True, slots=True)
class FlaggedNames:
    """The types that one type's description must not name, because some of its readers cannot see them."""

    flags_by_type: Mapping[str, Sequence[str]]
    own_flags: Sequence[str]

    def remove_from(self, schema: object, removed: set[str]) -> Any:  # noqa: ANN401 - any JSON value
        """Return a copy of a schema whose lists of event types lack the hidden ones. Add those to `removed`."""
        if not isinstance(schema, dict):
            return schema
        copied = map_subschemas(schema, lambda _, subschema: self.remove_from(subschema, removed))
        if isinstance(schema.get("enum"), list) and (shortened := self._shortened_lists(schema)):
            copied |= shortened
            removed.update(name for name in schema["enum"] if isinstance(name, str) and self._is_hidden(name))
        discriminator = schema.get("discriminator")
        if isinstance(discriminator, dict) and isinstance(discriminator.get("mapping"), dict):
            copied["discriminator"] = discriminator | {"mapping": self._shortened_mapping(discriminator["mapping"])}
        return copied

    def _shortened_mapping(self, mapping: dict[str, object]) -> dict[str, object]:
        """Drop the hidden types that share a visible type's schema. Any other one stays, so that it is reported."""
        types = [name for name in mapping if name in self.flags_by_type]
        visible = [mapping[name] for name in types if not self._is_hidden(name)]
        return {name: target for name, target in mapping.items() if not (self._is_hidden(name) and target in visible)}

    def _shortened_lists(self, schema: dict[str, Any]) -> dict[str, object]:
        """Shorten an `enum` of event types, and extensions such as `x-enum-varnames` that describe its values."""
        names = [each if isinstance(each, str) else "" for each in schema["enum"]]
        kept = [index for index, name in enumerate(names) if not self._is_hidden(name)]
        if not any(names[index] in self.flags_by_type for index in kept):
            return {}  # It lists other values, or would become empty.
        shortened: dict[str, object] = {}
        for keyword, values in schema.items():
            has_same_length = isinstance(values, list) and len(values) == len(names)
            if has_same_length and keyword.startswith(("enum", "x-enum")):
                shortened[keyword] = [values[index] for index in kept]
            elif isinstance(values, dict) and keyword.startswith("x-enum"):
                shortened[keyword] = {name: each for name, each in values.items() if not self._is_hidden(name)}
        return shortened

    def mentioned_in(self, value: object) -> list[str]:
        """Return the hidden types that a JSON value names. A name without a dot may be an ordinary word."""
        text = msgspec.json.encode(value).decode().replace("\\n", " ")  # An escaped newline would join the next word.
        words = {word.strip(".") for word in _WORD.findall(text)}
        dotted = [word for word in words if "." in word]
        return sorted(filter(self._is_hidden, dotted))

    def _is_hidden(self, name: str) -> bool:
        flags = self.flags_by_type.get(name)
        if not flags:
            return False
        # Any one flag reveals a type, so each of the described type's flags must also reveal this one.
        return not (self.own_flags and set(self.own_flags) <= set(flags))
