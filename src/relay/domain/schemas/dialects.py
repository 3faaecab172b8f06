"""The JSON Schema dialects that Relay supports, and how `$schema` selects one."""

from __future__ import annotations

import re
from enum import Enum


class Dialect(Enum):
    """A version of JSON Schema. The value is the path of its meta-schema at json-schema.org."""

    DRAFT_07 = "draft-07"
    DRAFT_2019_09 = "draft/2019-09"
    DRAFT_2020_12 = "draft/2020-12"


DEFAULT_DIALECT = Dialect.DRAFT_2020_12

_META_SCHEMA = re.compile(r"https?://json-schema\.org/(.+)/schema#?")
_BY_PATH = {dialect.value: dialect for dialect in Dialect}


def dialect_of(schema: object, default: Dialect = DEFAULT_DIALECT) -> Dialect | None:
    """Return the dialect that the schema declares, `default` if it declares none, or None if it is unsupported."""
    if not isinstance(schema, dict) or "$schema" not in schema:
        return default
    uri = schema["$schema"]
    found = _META_SCHEMA.fullmatch(uri) if isinstance(uri, str) else None
    return _BY_PATH.get(found[1]) if found else None
