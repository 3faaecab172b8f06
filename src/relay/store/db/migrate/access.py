"""Revoke access to Relay's database objects from PUBLIC and from web roles. This module calls that closing an object.

A web role is one that an HTTP API such as PostgREST gives to its visitors, for example Supabase's `anon`.

- A new object is closed in the transaction that creates it. An existing one changes only on request.
- Other roles keep their privileges, because Relay's own processes may use them.
- Functions are closed only if a web role can use the schema. They run with their caller's privileges, and a role that
  has grants on only the tables needs PUBLIC's right to call them. When they are closed, that role gets its own grant.
"""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import cache

from relay.store.db.calls import Connection
from relay.store.db.database import Database
from relay.store.db.migrate.functions import function_sources
from relay.store.db.migrate.names import foreign_overloads, is_relay_object

_PUBLIC = 0
"""The OID that stands for PUBLIC in a list of grants."""

_PUBLIC_FUNCTION = "passes_upgrade_fence"
"""The function that is never closed, because the planner calls it for every role that reads a table."""

# The OID, kind and name of each table, view, sequence and function in the schema. A partition or a column's sequence
# gets the kind and name of its table. The last column says whether a grant on the object alone can give access to data.
_OBJECTS = """
select c.oid, case t.relkind when 'v' then 'view' when 'S' then 'sequence' else 'table' end, t.relname, true
from pg_class c
join pg_class t on t.oid = coalesce(
    (select d.refobjid from pg_depend d
     where c.relkind = 'S' and d.classid = c.tableoid and d.objid = c.oid and d.refobjsubid > 0),
    pg_partition_root(c.oid)::oid, c.oid)
where c.relnamespace = (select oid from pg_namespace where nspname = current_schema())
  and c.relkind in ('r', 'p', 'v', 'm', 'S')
union all
select oid, 'function', proname, prosecdef from pg_proc
where pronamespace = (select oid from pg_namespace where nspname = current_schema()) and prokind = 'f'"""

# The roles, other than the owner, that have a grant on any of the given tables or on one of their columns.
_GRANTEES = """
select distinct g.grantee, case g.grantee when 0 then 'PUBLIC' else g.grantee::regrole::text end as name
from pg_class c,
     lateral (select c.relacl union all select attacl from pg_attribute where attrelid = c.oid) a (acl),
     aclexplode(a.acl) g
where c.oid = any ($1::oid[]) and g.grantee <> c.relowner order by name"""

# The names of the given tables that the current role owns, separated by commas.
_TABLE_LIST = """
select string_agg(oid::regclass::text, ', ') from pg_class
where oid = any ($1::oid[]) and pg_has_role(relowner, 'usage')"""

# The same for the given functions that one of the web roles ($2) can call, except the function named $3.
_FUNCTION_LIST = """
select string_agg(oid::regprocedure::text, ', ') from pg_proc
where oid = any ($1::oid[]) and proname <> $3 and pg_has_role(proowner, 'usage')
  and exists (select from unnest($2::oid[]) web
              where has_schema_privilege(web, pronamespace, 'usage') and has_function_privilege(web, oid, 'execute'))"""

# The web roles, and PUBLIC, that can read or change any of the given tables.
_EXPOSED_TO = """
select string_agg(case role when 'public' then 'PUBLIC' else quote_ident(role) end, ', ' order by role)
from (select rolname from pg_roles where oid = any ($2::oid[]) union all select 'public') r (role)
where exists (select from pg_class c
              where c.oid = any ($1::oid[]) and (has_any_column_privilege(role, c.oid, 'select, insert, update')
                                                 or has_table_privilege(role, c.oid, 'delete, truncate, trigger')))"""


@asynccontextmanager
async def closing_new_objects(connection: Connection, *, with_others: bool = False) -> AsyncIterator[None]:
    """Close the objects of Relay that the block creates. Use it inside a transaction.

    With `with_others`, also close the new tables, views and `security definer` functions that are not Relay's.
    """
    if not await _web_roles(connection) and not await connection.fetchval("select count(*) from pg_default_acl"):
        yield  # There are no web roles and no default privileges, so nothing needs closing.
        return
    before = await _objects(connection, with_others=with_others)
    yield
    if created := await _objects(connection, with_others=with_others) - before:
        await _close(connection, created)


async def revoke_web_access(database: Database) -> None:
    """Close all of Relay's existing objects that the current role owns."""
    async with database.transaction() as connection:
        await _close(connection, await _objects(connection) - await foreign_overloads(connection))


async def describe_web_access(database: Database) -> str | None:
    """Return a warning if PUBLIC or a web role can use any of Relay's tables."""
    async with database.connection() as connection:
        roles = await connection.fetchval(_EXPOSED_TO, await _objects(connection), list(await _web_roles(connection)))
    if roles is None:
        return None
    return (
        f"Relay's tables, which hold payloads, are open to {roles}. Run `relay migrate --revoke-web-access` as their "
        "owner. If the access comes from membership in another role, revoke that membership. An upgrade closes "
        "its new tables, so if Relay's own role relies on this access, make it a member of the owner."
    )


async def other_grantees(connection: Connection) -> list[str]:
    """Return the quoted names of the roles with a grant on Relay's tables, except the owner, PUBLIC and web roles."""
    excluded = {_PUBLIC, *await _web_roles(connection)}
    grantees = await connection.fetch(_GRANTEES, await _objects(connection))
    return [name for oid, name in grantees if oid not in excluded]


async def _close(connection: Connection, objects: set[int]) -> None:
    web_roles = await _web_roles(connection)
    revoked_roles = ", ".join(["public", *web_roles.values()])
    if tables := await connection.fetchval(_TABLE_LIST, objects):
        await connection.execute(f"revoke all on {tables} from {revoked_roles} cascade")
    if functions := await connection.fetchval(_FUNCTION_LIST, objects, list(web_roles), _PUBLIC_FUNCTION):
        callers = ", ".join(["pg_read_all_data", "pg_write_all_data", *await other_grantees(connection)])
        await connection.execute(f"revoke all on function {functions} from {revoked_roles} cascade")
        await connection.execute(f"grant execute on function {functions} to {callers}")


async def _objects(connection: Connection, *, with_others: bool = False) -> set[int]:
    objects = set()
    for oid, kind, name, exposes_data in await connection.fetch(_OBJECTS):
        if is_relay_object(kind, name) or (with_others and exposes_data):
            objects.add(oid)
    return objects


async def _web_roles(connection: Connection) -> dict[int, str]:
    return {row["oid"]: row["name"] for row in await connection.fetch(_web_roles_query())}


@cache
def _web_roles_query() -> str:
    """Return the body of the SQL function `web_roles`. The function itself exists only after the last migration."""
    return function_sources()["web_roles"].split("$$")[1]
