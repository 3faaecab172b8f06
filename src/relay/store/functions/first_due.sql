-- Return the earliest due time of an endpoint's pending deliveries at or after `p_from`, or null if there is none.
--
-- A null `p_from` means no lower bound.
create or replace function first_due(p_endpoint uuid, p_from timestamptz) returns timestamptz language sql stable as $$
    select d.due_at from deliveries d
    where d.status = 'pending' and d.endpoint_id = p_endpoint and d.due_at >= coalesce(p_from, '-infinity')
    order by d.due_at limit 1
$$;
