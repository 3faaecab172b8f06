"""Code outside `relay.transports` asks for a transport's capabilities, never for its name."""

import re
from pathlib import Path

import pytest

import relay
from relay.transports.registry import DRIVERS

NAME = rf"""(?:["'](?:{"|".join(DRIVERS)})["']|DEFAULT_TRANSPORT)"""
OPERATOR = r"(?:[=!]==?|<>| = |\b(?:not )?in\b|\bis(?: not)?(?: distinct from)?)"
SUBJECT = r"(?:transport|driver\.name)"
COMPARISON = re.compile(rf"{SUBJECT}\S*\s*{OPERATOR}[\s(\[{{]*{NAME}|{NAME}\s*{OPERATOR}\s*\S*{SUBJECT}")


@pytest.mark.parametrize(
    "text",
    ['row["transport"] != "http"', "e.transport::text <> 'pull'", '"slack" == e.transport', "driver.name in ('pull',)"],
)
def test_comparisons_are_recognized(text):
    assert COMPARISON.search(text)


def test_only_the_sql_capability_and_the_upgrade_gate_compare_names():
    root = Path(relay.__file__).parent
    found = {
        path.name
        for path in root.rglob("*")
        if path.suffix in (".py", ".sql", ".html", ".js")
        and not {"transports", "migrations"} & set(path.relative_to(root).parts)
        and COMPARISON.search(path.read_text())
    }
    assert found == {"is_pulled.sql", "endpoint_features.sql"}
