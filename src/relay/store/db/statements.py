"""Load the named SQL statements from the `.sql` files beside the store's modules.

Each statement starts with a `-- name:` line. The comments below that line declare its parameters, the indexes that it
must use, and whether it must check a lease token. Tests verify those declarations. No SQL is assembled at run time.
Where statements share SQL, the line `-- include: NAME` stands for the file `fragments/NAME.sql`.
`relay.store.jobs.kinds` explains the blocks that start with `-- for each job`.

A statement refers to its parameters either by position (`$1`) or by name (`$tenant`). A name is the first word of the
parameter's declaration, and is replaced with its position on loading. A statement with three or more parameters must
name them. `relay.store.db.calls` runs statements.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from relay.store.jobs.kinds import repeat_for_jobs

STORE_DIRECTORY = Path(__file__).parents[1]
SCHEMA_FILE = "schema.sql"
"""The file that defines a feature's tables."""
MAX_POSITIONAL_ARGUMENTS = 8
"""A statement with more parameters takes its arguments only by name."""

_NAME = re.compile(r"^-- name: ([a-z_]+)$", re.MULTILINE)
# The list of parameters can continue on further comment lines, up to the `-- index:` line.
_PARAMETERS = re.compile(r"^-- parameters:((?:.|\n-- )*?)\n-- index:", re.MULTILINE)
_INDEX = re.compile(r"^-- index: (.+)$", re.MULTILINE)
_FENCED = re.compile(r"^-- fenced", re.MULTILINE)
_INCLUDE = re.compile(r"^ *-- include: (\w+)\n", re.MULTILINE)
_COMMENT = re.compile(r"^\s*--.*\n", re.MULTILINE)
_NAMED_PARAMETER = re.compile(r"\$([a-z]\w*)")
_POSITIONAL_PARAMETER = re.compile(r"\$\d")


@dataclass(frozen=True, slots=True)
class Statement:
    """A named SQL statement.

    `parameters` describes $1, $2 and so on, and `parameter_names` has their names if the statement uses names. The
    query plan must use one index from each set in `indexes`. `fenced` means that the statement updates a leased
    delivery, so it must check the lease token.
    """

    name: str
    text: str
    parameters: tuple[str, ...]
    parameter_names: tuple[str, ...]
    indexes: tuple[frozenset[str], ...]
    fenced: bool


def parse(source: str) -> list[Statement]:
    """Split a `.sql` file into statements. Raise `ValueError` if a header is missing or incorrect."""
    parts = _NAME.split(repeat_for_jobs(source))[1:]  # Names alternate with bodies.
    return [_statement(name, body) for name, body in zip(parts[::2], parts[1::2], strict=True)]


def _statement(name: str, body: str) -> Statement:
    body = _INCLUDE.sub(lambda match: (STORE_DIRECTORY / f"fragments/{match[1]}.sql").read_text("utf-8"), body)
    parameters = _PARAMETERS.search(body)
    if parameters is None:
        raise ValueError(f"statement {name} is missing its `-- parameters:` or `-- index:` line")
    index = _INDEX.search(body)
    declared = _split_list(parameters[1].replace("\n--", " "))
    sql, parameter_names = _number_parameters(name, _COMMENT.sub("", body).strip().rstrip(";"), declared)
    # Commas separate the required indexes, and "or" separates alternatives, as in `keys_page or keys_name`.
    requirements = _split_list(index[1]) if index else ()
    return Statement(
        name=name,
        text=sql,
        parameters=declared,
        parameter_names=parameter_names,
        indexes=tuple(frozenset(choices.split(" or ")) for choices in requirements),
        fenced=bool(_FENCED.search(body)),
    )


def _number_parameters(name: str, sql: str, declared: tuple[str, ...]) -> tuple[str, tuple[str, ...]]:
    """Replace each `$name` with its position. Return the SQL and the names in order, if it uses any."""
    used = sorted(set(_NAMED_PARAMETER.findall(sql)))
    if not used:
        return sql, ()
    if _POSITIONAL_PARAMETER.search(sql):
        raise ValueError(f"statement {name} mixes named and positional parameters")
    names = tuple(declaration.split()[0] for declaration in declared)
    if sorted(names) != used:
        raise ValueError(f"statement {name} declares the parameters {sorted(names)}, but uses {used}")
    return _NAMED_PARAMETER.sub(lambda match: f"${names.index(match[1]) + 1}", sql), names


def _split_list(text: str) -> tuple[str, ...]:
    return tuple(part.strip() for part in text.split(",") if part.strip())


def statement_files() -> list[Path]:
    """Return the `.sql` files in the store's Python subpackages. This excludes schemas, migrations and functions."""
    files: list[Path] = []
    for marker in STORE_DIRECTORY.glob("*/__init__.py"):
        files += marker.parent.glob("*.sql")
    return sorted(file for file in files if file.name != SCHEMA_FILE)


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


def bind(name: str, /, *positional: object, **arguments: object) -> tuple[str, *tuple[Any, ...]]:
    """Return a statement's SQL followed by its arguments in order, for `connection.fetch(*bind(...))`.

    Raise `TypeError` if a named argument is missing or unknown.
    """
    statement = load()[name]
    if positional and len(statement.parameter_names) > MAX_POSITIONAL_ARGUMENTS:
        raise TypeError(f"statement {name} takes its arguments by name")
    try:
        values = positional or tuple(map(arguments.pop, statement.parameter_names))
    except KeyError as error:
        raise TypeError(f"statement {name} needs the argument {error}") from None
    if arguments:
        raise TypeError(f"statement {name} has no parameter named {', '.join(arguments)}")
    return statement.text, *values
