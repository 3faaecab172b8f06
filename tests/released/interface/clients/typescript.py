"""The TypeScript client's exports, arguments and option fields, as the compiler sees them."""

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

from tests.released.interface import checkout
from tests.released.interface.facts import Fact
from tests.released.interface.program import TIMEOUT_SECONDS
from tests.support.tools import downloaded, node


def collect() -> Iterator[Fact]:
    client = checkout.root() / "clients/typescript"
    package = json.loads((client / "package.json").read_text())
    yield "package", {"name": package["name"], "type": package["type"]}
    yield from export_facts(client / "src/index.ts")


def export_facts(module: Path) -> list[Fact]:
    command = [node(), Path(__file__).with_suffix(".cjs"), downloaded("typescript") / "node_modules", module]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, timeout=TIMEOUT_SECONDS, check=True).stdout)
