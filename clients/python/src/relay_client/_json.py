"""Serialize values as JSON without changing their meaning.

Equal input gives equal bytes in every process, because Relay compares the bytes when an idempotency key is reused.
For the same reason, JSON's own types must stay exactly as a compact `json.dumps` writes them. That function cannot
write a `Decimal` as a number and does not notice colliding keys, so this module walks the value itself.
"""

import dataclasses
import json
import math
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from collections.abc import Set as AbstractSet
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from functools import partial
from json.encoder import encode_basestring
from typing import Any
from uuid import UUID

type Encoder = Callable[[Any], object] | type[json.JSONEncoder]
"""A function like the `default` of `json.dumps`, or a class that has one."""


@dataclasses.dataclass(frozen=True, slots=True)
class _Unordered:
    """The members of a set, which are sorted by their JSON text."""

    members: Iterable[object]


def dumps(value: object, encoder: Encoder | None = None) -> bytes:
    """Return compact JSON in UTF-8. Raise `TypeError` or `ValueError` if the value has no JSON form."""
    if encoder is not None and not callable(encoder):
        raise TypeError("`encoder` must be a function or a subclass of json.JSONEncoder.")
    is_class = isinstance(encoder, type) and issubclass(encoder, json.JSONEncoder)
    default: Any = encoder
    try:
        text = _write(value, default().default if is_class else default)
    except RecursionError:
        raise ValueError("The value contains itself or is nested too deeply.") from None
    return text.encode(errors="backslashreplace")  # This turns a lone surrogate into its JSON escape.


def schema_encoder(value: Any) -> object:
    """Encode a Pydantic model as its JSON Schema describes it: with aliases, and with decimals as strings.

    Pass this function as `encoder`. A decimal outside a model also becomes a string.
    """
    if isinstance(value, Decimal):
        return _literal(value)
    dump = _pydantic_dump(value)
    return value if dump is None else _dump_model(value, partial(dump, by_alias=True))


def _write(value: object, default: Callable[[Any], object] | None) -> str:
    if isinstance(value, str):
        return encode_basestring(value)
    if value is None or isinstance(value, (int, float)):
        return _literal(value)
    if isinstance(value, dict):
        members: dict[str, str] = {}
        for key, member in value.items():
            name = encode_basestring(key) if isinstance(key, str) else _key(key, default)
            if name in members:
                raise ValueError(f"Two keys of one dictionary both become {name} in JSON. Rename one.")
            members[name] = f"{name}:{_write(member, default)}"
        return f"{{{','.join(members.values())}}}"
    if isinstance(value, (list, tuple)):
        items = []
        for item in value:
            items.append(_write(item, default))
        return f"[{','.join(items)}]"
    return _write_other(value, default)


def _write_other(value: object, default: Callable[[Any], object] | None) -> str:
    if isinstance(value, _Unordered):
        return f"[{','.join(sorted(_write(member, default) for member in value.members))}]"
    replacement, declined = value, None
    if default is not None:
        try:
            replacement = default(value)
        except TypeError as error:
            declined = error
    if replacement is None:  # The encoder may have meant to hide the value, or may have overlooked its type.
        raise TypeError(
            f"The encoder returned None for a value of type {type(value).__name__}. Return a replacement, or the value "
            "itself for the default handling. To send null, put None in the payload."
        )
    if type(replacement) is not type(value):
        return _write(replacement, default)
    value = replacement  # For example, a rounded Decimal. It must not go to the encoder again.
    if isinstance(value, Decimal):
        return _literal(value)
    converted = _convert(value)
    if converted is NotImplemented:
        raise TypeError(
            f"A value of type {type(value).__name__} has no JSON form. Convert it, or pass an `encoder` that does."
        ) from declined
    return _write(converted, default)


def _literal(value: float | Decimal | None) -> str:
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, int):
        return int.__repr__(value)
    if isinstance(value, float) and math.isfinite(value):
        return float.__repr__(value)
    if isinstance(value, Decimal) and value.is_finite():
        return Decimal.__str__(value)
    raise ValueError(f"JSON has no {value}. Send None or a string instead.")


def _key(key: object, default: Callable[[Any], object] | None) -> str:
    text = _write(key, default)
    if text[0] in "[{":
        raise TypeError(f"A value of type {type(key).__name__} cannot be a key in JSON. Convert it to a string.")
    return text if text[0] == '"' else f'"{text}"'


def _convert(value: Any) -> object:
    """Return a simpler value with the same meaning, or `NotImplemented`."""
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, UUID):
        return str(value)
    if isinstance(value, date | time) and value == value:  # noqa: PLR0124 - pandas' NaT is a datetime, but like NaN
        return value.isoformat()
    if isinstance(value, timedelta):
        seconds, rest = divmod(abs(value), timedelta(seconds=1))
        fraction = f".{rest.microseconds:06}".rstrip(".0")
        return f"{'-' if value.days < 0 else ''}PT{seconds}{fraction}S"
    if isinstance(value, AbstractSet):
        return _Unordered(value)
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, deque):
        return list(value)
    return _convert_record(value)


def _convert_record(value: Any) -> object:
    """Convert a model or a dataclass, or return `NotImplemented`."""
    if dump := _pydantic_dump(value):
        return _dump_model(value, dump)
    if dataclasses.is_dataclass(type(value)):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    return NotImplemented


def _pydantic_dump(value: Any) -> Callable[..., object] | None:
    """Return the function that dumps a Pydantic model or dataclass, or None for any other value."""
    if hasattr(type(value), "model_dump"):
        return partial(value.model_dump)
    serializer = vars(type(value)).get("__pydantic_serializer__")
    return partial(serializer.to_python, value) if serializer else None


def _dump_model(model: Any, dump: Callable[..., object]) -> object:
    """Convert a Pydantic model or dataclass with its own JSON serializers."""
    _load_fields(model)
    exact = dump()
    try:
        dumped = _restore(dump(mode="json"), exact)
    except ValueError as error:
        if "unknown type" not in str(error):
            raise
        dumped = exact  # The caller passes the value of that type to the encoder, or reports it.
    _check_not_emptied(model, dumped)
    fields = getattr(type(model), "model_fields", ())
    if isinstance(dumped, dict):  # SQLModel loads fields in an order that differs between processes.
        return {name: dumped[name] for name in fields if name in dumped} | dumped
    return dumped


def _load_fields(value: Any) -> None:
    """Read every model's fields. SQLModel unloads them at a commit, and Pydantic would then dump `{}`."""
    if isinstance(value, dict | list | tuple):
        for member in value.values() if isinstance(value, dict) else value:
            _load_fields(member)
    for name in getattr(type(value), "model_fields", ()):
        _load_fields(vars(value)[name] if name in vars(value) else getattr(value, name, None))


def _check_not_emptied(value: Any, dumped: object) -> None:
    """Reject a nested model that became `{}`. Pydantic dumps only the fields of the class in the annotation."""
    pairs: Iterable[tuple[object, object]] = ()
    if isinstance(value, list | tuple) and isinstance(dumped, list):
        pairs = zip(value, dumped, strict=False)
    elif isinstance(value, dict) and isinstance(dumped, dict):
        pairs = zip(value.values(), dumped.values(), strict=False)
    elif getattr(type(value), "__pydantic_root_model__", False):
        pairs = [(value.root, dumped)]
    elif isinstance(dumped, dict) and (fields := getattr(type(value), "model_fields", None)):
        if not dumped and value.model_dump(mode="json"):
            raise TypeError(
                f"Pydantic serializes a nested {type(value).__name__} as {{}}. Annotate its field with that class, or "
                "with `SerializeAsAny`."
            )
        pairs = [
            (vars(value).get(name), dumped.get(name, dumped.get(field.serialization_alias)))
            for name, field in fields.items()
        ]
    for pair in pairs:
        _check_not_emptied(*pair)


def _restore(dumped: object, exact: object) -> object:
    """Undo three effects of Pydantic's JSON mode: quoted decimals, NaN as null, and sets in an arbitrary order."""
    if isinstance(exact, Decimal) and dumped == str(exact):
        return exact
    if isinstance(exact, float) and dumped is None and not math.isfinite(exact):
        return exact
    if isinstance(dumped, dict) and isinstance(exact, dict):
        if len(set(map(str, exact))) < len(exact):
            return exact  # Pydantic merged colliding keys. The caller reports them.
        if len(dumped) != len(exact):  # A JSON serializer added or removed keys.
            return {key: _restore(member, exact.get(key)) for key, member in dumped.items()}
        pairs = zip(dumped.items(), exact.values(), strict=True)
        return {key: _restore(member, original) for (key, member), original in pairs}
    if isinstance(dumped, list) and isinstance(exact, AbstractSet):
        originals = {str(member): member for member in exact}
        return _Unordered([_restore(member, originals.get(str(member))) for member in dumped])
    if isinstance(dumped, list) and isinstance(exact, list | tuple | deque) and len(dumped) == len(exact):
        return list(map(_restore, dumped, exact, strict=True))
    return dumped
