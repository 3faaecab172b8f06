-- Trigger: empty the search blocks of erased, expired or deleted events, and cancel any build of them.
--
-- The advisory lock keeps a new block from being added until this transaction ends. Its builder could otherwise read
-- the old payloads.
create or replace function forget_words() returns trigger language plpgsql as $$
declare
    -- Retention and payload expiry take many steps through one block, so wait until they have passed it.
    rebuild_at constant timestamptz := now() + interval '1 minute';
    events uuid[];
    block uuid;
begin
    if tg_table_name = 'journal' then
        events := array(select c.receipt_id from changed c);
    else
        events := array(select c.id from changed c);
    end if;
    perform pg_advisory_xact_lock_shared(hashtext('search_blocks'));
    for block in
        select distinct b.first_id from unnest(events) as e (id)
        cross join lateral (
            select b0.first_id, b0.end_id from search_blocks b0 where b0.first_id <= e.id
            order by b0.first_id desc limit 1
        ) b
        where e.id < b.end_id order by b.first_id
    loop
        update search_blocks b
        set due_at = rebuild_at, lease_token = null, organizations = null, tenants = null, offsets = null, entries = null
        where b.first_id = block and (b.due_at is distinct from rebuild_at or b.lease_token is not null);
    end loop;
    return null;
end $$;
