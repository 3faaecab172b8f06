"""Tests that every code block in the README and docs is either run or gives a reason why it is not."""

import json
import re

import pytest

from tests.docs.tree import ROOT
from tests.support.doc_blocks import (
    ANSWER,
    DIAGRAM,
    FILE,
    NOT_RUN,
    OUTPUT,
    QUERY,
    RUN,
    SHELL,
    CodeBlock,
    all_blocks,
    starts_relay,
)

ALL = all_blocks()
MIN_REASON_LENGTH = 15


def _is_covered(block: CodeBlock) -> bool:
    """Return whether a block needs no further marker. Commands run with their page, and JSON is parsed below."""
    return bool(block.mark or block.section) or block.language in (SHELL, QUERY, "json", DIAGRAM)


def test_every_block_is_run_or_says_why_not():
    unmarked = [str(block) for block in ALL if not _is_covered(block)]
    assert unmarked == [], "put `<!-- run: tests/… -->` or `<!-- not run: why -->` in front of these blocks"


def test_every_block_that_is_not_run_gives_a_reason():
    assert [str(block) for block in ALL if block.mark == NOT_RUN and len(block.note) < MIN_REASON_LENGTH] == []


def test_every_test_file_that_a_block_names_exists():
    named = {path for block in ALL for path in re.findall(r"\btests/[\w/]+\.py", block.note)}
    assert {path for path in named if not (ROOT / path).is_file()} == set()


def test_the_test_that_runs_a_block_reads_it_from_its_page():
    run = [block for block in ALL if block.mark == RUN]
    assert [str(block) for block in run if block.page not in (ROOT / block.note).read_text()] == []


def test_output_is_shown_only_on_pages_that_are_compared_with_a_run():
    shown = {block.page for block in ALL if block.mark in (OUTPUT, FILE, ANSWER)}
    assert [page for page in shown if not starts_relay(ROOT / page)] == []


@pytest.mark.parametrize("block", [each for each in ALL if each.language == "json" and each.mark != OUTPUT], ids=str)
def test_json_block_is_valid(block: CodeBlock) -> None:
    json.loads(block.text)


def test_every_code_fence_is_parsed() -> None:
    fences = sum(len(re.findall(r"^ *```", (ROOT / page).read_text(), re.MULTILINE)) for page in {b.page for b in ALL})
    assert len(ALL) * 2 == fences
