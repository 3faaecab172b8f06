"""Tests that the failure table in `docs/operations.md` matches the failure drills."""

import re

import pytest

from tests.docs.tree import ROOT
from tests.ops.dashboard import read_dashboard
from tests.support.drill import FAILURE_MODES, FailureMode
from tests.support.promql import series_in

PAGE = (ROOT / "docs" / "operations.md").read_text()
TABLE = PAGE[PAGE.index("| Symptom |") : PAGE.index("## Ingest alerts")]
ROWS = {
    failure.strip(): (symptoms, where_to_check)
    for symptoms, failure, where_to_check in (line.strip("|").split(" | ") for line in TABLE.splitlines()[2:] if line)
}
DRILLS = (ROOT / "tests" / "system" / "test_drills.py").read_text()

each_mode = pytest.mark.parametrize("mode", FAILURE_MODES.values(), ids=FAILURE_MODES)


def test_drills_match_failure_modes() -> None:
    assert sorted(re.findall(r"^async def test_(\w+)\(", DRILLS, re.MULTILINE)) == sorted(FAILURE_MODES)


@each_mode
def test_table_lists_alert_and_series_of_each_drill(mode: FailureMode) -> None:
    symptoms, _ = ROWS[mode.name]
    assert f"[{mode.alert}](#{mode.alert.lower()})" in symptoms
    for series in series_in(mode.series):
        assert f"`{series}" in symptoms


@pytest.mark.parametrize("failure", ROWS)
def test_table_names_existing_dashboard_rows(failure: str) -> None:
    titles = {panel["title"] for panel in read_dashboard()["panels"] if panel["type"] == "row"}
    assert set(re.findall(r"row \*([^*]+)\*", ROWS[failure][1])) <= titles
    assert "row *" in ROWS[failure][1]
