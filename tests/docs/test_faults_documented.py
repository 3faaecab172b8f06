"""Tests that `docs/operations/maintenance.md` documents every kind of finding and every field of the report."""

from relay.cli.commands.admin.verify import document
from relay.domain.events.verification import FaultKind, FaultsFound, PartitionAccount, Tally, Verification
from scripts.generate_docs import COMMAND, FAULTS


def test_the_table_of_faults_is_what_the_kinds_give() -> None:
    assert FAULTS.written() == FAULTS.make(), f"docs/operations/maintenance.md is out of date: run `{COMMAND}`"


def test_every_field_of_the_answer_is_explained() -> None:
    faults = (FaultsFound(FaultKind.HASH_MISMATCH, 1, ("rcp_1",)),)
    answer = document(Verification(Tally(), (PartitionAccount(6, 1, 1),), faults, 0))
    page = FAULTS.page.read_text()
    explained = {"partition", "fault"}  # The surrounding prose explains these.
    fields = {*answer, *answer["partitions"][0], *answer["faults"][0]} - explained
    assert {field for field in fields if f"`{field}`" not in page} == set()
