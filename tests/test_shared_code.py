"""No test module is another's library. Shared code belongs in a helper module."""

import ast

import pytest

from scripts.install_test_tools import ROOT


def imported_test_modules(source):
    """Return the source's imports of, or from, a `test_` module of this suite."""
    names = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            names += [f"{node.module}.{alias.name}" for alias in node.names]
    return [name for name in names if name.startswith("tests.") and ".test_" in name]


@pytest.mark.parametrize(
    "source",
    [
        "import tests.store.test_queue",
        "from tests.store import test_queue",
        "from tests.store.test_queue import claim",
        "def helper():\n    from tests.store.test_queue import claim",
    ],
)
def test_every_form_of_import_is_found(source):
    assert imported_test_modules(source)


def test_no_module_imports_a_test_module():
    files = [file for directory in ("tests", "benchmarks", "scripts") for file in (ROOT / directory).rglob("*.py")]
    imports = {str(file.relative_to(ROOT)): imported_test_modules(file.read_text("utf-8")) for file in files}
    assert {file: names for file, names in imports.items() if names} == {}
