"""Leave the row versions that single events leave under an old snapshot, without waiting for the events."""

import asyncpg

# Each update finds its row by `ctid`, or it would read all the earlier versions.
_REWRITE = """
do $$
declare
    version tid;
begin
    set local enable_seqscan = off;
    for version in select ctid from {table} where {condition} for update loop
        for remaining in reverse {events}..1 loop
            update {table} set {change} where ctid = version returning ctid into version;
        end loop;
    end loop;
end $$
"""


async def age_endpoint_states(sql: asyncpg.Connection, events: int) -> None:
    """Rewrite each endpoint's state as if it had had ten events per second until now."""
    change = "claimed_second = extract(epoch from now())::bigint - remaining / 10"
    await sql.execute(_REWRITE.format(table="endpoint_state", condition="true", events=events, change=change))


async def age_journal_heads(sql: asyncpg.Connection, events: int) -> None:
    """Rewrite the head of each tenant's journal partition."""
    condition, change = "partition in (select partition from tenants)", "next_number = next_number"
    await sql.execute(_REWRITE.format(table="journal_heads", condition=condition, events=events, change=change))
