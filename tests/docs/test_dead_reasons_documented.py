"""Tests that `docs/guides/retries.md` explains every dead-letter reason and its remedy."""

import re

from relay.domain.delivery.lifecycle import DeadReason
from tests.docs.tree import ROOT

PAGE = (ROOT / "docs" / "guides" / "retries.md").read_text(encoding="utf-8")


def test_every_dead_letter_reason_is_documented_with_remedy() -> None:
    table = PAGE.partition("| Reason | Cause | What to do |")[2].partition("\n\n")[0]
    rows = re.findall(r"^\| `(\w+)` \| (.+?) \| (.+?) \|$", table, re.MULTILINE)
    assert [reason for reason, _, _ in rows] == [str(reason) for reason in DeadReason]
