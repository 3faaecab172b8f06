"""Run a backfill migration again, on rows that a test has put into the old form."""

import re
from importlib.resources import files

from relay.store.db.migrate import migrations
from tests.support.releases import RELEASES


async def add_sweep_columns(harness):
    """Restore the columns of `old_days` that the backfill `sweep_pruned_days` reads."""
    await harness.sql("alter table old_days add column pruned_at timestamptz, add column swept_at timestamptz")


async def install_released_function(harness, name):
    """Install a deleted function that a backfill calls, as the last release that had it defined it."""
    for release in reversed(RELEASES):
        frozen = (files("relay.store") / f"migrations/frozen_functions/{release.schema:04}.sql").read_text()
        if found := re.search(rf"create or replace function {name}\(.*?\$\$;", frozen, re.DOTALL):
            await harness.sql(found[0])
            return
    raise LookupError(name)


async def run_backfill(harness, name):
    (backfill,) = (each for each in migrations() if each.name.endswith(f"_{name}.backfill"))
    ((cursor, _),) = await harness.sql(backfill.sql, None)
    while cursor is not None:
        ((cursor, _),) = await harness.sql(backfill.sql, cursor)
