"""Recognize a model that two schemas share, even if they name, word or place it differently.

A shape is a hash of a value's field names and listed values. It is comparable only within one process.
"""

from collections.abc import Sequence

from relay.domain.schemas.alternatives import Alternative, Reader

_DEPTH = 6


def shape_of(schema: object, reader: Reader) -> int | None:
    """Return the shape of a schema, or None if it has no fields. Raise `TooComplex` at the reader's limit."""
    known: dict[tuple[Alternative, int], int] = {}

    def of_value(schemas: Sequence[object], depth: int) -> int:
        alternatives = [each for each in reader.read(schemas) if each.type != "null"] if depth else []
        for each in alternatives:
            if (each, depth) not in known:
                fields = frozenset((name, of_value(inner, depth - 1)) for name, inner in each.fields.items())
                items = of_value(each.item(0), depth - 1) if each.type == "array" else None
                known[each, depth] = hash((fields, items, frozenset(each.values or ())))
        return hash(frozenset(known[each, depth] for each in alternatives))

    has_fields = any(each.fields for each in reader.read([schema]))
    return of_value([schema], _DEPTH) if has_fields else None
