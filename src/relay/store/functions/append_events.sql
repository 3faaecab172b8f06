-- Append a batch of events with their idempotency keys, deliveries and receipts.
--
-- The e_* and k_* arrays hold one element per event. The d_* arrays hold one per delivery, and `d_event` is the 1-based
-- index of its event. No two events may have the same tenant, source and key. `e_fanout` is the number of
-- deliveries, or null if filters rejected the event: see closes_unrouted.
--
-- If the given versions are outdated, write nothing and return one `stale` row with ordinal 0. Otherwise, return one
-- row per event: `appended`, `replayed` (same key and fingerprint), `revived` (a replay of a void event) or `conflict`
-- (same key, different fingerprint). `log_from` is a WAL position before the commit, or null unless `p_quorum` is set.
-- An event beyond its tenant's rate limit is `rate_limited`, and its `number` is the milliseconds to wait.
--
-- The c_* arrays hold the customers as the gateway has cached them. If any have changed, write nothing and return one
-- `customer_changed` row for each, with ordinal 0 and the customer's position in `number`.
--
-- `e_subject` has the SHA-256 of each event's subject. It is null if no event has one. Likewise, `e_channels` has each
-- event's comma-separated channels, and `e_unique` marks the events that are a `conflict` if their event id is taken.
--
-- Deliveries to ordered endpoints need their journal numbers, so they are inserted last: see release_ordered.
--
-- Partition heads are locked last, in order, and stay locked until commit. This keeps journal positions gapless and in
-- commit order.
create or replace function append_events(
    p_rules bigint, p_credentials bigint, p_schemas bigint, p_key_seconds double precision,
    e_receipt uuid[], e_day date[], e_partition smallint[], e_tenant text[], e_source text[], e_event_id text[],
    e_type text[], e_schema text[], e_received timestamptz[], e_content_type text[], e_payload bytea[],
    e_sha256 bytea[], e_forwarded text[], e_hops smallint[], e_checked_us integer[], e_assigned_us integer[],
    e_fanout integer[],
    k_key text[], k_fingerprint bytea[], k_head bytea[], k_tail bytea[],
    d_event integer[], d_id uuid[], d_receipt uuid[], d_endpoint uuid[],
    p_quorum boolean default true,
    c_id text[] default null, c_uid text[] default null,
    e_subject bytea[] default null, e_channels text[] default null, e_unique boolean[] default null
) returns table (
    ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid, log_from pg_lsn
)
language plpgsql as $$
#variable_conflict use_column
declare
    taken integer[] := '{}';
    limited integer[] := '{}';
    duplicates integer[];
    waits bigint[];
    revived uuid[] := '{}';
    firsts bigint[] := array_fill(0::bigint, array[16]);
    numbers bigint[];
    first bigint;
    head record;
    ordered uuid[];
begin
    if not exists (select from versions v
                   where v.rules = p_rules and v.credentials = p_credentials and v.schemas = p_schemas) then
        return query select 0, 'stale'::text, null::bigint, null::bytea, null::bytea, null::uuid, null::pg_lsn;
        return;
    end if;

    if c_id is not null then
        return query select 0, 'customer_changed'::text, c.number, null::bytea, null::bytea, null::uuid, null::pg_lsn
                     from changed_customers(c_id, c_uid) as c (number);
        if found then
            return;
        end if;
    end if;

    if exists (select from tenants t where t.id = any (e_tenant) and t.events_per_second is not null) then
        select coalesce(array_agg(l.ordinal), '{}'), array_agg(l.wait_ms) into limited, waits
        from take_event_tokens(e_tenant, e_source, k_key) l;
        return query select l.o, 'rate_limited'::text, l.wait, null::bytea, null::bytea, null::uuid, null::pg_lsn
                     from unnest(limited, waits) as l (o, wait);
    end if;

    if array_length(array_remove(k_key, null), 1) > 0 then
        with wanted as materialized (
            select k.o::integer as o, k.tenant, k.source, k.key, k.fingerprint, k.receipt, k.day, k.head, k.tail
            from unnest(e_tenant, e_source, k_key, k_fingerprint, e_receipt, e_day, k_head, k_tail) with ordinality
                as k (tenant, source, key, fingerprint, receipt, day, head, tail, o)
            where k.key is not null and k.o <> all (limited)
            order by k.tenant, k.source, k.key
        ), claimed as (
            insert into idempotency_keys as i
                (tenant, source, key, fingerprint, receipt_id, journal_day, answer_head, answer_tail, expires_at)
            select w.tenant, w.source, w.key, w.fingerprint, w.receipt, w.day, w.head, w.tail,
                   now() + p_key_seconds * interval '1 second'
            from wanted w order by w.tenant, w.source, w.key
            on conflict (tenant, source, key) do update
                set fingerprint = excluded.fingerprint, receipt_id = excluded.receipt_id,
                    journal_day = excluded.journal_day, answer_head = excluded.answer_head,
                    answer_tail = excluded.answer_tail, expires_at = excluded.expires_at
                where i.expires_at <= now()
            returning i.receipt_id
        )
        select coalesce(array_agg(w.o), '{}') into taken
        from wanted w where not exists (select from claimed c where c.receipt_id = w.receipt);

        if taken <> '{}' then
            revived := revive_events(array(
                select i.receipt_id
                from unnest(e_tenant, e_source, k_key, k_fingerprint) with ordinality
                    as w (tenant, source, key, fingerprint, o)
                join idempotency_keys i on i.tenant = w.tenant and i.source = w.source and i.key = w.key
                where w.o = any (taken) and i.fingerprint = w.fingerprint
            ));
            return query
                select w.o::integer,
                       case when i.fingerprint <> w.fingerprint then 'conflict'
                            when i.receipt_id = any (revived) then 'revived' else 'replayed' end,
                       j.number, i.answer_head, i.answer_tail, i.receipt_id,
                       case when p_quorum then wal_position() end
                from unnest(e_tenant, e_source, k_key, k_fingerprint) with ordinality
                    as w (tenant, source, key, fingerprint, o)
                join idempotency_keys i on i.tenant = w.tenant and i.source = w.source and i.key = w.key
                left join journal j on j.day = i.journal_day and j.receipt_id = i.receipt_id
                where w.o = any (taken);
        end if;
    end if;

    taken := taken || limited;
    if e_unique is not null then
        duplicates := duplicate_events(e_partition, e_tenant, e_event_id, e_unique, taken);
        if duplicates <> '{}' then
            delete from idempotency_keys i using unnest(duplicates) as d (o)
            where i.tenant = e_tenant[d.o] and i.source = e_source[d.o] and i.key = k_key[d.o];
            return query select d.o, 'conflict'::text, null::bigint, null::bytea, null::bytea, null::uuid, null::pg_lsn
                         from unnest(duplicates) as d (o);
            taken := taken || duplicates;
        end if;
    end if;
    if cardinality(taken) = cardinality(e_receipt) then
        return;
    end if;

    ordered := array(select e.id from endpoints e
                     where e.id = any (d_endpoint) and e.ordering <> 'none' and e.removed_at is null);
    insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)
    select d.id, d.receipt, d.endpoint, e.tenant, e.day, now()
    from unnest(d_event, d_id, d_receipt, d_endpoint) as d (event, id, receipt, endpoint)
    join unnest(e_tenant, e_day) with ordinality as e (tenant, day, o) on e.o = d.event
    where e.o <> all (taken) and d.endpoint <> all (ordered);

    insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected, reason, unrouted_at,
                          outcome, closed_at)
    select e.receipt, e.tenant, e.day, e.event_id, e.type, p_rules, coalesce(e.fanout, 0),
           case when not u.closes then 'no_route'::dead_reason end, case when not u.closes then now() end,
           case when u.closes then 'no_subscribers'::receipt_outcome end, case when u.closes then now() end
    from unnest(e_receipt, e_tenant, e_day, e_event_id, e_type, e_fanout) with ordinality
        as e (receipt, tenant, day, event_id, type, fanout, o)
    cross join lateral (
        select case when coalesce(e.fanout, 0) = 0 then closes_unrouted(e.tenant, e.fanout) end as closes offset 0
    ) u
    where e.o <> all (taken);

    if e_subject is not null then
        insert into event_subjects (receipt_id, tenant, subject_hash)
        select e.receipt, e.tenant, subject_hash(e.tenant, e.subject)
        from unnest(e_receipt, e_tenant, e_subject) with ordinality as e (receipt, tenant, subject, o)
        where e.subject is not null and e.o <> all (taken);
    end if;

    for head in
        select e.partition, count(*) as events
        from unnest(e_partition) with ordinality as e (partition, o)
        where e.o <> all (taken) group by e.partition order by e.partition
    loop
        update journal_heads h set next_number = h.next_number + head.events
        where h.partition = head.partition
        returning h.next_number - head.events into first;
        firsts[head.partition + 1] := first;
    end loop;

    select array_agg(case when e.o <> all (taken) then firsts[e.partition + 1] + e.place - 1 end order by e.o)
    into numbers
    from (select x.o, x.partition,
                 count(*) filter (where x.o <> all (taken)) over (partition by x.partition order by x.o) as place
          from unnest(e_partition) with ordinality as x (partition, o)) e;

    insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, schema, received_at,
                         content_type, payload, payload_sha256, forwarded, hops, checked_us, assigned_us, channels)
    select e.day, e.receipt, e.partition, e.number, e.tenant, e.source, e.event_id, e.type, e.schema, e.received,
           e.content_type, e.payload, e.sha256, e.forwarded::jsonb, e.hops, e.checked_us, e.assigned_us,
           string_to_array(e.channels, ',')
    from unnest(e_receipt, e_day, e_partition, numbers, e_tenant, e_source, e_event_id, e_type, e_schema, e_received,
                e_content_type, e_payload, e_sha256, e_forwarded, e_hops, e_checked_us, e_assigned_us, e_channels)
        as e (receipt, day, partition, number, tenant, source, event_id, type, schema, received,
              content_type, payload, sha256, forwarded, hops, checked_us, assigned_us, channels)
    where e.number is not null;

    if ordered <> '{}' then
        with inserted as (
            insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, order_key, order_no)
            select d.id, d.receipt, d.endpoint, e.tenant, e.day,
                   case when k.order_key is null then now() else parked_at() end,
                   k.order_key, case when k.order_key is not null then e.number end
            from unnest(d_event, d_id, d_receipt, d_endpoint) as d (event, id, receipt, endpoint)
            join unnest(e_tenant, e_day, numbers, e_forwarded) with ordinality as e (tenant, day, number, forwarded, o)
                on e.o = d.event
            cross join lateral (
                select order_key_for(p.ordering, e.forwarded::jsonb) as order_key
                from endpoints p where p.id = d.endpoint offset 0
            ) k
            where e.number is not null and d.endpoint = any (ordered)
            returning endpoint_id, order_key
        )
        insert into order_marks (endpoint_id, order_key)
        select distinct i.endpoint_id, i.order_key from inserted i where i.order_key is not null;
    end if;

    return query
        select n.o::integer, 'appended'::text, n.number, null::bytea, null::bytea, null::uuid,
               case when p_quorum then wal_position() end
        from unnest(numbers) with ordinality as n (number, o) where n.number is not null;
end $$;
