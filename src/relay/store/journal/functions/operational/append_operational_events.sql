-- Append operational events to the journal, with their receipts and deliveries.
--
-- `p_events` is an array of objects with a `type`, an `endpoint_id` and any other payload fields. An object with a
-- `delivery_id` also gets that delivery's description. The event belongs to the endpoint's organization, or to its own
-- tenant if that has enabled operational events. It is stored only if an endpoint there subscribes to it with a pattern
-- that starts with `relay.`, so it is never unrouted. Nothing is stored about the delivery of another operational
-- event, so events cannot cause each other forever. Nothing is stored about a source's test either.
--
-- An event about a customer is stored a second time, in Svix's format, if an endpoint subscribes to it with a pattern that
-- starts with `relay.svix.`. An object whose `type` has that prefix is stored only in that format.
--
-- An event that reports a disabled endpoint goes ahead of its subscribers' backlogs.
-- On a full disk, damp_health_events limits the events that a backlog can cause. count_pending_for_disk keeps their space.
--
-- This locks partition heads, in order, as append_events does. Call it once per transaction, after all other locks.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function append_operational_events(p_events jsonb) returns void language plpgsql as $$
declare
    events constant jsonb := damp_health_events(p_events);
    occurred timestamptz := date_trunc('milliseconds', clock_timestamp());
    event record;
    fields jsonb;
begin
    for event in
        select n.fields, k.type, e.id as endpoint_id, e.name, e.tenant, t.uid, o.id as owner, s.subscribers,
               -- A recovery waits for the readers of `versions`, which may still store a skipped event.
               (select v.rules from versions v) as rules_version
        from jsonb_array_elements(events) with ordinality as n (fields, ordinal)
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
        continue when (select carries_source_test(d.journal_day, d.receipt_id) from deliveries d
                       where d.id = (event.fields ->> 'delivery_id')::uuid);
        if event.type like 'relay.svix.%' then
            fields := svix_event_payload(event.type, event.fields);
        else
            fields := event.fields || describe_delivery((event.fields ->> 'delivery_id')::uuid) || jsonb_build_object(
                'tenant', event.tenant, 'tenant_uid', event.uid, 'endpoint_name', event.name,
                'endpoint_id', 'ep_' || replace(event.endpoint_id::text, '-', ''),
                'occurred_at', coalesce(event.fields ->> 'occurred_at', api_timestamp(occurred)));
        end if;
        continue when fields is null or is_operational(fields ->> 'event_type');
        perform append_own_event(event.owner, event.type, fields, event.subscribers, event.rules_version, occurred,
                                 case when event.type like '%.endpoint.disabled' then event.tenant end);
    end loop;
end $$;
