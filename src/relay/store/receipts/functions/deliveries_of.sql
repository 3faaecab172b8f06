-- Return the ids of all deliveries of the given receipts.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function deliveries_of(p_receipts uuid[]) returns uuid[] language sql stable as $$
    select array(
        select d.id from unnest(p_receipts) as v (id)
        cross join lateral (
            select d0.id from deliveries d0
            where d0.id between first_delivery_id(v.id) and last_delivery_id(v.id)
              and d0.receipt_id = v.id
            offset 0
        ) d
    )
$$;
