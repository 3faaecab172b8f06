"""Find the keywords of a JSON Schema that validation ignores, such as a misspelled or misplaced one.

The standard allows unknown keywords, so they get a warning and not an error.
"""

from collections.abc import Iterator

from relay.domain.schemas.dialects import DEFAULT_DIALECT, Dialect, dialect_of
from relay.domain.schemas.subschemas import walk_schema

MAX_WARNINGS = 100
_MAX_POINTER_LENGTH = 300

# The keywords that no author expects to check anything. The last line is OpenAPI's.
_DESCRIPTIVE = {
    *("$schema", "$id", "$comment", "$defs", "definitions", "$vocabulary"),
    *("title", "description", "default", "examples", "deprecated", "readOnly", "writeOnly"),
    *("format", "contentEncoding", "contentMediaType", "contentSchema"),
    *("discriminator", "example", "externalDocs", "xml"),
}
_IN_EVERY_DIALECT = {
    *("$ref", "type", "enum", "const", "allOf", "anyOf", "oneOf", "not", "if", "then", "else"),
    *("multipleOf", "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "minLength", "maxLength", "pattern"),
    *("items", "contains", "minItems", "maxItems", "uniqueItems"),
    *("properties", "patternProperties", "additionalProperties", "propertyNames"),
    *("required", "dependencies", "minProperties", "maxProperties"),
}
_SINCE_2019 = {
    *("$anchor", "dependentRequired", "dependentSchemas", "minContains", "maxContains"),
    *("unevaluatedItems", "unevaluatedProperties"),
}
_KEYWORDS = {
    Dialect.DRAFT_07: _IN_EVERY_DIALECT | {"additionalItems"},
    Dialect.DRAFT_2019_09: _IN_EVERY_DIALECT | _SINCE_2019 | {"additionalItems", "$recursiveRef", "$recursiveAnchor"},
    Dialect.DRAFT_2020_12: _IN_EVERY_DIALECT | _SINCE_2019 | {"prefixItems", "$dynamicRef", "$dynamicAnchor"},
}
# The keywords that have an effect only beside another one.
_PARTNERS = {"then": "if", "else": "if", "minContains": "contains", "maxContains": "contains"}


def describe_ignored(schema: object) -> list[str]:
    """Return a sentence for each ignored keyword of a valid schema, with its JSON Pointer."""
    found = list(_ignored(schema)) if isinstance(schema, dict) else []
    sentences = [f"{pointer[-_MAX_POINTER_LENGTH:]} is ignored. {advice}" for pointer, advice in found[:MAX_WARNINGS]]
    if len(found) > MAX_WARNINGS:
        sentences.append(f"In all, {len(found):,} keywords are ignored.")
    return sentences


def _ignored(root: dict[str, object]) -> Iterator[tuple[str, str]]:
    ancestors = [("", DEFAULT_DIALECT)]
    for pointer, schema in walk_schema("", root):
        while not f"{pointer}/".startswith(f"{ancestors[-1][0]}/"):
            ancestors.pop()
        inherited = ancestors[-1][1]
        dialect = dialect_of(schema, inherited) or inherited
        ancestors.append((pointer, dialect))
        for keyword in schema:
            if advice := _advice(keyword, schema, dialect):
                yield f"{pointer}/{keyword.replace('~', '~0').replace('/', '~1')}", advice


def _advice(keyword: str, schema: dict[str, object], dialect: Dialect) -> str | None:
    """Explain why the keyword is ignored. Return None if it is not."""
    if keyword in _DESCRIPTIVE or keyword.startswith("x-"):
        return None
    if keyword not in _KEYWORDS[dialect]:
        return (
            f"It is not a keyword of JSON Schema {dialect.value.removeprefix('draft/')}. Check its spelling and place."
        )
    if dialect is Dialect.DRAFT_07 and "$ref" in schema and keyword != "$ref":
        return "Draft-07 ignores the keywords beside `$ref`. Move `$ref` into an `allOf`."
    if keyword in _PARTNERS and _PARTNERS[keyword] not in schema:
        return f"It needs `{_PARTNERS[keyword]}` beside it."
    return None
