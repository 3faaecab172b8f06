"""Tests that the text which users see cites no file of the repository, because an installed Relay lacks them."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from relay.operations.ops import write_ops_files
from tests.docs.tree import ROOT, SOURCE, project_files
from tests.support.servers.prometheus import alerts

CITATION = re.compile(
    r"(?<![\w/.-])(?:docs|examples|scripts|tests|benchmarks)/[\w/.-]*\w|\b(?:README|CONTRIBUTING|CHANGELOG|SECURITY)\.md"
)
CLIENTS = (ROOT / "clients" / "python" / "src", ROOT / "clients" / "typescript" / "src")
COMMENTS = {
    ".md": r"(?s)<!--.*?-->",
    ".html": r"(?s)\{#.*?#\}",
    ".sql": r"--.*",
    ".js": r"(?m)^\s*//.*",
    ".ts": r"(?m)^\s*//.*",
}
SHIPPED = {".py", ".html", ".sql", ".js", ".ts"}
# A command's docstring is its help text, which the generated reference repeats.
HELP_TEXTS = ROOT / "docs" / "reference" / "cli.md"


def _strings(source: str) -> Iterator[str]:
    """Yield a module's string literals, except docstrings."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in docstrings:
            yield node.value


def _citations(path: Path) -> list[str]:
    text = path.read_text(encoding="utf-8")
    if not CITATION.search(text):
        return []
    if path.suffix == ".py":
        text = "\n".join(_strings(text))
    elif path.suffix in COMMENTS:
        text = re.sub(COMMENTS[path.suffix], "", text)
    return CITATION.findall(text)


def test_no_message_help_text_or_page_cites_a_file_of_the_repository():
    shipped = [
        path
        for path in project_files()
        if path.suffix in SHIPPED and any(path.is_relative_to(root) for root in (SOURCE, *CLIENTS))
    ]
    cited = {str(path.relative_to(ROOT)): found for path in (*shipped, HELP_TEXTS) if (found := _citations(path))}
    assert cited == {}


def test_ops_files_cite_only_each_other(tmp_path):
    written = write_ops_files(tmp_path, overwrite=False)
    assert {each for path in written for each in _citations(path) if tmp_path / each not in written} == set()


def test_runbook_annotations_and_links_lead_to_sections_of_the_written_runbooks(tmp_path):
    write_ops_files(tmp_path, overwrite=False)
    (name,) = {each["annotations"]["runbook"].partition("#")[0] for each in alerts().values()}
    text = (tmp_path / name).read_text(encoding="utf-8")
    sections = {"#" + each.lower().replace(" ", "-") for each in re.findall(r"(?m)^#+ (.+)", text)}
    assert {"#" + each["annotations"]["runbook"].rpartition("#")[2] for each in alerts().values()} <= sections
    assert set(re.findall(r"\]\((.+?)\)", text)) <= sections


@pytest.mark.parametrize(
    ("name", "text", "cited"),
    [
        ("error.py", 'raise Error(f"{cause}. See docs/guides/notices.md.")', ["docs/guides/notices.md"]),
        ("module.py", '"""See docs/internals/sql.md."""\nASSETS = "/docs/static"  # See docs/internals/sql.md.', []),
        ("page.html", "{# See docs/internals/sql.md. #}<p>Run examples/receiver.py.</p>", ["examples/receiver.py"]),
        ("function.sql", "raise exception 'See README.md'; -- See docs/internals/sql.md.", ["README.md"]),
    ],
)
def test_a_citation_counts_unless_it_is_in_a_comment(tmp_path, name, text, cited):
    (tmp_path / name).write_text(text)
    assert _citations(tmp_path / name) == cited
