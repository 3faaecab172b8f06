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
    large_payload constant integer := 4 * 1024 * 1024;  -- LARGE_PAYLOAD_BYTES in journal/append.py.
    has_limits boolean;
    ordered uuid[];
    skipped integer[];
    claimed uuid[];
    routed integer;
    closed uuid[];
    inserted_early integer[];
    event new_event;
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
        return query select 0, 'customer_changed', c.customer_index, null::bytea, null::bytea, null::uuid, false
                     from unnest(changed_customers(p_customers, p_customer_uids)) as c (customer_index);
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

    -- The caller's lock_timeout covers only the tenants' own locks. Everyone must wait for the shared ones.
    set local lock_timeout to default;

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

    -- Storing a large payload can take seconds, so no shared lock may be held yet. Its row gets its number below.
    if pg_column_size(p_payloads) > large_payload then
        inserted_early := insert_large_events(p_events, p_payloads, large_payload);
    end if;

    -- Large appends take turns in each partition, so that a small one never queues behind several at the head. Their
    -- ordered deliveries are inserted first. A group of small requests has at most twice a gateway's MAX_ROWS and
    -- MAX_BYTES.
    if cardinality(p_deliveries) > 4000 or pg_column_size(p_payloads) > 8 * 1024 * 1024 then
        perform pg_advisory_xact_lock(hashtext('large_appends'), p.partition)
        from (select distinct e.partition from unnest(p_events) e order by e.partition) p;
        if cardinality(ordered) > 0 then
            perform insert_ordered_deliveries(p_events, p_deliveries, provisional_numbers(p_events), ordered);
            ordered := '{}';
        end if;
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

    if inserted_early is null then
        perform insert_events(p_events, p_payloads, numbers);
    else
        perform insert_events(array(select e from unnest(p_events) e where e.ordinal <> all (inserted_early)),
                              p_payloads, numbers);
        for event in select * from unnest(p_events) e where e.ordinal = any (inserted_early) loop
            update journal j set number = numbers[event.ordinal], committed_at = clock_timestamp()
            where j.day = event.day and j.receipt_id = event.receipt;
        end loop;
    end if;

    if cardinality(ordered) > 0 then
        perform insert_ordered_deliveries(p_events, p_deliveries, numbers, ordered);
    end if;
end $$;
