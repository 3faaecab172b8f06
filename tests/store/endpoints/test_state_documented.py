"""docs/internals/endpoint-state.md explains every column of `endpoint_state`."""

import re

from tests.docs.tree import ROOT


async def test_each_column_has_one_table_row(harness):
    page = (ROOT / "docs/internals/endpoint-state.md").read_text(encoding="utf-8")
    first_cells = re.findall(r"^\| (`[^|]+)\|", page, re.MULTILINE)
    documented = re.findall(r"`(\w+)`", " ".join(first_cells))
    columns = await harness.sql(
        "select column_name from information_schema.columns where table_name = 'endpoint_state'"
    )
    assert sorted(["endpoint_id", *documented]) == sorted(name for (name,) in columns)
