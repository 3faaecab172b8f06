-- Return the stored event and response for each of the given idempotency keys, which exist and are locked.
--
-- `result` is `replayed` (same fingerprint), `revived` (a replay of a void event, which this restores) or `conflict`.
create or replace function replay_keys(p_keys new_key[])
returns table (ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid)
language plpgsql as $$
declare
    revived uuid[];
begin
    revived := revive_events(array_remove(array(
        select (select i.receipt_id from idempotency_keys i
                where i.tenant = k.tenant and i.source = k.source and i.key = k.key and i.fingerprint = k.fingerprint)
        from unnest(p_keys) k
    ), null));
    return query
        select k.ordinal,
               case when i.fingerprint <> k.fingerprint then 'conflict'
                    when i.receipt_id = any (revived) then 'revived' else 'replayed' end,
               j.number, i.answer_head, i.answer_tail, i.receipt_id
        from unnest(p_keys) k
        -- Force lookups by key, regardless of the planner's row estimate.
        cross join lateral (
            select * from idempotency_keys i0 where i0.tenant = k.tenant and i0.source = k.source and i0.key = k.key offset 0
        ) i
        left join lateral (
            select j0.number from journal j0 where j0.day = i.journal_day and j0.receipt_id = i.receipt_id offset 0
        ) j on true;
end $$;
