"""Files in the source checkout of the importable Relay."""

import re
from importlib.util import find_spec
from pathlib import Path

_TABLE_ROW = re.compile(r"^\| *`(\w+)` *\|(.*)\| *$", re.MULTILINE)


def root() -> Path:
    return Path(find_spec("relay").origin).parents[2]


def reference_rows(known_name: str) -> list[list[str]]:
    """Return the cells of each table row that starts with a name, from the pages that have a row for `known_name`.

    Finding a page by its content allows it to be moved and its headings to be reworded.
    """
    rows = []
    for page in sorted(root().glob("docs/**/*.md")):
        found = _TABLE_ROW.findall(page.read_text(encoding="utf-8"))
        if any(name == known_name for name, _ in found):
            rows += [[name, *(cell.strip(" `") for cell in cells.split("|"))] for name, cells in found]
    return rows
