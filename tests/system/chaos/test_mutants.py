"""The planted bugs of `make chaos-mutants` still fit the source, and only a failed check counts as finding one."""

import pytest

from scripts.chaos_mutants import MUTANTS, ROOT, PatchError, apply_patch, read_verdict
from tests.system.chaos.violation import Violation

PATCH = "A description.\n\n--- a/limit.py\n+++ b/limit.py\n@@ -7 +7 @@\n-LIMIT = 1\n+LIMIT = 2\n"


@pytest.mark.parametrize("mutant", sorted(MUTANTS.glob("*.patch")), ids=lambda path: path.stem)
def test_mutant_applies(mutant):
    """If this fails, edit the patch so that it plants the same bug in the new code."""
    for path, text in apply_patch(mutant.read_text(), ROOT).items():
        if path.suffix == ".py":
            compile(text, path, "exec")


def test_hunk_applies_at_any_line(tmp_path):
    (tmp_path / "limit.py").write_text("LIMIT = 1\nOTHER_LIMIT = 1\n")
    assert apply_patch(PATCH, tmp_path) == {tmp_path / "limit.py": "LIMIT = 2\nOTHER_LIMIT = 1\n"}


@pytest.mark.parametrize("source", ["LIMIT = 10\n", "LIMIT = 1\n\nLIMIT = 1\n"])
def test_hunk_must_match_once(tmp_path, source):
    (tmp_path / "limit.py").write_text(source)
    with pytest.raises(PatchError):
        apply_patch(PATCH, tmp_path)


def test_only_a_failed_check_finds_a_mutant():
    assert read_verdict(0, "1 passed") is None
    assert read_verdict(1, f"E   chaos.violation.Violation: {Violation('order_holds', 'details')}") == "order_holds"
    with pytest.raises(ValueError, match="no check"):
        read_verdict(1, "E   WaitTimeout: timed out waiting until gateway-0 reports that it is running")
