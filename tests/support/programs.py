"""Prometheus and promtool for the tests: the machine's own, or those of Debian's package."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from tests.support.tools import find_program


@dataclass(frozen=True, slots=True)
class Programs:
    """Where they are."""

    prometheus: Path
    promtool: Path


def find_programs():
    return Programs(find_program("prometheus").path, find_program("promtool").path)
