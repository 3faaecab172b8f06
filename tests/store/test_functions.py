"""The store's `functions/` directories are the only source of the SQL functions."""

from relay.store.db.migrate.functions import function_sources


async def test_every_function_has_one_source(harness):
    rows = await harness.sql("select proname from pg_proc where pronamespace = 'public'::regnamespace")
    assert sorted(name for (name,) in rows) == sorted(function_sources())


async def test_each_source_defines_its_function_with_a_valid_body(database):
    """The runner installs functions without checking their bodies."""
    replaced = "select array_agg(proname::text) from pg_proc where xmin = pg_current_xact_id()::xid"
    for name, source in function_sources().items():
        async with database.transaction() as connection:
            await connection.execute(source)
            assert await connection.fetchval(replaced) == [name]
