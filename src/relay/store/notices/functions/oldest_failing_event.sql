-- Return the delivery to an endpoint that has been failing for longest and is still retried, or null.
--
-- Such a delivery is among the oldest, so only the first hundred pending and leased ones are checked.
create or replace function oldest_failing_event(p_endpoint uuid) returns jsonb language plpgsql stable as $$ begin
    return (
        select jsonb_build_object('receipt_id', d.receipt_id, 'since', d.generation_started_at,
                                  'last_tried_at', coalesce(d.claimed_at, d.generation_started_at))
        from unnest('{pending, in_flight}'::delivery_status[]) as s (status)
        cross join lateral (select o0.* from deliveries_to(p_endpoint, s.status) o0 order by o0.endpoint_id, o0.id limit 100) o
        cross join lateral (select * from deliveries d0 where d0.id = o.id offset 0) d
        where o.last_error is not null and o.generation_started_at is not null
        order by d.generation_started_at limit 1);
end $$;
