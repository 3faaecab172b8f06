"""Each use of a dependency's private name has an upper bound or a fallback. See docs/decisions/dependencies.md."""

import ast
import re
import tomllib

from packaging.requirements import Requirement

from tests.docs.tree import ROOT

BOUNDED = {
    "aiokafka": {
        "kafka.py": "_client _metadata_update",
        "kafka_decoding.py": "_DefaultRecordBatchPy _MemoryRecordsPy",
    },
    "asyncpg": {"address.py": "_transport", "switchover.py": "_transport"},
}
WITH_FALLBACK = {
    "tls_buffers.py": "_pycurl",
    "_connections.py": "_pool _connections _requests _optional_thread_lock _close_connections "
    "_assign_requests_to_connections",
}
RELAYS_OWN = {
    "__main__.py": "_GUARDED_SCHEMA",
    "_forwarder.py": "_run",
    "_resource.py": "_client _operations",
}
STANDARD_LIBRARY = {
    "_SubParsersAction",
    "_asdict",
    "_current_frames",
    "_exit",
    "_field_defaults",
    "_fields",
    "_getframe",
    "_make",
    "_name_",
    "_replace",
    "_value_",
}

MAY_USE_PRIVATE_NAME = re.compile(r"\._(?<!self\._)[a-zA-Z]|import (?:\([^)]*|.*)\b_[a-zA-Z]|from _[a-z]")


def foreign_private_names(source):
    """Return the private names that a module imports or accesses, but does not define. `getattr` is not counted."""
    used, defined = set(), set()
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Attribute(value=ast.Name("self" | "cls"), attr=name) | ast.FunctionDef(name=name):
                defined.add(name)
            case ast.Attribute(attr=name):
                used.add(name)
            case ast.Import(names=names) | ast.ImportFrom(names=names):
                for each in names:
                    path = f"{getattr(node, 'module', '')}.{each.name}".lstrip(".")
                    used.update(() if path.startswith("relay") else path.split("."))
    return {name for name in used - defined - STANDARD_LIBRARY if re.match(r"_[a-zA-Z]", name)}


def test_every_private_name_is_listed():
    found = {
        (path.name, name)
        for directory in ("src", "clients/python/src")
        for path in (ROOT / directory).rglob("*.py")
        if MAY_USE_PRIVATE_NAME.search(source := path.read_text(encoding="utf-8"))
        for name in foreign_private_names(source)
    }
    lists = (*BOUNDED.values(), WITH_FALLBACK, RELAYS_OWN)

    assert found == {(file, name) for each in lists for file, names in each.items() for name in names.split()}


def test_packages_without_a_fallback_have_an_upper_bound():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    groups = (project["dependencies"], *project["optional-dependencies"].values())
    requirements = [Requirement(text) for group in groups for text in group]

    assert set(BOUNDED) <= {each.name for each in requirements if "<" in str(each.specifier)}
