"""Tests that `docs/operations/maintenance.md` documents every field of the verification report."""

from relay.cli.commands.admin.verify import document
from relay.domain.events.verification import (
    PartitionSummary,
    VerificationCounts,
    VerificationReport,
    ViolationKind,
    ViolationSummary,
)
from scripts.generate_docs import DOCS


def test_every_report_field_is_documented() -> None:
    findings = (ViolationSummary(ViolationKind.HASH_MISMATCH, 1, ("rcp_1",)),)
    report = document(VerificationReport(VerificationCounts(), (PartitionSummary(6, 1, 1),), findings, 0))
    page = (DOCS / "operations/maintenance.md").read_text()
    explained = {"partition", "fault"}  # The surrounding prose explains these.
    fields = {*report, *report["partitions"][0], *report["faults"][0]} - explained
    assert {field for field in fields if f"`{field}`" not in page} == set()
