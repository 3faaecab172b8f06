"""The store's `functions/` directories are the only source of the SQL functions."""

import re
from importlib.resources import files

from relay.store.db import statements
from relay.store.db.migrate.functions import function_sources

RETIRED = [
    line
    for line in files("relay.store").joinpath("older_releases/retired.txt").read_text(encoding="utf-8").splitlines()
    if line and not line.startswith("#")
]


async def test_every_function_has_one_source_or_is_retired(harness):
    rows = await harness.sql("select proname from pg_proc where pronamespace = 'public'::regnamespace")
    # A new database lacks the retired functions that no migration defines.
    assert sorted(name for (name,) in rows if name not in RETIRED) == sorted(function_sources())


async def test_each_source_defines_its_function_with_a_valid_body(database):
    """The runner installs functions without checking their bodies."""
    replaced = "select array_agg(proname::text) from pg_proc where xmin = pg_current_xact_id()::xid"
    for name, source in function_sources().items():
        async with database.transaction() as connection:
            await connection.execute(source)
            assert await connection.fetchval(replaced) == [name]


def test_current_code_calls_no_retired_function():
    """A retired function still exists, so such a call would silently run its old body."""
    call = re.compile(rf"\b(?:{'|'.join(RETIRED)})\(")
    sources = [*function_sources().values(), *(each.text for each in statements.load().values())]
    assert [found for source in sources for found in call.findall(source)] == []
