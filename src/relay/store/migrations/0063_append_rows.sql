-- The arguments of append_events_v2. One array of rows is much cheaper to encode and to read than an array per column.
-- A gateway sends exactly the fields that it knows, so changing one of these types breaks a rolling upgrade.
create type new_event as (
    ordinal integer,  -- The event's 1-based position in its batch.
    receipt uuid,
    day date,
    partition smallint,
    tenant text,
    source text,
    event_id text,  -- Null if Relay generated it. See event_id_of.
    type text,
    schema text,
    received_at timestamptz,
    content_type text,
    payload_sha256 bytea,
    forwarded jsonb,
    hops smallint,
    checked_us integer,
    assigned_us integer,
    channels text[],
    fan_out integer  -- The number of deliveries, or null if filters rejected the event. See closes_unrouted.
);

create type new_delivery as (ordinal integer, id uuid, receipt uuid, endpoint uuid, tenant text, day date);

create type new_key as (
    ordinal integer, tenant text, source text, key text, fingerprint bytea, receipt uuid, day date, answer_head bytea,
    answer_tail bytea
);

-- With a fillfactor of 10, the page of partition heads was pruned on every other append.
alter table journal_heads set (fillfactor = 25);

select lock_alone(array['receipts'::regclass]);

-- A generated event id took a quarter of the row, and pages reserve space for a second version of each row.
alter table receipts alter column event_id drop not null;

-- insert_unrouted_receipts replaces this trigger, whose condition every append had to parse.
drop trigger an_unrouted_event_is_noted on receipts;

drop function append_events, changed_customers, duplicate_events, note_unrouted, take_event_tokens;

-- Running gateways need these functions as soon as this migration commits.

-- Return the hash under which receipts_type indexes a tenant's events of one type.
create or replace function type_key(p_tenant text, p_type text) returns bigint language sql immutable as $$
    select hashtextextended(p_type, hashtext(p_tenant))
$$;

-- Return the first five bytes of a version 7 UUID, which identify the 256 ms in which it was generated.
create or replace function time_slot(p_id uuid) returns bytea language sql immutable as $$
    select substr(uuid_send(p_id), 1, 5)
$$;

-- Return a receipt's event id. `receipts.event_id` can be null if Relay generated the event id from the receipt id.
create or replace function event_id_of(p_receipt uuid, p_stored text) returns text language sql immutable as $$
    select coalesce(p_stored, 'evt_' || encode(uuid_send(p_receipt), 'hex'))
$$;

-- Return the 1-based positions of the customers that were deleted, or that no longer have the given uid. A null uid is
-- not checked.
--
-- The shared lock keeps deletions from committing until the caller's transaction ends. See wait_for_appends.sql.
create or replace function changed_customers(p_ids text[], p_uids text[]) returns bigint[] language plpgsql as $$
begin
    perform pg_advisory_xact_lock_shared(hashtext('customer_appends'));
    return array(
        select c.position from unnest(p_ids, p_uids) with ordinality as c (id, uid, position)
        where not exists (select from tenants t
                          where t.id = c.id and t.removed_at is null and (c.uid is null or t.uid = c.uid) offset 0)
    );
end $$;

-- Take one token per new event from the bucket of each tenant that has a rate limit. Return the ordinal of each event
-- that got no token, and the milliseconds until its tenant has one.
--
-- A bucket holds the events of one second, and at least one. An event whose idempotency key is in use needs no token,
-- because it is not stored again. Buckets are locked in order, and stay locked until commit.
create or replace function take_event_tokens(p_events new_event[], p_keys new_key[])
returns table (ordinal integer, wait_ms bigint)
language plpgsql as $$
declare
    limited record;
    available double precision;
    granted integer;
begin
    -- The lower bound on the rate prevents floating-point underflow.
    for limited in
        select t.id, greatest(t.events_per_second, 1e-9) as rate, greatest(t.events_per_second, 1) as burst,
               array_agg(e.ordinal order by e.ordinal) as events
        from unnest(p_events) e
        join tenants t on t.id = e.tenant and t.id = any (array(select x.tenant from unnest(p_events) x))
                      and t.events_per_second is not null
        where e.ordinal <> all (array(
            select k.ordinal from unnest(p_keys) k
            where exists (select from idempotency_keys i
                          where i.tenant = k.tenant and i.source = k.source and i.key = k.key and i.expires_at > now()
                          offset 0)))
        group by t.id order by t.id
    loop
        insert into event_buckets values (limited.id, limited.burst, now()) on conflict do nothing;
        select least(limited.burst, b.tokens + limited.rate * greatest(extract(epoch from now() - b.refilled_at), 0))
        into available from event_buckets b where b.tenant = limited.id for no key update;
        granted := least(floor(available), cardinality(limited.events));
        if granted > 0 then
            update event_buckets b set tokens = available - granted, refilled_at = greatest(b.refilled_at, now())
            where b.tenant = limited.id;
        end if;
        return query
            select o, ceil(least((1 + granted - available) / limited.rate, 86400) * 1000)::bigint
            from unnest(limited.events[granted + 1:]) as o;
    end loop;
end $$;

-- Return the stored event and response for each of the given idempotency keys, which exist and are locked.
--
-- `result` is `replayed` (same fingerprint), `revived` (a replay of a void event, which this restores) or `conflict`.
create or replace function replay_keys(p_keys new_key[])
returns table (ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid)
language plpgsql as $$
declare
    revived uuid[];
begin
    revived := revive_events(array_remove(array(
        select (select i.receipt_id from idempotency_keys i
                where i.tenant = k.tenant and i.source = k.source and i.key = k.key and i.fingerprint = k.fingerprint)
        from unnest(p_keys) k
    ), null));
    return query
        select k.ordinal,
               case when i.fingerprint <> k.fingerprint then 'conflict'
                    when i.receipt_id = any (revived) then 'revived' else 'replayed' end,
               j.number, i.answer_head, i.answer_tail, i.receipt_id
        from unnest(p_keys) k
        -- Force lookups by key, regardless of the planner's row estimate.
        cross join lateral (
            select * from idempotency_keys i0 where i0.tenant = k.tenant and i0.source = k.source and i0.key = k.key offset 0
        ) i
        left join lateral (
            select j0.number from journal j0 where j0.day = i.journal_day and j0.receipt_id = i.receipt_id offset 0
        ) j on true;
end $$;

-- Return the ordinals of the events whose tenant already has their event id, in a stored event or in an earlier one of
-- `p_events`. Void events do not count.
--
-- Appends with unique ids take turns in each partition until they commit, so the check sees every competing event.
create or replace function duplicate_events(p_events new_event[]) returns setof integer language plpgsql as $$
begin
    perform pg_advisory_xact_lock(hashtext('unique_event_ids'), p.partition)
    from (select distinct e.partition from unnest(p_events) e order by e.partition) p;

    return query
        select e.ordinal
        from (select x.*, row_number() over (partition by x.tenant, x.event_id order by x.ordinal) as place
              from unnest(p_events) x where x.event_id is not null) e
        where e.place > 1 or receipt_of_event(e.tenant, e.event_id) is not null;
end $$;

-- Insert the receipts of the given events that have no deliveries, and return the ids of those that closed at once.
--
-- The others are dead letters, and count toward the dead-letter inflow signal.
create or replace function insert_unrouted_receipts(p_events new_event[], p_rules bigint) returns uuid[]
language plpgsql as $$
declare
    closed uuid[];
begin
    with inserted as (
        insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected, reason, unrouted_at,
                              outcome, closed_at)
        select e.receipt, e.tenant, e.day, e.event_id, e.type, p_rules, 0,
               case when not u.closes then 'no_route'::dead_reason end, case when not u.closes then now() end,
               case when u.closes then 'no_subscribers'::receipt_outcome end, case when u.closes then now() end
        from unnest(p_events) e
        cross join lateral (select closes_unrouted(e.tenant, e.fan_out) as closes offset 0) u
        where coalesce(e.fan_out, 0) = 0
        returning id, tenant, reason, outcome
    ), noted as (
        insert into dead_letters_noted (tenant, reason) select i.tenant, i.reason from inserted i where i.outcome is null
    )
    select array(select i.id from inserted i where i.outcome is not null) into closed;
    return closed;
end $$;

-- Insert the deliveries to the ordered endpoints `p_endpoints`, parked and marked for release_ordered.
--
-- `p_numbers` has the events' journal numbers, by ordinal.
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
            select order_key_for(p.ordering, e.forwarded) as order_key from endpoints p where p.id = d.endpoint offset 0
        ) k
        where d.endpoint = any (p_endpoints)
        returning endpoint_id, order_key
    )
    insert into order_marks (endpoint_id, order_key)
    select distinct i.endpoint_id, i.order_key from inserted i where i.order_key is not null;
end $$;

-- Append a batch of events with their idempotency keys, deliveries and receipts.
--
-- Keys, deliveries and results refer to their event by its `ordinal`, which also indexes `p_payloads`, `p_subjects`
-- (SHA-256 digests) and `p_unique` (whether a taken event id is a conflict). No two keys may be equal. `p_tenants` and
-- `p_endpoints` list the batch's tenants and endpoints. Optional arguments are null if no event needs them.
--
-- Return one row per event: `appended`, a result of replay_keys, `conflict` for a taken event id, or `rate_limited`
-- with the milliseconds to wait in `number`. `is_closed` marks an appended event whose receipt closed at once.
--
-- If the gateway's caches are outdated, write nothing and return rows with ordinal 0: `stale` for the versions, or
-- `customer_changed` with a position in `p_customers` in `number`.
--
-- Partition heads are locked last, in order, and stay locked until commit. This keeps journal positions gapless and in
-- commit order.
--
-- The statement append_one_event does the same for a single ordinary event. Keep the two in step.
create or replace function append_events_v2(
    p_rules bigint, p_credentials bigint, p_schemas bigint,
    p_events new_event[], p_payloads bytea[], p_deliveries new_delivery[], p_tenants text[], p_endpoints uuid[],
    p_keys new_key[] default null, p_key_seconds double precision default null,
    p_customers text[] default null, p_customer_uids text[] default null,
    p_subjects bytea[] default null, p_unique boolean[] default null
) returns table (
    ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid, is_closed boolean
)
language plpgsql as $$
#variable_conflict use_column
declare
    has_limits boolean;
    ordered uuid[];
    skipped integer[];
    claimed uuid[];
    routed integer;
    closed uuid[];
    head record;
    counts integer[];  -- By partition.
    heads bigint[];  -- By partition.
    numbers bigint[];  -- By ordinal.
begin
    select exists (select from tenants t where t.id = any (p_tenants) and t.events_per_second is not null),
           array(select e.id from endpoints e
                 where e.id = any (p_endpoints) and e.ordering <> 'none' and e.removed_at is null)
    into has_limits, ordered
    from versions v where v.rules = p_rules and v.credentials = p_credentials and v.schemas = p_schemas;
    if not found then
        return query select 0, 'stale', null::bigint, null::bytea, null::bytea, null::uuid, false;
        return;
    end if;

    if p_customers is not null then
        return query select 0, 'customer_changed', c.place, null::bytea, null::bytea, null::uuid, false
                     from unnest(changed_customers(p_customers, p_customer_uids)) as c (place);
        if found then
            return;
        end if;
    end if;

    if has_limits then
        for ordinal, result, number in
            select l.ordinal, 'rate_limited', l.wait_ms from take_event_tokens(p_events, p_keys) l
        loop
            return next;
            skipped := skipped || ordinal;
        end loop;
        if found then
            p_keys := array(select k from unnest(p_keys) k where k.ordinal <> all (skipped));
        end if;
    end if;

    if p_keys is not null then
        with inserted as (
            insert into idempotency_keys as i
                (tenant, source, key, fingerprint, receipt_id, journal_day, answer_head, answer_tail, expires_at)
            select k.tenant, k.source, k.key, k.fingerprint, k.receipt, k.day, k.answer_head, k.answer_tail,
                   now() + p_key_seconds * interval '1 second'
            from unnest(p_keys) k order by k.tenant, k.source, k.key
            on conflict (tenant, source, key) do update
                set fingerprint = excluded.fingerprint, receipt_id = excluded.receipt_id,
                    journal_day = excluded.journal_day, answer_head = excluded.answer_head,
                    answer_tail = excluded.answer_tail, expires_at = excluded.expires_at
                where i.expires_at <= now()
            returning i.receipt_id
        )
        select array(select i.receipt_id from inserted i) into claimed;
        if cardinality(claimed) < cardinality(p_keys) then
            for ordinal, result, number, answer_head, answer_tail, receipt in
                select * from replay_keys(array(select k from unnest(p_keys) k where k.receipt <> all (claimed)))
            loop
                return next;
                skipped := skipped || ordinal;
            end loop;
            select into answer_head, answer_tail, receipt null, null, null;
        end if;
    end if;

    if p_unique is not null then
        for ordinal, result, number in
            select d.ordinal, 'conflict', null
            from duplicate_events(array(
                select e from unnest(p_events) e where p_unique[e.ordinal] and array_position(skipped, e.ordinal) is null
            )) as d (ordinal)
        loop
            return next;
            skipped := skipped || ordinal;
            delete from idempotency_keys i using unnest(p_keys) k
            where k.ordinal = append_events_v2.ordinal and (i.tenant, i.source, i.key) = (k.tenant, k.source, k.key);
        end loop;
    end if;

    if skipped is not null then
        p_events := array(select e from unnest(p_events) e where e.ordinal <> all (skipped));
        p_deliveries := array(select d from unnest(p_deliveries) d where d.ordinal <> all (skipped));
        if cardinality(p_events) = 0 then
            return;
        end if;
    end if;

    insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)
    select d.id, d.receipt, d.endpoint, d.tenant, d.day, now()
    from unnest(p_deliveries) d where d.endpoint <> all (ordered);

    insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)
    select e.receipt, e.tenant, e.day, e.event_id, e.type, p_rules, e.fan_out from unnest(p_events) e where e.fan_out > 0;
    get diagnostics routed = row_count;
    if routed < cardinality(p_events) then
        closed := insert_unrouted_receipts(p_events, p_rules);
    end if;

    if p_subjects is not null then
        insert into event_subjects (receipt_id, tenant, subject_hash)
        select e.receipt, e.tenant, subject_hash(e.tenant, p_subjects[e.ordinal])
        from unnest(p_events) e where p_subjects[e.ordinal] is not null;
    end if;

    for n in 1 .. cardinality(p_events) loop
        counts[p_events[n].partition] := coalesce(counts[p_events[n].partition], 0) + 1;
    end loop;
    if cardinality(counts) > 1 then
        perform from journal_heads h where counts[h.partition] > 0 order by h.partition for no key update;
    end if;
    for head in
        update journal_heads h set next_number = h.next_number + counts[h.partition]
        where h.partition between array_lower(counts, 1) and array_upper(counts, 1) and counts[h.partition] > 0
        returning h.partition, h.next_number - counts[h.partition] as first
    loop
        heads[head.partition] := head.first;
    end loop;
    result := 'appended';
    for n in 1 .. cardinality(p_events) loop
        ordinal := p_events[n].ordinal;
        number := heads[p_events[n].partition];
        is_closed := p_events[n].receipt = any (closed);
        return next;
        numbers[ordinal] := number;
        heads[p_events[n].partition] := number + 1;
    end loop;

    insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, schema, received_at,
                         content_type, payload, payload_sha256, forwarded, hops, checked_us, assigned_us, channels)
    select e.day, e.receipt, e.partition, numbers[e.ordinal], e.tenant, e.source,
           event_id_of(e.receipt, e.event_id), e.type, e.schema, e.received_at, e.content_type, p_payloads[e.ordinal],
           e.payload_sha256, e.forwarded, e.hops, e.checked_us, e.assigned_us, e.channels
    from unnest(p_events) e;

    if cardinality(ordered) > 0 then
        perform insert_ordered_deliveries(p_events, p_deliveries, numbers, ordered);
    end if;
end $$;

-- Translate the append of a version 0.1.0 gateway, which keeps running during a rolling upgrade, to append_events_v2.
--
-- The e_* and k_* arrays hold one element per event, and the d_* arrays one per delivery.
create or replace function append_events(
    p_rules bigint, p_credentials bigint, p_schemas bigint, p_key_seconds double precision,
    e_receipt uuid[], e_day date[], e_partition smallint[], e_tenant text[], e_source text[], e_event_id text[],
    e_type text[], e_schema text[], e_received timestamptz[], e_content_type text[], e_payload bytea[],
    e_sha256 bytea[], e_forwarded text[], e_hops smallint[], e_checked_us integer[], e_assigned_us integer[],
    e_fanout integer[],
    k_key text[], k_fingerprint bytea[], k_head bytea[], k_tail bytea[],
    d_event integer[], d_id uuid[], d_receipt uuid[], d_endpoint uuid[]
) returns table (
    ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid, log_from pg_lsn
)
language plpgsql as $$
begin
    return query
        select a.ordinal, a.result, a.number, a.answer_head, a.answer_tail, a.receipt, (select wal_position())
        from append_events_v2(
            p_rules, p_credentials, p_schemas,
            array(select (n, e_receipt[n], e_day[n], e_partition[n], e_tenant[n], e_source[n], e_event_id[n], e_type[n],
                          e_schema[n], e_received[n], e_content_type[n], e_sha256[n], e_forwarded[n], e_hops[n],
                          e_checked_us[n], e_assigned_us[n], null, e_fanout[n])::new_event
                  from generate_subscripts(e_receipt, 1) n),
            e_payload,
            array(select (d_event[n], d_id[n], d_receipt[n], d_endpoint[n], e_tenant[d_event[n]],
                          e_day[d_event[n]])::new_delivery
                  from generate_subscripts(d_id, 1) n),
            e_tenant, d_endpoint,
            array(select (n, e_tenant[n], e_source[n], k_key[n], k_fingerprint[n], e_receipt[n], e_day[n], k_head[n],
                          k_tail[n])::new_key
                  from generate_subscripts(k_key, 1) n where k_key[n] is not null),
            p_key_seconds
        ) a;
end $$;

-- Entries are short whatever the names' lengths, and PostgreSQL stores the key once for all receipts in a time slot.
drop index receipts_type;
create index receipts_type on receipts (type_key(tenant, type), time_slot(id));
