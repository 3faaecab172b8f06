-- Mark all of an endpoint's keys. Call this in the transaction that lets release_ordered release them again.
create or replace function mark_order_keys(p_endpoint uuid) returns void language plpgsql as $$ begin
    -- Keep release_ordered from dropping a mark whose cause the next statement cannot see.
    perform pg_advisory_xact_lock(hashtext('release_ordered'));
    insert into order_marks (endpoint_id, order_key)
    select distinct d.endpoint_id, d.order_key from deliveries d
    where d.endpoint_id = p_endpoint and d.order_key is not null and d.status in ('pending', 'in_flight', 'dead');
end $$;
