"""A made-up later release, whose migrations follow the rules in `docs/internals/migrations.md`."""

import re
from pathlib import Path

from relay.store.db.database import Database
from relay.store.db.migrate import Migration, migrate, migrations
from relay.store.db.migrate.functions import function_sources
from tests.support.releases import THIS_RELEASE

GUIDE = (Path(__file__).parents[2] / "docs/internals/migrations.md").read_text()

SAFE = """
create type mood as enum ('calm');
create table moods (id integer primary key);
alter table endpoints add mood mood;
"""
UNSAFE = re.search(r"```sql\n(-- functions: [^`]*require_release[^`]*)```", GUIDE)[1]
LATER = re.search(r"require_release\('([\d.]+)'", UNSAFE)[1]
MARK = "-- Changed by the later release.\n"


def later_files(*scripts):
    """Return the later release's migrations and functions, as arguments for `migrate`."""
    own, functions = migrations(), dict(function_sources())
    added = [Migration(number, f"{number:04}_later", sql) for number, sql in enumerate(scripts, len(own) + 1)]
    case = "select case p_release"
    functions["release_schema"] = functions["release_schema"].replace(
        case, f"{case} when '{LATER}' then {len(own) + 1}"
    )
    functions["passes_upgrade_fence"] = functions["passes_upgrade_fence"].replace(THIS_RELEASE, LATER)
    functions["parked_at"] += MARK
    return {"bundled": [*own, *added], "functions": functions}


async def migrate_to_later(dsn, *scripts):
    database = await Database.connect(dsn, name="relay migrate", size=1)
    try:
        return await migrate(database, **later_files(*scripts))
    finally:
        await database.close()
