"""Tests that `docs/reference/errors.md` matches the table of error codes."""

import re

from relay.web.errors import ERRORS
from scripts.generate_docs import COMMAND, ERROR_CODES


def test_error_reference_is_up_to_date() -> None:
    assert ERROR_CODES.read() == ERROR_CODES.make(), f"docs/reference/errors.md is out of date: run `{COMMAND}`"


def test_every_code_is_documented_once_with_its_status() -> None:
    documented = re.findall(r"^\| `(\w+)` \| (\d+) \|", ERROR_CODES.read(), re.MULTILINE)
    assert documented == [(str(code), str(kind.status)) for code, kind in ERRORS.items()]


def test_every_code_is_explained_in_a_sentence() -> None:
    assert [code for code, kind in ERRORS.items() if not re.fullmatch(r"[A-Z`].{10,}\.", kind.meaning)] == []
