"""The server and the clients have no import cycle, not even through a local or type-only import."""

import re
from graphlib import TopologicalSorter

import grimp
import pytest

from scripts.install_test_tools import ROOT


@pytest.mark.parametrize("package", ["relay", "relay_client"])
def test_python(package):
    # import-linter's contract for cycles compares only siblings, so it would miss a cycle through `__init__`.
    graph = grimp.build_graph(package, cache_dir=None)
    imports = {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}
    assert any(imports.values())
    TopologicalSorter(imports).prepare()  # Raises `CycleError`, which lists the modules.


def test_typescript():
    relative_import = re.compile(r"""\b(?:from|import)\s*\(?\s*["'](\.[^"']+)\.js["']""")
    source = ROOT / "clients/typescript/src"
    imports = {
        file: {(file.parent / f"{name}.ts").resolve() for name in relative_import.findall(file.read_text("utf-8"))}
        for file in source.rglob("*.ts")
    }
    assert source / "web.ts" in imports[source / "index.ts"]
    TopologicalSorter(imports).prepare()
