"""A client command starts quickly because it loads none of the server. A new command counts as a client command."""

import ast
import subprocess
import sys
from importlib import import_module
from pathlib import Path

import pytest

SERVER_MODULES = {
    *("relay.store", "relay.services", "relay.gateway", "relay.dispatcher", "relay.net", "relay.sandbox"),
    *("asyncpg", "fastapi", "jinja2", "jsonschema_rs", "opentelemetry", "pycurl", "pydantic", "starlette", "uvloop"),
}
ON_FIRST_USE = {"aiokafka", "aiormq", "botocore", "cryptography", "mcp", "psycopg", "redis"}

NOT_FOR_EVERYDAY_COMMANDS = {
    *("relay.transports", "relay.extras", "relay.domain.vendors.catalog", "relay.domain.filters"),
    *("relay.domain.telemetry", "asyncio", "httpx._main", "pygments", "rich.progress"),
}

SERVER_COMMANDS = {
    *("up", "gateway", "dispatcher", "testkit", "loadtest"),
    *("migrate", "doctor", "backup", "restore", "mark-restored", "verify", "secret-key", "reencrypt"),
}
"""These run a service, or open Relay's database or encryption keys."""

ALLOWED_LATE_IMPORTS = {
    # `keys create --local` writes to the database.
    ("relay.cli.commands.resources.keys", "relay.operations.local_key"),
    # `apply` needs the request models for a variable that is not text.
    ("relay.extras.config_files.parsing.variables", "relay.extras.config_files.parsing.field_types"),
    # The MCP SDK needs pydantic and starlette.
    ("relay.cli.commands.failures.mcp", "relay.extras.mcp.server"),
}


def test_client_commands_load_no_server_module():
    done = subprocess.run([sys.executable, "-P", __file__], capture_output=True, text=True, timeout=120, check=False)

    assert done.returncode == 0, done.stderr
    assert {"relay events list", "relay admin tenants list"} <= set(done.stdout.splitlines())


@pytest.mark.parametrize(
    ("command", "max_modules", "unneeded"),
    [
        ("send", 90, {"rich.console"}),
        ("recover", 90, set()),
        ("events list", 125, set()),
        ("events show", 125, set()),
        ("endpoints list", 105, {"msgspec"}),
        ("endpoints show", 105, {"msgspec"}),
        ("customers list", 125, set()),
        ("dlq list", 100, set()),
    ],
)
def test_everyday_commands_load_few_modules(command, max_modules, unneeded):
    """Imports are most of a command's CPU time. To find the cause of a failure, run it with `python -X importtime`."""
    program = "import sys; from relay.cli.main import main; main(); print(*filter(sys.modules.get, sys.modules))"
    arguments = [sys.executable, "-P", "-c", program, *command.split(), "--help"]
    done = subprocess.run(arguments, capture_output=True, text=True, timeout=120, check=True)

    assert done.stdout.startswith(f"Usage: relay {command} ")
    loaded = set(done.stdout.splitlines()[-1].split())
    assert loaded & (NOT_FOR_EVERYDAY_COMMANDS | unneeded) == set()
    assert len([name for name in loaded if name.startswith("relay.")]) <= max_modules


class Forbid:
    """An import hook that fails with the chain of imports that led to one of `modules`."""

    def __init__(self, modules):
        self.modules = modules

    def find_spec(self, name, *_):
        assert name not in self.modules, f"A client command imports {name}."


def load_commands(context):
    """Load a group's client commands, and print their names."""
    for name in sorted(set(context.command.list_commands(context)) - SERVER_COMMANDS):
        child = type(context)(context.command.get_command(context, name), context, name)
        sys.stdout.write(f"{child.command_path}\n")
        if hasattr(child.command, "list_commands"):
            load_commands(child)


def late_imports(module):
    """Yield each import in a module's functions or by name, as the imported module and the names taken from it."""
    for node in ast.walk(ast.parse(Path(module.__file__).read_bytes())):
        match node:
            case ast.Call(func=ast.Name(id=function) | ast.Attribute(attr=function), args=[ast.Constant(value=name)]):
                if function in ("import_module", "LazyModule"):
                    yield name, []
            case ast.FunctionDef() | ast.AsyncFunctionDef():
                for each in ast.walk(node):
                    if isinstance(each, ast.Import):
                        yield from ((alias.name, []) for alias in each.names)
                    elif isinstance(each, ast.ImportFrom):
                        yield each.module, [alias.name for alias in each.names]


def load_late_imports():
    """Load every module that the commands could import while they run."""
    read = set()
    while unread := {name for name in sys.modules if name.startswith("relay.")} - read:
        read |= unread
        for importer in sorted(unread):
            if importer.startswith(("relay.transports.", "relay.broker")):  # Only a service loads their connectors.
                continue
            for name, members in late_imports(sys.modules[importer]):
                if (
                    name.partition(".")[0] in {"relay", *SERVER_MODULES}
                    and (importer, name) not in ALLOWED_LATE_IMPORTS
                ):
                    __import__(name, fromlist=members)


if __name__ == "__main__":
    sys.meta_path.insert(0, hook := Forbid(SERVER_MODULES | ON_FIRST_USE))
    root = import_module("relay.cli.main").relay
    load_commands(root.context_class(root, info_name="relay"))
    hook.modules = SERVER_MODULES
    load_late_imports()
