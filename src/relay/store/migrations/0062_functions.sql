-- Create or replace the functions that the preceding migrations need. Some call others that are defined later.
set local check_function_bodies = off;

-- Return the type patterns that an endpoint matches now: none while it is disabled with `skip`, and null if it is removed.
create or replace function active_patterns(e endpoints) returns text[] language sql stable as $$
    select case when e.removed_at is not null then null
                when e.status = 'disabled' and e.when_disabled = 'skip' then '{}'
                else e.event_types end
$$;

-- Erase the next events of a running erasure, with about `p_batch` deliveries, and finish it if none are left.
--
-- The caller has locked the erasure. Return the number of receipts that closed.
create or replace function advance_erasure(p_erasure uuid, p_batch integer) returns bigint language plpgsql as $$
declare
    job erasures;
    remaining uuid[];
    batch uuid[];
    step record;
begin
    select * into strict job from erasures e where e.id = p_erasure;
    remaining := array(
        select s.receipt_id from event_subjects s
        where s.subject_hash = job.subject_hash and s.number <= job.last_number order by s.number limit p_batch + 1
    );
    batch := first_events(remaining[:p_batch], p_batch);
    select * into step from erase_events(batch);
    update erasures e
    set erased = e.erased + step.erased, stepped_at = clock_timestamp(),
        subject_hash = case when cardinality(batch) < cardinality(remaining) then e.subject_hash end,
        finished_at = case when cardinality(batch) = cardinality(remaining) then clock_timestamp() end
    where e.id = p_erasure;
    return step.closed;
end $$;

-- Format a time as the API does: in UTC, with milliseconds.
create or replace function api_timestamp(p_time timestamptz) returns text language sql stable as $$
    select to_char(p_time at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')
$$;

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
begin
    for event in
        select n.fields, k.type, e.id as endpoint_id, e.name, e.tenant, t.uid,
               o.id as owner, o.partition, s.subscribers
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
            where s0.tenant = o.id and s0.removed_at is null and active_patterns(s0) && k.patterns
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

        insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)
        select (left(receipt, 24) || lpad(to_hex(s.ordinal), 8, '0'))::uuid, receipt::uuid, s.id, event.owner, event_day,
               now()
        from unnest(event.subscribers) with ordinality as s (id, ordinal);

        insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected)
        select receipt::uuid, event.owner, event_day, 'evt_' || receipt, event.type, v.rules,
               cardinality(event.subscribers)
        from versions v;

        update journal_heads h set next_number = h.next_number + 1 where h.partition = event.partition
        returning h.next_number - 1 into assigned;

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

-- Apply a change of `ordering` or `on_dead_letter` to the next `p_batch` deliveries of an endpoint's backlog.
--
-- A null `p_endpoint` selects the oldest change. None of the endpoint's keys is released until the last batch, which
-- marks them all.
create or replace function apply_order_change(p_endpoint uuid, p_batch integer) returns void language plpgsql as $$
declare
    change order_changes;
    batch uuid[];
begin
    select * into change from order_changes c where p_endpoint is null or c.endpoint_id = p_endpoint
    order by c.id limit 1 for update;
    if not found then
        return;
    end if;
    batch := array(
        select d.id from unnest('{pending,in_flight,dead}'::delivery_status[]) as s (status)
        cross join lateral (
            select d0.id from deliveries d0
            where d0.endpoint_id = change.endpoint_id and d0.status = s.status and d0.id > change.reached
            order by d0.id limit p_batch
        ) d
        order by d.id limit p_batch);
    perform from deliveries d where d.id = any (batch) order by d.id for no key update;
    perform order_deliveries(batch);
    if cardinality(batch) = p_batch then
        update order_changes c set reached = batch[p_batch] where c.id = change.id;
        return;
    end if;

    -- Keep release_ordered from dropping a mark whose cause the next statement cannot see.
    perform pg_advisory_xact_lock(hashtext('release_ordered'));
    insert into order_marks (endpoint_id, order_key)
    select distinct d.endpoint_id, d.order_key from deliveries d
    where d.endpoint_id = change.endpoint_id and d.order_key is not null and d.status in ('pending', 'in_flight', 'dead');
    delete from order_changes c where c.id = change.id;
end $$;

-- Return an id for an attempt. Like other ids, it starts with the time in milliseconds. The remaining microseconds and
-- the second half of the delivery's id follow.
create or replace function attempt_id(p_delivery uuid, p_at timestamptz) returns uuid language sql stable as $$
    select encode(
        int8send((extract(epoch from p_at) * 1000000)::bigint / 1000 << 16 | extract(microseconds from p_at)::bigint % 1000)
            || substring(uuid_send(p_delivery) from 9),
        'hex')::uuid
$$;

-- Return a delivery's attempts without its deferrals. `is_manual` marks the first attempt after a re-drive or replay.
--
-- `p_day` is the event's journal day. It rules out older partitions, with a margin for clocks and time zones. `p_is_late`
-- means that a re-drive or replay created the delivery.
create or replace function attempts_of(p_delivery uuid, p_day date, p_is_late boolean) returns table (
    id uuid, at timestamptz, is_success boolean, is_manual boolean, status_code smallint, response text,
    total_ms real, display_url text
) language sql stable as $$
    select attempt_id(a.delivery_id, a.at), a.at, a.outcome_class = 'success',
           a.generation > lag(a.generation, 1, case when p_is_late then -1 else 0 end) over (order by a.at),
           a.status_code, case when a.status_code is null then coalesce(nullif(a.snippet, ''), a.reason) else a.snippet end,
           a.total_ms, a.display_url
    from delivery_attempts a
    where a.delivery_id = p_delivery and a.at >= p_day - 2 and a.outcome_class <> 'deferred'
$$;

-- Return whether a dead letter holds up the later deliveries of its key.
--
-- A delivery that was given up on purpose never does: it was discarded or erased, it exceeded `max_age_seconds`, or its
-- endpoint was removed or disabled with `skip`.
create or replace function blocks_key(p_on_dead_letter text, p_reason dead_reason, p_discarded_at timestamptz)
returns boolean language sql immutable as $$
    select p_on_dead_letter = 'block' and p_discarded_at is null
           and p_reason not in ('too_old', 'endpoint_disabled', 'endpoint_removed')
$$;

-- Record that an endpoint's routing changed, which invalidates every gateway's routing snapshot at commit.
--
-- The last 10,000 changes are kept.
create or replace function bump_rules(p_endpoint uuid) returns void language plpgsql as $$
declare
    bumped bigint;
begin
    update versions v set rules = v.rules + 1 returning v.rules into bumped;
    delete from rule_changes c where c.version = bumped - 10000;
    insert into rule_changes (version, endpoint_id) values (bumped, p_endpoint);
end $$;

-- Return the 1-based positions of the customers that were deleted, or that no longer have the given uid. A null uid is
-- not checked.
--
-- The shared lock keeps deletions from committing until the caller's transaction ends. See wait_for_appends.sql.
create or replace function changed_customers(p_ids text[], p_uids text[]) returns setof bigint language plpgsql as $$
begin
    perform pg_advisory_xact_lock_shared(hashtext('customer_appends'));
    return query
        select c.position from unnest(p_ids, p_uids) with ordinality as c (id, uid, position)
        left join lateral (select t0.id, t0.uid, t0.removed_at from tenants t0 where t0.id = c.id offset 0) t on true
        where t.id is null or t.removed_at is not null or c.uid is distinct from t.uid and c.uid is not null;
end $$;

-- Act on up to `p_batch` endpoints whose failure period has lasted long enough. Return one row for each, with a
-- `reason` if it was disabled.
--
-- An endpoint is reported as failing after `p_report_seconds`, and disabled after its `disable_after_seconds`. Neither
-- needs a new attempt, so both happen behind an open circuit breaker. The period of an endpoint that is no longer
-- active ends, so that later calls do not examine it. Locked endpoints are left for the next call.
create or replace function check_failing_endpoints(p_batch integer, p_report_seconds double precision)
returns table (consumer text, reason text) language plpgsql as $$
declare
    due record;
    events jsonb := '[]';
    overdue uuid[] := '{}';
    reasons text[] := '{}';
    inactive uuid[] := '{}';
begin
    for due in
        select s as state, s.endpoint_id as id, e.name, e.is_active, e.disable_after_seconds, c.*
        from endpoint_state s
        cross join lateral (
            select e0.name, e0.disable_after_seconds, e0.status = 'active' and e0.removed_at is null as is_active
            from endpoints e0 where e0.id = s.endpoint_id offset 0
        ) e
        cross join lateral (
            select s.failing_since + e.disable_after_seconds * interval '1 second' <= now() as is_overdue,
                   s.failed_delivery is not null and coalesce(s.failing_reported_at < s.failing_since, true)
                       and s.failing_since + least(p_report_seconds, e.disable_after_seconds) * interval '1 second'
                           <= now() as is_unreported
        ) c
        where s.failing_since is not null and (not e.is_active or c.is_overdue or c.is_unreported)
        order by s.endpoint_id limit p_batch
        for no key update of s skip locked
    loop
        consumer := due.name;
        reason := null;
        if due.is_active and due.is_unreported then
            update endpoint_state s set failing_reported_at = now() where s.endpoint_id = due.id;
            events := events || failing_event(due.state);
        end if;
        if not due.is_active then
            inactive := inactive || due.id;
        elsif due.is_overdue then
            reason := format('every attempt failed for %s s', due.disable_after_seconds);
            overdue := overdue || due.id;
            reasons := reasons || reason;
        end if;
        return next;
    end loop;
    if found then
        events := events || disable_endpoints(overdue, reasons, 'failing');
        update endpoint_state s set failing_since = null, failed_attempts = null, failed_delivery = null
        where s.endpoint_id = any (inactive || overdue);
        perform append_operational_events(events);
    end if;
end $$;

-- Return whether an event without deliveries closes as `no_subscribers` instead of becoming a dead letter.
--
-- `p_fanout` is 0 if no endpoint subscribes to the event's type, and null if filters rejected the event.
create or replace function closes_unrouted(p_tenant text, p_fanout integer) returns boolean language sql stable as $$
    select p_fanout is null or exists (select from tenants t where t.id = p_tenant and t.unrouted = 'close')
$$;

-- Return all active tenants, API keys and sources as one JSON document, from one snapshot. `tenants` omits
-- customers. `parents` has the organization of each customer that owns a key or source.
--
-- Secrets appear only as hashes or ciphertexts. `previous_for` is the number of seconds that a source's previous secret
-- remains valid. The reader is store/auth/snapshot.py.
--
-- `expiries` has the UTC time at which a key expires, and the seconds until then. Expired keys stay in the document,
-- because an installation without keys allows anonymous access.
--
-- `consumers` has the `consume` keys. They are not in `keys`, because older gateways cannot parse that scope.
create or replace function credentials_in_force() returns jsonb language sql stable as $$
    select jsonb_build_object(
        'tenants', (select coalesce(jsonb_agg(t.id), '[]') from tenants t where t.parent is null and t.removed_at is null),
        'organizations', (
            select coalesce(jsonb_agg(t.id), '[]') from tenants t
            where t.parent is null and t.kind = 'organization' and t.removed_at is null
        ),
        'parents', (
            select coalesce(jsonb_object_agg(o.tenant, t.parent), '{}')
            from (select k.tenant from keys k where k.revoked_at is null
                  union select s.tenant from sources s where s.removed_at is null) o
            cross join lateral (select c.parent from tenants c where c.id = o.tenant and c.removed_at is null offset 0) t
            where t.parent is not null
        ),
        'keys', (
            select coalesce(jsonb_agg(jsonb_build_array(
                k.tenant, k.name, k.scopes, s.name, encode(k.secret_sha256, 'hex'))), '[]')
            from keys k left join sources s on s.id = k.source_id
            where k.revoked_at is null and k.endpoint_id is null
        ),
        'consumers', (
            select coalesce(jsonb_agg(jsonb_build_array(
                k.tenant, k.name, k.endpoint_id, encode(k.secret_sha256, 'hex'))), '[]')
            from keys k where k.revoked_at is null and k.endpoint_id is not null
        ),
        'expiries', (
            select coalesce(jsonb_object_agg(encode(k.secret_sha256, 'hex'), jsonb_build_array(
                k.expires_at at time zone 'UTC',
                extract(epoch from k.expires_at - clock_timestamp())::double precision)), '{}')
            from keys k where k.revoked_at is null and k.expires_at is not null
        ),
        'sources', (
            select coalesce(jsonb_agg(jsonb_build_object(
                'tenant', s.tenant, 'name', s.name, 'auth', s.auth, 'subject', s.certificate_subject,
                'keyed', exists (select from keys k where k.source_id = s.id), 'type_from', s.type_from,
                'sha256', encode(s.secret_sha256, 'hex'), 'secret_id', s.secret_id,
                'sealed', encode(c.ciphertext, 'hex'),
                'previous_for', extract(epoch from s.previous_secret_expires_at - clock_timestamp())::double precision,
                'previous_sha256', encode(s.previous_secret_sha256, 'hex'), 'previous_secret_id', s.previous_secret_id,
                'previous_sealed', encode(p.ciphertext, 'hex'))), '[]')
            from sources s
            left join secrets c on c.id = s.secret_id
            left join secrets p on p.id = s.previous_secret_id and s.previous_secret_expires_at > clock_timestamp()
            where s.removed_at is null and s.auth <> '{}'
        )
    )
$$;

-- Delete events with their receipts, deliveries, attempts and subjects.
--
-- Their positions go into pruned_ranges in the same transaction, so `relay verify` never sees a gap. The caller has
-- deleted their idempotency keys.
create or replace function delete_events(p_receipts uuid[]) returns void language plpgsql as $$
declare
    parts uuid[] := lock_events(p_receipts);
    event record;
    gone record;
    days date[];
    partitions smallint[];
    numbers bigint[];
begin
    for event in select r.id, r.journal_day from receipts r where r.id = any (p_receipts) order by r.id loop
        delete from journal j where j.day = event.journal_day and j.receipt_id = event.id
        returning j.day, j.partition, j.number into gone;
        if found then
            days := days || gone.day;
            partitions := partitions || gone.partition;
            numbers := numbers || gone.number;
        end if;
    end loop;
    insert into pruned_ranges (day, partition, first, last, by_retention)
    select m.day, m.partition, lower(m.span), upper(m.span) - 1, false
    from (select p.day, p.partition, unnest(range_agg(int8range(p.number, p.number, '[]'))) as span
          from unnest(days, partitions, numbers) as p (day, partition, number) group by p.day, p.partition) m;

    delete from delivery_attempts a where a.delivery_id = any (parts);
    delete from past_generations g where g.delivery_id = any (parts);
    delete from deliveries d where d.id = any (parts);
    delete from event_subjects s where s.receipt_id = any (p_receipts);
    delete from receipts r where r.id = any (p_receipts);
end $$;

-- Delete up to `p_batch` of a tenant's rows from each table, in order. Return false as soon as a table has more.
create or replace function delete_tenant_rows(p_tenant text, p_tables regclass[], p_batch integer) returns boolean
language plpgsql as $$
declare
    owned regclass;
    has_more boolean;
begin
    foreach owned in array p_tables loop
        execute format('delete from %1$s where ctid = any (array(select ctid from %1$s where tenant = $1 limit $2))', owned)
        using p_tenant, p_batch;
        execute format('select exists (select from %s where tenant = $1)', owned) into has_more using p_tenant;
        if has_more then
            return false;
        end if;
    end loop;
    return true;
end $$;

-- Return the fields that describe a delivery in an operational event, or an empty object if it does not exist.
--
-- Response bodies and error messages are left out, because they can contain credentials or personal data.
create or replace function describe_delivery(p_delivery uuid) returns jsonb language plpgsql stable as $$ begin
    return coalesce((
        select jsonb_build_object(
            'receipt_id', 'rcp_' || replace(r.id::text, '-', ''), 'event_id', r.event_id, 'event_type', r.type,
            'last_attempt', (
                select jsonb_build_object('attempt', a.attempt, 'at', api_timestamp(a.at),
                                          'status_code', a.status_code, 'error_class', a.error_class)
                from delivery_attempts a where a.delivery_id = d.id and a.outcome_class <> 'deferred'
                order by a.at desc limit 1))
        from deliveries d join receipts r on r.id = d.receipt_id where d.id = p_delivery
    ), '{}');
end $$;

-- Disable the given endpoints that are active, and return their events for append_operational_events.
--
-- `p_reasons` holds each endpoint's `state_reason`, and `p_cause` is the events' `cause`. The caller must have locked
-- the endpoints' states. expire_deliveries later dead-letters the backlog of an endpoint that skips.
create or replace function disable_endpoints(p_endpoints uuid[], p_reasons text[], p_cause text) returns jsonb
language plpgsql as $$
declare
    events jsonb;
    skipping uuid[];
begin
    perform from endpoints e where e.id = any (p_endpoints) order by e.id for no key update;
    with disabled as (
        update endpoints e
        set status = 'disabled', status_reason = p_reasons[array_position(p_endpoints, e.id)],
            revision = e.revision + 1, updated_at = now()
        where e.id = any (p_endpoints) and e.status = 'active' and e.removed_at is null
        returning e.id, e.when_disabled
    )
    select jsonb_agg(jsonb_build_object('type', 'relay.endpoint.disabled', 'endpoint_id', d.id, 'cause', p_cause,
                                        'failing_since', api_timestamp(s.failing_since))),
           array_agg(d.id) filter (where d.when_disabled = 'skip')
    into events, skipping
    from disabled d cross join lateral state_of(d.id) s;
    perform bump_rules(k.id) from unnest(skipping) as k (id);
    return coalesce(events, '[]');
end $$;

-- Return the 1-based positions of the events marked in `e_unique` whose tenant already has their event id, in a stored
-- event or earlier in the arrays. Void events and the positions in `p_skipped` do not count.
--
-- Appends with unique ids take turns in each partition until they commit, so the check sees every competing event.
create or replace function duplicate_events(
    e_partition smallint[], e_tenant text[], e_event_id text[], e_unique boolean[], p_skipped integer[]
) returns integer[] language plpgsql as $$
begin
    perform pg_advisory_xact_lock(hashtext('unique_event_ids'), p.partition)
    from (select distinct e.partition from unnest(e_partition, e_unique) as e (partition, is_unique)
          where e.is_unique order by e.partition) p;

    return array(
        select e.o::integer
        from (select x.*, row_number() over (partition by x.tenant, x.event_id order by x.o) as place
              from unnest(e_tenant, e_event_id, e_unique) with ordinality as x (tenant, event_id, is_unique, o)
              where x.is_unique and x.o <> all (p_skipped)) e
        where e.place > 1 or receipt_of_event(e.tenant, e.event_id) is not null
    );
end $$;

-- Format a number, given in hexadecimal digits, as an ID of the Svix-compatible API. See relay.domain.svix.ids.
create or replace function encode_svix_id(p_prefix text, p_hex text) returns text language plpgsql immutable strict as $$
declare
    alphabet constant text := '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
    bytes bytea := decode(replace(p_hex, '-', ''), 'hex');
    number numeric := 0;
    digits text := '';
begin
    for place in 0 .. length(bytes) - 1 loop
        number := number * 256 + get_byte(bytes, place);
    end loop;
    for place in 1 .. 27 loop
        digits := substr(alphabet, mod(number, 62)::integer + 1, 1) || digits;
        number := div(number, 62);
    end loop;
    return p_prefix || digits;
end $$;

-- Erase the payloads, forwarded headers and stored responses of events, and discard their undelivered deliveries.
--
-- The caller has checked the tenant. An erased event gets the hash of its empty payload, because the original hash
-- could confirm a guess. Leases end, so an attempt in flight is recorded as late: see erase_late_attempts. A void event
-- stays void, and revive_events discards its deliveries if the sender retries.
--
-- Return the number of events that were not erased before, and the number of receipts that closed.
create or replace function erase_events(p_receipts uuid[]) returns table (erased bigint, closed bigint)
language plpgsql as $$
declare
    parts uuid[] := lock_events(p_receipts);
    given_up uuid[];
    event record;
begin
    erased := 0;
    for event in select r.id, r.journal_day from receipts r where r.id = any (p_receipts) order by r.id loop
        update journal j set payload = '', payload_sha256 = sha256(''), forwarded = null, erased_at = now()
        where j.day = event.journal_day and j.receipt_id = event.id and j.erased_at is null;
        erased := erased + found::integer;
    end loop;
    delete from event_subjects s where s.receipt_id = any (p_receipts);

    update delivery_attempts a set snippet = null, reason = null, response_headers = null
    where a.delivery_id = any (parts) and a.outcome_class <> 'deferred'
      and num_nonnulls(a.snippet, a.reason, a.response_headers) > 0;
    -- An ordering key moves on, but not while a request for the erased event may be in flight. A pull consumer's
    -- lease can last for hours, and holds nothing.
    insert into order_marks (endpoint_id, order_key, held_until, held_by)
    select d.endpoint_id, d.order_key,
           (select d.lease_until from endpoints e where e.id = d.endpoint_id and e.transport::text <> 'pull'), d.id
    from deliveries d
    where d.id = any (parts) and d.order_key is not null;
    update deliveries d set last_error = null, order_key = null, order_no = null
    where d.id = any (parts) and (d.last_error is not null or d.order_key is not null);
    -- The stored response to a delivery's re-drive includes `last_error`.
    update request_keys k
    set answer = convert_to(jsonb_set(convert_from(k.answer, 'UTF8')::jsonb, '{last_error}', 'null')::text, 'UTF8')
    from deliveries d
    where d.id = any (parts) and d.redriven_at is not null and k.tenant = d.tenant
      and position(convert_to(d.id::text, 'UTF8') in k.answer) > 0 and position('"last_error"' in k.answer) > 0;

    given_up := array(
        select d.receipt_id from deliveries d
        where d.id = any (parts) and d.status not in ('delivered', 'void') and d.discarded_at is null
        union all
        select r.id from receipts r where r.id = any (p_receipts) and r.unrouted_at is not null
    );
    update deliveries d
    set status = 'dead', dead_reason = 'erased', dead_at = coalesce(d.dead_at, now()),
        discarded_at = coalesce(d.discarded_at, now()), lease_token = null, lease_until = null
    where d.id = any (parts) and d.status not in ('delivered', 'void');
    update receipts r set reason = 'erased' where r.id = any (p_receipts) and r.reason = 'no_route' and r.void_at is null;
    update receipts r
    set discarded = r.discarded + g.discards, unrouted_at = null, closed_at = clock_timestamp(),
        outcome = 'closed_incomplete'
    from (select x.id, count(*)::integer as discards from unnest(given_up) as x (id) group by x.id) g
    where r.id = any (given_up) and r.id = g.id;
    get diagnostics closed = row_count;
    return next;
end $$;

-- Erase the responses of attempts that were in flight while their event was erased or its customer was deleted.
--
-- record_outcomes calls this after storing attempts that no longer hold a lease. Erasing and deleting write the journal
-- row before the attempts, so the lock on that row makes one of the two transactions see the other's work.
-- The attempt has ended, so its ordering key is no longer held.
create or replace function erase_late_attempts(p_deliveries uuid[]) returns void language plpgsql as $$
declare
    sent record;
begin
    for sent in
        select w.id, d.endpoint_id, d.journal_day, d.receipt_id from unnest(p_deliveries) as w (id)
        left join lateral (select * from deliveries d0 where d0.id = w.id offset 0) d on true
        order by w.id
    loop
        if (select j.erased_at is not null from journal j
            where j.day = sent.journal_day and j.receipt_id = sent.receipt_id for share) then
            update delivery_attempts a set snippet = null, reason = null, response_headers = null
            where a.delivery_id = sent.id and a.outcome_class <> 'deferred';
            update order_marks m set held_until = null
            where m.endpoint_id = sent.endpoint_id and m.held_until is not null and m.held_by = sent.id;
        elsif not exists (select from deliveries d where d.id = sent.id) then
            delete from delivery_attempts a where a.delivery_id = sent.id;
        end if;
    end loop;
end $$;

-- Return the event that reports a delivery whose attempts or time ran out, for append_operational_events.
create or replace function exhausted_event(p_endpoint uuid, p_delivery uuid, p_reason text) returns jsonb
language sql stable as $$
    select jsonb_build_object('type', 'relay.delivery.exhausted', 'endpoint_id', p_endpoint, 'delivery_id', p_delivery,
                              'reason', p_reason)
$$;

-- Discard dead letters older than `p_days`: up to `p_batch` deliveries and `p_batch` unrouted events.
--
-- A receipt with nothing else outstanding closes as `expired`. Age is checked again under the row lock. Return the
-- numbers of deliveries, unrouted events and closed receipts. `tenant <> ''` selects the indexes across tenants.
create or replace function expire_dead_letters(p_days double precision, p_batch integer)
returns table (deliveries bigint, events bigint, closed bigint) language plpgsql as $$
#variable_conflict use_column
declare
    before timestamptz := now() - p_days * interval '1 day';
    dead uuid[];
    unrouted uuid[];
    of_receipts uuid[];
    closed_now bigint;
begin
    select array_agg(d.id) into dead
    from (select d0.id from deliveries d0
          where d0.dead_at <= before and d0.status = 'dead' and d0.discarded_at is null and d0.tenant <> ''
          order by d0.dead_at, d0.id limit p_batch) d;
    perform from deliveries d where d.id = any (dead) order by d.id for no key update of d;
    with given_up as (
        update deliveries d set discarded_at = now()
        where d.id = any (dead) and d.status = 'dead' and d.discarded_at is null and d.dead_at <= before
        returning d.receipt_id
    )
    select array_agg(g.receipt_id) into of_receipts from given_up g;
    select array_agg(u.id) into unrouted
    from (select r0.id from receipts r0 where r0.unrouted_at <= before and r0.tenant <> ''
          order by r0.unrouted_at, r0.id limit p_batch) u;
    perform from receipts r where r.id = any (of_receipts || unrouted) order by r.id for no key update;
    with changed as (
        update receipts r
        set discarded = r.discarded + g.dead_letters, unrouted_at = null,
            outcome = case when r.acked + r.discarded + g.dead_letters >= greatest(r.expected, 1)
                           then 'expired'::receipt_outcome end,
            closed_at = case when r.acked + r.discarded + g.dead_letters >= greatest(r.expected, 1)
                             then clock_timestamp() end
        from (select x.id, count(*)::integer as dead_letters from unnest(of_receipts || unrouted) as x (id)
              group by x.id) g
        where r.id = g.id
          and (r.id = any (of_receipts) or r.unrouted_at <= before)
        returning r.outcome
    )
    select count(c.outcome) into closed_now from changed c;
    return query select coalesce(cardinality(of_receipts), 0)::bigint, coalesce(cardinality(unrouted), 0)::bigint,
                        closed_now;
end $$;

-- Dead-letter up to `p_batch` pending deliveries that are older than their endpoint's `max_age_seconds`, or whose
-- endpoint is disabled with `skip`. Return the counts by endpoint and reason. Locked deliveries are left for the next
-- call.
--
-- A delivery's age counts from its event, whose time is in its id, or else from its last re-drive. If it was queued
-- later than its event (`owed_by`), the age counts from its first attempt, or from its due time until then.
--
-- The search alternates between the endpoints that expire deliveries and those that have a backlog, so its cost
-- depends on the smaller set.
create or replace function expire_deliveries(p_batch integer)
returns table (consumer text, is_customer boolean, reason text, deliveries integer) language plpgsql as $$
#variable_conflict use_column
declare
    endpoint record;
    next_id uuid := '00000000-0000-0000-0000-000000000000';
    done_id uuid := next_id;
    remaining integer := p_batch;
    cutoff timestamptz;
    expired uuid[];
    events jsonb := '[]';
begin
    while remaining > 0 loop
        select e.id, e.name, e.tenant, e.max_age_seconds, e.status = 'disabled' and e.when_disabled = 'skip' as skips
        into endpoint from endpoints e
        where e.id >= next_id and e.id <> done_id and e.removed_at is null
          and (e.max_age_seconds is not null or e.status = 'disabled' and e.when_disabled = 'skip')
        order by e.id limit 1;
        exit when not found;
        select d.endpoint_id into next_id from deliveries d
        where d.status = 'pending' and d.endpoint_id >= endpoint.id order by d.endpoint_id, d.due_at limit 1;
        exit when not found;
        continue when next_id <> endpoint.id;
        done_id := endpoint.id;

        if endpoint.skips then
            reason := 'endpoint_disabled';
            expired := array(
                select d.id from deliveries d where d.status = 'pending' and d.endpoint_id = endpoint.id
                order by d.due_at limit remaining for no key update skip locked);
        else
            reason := 'too_old';
            cutoff := now() - endpoint.max_age_seconds * interval '1 second';
            expired := array(
                select d.id from deliveries d
                where d.endpoint_id = endpoint.id and d.status = 'pending'
                  and d.id < rpad(lpad(to_hex((extract(epoch from cutoff) * 1000)::bigint), 12, '0'), 32, '0')::uuid
                  and (d.redriven_at is null or d.redriven_at < cutoff)
                  and (d.redriven_at is not null or d.owed_by is null
                       or coalesce(d.generation_started_at, d.due_at) < cutoff)
                order by d.id limit remaining for no key update skip locked);
            events := events || to_jsonb(array(
                select exhausted_event(endpoint.id, x.id, 'too_old') from unnest(expired) as x (id)));
        end if;
        continue when expired = '{}';

        update deliveries d
        set status = 'dead', dead_at = now(), dead_reason = reason::dead_reason,
            last_error = case when endpoint.skips then 'the endpoint is disabled'
                              else format('not delivered within %s s', endpoint.max_age_seconds) end
                         || coalesce('; last error: ' || case when d.generation_attempts > 0 then d.last_error end, '')
        where d.id = any (expired);
        consumer := endpoint.name;
        is_customer := is_customer(endpoint.tenant);
        deliveries := cardinality(expired);
        remaining := remaining - cardinality(expired);
        return next;
    end loop;
    if events <> '[]' then
        perform append_operational_events(events);
    end if;
end $$;

-- Return the event that reports an endpoint as failing, for append_operational_events.
create or replace function failing_event(s endpoint_state) returns jsonb language sql stable as $$
    select jsonb_build_object('type', 'relay.endpoint.failing', 'endpoint_id', s.endpoint_id,
                              'delivery_id', s.failed_delivery, 'failing_since', api_timestamp(s.failing_since))
$$;

-- Return the longest prefix of the given receipts that has about `p_deliveries` deliveries, and at least one receipt.
create or replace function first_events(p_receipts uuid[], p_deliveries integer) returns uuid[] language sql stable as $$
    select array(
        select c.id
        from (select w.id, sum(r.expected) over (order by w.place) - r.expected as before
              from unnest(p_receipts) with ordinality as w (id, place)
              left join lateral (select r0.expected from receipts r0 where r0.id = w.id offset 0) r on true) c
        where coalesce(c.before, 0) < p_deliveries
    )
$$;

-- Return whether a tenant is an organization's customer. Failures of customers' endpoints do not alert the operator.
create or replace function is_customer(p_tenant text) returns boolean language plpgsql stable as $$ begin
    return exists (select from tenants t where t.id = p_tenant and t.kind = 'customer');
end $$;

-- Return whether an event type is one that Relay uses for operational events.
create or replace function is_operational(p_type text) returns boolean language sql immutable as $$
    select p_type like 'relay.endpoint.%' or p_type like 'relay.delivery.%' or p_type like 'relay.svix.%'
$$;

-- Lock the deliveries and receipts of the given events in the standard order, and return the deliveries' ids.
create or replace function lock_events(p_receipts uuid[]) returns uuid[] language plpgsql as $$
declare
    parts uuid[] := deliveries_of(p_receipts);
begin
    perform from deliveries d where d.id = any (parts) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    -- A re-drive or replay that held a receipt's lock may have added deliveries.
    parts := deliveries_of(p_receipts);
    perform from deliveries d where d.id = any (parts) order by d.id for no key update of d;
    return parts;
end $$;

-- Trigger: count a delivery toward the dead-letter inflow signal when its status becomes dead, unless it was erased.
create or replace function note_dead_letter() returns trigger language plpgsql as $$ begin
    if new.dead_reason = 'erased' then
        return null;
    end if;
    insert into dead_letters_noted (tenant, endpoint_id, reason) values (new.tenant, new.endpoint_id, new.dead_reason);
    return null;
end $$;

-- Apply their endpoints' current `ordering` and `on_dead_letter` to deliveries that the caller has inserted or locked.
--
-- An ordered pending delivery is parked, and one that is no longer ordered becomes due. A delivery in flight keeps its
-- turn. A dead letter can stop blocking its key, but cannot start to.
create or replace function order_deliveries(p_deliveries uuid[]) returns void language plpgsql as $$
declare
    wanted record;
    marked_endpoints uuid[];
    marked_keys bigint[];
begin
    for wanted in
        select d.id, d.endpoint_id, d.order_key as old_key, j.number,
               case when d.status <> 'dead'
                         or d.order_key is not null and blocks_key(e.on_dead_letter, d.dead_reason, d.discarded_at)
                    then order_key_for(e.ordering, j.forwarded) end as order_key
        from unnest(p_deliveries) as w (id)
        -- Force lookups by key, regardless of the planner's row estimate.
        cross join lateral (select * from deliveries d0 where d0.id = w.id offset 0) d
        cross join lateral (
            select e0.ordering, e0.on_dead_letter from endpoints e0
            where e0.id = d.endpoint_id and (e0.ordering <> 'none' or d.order_key is not null) offset 0
        ) e
        left join lateral (
            select j0.number, j0.forwarded from journal j0
            where j0.day = d.journal_day and j0.receipt_id = d.receipt_id offset 0
        ) j on true
        where d.status::text in ('pending', 'in_flight', 'dead')
    loop
        continue when wanted.order_key is null and wanted.old_key is null;
        -- Update by key. A join that was planned while the table was small would read every delivery.
        update deliveries d
        set order_key = wanted.order_key, order_no = case when wanted.order_key is not null then wanted.number end,
            due_at = case when d.status <> 'pending' then d.due_at
                          when wanted.order_key is not null then parked_at()
                          when d.due_at = parked_at() then now() else d.due_at end
        where d.id = wanted.id;
        marked_endpoints := array_append(marked_endpoints, wanted.endpoint_id);
        marked_keys := array_append(marked_keys, wanted.order_key);
    end loop;
    insert into order_marks (endpoint_id, order_key)
    select distinct m.endpoint_id, m.order_key from unnest(marked_endpoints, marked_keys) as m (endpoint_id, order_key)
    where m.order_key is not null;
end $$;

-- Return a delivery's `order_key`, given its endpoint's `ordering` and its event's forwarded headers.
--
-- The result is null if the delivery is unordered. Two keys with the same hash only wait for each other needlessly.
create or replace function order_key_for(p_ordering text, p_forwarded jsonb) returns bigint language sql immutable as $$
    select case p_ordering when 'endpoint' then 0 when 'key' then hashtextextended(ordering_key_of(p_forwarded), 0) end
$$;

-- Return the ordering key among an event's forwarded headers, or null if it has none.
create or replace function ordering_key_of(p_forwarded jsonb) returns text language sql immutable as $$
    select jsonb_path_query_first(p_forwarded, 'strict $[*] ? (@[0] == "relay-ordering-key")[1]') #>> '{}'
$$;

-- Return the receipt ids in a range that have outstanding work.
--
-- That means a pending, in-flight or undiscarded dead delivery, or an unrouted event in the dead-letter queue. At most
-- `p_most` deliveries and `p_most` unrouted events are read per tenant. Skip scans find the tenants that have any, so
-- idle tenants cost nothing.
create or replace function owed_between(p_first uuid, p_last uuid, p_most integer) returns table (id uuid) language sql stable as $$
    with recursive owing (id) as (
        select ''::text
        union all
        select (select d0.tenant from deliveries d0
                where d0.tenant > t.id and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null
                order by d0.tenant, d0.id limit 1)
        from owing t where t.id is not null
    ), unrouted (id) as (
        select ''::text
        union all
        select (select r0.tenant from receipts r0 where r0.tenant > t.id and r0.unrouted_at is not null
                order by r0.tenant, r0.id limit 1)
        from unrouted t where t.id is not null
    )
    select d.receipt_id from owing t
    cross join lateral (
        select d0.receipt_id from deliveries d0
        where d0.tenant = t.id and d0.id between p_first and p_last
          and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null
        limit p_most
    ) d
    union
    select u.id from unrouted t
    cross join lateral (
        select r0.id from receipts r0
        where r0.tenant = t.id and r0.id between p_first and p_last and r0.unrouted_at is not null
        limit p_most
    ) u
$$;

-- Remove the next batch of a deleted customer's data, and return whether nothing is left.
--
-- Rows go before the rows that they refer to, so the database is consistent after every step. The customer's row stays,
-- without its name, uid and metadata, so that its id is never reused. A test checks that every table with a `tenant`
-- column is named here or in delete_events.
create or replace function purge_customer(p_tenant text, p_batch integer) returns boolean language plpgsql as $$
declare
    events uuid[];
    doomed uuid[];
    unused uuid[];
begin
    if not delete_tenant_rows(p_tenant, '{replays, erasures, idempotency_keys}', p_batch) then
        return false;
    end if;
    events := array(select r.id from receipts r where r.tenant = p_tenant order by r.id limit p_batch);
    if events <> '{}' then
        perform delete_events(first_events(events, p_batch));
        return false;
    end if;

    doomed := array(select e.id from endpoints e where e.tenant = p_tenant order by e.name limit p_batch);
    if doomed <> '{}' then
        delete from endpoint_state s where s.endpoint_id = any (doomed);
        delete from order_changes c where c.endpoint_id = any (doomed);
        delete from order_marks m where m.endpoint_id = any (doomed);
        with deleted as (delete from endpoints e where e.id = any (doomed) returning e.*)
        select array(select unnest(array[d.secret_id, d.previous_secret_id, d.config_secret_id]) from deleted d)
        into unused;
        delete from secrets s where s.id = any (unused);
        return false;
    end if;

    if not delete_tenant_rows(
        p_tenant,
        '{keys, schemas, event_types, event_buckets, request_keys, signed_requests, acks_counted, open_receipt_days,
          dead_letters_noted, dead_letter_minutes, dead_letter_days, attempt_stats, portal_tokens, portal_usage}',
        p_batch
    ) then
        return false;
    end if;
    with deleted as (
        delete from sources s
        where s.id = any (array(select s0.id from sources s0 where s0.tenant = p_tenant limit p_batch)) returning s.*
    )
    select array(select unnest(array[d.secret_id, d.previous_secret_id]) from deleted d) into unused;
    delete from secrets s where s.id = any (unused);
    update tenants t set name = t.id, uid = null, metadata = '{}', endpoint_defaults = null, events_per_second = null
    where t.id = p_tenant;
    return unused = '{}';
end $$;

-- Return the receipt of the tenant's latest event whose sender gave it this event id, or null.
--
-- The range and the order make the planner use receipts_event, even in a plan made for an empty table.
create or replace function receipt_of_event(p_tenant text, p_event_id text) returns uuid language plpgsql stable as $$
begin
    return (
        select r.id from receipts r
        where r.tenant = p_tenant and r.event_id >= p_event_id and r.event_id <= p_event_id
          and r.event_id <> 'evt_' || replace(r.id::text, '-', '') and r.void_at is null
        order by r.event_id desc, r.id desc limit 1
    );
end $$;

-- Store a batch of attempts and update their deliveries, receipts and endpoint states.
--
-- The o_* arrays hold one element per attempt. A delivery changes only if it still has the attempt's lease token.
-- Otherwise, the attempt is stored as late, unless an explicit ack completed the delivery during the send. Repeating a
-- call changes nothing and reports the original effect. A null `p_threshold` disables the circuit breaker.
--
-- Return one row per attempt. `moved` is true if it was applied, false if its lease was lost, and null if an explicit
-- ack came first. `outcome` is set if its receipt closed. Additional rows with a null `delivery_id` report endpoint
-- changes from teach_lanes, and endpoints that an infinite `o_hold` disabled.
--
-- Locks are taken in the standard order: deliveries, receipts, then endpoint states, each by id. Operational events
-- come last.
create or replace function record_outcomes(
    o_delivery uuid[], o_token uuid[], o_receipt uuid[], o_claimed_at timestamptz[], o_attempt integer[],
    o_generation integer[], o_class text[], o_move text[], o_delay double precision[], o_dead_reason text[],
    o_reason text[], o_status_code smallint[], o_error_class text[], o_snippet text[], o_wait_ms real[],
    o_connect_ms real[], o_send_ms real[], o_first_byte_ms real[], o_total_ms real[], o_display_url text[],
    o_endpoint uuid[], o_answered boolean[], o_hold double precision[], o_hold_reason text[],
    p_threshold integer, p_cooldown double precision, p_max_cooldown double precision, o_headers text[] default null
) returns table (
    delivery_id uuid, lease_token uuid, moved boolean, outcome receipt_outcome, lane uuid, breaker breaker_status,
    trips integer
)
language plpgsql as $$
#variable_conflict use_column
declare
    held uuid[];
    held_tokens uuid[];
    settled uuid[];
    settled_tokens uuid[];
    settled_lanes uuid[];
    settled_troubled uuid[];
    moved_before uuid[];
    moved_before_tokens uuid[];
    acked_before uuid[];
    acked_receipts uuid[];
    closed_receipts uuid[];
    closed_outcomes receipt_outcome[];
    closed_before receipt_outcome[];
    receipts_before uuid[];
    lanes uuid[];
    troubled uuid[];
    quiet uuid[];
    gone uuid[];
    gone_reasons text[];
    events jsonb := '[]';
begin
    -- held: deliveries that still have their claim's token, locked in id order.
    select array_agg(l.id), array_agg(l.lease_token), array_agg(distinct l.endpoint),
           array_agg(distinct l.endpoint) filter (where l.is_troubled)
    into held, held_tokens, lanes, troubled
    from (
        select d.id, d.lease_token, o.endpoint,
               o.answered is false or o.hold is not null or o.class <> 'success' as is_troubled
        from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold, o_class)
            as o (delivery, token, endpoint, answered, hold, class)
        join deliveries d on d.id = o.delivery and d.lease_token = o.token
        order by d.id for no key update of d
    ) l;

    with moved as (
        update deliveries d
        set status = case o.move when 'ack' then 'delivered' when 'receive' then 'in_flight'
                                 when 'retry' then 'pending' else 'dead' end::delivery_status,
            lease_token = null, lease_until = null,
            due_at = case when o.move = 'retry' then now() + o.delay * interval '1 second' else d.due_at end,
            received_at = case when o.move = 'receive' then now() end,
            acked_at = case when o.move = 'ack' then now() end,
            dead_at = case when o.move = 'bury' then now() end,
            dead_reason = o.dead_reason::dead_reason,
            last_error = case when o.move in ('ack', 'receive') then d.last_error else o.reason end,
            generation_attempts = d.generation_attempts - c.is_cut_short::integer,
            internal_failures = case when c.is_cut_short then coalesce(d.internal_failures, 0) + 1 end,
            cut_short_tries = case when c.is_cut_short then coalesce(d.cut_short_tries, 0) + 1 end
        from unnest(o_delivery, o_token, o_move, o_delay, o_dead_reason, o_reason, o_status_code, o_error_class)
            as o (delivery, token, move, delay, dead_reason, reason, status_code, error_class)
        -- An attempt that Relay itself aborted does not count toward the endpoint's attempt limit.
        cross join lateral (
            select o.status_code is null and o.error_class is not distinct from 'cut_short' as is_cut_short
        ) c
        where d.id = o.delivery and d.id = any (held) and d.lease_token = o.token
        returning d.receipt_id, o.move
    )
    select array_agg(m.receipt_id) filter (where m.move = 'ack') into acked_receipts from moved m;

    -- settled: deliveries that an explicit ack completed during the send. Their attempts are not late.
    if coalesce(cardinality(held), 0) < cardinality(o_delivery) then
        select array_agg(s.id), array_agg(s.acked_token), array_agg(distinct s.endpoint),
               array_agg(distinct s.endpoint) filter (where s.is_troubled)
        into settled, settled_tokens, settled_lanes, settled_troubled
        from (
            select d.id, d.acked_token, o.endpoint,
                   o.answered is false or o.hold is not null or o.class <> 'success' as is_troubled
            from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold, o_class)
                as o (delivery, token, endpoint, answered, hold, class)
            join deliveries d on d.id = o.delivery and d.acked_token = o.token
        ) s;
        lanes := lanes || settled_lanes;
        troubled := troubled || settled_troubled;
    end if;

    insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, reason,
                                   status_code, error_class, snippet, wait_ms, connect_ms, send_ms, first_byte_ms,
                                   total_ms, display_url, late, response_headers)
    select o.delivery, o.claimed_at + o.wait_ms * interval '1 millisecond', o.token, o.attempt, o.generation,
           o.class::outcome_class, o.reason, o.status_code, o.error_class, o.snippet, o.wait_ms, o.connect_ms,
           o.send_ms, o.first_byte_ms, o.total_ms, o.display_url, h.id is null, o.headers
    from unnest(o_delivery, o_claimed_at, o_token, o_attempt, o_generation, o_class, o_reason, o_status_code,
                o_error_class, o_snippet, o_wait_ms, o_connect_ms, o_send_ms, o_first_byte_ms, o_total_ms,
                o_display_url, o_headers)
        as o (delivery, claimed_at, token, attempt, generation, class, reason, status_code, error_class, snippet,
              wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url, headers)
    left join unnest(held || settled, held_tokens || settled_tokens) as h (id, token)
        on h.id = o.delivery and h.token = o.token
    order by o.delivery, o.token
    on conflict do nothing;

    if acked_receipts is not null then
        perform from receipts r where r.id = any (acked_receipts) order by r.id for no key update;
        with progressed as (
            update receipts r
            set acked = r.acked + a.acks,
                outcome = closing_outcome(r.expected, r.acked + a.acks, r.discarded, r.redriven),
                -- Use the clock, so that this follows every ack, even one from a transaction that began later.
                closed_at = case when r.acked + a.acks + r.discarded >= r.expected then clock_timestamp() end
            from (select x.id, count(*)::integer as acks from unnest(acked_receipts) as x (id) group by x.id) a
            where r.id = a.id
            returning r.id, r.outcome
        )
        select array_agg(p.id), array_agg(p.outcome) into closed_receipts, closed_outcomes
        from progressed p where p.outcome is not null;
    end if;

    if coalesce(cardinality(held), 0) < cardinality(o_delivery) then
        perform erase_late_attempts(array(select unnest(o_delivery) except select unnest(held)));
    end if;

    -- The remaining attempts are late or were recorded by an earlier call.
    if coalesce(cardinality(held), 0) + coalesce(cardinality(settled), 0) < cardinality(o_delivery) then
        select array_agg(a.delivery_id), array_agg(a.lease_token),
               array_agg(a.delivery_id) filter (where o.move = 'ack')
        into moved_before, moved_before_tokens, acked_before
        from unnest(o_delivery, o_token, o_claimed_at, o_wait_ms, o_move)
            as o (delivery, token, claimed_at, wait_ms, move)
        join delivery_attempts a
            on a.delivery_id = o.delivery and a.at = o.claimed_at + o.wait_ms * interval '1 millisecond'
               and a.lease_token = o.token and not a.late
        where not exists (
            select from unnest(held || settled, held_tokens || settled_tokens) as h (id, token)
            where h.id = o.delivery and h.token = o.token
        );
        select array_agg(r.id), array_agg(r.outcome) into receipts_before, closed_before
        from (select distinct d.receipt_id, d.xmin as written_by from deliveries d
              where d.id = any (acked_before) and d.status = 'delivered') b
        join receipts r on r.id = b.receipt_id and r.xmin = b.written_by and r.outcome is not null;
    end if;

    select array_agg(s.endpoint_id) filter (where not h.is_healthy),
           array_agg(s.endpoint_id) filter (where h.is_healthy and h.was_quiet)
    into lanes, quiet
    from endpoint_state s
    cross join lateral (
        select s.breaker = 'closed' and s.failures = 0 and s.endpoint_id <> all (coalesce(troubled, '{}'))
                   and s.failing_since is null and s.failing_reported_at is null as is_healthy,
               s.answered_at is null or s.answered_at < now() - interval '1 minute' as was_quiet
    ) h
    where s.endpoint_id = any (lanes);
    if lanes is not null then
        return query
            select null::uuid, null::uuid, false, null::receipt_outcome, m.lane, m.breaker, m.trips
            from teach_lanes(lanes, held || settled, held_tokens || settled_tokens, o_delivery, o_token,
                             o_claimed_at, o_endpoint, o_answered, o_hold, o_hold_reason, p_threshold, p_cooldown,
                             p_max_cooldown) m;
        events := track_failures(lanes, held || settled, held_tokens || settled_tokens, o_delivery, o_token, o_receipt,
                                 o_endpoint, o_class, o_error_class);
    end if;
    -- A healthy endpoint only needs its response noted. If its state is locked, its next response does that instead.
    if quiet is not null then
        update endpoint_state s set answered_at = now()
        where s.endpoint_id = any (array(
            select q.endpoint_id from endpoint_state q
            where q.endpoint_id = any (quiet) and q.failing_since is null for no key update skip locked));
    end if;

    if 'infinity' = any (o_hold) then
        select array_agg(g.endpoint), array_agg(g.reason) into gone, gone_reasons from (
            select o.endpoint, min(o.reason) as reason
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(held || settled, held_tokens || settled_tokens) as h (id, token)
                on h.id = o.delivery and h.token = o.token
            where o.hold = 'infinity' group by o.endpoint
        ) g;
        events := events || disable_endpoints(gone, gone_reasons, 'gone');
        return query
            select null::uuid, null::uuid, false, null::receipt_outcome, g.id, null::breaker_status, null::integer
            from unnest(gone) as g (id);
    end if;

    -- Svix reports a message whose fourth attempt fails, and reports it again if it then succeeds.
    if 4 <= any (o_attempt) then
        events := events || to_jsonb(array(
            select jsonb_build_object(
                'type', 'relay.svix.message.attempt.' || case when o.attempt = 4 then 'failing' else 'recovered' end,
                'endpoint_id', o.endpoint, 'delivery_id', o.delivery)
            from unnest(o_delivery, o_token, o_endpoint, o_attempt, o_class)
                as o (delivery, token, endpoint, attempt, class)
            join unnest(held, held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where case when o.class = 'success' then o.attempt > 4 else o.attempt = 4 end));
    end if;
    if 'exhausted' = any (o_dead_reason) then
        events := events || to_jsonb(array(
            select exhausted_event(o.endpoint, o.delivery, o.reason)
            from unnest(o_delivery, o_token, o_endpoint, o_dead_reason) as o (delivery, token, endpoint, reason)
            join unnest(held, held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where o.reason = 'exhausted'));
    end if;
    if events <> '[]' then
        perform append_operational_events(events);
    end if;

    return query
        select o.delivery, o.token, case when s.id is null then h.id is not null end, c.outcome, null::uuid,
               null::breaker_status, null::integer
        from unnest(o_delivery, o_token, o_receipt) as o (delivery, token, receipt)
        left join unnest(held || moved_before, held_tokens || moved_before_tokens) as h (id, token)
            on h.id = o.delivery and h.token = o.token
        left join unnest(settled, settled_tokens) as s (id, token) on s.id = o.delivery and s.token = o.token
        left join unnest(closed_receipts || receipts_before, closed_outcomes || closed_before) as c (receipt, outcome)
            on c.receipt = o.receipt;
end $$;

-- Consume up to `p_batch` marks, and make the next delivery of each marked key due if it is that delivery's turn.
--
-- A key's deliveries sort with the one that has the turn first, then by journal position. The first one is released if
-- it is parked. Otherwise, it is due, in flight, waiting for a retry or a blocking dead letter, and its end will mark
-- the key again. A mark commits with its cause and is deleted with its release, so a crash loses neither.
--
-- Nothing else unparks an ordered delivery, and one call runs at a time. Two concurrent calls could each see a
-- different first delivery and release both. This function never waits for a lock.
--
-- Return the numbers of consumed marks and released deliveries. `marks` is null if another call is running.
create or replace function release_ordered(p_batch integer, out marks integer, out released integer)
language plpgsql as $$
declare
    marked_endpoints uuid[];
    marked_keys bigint[];
begin
    released := 0;
    if not pg_try_advisory_xact_lock(hashtext('release_ordered')) then
        return;
    end if;
    with consumed as (
        delete from order_marks m where m.id = any (array(
            select m0.id from order_marks m0 where m0.held_until is null or m0.held_until <= now()
            order by m0.id limit p_batch for update skip locked))
        returning m.endpoint_id, m.order_key
    )
    select count(*), array_agg(c.endpoint_id), array_agg(c.order_key) into marks, marked_endpoints, marked_keys
    from consumed c;
    if marks = 0 then
        return;
    end if;

    -- This statement has a later snapshot, so it sees the cause of every consumed mark.
    with first as materialized (
        select f.id, k.endpoint_id, k.order_key
        from (select distinct * from unnest(marked_endpoints, marked_keys) as m (endpoint_id, order_key)) k
        cross join lateral (
            select d.id, d.status, d.due_at from deliveries d
            where d.endpoint_id = k.endpoint_id and d.order_key = k.order_key
              and d.status in ('pending', 'in_flight', 'dead')
            order by d.status = 'dead' or d.due_at = parked_at(), d.order_no limit 1
        ) f
        where f.status = 'pending' and f.due_at = parked_at()
          -- A hold and a change of the endpoint's ordering both end with a new mark.
          and not exists (select from order_marks h
                          where h.endpoint_id = k.endpoint_id and h.order_key = k.order_key and h.held_until > now()
                          offset 0)
          and not exists (select from order_changes c where c.endpoint_id = k.endpoint_id offset 0)
    ), unparked as (
        update deliveries d set due_at = now()
        where d.id = any (array(
            select l.id from first f cross join lateral (
                select d0.id from deliveries d0
                where d0.id = f.id and d0.status::text = 'pending' and d0.order_key is not distinct from f.order_key
                for no key update skip locked
            ) l))
        returning d.id
    ), postponed as (
        insert into order_marks (endpoint_id, order_key)
        select f.endpoint_id, f.order_key from first f where f.id not in (select u.id from unparked u)
    )
    select count(*) into released from unparked;
    if released > 0 then
        perform pg_notify('relay_wakeups', '');
    end if;
end $$;

-- Restore the void events among the given receipts, and return their ids.
--
-- append_events calls this when a sender retries with the same idempotency key. The deliveries become due immediately.
-- `owed_by` is set to this transaction, so dispatchers wait for it to reach the quorum before sending. The
-- deliveries of an event that was erased while it was void are discarded instead.
create or replace function revive_events(p_receipts uuid[]) returns uuid[] language plpgsql as $$
declare
    owed uuid[];
    revived uuid[];
begin
    if not exists (select from receipts r where r.id = any (p_receipts) and r.void_at is not null) then
        return '{}';
    end if;
    owed := deliveries_of(p_receipts);
    perform from deliveries d where d.id = any (owed) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    with again as (
        update receipts r
        set void_at = null, unrouted_at = case when r.reason = 'no_route' then now() end,
            outcome = case when r.expected = 0 and r.reason is null then 'no_subscribers'::receipt_outcome end,
            closed_at = case when r.expected = 0 and r.reason is null then now() end
        where r.id = any (p_receipts) and r.void_at is not null
        returning r.id
    )
    select coalesce(array_agg(a.id), '{}') into revived from again a;
    update deliveries d set status = 'pending', due_at = now(), owed_by = pg_current_xact_id()
    where d.id = any (owed) and d.receipt_id = any (revived) and d.status = 'void';
    perform erase_events(array(
        select r.id from receipts r
        where r.id = any (revived) and (select j.erased_at is not null from journal j
                                        where j.day = r.journal_day and j.receipt_id = r.id)
    ));
    return revived;
end $$;

-- Return the tenant whose schemas apply to an event type. A customer inherits the schemas of its organization, unless
-- it has its own for that type.
create or replace function schema_owner(p_tenant text, p_type text) returns text language sql stable as $$
    select case when t.parent is null or exists (select from schemas s where s.tenant = t.id and s.type = p_type)
                then t.id else t.parent end
    from tenants t where t.id = p_tenant
$$;

-- Return a number that changes when the server restarts or a standby takes its place: its start time in microseconds.
--
-- Without a quorum, it stands in for the timeline, because it needs no WAL function.
create or replace function server_epoch() returns bigint language sql stable as $$
    select (extract(epoch from pg_postmaster_start_time()) * 1000000)::bigint
$$;

-- Return the keyed hash under which a tenant's subject is stored. `p_digest` is the subject's SHA-256.
create or replace function subject_hash(p_tenant text, p_digest bytea) returns bytea language sql stable as $$
    select sha256(k.key || p_digest || convert_to(p_tenant, 'UTF8')) from subject_key k
$$;

-- Add up the rows of a two-dimensional array, bucket by bucket. A bucket that is null in every row stays null.
create or replace function sum_histograms(p_histograms bigint[]) returns bigint[] language plpgsql immutable as $$
declare
    total bigint[];
    histogram bigint[];
begin
    foreach histogram slice 1 in array p_histograms loop
        if total is null then
            total := histogram;
            continue;
        end if;
        for bucket in 1 .. cardinality(histogram) loop
            continue when histogram[bucket] is null;
            total[bucket] := coalesce(total[bucket], 0) + histogram[bucket];
        end loop;
    end loop;
    return total;
end $$;

-- Return the payload of an operational event in Svix's format, or null if there is nothing to report.
--
-- `p_type` is the result of svix_event_type for `p_event`. A delivery is reported only if it has an attempt and had never
-- succeeded before that attempt.
create or replace function svix_event_payload(p_type text, p_event jsonb) returns jsonb language plpgsql stable as $$
declare
    name text := replace(p_type, 'relay.svix.', '');
    e endpoints;
    t tenants;
    d deliveries;
    a delivery_attempts;
    data jsonb;
begin
    select e0.* into e from endpoints e0 where e0.id = (p_event ->> 'endpoint_id')::uuid;
    select t0.* into t from tenants t0 where t0.id = e.tenant;
    data := jsonb_build_object(
        'appId', coalesce(t.svix_id, encode_svix_id('app_', substring(t.id from '^acct_([0-9a-f]{32})$')), t.id),
        'appUid', t.uid, 'endpointId', coalesce(e.svix_id, encode_svix_id('ep_', e.id::text)));
    if name like 'endpoint.%' then
        data := data || jsonb_build_object('endpointUid', e.uid);
        if name = 'endpoint.disabled' then
            data := data || jsonb_build_object('failSince', coalesce(p_event ->> 'failing_since', api_timestamp(now())));
        end if;
        return jsonb_build_object('type', name, 'data', data);
    end if;

    select d0.* into d from deliveries d0 where d0.id = (p_event ->> 'delivery_id')::uuid;
    select a0.* into a from delivery_attempts a0 where a0.delivery_id = d.id and a0.outcome_class <> 'deferred'
    order by a0.at desc limit 1;
    if not found or name <> 'message.attempt.exhausted' and exists (
        select from delivery_attempts a0 where a0.delivery_id = d.id and a0.outcome_class = 'success' and a0.at < a.at
    ) then
        return null;
    end if;
    return jsonb_build_object('type', name, 'data', data || jsonb_build_object(
        'msgId', encode_svix_id('msg_', d.receipt_id::text),
        'msgEventId', (select nullif(r.event_id, 'evt_' || replace(r.id::text, '-', ''))
                       from receipts r where r.id = d.receipt_id),
        'lastAttempt', jsonb_build_object(
            'id', encode_svix_id('atmpt_', attempt_id(d.id, a.at)::text),
            'responseStatusCode', coalesce(a.status_code, 0), 'timestamp', api_timestamp(a.at))));
end $$;

-- Return the type under which an operational event goes to Svix-style subscribers, or null if Svix has no such event.
--
-- Svix reports an endpoint that a user disabled as updated.
create or replace function svix_event_type(p_event jsonb) returns text language sql immutable as $$
    select case
        when e.type like 'relay.svix.%' then e.type
        when e.type = 'relay.delivery.exhausted' then 'relay.svix.message.attempt.exhausted'
        when p_event ->> 'cause' = 'manual' then 'relay.svix.endpoint.updated'
        when e.type in ('relay.endpoint.created', 'relay.endpoint.updated', 'relay.endpoint.deleted',
                        'relay.endpoint.disabled') then replace(e.type, 'relay.', 'relay.svix.')
    end
    from (select p_event ->> 'type') as e (type)
$$;

-- Delete the receipts, deliveries, subjects and past generations of a day's pruned events.
--
-- Process about `p_batch` rows with ids after `p_after` and up to `p_last`. Receipts with a pending or in-flight
-- delivery are kept. Return the next cursor and the counts, or no row if nothing is left.
create or replace function sweep_pruned_day(p_day date, p_after uuid, p_last uuid, p_batch integer)
returns table (reached uuid, receipts bigint, deliveries bigint) language plpgsql as $$
#variable_conflict use_column
declare
    over uuid[];
    furthest uuid;
    parts uuid[];
    swept bigint;
    parts_swept bigint;
begin
    select array_agg(n.id), max(n.id::text)::uuid into over, furthest
    from (
        select c.id, sum(greatest(c.expected, 1)) over (order by c.id) - greatest(c.expected, 1) as before
        from (
            select r.id, r.expected from receipts r
            where r.id > p_after and r.id <= p_last and r.journal_day = p_day
              and not exists (select from journal j where j.day = p_day and j.receipt_id = r.id)
            order by r.id limit p_batch
        ) c
    ) n
    where n.before < p_batch;
    if over is null then
        return;
    end if;
    parts := deliveries_of(over);
    perform from deliveries d where d.id = any (parts) order by d.id for update of d;
    perform from receipts r where r.id = any (over) order by r.id for update;
    over := array(select x.id from unnest(over) as x (id)
                  except
                  select d.receipt_id from deliveries d
                  where d.id = any (parts) and d.status in ('pending', 'in_flight'));
    parts := deliveries_of(over);
    delete from event_subjects s where s.receipt_id = any (over);
    delete from past_generations g where g.delivery_id = any (parts);
    -- Deleting a dead letter that blocks its ordering key releases the key.
    insert into order_marks (endpoint_id, order_key)
    select d.endpoint_id, d.order_key from deliveries d where d.id = any (parts) and d.order_key is not null;
    delete from deliveries d where d.id = any (parts);
    get diagnostics parts_swept = row_count;
    delete from receipts r where r.id = any (over);
    get diagnostics swept = row_count;
    return query select furthest, swept, parts_swept;
end $$;

-- Return `server_epoch()` if the server has synchronous standbys, or null if a commit has none to wait for.
create or replace function synchronous_epoch() returns bigint language sql stable as $$
    select case when current_setting('synchronous_standby_names') <> '' then server_epoch() end
$$;

-- Take one token per new event from the bucket of each tenant that has a rate limit. The arrays hold one element per
-- event. Return the 1-based index of each event that got no token, and the milliseconds until its tenant has one.
--
-- A bucket holds the events of one second, and at least one. An event whose idempotency key is in use needs no token,
-- because it is not stored again. Buckets are locked in order, and stay locked until commit.
create or replace function take_event_tokens(e_tenant text[], e_source text[], k_key text[])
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
               array_agg(e.o::integer order by e.o) as events
        from unnest(e_tenant, e_source, k_key) with ordinality as e (tenant, source, key, o)
        join tenants t on t.id = e.tenant and t.id = any (e_tenant) and t.events_per_second is not null
        where not exists (select from idempotency_keys i
                          where i.tenant = e.tenant and i.source = e.source and i.key = e.key and i.expires_at > now()
                          offset 0)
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

-- Apply a batch of attempts to their endpoints' circuit breakers and holds. Called by record_outcomes.
--
-- Only the attempts in `p_held` and `p_held_tokens` count, in the given order. A finite `o_hold` blocks the endpoint,
-- and all endpoints with the same credential, for that many seconds. If its reason is 'global', it blocks all
-- endpoints of the same chat transport. A success refreshes `answered_at` at most once a minute, to limit writes.
--
-- Return one row per breaker transition, and one row with a null `breaker` per endpoint that was held.
create or replace function teach_lanes(
    p_lanes uuid[], p_held uuid[], p_held_tokens uuid[], o_delivery uuid[], o_token uuid[], o_claimed_at timestamptz[],
    o_endpoint uuid[], o_answered boolean[], o_hold double precision[], o_hold_reason text[],
    p_threshold integer, p_cooldown double precision, p_max_cooldown double precision
) returns table (lane uuid, breaker breaker_status, trips integer)
language plpgsql as $$
#variable_conflict use_column
declare
    locked uuid[];
    known endpoint_state;
    learned endpoint_state;
    notice record;
    global_ids uuid[];
    global_seconds double precision[];
begin
    if 'global' = any (o_hold_reason) then
        -- Only chat endpoints have a credential, so its index skips the HTTP endpoints.
        select array_agg(b.id), array_agg(g.seconds) into global_ids, global_seconds
        from (
            select a.transport, max(o.hold) as seconds
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            join endpoints a on a.id = o.endpoint
            where o.hold < 'infinity' and o.reason = 'global'
            group by a.transport
        ) g
        join endpoints b on b.transport = g.transport and b.credential is not null and b.removed_at is null;
    end if;

    -- Also lock the endpoints that share a credential with a held one.
    select array_agg(l.endpoint_id) into locked from (
        select s.endpoint_id from endpoint_state s
        where s.endpoint_id = any (p_lanes || global_ids || array(
            select b.id
            from (select distinct o.endpoint from unnest(o_endpoint, o_hold) as o (endpoint, hold)
                  where o.hold < 'infinity') h
            join endpoints a on a.id = h.endpoint
            join endpoints b on b.credential = a.credential and b.removed_at is null))
        order by s.endpoint_id for no key update
    ) l;

    for notice in
        select o.endpoint, array_agg(o.token order by o.place) as tokens,
               array_agg(o.claimed_at order by o.place) as began, array_agg(o.answered order by o.place) as answered,
               (array_agg(o.answered and o.hold is null order by o.place desc)
                   filter (where o.answered is not null))[1] as last_welcome
        from unnest(o_delivery, o_token, o_claimed_at, o_endpoint, o_answered, o_hold) with ordinality
            as o (delivery, token, claimed_at, endpoint, answered, hold, place)
        join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.endpoint = any (p_lanes) and o.endpoint = any (locked)
        group by o.endpoint order by o.endpoint
    loop
        select s.* into known from endpoint_state s where s.endpoint_id = notice.endpoint;
        learned := known;
        if p_threshold is not null then
            for place in 1 .. cardinality(notice.tokens) loop
                learned := breaker_after(
                    learned, notice.tokens[place], notice.began[place], notice.answered[place],
                    p_threshold, p_cooldown, p_max_cooldown, now());
            end loop;
        end if;
        if not notice.last_welcome then
            learned.answered_at := null;
        elsif notice.last_welcome and (known.answered_at is null or known.answered_at < now() - interval '1 minute') then
            learned.answered_at := now();
        end if;
        continue when learned is not distinct from known;
        update endpoint_state s
        set breaker = learned.breaker, failures = learned.failures, trips = learned.trips,
            opened_at = learned.opened_at, cooldown_until = learned.cooldown_until,
            probe_token = learned.probe_token, probe_until = learned.probe_until, answered_at = learned.answered_at
        where s.endpoint_id = notice.endpoint;
        if learned.breaker <> known.breaker or learned.opened_at is distinct from known.opened_at then
            lane := notice.endpoint;
            breaker := learned.breaker;
            trips := learned.trips;
            return next;
        end if;
    end loop;

    breaker := null;
    trips := null;
    -- An existing longer hold is kept, with its reason.
    for lane in
        with wished as (
            select o.endpoint, max(o.hold) as seconds, min(o.reason) as reason
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where o.hold < 'infinity' and o.reason is distinct from 'global'
            group by o.endpoint
            union all
            select g.id, g.seconds, 'retry_after' from unnest(global_ids, global_seconds) as g (id, seconds)
        ), reached as (
            select b.id, max(w.seconds) as seconds, min(w.reason) as reason
            from wished w
            join endpoints a on a.id = w.endpoint
            join endpoints b on b.id = a.id or (b.credential = a.credential and b.removed_at is null)
            group by b.id
        )
        update endpoint_state s
        set held_until = greatest(s.held_until, now() + r.seconds * interval '1 second'),
            held_reason = case when s.held_until >= now() + r.seconds * interval '1 second' then s.held_reason
                               else r.reason end
        from reached r
        where s.endpoint_id = r.id and s.endpoint_id = any (locked)
        returning s.endpoint_id
    loop
        return next;
    end loop;
end $$;

-- Apply a batch of attempts to their endpoints' failure periods, and return the events for append_operational_events.
--
-- A failure period starts with a failed attempt and ends with a success. Unlike the circuit breaker, it counts every
-- failure, including a 4xx, except for attempts that Relay aborted. The third failure reports the endpoint as failing,
-- unless check_failing_endpoints has done so. The next success then reports it as recovered.
--
-- Attempts to deliver operational events start and end periods but never cause a report. Otherwise, two unreliable
-- endpoints could report each other forever.
--
-- Only the attempts in `p_held` and `p_held_tokens` count. The caller must have locked the states of `p_endpoints`.
create or replace function track_failures(
    p_endpoints uuid[], p_held uuid[], p_held_tokens uuid[], o_delivery uuid[], o_token uuid[], o_receipt uuid[],
    o_endpoint uuid[], o_class text[], o_error_class text[]
) returns jsonb language plpgsql as $$
#variable_conflict use_column
declare
    events jsonb := '[]';
    batch record;
    known endpoint_state;
    s endpoint_state;
    place integer;
begin
    for batch in
        select o.endpoint, array_agg(o.place order by o.place) as places
        from unnest(o_delivery, o_token, o_endpoint, o_class, o_error_class) with ordinality
            as o (delivery, token, endpoint, class, error_class, place)
        join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.endpoint = any (p_endpoints) and (o.class = 'success' or o.error_class is distinct from 'cut_short')
        group by o.endpoint order by o.endpoint
    loop
        select k.* into known from endpoint_state k where k.endpoint_id = batch.endpoint;
        s := known;
        foreach place in array batch.places loop
            if o_class[place] = 'success' then
                s.failing_since := null;
                s.failed_attempts := null;
                s.failed_delivery := null;
                continue when s.failing_reported_at is null;
            else
                s.failing_since := coalesce(s.failing_since, now());
                continue when s.failing_reported_at >= s.failing_since;
            end if;
            continue when (select is_operational(r.type) from receipts r where r.id = o_receipt[place]);

            if o_class[place] = 'success' then
                s.failing_reported_at := null;
                events := events || jsonb_build_object(
                    'type', 'relay.endpoint.recovered', 'endpoint_id', s.endpoint_id,
                    'delivery_id', o_delivery[place]);
            else
                s.failed_attempts := coalesce(s.failed_attempts, 0) + 1;
                s.failed_delivery := o_delivery[place];
                if s.failed_attempts >= 3 then
                    s.failing_reported_at := greatest(now(), s.failing_since);
                    events := events || failing_event(s);
                end if;
            end if;
        end loop;
        continue when s is not distinct from known;
        update endpoint_state k
        set failing_since = s.failing_since, failed_attempts = s.failed_attempts, failed_delivery = s.failed_delivery,
            failing_reported_at = s.failing_reported_at
        where k.endpoint_id = batch.endpoint;
    end loop;
    return events;
end $$;

-- Void events that the quorum did not confirm in time, so that they are never sent.
--
-- `p_log_from` is a WAL position before the events' commits, on timeline `p_timeline`. `p_standbys` of the standbys in
-- `p_names` are required. `p_promise` is the value of synchronous_standby_names when it last guaranteed the quorum, or
-- null if it does not. Return one row per event: `void` (never sent), `confirmed` (on the quorum) or `unknown`
-- (possibly on the quorum, and left unchanged).
--
-- The rows are locked before the standbys are checked. A dispatcher or gateway that saw a confirmation earlier was
-- therefore either right, or finds its lease or receipt gone. A replication slot named after a disconnected standby
-- shows what that standby may have flushed. It can prevent voiding but cannot confirm an event, because any client can
-- use a slot.
create or replace function void_events(
    p_receipts uuid[], p_log_from pg_lsn, p_timeline bigint, p_standbys integer, p_names text[], p_promise text
) returns table (receipt uuid, result text) language plpgsql as $$
#variable_conflict use_column
declare
    promised boolean := coalesce(p_promise = current_setting('synchronous_standby_names'), false);
    timeline bigint := ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::bigint;
    certain integer;
    possible integer;
    owed uuid[] := deliveries_of(p_receipts);
    voided uuid[];
begin
    perform from deliveries d where d.id = any (owed) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    -- A replay may have added deliveries before the receipts were locked.
    owed := deliveries_of(p_receipts);

    select count(*) into certain from listed_standbys l where l.flushed >= pg_current_wal_flush_lsn();
    select count(*) into possible
    from (select s.name, max(s.flushed) as flushed
          from (select l.name, l.flushed from listed_standbys l
                union all
                select lower(w.application_name), w.flush_lsn from pg_stat_replication w where not promised
                union all
                select t.slot_name::text, t.restart_lsn from pg_replication_slots t
                where t.slot_type = 'physical' and t.slot_name = any (p_names)) s
          group by s.name) k
    where k.flushed > p_log_from;

    if timeline = p_timeline and possible < p_standbys then
        -- No process can have seen a quorum for these events.
        voided := array(
            select r.id from receipts r
            where r.id = any (p_receipts) and (r.outcome is null or r.outcome = 'no_subscribers') and r.routed_at is null
            except
            select d.receipt_id from deliveries d where d.id = any (owed) and d.status in ('delivered', 'dead')
        );
        update deliveries d
        set status = 'void', lease_token = null, lease_until = null, attempts = 0, generation_attempts = 0,
            generation_started_at = null
        where d.id = any (owed) and d.receipt_id = any (voided);
        update receipts r set void_at = now(), unrouted_at = null, outcome = null, closed_at = null
        where r.id = any (voided);
    end if;
    return query
        -- An event that only a failed primary had is missing here, and counts as void.
        select v.id, case when r.id is null or v.id = any (voided) then 'void'
                          when timeline = p_timeline and promised and certain >= p_standbys then 'confirmed'
                          else 'unknown' end
        from unnest(p_receipts) as v (id) left join receipts r on r.id = v.id;
end $$;

-- Return the WAL insert position.
--
-- Some managed servers deny the WAL functions, and only a quorum needs them. PostgreSQL checks the privilege for every
-- function in a statement, even in a CASE branch that is not taken. This wrapper defers the check until it is called.
create or replace function wal_position() returns pg_lsn language plpgsql as $$
begin
    return pg_current_wal_insert_lsn();
end $$;

-- Return the server's timeline id, which changes when a standby is promoted. See wal_position.sql for why it is wrapped.
create or replace function wal_timeline() returns bigint language plpgsql as $$
begin
    return ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::bigint;
end $$;
