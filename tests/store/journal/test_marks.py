"""SQL and Python agree on the marks' names, and the feed shows no mark as a header."""

import json
from dataclasses import replace

import pytest

from relay.domain.events import marks
from relay.store.journal.feed import JournalFeed
from tests.store.harness import TENANT, event

READ = "select has_vendor_mark(f), retried_mark(f), tags_of(f) from cast($1::text as jsonb) as f"


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        (marks.VENDOR, (True, None, [])),
        (marks.RETRIED, (False, "value", [])),
        (marks.TAG, (False, None, ["value"])),
        ("x-shop", (False, None, [])),
    ],
)
async def test_sql_reads_each_mark(harness, name, expected):
    (row,) = await harness.sql(READ, json.dumps([[name, "value"]]))
    assert tuple(row) == expected


async def test_feed_hides_every_declared_mark(harness):
    declared = [value for name, value in vars(marks).items() if name.isupper() and name != "ALL"]
    added, stored = event(), tuple((name, "1") for name in (*declared, "x-shop"))
    await harness.append(replace(added, envelope=added.envelope._replace(forwarded=stored)))
    (found,) = await JournalFeed(harness.database).events(TENANT, [added.envelope.receipt_id])
    assert (found.forwarded, found.from_vendor) == ([("x-shop", "1")], [(marks.VENDOR, "1")])
