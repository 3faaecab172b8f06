"""The types with which mypy checks the commands' use of API responses."""

import ast
from pathlib import Path

import pytest

from scripts.generate_responses import TARGET, generate
from scripts.generate_typescript import client_document


def test_the_types_match_the_openapi_document():
    assert generate(client_document()) == TARGET.read_text(encoding="utf-8"), "run `make reference`"


def unnamed_responses(source):
    """Return the lines that read a field straight from a call. mypy demands a type only for a result with a name."""
    lines = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Subscript | ast.Attribute) and isinstance(node.value, ast.Call):
            function = ast.unparse(node.value.func)
            if function.endswith((".call", "post_idempotent")):
                lines.append(node.lineno)
    return lines


@pytest.mark.parametrize("source", ['relay.call("GET", path)["id"]', 'post_idempotent(relay, path, None).get("id")'])
def test_an_unnamed_response_is_recognized(source):
    assert unnamed_responses(source) == [1]


def test_commands_name_a_response_before_they_read_it():
    files = sorted(Path(TARGET.parent, "cli").rglob("*.py"))
    assert files
    unnamed = [f"{file}:{line}" for file in files for line in unnamed_responses(file.read_text(encoding="utf-8"))]
    assert unnamed == []
