"""Every way to change something, and the stakes that `ways.txt` gives it."""

import ast
from pathlib import Path

from scripts.docs.cli_reference import commands
from tests.docs.tree import ROOT
from tests.gateway.api.scopes.routes import ALLOWED

SOURCE = ROOT / "src/relay"

_ROWS = (line.rpartition(" ") for line in Path(__file__).with_name("ways.txt").read_text().splitlines())
STAKES = {way.strip(): stakes for way, _, stakes in _ROWS if way and not way.startswith("#")}


def all_ways():
    """Return the use cases, commands and routes. Another test keeps `ALLOWED` equal to the route tables."""
    routes = [route for route in ALLOWED if not route.startswith(("GET", "HEAD", "OPTIONS"))]
    return [*sorted(_use_cases()), *(context.command_path for context, _ in commands()), *routes]


def _use_cases():
    for path in SOURCE.rglob("*.py"):
        text = path.read_text()
        for node in ast.parse(text).body if "\n@command(" in text else ():
            if any(ast.unparse(each).startswith("command(") for each in getattr(node, "decorator_list", ())):
                yield f"service {path.parent.relative_to(SOURCE).as_posix()}/{path.stem}.{node.name}"
