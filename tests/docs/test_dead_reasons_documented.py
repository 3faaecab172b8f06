"""Tests that the guide or the reference explains every dead-letter reason and its remedy."""

import re

from relay.domain.delivery.lifecycle import DeadReason
from tests.docs.tree import ROOT

PAGES = ("docs/guides/retries.md", "docs/reference/rules.md")


def documented_reasons(page: str) -> list[str]:
    text = (ROOT / page).read_text(encoding="utf-8")
    table = text.partition("| Reason | Cause | What to do |")[2].partition("\n\n")[0]
    return re.findall(r"^\| `(\w+)` \| .+? \| .+? \|$", table, re.MULTILINE)


def test_every_dead_letter_reason_is_documented_with_remedy() -> None:
    documented = [reason for page in PAGES for reason in documented_reasons(page)]
    assert sorted(documented) == sorted(str(reason) for reason in DeadReason)
