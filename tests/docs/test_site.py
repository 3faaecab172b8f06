"""The manual's lists look the same on GitHub and on the built site.

GitHub follows CommonMark. The site uses Python-Markdown, which has stricter rules for lists.
"""

import pytest
from markdown_it import MarkdownIt
from markdown_it.tree import SyntaxTreeNode

from tests.docs.tree import ROOT

BLOCK_PARSER = MarkdownIt("commonmark").disable("inline")
LISTS = ("ordered_list", "bullet_list")
ITEM_INDENT = 4


def _indent(line):
    return len(line) - len(line.lstrip())


def _list_problems(text):
    """Yield the line number and the remedy for each list that the site would break or renumber."""
    lines = text.splitlines()
    for node in SyntaxTreeNode(BLOCK_PARSER.parse(text)).walk():
        if node.type in LISTS:
            start, previous = node.map[0], node.previous_sibling
            if "start" in node.attrs:
                yield start + 1, "start at 1, or indent the text between the steps"
            if node.parent.is_root and previous and previous.type == "paragraph" and lines[start - 1]:
                yield start + 1, "put a blank line before the list"
        elif node.type == "list_item":
            required = _indent(lines[node.map[0]]) + ITEM_INDENT
            for block in node.children[1:]:
                if _indent(lines[block.map[0]]) < required:
                    yield block.map[0] + 1, f"indent by {required} spaces"


def test_lists_keep_their_structure_on_the_site():
    problems = []
    for page in sorted((ROOT / "docs").rglob("*.md")):
        for line, remedy in _list_problems(page.read_text()):
            problems.append(f"{page.relative_to(ROOT)}:{line}: {remedy}")

    assert problems == []


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        ("1. One\n\n    ```sh\n    true\n    ```\n\n2. Two\n   continued", []),
        ("1. One\n\n   ```sh\n   true\n   ```\n\n2. Two", [3]),
        ("1. One\n\n   A paragraph.\n\n2. Two", [3]),
        ("1. One\n\nA paragraph.\n\n2. Two", [5]),
        ("- One\n  - Nested", [2]),
        ("Steps:\n1. One", [2]),
    ],
)
def test_broken_lists_are_found(text, lines):
    assert [line for line, _ in _list_problems(text)] == lines
