-- Append an operational event or a notice to the journal, with its receipt and deliveries, and return its receipt's ID.
--
-- IDs have millisecond precision, so `p_occurred` must too. An event that is urgent for a tenant goes ahead of its
-- subscribers' backlogs, up to ten times a minute for that tenant. It still waits for an endpoint's delay.
-- This locks the head of the partition.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function append_own_event(
    p_tenant text, p_type text, p_payload jsonb, p_subscribers uuid[], p_rules bigint, p_occurred timestamptz,
    p_urgent_for text
) returns uuid language plpgsql as $$
declare
    event_day date := (p_occurred at time zone 'UTC')::date;
    body bytea := convert_to(p_payload::text, 'UTF8');
    -- A version 7 UUID, with the variant and random bits of a version 4 UUID.
    receipt text := lpad(to_hex((extract(epoch from p_occurred) * 1000)::bigint), 12, '0') || '7'
                    || right(replace(gen_random_uuid()::text, '-', ''), 19);
    head record;
    is_urgent boolean := false;
begin
    update journal_heads h set next_number = h.next_number + 1
    where h.partition = (select t.partition from tenants t where t.id = p_tenant)
    returning h.partition, h.next_number - 1 as number into head;

    if p_urgent_for is not null then
        -- The lock on the partition head also serializes this write.
        insert into urgent_events as u (tenant, since, count) values (p_urgent_for, now(), 1)
        on conflict (tenant) do update
        set since = case when u.since > now() - interval '1 minute' then u.since else now() end,
            count = case when u.since > now() - interval '1 minute' then u.count + 1 else 1 end
        returning u.count <= 10 into is_urgent;
    end if;

    insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, scheduled_for,
                            status, dead_at, dead_reason, last_error)
    select (left(receipt, 24) || lpad(to_hex(s.ordinal), 8, '0'))::uuid, receipt::uuid, s.id, p_tenant, event_day,
           coalesce(w.scheduled_for, case when is_urgent then front_of_queue(s.id) else now() end), w.scheduled_for,
           state.*
    from unnest(p_subscribers) with ordinality as s (id, ordinal)
    left join lateral (
        select wait_ends_at(now(), e.delay_seconds, null) as scheduled_for, skips(e)
        from endpoints e where e.id = s.id offset 0
    ) w on true
    cross join initial_state(w.skips) state;

    insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)
    values (receipt::uuid, p_tenant, event_day, 'evt_' || receipt, p_type, p_rules, cardinality(p_subscribers));

    insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, received_at,
                         content_type, payload, payload_sha256, hops, checked_us, assigned_us)
    values (event_day, receipt::uuid, head.partition, head.number, p_tenant, 'relay:operations', 'evt_' || receipt,
            p_type, p_occurred, 'application/json', body, sha256(body), 0, 0, 0);
    perform order_deliveries(deliveries_of(array[receipt::uuid]));
    perform pg_notify('relay_wakeups', '');
    return receipt::uuid;
end $$;
