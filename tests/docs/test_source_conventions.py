"""Tests for source conventions that the linters do not check."""

import re
from collections.abc import Iterator
from pathlib import Path

from tests.docs.tree import ROOT, SOURCE, modules, project_files

GENERIC_NAMES = {"utils", "util", "helpers", "helper", "common", "base", "manager", "misc"}
# Match a directive and the rest of its line. The reason must be there or in a comment on the previous line.
DIRECTIVE = re.compile(
    r"#\s*(?:noqa(?::\s*[A-Z]+\d+(?:\s*,\s*[A-Z]+\d+)*)?"
    r"|type:\s*ignore(?:\[[\w, -]+\])?"
    r"|pragma:\s*no (?:cover|branch))"
    r"(?P<reason>.*)$"
)


def _unexplained(path: Path) -> Iterator[int]:
    """Yield the numbers of the lines on which a checker is silenced and no reason is given."""
    before = ""
    for number, line in enumerate(path.read_text().splitlines(), start=1):
        found = DIRECTIVE.search(line)
        if found and not re.search(r"\w{3}", found["reason"]) and not before.lstrip().startswith("#"):
            yield number
        before = line


def test_no_module_has_a_generic_name():
    names = {part for module in modules() for part in module.relative_to(SOURCE).with_suffix("").parts}
    assert names & GENERIC_NAMES == set()


def test_every_silenced_check_has_a_reason_beside_it() -> None:
    silenced = [
        f"{path.relative_to(ROOT)}:{number}"
        for path in project_files()
        if path.suffix == ".py"
        for number in _unexplained(path)
    ]
    assert silenced == []
