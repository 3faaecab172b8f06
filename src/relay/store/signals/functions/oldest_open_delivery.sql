-- Return the event that has waited longest for an endpoint, for the health signal "oldest open receipt", if any.
-- Only deliveries in `p_status` are considered. See is_overdue for the last four arguments.
--
-- `committed_at` is the end of the delivery's planned wait, or else its event's commit. The timestamp in a delivery id
-- comes from the gateway's clock, so the time comes from the journal, which uses the database's clock.
--
-- Only the first 1,000 deliveries with a planned wait are checked, and as many without. More than that can be overdue
-- only behind an open circuit breaker, which has its own gauge. The planner inlines this function.
-- Idioms (docs/internals/sql.md): unmerged query, hidden filter, range match, index order, split scan, run once.
create or replace function oldest_open_delivery(
    p_endpoint uuid, p_status delivery_status, p_retry jsonb, p_window_seconds double precision,
    p_preset_seconds double precision, p_ack_seconds double precision
) returns table (receipt_id uuid, committed_at timestamptz) language sql stable as $$
    select oldest.receipt_id, coalesce(oldest.scheduled_for, oldest.committed_at) as since
    -- Find the oldest delivery without a planned wait, and the oldest with one.
    from unnest('{false, true}'::boolean[]) as kind (had_wait)
    cross join lateral (
        with pending_without_wait as (
            select * from unscheduled_deliveries(p_endpoint) d
            where p_status = 'pending' and not kind.had_wait
            order by d.endpoint_id, d.id limit 1000
        ), pending_after_wait as (
            select * from scheduled_deliveries(p_endpoint, '-infinity', now()) d
            where p_status = 'pending' and kind.had_wait
            order by d.endpoint_id, d.scheduled_for limit 1000
        ), in_flight_without_wait as (
            select * from deliveries d
            where p_status = 'in_flight' and not kind.had_wait
              and d.status = 'in_flight'
              and d.endpoint_id = any (array[p_endpoint])
              and (d.scheduled_for is null) is true
            order by d.endpoint_id, d.id limit 1000
        ), in_flight_after_wait as (
            select * from (
                select * from deliveries d
                where p_status = 'in_flight' and kind.had_wait
                  and d.status = 'in_flight'
                  and d.endpoint_id = any (array[p_endpoint])
                order by d.endpoint_id, d.id limit 1000
            ) leased
            where leased.scheduled_for is not null
            order by leased.scheduled_for
        )
        select d.receipt_id, d.scheduled_for, j.committed_at
        from (
            select * from pending_without_wait
            union all select * from pending_after_wait
            union all select * from in_flight_without_wait
            union all select * from in_flight_after_wait
        ) d
        cross join lateral (
            select j0.committed_at from journal j0
            where j0.day = d.journal_day
              and j0.receipt_id = d.receipt_id
              -- A source's test never counts.
              and not is_source_test(j0.forwarded)
            offset 0
        ) j
        -- The first rule that applies decides whether the delivery counts.
        where case
            -- A replayed event is old by design.
            when d.is_replayed then false
            -- A delivery that waits for its turn counts only behind a scheduled one. Otherwise, the first one decides.
            when d.due_at = parked_at() then case
                -- Save the lookup if the endpoint has nothing scheduled.
                when (select true from scheduled_deliveries(p_endpoint, now(), 'infinity') upcoming
                      order by upcoming.endpoint_id, upcoming.scheduled_for limit 1)
                then (select head.scheduled_for > now() from first_in_order(p_endpoint, d.order_key) f
                      cross join lateral (select * from deliveries d0 where d0.id = f.id offset 0) head)
                end
            -- An overdue delivery does not count, or a long outage would keep the alert firing forever.
            when not is_overdue(d.received_at, d.generation_started_at, p_retry, p_window_seconds,
                                p_preset_seconds, p_ack_seconds) then true
            -- But a late ack counts while the consumer works through earlier deliveries.
            when d.received_at is not null
            then d.claimed_at >= (select spared_from(p_endpoint, now() - p_ack_seconds * interval '1 second'))
            -- And a late retry counts while its endpoint accepts events, because it is part of a backlog.
            when (select has_recent_success(p_endpoint)) then true
            -- And a vendor's event is retried for three days, which the presets' window covers.
            when d.generation_started_at + p_preset_seconds * interval '1 second' > now()
                 and (select may_retry_for_vendors(p_endpoint))
            then is_vendor_event(d.journal_day, d.receipt_id)
        end
        limit 1
    ) oldest
    order by since limit 1
$$;
