"""Make running processes parse their statements again before a function changes.

A cached statement such as `select f(s) from state_of($1) s` remembers the columns of `s`, and PostgreSQL keeps it when
their table gets another one. If a function that `f` inlines then reads that column, the planner indexes past the end of
an array. That can crash the server, as in PostgreSQL 18.6.
"""

from relay.store.db.calls import Connection

# PostgreSQL discards every cached statement when any operator changes, and that locks no table.
_DISCARD = """
create operator ~!~ (rightarg = integer, function = int4abs);
drop operator ~!~ (none, integer)"""

# The wait ends after two seconds, because a longer transaction, such as a backup's, is rarely parsing or planning.
# It skips autovacuum, which has no user.
_WAIT_FOR_OPEN_TRANSACTIONS = """
do $$
declare
    earlier constant text[] := array(
        select l.virtualxid from pg_locks l join pg_stat_activity a on a.pid = l.pid
        where l.locktype = 'virtualxid' and a.datname = current_database() and a.pid <> pg_backend_pid()
          and a.usesysid is not null);
begin
    for try in 1 .. 100 loop
        exit when not exists (select from pg_locks l where l.virtualxid = any (earlier));
        perform pg_sleep(0.02);
    end loop;
end $$"""


async def discard_cached_plans(connection: Connection) -> None:
    """Discard every session's cached statements. Call this outside a transaction, so that it takes effect at once."""
    # A statement that is being parsed would miss the discard, and stay cached with its old columns.
    await connection.execute(_WAIT_FOR_OPEN_TRANSACTIONS)
    await connection.execute(_DISCARD)
    # A statement that is being planned still has its old columns, and could inline the changed function.
    await connection.execute(_WAIT_FOR_OPEN_TRANSACTIONS)
