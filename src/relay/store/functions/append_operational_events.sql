-- Append operational events to the journal, with their receipts and deliveries.
--
-- `p_events` is an array of objects with a `type`, an `endpoint_id` and any other payload fields. An object with a
-- `delivery_id` also gets that delivery's description. The event belongs to the endpoint's organization, or to its own
-- tenant if that has enabled operational events. It is stored only if an endpoint there subscribes to it with a pattern
-- that starts with `relay.`, so it is never unrouted. Nothing is stored about the delivery of another operational
-- event, so events cannot cause each other forever.
--
-- An event about a customer is stored a second time, in Svix's format, if an endpoint subscribes to it with a pattern that
-- starts with `relay.svix.`. An object whose `type` has that prefix is stored only in that format.
--
-- An event that reports a disabled endpoint goes ahead of its subscribers' backlogs, up to ten times a minute per tenant.
-- A full disk omits no event. count_pending_for_disk keeps the space for those that a backlog can cause.
--
-- This locks partition heads, in order, as append_events does. Call it once per transaction, after all other locks.
create or replace function append_operational_events(p_events jsonb) returns void language plpgsql as $$
declare
    -- IDs have millisecond precision, and the journal day must be the ID's day.
    occurred timestamptz := date_trunc('milliseconds', clock_timestamp());
    event_day date := (occurred at time zone 'UTC')::date;
    id_prefix text := lpad(to_hex((extract(epoch from occurred) * 1000)::bigint), 12, '0') || '7';
    event record;
    fields jsonb;
    body bytea;
    receipt text;
    assigned bigint;
    is_urgent boolean;
begin
    for event in
        select n.fields, k.type, e.id as endpoint_id, e.name, e.tenant, t.uid,
               o.id as owner, o.partition, s.subscribers,
               -- A recovery finds skipped events by the version that routed them, and waits for readers of `versions`.
               (select v.rules from versions v) as rules_version
        from jsonb_array_elements(p_events) with ordinality as n (fields, ordinal)
        -- Force lookups by key, regardless of the planner's row estimate.
        cross join lateral (
            select e0.id, e0.name, e0.tenant from endpoints e0 where e0.id = (n.fields ->> 'endpoint_id')::uuid offset 0
        ) e
        cross join lateral (select t0.uid, t0.parent from tenants t0 where t0.id = e.tenant offset 0) t
        cross join lateral (
            select o0.id, o0.partition from tenants o0
            where o0.id = coalesce(t.parent, e.tenant) and (o0.kind = 'organization' or o0.operational_events) offset 0
        ) o
        cross join lateral (
            select x.type, array[x.type, 'relay.*', 'relay.' || split_part(x.type, '.', 2) || '.*'] as patterns
            from (select n.fields ->> 'type') as x (type) where x.type not like 'relay.svix.%'
            union all
            select x.type, array[x.type, 'relay.svix.*']
            from (select svix_event_type(n.fields)) as x (type) where x.type is not null and t.parent is not null
        ) k
        cross join lateral (
            select array_agg(s0.id order by s0.id) as subscribers from endpoints s0
            where s0.tenant = o.id and s0.removed_at is null and s0.source is null and active_patterns(s0) && k.patterns
        ) s
        where s.subscribers is not null
        order by o.partition, n.ordinal
    loop
        if event.type like 'relay.svix.%' then
            fields := svix_event_payload(event.type, event.fields);
        else
            fields := event.fields || describe_delivery((event.fields ->> 'delivery_id')::uuid) || jsonb_build_object(
                'tenant', event.tenant, 'tenant_uid', event.uid, 'endpoint_name', event.name,
                'endpoint_id', 'ep_' || replace(event.endpoint_id::text, '-', ''), 'occurred_at', api_timestamp(occurred));
        end if;
        continue when fields is null or is_operational(fields ->> 'event_type');
        body := convert_to(fields::text, 'UTF8');
        -- A version 7 UUID, with the variant and random bits of a version 4 UUID.
        receipt := id_prefix || right(replace(gen_random_uuid()::text, '-', ''), 19);

        update journal_heads h set next_number = h.next_number + 1 where h.partition = event.partition
        returning h.next_number - 1 into assigned;

        is_urgent := event.type like '%.endpoint.disabled';
        if is_urgent then
            -- The lock on the partition head also serializes this write.
            insert into urgent_events as u (tenant, since, count) values (event.tenant, now(), 1)
            on conflict (tenant) do update
            set since = case when u.since > now() - interval '1 minute' then u.since else now() end,
                count = case when u.since > now() - interval '1 minute' then u.count + 1 else 1 end
            returning u.count <= 10 into is_urgent;
        end if;

        insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)
        select (left(receipt, 24) || lpad(to_hex(s.ordinal), 8, '0'))::uuid, receipt::uuid, s.id, event.owner, event_day,
               case when is_urgent then front_of_queue(s.id) else now() end
        from unnest(event.subscribers) with ordinality as s (id, ordinal);

        insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)
        values (receipt::uuid, event.owner, event_day, 'evt_' || receipt, event.type, event.rules_version,
                cardinality(event.subscribers));

        insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, received_at,
                             content_type, payload, payload_sha256, hops, checked_us, assigned_us)
        values (event_day, receipt::uuid, event.partition, assigned, event.owner, 'relay:operations', 'evt_' || receipt,
                event.type, occurred, 'application/json', body, sha256(body), 0, 0, 0);
        perform order_deliveries(deliveries_of(array[receipt::uuid]));
    end loop;
    if assigned is not null then
        perform pg_notify('relay_wakeups', '');
    end if;
end $$;
