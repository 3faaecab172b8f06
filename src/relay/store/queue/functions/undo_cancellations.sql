-- Return whether a canceled delivery had a request in flight that then succeeded, so that it was not stopped.
-- Only releases before 0.13.0 left such a delivery canceled: see deliver_despite_cancellation.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function succeeded_in_flight(d deliveries) returns boolean language plpgsql stable as $$ begin
    return d.acked_token is not null
       and d.canceled_at is not null
       and (select e.ack = 'response' from endpoints e where e.id = d.endpoint_id)
       and exists (select from delivery_attempts a
                   where a.delivery_id = d.id and a.lease_token = d.acked_token and a.generation = d.generation
                     and a.outcome_class = 'success'
                   offset 0);
end $$;

-- Remove the marks of locked, canceled events, and put back the dead letters that the cancellation discarded.
--
-- Return the deliveries that it stopped, which the caller restarts. Nothing comes back for an event that is erased or
-- sealed, or for a removed endpoint. The deliveries in `p_left_out` stay as they are.
create or replace function undo_cancellations(p_receipts uuid[], p_left_out uuid[]) returns uuid[] language plpgsql as $$
declare
    event record;
    ended uuid[];
    stopped uuid[] := '{}';
    dead_letters integer;
begin
    for event in
        select r.id, r.canceled_at, j.erased_at, j.number, j.forwarded,
               is_test_event(j.source) or is_source_test(j.forwarded) as is_test,
               (r.reason = 'no_route' and r.closed_at = r.canceled_at) is true as was_unrouted
        from unnest(p_receipts) as w (id)
        cross join lateral (select * from receipts r0 where r0.id = w.id offset 0) r
        left join lateral (select * from journal j0 where j0.day = r.journal_day and j0.receipt_id = r.id offset 0) j on true
    loop
        update receipts r set canceled_at = null where r.id = event.id;
        continue when event.erased_at is not null or is_sealed(event.id);
        ended := array(
            select d.id from deliveries d
            where d.id = any ((select deliveries_of(array[event.id]))::uuid[])
              and event.canceled_at in (d.canceled_at, d.discarded_at)
              and d.id <> all (p_left_out)
              and (select e.removed_at is null from endpoints e where e.id = d.endpoint_id));

        -- Naming `status` runs keep_order.
        update deliveries d set canceled_at = null, status = 'delivered'
        where d.id = any (ended) and succeeded_in_flight(d);
        if found then
            update receipts r set outcome = outcome_after_acks(r, r.acked, r.discarded) where r.id = event.id;
            insert into stale_hours (hour) values (hour_in_id(event.id)) on conflict do nothing;
        end if;
        stopped := stopped || array(select d.id from deliveries d where d.id = any (ended) and d.canceled_at is not null);

        -- A dead letter gets its ordering key back. The keep_order trigger removes that again unless it blocks the key.
        update deliveries d
        set (discarded_at, order_key, order_no) = (
            select null::timestamptz, k.key, case when k.key is not null then event.number end
            from endpoints e, lateral (
                select case when not event.is_test then order_key_for(e.ordering, event.forwarded) end as key) k
            where e.id = d.endpoint_id)
        where d.id = any (ended) and d.discarded_at is not null;
        get diagnostics dead_letters = row_count;
        update receipts r
        set discarded = r.discarded - dead_letters - event.was_unrouted::integer, outcome = null, closed_at = null,
            unrouted_at = case when event.was_unrouted then time_in_id(r.id) end
        where r.id = event.id and (dead_letters > 0 or event.was_unrouted);
    end loop;
    perform reopen_skips(p_receipts);
    return stopped;
end $$;
