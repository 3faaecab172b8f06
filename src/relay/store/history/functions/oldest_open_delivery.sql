-- Return the event of an endpoint's oldest delivery in one status that counts toward the oldest open receipt, if any.
--
-- Overdue deliveries are ignored, because a long outage would otherwise keep the alert firing forever. See is_overdue
-- for the last four arguments. Replayed deliveries are ignored, because their events are old by design. So are parked
-- deliveries: the delivery that they wait for decides. Only the first 1,000 deliveries are checked. More than that can
-- be overdue only behind an open circuit breaker, which has its own gauge.
--
-- The timestamp in a delivery id comes from the gateway's clock, so the time comes from the journal, which uses the
-- database's clock. The planner inlines this function.
create or replace function oldest_open_delivery(
    p_endpoint uuid, p_status delivery_status, p_retry jsonb, p_window_seconds double precision,
    p_preset_seconds double precision, p_ack_seconds double precision
) returns table (receipt_id uuid, committed_at timestamptz) language sql stable as $$
    select oldest.receipt_id, j.committed_at
    from (
        select d.journal_day, d.receipt_id
        from (select d0.* from deliveries_to(p_endpoint, p_status) d0 order by d0.endpoint_id, d0.id limit 1000) d
        where case when d.is_replayed or d.due_at = parked_at() then false
                   when not is_overdue(d.received_at, d.generation_started_at, p_retry, p_window_seconds,
                                       p_preset_seconds, p_ack_seconds) then true
                   -- The presets' window also covers the three days for which a vendor's event is retried.
                   when d.received_at is null and d.generation_started_at + p_preset_seconds * interval '1 second' > now()
                        and (select may_retry_for_vendors(p_endpoint))
                   then is_vendor_event(d.journal_day, d.receipt_id) end
        order by d.endpoint_id, d.id limit 1
    ) oldest
    cross join lateral (
        select j0.committed_at from journal j0
        where j0.day = oldest.journal_day and j0.receipt_id = oldest.receipt_id offset 0
    ) j
$$;
