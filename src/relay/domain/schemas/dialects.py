"""The JSON Schema dialects that Relay supports, how `$schema` selects one, and their keywords' forms in 2020-12."""

import re
from enum import Enum
from typing import Any


class Dialect(Enum):
    """A version of JSON Schema. The value is the path of its meta-schema at json-schema.org."""

    DRAFT_07 = "draft-07"
    DRAFT_2019_09 = "draft/2019-09"
    DRAFT_2020_12 = "draft/2020-12"


DEFAULT_DIALECT = Dialect.DRAFT_2020_12

_META_SCHEMA = re.compile(r"https?://json-schema\.org/(.+)/schema#?")
_BY_PATH = {dialect.value: dialect for dialect in Dialect}
_SINCE_2019 = {
    *("dependentRequired", "dependentSchemas", "minContains", "maxContains"),
    *("unevaluatedItems", "unevaluatedProperties"),
}
_IGNORED = {
    Dialect.DRAFT_07: {"prefixItems", "$dynamicRef", "$recursiveRef", *_SINCE_2019},
    Dialect.DRAFT_2019_09: {"prefixItems", "$dynamicRef"},
    Dialect.DRAFT_2020_12: {"$recursiveRef"},
}
_KEPT_BESIDE_REFERENCE = {"$ref", "title", "description", "default", "example", "examples", "deprecated", "nullable"}


def dialect_of(schema: object, default: Dialect = DEFAULT_DIALECT) -> Dialect | None:
    """Return the dialect that the schema declares, `default` if it declares none, or None if it is unsupported."""
    if not isinstance(schema, dict) or "$schema" not in schema:
        return default
    uri = schema["$schema"]
    found = _META_SCHEMA.fullmatch(uri) if isinstance(uri, str) else None
    return _BY_PATH.get(found[1]) if found else None


def in_2020_12(schema: dict[str, Any], dialect: Dialect) -> dict[str, Any]:
    """Return a schema's own keywords as JSON Schema 2020-12 writes them. Its subschemas are not converted."""
    if dialect is Dialect.DRAFT_07 and "$ref" in schema:
        return {keyword: value for keyword, value in schema.items() if keyword in _KEPT_BESIDE_REFERENCE}
    converted = {keyword: value for keyword, value in schema.items() if keyword not in _IGNORED[dialect]}
    other_items = converted.pop("additionalItems", None)
    if isinstance(converted.get("items"), list):
        if positions := converted.pop("items"):
            converted["prefixItems"] = positions
        if other_items is not None:
            converted["items"] = other_items
    if isinstance(converted.get("dependencies"), dict):
        dependencies = converted.pop("dependencies")
        for keyword, kinds in (("dependentRequired", (list,)), ("dependentSchemas", (dict, bool))):
            if moved := {name: needed for name, needed in dependencies.items() if isinstance(needed, kinds)}:
                earlier = converted.get(keyword)
                converted[keyword] = earlier | moved if isinstance(earlier, dict) else moved
    for flag, bound in (("exclusiveMinimum", "minimum"), ("exclusiveMaximum", "maximum")):  # OpenAPI 3.0's form.
        if isinstance(converted.get(flag), bool) and converted.pop(flag) and bound in converted:
            converted[flag] = converted.pop(bound)
    return converted
