"""Find the endpoint and tenant options that a fast path reads, and the values that the cases did not draw.

The options come from the statement and the functions that it calls. Their values come from the database's catalog.
"""

import re
from dataclasses import fields

from relay.domain.auth.tenants import TenantConfig
from relay.domain.endpoints.config import EndpointConfig
from relay.store.db import statements

_OPTIONS = {
    "endpoints": {"status", *(each.name for each in fields(EndpointConfig))},
    "tenants": {each.name for each in fields(TenantConfig)},
}

_FUNCTIONS = """
select proname::text, string_agg(pg_get_functiondef(oid), ' ') from pg_proc
where pronamespace = 'public'::regnamespace and prokind = 'f' group by proname
"""

_COLUMN = """
select not a.attnotnull, a.atttypid = 'boolean'::regtype,
       array(select e.enumlabel::text from pg_enum e where e.enumtypid = a.atttypid
             union all
             select (regexp_matches(pg_get_constraintdef(c.oid), '''(\\w+)''::text', 'g'))[1] from pg_constraint c
             where c.conrelid = a.attrelid and c.conkey = array[a.attnum])
from pg_attribute a where a.attrelid = $1::text::regclass and a.attname = $2
"""


async def options_read(store, fast_path):
    """Return the table and column of each option."""
    uncalled, texts, found = dict(await store.sql(_FUNCTIONS)), [statements.text(fast_path)], set()
    while texts:
        text = re.sub(r"--.*", "", texts.pop())
        texts += (uncalled.pop(name) for name in re.findall(r"(\w+)\(", text) if name in uncalled)
        for table, options in _OPTIONS.items():
            aliases = {*re.findall(rf"\b{table} (\w+)", text), *re.findall(rf"(\w+) {table}[,;)]", text)}
            columns = {column for alias, column in re.findall(r"(\w+)\.(\w+)", text) if alias in aliases}
            found |= {(table, column) for column in columns & options}
    return found


async def undrawn_values(comparison, fast_path):
    """Return the missing values by option. A number or a text needs two values, and one is null if it can be."""
    missing = {}
    for table, column in await options_read(comparison.store, fast_path):
        ((is_nullable, is_boolean, choices),) = await comparison.store.sql(_COLUMN, table, column)
        drawn = [row[column] for row in comparison.offered[fast_path, table]]
        wanted = [*choices, *[True, False] * is_boolean, *[None] * is_nullable]
        if absent := [each for each in wanted if each not in drawn]:
            missing[column] = absent
        elif len(set(map(repr, drawn))) < 2:
            missing[column] = ["a second value"]
    return missing
