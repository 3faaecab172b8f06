"""Tests that `docs/operations.md` has exactly one section for each alert."""

import re

import pytest

from relay.domain.events.ingest_failure import IngestFailureReason
from relay.domain.telemetry.events import Loop
from relay.observability.metrics.definitions import ALL_METRICS
from tests.docs.tree import ROOT
from tests.support.promql import known_series
from tests.support.servers.prometheus import alerts

PAGE = ROOT / "docs" / "operations.md"
SECTIONS = dict(re.findall(r"^### (\w+)\n(.*?)(?=^##|\Z)", PAGE.read_text(), re.MULTILINE | re.DOTALL))


def test_alerts_and_sections_match() -> None:
    assert sorted(SECTIONS) == sorted(alerts())


@pytest.mark.parametrize("section", SECTIONS.values(), ids=SECTIONS)
def test_section_has_meaning_diagnosis_and_fix(section: str) -> None:
    parts = re.findall(r"^\*\*([^*]+)\.\*\* \S", section, re.MULTILINE)
    assert parts == ["Meaning", "Diagnosis", "Fix"]


@pytest.mark.parametrize("name", SECTIONS)
def test_section_states_alert_severity(name: str) -> None:
    assert SECTIONS[name].split("\n")[1] == f"Severity: `{alerts()[name]['labels']['severity']}`"


def test_every_loop_has_a_row() -> None:
    labels = " ".join(re.findall(r"^\| (`.+?`) \|", SECTIONS["RelayLoopSilent"], re.MULTILINE))
    assert sorted(re.findall(r"\w+", labels)) == sorted(Loop)


def test_page_names_only_existing_alerts_and_series() -> None:
    text = PAGE.read_text()
    assert set(re.findall(r"\bRelay[A-Z]\w+", text)) == alerts().keys()
    mentioned = set(re.findall(r"`((?:relay|gateway|journal|dlq|receipts)_[a-z_]+)", text))
    assert mentioned - set(IngestFailureReason) <= known_series() | {metric.name for metric in ALL_METRICS}
