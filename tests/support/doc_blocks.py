"""Parse the code blocks in the README and the docs.

A comment before a block says how it is tested. ``<!-- run: tests/… -->`` names the test that runs it, and ``<!-- not
run: … -->`` explains why none can. ``tests/system/test_doc_examples.py`` runs the shell commands and queries that have
no comment. Generated sections have no comments. ``tests/support/reader.py`` has the comments of the pages that start
their own Relay and show their output.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from textwrap import dedent

from tests.docs.tree import ROOT

SHELL, QUERY = "sh", "sql"
DIAGRAM = "mermaid"
RUN, NOT_RUN = "run", "not run"
SERVER, OUTPUT, FILE, ANSWER = "server terminal", "output", "file", "answer"

_FENCE = re.compile(r" *```(\w*)")
_MARK = re.compile(rf"<!-- ({RUN}|{NOT_RUN}|{SERVER}|{OUTPUT}|{FILE}|{ANSWER})(?:: (.+))? -->")
_SECTION_START = re.compile(r"<!-- (?:generated: )?(\w+)(?:: made by .*)? -->")
_SECTION_END = re.compile(r"<!-- (?:\w+: )?end -->")


@dataclass(frozen=True, slots=True)
class CodeBlock:
    """A code block. `mark` and `note` come from its comment, and `section` names the generated section around it."""

    page: str
    line: int
    language: str
    text: str
    mark: str
    note: str
    section: str

    def __str__(self) -> str:
        return f"{self.page}:{self.line}"


def pages() -> list[Path]:
    """Return the README and every page of the docs."""
    return [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]


def blocks(page: Path) -> Iterator[CodeBlock]:
    """Yield a page's code blocks in order."""
    before, section, language = "", "", ""
    inside: list[str] | None = None
    for number, line in enumerate(page.read_text(encoding="utf-8").splitlines(), start=1):
        fence = _FENCE.match(line)
        if inside is not None and fence is None:
            inside.append(line)
        elif fence is not None and inside is None:
            inside, language = [], fence[1]
        elif inside is not None:
            mark = _MARK.fullmatch(before.strip())
            kind, note = mark.groups("") if mark else ("", "")
            text = dedent("\n".join(inside))
            yield CodeBlock(str(page.relative_to(ROOT)), number - len(inside) - 1, language, text, kind, note, section)
            inside, before = None, ""
        elif _MARK.fullmatch(line.strip()):
            before = line
        elif line.strip():
            before = line
            section = (
                ""
                if _SECTION_END.fullmatch(line)
                else (start[1] if (start := _SECTION_START.fullmatch(line)) else section)
            )


def starts_relay(page: Path) -> bool:
    """Return whether a page's reader starts Relay, so that the page needs no prepared one."""
    return any(each.mark == SERVER for each in blocks(page))


def all_blocks() -> list[CodeBlock]:
    return [block for page in pages() for block in blocks(page)]


def block(page: str, prefix: str) -> CodeBlock:
    """Return the block that has a line with this prefix. Raises `ValueError` unless exactly one block matches."""
    (found,) = (each for each in blocks(ROOT / page) if re.search(rf"^{re.escape(prefix)}", each.text, re.MULTILINE))
    return found
