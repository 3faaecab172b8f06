"""Pin a project's dependencies to the oldest versions that it accepts."""

import re
import sys
import tomllib
from pathlib import Path

HAVE_WHEELS = sys.version_info < (3, 15)
"""Whether the oldest versions have wheels for this Python."""

_ROOT = Path(__file__).parents[1]
_BOUND = re.compile(r"([\w.\[\]-]+)>=([\w.]+)(?:,<[\w.]+)?")


def server_bounds() -> list[str]:
    return _lower_bounds(_ROOT)


def client_bounds() -> list[str]:
    return _lower_bounds(_ROOT / "clients/python", "outbox")


def _lower_bounds(directory: Path, *extras: str) -> list[str]:
    """Return `name==version` for each dependency in the directory's `pyproject.toml`."""
    project = tomllib.loads((directory / "pyproject.toml").read_text())["project"]
    optional = [each for extra in extras for each in project["optional-dependencies"][extra]]
    return [_pin(requirement.partition(";")[0]) for requirement in project["dependencies"] + optional]


def _pin(requirement: str) -> str:
    if not (bound := _BOUND.fullmatch(requirement)):
        raise ValueError(f"Cannot find the lower bound of {requirement!r}. Write name>=1.2 or name>=1.2,<2.")
    return f"{bound[1]}=={bound[2]}"
