"""The types with which mypy checks the commands' use of API responses."""

import ast
from pathlib import Path

import pytest

from scripts.generate_responses import TARGET, generate
from scripts.generate_typescript import client_document


def test_the_types_match_the_openapi_document():
    assert generate(client_document()) == TARGET.read_text(encoding="utf-8"), "run `make reference`"


def untyped_responses(source):
    """Return the lines where mypy would accept any key: a call that is read directly, or assigned without a type."""
    lines = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Subscript | ast.Attribute | ast.Assign) and isinstance(node.value, ast.Call):
            function = ast.unparse(node.value.func)
            if function.endswith((".call", "post_idempotent")):
                lines.append(node.lineno)
    return lines


@pytest.mark.parametrize(
    "source",
    [
        'relay.call("GET", path)["id"]',
        'declared_earlier = relay.call("GET", path)',
        'post_idempotent(relay, path, None).get("id")',
    ],
)
def test_an_untyped_response_is_recognized(source):
    assert untyped_responses(source) == [1]


def test_commands_state_the_type_of_a_response_before_they_read_it():
    files = sorted(Path(TARGET.parent, "cli").rglob("*.py"))
    assert files
    untyped = [f"{file}:{line}" for file in files for line in untyped_responses(file.read_text(encoding="utf-8"))]
    assert untyped == []
