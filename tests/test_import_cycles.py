"""The server and the clients have no import cycle, not even through a local, type-only or lazy import."""

import re
from graphlib import TopologicalSorter
from importlib.util import find_spec
from pathlib import Path

import grimp
import pytest

from scripts.install_test_tools import ROOT

LAZY_IMPORT = re.compile(r"""\b(?:import_module|LazyModule)\(\s*"([\w.]+)"\s*\)""")


def lazy_imports(package):
    """Return the names that each of a package's modules imports with a literal call."""
    directory = Path(find_spec(package).origin).parent
    names_by_module = {}
    for file in directory.rglob("*.py"):
        module = ".".join(file.relative_to(directory.parent).with_suffix("").parts).removesuffix(".__init__")
        names_by_module[module] = LAZY_IMPORT.findall(file.read_text("utf-8"))
    return names_by_module


def test_lazy_imports_are_found():
    assert "relay.process.errors" in lazy_imports("relay")["relay.cli.main"]


@pytest.mark.parametrize("package", ["relay", "relay_client"])
def test_python(package):
    # import-linter's contract for cycles compares only siblings, so it would miss a cycle through `__init__`.
    graph = grimp.build_graph(package, cache_dir=None)
    imports = {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}
    assert any(imports.values())
    for module, names in lazy_imports(package).items():
        imports.setdefault(module, set()).update(names)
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
