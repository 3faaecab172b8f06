-- Return the leased deliveries in a range of ids, which deliveries_owed omits.
--
-- The order makes this a scan of deliveries_leased. It reads the table only for the entries that match.
-- Idioms (docs/internals/sql.md): unmerged query, index order.
create or replace function leased_between(p_first uuid, p_last uuid) returns table (id uuid, receipt_id uuid, tenant text)
language sql stable as $$
    select d.id, d.receipt_id, d.tenant from deliveries d
    where d.status = 'in_flight' and d.lease_until is not null and d.id between p_first and p_last
    order by d.endpoint_id, d.id offset 0
$$;
