"""Tests that the architecture tour and the contributors' reference match the code."""

import re
from configparser import ConfigParser
from pathlib import Path

import pytest

import relay
from scripts.generate_docs import BREAKER_STATES, COMMAND, DELIVERY_STATES, DOCS, GeneratedSection
from tests.docs.tree import ROOT, SOURCE

CODE_MAP = DOCS / "internals/code-map.md"


@pytest.mark.parametrize("section", [DELIVERY_STATES, BREAKER_STATES], ids=lambda section: section.name)
def test_diagram_matches_state_table(section: GeneratedSection) -> None:
    assert section.read() == section.make(), f"run `{COMMAND}`"


def test_tour_names_existing_code() -> None:
    sources = (path for path in SOURCE.rglob("*") if path.suffix in (".py", ".sql") and "migrations" not in path.parts)
    words = {word for path in sources for word in re.findall(r"\w+", path.read_text(encoding="utf-8"))}
    names = set(re.findall(r"`(\w+)`", (DOCS / "internals/architecture.md").read_text(encoding="utf-8")))
    assert names - words <= {"leases_lost"}  # A log event's name is derived from its class.


def packages() -> set[str]:
    """Return the top-level packages and modules."""
    entries = Path(relay.__file__).parent.glob("[!_]*")
    return {entry.stem for entry in entries if entry.suffix == ".py" or any(entry.glob("*.py"))}


def test_every_package_is_described() -> None:
    text = CODE_MAP.read_text(encoding="utf-8")
    assert {name for name in packages() if f"| `{name}` |" not in text} == set()


def test_every_extra_is_described() -> None:
    section = CODE_MAP.read_text(encoding="utf-8").split("## Extras\n")[1].split("\n#")[0]
    extras = {path.parent.name for path in (ROOT / "src/relay/extras").glob("*/__init__.py")}
    assert set(re.findall(r"(?m)^\| `(\w+)` \|", section)) == extras


def test_every_package_is_a_required_layer() -> None:
    contracts = ConfigParser()
    contracts.read(ROOT / ".importlinter", encoding="utf-8")
    layers = contracts["importlinter:contract:layers"]["layers"].strip().splitlines()
    entries = {item.strip() for layer in layers for item in layer.split("|")}
    assert {item for item in entries if not item.startswith("(")} == packages()


def test_glossary_names_existing_files() -> None:
    section = CODE_MAP.read_text(encoding="utf-8").split("## Glossary\n")[1]
    paths = re.findall(r"`([\w/]+\.(?:py|sql))`", section)
    assert paths
    assert [path for path in paths if not (SOURCE / path).exists()] == []


def test_feature_map_names_existing_paths() -> None:
    section = CODE_MAP.read_text().split("## Features\n")[1].split("\n#")[0]
    paths = set(re.findall(r"`([\w/.]+)`", section)) - {"src/relay"}
    assert paths
    assert [each for each in paths if not (ROOT / "src" / "relay" / each).exists()] == []


def test_every_schema_file_is_listed_under_its_directory() -> None:
    text = (DOCS / "internals/database.md").read_text(encoding="utf-8")
    listed = set(re.findall(r"(?m)^\| \[`(\w+)`\]\(\S+/store/\1/schema\.sql\)", text))
    assert listed == {path.parent.name for path in SOURCE.glob("store/*/schema.sql")}
