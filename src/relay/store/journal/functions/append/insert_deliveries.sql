-- The general append creates all its deliveries here, and sets their due times. Ordered deliveries need their events'
-- journal numbers, so they are inserted separately.

-- Insert the deliveries to all endpoints except `p_ordered_endpoints`. They are due immediately.
create or replace function insert_unordered_deliveries(p_deliveries new_delivery[], p_ordered_endpoints uuid[])
returns void language plpgsql as $$
begin
    insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)
    select d.id, d.receipt, d.endpoint, d.tenant, d.day, now()
    from unnest(p_deliveries) d where d.endpoint <> all (p_ordered_endpoints);
end $$;

-- Insert the deliveries to the ordered endpoints `p_endpoints`, parked and marked for release_in_turns.
--
-- `p_numbers` has the events' journal numbers, by ordinal. Test events are not ordered.
create or replace function insert_ordered_deliveries(
    p_events new_event[], p_deliveries new_delivery[], p_numbers bigint[], p_endpoints uuid[]
) returns void language plpgsql as $$
begin
    with inserted as (
        insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, order_key, order_no)
        select d.id, d.receipt, d.endpoint, d.tenant, d.day,
               case when k.order_key is null then now() else parked_at() end,
               k.order_key, case when k.order_key is not null then p_numbers[d.ordinal] end
        from unnest(p_deliveries) d
        join unnest(p_events) e on e.ordinal = d.ordinal
        cross join lateral (
            select case when not (is_test_event(e.source) or is_source_test(e.forwarded))
                        then order_key_for(p.ordering, e.forwarded) end as order_key
            from endpoints p where p.id = d.endpoint offset 0
        ) k
        where d.endpoint = any (p_endpoints)
        returning tenant, endpoint_id, order_key
    )
    insert into order_marks (tenant, endpoint_id, order_key)
    select distinct i.tenant, i.endpoint_id, i.order_key from inserted i where i.order_key is not null;
end $$;
