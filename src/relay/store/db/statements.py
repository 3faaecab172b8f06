"""Load the named SQL statements from the `.sql` files beside the store's modules.

Each statement starts with a `-- name:` line. The comments below that line declare its parameters, the indexes that it
must use, and whether it must check a lease token. Tests verify those declarations. No SQL is assembled at run time.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path

_NAME = re.compile(r"^-- name: ([a-z_]+)$", re.MULTILINE)
_PARAMETERS = re.compile(r"^-- parameters:((?:.|\n-- )*?)\n-- index:", re.MULTILINE)
_INDEX = re.compile(r"^-- index: (.+)$", re.MULTILINE)
_FENCED = re.compile(r"^-- fenced", re.MULTILINE)
_COMMENT = re.compile(r"^\s*--.*\n", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class Statement:
    """A named SQL statement.

    `parameters` describes $1, $2 and so on. The query plan must use one index from each set in `indexes`. `fenced`
    means that the statement updates a leased delivery, so it must check the lease token.
    """

    name: str
    text: str
    parameters: tuple[str, ...]
    indexes: tuple[frozenset[str], ...]
    fenced: bool


def parse(source: str) -> list[Statement]:
    """Split a `.sql` file into statements. Raise `ValueError` if one is missing its header lines."""
    parts = _NAME.split(source)[1:]
    return [_statement(name, body) for name, body in zip(parts[::2], parts[1::2], strict=True)]


def _statement(name: str, body: str) -> Statement:
    parameters = _PARAMETERS.search(body)
    if parameters is None:
        raise ValueError(f"statement {name} is missing its `-- parameters:` or `-- index:` line")
    index = _INDEX.search(body)
    return Statement(
        name=name,
        text=_COMMENT.sub("", body).strip().rstrip(";"),
        parameters=_split_list(parameters[1].replace("\n--", " ")),
        indexes=tuple(frozenset(each.split(" or ")) for each in _split_list(index[1])) if index else (),
        fenced=bool(_FENCED.search(body)),
    )


def _split_list(text: str) -> tuple[str, ...]:
    return tuple(part.strip() for part in text.split(",") if part.strip())


def statement_files() -> list[Path]:
    """Return the `.sql` files in the store's Python subpackages. This excludes migrations and SQL functions."""
    packages = (marker.parent for marker in Path(__file__).parents[1].glob("*/__init__.py"))
    return sorted(file for package in packages for file in package.glob("*.sql"))


@cache
def load() -> Mapping[str, Statement]:
    """Return all statements by name. Raise `ValueError` if a name is used twice."""
    found: dict[str, Statement] = {}
    for file in statement_files():
        for statement in parse(file.read_text(encoding="utf-8")):
            if statement.name in found:
                raise ValueError(f"two statements are named {statement.name}")
            found[statement.name] = statement
    return found


def text(name: str) -> str:
    return load()[name].text
