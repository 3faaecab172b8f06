"""Find the event types that a payload's schema names, in a field such as `type`."""

from relay.domain.schemas.alternatives import Reader, TooComplex
from relay.domain.schemas.references import References

_MAX_STEPS = 100_000


def named_types(schema: object, field: str, references: References | None = None) -> list[str]:
    """Return the texts that a top-level field can have. The list is empty unless the schema lists all of them.

    `references` are those of the schema's document, if it is in one.
    """
    reader = Reader(references or References(schema), _MAX_STEPS)
    try:
        lists = [reader.field_values(each, field) for each in reader.read([schema]) if each.can_be("object")]
    except TooComplex:
        return []
    if None in lists:
        return []
    values = [value for listed in lists for value in (listed or {}).values() if value is not None]
    texts = [value for value in values if isinstance(value, str)]
    return list(dict.fromkeys(texts)) if len(texts) == len(values) else []
