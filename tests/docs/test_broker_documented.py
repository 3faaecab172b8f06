"""Tests that the scaling page documents the broker's URL options and required permissions."""

import re

from relay.broker import address, errors
from tests.docs.tree import ROOT

PAGE = (ROOT / "docs" / "operations" / "scaling.md").read_text(encoding="utf-8")


def test_every_url_option_is_documented() -> None:
    rows = re.findall(r"^\| (`\w+`(?:, `\w+`)*) \|", PAGE, re.MULTILINE)
    documented = {name for row in rows for name in re.findall(r"\w+", row)}
    assert set(address._OPTIONS) <= documented


def test_documented_acl_matches_permission_error() -> None:
    (line,) = re.findall(r"ACL SETUSER relay on >password ([^`]*)`", PAGE)
    named = re.findall(r"[~+]\S+?(?=[\s,]|$)", errors._MESSAGES["NOPERM"].format(stream=address.DEFAULT_STREAM))
    assert set(line.split()) == set(named)
