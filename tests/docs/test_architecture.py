"""Tests that the architecture page matches the code's state tables and packages."""

from __future__ import annotations

import re
import tomllib
from collections.abc import Callable
from pathlib import Path

import pytest

import relay
from scripts.docs.diagrams import breaker_diagram, delivery_diagram

ROOT = Path(__file__).parents[2]
PAGE = ROOT / "docs" / "architecture.md"


def block(name: str, text: str) -> str:
    match = re.search(rf"<!-- generated: {name} -->\n```mermaid\n(.*?)```\n<!-- end -->", text, re.DOTALL)
    assert match is not None, f"docs/architecture.md has no block {name}"
    return match[1]


@pytest.mark.parametrize("draw", [delivery_diagram, breaker_diagram])
def test_diagram_matches_state_table(draw: Callable[[], str]) -> None:
    assert block(draw.__name__, PAGE.read_text(encoding="utf-8")).strip() == draw().strip()


def packages() -> set[str]:
    """Return the top-level packages and modules."""
    entries = Path(relay.__file__).parent.glob("[!_]*")
    return {entry.stem for entry in entries if entry.suffix == ".py" or any(entry.glob("*.py"))}


def test_every_package_is_described() -> None:
    text = PAGE.read_text(encoding="utf-8")
    assert {name for name in packages() if f"| `{name}` |" not in text} == set()


def test_every_package_is_a_required_layer() -> None:
    contracts = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["tool"]["importlinter"][
        "contracts"
    ]
    (layers,) = (each["layers"] for each in contracts if each["type"] == "layers" and each["containers"] == ["relay"])
    entries = {item.strip() for layer in layers for item in layer.split("|")}
    assert {item for item in entries if not item.startswith("(")} == packages()


def test_feature_map_names_existing_paths() -> None:
    section = PAGE.read_text().split("### Features\n")[1].split("\n#")[0]
    paths = set(re.findall(r"`([\w/.]+)`", section)) - {"src/relay"}
    assert paths
    assert [each for each in paths if not (ROOT / "src" / "relay" / each).exists()] == []
