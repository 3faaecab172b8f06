"""Neither client has an import cycle, not even through a local or type-only import."""

import re
from graphlib import TopologicalSorter

import grimp

from scripts.install_test_tools import ROOT


def test_python():
    # import-linter's contract for cycles compares only siblings, so it would miss a cycle through `__init__`.
    graph = grimp.build_graph("relay_client", cache_dir=None)
    imports = {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}
    assert "relay_client._client" in imports["relay_client"]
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
