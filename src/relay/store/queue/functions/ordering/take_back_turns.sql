-- Park the deliveries that got the turn of these deliveries' ordering keys, unless they have been tried.
--
-- The sequencer then gives each turn to the key's oldest event. It releases nothing until this transaction ends,
-- because it could otherwise release a later event without seeing these deliveries.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter.
create or replace function take_back_turns(p_deliveries uuid[]) returns void language plpgsql as $$
declare
    keyed deliveries[] := array(
        select distinct on (d.endpoint_id, d.order_key) d from deliveries d
        where d.id = any (p_deliveries) and (d.order_key is not null) is true);
begin
    if cardinality(keyed) = 0 then
        return;
    end if;
    perform pg_advisory_xact_lock_shared(hashtext('release_ordered'));
    perform order_deliveries(array(
        select untried.id from unnest(keyed) k
        cross join lateral first_in_order(k.endpoint_id, k.order_key) head
        cross join lateral (
            -- A locked delivery is being claimed or ended.
            select d.id from deliveries d
            where d.id = head.id and d.status::text = 'pending' and d.generation_attempts = 0
            for no key update skip locked
        ) untried
        where head.due_at <> parked_at()));
end $$;
