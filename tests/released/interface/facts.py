"""Facts, their files, and the comparison of two snapshots.

A fact is a key with a JSON value. A new key is compatible; a missing key or a different value is a breaking change.
Collectors therefore give a key of its own to each member of a set that may grow, such as an enum value. They store a
set that must not grow, such as the required fields of a request, as one value.
"""

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

Fact = tuple[str, Any]
Facts = dict[str, Any]

# A released fact with this value only has to exist.
ANY = "<any>"

_JSON_TYPES = {dict: "object", list: "array", str: "string", bool: "boolean", int: "number", float: "number"}


def to_facts(pairs: Iterable[Fact]) -> Facts:
    """Build a surface from a collector's output. A key may repeat only with the same value."""
    facts: Facts = {}
    for key, value in pairs:
        if _differ(facts.setdefault(key, value), value):
            raise ValueError(f"Conflicting values for '{key}': {facts[key]!r} and {value!r}")
    return facts


def breaking_changes(released: Facts, current: Facts) -> list[str]:
    """Describe each released fact that is now missing or different."""
    changes = []
    for key, value in sorted(released.items()):
        if key not in current:
            changes.append(f"removed: {key}")
        elif value != ANY and _differ(current[key], value):
            changes.append(f"changed: {key}: was {_encode(value)}, is {_encode(current[key])}")
    return changes


def json_shape(label: str, document: Any) -> Iterator[Fact]:
    """Yield the type at each path of a JSON document. The type is unknown at a path that has only nulls."""
    types = defaultdict(set)
    for path, value in json_paths(document):
        types[path].add(_JSON_TYPES.get(type(value)))
    for path, found in types.items():
        yield f"{label} {path}", " or ".join(sorted(found - {None})) or ANY


def json_paths(value: Any, path: str = "$") -> Iterator[tuple[str, Any]]:
    """Yield every value of a JSON document with its path. The items of an array share one path."""
    yield path, value
    if isinstance(value, dict):
        for name, member in value.items():
            yield from json_paths(member, f"{path}.{name}")
    elif isinstance(value, list):
        for item in value:
            yield from json_paths(item, f"{path}[]")


def write_snapshot(release: Path, snapshot: dict[str, Facts]) -> None:
    """Write one JSON file per surface, sorted and with one fact per line."""
    directory = release / "interface"
    directory.mkdir(parents=True, exist_ok=True)
    for surface, facts in snapshot.items():
        lines = ",\n".join(f"  {json.dumps(key)}: {_encode(value)}" for key, value in sorted(facts.items()))
        (directory / f"{surface}.json").write_text(f"{{\n{lines}\n}}\n")


def read_snapshot(release: Path) -> dict[str, Facts]:
    return {file.stem: json.loads(file.read_text()) for file in sorted(release.glob("interface/*.json"))}


def _differ(first: Any, second: Any) -> bool:
    if repr(first) == repr(second):  # This is true of nearly every fact, and much cheaper than encoding it.
        return False
    return _encode(first) != _encode(second)


def _encode(value: Any) -> str:
    """Return canonical JSON, in which 1.0 equals 1 but true does not."""
    return json.dumps(json.loads(json.dumps(value), parse_float=_parse_number), sort_keys=True)


def _parse_number(text: str) -> float:
    number = float(text)
    return int(number) if number.is_integer() else number
