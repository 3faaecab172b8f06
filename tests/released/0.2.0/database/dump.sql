-- Dumped from database version 18.6
-- Dumped by pg_dump version 18.6

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE TYPE public.ack_mode AS ENUM (
    'response',
    'explicit'
);
CREATE TYPE public.blocked_period AS (
	reason text,
	since timestamp with time zone,
	until timestamp with time zone
);
CREATE TYPE public.breaker_status AS ENUM (
    'closed',
    'open',
    'half_open'
);
CREATE TYPE public.dead_reason AS ENUM (
    'exhausted',
    'permanent_failure',
    'refused',
    'no_route',
    'too_large',
    'endpoint_removed',
    'event_missing',
    'internal_error',
    'endpoint_disabled',
    'too_old',
    'erased'
);
CREATE TYPE public.delivery_status AS ENUM (
    'pending',
    'in_flight',
    'delivered',
    'dead',
    'void'
);
CREATE TYPE public.endpoint_status AS ENUM (
    'active',
    'paused',
    'disabled'
);
CREATE TYPE public.new_delivery AS (
	ordinal integer,
	id uuid,
	receipt uuid,
	endpoint uuid,
	tenant text,
	day date
);
CREATE TYPE public.new_event AS (
	ordinal integer,
	receipt uuid,
	day date,
	partition smallint,
	tenant text,
	source text,
	event_id text,
	type text,
	schema text,
	received_at timestamp with time zone,
	content_type text,
	payload_sha256 bytea,
	forwarded jsonb,
	hops smallint,
	checked_us integer,
	assigned_us integer,
	channels text[],
	fan_out integer
);
CREATE TYPE public.new_key AS (
	ordinal integer,
	tenant text,
	source text,
	key text,
	fingerprint bytea,
	receipt uuid,
	day date,
	answer_head bytea,
	answer_tail bytea
);
CREATE TYPE public.outcome_class AS ENUM (
    'success',
    'retryable',
    'permanent',
    'deferred'
);
CREATE TYPE public.receipt_outcome AS ENUM (
    'delivered',
    'delivered_after_redrive',
    'closed_incomplete',
    'expired',
    'no_subscribers'
);
CREATE TYPE public.signature_profile AS ENUM (
    'relay',
    'standard',
    'stripe',
    'github',
    'none',
    'svix'
);
CREATE TYPE public.transport AS ENUM (
    'http',
    'telegram',
    'discord',
    'slack',
    'pull'
);
CREATE FUNCTION public.ack_deliveries(p_tenant text[], p_receipt uuid[], p_delivery uuid[], p_consumer text[]) RETURNS TABLE(place integer, delivery_id uuid, endpoint_id uuid, consumer text, acked_at timestamp with time zone, is_new boolean, outcome public.receipt_outcome, closed boolean)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
declare
    places integer[];
    wanted uuid[];
    newly_acked uuid[];
    of_receipts uuid[];
    given_up integer[];
    held_receipts uuid[];
    held_outcomes receipt_outcome[];
begin
    select array_agg(w.place), array_agg(w.id) into places, wanted
    from (
        select o.place::integer as place, d.id
        from unnest(p_tenant, p_receipt, p_delivery) with ordinality as o (tenant, receipt, delivery, place)
        cross join lateral (
            select d0.id from deliveries d0
            where d0.id = o.delivery and d0.receipt_id = o.receipt and d0.tenant = o.tenant
            offset 0
        ) d
        union
        -- A removed endpoint may have had the same name. Prefer the current one.
        (select distinct on (o.place) o.place::integer, d.id
        from unnest(p_tenant, p_receipt, p_consumer) with ordinality as o (tenant, receipt, consumer, place)
        cross join lateral (
            select e0.id, e0.removed_at from endpoints e0 where e0.tenant = o.tenant and e0.name = o.consumer offset 0
        ) e
        cross join unnest('{pending,in_flight,delivered,dead}'::delivery_status[]) as s (status)
        cross join lateral (
            select d0.id from deliveries_to(e.id, s.status) d0
            where d0.receipt_id = o.receipt
              and d0.id between overlay(o.receipt::text placing '00000000' from 29)::uuid
                            and overlay(o.receipt::text placing 'ffffffff' from 29)::uuid
            order by d0.endpoint_id, d0.id limit 1
        ) d
        order by o.place, e.removed_at desc nulls first, e.id desc)
    ) w;
    if wanted is null then
        return;
    end if;
    perform from deliveries d where d.id = any (wanted) order by d.id for no key update of d;

    with held as materialized (
        select d.id, d.discarded_at is not null as discarded from deliveries d
        where d.id = any (wanted) and d.status not in ('delivered', 'void')
    ), moved as (
        update deliveries d
        set status = 'delivered', acked_at = now(), acked_token = d.lease_token, lease_token = null,
            lease_until = null, dead_reason = null, discarded_at = null
        from held h where d.id = h.id
        returning d.id, d.receipt_id, h.discarded
    )
    select array_agg(m.id), array_agg(m.receipt_id), array_agg(m.discarded::integer)
    into newly_acked, of_receipts, given_up from moved m;

    if newly_acked is not null then
        select array_agg(l.id), array_agg(l.outcome) into held_receipts, held_outcomes
        from (select r.id, r.outcome from receipts r where r.id = any (of_receipts) order by r.id for no key update) l;
        update receipts r
        set acked = r.acked + a.acks, discarded = r.discarded - a.discards, outcome = n.outcome,
            -- A receipt that was closed by a discard gets a new closing time only if its outcome changes.
            closed_at = case when n.outcome is null then null
                             when n.outcome = r.outcome then r.closed_at else clock_timestamp() end
        from (select x.id, count(*)::integer as acks, sum(x.discards)::integer as discards
              from unnest(of_receipts, given_up) as x (id, discards) group by x.id) a
        cross join lateral (
            select case when k.outcome = 'expired' and o.outcome = 'closed_incomplete' then k.outcome
                        else o.outcome end as outcome
            from receipts k
            cross join lateral (
                select closing_outcome(k.expected, k.acked + a.acks, k.discarded - a.discards, k.redriven) as outcome
            ) o
            where k.id = a.id
        ) n
        where r.id = a.id;
    end if;

    return query
        select w.place, d.id, d.endpoint_id, e.name, d.acked_at, coalesce(d.id = any (newly_acked), false), r.outcome,
               coalesce(d.id = any (newly_acked), false) and r.outcome is not null
                   and r.outcome is distinct from b.outcome
        from unnest(places, wanted) as w (place, id)
        join deliveries d on d.id = w.id and d.status = 'delivered'
        join endpoints e on e.id = d.endpoint_id
        join receipts r on r.id = d.receipt_id
        left join unnest(held_receipts, held_outcomes) as b (id, outcome) on b.id = r.id;
end $$;


SET default_tablespace = '';

SET default_table_access_method = heap;
CREATE TABLE public.endpoints (
    id uuid NOT NULL,
    tenant text NOT NULL,
    name text NOT NULL,
    url text NOT NULL,
    transport public.transport DEFAULT 'http'::public.transport NOT NULL,
    event_types text[] NOT NULL,
    rate_per_second double precision NOT NULL,
    burst integer NOT NULL,
    max_in_flight integer NOT NULL,
    timeout_seconds double precision,
    retry jsonb,
    ack public.ack_mode DEFAULT 'response'::public.ack_mode NOT NULL,
    signature public.signature_profile DEFAULT 'relay'::public.signature_profile NOT NULL,
    headers jsonb DEFAULT '{}'::jsonb NOT NULL,
    status public.endpoint_status DEFAULT 'active'::public.endpoint_status NOT NULL,
    status_reason text,
    secret_id uuid,
    previous_secret_id uuid,
    previous_secret_expires_at timestamp with time zone,
    revision bigint DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    updated_at timestamp with time zone DEFAULT now() NOT NULL,
    removed_at timestamp with time zone,
    credential bytea,
    retry_on text DEFAULT 'transient'::text NOT NULL,
    success_statuses smallint[] DEFAULT '{}'::smallint[] NOT NULL,
    method text DEFAULT 'POST'::text NOT NULL,
    description text,
    metadata jsonb DEFAULT '{}'::jsonb NOT NULL,
    tls jsonb,
    oauth2 jsonb,
    config_secret_id uuid,
    is_masked boolean DEFAULT false NOT NULL,
    max_age_seconds double precision,
    disable_after_seconds double precision,
    when_disabled text DEFAULT 'hold'::text NOT NULL,
    filter jsonb,
    public_only boolean DEFAULT false NOT NULL,
    portal_fields text[] DEFAULT '{}'::text[] NOT NULL,
    channels text[] DEFAULT '{}'::text[] NOT NULL,
    uid text,
    svix_id text,
    ordering text DEFAULT 'none'::text NOT NULL,
    on_dead_letter text DEFAULT 'block'::text NOT NULL,
    CONSTRAINT endpoints_burst_check CHECK (((burst >= 1) AND (burst <= 100000))),
    CONSTRAINT endpoints_check CHECK (((previous_secret_id IS NULL) = (previous_secret_expires_at IS NULL))),
    CONSTRAINT endpoints_disable_after_seconds_check CHECK ((disable_after_seconds >= (1)::double precision)),
    CONSTRAINT endpoints_event_types_check CHECK ((cardinality(event_types) > 0)),
    CONSTRAINT endpoints_max_age_seconds_check CHECK ((max_age_seconds >= (1)::double precision)),
    CONSTRAINT endpoints_max_in_flight_check CHECK ((max_in_flight > 0)),
    CONSTRAINT endpoints_method_check CHECK ((method = ANY (ARRAY['POST'::text, 'PUT'::text, 'PATCH'::text]))),
    CONSTRAINT endpoints_name_check CHECK ((name <> ''::text)),
    CONSTRAINT endpoints_on_dead_letter_check CHECK ((on_dead_letter = ANY (ARRAY['block'::text, 'skip'::text]))),
    CONSTRAINT endpoints_ordering_check CHECK ((ordering = ANY (ARRAY['none'::text, 'key'::text, 'endpoint'::text]))),
    CONSTRAINT endpoints_rate_per_second_check CHECK (((rate_per_second > (0)::double precision) AND (rate_per_second <= (100000)::double precision))),
    CONSTRAINT endpoints_retry_on_check CHECK ((retry_on = ANY (ARRAY['transient'::text, 'any'::text, 'all'::text]))),
    CONSTRAINT endpoints_secret_check CHECK (((secret_id IS NOT NULL) OR (removed_at IS NOT NULL))),
    CONSTRAINT endpoints_timeout_seconds_check CHECK ((timeout_seconds > (0)::double precision)),
    CONSTRAINT endpoints_when_disabled_check CHECK ((when_disabled = ANY (ARRAY['hold'::text, 'skip'::text])))
);
CREATE FUNCTION public.active_patterns(e public.endpoints) RETURNS text[]
    LANGUAGE sql STABLE
    AS $$
    select case when e.removed_at is not null then null
                when e.status = 'disabled' and e.when_disabled = 'skip' then '{}'
                else e.event_types end
$$;
CREATE FUNCTION public.advance_erasure(p_erasure uuid, p_batch integer) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.api_timestamp(p_time timestamp with time zone) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select to_char(p_time at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')
$$;
CREATE FUNCTION public.append_events(p_rules bigint, p_credentials bigint, p_schemas bigint, p_key_seconds double precision, e_receipt uuid[], e_day date[], e_partition smallint[], e_tenant text[], e_source text[], e_event_id text[], e_type text[], e_schema text[], e_received timestamp with time zone[], e_content_type text[], e_payload bytea[], e_sha256 bytea[], e_forwarded text[], e_hops smallint[], e_checked_us integer[], e_assigned_us integer[], e_fanout integer[], k_key text[], k_fingerprint bytea[], k_head bytea[], k_tail bytea[], d_event integer[], d_id uuid[], d_receipt uuid[], d_endpoint uuid[]) RETURNS TABLE(ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid, log_from pg_lsn)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.append_events_v2(p_rules bigint, p_credentials bigint, p_schemas bigint, p_events public.new_event[], p_payloads bytea[], p_deliveries public.new_delivery[], p_tenants text[], p_endpoints uuid[], p_keys public.new_key[] DEFAULT NULL::public.new_key[], p_key_seconds double precision DEFAULT NULL::double precision, p_customers text[] DEFAULT NULL::text[], p_customer_uids text[] DEFAULT NULL::text[], p_subjects bytea[] DEFAULT NULL::bytea[], p_unique boolean[] DEFAULT NULL::boolean[]) RETURNS TABLE(ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid, is_closed boolean)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.append_operational_events(p_events jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.apply_order_change(p_endpoint uuid, p_batch integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
            select d0.id from deliveries_to(change.endpoint_id, s.status) d0 where d0.id > change.reached
            order by d0.endpoint_id, d0.id limit p_batch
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
CREATE FUNCTION public.attempt_id(p_delivery uuid, p_at timestamp with time zone) RETURNS uuid
    LANGUAGE sql STABLE
    AS $$
    select encode(
        int8send((extract(epoch from p_at) * 1000000)::bigint / 1000 << 16 | extract(microseconds from p_at)::bigint % 1000)
            || substring(uuid_send(p_delivery) from 9),
        'hex')::uuid
$$;
CREATE FUNCTION public.attempts_of(p_delivery uuid, p_day date, p_is_late boolean) RETURNS TABLE(id uuid, at timestamp with time zone, is_success boolean, is_manual boolean, status_code smallint, response text, total_ms real, display_url text)
    LANGUAGE sql STABLE
    AS $$
    select attempt_id(a.delivery_id, a.at), a.at, a.outcome_class = 'success',
           a.generation > lag(a.generation, 1, case when p_is_late then -1 else 0 end) over (order by a.at),
           a.status_code, case when a.status_code is null then coalesce(nullif(a.snippet, ''), a.reason) else a.snippet end,
           a.total_ms, a.display_url
    from all_attempts a
    where a.delivery_id = p_delivery and a.at >= p_day - 2 and a.outcome_class <> 'deferred'
$$;
CREATE TABLE public.endpoint_state (
    endpoint_id uuid NOT NULL,
    breaker public.breaker_status DEFAULT 'closed'::public.breaker_status NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    trips integer DEFAULT 0 NOT NULL,
    opened_at timestamp with time zone,
    cooldown_until timestamp with time zone,
    probe_token uuid,
    probe_until timestamp with time zone,
    tokens double precision,
    tokens_at timestamp with time zone,
    held_until timestamp with time zone,
    held_reason text,
    found_closed_at timestamp with time zone,
    found_closed_reason text,
    full_at timestamp with time zone,
    answered_at timestamp with time zone,
    looked_from timestamp with time zone,
    claimed_second bigint DEFAULT 0 NOT NULL,
    redrive_from timestamp with time zone,
    redrive_before timestamp with time zone,
    redrive_turn integer DEFAULT 0 NOT NULL,
    past_blocks public.blocked_period[],
    failing_since timestamp with time zone,
    failed_attempts integer,
    failed_delivery uuid,
    failing_reported_at timestamp with time zone
)
WITH (fillfactor='50');
CREATE FUNCTION public.available_tokens(e public.endpoints, s public.endpoint_state, p_now timestamp with time zone) RETURNS double precision
    LANGUAGE sql STABLE
    AS $$
    select case when s.tokens_at > p_now + interval '1 minute' then e.burst else least(
        e.burst,
        coalesce(s.tokens, e.burst)
            + e.rate_per_second * greatest(extract(epoch from p_now - s.tokens_at), 0)::double precision
    ) end
$$;
CREATE FUNCTION public.blocks_key(p_on_dead_letter text, p_reason public.dead_reason, p_discarded_at timestamp with time zone) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    select p_on_dead_letter = 'block' and p_discarded_at is null
           and p_reason not in ('too_old', 'endpoint_disabled', 'endpoint_removed')
$$;
CREATE FUNCTION public.blocks_until(e public.endpoints, s public.endpoint_state, p_first_due timestamp with time zone, p_now timestamp with time zone) RETURNS public.blocked_period[]
    LANGUAGE plpgsql STABLE
    AS $$
declare
    blocks blocked_period[] := coalesce(s.past_blocks, '{}');
    added blocked_period[] := '{}';
    block blocked_period;
    latest blocked_period;
    ended timestamptz;
begin
    if s.found_closed_reason <> 'rate_limit' then
        -- Resuming an endpoint sets `held_until`, so it also gives the end of a pause.
        ended := case s.found_closed_reason when 'breaker' then s.cooldown_until
                                            when 'endpoint_concurrency' then null
                                            else s.held_until end;
        added := added || row(
            s.found_closed_reason,
            least(s.found_closed_at, case when s.found_closed_reason = 'breaker' then s.opened_at end),
            least(p_now, case when ended >= s.found_closed_at then ended end)
        )::blocked_period;
    end if;
    if s.tokens + 1e-9 < 1 then
        ended := s.tokens_at + least((1 - s.tokens) / e.rate_per_second, 1e9) * interval '1 second';
        if s.found_closed_reason = 'rate_limit' then
            -- The rate may have been raised during the wait.
            ended := greatest(ended, e.updated_at);
        end if;
        added := added || row('rate_limit', least(s.tokens_at, s.found_closed_at), least(p_now, ended))::blocked_period;
    end if;

    foreach block in array added loop
        latest := blocks[cardinality(blocks)];
        block.since := greatest(block.since, latest.until);
        continue when block.since >= block.until;
        if block.reason = latest.reason and block.since <= latest.until + interval '1 second' then
            block.since := latest.since;
            blocks[cardinality(blocks)] := block;
        else
            blocks := blocks || block;
        end if;
    end loop;

    return (
        select array_agg(row(k.reason, k.since, k.until)::blocked_period order by k.until)
        from (
            select b.reason, b.since, b.until from unnest(blocks) with ordinality as b (reason, since, until, ordinal)
            where b.until > p_first_due
            order by b.ordinal = cardinality(blocks) desc, b.until - b.since desc limit 24
        ) k
    );
end $$;
CREATE FUNCTION public.breaker_after(s public.endpoint_state, p_token uuid, p_began timestamp with time zone, p_answered boolean, p_threshold integer, p_cooldown double precision, p_max_cooldown double precision, p_now timestamp with time zone) RETURNS public.endpoint_state
    LANGUAGE plpgsql IMMUTABLE
    AS $$
begin
    if s.breaker = 'half_open' then
        if s.probe_token is distinct from p_token then
            return s;
        end if;
        s.probe_token := null;
        s.probe_until := null;
        s.cooldown_until := p_now;
        if p_answered is null then
            s.breaker := 'open';
            return s;
        elsif p_answered then
            s.breaker := 'closed';
            s.failures := 0;
            s.trips := 0;
            return s;
        end if;
    elsif s.breaker = 'open' or p_answered is null or p_began < s.opened_at then
        return s;
    elsif p_answered then
        s.failures := 0;
        s.trips := 0;
        return s;
    elsif s.failures + 1 < p_threshold then
        s.failures := s.failures + 1;
        return s;
    end if;
    s.breaker := 'open';
    s.failures := 0;
    s.trips := s.trips + 1;
    s.opened_at := p_now;
    s.cooldown_until := p_now
        + least(p_cooldown * 2.0::double precision ^ least(s.trips - 1, 1000), p_max_cooldown) * interval '1 second';
    return s;
end $$;
CREATE FUNCTION public.bump_rules(p_endpoint uuid) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    bumped bigint;
begin
    update versions v set rules = v.rules + 1 returning v.rules into bumped;
    delete from rule_changes c where c.version = bumped - 10000;
    insert into rule_changes (version, endpoint_id) values (bumped, p_endpoint);
end $$;
CREATE FUNCTION public.changed_customers(p_ids text[], p_uids text[]) RETURNS bigint[]
    LANGUAGE plpgsql
    AS $$
begin
    perform pg_advisory_xact_lock_shared(hashtext('customer_appends'));
    return array(
        select c.position from unnest(p_ids, p_uids) with ordinality as c (id, uid, position)
        where not exists (select from tenants t
                          where t.id = c.id and t.removed_at is null and (c.uid is null or t.uid = c.uid) offset 0)
    );
end $$;
CREATE FUNCTION public.check_failing_endpoints(p_batch integer, p_report_seconds double precision) RETURNS TABLE(consumer text, reason text)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.claim_order(p_from timestamp with time zone, p_before timestamp with time zone, p_turn integer, p_count integer) RETURNS TABLE(step integer, due_from timestamp with time zone, due_before timestamp with time zone, skip integer, take integer)
    LANGUAGE sql STABLE
    AS $$
    select * from (values
        (1, p_from, p_before, 0, (p_turn + p_count) / 10),
        (2, '-infinity', coalesce(p_from, 'infinity'), 0, p_count),
        (3, p_before, 'infinity', 0, p_count),
        (4, p_from, p_before, (p_turn + p_count) / 10, p_count)
    ) r (step, due_from, due_before, skip, take)
    where r.step = 2 or p_from is not null
$$;
CREATE FUNCTION public.claimable_at(e public.endpoints, s public.endpoint_state, p_due timestamp with time zone, p_breaker boolean) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select case
        when e.removed_at is not null or e.transport = 'pull' or p_due is null or p_due >= parked_at() then null
        when closed_by(e, s, p_breaker, now()) is null then p_due
        when p_due <= now() and closed_by(e, s, p_breaker, now()) is distinct from s.found_closed_reason then p_due
        when e.status <> 'active' then null
        when p_breaker and s.breaker = 'half_open' then
            greatest(p_due, least(opens_at(e, s, true), greatest(s.held_until, now() + interval '0.3 seconds')))
        else greatest(p_due, opens_at(e, s, p_breaker))
    end
$$;
CREATE FUNCTION public.claimed_before(p_first timestamp with time zone, p_last timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select least(p_last, greatest(p_first, now() - interval '10 seconds') - interval '1 second')
$$;
CREATE FUNCTION public.claimed_second(p_before bigint, p_now timestamp with time zone) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    select greatest(p_before, extract(epoch from p_now)::bigint)
$$;
CREATE FUNCTION public.closed_by(e public.endpoints, s public.endpoint_state, p_breaker boolean, p_now timestamp with time zone) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select case
        when e.status <> 'active' then 'paused'
        when s.held_until > p_now then coalesce(s.held_reason, 'retry_after')
        when p_breaker and s.breaker = 'open' and s.cooldown_until > p_now then 'breaker'
        when p_breaker and s.breaker = 'half_open' and s.probe_until > p_now then 'breaker'
        when available_tokens(e, s, p_now) + 1e-9 < 1 then 'rate_limit'
    end
$$;
CREATE FUNCTION public.closes_unrouted(p_tenant text, p_fanout integer) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select p_fanout is null or exists (select from tenants t where t.id = p_tenant and t.unrouted = 'close')
$$;
CREATE FUNCTION public.closing_outcome(p_expected integer, p_acked integer, p_discarded integer, p_redriven boolean) RETURNS public.receipt_outcome
    LANGUAGE sql IMMUTABLE
    AS $$
    select case when p_acked + p_discarded < greatest(p_expected, 1) then null
                when p_discarded > 0 then 'closed_incomplete'
                when p_redriven then 'delivered_after_redrive'
                else 'delivered'::receipt_outcome end
$$;
CREATE FUNCTION public.credentials_in_force() RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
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
CREATE FUNCTION public.days_ahead(p_parent text) RETURNS bigint
    LANGUAGE sql STABLE
    SET "TimeZone" TO 'UTC'
    AS $$
    select min(d.ahead) - 1
    from generate_series(0, 400) as d (ahead)
    where not exists (
        select from partitions_of(p_parent) p
        where not p.is_default and coalesce(p.from_at <= now()::date + d.ahead, true)
          and coalesce(p.below_at > now()::date + d.ahead, true))
$$;
CREATE FUNCTION public.delete_events(p_receipts uuid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.delete_tenant_rows(p_tenant text, p_tables regclass[], p_batch integer) RETURNS boolean
    LANGUAGE plpgsql
    AS $_$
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
end $_$;
CREATE FUNCTION public.deliveries_of(p_receipts uuid[]) RETURNS uuid[]
    LANGUAGE sql STABLE
    AS $$
    select array(
        select d.id from unnest(p_receipts) as v (id)
        cross join lateral (
            select d0.id from deliveries d0
            where d0.id between overlay(v.id::text placing '00000000' from 29)::uuid
                            and overlay(v.id::text placing 'ffffffff' from 29)::uuid
              and d0.receipt_id = v.id
            offset 0
        ) d
    )
$$;
CREATE FUNCTION public.deliveries_to(p_endpoint uuid, p_status public.delivery_status) RETURNS TABLE(id uuid, receipt_id uuid, endpoint_id uuid, tenant text, journal_day date, due_at timestamp with time zone, attempts integer, generation_started_at timestamp with time zone, received_at timestamp with time zone, last_error text, owed_by xid8, is_replayed boolean)
    LANGUAGE sql STABLE
    AS $$
    select d.id, d.receipt_id, d.endpoint_id, d.tenant, d.journal_day, d.due_at, d.attempts, d.generation_started_at,
           d.received_at, d.last_error, d.owed_by, d.is_replayed
    from (select *, 'pending'::delivery_status as scanned from deliveries
          union all select *, 'in_flight'::delivery_status from deliveries
          union all select *, 'delivered'::delivery_status from deliveries
          union all select *, 'dead'::delivery_status from deliveries) d
    where d.scanned = p_status and d.status = any (array[d.scanned]) and d.endpoint_id = any (array[p_endpoint])
$$;
CREATE FUNCTION public.describe_delivery(p_delivery uuid) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $$ begin
    return coalesce((
        select jsonb_build_object(
            'receipt_id', 'rcp_' || replace(r.id::text, '-', ''), 'event_id', event_id_of(r.id, r.event_id),
            'event_type', r.type,
            'last_attempt', (
                select jsonb_build_object('attempt', a.attempt, 'at', api_timestamp(a.at),
                                          'status_code', a.status_code, 'error_class', a.error_class)
                from all_attempts a where a.delivery_id = d.id and a.outcome_class <> 'deferred'
                order by a.at desc limit 1))
        from deliveries d join receipts r on r.id = d.receipt_id where d.id = p_delivery
    ), '{}');
end $$;
CREATE FUNCTION public.disable_endpoints(p_endpoints uuid[], p_reasons text[], p_cause text) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.drop_oldest_day(p_parent text, p_days double precision) RETURNS date
    LANGUAGE plpgsql
    AS $$
declare
    oldest record;
begin
    if not pg_try_advisory_xact_lock(hashtext('drop_oldest_day'), hashtext(p_parent)) then
        return null;
    end if;
    select p.child, p.from_at into oldest from partitions_of(p_parent) p
    where not p.is_default and p.below_at <= now() - greatest(p_days, 1) * interval '1 day'
    order by p.below_at limit 1;
    if oldest is null then
        return null;
    end if;
    perform refuse_if_held(array[p_parent::regclass, oldest.child]);
    perform lock_alone(array[p_parent::regclass, oldest.child]);
    execute format('drop table %s', oldest.child);
    return (oldest.from_at at time zone 'UTC')::date;
end $$;
CREATE FUNCTION public.duplicate_events(p_events public.new_event[]) RETURNS SETOF integer
    LANGUAGE plpgsql
    AS $$
begin
    perform pg_advisory_xact_lock(hashtext('unique_event_ids'), p.partition)
    from (select distinct e.partition from unnest(p_events) e order by e.partition) p;

    return query
        select e.ordinal
        from (select x.*, row_number() over (partition by x.tenant, x.event_id order by x.ordinal) as place
              from unnest(p_events) x where x.event_id is not null) e
        where e.place > 1 or receipt_of_event(e.tenant, e.event_id) is not null;
end $$;
CREATE FUNCTION public.encode_svix_id(p_prefix text, p_hex text) RETURNS text
    LANGUAGE plpgsql IMMUTABLE STRICT
    AS $$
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
CREATE FUNCTION public.ensure_day_partitions(parent text, days_ahead integer) RETURNS integer
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    AS $_$
declare
    day date;
    child text;
    made integer := 0;
    today date := now()::date;
    key_column text := case parent when 'journal' then 'day' else 'at' end;
    fallen date[];
    missing date[];
    late boolean;
begin
    perform pg_advisory_xact_lock(hashtext('ensure_day_partitions'), hashtext(parent));
    execute format('select array(select distinct %I::date as day from %I order by day limit 100)',
                   key_column, parent || '_default') into fallen;
    missing := array(
        select distinct d.day from unnest(fallen || array(
            select n::date from generate_series(today - 1, today + days_ahead, interval '1 day') n)) as d (day)
        where isfinite(d.day) and not exists (
            select from partitions_of(parent) p
            where not p.is_default and coalesce(p.from_at < d.day + 1, true) and coalesce(p.below_at > d.day, true))
        order by d.day);
    if missing && fallen then
        perform refuse_if_held(array[parent::regclass, (parent || '_default')::regclass]);
        perform lock_alone(array[parent::regclass, (parent || '_default')::regclass]);
    elsif missing <> '{}' then
        perform refuse_if_held(array[(parent || '_default')::regclass]);
    end if;
    foreach day in array missing loop
        child := parent || '_' || to_char(day, 'YYYYMMDD');
        while to_regclass(child) is not null loop
            child := child || '_again';  -- somebody keeps a table of that name
        end loop;
        execute format('create table %I (like %I including all)', child, parent);
        perform lock_alone(array[(parent || '_default')::regclass]);
        execute format('select exists (select from %1$I where %2$I >= %3$L and %2$I < %4$L)',
                       parent || '_default', key_column, day, day + 1) into late;
        if late and day <> all (fallen) then
            raise exception using errcode = 'lock_not_available', message = format('rows of %s have just come', day);
        end if;
        execute format(
            'with fallen as (delete from %1$I where %2$I >= %3$L and %2$I < %4$L returning *)'
            ' insert into %5$I select * from fallen',
            parent || '_default', key_column, day, day + 1, child);
        execute format('alter table %I attach partition %I for values from (%L) to (%L)', parent, child, day, day + 1);
        made := made + 1;
    end loop;
    return made;
end $_$;
CREATE FUNCTION public.erase_events(p_receipts uuid[]) RETURNS TABLE(erased bigint, closed bigint)
    LANGUAGE plpgsql
    AS $$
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
    update deliveries d
    set last_error = null, order_key = null, order_no = null, success_snippet = null, success_headers = null
    where d.id = any (parts) and num_nonnulls(d.last_error, d.order_key, d.success_snippet, d.success_headers) > 0;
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
CREATE FUNCTION public.erase_late_attempts(p_deliveries uuid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.event_id_of(p_receipt uuid, p_stored text) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    select coalesce(p_stored, 'evt_' || encode(uuid_send(p_receipt), 'hex'))
$$;
CREATE FUNCTION public.event_to_send(p_day date, p_receipt uuid) RETURNS TABLE(event_id text, type text, received_at timestamp with time zone, partition smallint, number bigint, content_type text, payload bytea, payload_sha256 bytea, forwarded jsonb, hops smallint, event_age double precision, written_by xid)
    LANGUAGE sql STABLE
    AS $$
    select j.event_id, j.type, j.received_at, j.partition, j.number, j.content_type, j.payload, j.payload_sha256,
           j.forwarded, j.hops, date_part('epoch', now() - j.committed_at), j.xmin
    from journal j where j.day = p_day and j.receipt_id = p_receipt and j.erased_at is null
    offset 0
$$;
CREATE FUNCTION public.events_to_keep(p_day date, p_first uuid, p_last uuid, p_delivered double precision, p_most integer) RETURNS uuid[]
    LANGUAGE sql STABLE
    AS $$
    select array(
        select k.id from (
            (select j.receipt_id as id from journal j
             left join receipts r on r.id = j.receipt_id
             where j.day = p_day
               and (r.id is null or j.partition not between 0 and 15 or j.number < 1
                    or (r.outcome is null and r.void_at is null)
                    or r.void_at > now() - p_delivered * interval '1 day'
                    or (r.outcome <> 'expired' and r.closed_at > now() - p_delivered * interval '1 day')
                    or (r.outcome = 'expired' and r.acked > 0 and exists (
                        select from deliveries d
                        where d.id between overlay(r.id::text placing '00000000' from 29)::uuid
                                       and overlay(r.id::text placing 'ffffffff' from 29)::uuid
                          and d.acked_at > now() - p_delivered * interval '1 day')))
             limit p_most)
            union
            select o.id from owed_between(p_first, p_last, p_most) o
        ) k limit p_most)
$$;
CREATE FUNCTION public.exhausted_event(p_endpoint uuid, p_delivery uuid, p_reason text) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
    select jsonb_build_object('type', 'relay.delivery.exhausted', 'endpoint_id', p_endpoint, 'delivery_id', p_delivery,
                              'reason', p_reason)
$$;
CREATE FUNCTION public.expire_dead_letters(p_days double precision, p_batch integer) RETURNS TABLE(deliveries bigint, events bigint, closed bigint)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.expire_deliveries(p_batch integer) RETURNS TABLE(consumer text, is_customer boolean, reason text, deliveries integer)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.expire_successes(p_days double precision, p_batch integer) RETURNS integer
    LANGUAGE plpgsql
    AS $$
declare
    cutoff timestamptz := now() - (p_days + 1) * interval '1 day';
    before uuid := rpad(lpad(to_hex((extract(epoch from cutoff) * 1000)::bigint), 12, '0'), 32, '0');
    previous uuid;
    batch uuid[];
begin
    select e.reached into previous from success_expiry e for update skip locked;
    batch := array(select d.id from deliveries d where d.id > previous and d.id < before order by d.id limit p_batch);
    if batch = '{}' then
        return 0;
    end if;
    update deliveries d
    set success_at = null, success_wait_ms = null, success_connect_ms = null, success_send_ms = null,
        success_first_byte_ms = null, success_total_ms = null, success_status_code = null, success_snippet = null,
        success_url = null, success_headers = null
    where d.id = any (array(
        select d.id from deliveries d where d.id = any (batch) and d.success_at is not null
        order by d.id for no key update));
    update success_expiry set reached = batch[cardinality(batch)];
    return cardinality(batch);
end $$;
CREATE FUNCTION public.failing_event(s public.endpoint_state) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
    select jsonb_build_object('type', 'relay.endpoint.failing', 'endpoint_id', s.endpoint_id,
                              'delivery_id', s.failed_delivery, 'failing_since', api_timestamp(s.failing_since))
$$;
CREATE FUNCTION public.first_due(p_endpoint uuid, p_from timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select d.due_at from deliveries d
    where d.status = 'pending' and d.endpoint_id = p_endpoint and d.due_at >= coalesce(p_from, '-infinity')
    order by d.due_at limit 1
$$;
CREATE FUNCTION public.first_events(p_receipts uuid[], p_deliveries integer) RETURNS uuid[]
    LANGUAGE sql STABLE
    AS $$
    select array(
        select c.id
        from (select w.id, sum(r.expected) over (order by w.place) - r.expected as before
              from unnest(p_receipts) with ordinality as w (id, place)
              left join lateral (select r0.expected from receipts r0 where r0.id = w.id offset 0) r on true) c
        where coalesce(c.before, 0) < p_deliveries
    )
$$;
CREATE FUNCTION public.group_dead_letters(p_tenant text, p_endpoint uuid, p_reason public.dead_reason, p_groups integer, p_in_all integer, p_of_each integer) RETURNS TABLE(endpoint_id uuid, consumer text, is_removed boolean, reason text, count bigint, more boolean, oldest_at timestamp with time zone, newest_at timestamp with time zone)
    LANGUAGE plpgsql STABLE
    SET enable_sort TO 'off'
    SET enable_incremental_sort TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
#variable_conflict use_column
begin
    return query
    with recursive groups (endpoint_id, dead_reason, place) as (
        (select d.endpoint_id, d.dead_reason, 1 from deliveries d
         where (d.tenant, d.endpoint_id, d.dead_reason) > (p_tenant, p_endpoint, p_reason) and d.tenant <= p_tenant
           and d.status = 'dead' and d.discarded_at is null
         order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit 1)
        union all
        select n.endpoint_id, n.dead_reason, g.place + 1
        from groups g
        cross join lateral (
            select d.endpoint_id, d.dead_reason from deliveries d
            where (d.tenant, d.endpoint_id, d.dead_reason) > (p_tenant, g.endpoint_id, g.dead_reason) and d.tenant <= p_tenant
              and d.status = 'dead' and d.discarded_at is null
            order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit 1
        ) n
        where g.place < p_groups
    ), share as materialized (
        select least(p_of_each::bigint, p_in_all::bigint / greatest(count(*), 1)) as most from groups
    )
    select g.endpoint_id, e.name as consumer, e.removed_at is not null as is_removed, g.dead_reason::text as reason,
           least(c.count, s.most) as count, c.count > s.most as more, o.dead_at as oldest_at, n.dead_at as newest_at
    from groups g
    cross join share s
    cross join lateral (select e0.name, e0.removed_at from endpoints e0 where e0.id = g.endpoint_id offset 0) e
    cross join lateral (
        select count(*) from (
            select from deliveries d
            where (d.tenant, d.endpoint_id, d.dead_reason) >= (p_tenant, g.endpoint_id, g.dead_reason)
              and (d.tenant, d.endpoint_id, d.dead_reason) <= (p_tenant, g.endpoint_id, g.dead_reason)
              and d.status = 'dead' and d.discarded_at is null
            order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit s.most + 1
        ) counted
    ) c
    cross join lateral (
        select d.dead_at from deliveries d
        where (d.tenant, d.endpoint_id, d.dead_reason) >= (p_tenant, g.endpoint_id, g.dead_reason)
          and (d.tenant, d.endpoint_id, d.dead_reason) <= (p_tenant, g.endpoint_id, g.dead_reason)
          and d.status = 'dead' and d.discarded_at is null
        order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit 1
    ) o
    cross join lateral (
        select d.dead_at from deliveries d
        where (d.tenant, d.endpoint_id, d.dead_reason) >= (p_tenant, g.endpoint_id, g.dead_reason)
          and (d.tenant, d.endpoint_id, d.dead_reason) <= (p_tenant, g.endpoint_id, g.dead_reason)
          and d.status = 'dead' and d.discarded_at is null
        order by d.tenant desc, d.endpoint_id desc, d.dead_reason desc, d.dead_at desc limit 1
    ) n
    order by g.place;
end $$;
CREATE FUNCTION public.group_unrouted(p_tenant text, p_most integer) RETURNS TABLE(endpoint_id uuid, consumer text, is_removed boolean, reason text, count bigint, more boolean, oldest_at timestamp with time zone, newest_at timestamp with time zone, as_of timestamp with time zone)
    LANGUAGE plpgsql STABLE
    SET enable_sort TO 'off'
    SET enable_incremental_sort TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
#variable_conflict use_column
begin
    return query
    with counted as materialized (
        select r.unrouted_at as at from receipts r
        where (r.tenant, r.unrouted_at) >= (p_tenant, '-infinity'::timestamptz) and r.tenant <= p_tenant and r.unrouted_at is not null
        order by r.tenant, r.unrouted_at, r.id limit p_most::bigint + 1
    )
    select null::uuid as endpoint_id, null::text as consumer, false as is_removed, 'no_route' as reason,
           least(count(*), p_most) as count, count(*) > p_most as more, min(c.at) as oldest_at,
           (select r.unrouted_at from receipts r where r.tenant = p_tenant and r.unrouted_at is not null
            order by r.tenant desc, r.unrouted_at desc, r.id desc limit 1) as newest_at,
           now() as as_of
    from counted c;
end $$;
CREATE FUNCTION public.insert_ordered_deliveries(p_events public.new_event[], p_deliveries public.new_delivery[], p_numbers bigint[], p_endpoints uuid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.insert_unrouted_receipts(p_events public.new_event[], p_rules bigint) RETURNS uuid[]
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.is_customer(p_tenant text) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$ begin
    return exists (select from tenants t where t.id = p_tenant and t.kind = 'customer');
end $$;
CREATE FUNCTION public.is_doubtful(s public.endpoint_state, p_breaker boolean, p_now timestamp with time zone) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select s.answered_at is null or s.answered_at < p_now - interval '10 minutes'
        or (p_breaker and s.breaker <> 'closed')
$$;
CREATE FUNCTION public.is_full(s public.endpoint_state) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select s.full_at is not null and coalesce((
        select true from deliveries d
        where d.endpoint_id between s.endpoint_id and s.endpoint_id and d.status = 'in_flight'
          and d.lease_until is not null
        order by d.endpoint_id desc, d.id desc limit 1), false)
$$;
CREATE FUNCTION public.is_healthy(s public.endpoint_state) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    select s.breaker = 'closed' and s.failures = 0 and s.failing_since is null and s.failing_reported_at is null
$$;
CREATE FUNCTION public.is_operational(p_type text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    select p_type like 'relay.endpoint.%' or p_type like 'relay.delivery.%' or p_type like 'relay.svix.%'
$$;
CREATE FUNCTION public.is_redriving(p_endpoint uuid, p_from timestamp with time zone, p_before timestamp with time zone) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
    return p_before is distinct from (select s.redrive_before from state_of(p_endpoint) s)
        or coalesce((select true from deliveries d
                     where d.status = 'pending' and d.endpoint_id = p_endpoint
                       and d.due_at >= p_from and d.due_at < p_before
                     order by d.due_at desc limit 1), false);
end $$;
CREATE FUNCTION public.keep_order() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    if new.status = 'pending' then
        if new.order_key is not null
           or exists (select from endpoints e where e.id = new.endpoint_id and e.ordering <> 'none') then
            perform order_deliveries(array[new.id]);
        end if;
        return null;
    end if;
    if new.status = 'dead' then
        update deliveries d set order_key = null, order_no = null
        where d.id = new.id
          and not (select blocks_key(e.on_dead_letter, new.dead_reason, new.discarded_at)
                   from endpoints e where e.id = new.endpoint_id);
    end if;
    insert into order_marks (endpoint_id, order_key) values (new.endpoint_id, new.order_key);
    return null;
end $$;
CREATE FUNCTION public.lane_closed_by(e public.endpoints) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select coalesce(closed_by(e, s, true, now()), case when is_full(s) then 'endpoint_concurrency' end)
    from endpoint_state s where s.endpoint_id = e.id
$$;
CREATE FUNCTION public.lane_opens_at(e public.endpoints) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select opens_at(e, s, true) from endpoint_state s
    where s.endpoint_id = e.id and opens_at(e, s, true) > now() and e.status = 'active'
$$;
CREATE FUNCTION public.leased_between(p_first uuid, p_last uuid) RETURNS TABLE(id uuid, receipt_id uuid, tenant text)
    LANGUAGE sql STABLE
    AS $$
    select d.id, d.receipt_id, d.tenant from deliveries d
    where d.status = 'in_flight' and d.lease_until is not null and d.id between p_first and p_last
    order by d.endpoint_id, d.id offset 0
$$;
CREATE FUNCTION public.lock_alone(p_tables regclass[]) RETURNS void
    LANGUAGE plpgsql
    SET lock_timeout TO '50ms'
    AS $$
declare
    wanted regclass;
begin
    for try in 1 .. 40 loop
        begin
            foreach wanted in array p_tables loop
                execute format('lock table only %s in access exclusive mode', wanted);
            end loop;
            return;
        exception when lock_not_available then
            if try = 40 then
                raise;
            end if;
        end;
        perform pg_sleep(0.05 + 0.1 * random());
    end loop;
end $$;
CREATE FUNCTION public.lock_events(p_receipts uuid[]) RETURNS uuid[]
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.looked_at(p_before timestamp with time zone, p_now timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select case when p_before > p_now + interval '1 minute' then p_now else greatest(p_before, p_now) end
$$;
CREATE FUNCTION public.merged_before(p_endpoint uuid) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select s.merged_before from attempt_shards s where s.shard = get_byte(uuid_send(p_endpoint), 15)
$$;
CREATE FUNCTION public.note_dead_letter() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    if new.dead_reason = 'erased' then
        return null;
    end if;
    insert into dead_letters_noted (tenant, endpoint_id, reason) values (new.tenant, new.endpoint_id, new.dead_reason);
    return null;
end $$;
CREATE FUNCTION public.note_responses(p_endpoints uuid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$ begin
    update endpoint_state s set answered_at = now()
    where s.ctid = any (array(
        select q.ctid from endpoint_state q
        where q.endpoint_id = any (p_endpoints) and q.failing_since is null for no key update skip locked));
end $$;
CREATE FUNCTION public.note_unrouted_anew() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    if old.void_at is null and new.void_at is not null and old.unrouted_at is not null then
        insert into dead_letters_noted (at, tenant, reason, letters) values (old.unrouted_at, old.tenant, 'no_route', -1);
    elsif old.void_at is not null and new.void_at is null and new.unrouted_at is not null then
        insert into dead_letters_noted (tenant, reason) values (new.tenant, 'no_route');
    end if;
    return null;
end $$;
CREATE FUNCTION public.opens_at(e public.endpoints, s public.endpoint_state, p_breaker boolean) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select greatest(
        s.held_until,
        case when p_breaker then s.cooldown_until end,
        case when p_breaker and s.breaker = 'half_open' then s.probe_until end,
        case when s.tokens + 1e-9 < 1
             then s.tokens_at + least((1 - s.tokens) / e.rate_per_second, 1e9) * interval '1 second' end
    )
$$;
CREATE FUNCTION public.order_deliveries(p_deliveries uuid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.order_key_for(p_ordering text, p_forwarded jsonb) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    select case p_ordering when 'endpoint' then 0 when 'key' then hashtextextended(ordering_key_of(p_forwarded), 0) end
$$;
CREATE FUNCTION public.ordering_key_of(p_forwarded jsonb) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $_$
    select jsonb_path_query_first(p_forwarded, 'strict $[*] ? (@[0] == "relay-ordering-key")[1]') #>> '{}'
$_$;
CREATE FUNCTION public.owed_between(p_first uuid, p_last uuid, p_most integer) RETURNS TABLE(id uuid)
    LANGUAGE sql STABLE
    AS $$
    with recursive owing (id) as (
        select ''::text
        union all
        select (select d0.tenant from deliveries d0
                where d0.tenant > t.id and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null
                  and d0.lease_token is null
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
          and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null and d0.lease_token is null
        limit p_most
    ) d
    union
    select d.receipt_id from leased_between(p_first, p_last) d
    union
    select u.id from unrouted t
    cross join lateral (
        select r0.id from receipts r0
        where r0.tenant = t.id and r0.id between p_first and p_last and r0.unrouted_at is not null
        limit p_most
    ) u
$$;
CREATE FUNCTION public.parked_at() RETURNS timestamp with time zone
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$
    select '9000-01-01 00:00:00+00'::timestamptz
$$;
CREATE FUNCTION public.partitions_of(p_parent text) RETURNS TABLE(child regclass, from_at timestamp with time zone, below_at timestamp with time zone, is_default boolean)
    LANGUAGE sql STABLE
    SET "TimeZone" TO 'UTC'
    AS $$
    select c.oid::regclass, substring(b.bounds from 'FROM \(''([^'']+)''\)')::timestamptz,
           substring(b.bounds from 'TO \(''([^'']+)''\)')::timestamptz, b.bounds = 'DEFAULT'
    from pg_inherits i
    join pg_class c on c.oid = i.inhrelid
    cross join lateral (select pg_get_expr(c.relpartbound, c.oid) as bounds) b
    where i.inhparent = to_regclass(p_parent)
$$;
CREATE FUNCTION public.prune_journal_day(p_day date, p_first uuid, p_last uuid, p_delivered double precision) RETURNS TABLE(result text, gone bigint, kept bigint)
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    AS $$
#variable_conflict use_column
declare
    most constant integer := 50000;
    most_bytes constant bigint := 64 * 1024 * 1024;
    few_bytes constant bigint := 1024 * 1024;
    old regclass;
    staying uuid[];
    staying_bytes bigint;
    total bigint;
    partitions smallint[];
    firsts bigint[];
    lasts bigint[];
begin
    if not pg_try_advisory_xact_lock(hashtext('prune_journal_day'), p_day - date '2000-01-01') then
        return query select 'elsewhere', 0::bigint, 0::bigint;
        return;
    end if;
    select p.child into old from partitions_of('journal') p
    where p.from_at = p_day::timestamptz and p.below_at = (p_day + 1)::timestamptz;
    if old is null then
        return query select 'absent', 0::bigint, 0::bigint;
        return;
    end if;
    perform refuse_if_held(array[old]);
    execute format('lock table %s in share mode', old);

    select count(*) into total from journal j where j.day = p_day;
    if exists (select from idempotency_keys k
               where k.journal_day = p_day and k.expires_at > now() - interval '1 hour') then
        staying := null;
    else
        staying := events_to_keep(p_day, p_first, p_last, p_delivered, most + 1);
        select coalesce(sum(octet_length(j.payload)), 0) into staying_bytes
        from unnest(staying) as s (id) join journal j on j.day = p_day and j.receipt_id = s.id;
    end if;
    if staying is null or cardinality(staying) > most or cardinality(staying) >= total and total > 0
       or staying_bytes > most_bytes or cardinality(staying) > total / 2 and staying_bytes > few_bytes then
        insert into old_days as o (day, kept, look_again_at)
        values (p_day, total, now() + case when total > 10000 then interval '6 hours' else interval '0' end)
        on conflict (day) do update set kept = excluded.kept, look_again_at = excluded.look_again_at;
        return query select 'kept', 0::bigint, total;
        return;
    end if;

    with island as (
        select i.partition, int8range(min(i.number), max(i.number), '[]') as span
        from (select j.partition, j.number,
                     j.number - row_number() over (partition by j.partition order by j.number) as island
              from journal j where j.day = p_day and j.receipt_id <> all (staying)) i
        group by i.partition, i.island
    ), known as (
        select i.partition, i.span from island i
        union all
        select p.partition, int8range(p.first, p.last, '[]') from pruned_ranges p where p.day = p_day
    )
    select array_agg(r.partition), array_agg(lower(r.span)), array_agg(upper(r.span) - 1)
    into partitions, firsts, lasts
    from (select k.partition, unnest(range_agg(k.span)) as span from known k group by k.partition) r;
    delete from pruned_ranges p where p.day = p_day;
    insert into pruned_ranges (day, partition, first, last)
    select p_day, n.partition, n.first, n.last from unnest(partitions, firsts, lasts) as n (partition, first, last);
    insert into old_days as o (day, kept, look_again_at, pruned_at)
    values (p_day, cardinality(staying), now(), now())
    on conflict (day) do update
        set kept = excluded.kept, look_again_at = excluded.look_again_at, pruned_at = excluded.pruned_at,
            swept_at = null;

    if staying = '{}' then
        perform refuse_if_held(array['journal'::regclass, old]);
        perform lock_alone(array['journal'::regclass, old]);
    else
        create temporary table staying_events on commit drop as
            select j.* from unnest(staying) as s (id) join journal j on j.day = p_day and j.receipt_id = s.id;
        perform refuse_if_held(array[old]);
        perform lock_alone(array[old]);
    end if;
    if exists (select from owed_between(p_first, p_last, most + 1) o where o.id <> all (staying)) then
        raise exception using errcode = 'lock_not_available', message = format('something of %s is owed again', old);
    end if;
    if staying = '{}' then
        execute format('drop table %s', old);
    else
        execute format('truncate %s', old);
        execute format('insert into %s select * from staying_events', old);
        drop table staying_events;
    end if;
    return query select case when staying = '{}' then 'dropped' else 'thinned' end, total - cardinality(staying),
                        cardinality(staying)::bigint;
end $$;
CREATE FUNCTION public.purge_customer(p_tenant text, p_batch integer) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.receipt_of_event(p_tenant text, p_event_id text) RETURNS uuid
    LANGUAGE plpgsql STABLE
    AS $$
begin
    return (
        select r.id from receipts r
        where r.tenant = p_tenant and r.event_id >= p_event_id and r.event_id <= p_event_id
          and r.event_id <> 'evt_' || replace(r.id::text, '-', '') and r.void_at is null
        order by r.event_id desc, r.id desc limit 1
    );
end $$;
CREATE FUNCTION public.recent_attempts_of(p_endpoint uuid, p_since timestamp with time zone) RETURNS TABLE(at timestamp with time zone, bucket smallint, failed boolean, acked boolean, attempts integer)
    LANGUAGE sql STABLE
    AS $$
    select r.at, r.buckets[i], r.failed[i], r.acked[i], r.attempts[i]
    from recent_attempts r cross join unnest(array_positions(r.endpoints, p_endpoint)) as i
    where r.shard = get_byte(uuid_send(p_endpoint), 15) and r.at >= p_since and p_endpoint = any (r.endpoints)
    offset 0
$$;
CREATE FUNCTION public.record_deferrals(p_deliveries uuid[], p_blocks public.blocked_period[]) RETURNS integer
    LANGUAGE plpgsql
    AS $$
declare
    added integer;
begin
    insert into delivery_attempts
        (delivery_id, at, lease_token, attempt, generation, outcome_class, reason, deferred_for_ms)
    -- A row is dated when its limit last ended, but within the last day, because older partitions may have been dropped.
    select d.id, greatest(w.until, now() - interval '23 hours' + w.ordinal * interval '1 microsecond'),
           '00000000-0000-0000-0000-000000000000', d.attempts, d.generation, 'deferred', w.reason,
           least(extract(epoch from w.waited) * 1000, 2147483647)::integer
    from deliveries d
    cross join lateral (
        select b.reason, max(b.ordinal) as ordinal, max(b.until) as until,
               sum(b.until - greatest(b.since, d.due_at, d.claimed_at, d.redriven_at)) as waited
        from unnest(p_blocks) with ordinality as b (reason, since, until, ordinal)
        where b.until > greatest(d.due_at, d.claimed_at, d.redriven_at)
        group by b.reason
    ) w
    where d.id = any (p_deliveries) and w.waited >= interval '1 millisecond'
    on conflict do nothing;
    get diagnostics added = row_count;
    return added;
end $$;
CREATE FUNCTION public.record_outcomes(o_delivery uuid[], o_token uuid[], o_receipt uuid[], o_claimed_at timestamp with time zone[], o_attempt integer[], o_generation integer[], o_class text[], o_move text[], o_delay double precision[], o_dead_reason text[], o_reason text[], o_status_code smallint[], o_error_class text[], o_snippet text[], o_wait_ms real[], o_connect_ms real[], o_send_ms real[], o_first_byte_ms real[], o_total_ms real[], o_display_url text[], o_endpoint uuid[], o_answered boolean[], o_hold double precision[], o_hold_reason text[], p_threshold integer, p_cooldown double precision, p_max_cooldown double precision, o_headers text[] DEFAULT NULL::text[]) RETURNS TABLE(delivery_id uuid, lease_token uuid, moved boolean, outcome public.receipt_outcome, lane uuid, breaker public.breaker_status, trips integer)
    LANGUAGE plpgsql
    AS $$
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
    -- An earlier call of record_successes may have stored the attempt in its delivery.
    where h.id is not null or not exists (
        select from deliveries d
        where d.id = o.delivery and d.success_at = o.claimed_at + o.wait_ms * interval '1 millisecond' offset 0)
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
        select array_agg(o.delivery), array_agg(o.token), array_agg(o.delivery) filter (where o.move = 'ack')
        into moved_before, moved_before_tokens, acked_before
        from unnest(o_delivery, o_token, o_claimed_at, o_wait_ms, o_move)
            as o (delivery, token, claimed_at, wait_ms, move)
        where exists (
            select from all_attempts a
            where a.delivery_id = o.delivery and a.at = o.claimed_at + o.wait_ms * interval '1 millisecond'
              and coalesce(a.lease_token = o.token, true) and not a.late
            offset 0
        ) and not exists (
            select from unnest(held || settled, held_tokens || settled_tokens) as h (id, token)
            where h.id = o.delivery and h.token = o.token
        );
        select array_agg(r.id), array_agg(r.outcome) into receipts_before, closed_before
        from (select distinct d.receipt_id, d.xmin as written_by from deliveries d
              where d.id = any (acked_before) and d.status = 'delivered') b
        join receipts r on r.id = b.receipt_id and r.xmin = b.written_by and r.outcome is not null;
    end if;

    select array_agg(s.endpoint_id) filter (where not h.is_healthy),
           array_agg(s.endpoint_id) filter (where h.is_healthy and was_quiet(s, now()))
    into lanes, quiet
    from endpoint_state s
    cross join lateral (select is_healthy(s) and s.endpoint_id <> all (coalesce(troubled, '{}')) as is_healthy) h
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
    if quiet is not null then
        perform note_responses(quiet);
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
CREATE FUNCTION public.record_successes(o_delivery uuid[], o_token uuid[], o_status_code smallint[], o_snippet text[], o_display_url text[], o_headers text[], o_wait_ms real[], o_connect_ms real[], o_send_ms real[], o_first_byte_ms real[], o_total_ms real[], p_endpoints uuid[], OUT recorded integer[], OUT closed uuid[], OUT outcomes text[]) RETURNS record
    LANGUAGE plpgsql
    SET enable_bitmapscan TO 'off'
    AS $$
declare
    unhealthy uuid[];
    quiet uuid[];
    acked_receipts uuid[];
begin
    select coalesce(array_agg(s.endpoint_id) filter (where not is_healthy(s)), '{}'),
           array_agg(s.endpoint_id) filter (where is_healthy(s) and was_quiet(s, now()))
    into unhealthy, quiet
    from endpoint_state s where s.endpoint_id = any (p_endpoints);

    with delivered as (
        update deliveries d
        set status = 'delivered', acked_at = now(), lease_token = null, lease_until = null, received_at = null,
            dead_at = null, internal_failures = null, cut_short_tries = null, generation_started_at = null,
            (success_at, success_wait_ms, success_connect_ms, success_send_ms, success_first_byte_ms, success_total_ms,
             success_status_code, success_snippet, success_url, success_headers) = (
                select d.claimed_at + o_wait_ms[i] * interval '1 millisecond', o_wait_ms[i], o_connect_ms[i],
                       o_send_ms[i], o_first_byte_ms[i], o_total_ms[i], o_status_code[i], o_snippet[i],
                       o_display_url[i], o_headers[i]
                from (select width_bucket(d.id, o_delivery) as i offset 0) place)
        where d.id = any (o_delivery) and d.lease_token = o_token[width_bucket(d.id, o_delivery)]
          and d.endpoint_id <> all (unhealthy) and d.claimed_at < d.journal_day + 1
        returning d.receipt_id, width_bucket(d.id, o_delivery) as i
    )
    select array_agg(d.i), array_agg(d.receipt_id) into recorded, acked_receipts from delivered d;

    with progressed as (
        update receipts r
        set (acked, outcome, closed_at) = (
            select a.acked, closing_outcome(r.expected, a.acked, r.discarded, r.redriven),
                   -- Use the clock, so that this follows every ack, even one from a transaction that began later.
                   case when a.acked + r.discarded >= r.expected then clock_timestamp() end
            from (select r.acked + cardinality(array_positions(acked_receipts, r.id)) as acked offset 0) a)
        where r.id = any (acked_receipts)
        returning r.id, r.outcome
    )
    select array_agg(p.id), array_agg(p.outcome::text) into closed, outcomes from progressed p where p.outcome is not null;

    if quiet is not null then
        perform note_responses(quiet);
    end if;
end $$;
CREATE FUNCTION public.refuse_if_held(p_tables regclass[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    here oid := (select d.oid from pg_database d where d.datname = current_database());
    holders text[] := array(
        select l.virtualtransaction from pg_locks l
        where l.locktype = 'relation' and l.database = here and l.relation = any (p_tables::oid[])
          and l.pid is distinct from pg_backend_pid());
    held regclass;
begin
    if holders = '{}' then
        return;
    end if;
    perform pg_sleep(0.2);
    select l.relation::regclass into held from pg_locks l
    where l.locktype = 'relation' and l.database = here and l.relation = any (p_tables::oid[])
      and l.virtualtransaction = any (holders)
    limit 1;
    if held is not null then
        raise exception using errcode = 'lock_not_available', message = format('%s is in use for long', held);
    end if;
end $$;
CREATE FUNCTION public.refuse_rewriting() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    raise exception 'the audit is appended to, and never changed';
end
$$;
CREATE FUNCTION public.refuse_second_state() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    perform from endpoints e where e.id = new.endpoint_id for no key update;
    if exists (select from endpoint_state s where s.endpoint_id = new.endpoint_id) then
        raise exception using errcode = 'integrity_constraint_violation', constraint = tg_name, table = tg_table_name,
            message = format('endpoint %s has a state already', new.endpoint_id);
    end if;
    return new;
end $$;
CREATE FUNCTION public.release_ordered(p_batch integer, OUT marks integer, OUT released integer) RETURNS record
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.replay_keys(p_keys public.new_key[]) RETURNS TABLE(ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.revive_events(p_receipts uuid[]) RETURNS uuid[]
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.schema_owner(p_tenant text, p_type text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select case when t.parent is null or exists (select from schemas s where s.tenant = t.id and s.type = p_type)
                then t.id else t.parent end
    from tenants t where t.id = p_tenant
$$;
CREATE FUNCTION public.server_epoch() RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    select (extract(epoch from pg_postmaster_start_time()) * 1000000)::bigint
$$;
CREATE FUNCTION public.state_of(p_endpoint uuid) RETURNS SETOF public.endpoint_state
    LANGUAGE sql STABLE
    AS $$
    select s.* from endpoint_state s where s.endpoint_id = p_endpoint order by s.claimed_second desc limit 1
$$;
CREATE FUNCTION public.subject_hash(p_tenant text, p_digest bytea) RETURNS bytea
    LANGUAGE sql STABLE
    AS $$
    select sha256(k.key || p_digest || convert_to(p_tenant, 'UTF8')) from subject_key k
$$;
CREATE FUNCTION public.sum_histograms(p_histograms bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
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
CREATE FUNCTION public.svix_event_payload(p_type text, p_event jsonb) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $_$
declare
    name text := replace(p_type, 'relay.svix.', '');
    e endpoints;
    t tenants;
    d deliveries;
    a all_attempts;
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
    select a0.* into a from all_attempts a0 where a0.delivery_id = d.id and a0.outcome_class <> 'deferred'
    order by a0.at desc limit 1;
    if not found or name <> 'message.attempt.exhausted' and exists (
        select from all_attempts a0 where a0.delivery_id = d.id and a0.outcome_class = 'success' and a0.at < a.at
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
end $_$;
CREATE FUNCTION public.svix_event_type(p_event jsonb) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    select case
        when e.type like 'relay.svix.%' then e.type
        when e.type = 'relay.delivery.exhausted' then 'relay.svix.message.attempt.exhausted'
        when p_event ->> 'cause' = 'manual' then 'relay.svix.endpoint.updated'
        when e.type in ('relay.endpoint.created', 'relay.endpoint.updated', 'relay.endpoint.deleted',
                        'relay.endpoint.disabled') then replace(e.type, 'relay.', 'relay.svix.')
    end
    from (select p_event ->> 'type') as e (type)
$$;
CREATE FUNCTION public.sweep_pruned_day(p_day date, p_after uuid, p_last uuid, p_batch integer) RETURNS TABLE(reached uuid, receipts bigint, deliveries bigint)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.synchronous_epoch() RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    select case when current_setting('synchronous_standby_names') <> '' then server_epoch() end
$$;
CREATE FUNCTION public.take_event_tokens(p_events public.new_event[], p_keys public.new_key[]) RETURNS TABLE(ordinal integer, wait_ms bigint)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.teach_lanes(p_lanes uuid[], p_held uuid[], p_held_tokens uuid[], o_delivery uuid[], o_token uuid[], o_claimed_at timestamp with time zone[], o_endpoint uuid[], o_answered boolean[], o_hold double precision[], o_hold_reason text[], p_threshold integer, p_cooldown double precision, p_max_cooldown double precision) RETURNS TABLE(lane uuid, breaker public.breaker_status, trips integer)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.time_slot(p_id uuid) RETURNS bytea
    LANGUAGE sql IMMUTABLE
    AS $$
    select substr(uuid_send(p_id), 1, 5)
$$;
CREATE FUNCTION public.to_histogram(p_buckets smallint[], p_counts bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql IMMUTABLE
    AS $$
declare
    histogram bigint[] := array_fill(null::bigint, '{48}');
begin
    for i in 1 .. cardinality(p_buckets) loop
        histogram[p_buckets[i] + 1] := p_counts[i];
    end loop;
    return histogram;
end $$;
CREATE FUNCTION public.track_failures(p_endpoints uuid[], p_held uuid[], p_held_tokens uuid[], o_delivery uuid[], o_token uuid[], o_receipt uuid[], o_endpoint uuid[], o_class text[], o_error_class text[]) RETURNS jsonb
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.type_key(p_tenant text, p_type text) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    select hashtextextended(p_type, hashtext(p_tenant))
$$;
CREATE FUNCTION public.void_events(p_receipts uuid[], p_log_from pg_lsn, p_timeline bigint, p_standbys integer, p_names text[], p_promise text) RETURNS TABLE(receipt uuid, result text)
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION public.wait_for_appends() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    perform pg_advisory_xact_lock(hashtext('customer_appends'));
    return null;
end $$;
CREATE FUNCTION public.wal_position() RETURNS pg_lsn
    LANGUAGE plpgsql
    AS $$
begin
    return pg_current_wal_insert_lsn();
end $$;
CREATE FUNCTION public.wal_timeline() RETURNS bigint
    LANGUAGE plpgsql
    AS $$
begin
    return ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::bigint;
end $$;
CREATE FUNCTION public.was_quiet(s public.endpoint_state, p_now timestamp with time zone) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select s.answered_at is null or s.answered_at < p_now - interval '1 minute'
$$;
CREATE TABLE public.acks_counted (
    tenant text NOT NULL,
    at timestamp with time zone NOT NULL,
    acks bigint NOT NULL
)
WITH (fillfactor='50');
CREATE TABLE public.deliveries (
    id uuid NOT NULL,
    receipt_id uuid NOT NULL,
    endpoint_id uuid NOT NULL,
    tenant text NOT NULL,
    journal_day date NOT NULL,
    status public.delivery_status DEFAULT 'pending'::public.delivery_status NOT NULL,
    due_at timestamp with time zone NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    generation integer DEFAULT 0 NOT NULL,
    generation_attempts integer DEFAULT 0 NOT NULL,
    generation_started_at timestamp with time zone,
    lease_token uuid,
    lease_until timestamp with time zone,
    claimed_at timestamp with time zone,
    received_at timestamp with time zone,
    acked_at timestamp with time zone,
    dead_at timestamp with time zone,
    dead_reason public.dead_reason,
    last_error text,
    announced_at timestamp with time zone,
    redriven_at timestamp with time zone,
    discarded_at timestamp with time zone,
    owed_by xid8,
    acked_token uuid,
    internal_failures integer,
    cut_short_tries integer,
    is_replayed boolean,
    order_key bigint,
    order_no bigint,
    success_at timestamp with time zone,
    success_wait_ms real,
    success_connect_ms real,
    success_send_ms real,
    success_first_byte_ms real,
    success_total_ms real,
    success_status_code smallint,
    success_snippet text,
    success_url text,
    success_headers text,
    CONSTRAINT deliveries_check CHECK (((status <> 'in_flight'::public.delivery_status) OR (lease_token IS NOT NULL) OR (received_at IS NOT NULL))),
    CONSTRAINT deliveries_check1 CHECK (((status = 'in_flight'::public.delivery_status) OR (lease_token IS NULL))),
    CONSTRAINT deliveries_check2 CHECK (((status = 'delivered'::public.delivery_status) = (acked_at IS NOT NULL))),
    CONSTRAINT deliveries_check3 CHECK (((status = 'dead'::public.delivery_status) = (dead_reason IS NOT NULL))),
    CONSTRAINT deliveries_check4 CHECK (((discarded_at IS NULL) OR (status = 'dead'::public.delivery_status)))
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='20000', autovacuum_vacuum_insert_scale_factor='0.2', autovacuum_vacuum_cost_delay='0', autovacuum_analyze_scale_factor='0.1', autovacuum_analyze_threshold='5000', fillfactor='95');
CREATE TABLE public.delivery_attempts (
    delivery_id uuid NOT NULL,
    at timestamp with time zone NOT NULL,
    lease_token uuid NOT NULL,
    attempt integer NOT NULL,
    generation integer NOT NULL,
    outcome_class public.outcome_class NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false NOT NULL,
    response_headers text
)
PARTITION BY RANGE (at);
CREATE VIEW public.all_attempts AS
 SELECT delivery_id,
    at,
    lease_token,
    attempt,
    generation,
    outcome_class,
    reason,
    deferred_for_ms,
    status_code,
    error_class,
    snippet,
    wait_ms,
    connect_ms,
    send_ms,
    first_byte_ms,
    total_ms,
    display_url,
    late,
    response_headers
   FROM ( SELECT delivery_attempts.delivery_id,
            delivery_attempts.at,
            delivery_attempts.lease_token,
            delivery_attempts.attempt,
            delivery_attempts.generation,
            delivery_attempts.outcome_class,
            delivery_attempts.reason,
            delivery_attempts.deferred_for_ms,
            delivery_attempts.status_code,
            delivery_attempts.error_class,
            delivery_attempts.snippet,
            delivery_attempts.wait_ms,
            delivery_attempts.connect_ms,
            delivery_attempts.send_ms,
            delivery_attempts.first_byte_ms,
            delivery_attempts.total_ms,
            delivery_attempts.display_url,
            delivery_attempts.late,
            delivery_attempts.response_headers
           FROM public.delivery_attempts
        UNION ALL
         SELECT deliveries.id,
            deliveries.success_at,
            NULL::uuid AS uuid,
            1,
            0,
            'success'::public.outcome_class AS outcome_class,
            NULL::text AS text,
            NULL::integer AS int4,
            deliveries.success_status_code,
            NULL::text AS text,
            deliveries.success_snippet,
            deliveries.success_wait_ms,
            deliveries.success_connect_ms,
            deliveries.success_send_ms,
            deliveries.success_first_byte_ms,
            deliveries.success_total_ms,
            deliveries.success_url,
            false,
            deliveries.success_headers
           FROM public.deliveries) a
  WHERE (at IS NOT NULL);
CREATE TABLE public.attempt_shards (
    shard smallint NOT NULL,
    merged_before timestamp with time zone NOT NULL
);
CREATE TABLE public.attempt_stats (
    endpoint_id uuid NOT NULL,
    at timestamp with time zone NOT NULL,
    attempts bigint NOT NULL,
    failed bigint NOT NULL,
    seconds integer NOT NULL,
    tenant text NOT NULL,
    latencies bigint[] NOT NULL
);
CREATE TABLE public.audit (
    id uuid NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL,
    tenant text NOT NULL,
    actor text NOT NULL,
    actor_tenant text NOT NULL,
    action text NOT NULL,
    subject text,
    name text,
    changes jsonb DEFAULT '[]'::jsonb NOT NULL,
    details jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT audit_actor_check CHECK ((actor <> ''::text))
);
CREATE TABLE public.commit_days (
    day date NOT NULL,
    commits bigint NOT NULL,
    low double precision NOT NULL,
    high double precision NOT NULL
);
CREATE TABLE public.commit_minutes (
    minute timestamp with time zone NOT NULL,
    commits bigint NOT NULL,
    counts integer[] NOT NULL
)
WITH (fillfactor='50');
CREATE TABLE public.console_sessions (
    token_sha256 bytea NOT NULL,
    secret_sha256 bytea NOT NULL,
    tenant text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    CONSTRAINT console_sessions_secret_sha256_check CHECK ((octet_length(secret_sha256) = 32)),
    CONSTRAINT console_sessions_token_sha256_check CHECK ((octet_length(token_sha256) = 32))
);
CREATE TABLE public.customer_deletions (
    tenant text NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE public.dead_letter_days (
    tenant text NOT NULL,
    day date NOT NULL,
    consumer text NOT NULL,
    letters bigint NOT NULL,
    low bigint NOT NULL,
    high bigint NOT NULL
);
CREATE TABLE public.dead_letter_minutes (
    tenant text NOT NULL,
    minute timestamp with time zone NOT NULL,
    consumer text NOT NULL,
    reason public.dead_reason NOT NULL,
    letters bigint NOT NULL
);
CREATE TABLE public.dead_letters_noted (
    at timestamp with time zone DEFAULT now() NOT NULL,
    tenant text NOT NULL,
    endpoint_id uuid,
    reason public.dead_reason NOT NULL,
    letters smallint DEFAULT 1 NOT NULL
);
CREATE TABLE public.delivery_attempts_20261226 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20261227 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20261228 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20261229 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20261230 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20261231 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270101 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270102 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270103 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270104 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270105 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270106 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270107 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270108 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270109 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_20270110 (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.delivery_attempts_default (
    delivery_id uuid CONSTRAINT delivery_attempts_delivery_id_not_null NOT NULL,
    at timestamp with time zone CONSTRAINT delivery_attempts_at_not_null NOT NULL,
    lease_token uuid CONSTRAINT delivery_attempts_lease_token_not_null NOT NULL,
    attempt integer CONSTRAINT delivery_attempts_attempt_not_null NOT NULL,
    generation integer CONSTRAINT delivery_attempts_generation_not_null NOT NULL,
    outcome_class public.outcome_class CONSTRAINT delivery_attempts_outcome_class_not_null NOT NULL,
    reason text,
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL,
    response_headers text
);
CREATE TABLE public.erasures (
    id uuid NOT NULL,
    tenant text NOT NULL,
    subject_hash bytea,
    last_number bigint NOT NULL,
    total bigint NOT NULL,
    erased bigint DEFAULT 0 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    stepped_at timestamp with time zone DEFAULT now() NOT NULL,
    finished_at timestamp with time zone,
    CONSTRAINT erasures_check CHECK (((subject_hash IS NULL) = (finished_at IS NOT NULL)))
);
CREATE TABLE public.event_buckets (
    tenant text NOT NULL,
    tokens double precision NOT NULL,
    refilled_at timestamp with time zone NOT NULL
)
WITH (fillfactor='50');
CREATE TABLE public.event_subjects (
    receipt_id uuid NOT NULL,
    number bigint NOT NULL,
    tenant text NOT NULL,
    subject_hash bytea NOT NULL
);
ALTER TABLE public.event_subjects ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.event_subjects_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE public.event_types (
    tenant text NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    description text NOT NULL,
    example bytea,
    archived boolean NOT NULL,
    deprecated boolean DEFAULT false NOT NULL,
    schemas bytea,
    feature_flags text[] DEFAULT '{}'::text[] NOT NULL,
    group_name text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    updated_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT event_types_type_check CHECK ((type <> ''::text))
);
CREATE TABLE public.heartbeats (
    process uuid NOT NULL,
    kind text NOT NULL,
    reported_at timestamp with time zone NOT NULL
)
WITH (fillfactor='50');
CREATE TABLE public.idempotency_keys (
    tenant text NOT NULL,
    source text NOT NULL,
    key text NOT NULL,
    fingerprint bytea NOT NULL,
    receipt_id uuid NOT NULL,
    journal_day date NOT NULL,
    answer_head bytea NOT NULL,
    answer_tail bytea NOT NULL,
    expires_at timestamp with time zone NOT NULL
);
CREATE TABLE public.journal (
    day date NOT NULL,
    receipt_id uuid NOT NULL,
    partition smallint NOT NULL,
    number bigint NOT NULL,
    tenant text NOT NULL,
    source text NOT NULL,
    event_id text NOT NULL,
    type text NOT NULL,
    schema text,
    received_at timestamp with time zone NOT NULL,
    content_type text NOT NULL,
    payload bytea NOT NULL,
    payload_sha256 bytea NOT NULL,
    forwarded jsonb,
    hops smallint NOT NULL,
    checked_us integer NOT NULL,
    assigned_us integer NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
)
PARTITION BY RANGE (day);
CREATE TABLE public.journal_20261226 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20261227 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20261228 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20261229 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20261230 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20261231 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270101 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270102 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270103 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270104 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270105 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270106 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270107 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270108 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270109 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_20270110 (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_default (
    day date CONSTRAINT journal_day_not_null NOT NULL,
    receipt_id uuid CONSTRAINT journal_receipt_id_not_null NOT NULL,
    partition smallint CONSTRAINT journal_partition_not_null NOT NULL,
    number bigint CONSTRAINT journal_number_not_null NOT NULL,
    tenant text CONSTRAINT journal_tenant_not_null NOT NULL,
    source text CONSTRAINT journal_source_not_null NOT NULL,
    event_id text CONSTRAINT journal_event_id_not_null NOT NULL,
    type text CONSTRAINT journal_type_not_null NOT NULL,
    schema text,
    received_at timestamp with time zone CONSTRAINT journal_received_at_not_null NOT NULL,
    content_type text CONSTRAINT journal_content_type_not_null NOT NULL,
    payload bytea CONSTRAINT journal_payload_not_null NOT NULL,
    payload_sha256 bytea CONSTRAINT journal_payload_sha256_not_null NOT NULL,
    forwarded jsonb,
    hops smallint CONSTRAINT journal_hops_not_null NOT NULL,
    checked_us integer CONSTRAINT journal_checked_us_not_null NOT NULL,
    assigned_us integer CONSTRAINT journal_assigned_us_not_null NOT NULL,
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL,
    erased_at timestamp with time zone,
    channels text[]
);
CREATE TABLE public.journal_heads (
    partition smallint NOT NULL,
    next_number bigint DEFAULT 1 NOT NULL,
    CONSTRAINT journal_heads_partition_check CHECK (((partition >= 0) AND (partition <= 15)))
)
WITH (fillfactor='25');
CREATE TABLE public.key_marks (
    sealed bytea NOT NULL,
    made_at timestamp with time zone DEFAULT now() NOT NULL,
    key_id bytea,
    retired_at timestamp with time zone
);
CREATE TABLE public.keys (
    id uuid NOT NULL,
    tenant text NOT NULL,
    name text NOT NULL,
    scopes text[] NOT NULL,
    source_id uuid,
    secret_sha256 bytea NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    revoked_at timestamp with time zone,
    expires_at timestamp with time zone,
    endpoint_id uuid,
    CONSTRAINT keys_check CHECK (((source_id IS NULL) OR (NOT (scopes && ARRAY['admin'::text, 'operator'::text])))),
    CONSTRAINT keys_name_check CHECK ((name <> ''::text)),
    CONSTRAINT keys_scopes_check CHECK (
CASE
    WHEN (endpoint_id IS NULL) THEN ((scopes <> '{}'::text[]) AND (scopes <@ ARRAY['ingest'::text, 'read'::text, 'admin'::text, 'operator'::text]))
    ELSE ((scopes = ARRAY['consume'::text]) AND (source_id IS NULL))
END),
    CONSTRAINT keys_secret_sha256_check CHECK ((octet_length(secret_sha256) = 32))
);
CREATE TABLE public.last_verification (
    singleton boolean DEFAULT true NOT NULL,
    verified_at timestamp with time zone DEFAULT now() NOT NULL,
    ok boolean NOT NULL,
    events bigint NOT NULL,
    unaccounted bigint NOT NULL,
    faults bigint NOT NULL,
    CONSTRAINT last_verification_singleton_check CHECK (singleton)
);
CREATE VIEW public.listed_standbys AS
 SELECT lower(application_name) AS name,
    max(flush_lsn) AS flushed
   FROM pg_stat_replication s
  WHERE ((state = 'streaming'::text) AND (sync_priority > 0))
  GROUP BY (lower(application_name));
CREATE TABLE public.old_days (
    day date NOT NULL,
    kept bigint NOT NULL,
    look_again_at timestamp with time zone NOT NULL,
    pruned_at timestamp with time zone,
    swept_at timestamp with time zone
);
CREATE TABLE public.open_receipt_days (
    tenant text NOT NULL,
    day date NOT NULL,
    oldest real[] NOT NULL
)
WITH (fillfactor='50');
CREATE TABLE public.order_changes (
    id bigint NOT NULL,
    endpoint_id uuid NOT NULL,
    reached uuid DEFAULT '00000000-0000-0000-0000-000000000000'::uuid NOT NULL
);
ALTER TABLE public.order_changes ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.order_changes_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE public.order_marks (
    id bigint NOT NULL,
    endpoint_id uuid NOT NULL,
    order_key bigint NOT NULL,
    held_until timestamp with time zone,
    held_by uuid
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_cost_delay='0', vacuum_truncate='false');
ALTER TABLE public.order_marks ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.order_marks_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE public.past_generations (
    delivery_id uuid NOT NULL,
    generation integer NOT NULL,
    redriven_at timestamp with time zone DEFAULT now() NOT NULL,
    acked_at timestamp with time zone,
    dead_at timestamp with time zone,
    on_demand boolean DEFAULT false NOT NULL
);
CREATE TABLE public.portal_tokens (
    sha256 bytea NOT NULL,
    is_code boolean NOT NULL,
    session_id uuid NOT NULL,
    tenant text NOT NULL,
    read_only boolean NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    feature_flags text[] DEFAULT '{}'::text[] NOT NULL
);
CREATE TABLE public.portal_usage (
    tenant text NOT NULL,
    quota text NOT NULL,
    since timestamp with time zone NOT NULL,
    used integer NOT NULL
);
CREATE TABLE public.pruned_ranges (
    day date NOT NULL,
    partition smallint NOT NULL,
    first bigint NOT NULL,
    last bigint NOT NULL,
    pruned_at timestamp with time zone DEFAULT now() NOT NULL,
    by_retention boolean DEFAULT true NOT NULL,
    CONSTRAINT pruned_ranges_check CHECK ((last >= first)),
    CONSTRAINT pruned_ranges_first_check CHECK ((first >= 1)),
    CONSTRAINT pruned_ranges_partition_check CHECK (((partition >= 0) AND (partition <= 15)))
);
CREATE TABLE public.receipts (
    id uuid NOT NULL,
    tenant text NOT NULL,
    journal_day date NOT NULL,
    event_id text,
    type text NOT NULL,
    rules_version bigint NOT NULL,
    expected integer NOT NULL,
    acked integer DEFAULT 0 NOT NULL,
    discarded integer DEFAULT 0 NOT NULL,
    redriven boolean DEFAULT false NOT NULL,
    reason public.dead_reason,
    outcome public.receipt_outcome,
    closed_at timestamp with time zone,
    unrouted_at timestamp with time zone,
    routed_at timestamp with time zone,
    void_at timestamp with time zone,
    CONSTRAINT receipts_check CHECK (((acked + discarded) <= GREATEST(expected, 1))),
    CONSTRAINT receipts_check1 CHECK (((outcome IS NULL) = (closed_at IS NULL))),
    CONSTRAINT receipts_void_check CHECK (((void_at IS NULL) OR ((outcome IS NULL) AND (unrouted_at IS NULL))))
)
WITH (fillfactor='45', autovacuum_vacuum_scale_factor='0.05', autovacuum_vacuum_threshold='20000');
CREATE TABLE public.recent_attempts (
    at timestamp with time zone NOT NULL,
    shard smallint NOT NULL,
    endpoints uuid[] NOT NULL,
    buckets smallint[] NOT NULL,
    failed boolean[] NOT NULL,
    acked boolean[] NOT NULL,
    attempts integer[] NOT NULL
);
CREATE TABLE public.replays (
    id uuid NOT NULL,
    tenant text NOT NULL,
    endpoint_id uuid NOT NULL,
    mode text NOT NULL,
    types text[],
    since timestamp with time zone NOT NULL,
    until timestamp with time zone NOT NULL,
    dry_run boolean NOT NULL,
    status text DEFAULT 'running'::text NOT NULL,
    first_receipt uuid,
    last_receipt uuid,
    reached uuid,
    examined bigint DEFAULT 0 NOT NULL,
    count bigint DEFAULT 0 NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    finished_at timestamp with time zone,
    CONSTRAINT replays_check CHECK (((status = 'running'::text) = (finished_at IS NULL))),
    CONSTRAINT replays_mode_check CHECK ((mode = ANY (ARRAY['missing'::text, 'failed'::text, 'all'::text]))),
    CONSTRAINT replays_status_check CHECK ((status = ANY (ARRAY['running'::text, 'done'::text, 'canceled'::text])))
);
CREATE TABLE public.request_keys (
    tenant text NOT NULL,
    key text NOT NULL,
    fingerprint bytea NOT NULL,
    status smallint,
    answer bytea,
    expires_at timestamp with time zone NOT NULL
);
CREATE TABLE public.restores (
    resumed_at bigint NOT NULL,
    heads bigint[] NOT NULL,
    since timestamp with time zone NOT NULL,
    restored_at timestamp with time zone NOT NULL,
    CONSTRAINT restores_heads_check CHECK ((cardinality(heads) = 16))
);
CREATE TABLE public.rule_changes (
    version bigint NOT NULL,
    endpoint_id uuid NOT NULL,
    mark uuid DEFAULT gen_random_uuid() NOT NULL
);
CREATE TABLE public.schema_migrations (
    number integer NOT NULL,
    name text NOT NULL,
    sha256 bytea NOT NULL,
    applied_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE public.schemas (
    tenant text NOT NULL,
    type text NOT NULL COLLATE pg_catalog."C",
    version integer NOT NULL,
    schema bytea NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT schemas_type_check CHECK ((type <> ''::text)),
    CONSTRAINT schemas_version_check CHECK (((version >= 1) AND (version <= 999999999)))
);
CREATE TABLE public.secrets (
    id uuid NOT NULL,
    ciphertext bytea NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    key_id bytea
);
CREATE TABLE public.service_settings (
    kind text NOT NULL,
    settings jsonb NOT NULL
);
CREATE VIEW public.shown_deliveries AS
 SELECT d.id,
    d.receipt_id,
    d.endpoint_id,
    d.tenant,
    e.name AS consumer,
    (d.status)::text AS status,
    d.attempts,
    d.acked_at,
        CASE
            WHEN (d.due_at = public.parked_at()) THEN now()
            ELSE d.due_at
        END AS due_at,
    d.generation,
    (d.dead_reason)::text AS dead_reason,
    d.dead_at,
    d.last_error,
    d.received_at,
    d.redriven_at,
    d.discarded_at,
    (e.status)::text AS endpoint_status,
    (g.gate IS NOT NULL) AS lane_held,
    g.gate AS held_reason,
        CASE
            WHEN (g.gate <> 'endpoint_concurrency'::text) THEN public.opens_at(e.*, s.*, true)
            ELSE NULL::timestamp with time zone
        END AS held_until,
    (e.removed_at IS NOT NULL) AS endpoint_removed,
        CASE
            WHEN ((d.status = 'pending'::public.delivery_status) AND (d.due_at = public.parked_at())) THEN ( SELECT ARRAY[(f.id)::text, (f.receipt_id)::text, ( SELECT r.event_id
                       FROM public.receipts r
                      WHERE (r.id = f.receipt_id))] AS "array"
               FROM ( SELECT f0.id,
                        f0.receipt_id
                       FROM public.deliveries f0
                      WHERE ((f0.endpoint_id = d.endpoint_id) AND (f0.order_key = d.order_key) AND (f0.status = ANY (ARRAY['pending'::public.delivery_status, 'in_flight'::public.delivery_status, 'dead'::public.delivery_status])))
                      ORDER BY ((f0.status = 'dead'::public.delivery_status) OR (f0.due_at = public.parked_at())), f0.order_no
                     LIMIT 1) f
              WHERE (f.id <> d.id))
            ELSE NULL::text[]
        END AS awaited
   FROM (((public.deliveries d
     JOIN public.endpoints e ON ((e.id = d.endpoint_id)))
     JOIN public.endpoint_state s ON ((s.endpoint_id = d.endpoint_id)))
     CROSS JOIN LATERAL ( SELECT COALESCE(public.closed_by(e.*, s.*, true, now()),
                CASE
                    WHEN ((d.status = 'pending'::public.delivery_status) AND public.is_full(s.*)) THEN 'endpoint_concurrency'::text
                    ELSE NULL::text
                END) AS gate) g)
  WHERE (d.status <> 'void'::public.delivery_status);
CREATE TABLE public.signed_requests (
    tenant text NOT NULL,
    source text NOT NULL,
    digest bytea NOT NULL,
    fingerprint bytea NOT NULL,
    expires_at timestamp with time zone NOT NULL
);
CREATE TABLE public.sources (
    id uuid NOT NULL,
    name text NOT NULL,
    tenant text NOT NULL,
    auth text[] DEFAULT '{}'::text[] NOT NULL,
    certificate_subject text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    secret_sha256 bytea,
    secret_id uuid,
    previous_secret_sha256 bytea,
    previous_secret_id uuid,
    previous_secret_expires_at timestamp with time zone,
    removed_at timestamp with time zone,
    type_from text,
    CONSTRAINT sources_auth_check CHECK ((auth <@ ARRAY['bearer'::text, 'hmac'::text, 'mtls'::text])),
    CONSTRAINT sources_name_check CHECK ((name <> ''::text)),
    CONSTRAINT sources_previous_secret_sha256_check CHECK ((octet_length(previous_secret_sha256) = 32)),
    CONSTRAINT sources_secret_sha256_check CHECK ((octet_length(secret_sha256) = 32))
);
CREATE TABLE public.subject_key (
    singleton boolean DEFAULT true NOT NULL,
    key bytea NOT NULL,
    CONSTRAINT subject_key_singleton_check CHECK (singleton)
);
CREATE TABLE public.success_expiry (
    reached uuid NOT NULL
);
CREATE TABLE public.tenants (
    id text NOT NULL,
    name text NOT NULL,
    partition smallint NOT NULL,
    strict_schemas boolean DEFAULT false NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    removed_at timestamp with time zone,
    kind text DEFAULT 'standard'::text NOT NULL,
    parent text,
    uid text,
    metadata jsonb DEFAULT '{}'::jsonb NOT NULL,
    endpoint_defaults jsonb,
    unrouted text DEFAULT 'dead_letter'::text NOT NULL,
    events_per_second double precision,
    max_endpoints integer,
    operational_events boolean DEFAULT false NOT NULL,
    portal jsonb,
    svix_id text,
    throttle_rate integer,
    updated_at timestamp with time zone,
    CONSTRAINT tenants_events_per_second_check CHECK ((events_per_second > (0)::double precision)),
    CONSTRAINT tenants_id_check CHECK ((id ~ '^acct_[A-Za-z0-9_-]{1,64}$'::text)),
    CONSTRAINT tenants_kind_check CHECK ((kind = ANY (ARRAY['standard'::text, 'organization'::text, 'customer'::text]))),
    CONSTRAINT tenants_max_endpoints_check CHECK ((max_endpoints >= 0)),
    CONSTRAINT tenants_name_check CHECK ((name <> ''::text)),
    CONSTRAINT tenants_parent_check CHECK (((kind = 'customer'::text) = (parent IS NOT NULL))),
    CONSTRAINT tenants_partition_check CHECK (((partition >= 0) AND (partition <= 15))),
    CONSTRAINT tenants_unrouted_check CHECK ((unrouted = ANY (ARRAY['dead_letter'::text, 'close'::text])))
);
CREATE TABLE public.versions (
    singleton boolean DEFAULT true NOT NULL,
    rules bigint NOT NULL,
    credentials bigint NOT NULL,
    schemas bigint NOT NULL,
    CONSTRAINT versions_singleton_check CHECK (singleton)
);
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20261226 FOR VALUES FROM ('2026-12-26 00:00:00+00') TO ('2026-12-27 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20261227 FOR VALUES FROM ('2026-12-27 00:00:00+00') TO ('2026-12-28 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20261228 FOR VALUES FROM ('2026-12-28 00:00:00+00') TO ('2026-12-29 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20261229 FOR VALUES FROM ('2026-12-29 00:00:00+00') TO ('2026-12-30 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20261230 FOR VALUES FROM ('2026-12-30 00:00:00+00') TO ('2026-12-31 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20261231 FOR VALUES FROM ('2026-12-31 00:00:00+00') TO ('2027-01-01 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270101 FOR VALUES FROM ('2027-01-01 00:00:00+00') TO ('2027-01-02 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270102 FOR VALUES FROM ('2027-01-02 00:00:00+00') TO ('2027-01-03 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270103 FOR VALUES FROM ('2027-01-03 00:00:00+00') TO ('2027-01-04 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270104 FOR VALUES FROM ('2027-01-04 00:00:00+00') TO ('2027-01-05 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270105 FOR VALUES FROM ('2027-01-05 00:00:00+00') TO ('2027-01-06 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270106 FOR VALUES FROM ('2027-01-06 00:00:00+00') TO ('2027-01-07 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270107 FOR VALUES FROM ('2027-01-07 00:00:00+00') TO ('2027-01-08 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270108 FOR VALUES FROM ('2027-01-08 00:00:00+00') TO ('2027-01-09 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270109 FOR VALUES FROM ('2027-01-09 00:00:00+00') TO ('2027-01-10 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270110 FOR VALUES FROM ('2027-01-10 00:00:00+00') TO ('2027-01-11 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_default DEFAULT;
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20261226 FOR VALUES FROM ('2026-12-26') TO ('2026-12-27');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20261227 FOR VALUES FROM ('2026-12-27') TO ('2026-12-28');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20261228 FOR VALUES FROM ('2026-12-28') TO ('2026-12-29');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20261229 FOR VALUES FROM ('2026-12-29') TO ('2026-12-30');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20261230 FOR VALUES FROM ('2026-12-30') TO ('2026-12-31');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20261231 FOR VALUES FROM ('2026-12-31') TO ('2027-01-01');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270101 FOR VALUES FROM ('2027-01-01') TO ('2027-01-02');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270102 FOR VALUES FROM ('2027-01-02') TO ('2027-01-03');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270103 FOR VALUES FROM ('2027-01-03') TO ('2027-01-04');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270104 FOR VALUES FROM ('2027-01-04') TO ('2027-01-05');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270105 FOR VALUES FROM ('2027-01-05') TO ('2027-01-06');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270106 FOR VALUES FROM ('2027-01-06') TO ('2027-01-07');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270107 FOR VALUES FROM ('2027-01-07') TO ('2027-01-08');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270108 FOR VALUES FROM ('2027-01-08') TO ('2027-01-09');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270109 FOR VALUES FROM ('2027-01-09') TO ('2027-01-10');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270110 FOR VALUES FROM ('2027-01-10') TO ('2027-01-11');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_default DEFAULT;

INSERT INTO public.attempt_shards VALUES (0, '-infinity');
INSERT INTO public.attempt_shards VALUES (1, '-infinity');
INSERT INTO public.attempt_shards VALUES (2, '-infinity');
INSERT INTO public.attempt_shards VALUES (3, '-infinity');
INSERT INTO public.attempt_shards VALUES (4, '-infinity');
INSERT INTO public.attempt_shards VALUES (5, '-infinity');
INSERT INTO public.attempt_shards VALUES (6, '-infinity');
INSERT INTO public.attempt_shards VALUES (7, '-infinity');
INSERT INTO public.attempt_shards VALUES (8, '-infinity');
INSERT INTO public.attempt_shards VALUES (9, '-infinity');
INSERT INTO public.attempt_shards VALUES (10, '-infinity');
INSERT INTO public.attempt_shards VALUES (11, '-infinity');
INSERT INTO public.attempt_shards VALUES (12, '-infinity');
INSERT INTO public.attempt_shards VALUES (13, '-infinity');
INSERT INTO public.attempt_shards VALUES (14, '-infinity');
INSERT INTO public.attempt_shards VALUES (15, '-infinity');
INSERT INTO public.attempt_shards VALUES (16, '-infinity');
INSERT INTO public.attempt_shards VALUES (17, '-infinity');
INSERT INTO public.attempt_shards VALUES (18, '-infinity');
INSERT INTO public.attempt_shards VALUES (19, '-infinity');
INSERT INTO public.attempt_shards VALUES (20, '-infinity');
INSERT INTO public.attempt_shards VALUES (21, '-infinity');
INSERT INTO public.attempt_shards VALUES (22, '-infinity');
INSERT INTO public.attempt_shards VALUES (23, '-infinity');
INSERT INTO public.attempt_shards VALUES (24, '-infinity');
INSERT INTO public.attempt_shards VALUES (25, '-infinity');
INSERT INTO public.attempt_shards VALUES (26, '-infinity');
INSERT INTO public.attempt_shards VALUES (27, '-infinity');
INSERT INTO public.attempt_shards VALUES (28, '-infinity');
INSERT INTO public.attempt_shards VALUES (29, '-infinity');
INSERT INTO public.attempt_shards VALUES (30, '-infinity');
INSERT INTO public.attempt_shards VALUES (31, '-infinity');
INSERT INTO public.attempt_shards VALUES (32, '-infinity');
INSERT INTO public.attempt_shards VALUES (33, '-infinity');
INSERT INTO public.attempt_shards VALUES (34, '-infinity');
INSERT INTO public.attempt_shards VALUES (35, '-infinity');
INSERT INTO public.attempt_shards VALUES (36, '-infinity');
INSERT INTO public.attempt_shards VALUES (37, '-infinity');
INSERT INTO public.attempt_shards VALUES (38, '-infinity');
INSERT INTO public.attempt_shards VALUES (39, '-infinity');
INSERT INTO public.attempt_shards VALUES (40, '-infinity');
INSERT INTO public.attempt_shards VALUES (41, '-infinity');
INSERT INTO public.attempt_shards VALUES (42, '-infinity');
INSERT INTO public.attempt_shards VALUES (43, '-infinity');
INSERT INTO public.attempt_shards VALUES (44, '-infinity');
INSERT INTO public.attempt_shards VALUES (45, '-infinity');
INSERT INTO public.attempt_shards VALUES (46, '-infinity');
INSERT INTO public.attempt_shards VALUES (47, '-infinity');
INSERT INTO public.attempt_shards VALUES (48, '-infinity');
INSERT INTO public.attempt_shards VALUES (49, '-infinity');
INSERT INTO public.attempt_shards VALUES (50, '-infinity');
INSERT INTO public.attempt_shards VALUES (51, '-infinity');
INSERT INTO public.attempt_shards VALUES (52, '-infinity');
INSERT INTO public.attempt_shards VALUES (53, '-infinity');
INSERT INTO public.attempt_shards VALUES (54, '-infinity');
INSERT INTO public.attempt_shards VALUES (55, '-infinity');
INSERT INTO public.attempt_shards VALUES (56, '-infinity');
INSERT INTO public.attempt_shards VALUES (57, '-infinity');
INSERT INTO public.attempt_shards VALUES (58, '-infinity');
INSERT INTO public.attempt_shards VALUES (59, '-infinity');
INSERT INTO public.attempt_shards VALUES (60, '-infinity');
INSERT INTO public.attempt_shards VALUES (61, '-infinity');
INSERT INTO public.attempt_shards VALUES (62, '-infinity');
INSERT INTO public.attempt_shards VALUES (63, '-infinity');
INSERT INTO public.attempt_shards VALUES (64, '-infinity');
INSERT INTO public.attempt_shards VALUES (65, '-infinity');
INSERT INTO public.attempt_shards VALUES (66, '-infinity');
INSERT INTO public.attempt_shards VALUES (67, '-infinity');
INSERT INTO public.attempt_shards VALUES (68, '-infinity');
INSERT INTO public.attempt_shards VALUES (69, '-infinity');
INSERT INTO public.attempt_shards VALUES (70, '-infinity');
INSERT INTO public.attempt_shards VALUES (71, '-infinity');
INSERT INTO public.attempt_shards VALUES (72, '-infinity');
INSERT INTO public.attempt_shards VALUES (73, '-infinity');
INSERT INTO public.attempt_shards VALUES (74, '-infinity');
INSERT INTO public.attempt_shards VALUES (75, '-infinity');
INSERT INTO public.attempt_shards VALUES (76, '-infinity');
INSERT INTO public.attempt_shards VALUES (77, '-infinity');
INSERT INTO public.attempt_shards VALUES (78, '-infinity');
INSERT INTO public.attempt_shards VALUES (79, '-infinity');
INSERT INTO public.attempt_shards VALUES (80, '-infinity');
INSERT INTO public.attempt_shards VALUES (81, '-infinity');
INSERT INTO public.attempt_shards VALUES (82, '-infinity');
INSERT INTO public.attempt_shards VALUES (83, '-infinity');
INSERT INTO public.attempt_shards VALUES (84, '-infinity');
INSERT INTO public.attempt_shards VALUES (85, '-infinity');
INSERT INTO public.attempt_shards VALUES (86, '-infinity');
INSERT INTO public.attempt_shards VALUES (87, '-infinity');
INSERT INTO public.attempt_shards VALUES (88, '-infinity');
INSERT INTO public.attempt_shards VALUES (89, '-infinity');
INSERT INTO public.attempt_shards VALUES (90, '-infinity');
INSERT INTO public.attempt_shards VALUES (91, '-infinity');
INSERT INTO public.attempt_shards VALUES (92, '-infinity');
INSERT INTO public.attempt_shards VALUES (93, '-infinity');
INSERT INTO public.attempt_shards VALUES (94, '-infinity');
INSERT INTO public.attempt_shards VALUES (95, '-infinity');
INSERT INTO public.attempt_shards VALUES (96, '-infinity');
INSERT INTO public.attempt_shards VALUES (97, '-infinity');
INSERT INTO public.attempt_shards VALUES (98, '-infinity');
INSERT INTO public.attempt_shards VALUES (99, '-infinity');
INSERT INTO public.attempt_shards VALUES (100, '-infinity');
INSERT INTO public.attempt_shards VALUES (101, '-infinity');
INSERT INTO public.attempt_shards VALUES (102, '-infinity');
INSERT INTO public.attempt_shards VALUES (103, '-infinity');
INSERT INTO public.attempt_shards VALUES (104, '-infinity');
INSERT INTO public.attempt_shards VALUES (105, '-infinity');
INSERT INTO public.attempt_shards VALUES (106, '-infinity');
INSERT INTO public.attempt_shards VALUES (107, '-infinity');
INSERT INTO public.attempt_shards VALUES (108, '-infinity');
INSERT INTO public.attempt_shards VALUES (109, '-infinity');
INSERT INTO public.attempt_shards VALUES (110, '-infinity');
INSERT INTO public.attempt_shards VALUES (111, '-infinity');
INSERT INTO public.attempt_shards VALUES (112, '-infinity');
INSERT INTO public.attempt_shards VALUES (113, '-infinity');
INSERT INTO public.attempt_shards VALUES (114, '-infinity');
INSERT INTO public.attempt_shards VALUES (115, '-infinity');
INSERT INTO public.attempt_shards VALUES (116, '-infinity');
INSERT INTO public.attempt_shards VALUES (117, '-infinity');
INSERT INTO public.attempt_shards VALUES (118, '-infinity');
INSERT INTO public.attempt_shards VALUES (119, '-infinity');
INSERT INTO public.attempt_shards VALUES (120, '-infinity');
INSERT INTO public.attempt_shards VALUES (121, '-infinity');
INSERT INTO public.attempt_shards VALUES (122, '-infinity');
INSERT INTO public.attempt_shards VALUES (123, '-infinity');
INSERT INTO public.attempt_shards VALUES (124, '-infinity');
INSERT INTO public.attempt_shards VALUES (125, '-infinity');
INSERT INTO public.attempt_shards VALUES (126, '-infinity');
INSERT INTO public.attempt_shards VALUES (127, '-infinity');
INSERT INTO public.attempt_shards VALUES (128, '-infinity');
INSERT INTO public.attempt_shards VALUES (129, '-infinity');
INSERT INTO public.attempt_shards VALUES (130, '-infinity');
INSERT INTO public.attempt_shards VALUES (131, '-infinity');
INSERT INTO public.attempt_shards VALUES (132, '-infinity');
INSERT INTO public.attempt_shards VALUES (133, '-infinity');
INSERT INTO public.attempt_shards VALUES (134, '-infinity');
INSERT INTO public.attempt_shards VALUES (135, '-infinity');
INSERT INTO public.attempt_shards VALUES (136, '-infinity');
INSERT INTO public.attempt_shards VALUES (137, '-infinity');
INSERT INTO public.attempt_shards VALUES (138, '-infinity');
INSERT INTO public.attempt_shards VALUES (139, '-infinity');
INSERT INTO public.attempt_shards VALUES (140, '-infinity');
INSERT INTO public.attempt_shards VALUES (141, '-infinity');
INSERT INTO public.attempt_shards VALUES (142, '-infinity');
INSERT INTO public.attempt_shards VALUES (143, '-infinity');
INSERT INTO public.attempt_shards VALUES (144, '-infinity');
INSERT INTO public.attempt_shards VALUES (145, '-infinity');
INSERT INTO public.attempt_shards VALUES (146, '-infinity');
INSERT INTO public.attempt_shards VALUES (147, '-infinity');
INSERT INTO public.attempt_shards VALUES (148, '-infinity');
INSERT INTO public.attempt_shards VALUES (149, '-infinity');
INSERT INTO public.attempt_shards VALUES (150, '-infinity');
INSERT INTO public.attempt_shards VALUES (151, '-infinity');
INSERT INTO public.attempt_shards VALUES (152, '-infinity');
INSERT INTO public.attempt_shards VALUES (153, '-infinity');
INSERT INTO public.attempt_shards VALUES (154, '-infinity');
INSERT INTO public.attempt_shards VALUES (155, '-infinity');
INSERT INTO public.attempt_shards VALUES (156, '-infinity');
INSERT INTO public.attempt_shards VALUES (157, '-infinity');
INSERT INTO public.attempt_shards VALUES (158, '-infinity');
INSERT INTO public.attempt_shards VALUES (159, '-infinity');
INSERT INTO public.attempt_shards VALUES (160, '-infinity');
INSERT INTO public.attempt_shards VALUES (161, '-infinity');
INSERT INTO public.attempt_shards VALUES (162, '-infinity');
INSERT INTO public.attempt_shards VALUES (163, '-infinity');
INSERT INTO public.attempt_shards VALUES (164, '-infinity');
INSERT INTO public.attempt_shards VALUES (165, '-infinity');
INSERT INTO public.attempt_shards VALUES (166, '-infinity');
INSERT INTO public.attempt_shards VALUES (167, '-infinity');
INSERT INTO public.attempt_shards VALUES (168, '-infinity');
INSERT INTO public.attempt_shards VALUES (169, '-infinity');
INSERT INTO public.attempt_shards VALUES (170, '-infinity');
INSERT INTO public.attempt_shards VALUES (171, '-infinity');
INSERT INTO public.attempt_shards VALUES (172, '-infinity');
INSERT INTO public.attempt_shards VALUES (173, '-infinity');
INSERT INTO public.attempt_shards VALUES (174, '-infinity');
INSERT INTO public.attempt_shards VALUES (175, '-infinity');
INSERT INTO public.attempt_shards VALUES (176, '-infinity');
INSERT INTO public.attempt_shards VALUES (177, '-infinity');
INSERT INTO public.attempt_shards VALUES (178, '-infinity');
INSERT INTO public.attempt_shards VALUES (179, '-infinity');
INSERT INTO public.attempt_shards VALUES (180, '-infinity');
INSERT INTO public.attempt_shards VALUES (181, '-infinity');
INSERT INTO public.attempt_shards VALUES (182, '-infinity');
INSERT INTO public.attempt_shards VALUES (183, '-infinity');
INSERT INTO public.attempt_shards VALUES (184, '-infinity');
INSERT INTO public.attempt_shards VALUES (185, '-infinity');
INSERT INTO public.attempt_shards VALUES (186, '-infinity');
INSERT INTO public.attempt_shards VALUES (187, '-infinity');
INSERT INTO public.attempt_shards VALUES (188, '-infinity');
INSERT INTO public.attempt_shards VALUES (189, '-infinity');
INSERT INTO public.attempt_shards VALUES (190, '-infinity');
INSERT INTO public.attempt_shards VALUES (191, '-infinity');
INSERT INTO public.attempt_shards VALUES (192, '-infinity');
INSERT INTO public.attempt_shards VALUES (193, '-infinity');
INSERT INTO public.attempt_shards VALUES (194, '-infinity');
INSERT INTO public.attempt_shards VALUES (195, '-infinity');
INSERT INTO public.attempt_shards VALUES (196, '-infinity');
INSERT INTO public.attempt_shards VALUES (197, '-infinity');
INSERT INTO public.attempt_shards VALUES (198, '-infinity');
INSERT INTO public.attempt_shards VALUES (199, '-infinity');
INSERT INTO public.attempt_shards VALUES (200, '-infinity');
INSERT INTO public.attempt_shards VALUES (201, '-infinity');
INSERT INTO public.attempt_shards VALUES (202, '-infinity');
INSERT INTO public.attempt_shards VALUES (203, '-infinity');
INSERT INTO public.attempt_shards VALUES (204, '-infinity');
INSERT INTO public.attempt_shards VALUES (205, '-infinity');
INSERT INTO public.attempt_shards VALUES (206, '-infinity');
INSERT INTO public.attempt_shards VALUES (207, '-infinity');
INSERT INTO public.attempt_shards VALUES (208, '-infinity');
INSERT INTO public.attempt_shards VALUES (209, '-infinity');
INSERT INTO public.attempt_shards VALUES (210, '-infinity');
INSERT INTO public.attempt_shards VALUES (211, '-infinity');
INSERT INTO public.attempt_shards VALUES (212, '-infinity');
INSERT INTO public.attempt_shards VALUES (213, '-infinity');
INSERT INTO public.attempt_shards VALUES (214, '-infinity');
INSERT INTO public.attempt_shards VALUES (215, '-infinity');
INSERT INTO public.attempt_shards VALUES (216, '-infinity');
INSERT INTO public.attempt_shards VALUES (217, '-infinity');
INSERT INTO public.attempt_shards VALUES (218, '-infinity');
INSERT INTO public.attempt_shards VALUES (219, '-infinity');
INSERT INTO public.attempt_shards VALUES (220, '-infinity');
INSERT INTO public.attempt_shards VALUES (221, '-infinity');
INSERT INTO public.attempt_shards VALUES (222, '-infinity');
INSERT INTO public.attempt_shards VALUES (223, '-infinity');
INSERT INTO public.attempt_shards VALUES (224, '-infinity');
INSERT INTO public.attempt_shards VALUES (225, '-infinity');
INSERT INTO public.attempt_shards VALUES (226, '-infinity');
INSERT INTO public.attempt_shards VALUES (227, '-infinity');
INSERT INTO public.attempt_shards VALUES (228, '-infinity');
INSERT INTO public.attempt_shards VALUES (229, '-infinity');
INSERT INTO public.attempt_shards VALUES (230, '-infinity');
INSERT INTO public.attempt_shards VALUES (231, '-infinity');
INSERT INTO public.attempt_shards VALUES (232, '-infinity');
INSERT INTO public.attempt_shards VALUES (233, '-infinity');
INSERT INTO public.attempt_shards VALUES (234, '-infinity');
INSERT INTO public.attempt_shards VALUES (235, '-infinity');
INSERT INTO public.attempt_shards VALUES (236, '-infinity');
INSERT INTO public.attempt_shards VALUES (237, '-infinity');
INSERT INTO public.attempt_shards VALUES (238, '-infinity');
INSERT INTO public.attempt_shards VALUES (239, '-infinity');
INSERT INTO public.attempt_shards VALUES (240, '-infinity');
INSERT INTO public.attempt_shards VALUES (241, '-infinity');
INSERT INTO public.attempt_shards VALUES (242, '-infinity');
INSERT INTO public.attempt_shards VALUES (243, '-infinity');
INSERT INTO public.attempt_shards VALUES (244, '-infinity');
INSERT INTO public.attempt_shards VALUES (245, '-infinity');
INSERT INTO public.attempt_shards VALUES (246, '-infinity');
INSERT INTO public.attempt_shards VALUES (247, '-infinity');
INSERT INTO public.attempt_shards VALUES (248, '-infinity');
INSERT INTO public.attempt_shards VALUES (249, '-infinity');
INSERT INTO public.attempt_shards VALUES (250, '-infinity');
INSERT INTO public.attempt_shards VALUES (251, '-infinity');
INSERT INTO public.attempt_shards VALUES (252, '-infinity');
INSERT INTO public.attempt_shards VALUES (253, '-infinity');
INSERT INTO public.attempt_shards VALUES (254, '-infinity');
INSERT INTO public.attempt_shards VALUES (255, '-infinity');

INSERT INTO public.audit VALUES ('01a2b75b-c3df-75ed-8aa6-7a88bbf41ced', '2026-12-27 11:56:14.183995+00', 'acct_default', 'local', 'acct_default', 'key.create', 'key_01a2b75bc3967a0cbd77f1607551f008', 'ops', '[]', '{"scopes": ["operator"], "source": null}');
INSERT INTO public.audit VALUES ('01a2b75b-d440-7898-948a-5c9b6d542653', '2026-12-27 11:56:18.374064+00', 'acct_saas', 'key:ops', 'acct_default', 'tenant.create', 'acct_saas', 'SaaS', '[]', '{"uid": null, "kind": "organization"}');
INSERT INTO public.audit VALUES ('01a2b75b-d453-72f9-8cbd-c608c94fa7d7', '2026-12-27 11:56:18.394957+00', 'acct_saas', 'key:ops', 'acct_default', 'key.create', 'key_01a2b75bd454707cb3968abf9903af5b', 'backend', '[]', '{"scopes": ["admin"], "source": null, "expires_at": "2999-01-01T00:00:00+00:00"}');
INSERT INTO public.audit VALUES ('01a2b75b-d465-78f1-b14a-3386f13fa404', '2026-12-27 11:56:18.411203+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'shop', '[]', '{"uid": "shop", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2b75b-d48a-736b-9b01-9797312c9c7c', '2026-12-27 11:56:18.454865+00', 'acct_saas', 'key:backend', 'acct_saas', 'event_type.put', 'user.updated', 'user.updated', '[]', '{"archived": false}');
INSERT INTO public.audit VALUES ('01a2b75b-d4c4-7e96-b784-6117c96683e8', '2026-12-27 11:56:18.530707+00', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bd4c6778ea3e2984886ee9dc2', 'shop', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-d592-7f93-8477-96211b6b8adc', '2026-12-27 11:56:18.720351+00', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'key:backend', 'acct_saas', 'portal_session.create', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'portal:01a2b75bd59774728c25eb288692058f', '[]', '{"read_only": false, "expires_in_seconds": 86400}');
INSERT INTO public.audit VALUES ('01a2b75b-d5b0-729e-b2b3-996e348d35f2', '2026-12-27 11:56:18.743915+00', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'key:backend', 'acct_saas', 'portal_session.revoke', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', NULL, '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-d5c8-7092-a29e-cca8e505e108', '2026-12-27 11:56:18.767603+00', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'key:backend', 'acct_saas', 'portal_session.create', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'portal:01a2b75bd5cc7ee79b398bb9b64375c0', '[]', '{"read_only": false, "expires_in_seconds": 86400}');
INSERT INTO public.audit VALUES ('01a2b75b-d5e0-7d54-b36c-1acb3ecefc41', '2026-12-27 11:56:18.796132+00', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'key:backend', 'acct_saas', 'portal_session.create', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'portal:01a2b75bd5e4738f926d2151fce208cf', '[]', '{"read_only": true, "expires_in_seconds": 86400}');
INSERT INTO public.audit VALUES ('01a2b75b-d6c3-7e2c-b9fb-db704e2a7ecb', '2026-12-27 11:56:19.08072+00', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'key:ops', 'acct_default', 'erasure.create', 'era_01a2b75bd6c374a38d34e85f883cd6d0', NULL, '[]', '{"count": 1}');
INSERT INTO public.audit VALUES ('01a2b75b-d71d-7ef1-b491-9975160fa0b1', '2026-12-27 11:56:19.11292+00', 'acct_saas', 'key:backend', 'acct_saas', 'event_type.put', 'invoice.sent', 'invoice.sent', '[]', '{"archived": false}');
INSERT INTO public.audit VALUES ('01a2b75b-d73e-7f8f-b54c-c4c96879bee9', '2026-12-27 11:56:19.136701+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2b75bd73f7744802e5e1a5bd1364d', 'Svix shop', '[]', '{"uid": "svix-shop", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2b75b-d759-79c4-8d92-76ddc81dfe4f', '2026-12-27 11:56:19.173891+00', 'acct_01a2b75bd73f7744802e5e1a5bd1364d', 'key:backend', 'acct_saas', 'endpoint.create', 'ep_01a2b75bd75f7c3d9e2b3aab65477a7f', '127.0.0.1-680eb3', '[]', '{"ack": "response", "uid": "eu", "burst": 100000, "retry": {"preset": "svix"}, "filter": null, "method": "POST", "svix_id": "ep_1srOrx2ZWZBpBUvZwXKQmoEYga2", "channels": ["eu"], "ordering": "none", "retry_on": "all", "signature": "svix", "transport": "http", "description": null, "event_types": ["*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 100000.0, "timeout_seconds": 30.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-d799-7104-ba39-7d15e902795f', '2026-12-27 11:56:19.231393+00', 'acct_01a2b75bd73f7744802e5e1a5bd1364d', 'key:backend', 'acct_saas', 'endpoint.read_secret', 'ep_01a2b75bd75f7c3d9e2b3aab65477a7f', '127.0.0.1-680eb3', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-d7ed-7a16-bebd-16c5ab1e053b', '2026-12-27 11:56:19.313173+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bd7ed780aa29e19402e9affdb', 'ordered', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "key", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["step.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dad6-7fb4-b211-1e31bdd50db0', '2026-12-27 11:56:20.055612+00', 'acct_acme', 'key:ops', 'acct_default', 'tenant.create', 'acct_acme', 'Acme Größe', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-dae5-79fb-8860-8f7b75508130', '2026-12-27 11:56:20.077946+00', 'acct_acme', 'key:ops', 'acct_default', 'tenant.change', 'acct_acme', 'Acme Größe', '[{"new": true, "old": false, "field": "strict_schemas", "hidden": false}]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-daf6-71b7-a872-6fef26915b71', '2026-12-27 11:56:20.089692+00', 'acct_removed', 'key:ops', 'acct_default', 'tenant.create', 'acct_removed', 'Removed', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-db01-7c49-8a64-c6eabedb9c2a', '2026-12-27 11:56:20.107523+00', 'acct_removed', 'key:ops', 'acct_default', 'tenant.remove', 'acct_removed', NULL, '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-dc0c-729c-b35d-264f3a8e34db', '2026-12-27 11:56:20.380212+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'invoice.paid/v1', 'invoice.paid', '[]', '{"sha256": "a2c799262a3ce3c19ef5cdd983bf3d12b43ab3c426227091b909dcb7054738c0", "size_bytes": 17}');
INSERT INTO public.audit VALUES ('01a2b75b-dc2f-7f93-a376-7ba33cf2a620', '2026-12-27 11:56:20.400651+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'invoice.paid/v2', 'invoice.paid', '[]', '{"sha256": "034e2b05885c275d1082af115409fc85340bd3cd921a891e053be209e920d91d", "size_bytes": 23}');
INSERT INTO public.audit VALUES ('01a2b75b-dc3b-7282-a1d3-4a2c9d674f85', '2026-12-27 11:56:20.420838+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'probe.sent/v1', 'probe.sent', '[]', '{"sha256": "2838551024dce998d8ad7ffe0b9bbf612dca37056c47cd7ef6d0276b803ebef0", "size_bytes": 22}');
INSERT INTO public.audit VALUES ('01a2b75b-dc4e-72b4-b428-33e347625877', '2026-12-27 11:56:20.442293+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdc4e77f19c7873180980d876', 'relay', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dc65-7d9f-98fe-6545f992234b', '2026-12-27 11:56:20.473607+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdc6571428cbc2bf7e1ba1f85', 'standard', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "standard", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dc88-7433-92bf-bbae2b870dd1', '2026-12-27 11:56:20.495222+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdc8870e3841774146ded2039', 'stripe', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "stripe", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dca0-73a3-b3ee-9bc52b12a7f7', '2026-12-27 11:56:20.523568+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdca078b4bcb51cc481200f82', 'github', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "github", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dcb9-7152-87d9-4c9ba823c349', '2026-12-27 11:56:20.543512+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdcb973e5a450dba6749469e8', 'none', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "none", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dccb-7f32-9fd4-f8d6c85546b5', '2026-12-27 11:56:20.563818+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdccb7460925b30f4971f5b4b', 'relay-rotating', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["order.paid"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dce5-7d1b-8b0e-beb42f6b0540', '2026-12-27 11:56:20.587778+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdce57196a9c5b244bb7e8d73', 'standard-rotating', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "standard", "transport": "http", "description": null, "event_types": ["order.paid"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dcf8-7fe6-af12-39abd718850f', '2026-12-27 11:56:20.613383+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdcf874a7a7d982e470709504', 'stripe-rotating', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "stripe", "transport": "http", "description": null, "event_types": ["order.paid"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dd14-7402-9d16-7872793c1031', '2026-12-27 11:56:20.646978+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdd14787d97facb3acf67f5b4', 'customized', '[]', '{"ack": "response", "uid": null, "burst": 7, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["order.paid"], "max_in_flight": 3, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 12.5, "timeout_seconds": 45.0, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dd5e-788b-89ef-2d30b578d00e', '2026-12-27 11:56:20.754195+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.change', 'ep_01a2b75bdd14787d97facb3acf67f5b4', 'customized', '[{"new": ["order.paid", "refund.*"], "old": ["order.paid"], "field": "event_types", "hidden": false}, {"new": 8, "old": 7, "field": "burst", "hidden": false}]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-dda3-714f-b022-bed394ba9015', '2026-12-27 11:56:20.785414+00', 'acct_acme', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdda372a4b3d9ad2a7858a01e', 'acme-ledger', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["invoice.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-ddbd-7771-99aa-14377f7e47ca', '2026-12-27 11:56:20.810485+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bddbd777e984e108b7bc7651f', 'telegram', '[]', '{"ack": "response", "uid": null, "burst": 10, "retry": {"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "none", "transport": "telegram", "description": null, "event_types": ["alert.*"], "max_in_flight": 1, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 0.33, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-ddd3-72e0-8123-f0ccd34d2f34', '2026-12-27 11:56:20.831091+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bddd37151bb0c03568177c6bd', 'discord', '[]', '{"ack": "response", "uid": null, "burst": 10, "retry": {"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "none", "transport": "discord", "description": null, "event_types": ["alert.*"], "max_in_flight": 1, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 2.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-ddec-7666-b1f2-82fc9ea4e4b6', '2026-12-27 11:56:20.856625+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bddec7c4b8823c8474e0b0c35', 'slack', '[]', '{"ack": "response", "uid": null, "burst": 10, "retry": {"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "none", "transport": "slack", "description": null, "event_types": ["alert.*"], "max_in_flight": 1, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 1.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-ddfe-7f90-bb80-9625c02f0bcd', '2026-12-27 11:56:20.870047+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bddfe722ebc68d3f8a09224b6', 'probes', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["probe.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de0b-7a0a-b238-885481c464d9', '2026-12-27 11:56:20.879937+00', 'acct_acme', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bde0b7e65885baf6cc03f8c38', 'probes', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["probe.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de16-7b09-96b2-7ea234f9c602', '2026-12-27 11:56:20.887848+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2b75bde167dffaec5cc3580d1560f', 'admin', '[]', '{"scopes": ["admin"], "source": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de1c-7fca-a59d-597c3034fe1e', '2026-12-27 11:56:20.893748+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2b75bde1c7f05aaaaa0dd31c008fe', 'reader', '[]', '{"scopes": ["read"], "source": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de20-7c30-9c70-b45efeba4177', '2026-12-27 11:56:20.897862+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2b75bde20763184ca0e128572d9c0', 'revoked', '[]', '{"scopes": ["ingest"], "source": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de26-74c6-b81a-1d7aa0b6886b', '2026-12-27 11:56:20.903618+00', 'acct_default', 'key:ops', 'acct_default', 'key.revoke', 'key_01a2b75bde20763184ca0e128572d9c0', 'revoked', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-de2a-70f3-8e83-cfe47f5aadfa', '2026-12-27 11:56:20.908182+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2b75bde2a7fad967b818b2628ace4', 'shop', '[]', '{"scopes": ["ingest"], "source": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de30-7cfa-a50c-66aab9373af1', '2026-12-27 11:56:20.913498+00', 'acct_acme', 'key:ops', 'acct_default', 'key.create', 'key_01a2b75bde307252b3a074e885fbb7a7', 'acme', '[]', '{"scopes": ["admin"], "source": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de37-7d55-b936-e71815d7dc4b', '2026-12-27 11:56:20.921304+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2b75bde377c0d8e2dd7db1e2bf1d8', 'till', '[]', '{"auth": ["bearer"], "type_from": null, "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de3c-75f5-8418-e05dc60e1481', '2026-12-27 11:56:20.926759+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2b75bde3c76099d923aed43109091', 'billing', '[]', '{"auth": ["hmac"], "type_from": null, "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de41-7ef4-bb6e-e0a9d9aa26ac', '2026-12-27 11:56:20.931051+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2b75bde4179a58079d9ee708e5599', 'removed', '[]', '{"auth": ["bearer"], "type_from": null, "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de47-707d-a837-9c7c6ee1d06f', '2026-12-27 11:56:20.937526+00', 'acct_default', 'key:ops', 'acct_default', 'source.rotate', 'src_01a2b75bde377c0d8e2dd7db1e2bf1d8', 'till', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-de4c-7c57-8c59-e1775560074a', '2026-12-27 11:56:20.942557+00', 'acct_default', 'key:ops', 'acct_default', 'source.rotate', 'src_01a2b75bde3c76099d923aed43109091', 'billing', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-de54-73e7-b53b-0bfc67cbd6e9', '2026-12-27 11:56:20.950179+00', 'acct_default', 'key:ops', 'acct_default', 'source.remove', 'src_01a2b75bde4179a58079d9ee708e5599', 'removed', '[]', '{"keys": []}');
INSERT INTO public.audit VALUES ('01a2b75b-de59-7530-9090-afab6a542b68', '2026-12-27 11:56:20.955301+00', 'acct_acme', 'key:ops', 'acct_default', 'source.create', 'src_01a2b75bde5978d1b83a2010a624072f', 'acme-erp', '[]', '{"auth": ["bearer", "hmac"], "type_from": null, "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de5e-7a59-96a2-fbf6c1bfb905', '2026-12-27 11:56:20.960453+00', 'acct_acme', 'key:ops', 'acct_default', 'key.create', 'key_01a2b75bde5e75b99e0f732e81313309', 'erp', '[]', '{"scopes": ["ingest"], "source": "acme-erp"}');
INSERT INTO public.audit VALUES ('01a2b75b-de63-7e6b-a052-c15e38fee28e', '2026-12-27 11:56:20.964642+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2b75bde6371dda9ef8536e0592a38', 'vendor', '[]', '{"auth": ["bearer"], "type_from": "header:X-Topic", "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2b75b-de68-749f-8d8d-6942145f7fd1', '2026-12-27 11:56:20.969092+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2b75bde6877cc9e6ec0e1d5b6ebb6', 'warehouse', '[]', '{"auth": ["mtls"], "type_from": null, "certificate_subject": "old.warehouse.test"}');
INSERT INTO public.audit VALUES ('01a2b75b-de6c-7e68-b4b7-83225c892d23', '2026-12-27 11:56:20.974253+00', 'acct_default', 'key:ops', 'acct_default', 'source.change', 'src_01a2b75bde6877cc9e6ec0e1d5b6ebb6', 'warehouse', '[{"new": "warehouse.test", "old": "old.warehouse.test", "field": "certificate_subject", "hidden": false}]', '{"new_secret": false}');
INSERT INTO public.audit VALUES ('01a2b75b-df67-7990-8e05-dcd68f3bf567', '2026-12-27 11:56:21.23306+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bdf67743c950998a4e7f9a491', 'redriven', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["redriven.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-dfbb-7626-a326-85bb6bccce8d', '2026-12-27 11:56:21.329922+00', 'acct_default', 'key:ops', 'acct_default', 'dead_letters.redrive', NULL, NULL, '[]', '{"count": 1, "consumer": "redriven"}');
INSERT INTO public.audit VALUES ('01a2b75b-e008-75bb-afac-4ee065895990', '2026-12-27 11:56:21.390634+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be00874e693107dc5152f9903', 'discarded', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["discarded.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e04c-7da9-ab18-10150f50fae0', '2026-12-27 11:56:21.462448+00', 'acct_default', 'key:ops', 'acct_default', 'dead_letters.discard', NULL, NULL, '[]', '{"count": 1, "consumer": "discarded"}');
INSERT INTO public.audit VALUES ('01a2b75b-e05b-70df-9738-5ea6cfb0d346', '2026-12-27 11:56:21.47466+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be05b7ce181704e497d5183d1', 'exhausted', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"base_seconds": 0.05, "max_attempts": 2}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["exhausted.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e0e7-7339-88a9-494a17a1d4c2', '2026-12-27 11:56:21.622489+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be0e77d7dad737340dd4c286d', 'rejected', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["rejected.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e144-74ef-bf05-00ebba189599', '2026-12-27 11:56:21.708207+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be14473db80e06096c4ca7e3d', 'removed', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["removed.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e156-72ce-955d-d0dcd8336015', '2026-12-27 11:56:21.727533+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be14473db80e06096c4ca7e3d', 'removed', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e179-7d08-b66e-a31bcf32a904', '2026-12-27 11:56:21.757581+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.remove', 'ep_01a2b75be14473db80e06096c4ca7e3d', 'removed', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e185-7c8f-bf22-ca91ec9c0890', '2026-12-27 11:56:21.853416+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be18573ab97e0af4d87d95213', 'stays-paused', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["stays-paused.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e1eb-7dc0-97ea-cb0e21252198', '2026-12-27 11:56:21.872972+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be18573ab97e0af4d87d95213', 'stays-paused', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e204-743b-80d4-e1e772471600', '2026-12-27 11:56:21.905676+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be2047b999f7b14aa26bd8935', 'paused', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["paused.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e21e-7419-a564-9b29d1e6b634', '2026-12-27 11:56:21.92757+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be2047b999f7b14aa26bd8935', 'paused', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e245-7989-a7f7-cc1eebf116cc', '2026-12-27 11:56:21.964282+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be2457596bcb3a6ac81ccd2da', 'disabled', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["disabled.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e2b1-7a0f-acb5-45572531e370', '2026-12-27 11:56:22.070398+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be2b178ecb57c953e2bac4c2e', 'retrying', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["retrying.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e2fd-7e83-b476-f8e5ae05ab41', '2026-12-27 11:56:22.150767+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be2fd7f32960068f0f3bf75b0', 'explicit-ack', '[]', '{"ack": "explicit", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["explicit-ack.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e349-746a-80ea-f5bb2c2a0eeb', '2026-12-27 11:56:22.225173+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be34970f29297b9c54c5fc0cf', 'in-flight', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["in-flight.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e3c4-7b7b-818f-8c1712c2b180', '2026-12-27 11:56:22.342805+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing', '[]', '{"uid": "erasing", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2b75b-e3d0-7cde-8ff0-4ef3d6ff55fb', '2026-12-27 11:56:22.358665+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be3d27dfe9e0c2f3cefbf919c', 'erasing-0', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e3e1-7fb1-9cf4-22aa0f5d6482', '2026-12-27 11:56:22.371485+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be3d27dfe9e0c2f3cefbf919c', 'erasing-0', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e3ef-7424-b7f3-14523e7405fa', '2026-12-27 11:56:22.401573+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be3f2718ca6cc00eb45b7b92e', 'erasing-1', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e407-76dc-bb4a-80b1a1caf5d5', '2026-12-27 11:56:22.412652+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be3f2718ca6cc00eb45b7b92e', 'erasing-1', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e417-7468-996b-b57f21b9a92e', '2026-12-27 11:56:22.432097+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be418751396a4f43544badefd', 'erasing-2', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e427-7fdb-8765-7d4754986bb7', '2026-12-27 11:56:22.445088+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be418751396a4f43544badefd', 'erasing-2', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e436-7bd1-babd-54e528c48ca5', '2026-12-27 11:56:22.465934+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be4377730b3b4da3943826caa', 'erasing-3', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e451-79bd-809f-1da119b5395b', '2026-12-27 11:56:22.483604+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be4377730b3b4da3943826caa', 'erasing-3', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e463-7351-89ca-58ace4a07d1f', '2026-12-27 11:56:22.513063+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be46772e4883d9275c0ecad78', 'erasing-4', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e478-7767-9741-659e10b9ec9f', '2026-12-27 11:56:22.524524+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be46772e4883d9275c0ecad78', 'erasing-4', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e484-7f73-b2c7-0793279807b1', '2026-12-27 11:56:22.539947+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be4877c50b9999c07ad59452d', 'erasing-5', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e490-79f1-983d-300949c35d16', '2026-12-27 11:56:22.546531+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be4877c50b9999c07ad59452d', 'erasing-5', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e49a-708c-b9e0-4a7fe469edde', '2026-12-27 11:56:22.55935+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be49b7b0a81dae24e775bf0d2', 'erasing-6', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e4a9-72de-a65d-5549a665d928', '2026-12-27 11:56:22.572958+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be49b7b0a81dae24e775bf0d2', 'erasing-6', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e4b6-70f1-a0f5-7a42c69fedfe', '2026-12-27 11:56:22.594639+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be4bc7e6e8c189f46e01c7942', 'erasing-7', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e4cd-7f9a-bfe5-e110f348c1bf', '2026-12-27 11:56:22.607165+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be4bc7e6e8c189f46e01c7942', 'erasing-7', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e4e0-7d54-9463-4290124ae03e', '2026-12-27 11:56:22.632904+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be4e47bfea2c11bba4d772057', 'erasing-8', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e4f6-78e8-b3c6-960f0549bfb7', '2026-12-27 11:56:22.648254+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be4e47bfea2c11bba4d772057', 'erasing-8', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e4ff-7648-9cb5-add7e144208d', '2026-12-27 11:56:22.661401+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be5007c8e93f056d922e4ec85', 'erasing-9', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e50f-79a6-afd6-f6240c20de65', '2026-12-27 11:56:22.673272+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be5007c8e93f056d922e4ec85', 'erasing-9', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e691-7ed8-bc76-e74d77eb2d3d', '2026-12-27 11:56:23.088002+00', 'acct_01a2b75be3c477de976135d404d51e66', 'key:ops', 'acct_default', 'erasure.create', 'era_01a2b75be69070e69a5a3a71e5d2b4e8', NULL, '[]', '{"count": 24}');
INSERT INTO public.audit VALUES ('01a2b75b-e7a0-7c28-8da3-4367b90a2cb1', '2026-12-27 11:56:23.332446+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2b75be7a07241b8952e15445fb0a7', 'deleted', '[]', '{"uid": "deleted", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2b75b-e7b6-701e-92f0-095b93c0a814', '2026-12-27 11:56:23.362603+00', 'acct_01a2b75be7a07241b8952e15445fb0a7', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be7b8707fb9ee0bf19bad65f7', 'deleted', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2b75b-e7e3-7a48-b91c-ec8238e027bb', '2026-12-27 11:56:23.410685+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.remove', 'acct_01a2b75be7a07241b8952e15445fb0a7', 'deleted', '[]', '{"uid": "deleted", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2b75b-e8cc-7d6e-9642-8cdc9034f506', '2026-12-27 11:56:23.633095+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be8cc785e9bba3b3fb47813fc', 'pull', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "pull", "description": null, "event_types": ["job.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": 604800.0, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e8df-7000-aef6-db1d01a99207', '2026-12-27 11:56:23.65576+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2b75be8df7b8c8f847cf9a6196c42', 'consume-98335165dd08', '[]', '{"scopes": ["consume"], "source": null, "endpoint": "ep_01a2b75be8cc785e9bba3b3fb47813fc"}');
INSERT INTO public.audit VALUES ('01a2b75b-e939-7071-9d95-820d23d2bfa3', '2026-12-27 11:56:23.753001+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be9397a6abdea2bf11717e412', 'holds-payments', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["payment.made"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e954-7344-9f85-eb3080c4b10d', '2026-12-27 11:56:23.765348+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75be9397a6abdea2bf11717e412', 'holds-payments', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-e98b-70a8-9237-5989562895b3', '2026-12-27 11:56:23.834703+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be98b730c9d8e1074b6281f54', 'replayed', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": {"data": {"amount": {"$gte": 100}}}, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["payment.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e9a9-7a1c-a38e-a7b39dcf381e', '2026-12-27 11:56:23.86012+00', 'acct_default', 'key:ops', 'acct_default', 'replay.create', 'rpl_01a2b75be9a97813adaf72b80643959f', NULL, '[]', '{"mode": "missing", "since": "2020-01-01T00:00:00Z", "types": null, "until": "2026-12-27T11:56:23.849896Z", "dry_run": false, "consumer": "replayed"}');
INSERT INTO public.audit VALUES ('01a2b75b-e9c1-7a1b-96e7-31029bba69d5', '2026-12-27 11:56:23.885159+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be9c17b1695c5ce3ecd4c1224', 'filtered', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": {"data": {"amount": {"$gte": 100}}}, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["quote.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-e9d4-7488-bf3c-303f536d779a', '2026-12-27 11:56:23.907391+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75be9d474b5a0be1aa6fcbcfd11', 'oauth2', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["oauth2.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-ea4e-7866-a5e9-9a5ba4938f59', '2026-12-27 11:56:24.026478+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bea4e7dadaa31453326327efe', 'mtls', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["secured.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-ea6a-7973-8f87-a58d6c2facf6', '2026-12-27 11:56:24.047761+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75bea6a75d4889809aa91e557c6', 'url-token', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "PUT", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "relay", "transport": "http", "description": "Has a credential in its URL", "event_types": ["secured.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [200], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-ea8f-72f6-984a-5c7263d495f4', '2026-12-27 11:56:24.093352+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2b75bdccb7460925b30f4971f5b4b', 'relay-rotating', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-eaa4-744f-bdb8-4bdb24bb7e2f', '2026-12-27 11:56:24.109368+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2b75bdce57196a9c5b244bb7e8d73', 'standard-rotating', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-eac0-7a97-aa85-630ef6693ac7', '2026-12-27 11:56:24.140449+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2b75bdcf874a7a7d982e470709504', 'stripe-rotating', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-eb36-7bb4-846c-b0396b988e53', '2026-12-27 11:56:24.248424+00', 'acct_outbox', 'key:ops', 'acct_default', 'tenant.create', 'acct_outbox', 'Outbox', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-eb3e-70d0-b4ad-0812bf752735', '2026-12-27 11:56:24.259413+00', 'acct_outbox', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2b75beb3e7a8e8088633eaf4d504d', 'outbox', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2b75b-eb50-7a70-9f71-e57c6e9c8dc4', '2026-12-27 11:56:24.275212+00', 'acct_outbox', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2b75beb3e7a8e8088633eaf4d504d', 'outbox', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2b75b-eb5e-7c12-b895-159367b31d33', '2026-12-27 11:56:24.2889+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2b75beb5e7ac39fccf6c03f0fd79b', 'outbox', '[]', '{"scopes": ["operator"], "source": null}');

INSERT INTO public.commit_minutes VALUES ('2026-12-27 11:56:00+00', 67, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,0,0,0,1,1,1,1,1,6,5,2,3,0,5,5,3,5,2,2,6,5,1,2,2,1,4,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0}');

INSERT INTO public.customer_deletions VALUES ('acct_01a2b75be7a07241b8952e15445fb0a7', '2026-12-27 11:56:23.400578+00');

INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-27 11:56:00+00', '', 'no_route', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-27 11:56:00+00', 'disabled', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-27 11:56:00+00', 'discarded', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-27 11:56:00+00', 'exhausted', 'exhausted', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-27 11:56:00+00', 'ordered', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-27 11:56:00+00', 'redriven', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-27 11:56:00+00', 'rejected', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-27 11:56:00+00', 'removed', 'endpoint_removed', 1);

INSERT INTO public.deliveries VALUES ('01a2b75b-d5f2-7243-950d-72e556a561b0', '01a2b75b-d5f2-7243-950d-72e599e29328', '01a2b75b-d4c6-778e-a3e2-984886ee9dc2', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', '2026-12-27', 'delivered', '2026-12-27 11:56:18.80359+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:18.849517+00', NULL, '2026-12-27 11:56:18.957479+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:18.906223+00', 56.705643, 4.896, 0.133, 3.461, 9.225409, 200, NULL, 'http://127.0.0.1:34531/shop', NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-d7b4-75e7-8d0a-9a1acda9e055', '01a2b75b-d7b4-75e7-8d0a-9a1afa2445a0', '01a2b75b-d75f-7c3d-9e2b-3aab65477a7f', 'acct_01a2b75bd73f7744802e5e1a5bd1364d', '2026-12-27', 'delivered', '2026-12-27 11:56:19.254996+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:19.261562+00', NULL, '2026-12-27 11:56:19.28454+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:19.275184+00', 13.622464, 0.631, 0.068, 3.036, 6.862438, 200, '{"ok": true}', 'http://127.0.0.1:34531/svix', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-d7f4-7a82-bdb3-4c577b14816b', '01a2b75b-d7f4-7a82-bdb3-4c57984e5317', '01a2b75b-d7ed-780a-a29e-19402e9affdb', 'acct_default', '2026-12-27', 'dead', '2026-12-27 11:56:19.765727+00', 1, 0, 1, '2026-12-27 11:56:19.77684+00', NULL, NULL, '2026-12-27 11:56:19.77684+00', NULL, NULL, '2026-12-27 11:56:19.79677+00', 'permanent_failure', '422 (rejected): {"ok": true}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, -213895327106646908, 1798372573061591, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-dab6-7b6a-a716-26364983272b', '01a2b75b-dab6-7b6a-a716-2636d474b5ea', '01a2b75b-d7ed-780a-a29e-19402e9affdb', 'acct_default', '2026-12-27', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, -213895327106646908, 1798372573061592, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-dac9-7ce5-ae1d-f5051704b410', '01a2b75b-dac9-7ce5-ae1d-f50570ea72dc', '01a2b75b-d7ed-780a-a29e-19402e9affdb', 'acct_default', '2026-12-27', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, -213895327106646908, 1798372573061593, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-de70-7ef5-b22e-0aacdff32634', '01a2b75b-de70-7ef5-b22e-0aacdbc25ff9', '01a2b75b-dd14-787d-97fa-cb3acf67f5b4', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.000858+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.005533+00', NULL, '2026-12-27 11:56:21.012199+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.006528+00', 0.995347, 0.356, 0.042, 3.296, 4.155713, 200, '{"ok": true}', 'http://127.0.0.1:34531/customized', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-debb-72d6-9ff2-08d1036eb4d2', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '01a2b75b-dc65-7142-8cbc-2bf7e1ba1f85', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.052032+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', NULL, '2026-12-27 11:56:21.076947+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.065589+00', 2.700083, 4.513, 0.053, 0.62, 6.152617, 200, '{"ok": true}', 'http://127.0.0.1:34531/standard', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-debb-72d6-9ff2-08d108efb00f', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '01a2b75b-dccb-7460-925b-30f4971f5b4b', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.052032+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', NULL, '2026-12-27 11:56:21.088748+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.065696+00', 2.806683, 1.063, 0.07, 3.348, 9.054198, 200, '{"ok": true}', 'http://127.0.0.1:34531/relay-rotating', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-debb-72d6-9ff2-08d1473f60ea', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '01a2b75b-dce5-7196-a9c5-b244bb7e8d73', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.052032+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', NULL, '2026-12-27 11:56:21.088748+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.06574+00', 2.850996, 0.996, 0.073, 3.35, 9.054198, 200, '{"ok": true}', 'http://127.0.0.1:34531/standard-rotating', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-debb-72d6-9ff2-08d192675fe7', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '01a2b75b-dcb9-73e5-a450-dba6749469e8', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.052032+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', NULL, '2026-12-27 11:56:21.088748+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.065789+00', 2.900318, 0.978, 0.063, 4.055, 9.846784, 200, '{"ok": true}', 'http://127.0.0.1:34531/none', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-debb-72d6-9ff2-08d195ef5f4e', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '01a2b75b-dc4e-77f1-9c78-73180980d876', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.052032+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', NULL, '2026-12-27 11:56:21.088748+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.065848+00', 2.958508, 0.941, 0.067, 5.053, 10.916019, 200, '{"ok": true}', 'http://127.0.0.1:34531/relay', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-debb-72d6-9ff2-08d19cca15a0', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '01a2b75b-dd14-787d-97fa-cb3acf67f5b4', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.052032+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', NULL, '2026-12-27 11:56:21.088748+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.065878+00', 2.988895, 0.916, 0.031, 5.938, 11.846905, 200, '{"ok": true}', 'http://127.0.0.1:34531/customized', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-debb-72d6-9ff2-08d1ab933415', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '01a2b75b-dc88-70e3-8417-74146ded2039', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.052032+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', NULL, '2026-12-27 11:56:21.088748+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.065901+00', 3.012489, 0.859, 0.062, 6.787, 12.758324, 200, '{"ok": true}', 'http://127.0.0.1:34531/stripe', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-defa-76bb-9232-f4eba08b5588', '01a2b75b-defa-76bb-9232-f4eb829e4f7b', '01a2b75b-dda3-72a4-b3d9-ad2a7858a01e', 'acct_acme', '2026-12-27', 'delivered', '2026-12-27 11:56:21.119557+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.12277+00', NULL, '2026-12-27 11:56:21.129402+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.123525+00', 0.754515, 2.5, 0.053, 1.364, 4.533641, 200, '{"ok": true}', 'http://127.0.0.1:34531/acme-ledger', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-df34-7ed0-9100-50300bdbce36', '01a2b75b-df34-7ed0-9100-5030ec5efcdd', '01a2b75b-ddd3-7151-bb0c-03568177c6bd', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.172761+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.17685+00', NULL, '2026-12-27 11:56:21.185209+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.178927+00', 2.076915, 2.584, 1.041, 0.188, 4.104146, 200, '{"id":"1","type":0,"content":"alert.raised\n```json\n{\n  \"n\": 1\n}\n```","webhook_id":"4711"}', 'http://127.0.0.1:22503/api/v10/webhooks/4711/***?wait=true', 'content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-df34-7ed0-9100-50303f75bdf6', '01a2b75b-df34-7ed0-9100-5030ec5efcdd', '01a2b75b-ddec-7c4b-8823-c8474e0b0c35', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.172761+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.17685+00', NULL, '2026-12-27 11:56:21.195006+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.179673+00', 2.822613, 1.805, 0.036, 2.134, 6.237256, 200, 'ok', 'http://127.0.0.1:22503/services/T0123/B0456/***', NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-df34-7ed0-9100-503073ded711', '01a2b75b-df34-7ed0-9100-5030ec5efcdd', '01a2b75b-ddbd-777e-984e-108b7bc7651f', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.172761+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.17685+00', NULL, '2026-12-27 11:56:21.195006+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.179744+00', 2.893727, 1.54, 0.021, 4.024, 8.035548, 200, '{"ok":true,"result":{"message_id":1,"date":1798372581,"chat":{"id":"-1001","type":"supergroup"},"text":"alert.raised\n\n{\n  \"n\": 1\n}"}}', 'http://127.0.0.1:22503/bot***/sendMessage', 'content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-df79-782f-b33b-56d460fb7e4f', '01a2b75b-df79-782f-b33b-56d4d0a92295', '01a2b75b-df67-743c-9509-98a4e7f9a491', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.307688+00', 2, 1, 1, '2026-12-27 11:56:21.340429+00', NULL, NULL, '2026-12-27 11:56:21.340429+00', NULL, '2026-12-27 11:56:21.354091+00', NULL, NULL, '422 (rejected): {"ok": true}', NULL, '2026-12-27 11:56:21.307688+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e015-76e5-9080-b675de90407f', '01a2b75b-e015-76e5-9080-b6750354df99', '01a2b75b-e008-74e6-9310-7dc5152f9903', 'acct_default', '2026-12-27', 'dead', '2026-12-27 11:56:21.398723+00', 1, 0, 1, '2026-12-27 11:56:21.405472+00', NULL, NULL, '2026-12-27 11:56:21.405472+00', NULL, NULL, '2026-12-27 11:56:21.414826+00', 'permanent_failure', '422 (rejected): {"ok": true}', NULL, NULL, '2026-12-27 11:56:21.452665+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e066-79e1-ae12-f4bde685490a', '01a2b75b-e066-79e1-ae12-f4bd338d6873', '01a2b75b-e05b-7ce1-8170-4e497d5183d1', 'acct_default', '2026-12-27', 'dead', '2026-12-27 11:56:21.550019+00', 2, 0, 2, '2026-12-27 11:56:21.494024+00', NULL, NULL, '2026-12-27 11:56:21.563503+00', NULL, NULL, '2026-12-27 11:56:21.571604+00', 'exhausted', '500 (server_error)', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e0fb-78da-abae-ee880279b92b', '01a2b75b-e0fb-78da-abae-ee88ed375d85', '01a2b75b-e0e7-7d7d-ad73-7340dd4c286d', 'acct_default', '2026-12-27', 'dead', '2026-12-27 11:56:21.631921+00', 1, 0, 1, '2026-12-27 11:56:21.637716+00', NULL, NULL, '2026-12-27 11:56:21.637716+00', NULL, NULL, '2026-12-27 11:56:21.645921+00', 'permanent_failure', '422 (rejected): {"ok": true}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e16b-7e58-ae69-a7eb8c35bda7', '01a2b75b-e16b-7e58-ae69-a7eb13ebcf3a', '01a2b75b-e144-73db-80e0-6096c4ca7e3d', 'acct_default', '2026-12-27', 'dead', '2026-12-27 11:56:21.741283+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.759956+00', 'endpoint_removed', 'the endpoint was removed', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e1f5-737b-8514-e5c09d1821f0', '01a2b75b-e1f5-737b-8514-e5c03991025e', '01a2b75b-e185-73ab-97e0-af4d87d95213', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:21.883871+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e232-7df1-9e8e-be5d7cf0355b', '01a2b75b-e232-7df1-9e8e-be5d95323c8d', '01a2b75b-e204-7b99-9f7b-14aa26bd8935', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:21.942321+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e253-7fe0-819c-e493210e0785', '01a2b75b-e253-7fe0-819c-e4936c4a29cb', '01a2b75b-e245-7596-bcb3-a6ac81ccd2da', 'acct_default', '2026-12-27', 'dead', '2026-12-27 11:56:21.977847+00', 1, 0, 1, '2026-12-27 11:56:21.985897+00', NULL, NULL, '2026-12-27 11:56:21.985897+00', NULL, NULL, '2026-12-27 11:56:21.999109+00', 'permanent_failure', '410 (gone)', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e29f-7152-aa58-b19933da716a', '01a2b75b-e29f-7152-aa58-b199fe6d602a', '01a2b75b-e245-7596-bcb3-a6ac81ccd2da', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:22.049951+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e2bf-7f63-a6c0-1b19e2755de3', '01a2b75b-e2bf-7f63-a6c0-1b192c97423c', '01a2b75b-e2b1-78ec-b57c-953e2bac4c2e', 'acct_default', '2026-12-27', 'pending', '2026-12-27 12:15:25.566407+00', 1, 0, 1, '2026-12-27 11:56:22.086699+00', NULL, NULL, '2026-12-27 11:56:22.086699+00', NULL, NULL, NULL, NULL, '503 (server_error)', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e30d-79d0-8594-146110e46718', '01a2b75b-e30d-79d0-8594-146162812001', '01a2b75b-e2fd-7f32-9600-68f0f3bf75b0', 'acct_default', '2026-12-27', 'in_flight', '2026-12-27 11:56:22.161426+00', 1, 0, 1, '2026-12-27 11:56:22.171299+00', NULL, NULL, '2026-12-27 11:56:22.171299+00', '2026-12-27 11:56:22.177927+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e356-785e-90ab-ab4f5ea5bd77', '01a2b75b-e356-785e-90ab-ab4f5cc4c94c', '01a2b75b-e349-70f2-9297-b9c54c5fc0cf', 'acct_default', '2026-12-27', 'in_flight', '2026-12-27 11:56:22.232748+00', 1, 0, 1, '2026-12-27 11:56:22.237041+00', '01a2b75b-e35c-73bd-8de1-b5050ebc91e3', '2026-12-27 11:58:22.237041+00', '2026-12-27 11:56:22.237041+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e37b-7dea-967d-ea1a5f7c957c', '01a2b75b-e37b-7dea-967d-ea1a1f9fa2cd', '01a2b75b-d4c6-778e-a3e2-984886ee9dc2', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', '2026-12-27', 'pending', '2026-12-27 11:56:22.271396+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e399-7116-a9bc-c3cad849ecc4', '01a2b75b-e399-7116-a9bc-c3ca5f112f4b', '01a2b75b-d4c6-778e-a3e2-984886ee9dc2', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', '2026-12-27', 'pending', '2026-12-27 11:56:22.298384+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e3a1-7062-a2f6-88b7a8f053ce', '01a2b75b-e3a1-7062-a2f6-88b78d411823', '01a2b75b-d75f-7c3d-9e2b-3aab65477a7f', 'acct_01a2b75bd73f7744802e5e1a5bd1364d', '2026-12-27', 'pending', '2026-12-27 11:56:22.305869+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6a3a58c3b0', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6ab393ebc9', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-debb-72d6-9ff2-08d1c9bb9c3f', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '01a2b75b-dca0-78b4-bcb5-1cc481200f82', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.052032+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', NULL, '2026-12-27 11:56:21.088748+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.065939+00', 3.049528, 0.845, 0.067, 7.964, 14.017515, 200, '{"ok": true}', 'http://127.0.0.1:34531/github', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-debb-72d6-9ff2-08d1e8c142db', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '01a2b75b-dcf8-74a7-a7d9-82e470709504', 'acct_default', '2026-12-27', 'delivered', '2026-12-27 11:56:21.052032+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', NULL, '2026-12-27 11:56:21.088748+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.065957+00', 3.068293, 0.828, 0.029, 9.339, 15.433721, 200, '{"ok": true}', 'http://127.0.0.1:34531/stripe-rotating', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6aa5c2c8b2', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6a905e3281', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-789559b5092b', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-78959ae8d4f2', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-398383340ced', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-39837e7eab83', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb7d1d713ef', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d4621268bf15', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e4101601d6dd', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e410e1f0c97f', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e4103a2659c3', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e4109e4c19d1', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e41092114ea3', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e410a4aff8f4', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e410fba43134', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e410e41ea76b', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e41075ae6c13', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e656-7b20-8c96-e41039fba45d', '01a2b75b-e656-7b20-8c96-e410072c11f4', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:22.998985+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a1dd2f7738', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a13abef5e6', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a102d9782c', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a1a2354710', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a10e8a488a', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a1e2cbf176', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a136ba39b5', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a1908c5114', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a14db870f2', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e664-752a-8d04-70a129889dc3', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.01305+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e845e97335', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e8275d5d6e', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e83a8d6dfa', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e8035c01a1', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e8a77e11fc', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e817b4dbed', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e89b3f25c5', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e8966384d8', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e8cb84714a', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e671-7aa0-9abd-70e871aa05f4', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.02607+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0c5a0d4028', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0cd1912c19', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0c0cba0fe1', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0cae7c6be2', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0cce85eac6', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0c8f7952b3', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0cf34e5c73', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0ca608dba8', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0cd9f3d33a', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e687-73a6-b5f3-3b0c282967ac', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'pending', '2026-12-27 11:56:23.048529+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6afb500cdd', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6a64021865', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6ab3dd0a82', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6a5e3f5b53', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6a84dbd116', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e517-77ba-b41d-9c6ae73527dc', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.689118+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb663b0eeb3', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb6328a0705', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f0a6040472', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f0ce20a044', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f07b970417', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f0d8542dfe', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f0e39a532f', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f09f967728', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f084156108', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f0f3dfba0e', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f0ac53754b', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e52d-72d0-808b-71f0b3871a5e', '01a2b75b-e52d-72d0-808b-71f0722d25e7', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.703246+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-6493eaf9d5b5', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-64931cd4a04e', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-64930d780d1c', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-649364a14c11', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-6493539bd34d', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-6493095a21d5', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-649309a4760b', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-649321d3e7e8', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-64933b9975e5', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e53b-73b9-ad29-6493d38dd868', '01a2b75b-e53b-73b9-ad29-6493f2d75125', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.716473+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c7748f41f88', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c773ca33404', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c770bc14096', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c77a370bdab', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c77bf46c99a', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c779f2db825', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c774d613c94', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c771ef44ee8', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c77cadda021', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e543-7433-af58-9c776b67e873', '01a2b75b-e543-7433-af58-9c77ff90d1da', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.726072+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c0b4c87b4a', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c0dd566217', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c01777225d', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c0fda20f94', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c0b1ecdd79', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c01e68934b', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c0f63083ee', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c05ebf4f9c', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c0926a1479', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e55c-7070-9e6a-23c06df0f23d', '01a2b75b-e55c-7070-9e6a-23c0596660a3', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.749181+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-789518cfd3cd', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-78959dc84ff5', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-78957439c6a0', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-78959e0ba078', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-7895d407f1da', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-789512b6f835', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-789584053a91', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e568-79db-99bd-78955aa088ef', '01a2b75b-e568-79db-99bd-789599007de9', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.762148+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c0652cb04b', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c03a553967', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c05e7f98ad', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c0a4774175', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c0bf5b30d0', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c05810e209', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c0ee3b7b1d', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c0ee538ce9', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c02aff70ef', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e57d-7d6e-8054-b9c0788587cf', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.782107+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-581360821530', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-58137725a6cf', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-58139d05d08b', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-58132b713d9d', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-581335535ac0', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-5813bb5d16ec', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-5813f53e07cd', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-581339bc3f3c', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-58139e5c4232', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e58f-7a37-9e81-5813f990c581', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.800601+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0dedc35b68', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0dcda6fc2d', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0d7d060e8a', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0dd002281b', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0d0399dcb3', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0d53431441', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0d69b03a59', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0d91f1f699', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0d7c561dd7', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5a9-7244-9ff4-3e0da2d63eb6', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.826357+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61f2d6d649c', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61f954a8af8', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61f2e177b9b', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61f86749b4e', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61ffa165e21', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61f2254de94', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61ff5feb606', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61ffb4449d8', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61fa55a7dac', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5b6-7725-ac4c-c61f42d9b515', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.840845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-3983e7671b02', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-39837c9916a0', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-39832e3fc4cb', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-3983f34532dd', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-3983fe4f6385', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-39837ebb3169', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-3983029956aa', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5cb-75ec-ae9b-398379e842ba', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.861986+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be4a69be571', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be4de5ffe9b', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be450428fcb', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be4bd45eb81', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be491a9a767', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be470436c03', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be491ad00e5', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be4bfac40d9', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be487b8d739', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5e0-7ebb-9d26-5be465489f96', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.883498+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318b02351da3', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318b8f5262d8', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318b1fb71233', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318b8058e209', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318b97122428', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318bd38d9ea5', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318b33dee85e', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318b4be0f91e', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318bbe820d28', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e5f2-7436-a8a8-318b35772a90', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.899612+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fead23e91f', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fe68ef3be1', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fe9029a083', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fea17e5b62', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fe8d7a8ed5', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fedb7ebb69', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fe63e61dd1', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fef301752b', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fe3b9e94bd', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e604-7f93-be9e-78fe2337c37c', '01a2b75b-e604-7f93-be9e-78feec73cec5', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.91757+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb79f4cad5e', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb72e4c76c4', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb7db3294a9', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb7054d2abd', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb7cdb11f36', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb74aab439d', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb722478a2a', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb72335e2ec', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e608-7ed5-af0f-afb7301e8709', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.921371+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d4624ac59765', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d462e2c3f9e7', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d462b95fa84d', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d462dcc4f8fd', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d462960fa880', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d4624d4e509f', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d462ea7b2fa9', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d462c04c8756', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e60f-70f1-9c53-d462bfdf475f', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.931596+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e0317f4afe', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e0a948f750', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e0592d15e2', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e0e9285cbc', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e004af07a3', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e05fd516ed', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e0f750c266', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e0396f7769', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e015e0ae41', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e620-7130-9b0b-d6e0a63440b8', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.945084+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b971e03ecc', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b9b30e47c1', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b9184b9e64', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b9e25ee328', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b9d8487858', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b9522536f5', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b9f14a97e5', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b918b90003', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b957e462fd', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e62d-76a7-85af-e9b94fd59cdc', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.958438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259fe6af4a78', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259fb7035b0b', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259f0fb75373', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259ff0eff081', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259f0d3db6bd', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259f90a75055', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259f3436cc00', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259f20ec08b1', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259f8c73d1e0', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e634-75f7-a69a-259f93a3a0d2', '01a2b75b-e634-75f7-a69a-259f262eadb9', '01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.964816+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb6bad5ff7a', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb6879372ae', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb6c312a587', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb64acd9632', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb64258b1f6', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb644e98a69', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb65615d915', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e641-7bcb-b988-0bb612b55bb7', '01a2b75b-e641-7bcb-b988-0bb6df57f132', '01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', 'dead', '2026-12-27 11:56:22.97879+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', 'erased', NULL, NULL, NULL, '2026-12-27 11:56:23.057204+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e7c7-711b-afcf-b945f7d076a9', '01a2b75b-e7c7-711b-afcf-b9454bde849b', '01a2b75b-e7b8-707f-b9ee-0bf19bad65f7', 'acct_01a2b75be7a07241b8952e15445fb0a7', '2026-12-27', 'pending', '2026-12-27 11:56:23.376379+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e7f7-7c51-93dd-99c0769e0e4d', '01a2b75b-e7f7-7c51-93dd-99c08a80be03', '01a2b75b-d7ed-780a-a29e-19402e9affdb', 'acct_default', '2026-12-27', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, -213895327106646908, 1798372573061611, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e83f-7814-9be3-1ae5df970ce3', '01a2b75b-e83f-7814-9be3-1ae5fc272135', '01a2b75b-d7ed-780a-a29e-19402e9affdb', 'acct_default', '2026-12-27', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 4879498512570951780, 1798372573061612, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e847-7689-968a-176f9fe2b8cf', '01a2b75b-e847-7689-968a-176fe8d86323', '01a2b75b-d7ed-780a-a29e-19402e9affdb', 'acct_default', '2026-12-27', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 4879498512570951780, 1798372573061613, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e8f0-75d2-b361-106f704b0f55', '01a2b75b-e8f0-75d2-b361-106f78ed2b8f', '01a2b75b-e8cc-785e-9bba-3b3fb47813fc', 'acct_default', '2026-12-27', 'in_flight', '2026-12-27 11:56:23.671489+00', 1, 0, 1, '2026-12-27 11:56:23.6865+00', '01a2b75b-e906-74a2-852c-584bc24cd9cd', '2026-12-27 12:06:23.6865+00', '2026-12-27 11:56:23.6865+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e918-7578-a076-1361048e08cc', '01a2b75b-e918-7578-a076-136158c6ecfc', '01a2b75b-e8cc-785e-9bba-3b3fb47813fc', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:23.708733+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e95b-7dbf-b529-958bc8b2a75f', '01a2b75b-e95b-7dbf-b529-958bd0bbaae4', '01a2b75b-e939-7a6a-bdea-2bf11717e412', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:23.784245+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e973-770b-a86a-cce92c6cf12b', '01a2b75b-e973-770b-a86a-cce9d341a148', '01a2b75b-e939-7a6a-bdea-2bf11717e412', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:23.796454+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e979-70d0-b339-ed308b74eef1', '01a2b75b-e979-70d0-b339-ed3027d3ef00', '01a2b75b-e939-7a6a-bdea-2bf11717e412', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:23.802259+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-e9ed-7afc-af3e-46e8e13debc4', '01a2b75b-e9ed-7afc-af3e-46e896bc2ad5', '01a2b75b-e9d4-74b5-a0be-1aa6fcbcfd11', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:23.919691+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ea73-73eb-bd10-8096d84906e9', '01a2b75b-ea73-73eb-bd10-80966c34de86', '01a2b75b-ea4e-7dad-aa31-453326327efe', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.057706+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ea73-73eb-bd10-80962c60f4f6', '01a2b75b-ea73-73eb-bd10-80966c34de86', '01a2b75b-ea6a-75d4-8898-09aa91e557c6', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.057706+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ead1-7767-b3c4-b51f4e5d2b35', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '01a2b75b-dce5-7196-a9c5-b244bb7e8d73', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.14608+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ead1-7767-b3c4-b51fede627b6', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '01a2b75b-dcb9-73e5-a450-dba6749469e8', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.14608+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ead1-7767-b3c4-b51f13ba6d8f', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '01a2b75b-dc4e-77f1-9c78-73180980d876', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.14608+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ead1-7767-b3c4-b51fa1ab5c39', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '01a2b75b-dc88-70e3-8417-74146ded2039', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.14608+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ead1-7767-b3c4-b51f13674a32', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '01a2b75b-dca0-78b4-bcb5-1cc481200f82', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.14608+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ead1-7767-b3c4-b51f1b373b21', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '01a2b75b-dc65-7142-8cbc-2bf7e1ba1f85', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.14608+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ead1-7767-b3c4-b51f0d9c647a', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '01a2b75b-dd14-787d-97fa-cb3acf67f5b4', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.14608+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ead1-7767-b3c4-b51f589db3a2', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '01a2b75b-dccb-7460-925b-30f4971f5b4b', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.14608+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ead1-7767-b3c4-b51fd41dfc86', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '01a2b75b-dcf8-74a7-a7d9-82e470709504', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.14608+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eae0-7778-a037-13c7395177ed', '01a2b75b-eae0-7778-a037-13c79758e64a', '01a2b75b-dcb9-73e5-a450-dba6749469e8', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.161552+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eae0-7778-a037-13c7b85661a3', '01a2b75b-eae0-7778-a037-13c79758e64a', '01a2b75b-dc4e-77f1-9c78-73180980d876', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.161552+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eae0-7778-a037-13c720e47f7b', '01a2b75b-eae0-7778-a037-13c79758e64a', '01a2b75b-dc88-70e3-8417-74146ded2039', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.161552+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eae0-7778-a037-13c7efc1ee57', '01a2b75b-eae0-7778-a037-13c79758e64a', '01a2b75b-dca0-78b4-bcb5-1cc481200f82', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.161552+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eae0-7778-a037-13c7eb2decc1', '01a2b75b-eae0-7778-a037-13c79758e64a', '01a2b75b-dc65-7142-8cbc-2bf7e1ba1f85', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.161552+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eaff-724c-a54f-702e7b2d00d6', '01a2b75b-eaff-724c-a54f-702ebb8e52f0', '01a2b75b-dcb9-73e5-a450-dba6749469e8', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.19553+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eaff-724c-a54f-702ebd13d466', '01a2b75b-eaff-724c-a54f-702ebb8e52f0', '01a2b75b-dc4e-77f1-9c78-73180980d876', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.19553+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eaff-724c-a54f-702e155db227', '01a2b75b-eaff-724c-a54f-702ebb8e52f0', '01a2b75b-dc88-70e3-8417-74146ded2039', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.19553+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eaff-724c-a54f-702e258457d7', '01a2b75b-eaff-724c-a54f-702ebb8e52f0', '01a2b75b-dca0-78b4-bcb5-1cc481200f82', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.19553+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eaff-724c-a54f-702e7bc9049b', '01a2b75b-eaff-724c-a54f-702ebb8e52f0', '01a2b75b-dc65-7142-8cbc-2bf7e1ba1f85', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.19553+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eb0f-7f32-9150-a476a16eae7f', '01a2b75b-eb0f-7f32-9150-a476eecb9c8a', '01a2b75b-dda3-72a4-b3d9-ad2a7858a01e', 'acct_acme', '2026-12-27', 'pending', '2026-12-27 11:56:24.216456+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eb29-7f31-8c6a-3219ea97910d', '01a2b75b-eb29-7f31-8c6a-321972d658c8', '01a2b75b-ddbd-777e-984e-108b7bc7651f', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.235745+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eb29-7f31-8c6a-32198f2ecaf1', '01a2b75b-eb29-7f31-8c6a-321972d658c8', '01a2b75b-ddec-7c4b-8823-c8474e0b0c35', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.235745+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-eb29-7f31-8c6a-32198a5d0f39', '01a2b75b-eb29-7f31-8c6a-321972d658c8', '01a2b75b-ddd3-7151-bb0c-03568177c6bd', 'acct_default', '2026-12-27', 'pending', '2026-12-27 11:56:24.235745+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2b75b-ec10-76ca-bcb8-c3d5841b2ffa', '01a2b75b-ec10-76ca-bcb8-c3d5f71fc86d', '01a2b75b-eb3e-7a8e-8088-633eaf4d504d', 'acct_outbox', '2026-12-27', 'pending', '2026-12-27 11:56:24.468717+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-d7f4-7a82-bdb3-4c577b14816b', '2026-12-27 11:56:19.777842+00', '01a2b75b-d9c0-712b-ae61-e7ed1d3bf89e', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 1.001839, 0.436, 0.049, 3.75, 4.643938, 'http://127.0.0.1:34531/ordered', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Sun, 27 Dec 2026 11:56:19 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-df79-782f-b33b-56d460fb7e4f', '2026-12-27 11:56:21.254359+00', '01a2b75b-df82-71bc-bb52-7549c047ddba', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 2.375344, 0.366, 0.046, 2.416, 3.120883, 'http://127.0.0.1:34531/redriven', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Sun, 27 Dec 2026 11:56:21 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-df79-782f-b33b-56d460fb7e4f', '2026-12-27 11:56:21.340471+00', '01a2b75b-dfd8-7e6e-9e6d-69a5baabca7f', 2, 1, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 0.041798, 0.41, 0.057, 0.784, 1.515732, 'http://127.0.0.1:34531/redriven', false, 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-e015-76e5-9080-b675de90407f', '2026-12-27 11:56:21.4109+00', '01a2b75b-e01d-760c-a7ad-441377e6c075', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 5.427667, 0.536, 0.066, 0.288, 1.21029, 'http://127.0.0.1:34531/discarded', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Sun, 27 Dec 2026 11:56:21 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-e066-79e1-ae12-f4bde685490a', '2026-12-27 11:56:21.495243+00', '01a2b75b-e075-7ea3-a44f-271c8823ef41', 1, 0, 'retryable', '500 (server_error)', NULL, 500, NULL, '{"ok": true}', 1.219216, 0.366, 0.045, 0.636, 1.342387, 'http://127.0.0.1:34531/exhausted', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Sun, 27 Dec 2026 11:56:21 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-e066-79e1-ae12-f4bde685490a', '2026-12-27 11:56:21.563551+00', '01a2b75b-e0b9-79f8-b927-7c2c0b7a2fea', 2, 0, 'retryable', '500 (server_error)', NULL, 500, NULL, '{"ok": true}', 0.04828, 0.445, 0.066, 1.306, 2.017893, 'http://127.0.0.1:34531/exhausted', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Sun, 27 Dec 2026 11:56:21 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-e0fb-78da-abae-ee880279b92b', '2026-12-27 11:56:21.638823+00', '01a2b75b-e104-789f-9094-52149e828f47', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 1.106815, 0.5, 2.701, 1.2, 4.758693, 'http://127.0.0.1:34531/rejected', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Sun, 27 Dec 2026 11:56:21 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-e253-7fe0-819c-e493210e0785', '2026-12-27 11:56:21.986995+00', '01a2b75b-e25f-7fcb-aad9-f6eb1d425b9a', 1, 0, 'permanent', '410 (gone)', NULL, 410, NULL, '{"ok": true}', 1.09834, 0.458, 0.094, 5.52, 6.439575, 'http://127.0.0.1:34531/disabled', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Sun, 27 Dec 2026 11:56:21 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-e2bf-7f63-a6c0-1b19e2755de3', '2026-12-27 11:56:22.089865+00', '01a2b75b-e2c5-77d7-9885-3f66e16a93b1', 1, 0, 'retryable', '503 (server_error)', NULL, 503, NULL, '{"ok": true}', 3.165686, 0.514, 0.064, 7.589, 8.597512, 'http://127.0.0.1:34531/retrying', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Sun, 27 Dec 2026 11:56:22 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261227 VALUES ('01a2b75b-e30d-79d0-8594-146110e46718', '2026-12-27 11:56:22.172586+00', '01a2b75b-e317-7c74-a0e8-dfc55d19e34f', 1, 0, 'success', '200 (accepted)', NULL, 200, NULL, '{"ok": true}', 1.286823, 1.868, 0.118, 0.782, 3.107837, 'http://127.0.0.1:34531/explicit-ack', false, 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');















INSERT INTO public.endpoint_state VALUES ('01a2b75b-d4c6-778e-a3e2-984886ee9dc2', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:18.849517+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:18.849517+00', '2026-12-27 11:56:18.957479+00', '2026-12-27 11:56:17.80359+00', 1798372579, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-d75f-7c3d-9e2b-3aab65477a7f', 'closed', 0, 0, NULL, NULL, NULL, NULL, 99999, '2026-12-27 11:56:19.261562+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:19.261562+00', '2026-12-27 11:56:19.28454+00', '2026-12-27 11:56:18.254996+00', 1798372579, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-d7ed-780a-a29e-19402e9affdb', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:19.77684+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:19.77684+00', '2026-12-27 11:56:19.79677+00', '2026-12-27 11:56:18.765727+00', 1798372580, NULL, NULL, 0, NULL, '2026-12-27 11:56:19.79677+00', 1, '01a2b75b-d7f4-7a82-bdb3-4c577b14816b', NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-ddfe-722e-bc68-d3f8a09224b6', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-de0b-7e65-885b-af6cc03f8c38', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dda3-72a4-b3d9-ad2a7858a01e', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.12277+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.12277+00', '2026-12-27 11:56:21.129402+00', '2026-12-27 11:56:20.119557+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dd14-787d-97fa-cb3acf67f5b4', 'closed', 0, 0, NULL, NULL, NULL, NULL, 6.71695, '2026-12-27 11:56:21.062889+00', NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', '2026-12-27 11:56:20.052032+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dc65-7142-8cbc-2bf7e1ba1f85', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.062889+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', '2026-12-27 11:56:21.076947+00', '2026-12-27 11:56:20.052032+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dcf8-74a7-a7d9-82e470709504', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.062889+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', '2026-12-27 11:56:21.088748+00', '2026-12-27 11:56:20.052032+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dc4e-77f1-9c78-73180980d876', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.062889+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', '2026-12-27 11:56:21.088748+00', '2026-12-27 11:56:20.052032+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dce5-7196-a9c5-b244bb7e8d73', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.062889+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', '2026-12-27 11:56:21.088748+00', '2026-12-27 11:56:20.052032+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dca0-78b4-bcb5-1cc481200f82', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.062889+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', '2026-12-27 11:56:21.088748+00', '2026-12-27 11:56:20.052032+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dccb-7460-925b-30f4971f5b4b', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.062889+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', '2026-12-27 11:56:21.088748+00', '2026-12-27 11:56:20.052032+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dc88-70e3-8417-74146ded2039', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.062889+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', '2026-12-27 11:56:21.088748+00', '2026-12-27 11:56:20.052032+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-dcb9-73e5-a450-dba6749469e8', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.062889+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.062889+00', '2026-12-27 11:56:21.088748+00', '2026-12-27 11:56:20.052032+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-ddd3-7151-bb0c-03568177c6bd', 'closed', 0, 0, NULL, NULL, NULL, NULL, 9, '2026-12-27 11:56:21.17685+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.17685+00', '2026-12-27 11:56:21.185209+00', '2026-12-27 11:56:20.172761+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-ddec-7c4b-8823-c8474e0b0c35', 'closed', 0, 0, NULL, NULL, NULL, NULL, 9, '2026-12-27 11:56:21.17685+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.17685+00', '2026-12-27 11:56:21.195006+00', '2026-12-27 11:56:20.172761+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-ddbd-777e-984e-108b7bc7651f', 'closed', 0, 0, NULL, NULL, NULL, NULL, 9, '2026-12-27 11:56:21.17685+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.17685+00', '2026-12-27 11:56:21.195006+00', '2026-12-27 11:56:20.172761+00', 1798372581, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-df67-743c-9509-98a4e7f9a491', 'closed', 0, 0, NULL, NULL, NULL, NULL, 18.88445, '2026-12-27 11:56:21.340429+00', NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.259426+00', '2026-12-27 11:56:20.307688+00', 1798372581, '2026-12-27 11:56:21.307688+00', '2026-12-27 11:56:21.307689+00', 1, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e008-74e6-9310-7dc5152f9903', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.405472+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.405472+00', '2026-12-27 11:56:21.414826+00', '2026-12-27 11:56:20.398723+00', 1798372581, NULL, NULL, 0, NULL, '2026-12-27 11:56:21.414826+00', 1, '01a2b75b-e015-76e5-9080-b675de90407f', NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e05b-7ce1-8170-4e497d5183d1', 'closed', 2, 0, NULL, NULL, NULL, NULL, 18.69479, '2026-12-27 11:56:21.563503+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.563503+00', NULL, '2026-12-27 11:56:20.550019+00', 1798372582, NULL, NULL, 0, NULL, '2026-12-27 11:56:21.498753+00', 2, '01a2b75b-e066-79e1-ae12-f4bde685490a', NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e0e7-7d7d-ad73-7340dd4c286d', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.637716+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.637716+00', '2026-12-27 11:56:21.645921+00', '2026-12-27 11:56:20.631921+00', 1798372582, NULL, NULL, 0, NULL, '2026-12-27 11:56:21.645921+00', 1, '01a2b75b-e0fb-78da-abae-ee880279b92b', NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e144-73db-80e0-6096c4ca7e3d', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.750573+00', 'paused', NULL, NULL, NULL, 1798372582, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e185-73ab-97e0-af4d87d95213', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.891481+00', 'paused', NULL, NULL, NULL, 1798372582, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e204-7b99-9f7b-14aa26bd8935', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-27 11:56:21.955503+00', 'paused', NULL, NULL, NULL, 1798372582, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e245-7596-bcb3-a6ac81ccd2da', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:21.985897+00', NULL, NULL, '2026-12-27 11:56:22.061495+00', 'paused', '2026-12-27 11:56:21.985897+00', NULL, '2026-12-27 11:56:20.977847+00', 1798372582, NULL, NULL, 0, NULL, '2026-12-27 11:56:21.999109+00', 1, '01a2b75b-e253-7fe0-819c-e493210e0785', NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e2b1-78ec-b57c-953e2bac4c2e', 'closed', 1, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:22.086699+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:22.086699+00', NULL, '2026-12-27 11:56:21.082063+00', 1798372582, NULL, NULL, 0, NULL, '2026-12-27 11:56:22.100655+00', 1, '01a2b75b-e2bf-7f63-a6c0-1b19e2755de3', NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e2fd-7f32-9600-68f0f3bf75b0', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:22.171299+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:22.171299+00', '2026-12-27 11:56:22.177927+00', '2026-12-27 11:56:21.161426+00', 1798372582, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e349-70f2-9297-b9c54c5fc0cf', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-27 11:56:22.237041+00', NULL, NULL, NULL, NULL, '2026-12-27 11:56:22.237041+00', NULL, '2026-12-27 11:56:21.232748+00', 1798372582, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e418-7513-96a4-f43544badefd', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e437-7730-b3b4-da3943826caa', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e467-72e4-883d-9275c0ecad78', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e487-7c50-b999-9c07ad59452d', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e7b8-707f-b9ee-0bf19bad65f7', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e8cc-785e-9bba-3b3fb47813fc', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e939-7a6a-bdea-2bf11717e412', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e98b-730c-9d8e-1074b6281f54', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e9c1-7b16-95c5-ce3ecd4c1224', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-e9d4-74b5-a0be-1aa6fcbcfd11', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-ea4e-7dad-aa31-453326327efe', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-ea6a-75d4-8898-09aa91e557c6', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2b75b-eb3e-7a8e-8088-633eaf4d504d', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2b75b-d4c6-778e-a3e2-984886ee9dc2', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'shop', 'http://127.0.0.1:34531/shop', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'active', NULL, '01a2b75b-d4c6-7a79-8c18-41179abb2e90', NULL, NULL, 1, '2026-12-27 11:56:18.502854+00', '2026-12-27 11:56:18.502854+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-d75f-7c3d-9e2b-3aab65477a7f', 'acct_01a2b75bd73f7744802e5e1a5bd1364d', '127.0.0.1-680eb3', 'http://127.0.0.1:34531/svix', 'http', '{*}', 100000, 100000, 32, 30, '{"preset": "svix"}', 'response', 'svix', '{"X-Api-Key": "***"}', 'active', NULL, '01a2b75b-d75f-7cf9-8512-452ebffe8055', NULL, NULL, 1, '2026-12-27 11:56:19.167222+00', '2026-12-27 11:56:19.167222+00', NULL, NULL, 'all', '{}', 'POST', NULL, '{}', NULL, NULL, '41d5c6c0-f449-411a-8128-5167c5f839b8', true, NULL, 432000, 'skip', NULL, false, '{}', '{eu}', 'eu', 'ep_1srOrx2ZWZBpBUvZwXKQmoEYga2', 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-d7ed-780a-a29e-19402e9affdb', 'acct_default', 'ordered', 'http://127.0.0.1:34531/ordered', 'http', '{step.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-d7ed-7002-8d4c-f17d052060c2', NULL, NULL, 1, '2026-12-27 11:56:19.309974+00', '2026-12-27 11:56:19.309974+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'key', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dc4e-77f1-9c78-73180980d876', 'acct_default', 'relay', 'http://127.0.0.1:34531/relay', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-dc4e-7935-9c44-f61b144d2d82', NULL, NULL, 1, '2026-12-27 11:56:20.4317+00', '2026-12-27 11:56:20.4317+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dc65-7142-8cbc-2bf7e1ba1f85', 'acct_default', 'standard', 'http://127.0.0.1:34531/standard', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'standard', '{}', 'active', NULL, '01a2b75b-dc65-7b34-948d-b694af9907f2', NULL, NULL, 1, '2026-12-27 11:56:20.453774+00', '2026-12-27 11:56:20.453774+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dc88-70e3-8417-74146ded2039', 'acct_default', 'stripe', 'http://127.0.0.1:34531/stripe', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'stripe', '{}', 'active', NULL, '01a2b75b-dc88-7903-bccd-26205c0c112a', NULL, NULL, 1, '2026-12-27 11:56:20.488979+00', '2026-12-27 11:56:20.488979+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dca0-78b4-bcb5-1cc481200f82', 'acct_default', 'github', 'http://127.0.0.1:34531/github', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'github', '{}', 'active', NULL, '01a2b75b-dca0-7f09-af54-e6709cebbd57', NULL, NULL, 1, '2026-12-27 11:56:20.512812+00', '2026-12-27 11:56:20.512812+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dcb9-73e5-a450-dba6749469e8', 'acct_default', 'none', 'http://127.0.0.1:34531/none', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'none', '{}', 'active', NULL, '01a2b75b-dcb9-7527-9ac3-1343e9372ce7', NULL, NULL, 1, '2026-12-27 11:56:20.53762+00', '2026-12-27 11:56:20.53762+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dd14-787d-97fa-cb3acf67f5b4', 'acct_default', 'customized', 'http://127.0.0.1:34531/customized', 'http', '{order.paid,refund.*}', 12.5, 8, 3, 45, '{"preset": "patient"}', 'response', 'relay', '{"X-Region": "***", "X-Api-Key": "***"}', 'active', NULL, '01a2b75b-dd14-752b-99a9-0e9a46acd730', NULL, NULL, 2, '2026-12-27 11:56:20.630161+00', '2026-12-27 11:56:20.716414+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, 'ae0fb27d-3f48-43b1-9b49-848ae1b4b328', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dda3-72a4-b3d9-ad2a7858a01e', 'acct_acme', 'acme-ledger', 'http://127.0.0.1:34531/acme-ledger', 'http', '{invoice.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-dda3-7c5a-9691-8ac606152582', NULL, NULL, 1, '2026-12-27 11:56:20.771706+00', '2026-12-27 11:56:20.771706+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-ddbd-777e-984e-108b7bc7651f', 'acct_default', 'telegram', 'telegram://-1001', 'telegram', '{alert.*}', 0.33, 10, 1, NULL, '{"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}', 'response', 'none', '{}', 'active', NULL, '01a2b75b-ddbd-7344-ac28-a19c9bb65d16', NULL, NULL, 1, '2026-12-27 11:56:20.797515+00', '2026-12-27 11:56:20.797515+00', NULL, '\x3d95820ef23cf76fa8235a9e45574dcf5e17d3b639407a56d7c18389fe9b3f4f', 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-ddd3-7151-bb0c-03568177c6bd', 'acct_default', 'discord', 'discord://4711', 'discord', '{alert.*}', 2, 10, 1, NULL, '{"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}', 'response', 'none', '{}', 'active', NULL, '01a2b75b-ddd3-7445-a310-6abef58b8ef5', NULL, NULL, 1, '2026-12-27 11:56:20.819291+00', '2026-12-27 11:56:20.819291+00', NULL, '\x524551c420108ddc59af8d7a96f5901239d660baebdfc371aa9847ece6c29eb8', 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-ddec-7c4b-8823-c8474e0b0c35', 'acct_default', 'slack', 'slack://T0123/B0456', 'slack', '{alert.*}', 1, 10, 1, NULL, '{"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}', 'response', 'none', '{}', 'active', NULL, '01a2b75b-ddec-76a7-9cc0-4953effd9536', NULL, NULL, 1, '2026-12-27 11:56:20.844757+00', '2026-12-27 11:56:20.844757+00', NULL, '\xdad82dca71d20e7036299cb62e3e622a8fe96731d26b094d7fe8e0c3b9ccaab1', 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-ddfe-722e-bc68-d3f8a09224b6', 'acct_default', 'probes', 'http://127.0.0.1:34531/probes', 'http', '{probe.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-ddfe-716f-a735-38a167acf02e', NULL, NULL, 1, '2026-12-27 11:56:20.86294+00', '2026-12-27 11:56:20.86294+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-de0b-7e65-885b-af6cc03f8c38', 'acct_acme', 'probes', 'http://127.0.0.1:34531/probes', 'http', '{probe.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-de0b-77c8-baf6-54531d7e2612', NULL, NULL, 1, '2026-12-27 11:56:20.875617+00', '2026-12-27 11:56:20.875617+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-df67-743c-9509-98a4e7f9a491', 'acct_default', 'redriven', 'http://127.0.0.1:34531/redriven', 'http', '{redriven.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-df67-7077-87da-e8b3daff5f8b', NULL, NULL, 1, '2026-12-27 11:56:21.223929+00', '2026-12-27 11:56:21.223929+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e008-74e6-9310-7dc5152f9903', 'acct_default', 'discarded', 'http://127.0.0.1:34531/discarded', 'http', '{discarded.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-e008-7e29-98c7-d5811a366f81', NULL, NULL, 1, '2026-12-27 11:56:21.384863+00', '2026-12-27 11:56:21.384863+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e05b-7ce1-8170-4e497d5183d1', 'acct_default', 'exhausted', 'http://127.0.0.1:34531/exhausted', 'http', '{exhausted.event}', 10, 20, 32, NULL, '{"base_seconds": 0.05, "max_attempts": 2}', 'response', 'relay', '{}', 'active', NULL, '01a2b75b-e05b-7fc9-b48d-3d3e39b9b4d5', NULL, NULL, 1, '2026-12-27 11:56:21.469766+00', '2026-12-27 11:56:21.469766+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e0e7-7d7d-ad73-7340dd4c286d', 'acct_default', 'rejected', 'http://127.0.0.1:34531/rejected', 'http', '{rejected.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-e0e7-7983-8db5-bd3051c99720', NULL, NULL, 1, '2026-12-27 11:56:21.608145+00', '2026-12-27 11:56:21.608145+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dccb-7460-925b-30f4971f5b4b', 'acct_default', 'relay-rotating', 'http://127.0.0.1:34531/relay-rotating', 'http', '{order.paid}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-ea95-7b94-81bf-865953621997', '01a2b75b-dccb-707d-8cc6-755b522fb320', '2026-12-28 11:56:24.087203+00', 2, '2026-12-27 11:56:20.555647+00', '2026-12-27 11:56:24.087203+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dce5-7196-a9c5-b244bb7e8d73', 'acct_default', 'standard-rotating', 'http://127.0.0.1:34531/standard-rotating', 'http', '{order.paid}', 10, 20, 32, NULL, NULL, 'response', 'standard', '{}', 'active', NULL, '01a2b75b-eaa8-7e55-8ca9-1e2549103a54', '01a2b75b-dce5-7f32-be21-366ba517d53f', '2026-12-28 11:56:24.104909+00', 2, '2026-12-27 11:56:20.583608+00', '2026-12-27 11:56:24.104909+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-dcf8-74a7-a7d9-82e470709504', 'acct_default', 'stripe-rotating', 'http://127.0.0.1:34531/stripe-rotating', 'http', '{order.paid}', 10, 20, 32, NULL, NULL, 'response', 'stripe', '{}', 'active', NULL, '01a2b75b-eac1-7e40-ae50-8708b07680ed', '01a2b75b-dcf8-720e-9210-01abe248b1f0', '2026-12-28 11:56:24.129724+00', 2, '2026-12-27 11:56:20.603625+00', '2026-12-27 11:56:24.129724+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e144-73db-80e0-6096c4ca7e3d', 'acct_default', 'removed', 'http://127.0.0.1:34531/removed', 'http', '{removed.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2b75b-e144-7554-8ce6-77c01fd7d904', NULL, NULL, 3, '2026-12-27 11:56:21.700928+00', '2026-12-27 11:56:21.753301+00', '2026-12-27 11:56:21.753301+00', NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e185-73ab-97e0-af4d87d95213', 'acct_default', 'stays-paused', 'http://127.0.0.1:34531/stays-paused', 'http', '{stays-paused.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2b75b-e185-764e-89df-216077442f74', NULL, NULL, 2, '2026-12-27 11:56:21.780038+00', '2026-12-27 11:56:21.867297+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e204-7b99-9f7b-14aa26bd8935', 'acct_default', 'paused', 'http://127.0.0.1:34531/paused', 'http', '{paused.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2b75b-e204-7049-9e62-f5749e18bc92', NULL, NULL, 2, '2026-12-27 11:56:21.892586+00', '2026-12-27 11:56:21.918899+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e245-7596-bcb3-a6ac81ccd2da', 'acct_default', 'disabled', 'http://127.0.0.1:34531/disabled', 'http', '{disabled.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'disabled', 'the endpoint returned 410 Gone', '01a2b75b-e245-7ef1-a8bb-0f02fbd3fc34', NULL, NULL, 2, '2026-12-27 11:56:21.957577+00', '2026-12-27 11:56:21.999109+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e2b1-78ec-b57c-953e2bac4c2e', 'acct_default', 'retrying', 'http://127.0.0.1:34531/retrying', 'http', '{retrying.event}', 10, 20, 32, NULL, '{"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}', 'response', 'relay', '{}', 'active', NULL, '01a2b75b-e2b1-7e9b-96e0-e35ad4622d7a', NULL, NULL, 1, '2026-12-27 11:56:22.066107+00', '2026-12-27 11:56:22.066107+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e2fd-7f32-9600-68f0f3bf75b0', 'acct_default', 'explicit-ack', 'http://127.0.0.1:34531/explicit-ack', 'http', '{explicit-ack.event}', 10, 20, 32, NULL, NULL, 'explicit', 'relay', '{}', 'active', NULL, '01a2b75b-e2fd-7e1e-8f90-1a7451b371eb', NULL, NULL, 1, '2026-12-27 11:56:22.141544+00', '2026-12-27 11:56:22.141544+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e349-70f2-9297-b9c54c5fc0cf', 'acct_default', 'in-flight', 'http://127.0.0.1:34531/in-flight', 'http', '{in-flight.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-e349-751b-8e49-6364acb3a1b3', NULL, NULL, 1, '2026-12-27 11:56:22.217488+00', '2026-12-27 11:56:22.217488+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-0', 'http://127.0.0.1:34531/erasing-0', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e3d2-7d55-a94c-9784e34dcef3', NULL, NULL, 2, '2026-12-27 11:56:22.354317+00', '2026-12-27 11:56:22.3692+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-1', 'http://127.0.0.1:34531/erasing-1', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e3f2-7070-b13c-c39c1a36e15c', NULL, NULL, 2, '2026-12-27 11:56:22.386749+00', '2026-12-27 11:56:22.407134+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e418-7513-96a4-f43544badefd', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-2', 'http://127.0.0.1:34531/erasing-2', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e418-722a-b4ac-7ee7713ef148', NULL, NULL, 2, '2026-12-27 11:56:22.425122+00', '2026-12-27 11:56:22.439669+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e437-7730-b3b4-da3943826caa', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-3', 'http://127.0.0.1:34531/erasing-3', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e438-764c-96c0-771d80df58ad', NULL, NULL, 2, '2026-12-27 11:56:22.456152+00', '2026-12-27 11:56:22.481994+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e467-72e4-883d-9275c0ecad78', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-4', 'http://127.0.0.1:34531/erasing-4', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e467-7519-a8a3-694f247efa30', NULL, NULL, 2, '2026-12-27 11:56:22.504045+00', '2026-12-27 11:56:22.520693+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e487-7c50-b999-9c07ad59452d', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-5', 'http://127.0.0.1:34531/erasing-5', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e487-7aaa-abf5-a98d2306f298', NULL, NULL, 2, '2026-12-27 11:56:22.536005+00', '2026-12-27 11:56:22.545204+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e49b-7b0a-81da-e24e775bf0d2', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-6', 'http://127.0.0.1:34531/erasing-6', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e49b-7eda-84b8-b5a4e9c0b53b', NULL, NULL, 2, '2026-12-27 11:56:22.555982+00', '2026-12-27 11:56:22.56952+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-7', 'http://127.0.0.1:34531/erasing-7', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e4bc-7f42-8445-1c6f9d5155cb', NULL, NULL, 2, '2026-12-27 11:56:22.589122+00', '2026-12-27 11:56:22.605713+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-8', 'http://127.0.0.1:34531/erasing-8', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e4e4-7c76-b4c9-70fc900aa81e', NULL, NULL, 2, '2026-12-27 11:56:22.628416+00', '2026-12-27 11:56:22.646316+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'acct_01a2b75be3c477de976135d404d51e66', 'erasing-9', 'http://127.0.0.1:34531/erasing-9', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2b75b-e500-7dd7-a9f7-0c71af656eaa', NULL, NULL, 2, '2026-12-27 11:56:22.656628+00', '2026-12-27 11:56:22.671797+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e7b8-707f-b9ee-0bf19bad65f7', 'acct_01a2b75be7a07241b8952e15445fb0a7', 'deleted', 'http://127.0.0.1:34531/deleted', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'active', NULL, '01a2b75b-e7b8-71c4-8cba-6b1e43fef276', NULL, NULL, 2, '2026-12-27 11:56:23.352938+00', '2026-12-27 11:56:23.400578+00', '2026-12-27 11:56:23.400578+00', NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e8cc-785e-9bba-3b3fb47813fc', 'acct_default', 'pull', '', 'pull', '{job.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-e8cc-702c-b4a8-038f302f47fd', NULL, NULL, 1, '2026-12-27 11:56:23.628994+00', '2026-12-27 11:56:23.628994+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, 604800, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e939-7a6a-bdea-2bf11717e412', 'acct_default', 'holds-payments', 'http://127.0.0.1:34531/holds-payments', 'http', '{payment.made}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2b75b-e939-749c-90cf-ce770a24af8d', NULL, NULL, 2, '2026-12-27 11:56:23.738089+00', '2026-12-27 11:56:23.76421+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e98b-730c-9d8e-1074b6281f54', 'acct_default', 'replayed', 'http://127.0.0.1:34531/replayed', 'http', '{payment.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-e98b-72a4-b015-ed02561bcdd9', NULL, NULL, 1, '2026-12-27 11:56:23.819438+00', '2026-12-27 11:56:23.819438+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', '{"data": {"amount": {"$gte": 100}}}', false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e9c1-7b16-95c5-ce3ecd4c1224', 'acct_default', 'filtered', 'http://127.0.0.1:34531/probes', 'http', '{quote.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-e9c1-78fe-a868-f2f88701cd86', NULL, NULL, 1, '2026-12-27 11:56:23.876095+00', '2026-12-27 11:56:23.876095+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', '{"data": {"amount": {"$gte": 100}}}', false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-e9d4-74b5-a0be-1aa6fcbcfd11', 'acct_default', 'oauth2', 'http://127.0.0.1:34531/oauth2', 'http', '{oauth2.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-e9d4-7624-96fb-5207bb9044ab', NULL, NULL, 1, '2026-12-27 11:56:23.893465+00', '2026-12-27 11:56:23.893465+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, '{"scopes": ["hooks.write"], "client_id": "relay", "token_url": "http://127.0.0.1:34531/oauth/token", "client_secret": "***"}', 'b4f16d6e-af60-4595-8d70-087c0ae8aaab', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-ea4e-7dad-aa31-453326327efe', 'acct_default', 'mtls', 'https://127.0.0.1:34531/mtls', 'http', '{secured.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-ea4e-7cf8-b014-c8bb8c408c27', NULL, NULL, 1, '2026-12-27 11:56:24.015182+00', '2026-12-27 11:56:24.015182+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', '{"ca": "-----BEGIN CERTIFICATE-----\nMIIBPDCB46ADAgECAhQmJbrJa6Zv6uuQg5Q6Uu4W32GRUDAKBggqhkjOPQQDAjAT\nMREwDwYDVQQDDAhyZWNlaXZlcjAgFw0wMDAxMDEwMDAwMDBaGA85OTk5MDEwMTAw\nMDAwMFowEzERMA8GA1UEAwwIcmVjZWl2ZXIwWTATBgcqhkjOPQIBBggqhkjOPQMB\nBwNCAAQfYl248l8utEup0vGpk+ohicNvSANVZ3vdZvOey5rFlSri6dr+pHgBo3hs\nSH2t1Ri8wQLSgNKiU+5sW2SuL1l7oxMwETAPBgNVHREECDAGhwR/AAABMAoGCCqG\nSM49BAMCA0gAMEUCIQCO7vFhDqbo0Vtg0JS1PRXqHXLWjj6Gf1JT7Jf3+398lgIg\ne/cipEDAWRiWN3yc+O1Xmbj5aVoXxHvdmvOG0syaflk=\n-----END CERTIFICATE-----\n", "client_key": "***", "client_certificate": "-----BEGIN CERTIFICATE-----\nMIIBODCB36ADAgECAhQCEKBqtM4ZcZSuWM5CWuMZ0/RnvjAKBggqhkjOPQQDAjAR\nMQ8wDQYDVQQDDAZjbGllbnQwIBcNMDAwMTAxMDAwMDAwWhgPOTk5OTAxMDEwMDAw\nMDBaMBExDzANBgNVBAMMBmNsaWVudDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA\nBHU1uZ3UxDtz4e0wbaHCBoIaq4HFQGulnK47/qtiypigL4BGW39wSjqkOFo5WVTg\n+moHzD4NgN1h8zCICpW0N3KjEzARMA8GA1UdEQQIMAaHBH8AAAEwCgYIKoZIzj0E\nAwIDSAAwRQIhAJVutjdMOtcVy7vJXkddW1DELOhupi8hs5rcVoAcT2MNAiAJq2ym\nsl0tuHRMiA8gjPQuR4moL+YUX0C1tTLxM+1cxw==\n-----END CERTIFICATE-----\n"}', NULL, 'e18facad-614e-4ea1-b297-9413e0b78e5d', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-ea6a-75d4-8898-09aa91e557c6', 'acct_default', 'url-token', 'http://127.0.0.1:34531/url-token?token=***', 'http', '{secured.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2b75b-ea6a-7ca1-ac1b-dbce7ca00769', NULL, NULL, 1, '2026-12-27 11:56:24.043058+00', '2026-12-27 11:56:24.043058+00', NULL, NULL, 'any', '{200}', 'PUT', 'Has a credential in its URL', '{"team": "billing"}', NULL, NULL, '4908f424-7ab4-4287-80ae-8454f11b1ee6', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.endpoints VALUES ('01a2b75b-eb3e-7a8e-8088-633eaf4d504d', 'acct_outbox', 'outbox', 'http://127.0.0.1:34531/outbox', 'http', '{*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2b75b-eb3e-7e1b-be6e-4e301374ef0f', NULL, NULL, 2, '2026-12-27 11:56:24.254267+00', '2026-12-27 11:56:24.272933+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block');
INSERT INTO public.erasures VALUES ('01a2b75b-d6c3-74a3-8d34-e85f883cd6d0', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', NULL, 1, 1, 1, '2026-12-27 11:56:19.012161+00', '2026-12-27 11:56:19.077516+00', '2026-12-27 11:56:19.077516+00');
INSERT INTO public.erasures VALUES ('01a2b75b-e690-70e6-9a5a-3a71e5d2b4e8', 'acct_01a2b75be3c477de976135d404d51e66', '\xd881655ad0cc037085efc9a0b3a49173d2d2df2411c2cb09530a1b79c09cf730', 26, 24, 20, '2026-12-27 11:56:23.057204+00', '2026-12-27 11:56:23.087198+00', NULL);
INSERT INTO public.event_buckets VALUES ('acct_01a2b75bd4657ac588f2d00f01d3ac04', 999, '2026-12-27 11:56:22.298384+00');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2b75b-e399-7116-a9bc-c3ca5f112f4b', 2, 'acct_01a2b75bd4657ac588f2d00f01d3ac04', '\x592f8276591177f3383850cf280e19ad4116c907249aaa18c4618cbf93410644');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2b75b-e656-7b20-8c96-e410072c11f4', 23, 'acct_01a2b75be3c477de976135d404d51e66', '\xd881655ad0cc037085efc9a0b3a49173d2d2df2411c2cb09530a1b79c09cf730');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2b75b-e664-752a-8d04-70a1ca32e2e5', 24, 'acct_01a2b75be3c477de976135d404d51e66', '\xd881655ad0cc037085efc9a0b3a49173d2d2df2411c2cb09530a1b79c09cf730');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', 25, 'acct_01a2b75be3c477de976135d404d51e66', '\xd881655ad0cc037085efc9a0b3a49173d2d2df2411c2cb09530a1b79c09cf730');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', 26, 'acct_01a2b75be3c477de976135d404d51e66', '\xd881655ad0cc037085efc9a0b3a49173d2d2df2411c2cb09530a1b79c09cf730');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2b75b-ec10-76ca-bcb8-c3d5f71fc86d', 27, 'acct_outbox', '\x5056f495b639105480bf9f8f223513bcaf7369b3b549e5f56584fdf35ec5de81');
INSERT INTO public.event_types VALUES ('acct_saas', 'user.updated', 'A user changed.', '\x7b226964223a317d', false, false, NULL, '{}', NULL, '2026-12-27 11:56:18.443025+00', '2026-12-27 11:56:18.443025+00');
INSERT INTO public.event_types VALUES ('acct_saas', 'invoice.sent', 'Sent', NULL, false, false, '\x7b2231223a7b2274797065223a226f626a656374227d7d', '{beta}', 'billing', '2026-12-27 11:56:19.102041+00', '2026-12-27 11:56:19.102041+00');
INSERT INTO public.heartbeats VALUES ('01a2b75b-cd8f-7e92-b573-dd592f89663a', 'dispatcher', '2026-12-27 11:56:21.844654+00');
INSERT INTO public.idempotency_keys VALUES ('acct_01a2b75bd73f7744802e5e1a5bd1364d', 'org:backend', 'msg 8cba50c597213a312cc7744fc81f562a', '\x', '01a2b75b-d7b4-75e7-8d0a-9a1afa2445a0', '2026-12-27', '\x7b22726563656970745f6964223a227263705f3031613262373562643762343735653738643061396131616661323434356130222c226576656e745f6964223a2264656c697665726564222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32375431313a35363a31392e3235325a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132623735622d643762342d373565372d386430612d396131616364613965303535222c22656e64706f696e745f6964223a2265705f3031613262373562643735663763336439653262336161623635343737613766222c22636f6e73756d6572223a223132372e302e302e312d363830656233227d5d7d', '2026-12-28 11:56:19.254996+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'billing', 'signed-1', '\xddbeb31a761a63b854d6787eeabe948718c0e1314ccd33e197241a926a6fcca2', '01a2b75b-de70-7ef5-b22e-0aacdbc25ff9', '2026-12-27', '\x7b22726563656970745f6964223a227263705f3031613262373562646537303765663562323265306161636462633235666639222c226576656e745f6964223a227369676e65642d31222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32375431313a35363a32302e3937365a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132623735622d646537302d376566352d623232652d306161636466663332363334222c22656e64706f696e745f6964223a2265705f3031613262373562646431343738376439376661636233616366363766356234222c22636f6e73756d6572223a22637573746f6d697a6564227d5d7d', '2026-12-28 11:56:21.000858+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'key:ops', 'order-1', '\xb11fc03d1421542895803198750f4b4171f7f2c0490f5e5a0eb4dc440ed64b20', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', '2026-12-27', '\x7b22726563656970745f6964223a227263705f3031613262373562646562623732643639666632303864313334336131386437222c226576656e745f6964223a226f726465722d31222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32375431313a35363a32312e3035315a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132623735622d646562622d373264362d396666322d303864313437336636306561222c22656e64706f696e745f6964223a2265705f3031613262373562646365353731393661396335623234346262376538643733222c22636f6e73756d6572223a227374616e646172642d726f746174696e67227d2c7b226964223a2230316132623735622d646562622d373264362d396666322d303864313932363735666537222c22656e64706f696e745f6964223a2265705f3031613262373562646362393733653561343530646261363734393436396538222c22636f6e73756d6572223a226e6f6e65227d2c7b226964223a2230316132623735622d646562622d373264362d396666322d303864313935656635663465222c22656e64706f696e745f6964223a2265705f3031613262373562646334653737663139633738373331383039383064383736222c22636f6e73756d6572223a2272656c6179227d2c7b226964223a2230316132623735622d646562622d373264362d396666322d303864316162393333343135222c22656e64706f696e745f6964223a2265705f3031613262373562646338383730653338343137373431343664656432303339222c22636f6e73756d6572223a22737472697065227d2c7b226964223a2230316132623735622d646562622d373264362d396666322d303864316339626239633366222c22656e64706f696e745f6964223a2265705f3031613262373562646361303738623462636235316363343831323030663832222c22636f6e73756d6572223a22676974687562227d2c7b226964223a2230316132623735622d646562622d373264362d396666322d303864313033366562346432222c22656e64706f696e745f6964223a2265705f3031613262373562646336353731343238636263326266376531626131663835222c22636f6e73756d6572223a227374616e64617264227d2c7b226964223a2230316132623735622d646562622d373264362d396666322d303864313963636131356130222c22656e64706f696e745f6964223a2265705f3031613262373562646431343738376439376661636233616366363766356234222c22636f6e73756d6572223a22637573746f6d697a6564227d2c7b226964223a2230316132623735622d646562622d373264362d396666322d303864313038656662303066222c22656e64706f696e745f6964223a2265705f3031613262373562646363623734363039323562333066343937316635623462222c22636f6e73756d6572223a2272656c61792d726f746174696e67227d2c7b226964223a2230316132623735622d646562622d373264362d396666322d303864316538633134326462222c22656e64706f696e745f6964223a2265705f3031613262373562646366383734613761376439383265343730373039353034222c22636f6e73756d6572223a227374726970652d726f746174696e67227d5d7d', '2026-12-28 11:56:21.052032+00');
INSERT INTO public.idempotency_keys VALUES ('acct_01a2b75bd73f7744802e5e1a5bd1364d', 'org:backend', 'msg 46b9260f503d069681ba5053adc065f5', '\x', '01a2b75b-e3a1-7062-a2f6-88b78d411823', '2026-12-27', '\x7b22726563656970745f6964223a227263705f3031613262373562653361313730363261326636383862373864343131383233222c226576656e745f6964223a2270656e64696e67222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32375431313a35363a32322e3330355a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132623735622d653361312d373036322d613266362d383862376138663035336365222c22656e64706f696e745f6964223a2265705f3031613262373562643735663763336439653262336161623635343737613766222c22636f6e73756d6572223a223132372e302e302e312d363830656233227d5d7d', '2026-12-28 11:56:22.305869+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'key:ops', 'order-2', '\xb6dfb9bc2899797818498fbfef24addfa26c7692f5b107f7d48e2673d85dff43', '01a2b75b-ead1-7767-b3c4-b51f7d968414', '2026-12-27', '\x7b22726563656970745f6964223a227263705f3031613262373562656164313737363762336334623531663764393638343134222c226576656e745f6964223a226f726465722d32222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32375431313a35363a32342e3134355a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132623735622d656164312d373736372d623363342d623531663465356432623335222c22656e64706f696e745f6964223a2265705f3031613262373562646365353731393661396335623234346262376538643733222c22636f6e73756d6572223a227374616e646172642d726f746174696e67227d2c7b226964223a2230316132623735622d656164312d373736372d623363342d623531666564653632376236222c22656e64706f696e745f6964223a2265705f3031613262373562646362393733653561343530646261363734393436396538222c22636f6e73756d6572223a226e6f6e65227d2c7b226964223a2230316132623735622d656164312d373736372d623363342d623531663133626136643866222c22656e64706f696e745f6964223a2265705f3031613262373562646334653737663139633738373331383039383064383736222c22636f6e73756d6572223a2272656c6179227d2c7b226964223a2230316132623735622d656164312d373736372d623363342d623531666131616235633339222c22656e64706f696e745f6964223a2265705f3031613262373562646338383730653338343137373431343664656432303339222c22636f6e73756d6572223a22737472697065227d2c7b226964223a2230316132623735622d656164312d373736372d623363342d623531663133363734613332222c22656e64706f696e745f6964223a2265705f3031613262373562646361303738623462636235316363343831323030663832222c22636f6e73756d6572223a22676974687562227d2c7b226964223a2230316132623735622d656164312d373736372d623363342d623531663162333733623231222c22656e64706f696e745f6964223a2265705f3031613262373562646336353731343238636263326266376531626131663835222c22636f6e73756d6572223a227374616e64617264227d2c7b226964223a2230316132623735622d656164312d373736372d623363342d623531663064396336343761222c22656e64706f696e745f6964223a2265705f3031613262373562646431343738376439376661636233616366363766356234222c22636f6e73756d6572223a22637573746f6d697a6564227d2c7b226964223a2230316132623735622d656164312d373736372d623363342d623531663538396462336132222c22656e64706f696e745f6964223a2265705f3031613262373562646363623734363039323562333066343937316635623462222c22636f6e73756d6572223a2272656c61792d726f746174696e67227d2c7b226964223a2230316132623735622d656164312d373736372d623363342d623531666434316466633836222c22656e64706f696e745f6964223a2265705f3031613262373562646366383734613761376439383265343730373039353034222c22636f6e73756d6572223a227374726970652d726f746174696e67227d5d7d', '2026-12-28 11:56:24.14608+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'key:ops', 'cloudevent-d28070388cce440c0b4df7b165496ac6113d5b8fb9b8db35a068356942a4eac2', '\xc5e28f187b650497d79e1130815dcaa02c3d988b2b60dac901319f3078cbe37a', '01a2b75b-eaff-724c-a54f-702ebb8e52f0', '2026-12-27', '\x7b22726563656970745f6964223a227263705f3031613262373562656166663732346361353466373032656262386535326630222c226576656e745f6964223a2263652d31222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32375431313a35363a32342e3139315a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132623735622d656166662d373234632d613534662d373032653762326430306436222c22656e64706f696e745f6964223a2265705f3031613262373562646362393733653561343530646261363734393436396538222c22636f6e73756d6572223a226e6f6e65227d2c7b226964223a2230316132623735622d656166662d373234632d613534662d373032656264313364343636222c22656e64706f696e745f6964223a2265705f3031613262373562646334653737663139633738373331383039383064383736222c22636f6e73756d6572223a2272656c6179227d2c7b226964223a2230316132623735622d656166662d373234632d613534662d373032653135356462323237222c22656e64706f696e745f6964223a2265705f3031613262373562646338383730653338343137373431343664656432303339222c22636f6e73756d6572223a22737472697065227d2c7b226964223a2230316132623735622d656166662d373234632d613534662d373032653235383435376437222c22656e64706f696e745f6964223a2265705f3031613262373562646361303738623462636235316363343831323030663832222c22636f6e73756d6572223a22676974687562227d2c7b226964223a2230316132623735622d656166662d373234632d613534662d373032653762633930343962222c22656e64706f696e745f6964223a2265705f3031613262373562646336353731343238636263326266376531626131663835222c22636f6e73756d6572223a227374616e64617264227d5d7d', '2026-12-28 11:56:24.19553+00');
INSERT INTO public.idempotency_keys VALUES ('acct_acme', 'operator:ops', 'order-2', '\x822d298be4f416833530f7654f9d7a04477ebc55bcf189a05a50a85bed1abd61', '01a2b75b-eb0f-7f32-9150-a476eecb9c8a', '2026-12-27', '\x7b22726563656970745f6964223a227263705f3031613262373562656230663766333239313530613437366565636239633861222c226576656e745f6964223a226f726465722d32222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32375431313a35363a32342e3230375a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132623735622d656230662d376633322d393135302d613437366131366561653766222c22656e64706f696e745f6964223a2265705f3031613262373562646461333732613462336439616432613738353861303165222c22636f6e73756d6572223a2261636d652d6c6564676572227d5d7d', '2026-12-28 11:56:24.216456+00');
INSERT INTO public.idempotency_keys VALUES ('acct_outbox', 'operator:outbox', '4a3a72e6-a3c8-489e-a985-9c1f44964824', '\xb29eb9960d7b0d1f046a332389f67afc1f1ef958c70d5feee9fafb17e08ede8a', '01a2b75b-ec10-76ca-bcb8-c3d5f71fc86d', '2026-12-27', '\x7b22726563656970745f6964223a227263705f3031613262373562656331303736636162636238633364356637316663383664222c226576656e745f6964223a2234613361373265362d613363382d343839652d613938352d396331663434393634383234222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32375431313a35363a32342e3436345a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132623735622d656331302d373663612d626362382d633364353834316232666661222c22656e64706f696e745f6964223a2265705f3031613262373562656233653761386538303838363333656166346435303464222c22636f6e73756d6572223a226f7574626f78227d5d7d', '2026-12-28 11:56:24.468717+00');

INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-d4f0-7a9a-9dfa-37d374328159', 10, 1798372573061591, 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'operator:ops', 'evt_01a2b75bd4f07a9a9dfa37d374328159', 'nobody.subscribed', NULL, '2026-12-27 11:56:18.544024+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 2784, 2832, '2026-12-27 11:56:18.657152+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-d5f2-7243-950d-72e599e29328', 10, 1798372573061592, 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'operator:ops', 'evt_01a2b75bd5f27243950d72e599e29328', 'user.updated', NULL, '2026-12-27 11:56:18.802671+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 207, 238, '2026-12-27 11:56:18.806394+00', '2026-12-27 11:56:19.012161+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-d7b4-75e7-8d0a-9a1afa2445a0', 14, 1798372573061591, 'acct_01a2b75bd73f7744802e5e1a5bd1364d', 'org:backend', 'delivered', 'invoice.sent', NULL, '2026-12-27 11:56:19.252266+00', 'application/json', '\x7b226e616d65223a20225a6fc3ab227d', '\x29b9d7da034b718e6322653ffb38b1422354315f9e4282c4ba7ba3a36af478c8', NULL, 0, 0, 59, '2026-12-27 11:56:19.258945+00', NULL, '{eu}');
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-d7f4-7a82-bdb3-4c57984e5317', 6, 1798372573061591, 'acct_default', 'key:ops', 'evt_01a2b75bd7f47a82bdb34c57984e5317', 'step.taken', NULL, '2026-12-27 11:56:19.316228+00', 'application/json', '\x7b2273746570223a20307d', '\xd35f859d45bd43e5ccc7b1e4f8ebfb9d5acccb2458f6992006f36489fdb2c753', '[["relay-ordering-key", "blocked"]]', 0, 365, 403, '2026-12-27 11:56:19.32051+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-dab6-7b6a-a716-2636d474b5ea', 6, 1798372573061592, 'acct_default', 'key:ops', 'evt_01a2b75bdab67b6aa7162636d474b5ea', 'step.taken', NULL, '2026-12-27 11:56:20.022136+00', 'application/json', '\x7b2273746570223a20317d', '\x66acd07fcea2043956174f61b379bbd5ff7f89e4d5408dc80e1707ffdecbb18b', '[["relay-ordering-key", "blocked"]]', 0, 2041, 2111, '2026-12-27 11:56:20.025754+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-dac9-7ce5-ae1d-f50570ea72dc', 6, 1798372573061593, 'acct_default', 'key:ops', 'evt_01a2b75bdac97ce5ae1df50570ea72dc', 'step.taken', NULL, '2026-12-27 11:56:20.041767+00', 'application/json', '\x7b2273746570223a20327d', '\xcf5954a197a5343c1abbb381be623183dce46a7f9281dcde7d045f894e63555b', '[["relay-ordering-key", "blocked"]]', 0, 134, 162, '2026-12-27 11:56:20.043175+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-de70-7ef5-b22e-0aacdbc25ff9', 6, 1798372573061594, 'acct_default', 'billing', 'signed-1', 'refund.issued', NULL, '2026-12-27 11:56:20.976199+00', 'application/json', '\x7b2274797065223a2022726566756e642e697373756564227d', '\x0634cf0878c1bc686ef089b33acab1d01ba2f9e006f7fd51a89f8ecbd384cf1f', NULL, 0, 21771, 21840, '2026-12-27 11:56:21.001103+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-debb-72d6-9ff2-08d1343a18d7', 6, 1798372573061595, 'acct_default', 'key:ops', 'order-1', 'order.paid', NULL, '2026-12-27 11:56:21.051328+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 192, 225, '2026-12-27 11:56:21.052395+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-defa-76bb-9232-f4eb829e4f7b', 7, 1798372573061591, 'acct_acme', 'operator:ops', 'evt_01a2b75bdefa76bb9232f4eb829e4f7b', 'invoice.paid', 'invoice.paid/v1', '2026-12-27 11:56:21.114808+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 4313, 4352, '2026-12-27 11:56:21.119826+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-df34-7ed0-9100-5030ec5efcdd', 6, 1798372573061596, 'acct_default', 'key:ops', 'evt_01a2b75bdf347ed091005030ec5efcdd', 'alert.raised', NULL, '2026-12-27 11:56:21.172265+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 134, 156, '2026-12-27 11:56:21.173+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-df79-782f-b33b-56d4d0a92295', 6, 1798372573061597, 'acct_default', 'key:ops', 'evt_01a2b75bdf79782fb33b56d4d0a92295', 'redriven.event', NULL, '2026-12-27 11:56:21.241251+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 100, 155, '2026-12-27 11:56:21.243855+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e015-76e5-9080-b6750354df99', 6, 1798372573061598, 'acct_default', 'key:ops', 'evt_01a2b75be01576e59080b6750354df99', 'discarded.event', NULL, '2026-12-27 11:56:21.3972+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 255, 285, '2026-12-27 11:56:21.398927+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e066-79e1-ae12-f4bd338d6873', 6, 1798372573061599, 'acct_default', 'key:ops', 'evt_01a2b75be06679e1ae12f4bd338d6873', 'exhausted.event', NULL, '2026-12-27 11:56:21.478778+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 4983, 5021, '2026-12-27 11:56:21.485518+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e0d9-704d-9943-722f0ee5a3d5', 6, 1798372573061600, 'acct_default', 'key:ops', 'evt_01a2b75be0d9704d9943722f0ee5a3d5', 'nobody.subscribed', NULL, '2026-12-27 11:56:21.593406+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 180, 209, '2026-12-27 11:56:21.595301+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e0fb-78da-abae-ee88ed375d85', 6, 1798372573061601, 'acct_default', 'key:ops', 'evt_01a2b75be0fb78daabaeee88ed375d85', 'rejected.event', NULL, '2026-12-27 11:56:21.627943+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 108, 135, '2026-12-27 11:56:21.632154+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e16b-7e58-ae69-a7eb13ebcf3a', 6, 1798372573061602, 'acct_default', 'key:ops', 'evt_01a2b75be16b7e58ae69a7eb13ebcf3a', 'removed.event', NULL, '2026-12-27 11:56:21.739636+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 126, 157, '2026-12-27 11:56:21.741526+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e1f5-737b-8514-e5c03991025e', 6, 1798372573061603, 'acct_default', 'key:ops', 'evt_01a2b75be1f5737b8514e5c03991025e', 'stays-paused.event', NULL, '2026-12-27 11:56:21.877516+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 3137, 3186, '2026-12-27 11:56:21.88413+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e232-7df1-9e8e-be5d95323c8d', 6, 1798372573061604, 'acct_default', 'key:ops', 'evt_01a2b75be2327df19e8ebe5d95323c8d', 'paused.event', NULL, '2026-12-27 11:56:21.938881+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 107, 145, '2026-12-27 11:56:21.942583+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e253-7fe0-819c-e4936c4a29cb', 6, 1798372573061605, 'acct_default', 'key:ops', 'evt_01a2b75be2537fe0819ce4936c4a29cb', 'disabled.event', NULL, '2026-12-27 11:56:21.971849+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 104, 130, '2026-12-27 11:56:21.978088+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e29f-7152-aa58-b199fe6d602a', 6, 1798372573061606, 'acct_default', 'key:ops', 'evt_01a2b75be29f7152aa58b199fe6d602a', 'disabled.event', NULL, '2026-12-27 11:56:22.047084+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 2484, 2527, '2026-12-27 11:56:22.050242+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e2bf-7f63-a6c0-1b192c97423c', 6, 1798372573061607, 'acct_default', 'key:ops', 'evt_01a2b75be2bf7f63a6c01b192c97423c', 'retrying.event', NULL, '2026-12-27 11:56:22.079101+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 98, 124, '2026-12-27 11:56:22.082284+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e30d-79d0-8594-146162812001', 6, 1798372573061608, 'acct_default', 'key:ops', 'evt_01a2b75be30d79d08594146162812001', 'explicit-ack.event', NULL, '2026-12-27 11:56:22.157794+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 1345, 1381, '2026-12-27 11:56:22.161622+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e356-785e-90ab-ab4f5cc4c94c', 6, 1798372573061609, 'acct_default', 'key:ops', 'evt_01a2b75be356785e90abab4f5cc4c94c', 'in-flight.event', NULL, '2026-12-27 11:56:22.230728+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 125, 155, '2026-12-27 11:56:22.23296+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e37b-7dea-967d-ea1a1f9fa2cd', 10, 1798372573061593, 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'operator:ops', 'evt_01a2b75be37b7dea967dea1a1f9fa2cd', 'user.updated', NULL, '2026-12-27 11:56:22.2678+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 2501, 2548, '2026-12-27 11:56:22.272249+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e399-7116-a9bc-c3ca5f112f4b', 10, 1798372573061594, 'acct_01a2b75bd4657ac588f2d00f01d3ac04', 'operator:ops', 'evt_01a2b75be3997116a9bcc3ca5f112f4b', 'user.updated', NULL, '2026-12-27 11:56:22.297867+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 133, 160, '2026-12-27 11:56:22.299255+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e3a1-7062-a2f6-88b78d411823', 14, 1798372573061592, 'acct_01a2b75bd73f7744802e5e1a5bd1364d', 'org:backend', 'pending', 'invoice.sent', NULL, '2026-12-27 11:56:22.305427+00', 'application/json', '\x7b226e616d65223a20225a6fc3ab227d', '\x29b9d7da034b718e6322653ffb38b1422354315f9e4282c4ba7ba3a36af478c8', NULL, 0, 0, 31, '2026-12-27 11:56:22.306683+00', NULL, '{eu}');
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e517-77ba-b41d-9c6a520d8df1', 11, 1798372573061591, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be51777bab41d9c6a520d8df1', 'user.updated', NULL, '2026-12-27 11:56:22.679528+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 297, 334, '2026-12-27 11:56:22.69022+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-eb0f-7f32-9150-a476eecb9c8a', 7, 1798372573061592, 'acct_acme', 'operator:ops', 'order-2', 'invoice.paid', 'invoice.paid/v2', '2026-12-27 11:56:24.207618+00', 'application/json', '\x7b22616d6f756e74223a202231322e3030227d', '\xbff6eccb881465fdb5155e6b75552baa261c176269541a726c877f26fa8d634b', NULL, 0, 8348, 8396, '2026-12-27 11:56:24.216864+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-eb29-7f31-8c6a-321972d658c8', 6, 1798372573061624, 'acct_default', 'key:ops', 'evt_01a2b75beb297f318c6a321972d658c8', 'alert.raised', NULL, '2026-12-27 11:56:24.233918+00', 'application/json', '\x7b2274657874223a202270656e64696e672d636861742d6d657373616765227d', '\x05a5f33396ee96a8aad75e56e260c69bc5c09202c13cc479456035f72add2668', NULL, 0, 1232, 1273, '2026-12-27 11:56:24.2361+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-ec10-76ca-bcb8-c3d5f71fc86d', 13, 1798372573061591, 'acct_outbox', 'operator:outbox', '4a3a72e6-a3c8-489e-a985-9c1f44964824', 'cart.opened', NULL, '2026-12-27 11:56:24.464023+00', 'application/json', '\x7b22746f74616c223a20312e302c2020226e616d65223a20225a6fc3ab227d', '\x9b85c0ceabe4976aad747900c74e846b9562d3fb90c49ae4bf3dde7e6be14df8', '[["relay-ordering-key", "cart-1"]]', 0, 1779, 1821, '2026-12-27 11:56:24.469565+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e656-7b20-8c96-e410072c11f4', 11, 1798372573061611, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be6567b208c96e410072c11f4', 'user.updated', NULL, '2026-12-27 11:56:22.998203+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 200, 237, '2026-12-27 11:56:22.999893+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e664-752a-8d04-70a1ca32e2e5', 11, 1798372573061612, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be664752a8d0470a1ca32e2e5', 'user.updated', NULL, '2026-12-27 11:56:23.012189+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 233, 283, '2026-12-27 11:56:23.014183+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', 11, 1798372573061613, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be6717aa09abd70e8ee0d3a0f', 'user.updated', NULL, '2026-12-27 11:56:23.025248+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 191, 221, '2026-12-27 11:56:23.028983+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', 11, 1798372573061614, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be68773a6b5f33b0cd29b83fc', 'user.updated', NULL, '2026-12-27 11:56:23.047694+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 270, 306, '2026-12-27 11:56:23.049289+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e52d-72d0-808b-71f0722d25e7', 11, 1798372573061592, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be52d72d0808b71f0722d25e7', 'user.updated', NULL, '2026-12-27 11:56:22.701465+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 254, 294, '2026-12-27 11:56:22.704246+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e53b-73b9-ad29-6493f2d75125', 11, 1798372573061593, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be53b73b9ad296493f2d75125', 'user.updated', NULL, '2026-12-27 11:56:22.715775+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 168, 203, '2026-12-27 11:56:22.717458+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e543-7433-af58-9c77ff90d1da', 11, 1798372573061594, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be5437433af589c77ff90d1da', 'user.updated', NULL, '2026-12-27 11:56:22.723651+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 160, 193, '2026-12-27 11:56:22.726929+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e55c-7070-9e6a-23c0596660a3', 11, 1798372573061595, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be55c70709e6a23c0596660a3', 'user.updated', NULL, '2026-12-27 11:56:22.748434+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 182, 219, '2026-12-27 11:56:22.750149+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e568-79db-99bd-789599007de9', 11, 1798372573061596, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be56879db99bd789599007de9', 'user.updated', NULL, '2026-12-27 11:56:22.760415+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 220, 253, '2026-12-27 11:56:22.76323+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e57d-7d6e-8054-b9c08199cbe5', 11, 1798372573061597, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be57d7d6e8054b9c08199cbe5', 'user.updated', NULL, '2026-12-27 11:56:22.781441+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 151, 183, '2026-12-27 11:56:22.783054+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e58f-7a37-9e81-5813f38f9c91', 11, 1798372573061598, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be58f7a379e815813f38f9c91', 'user.updated', NULL, '2026-12-27 11:56:22.799773+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 180, 220, '2026-12-27 11:56:22.803694+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e5a9-7244-9ff4-3e0db013c266', 11, 1798372573061599, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be5a972449ff43e0db013c266', 'user.updated', NULL, '2026-12-27 11:56:22.82539+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 359, 403, '2026-12-27 11:56:22.827296+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e5b6-7725-ac4c-c61f75003a98', 11, 1798372573061600, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be5b67725ac4cc61f75003a98', 'user.updated', NULL, '2026-12-27 11:56:22.838681+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 250, 286, '2026-12-27 11:56:22.841999+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e5cb-75ec-ae9b-3983dba7b101', 11, 1798372573061601, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be5cb75ecae9b3983dba7b101', 'user.updated', NULL, '2026-12-27 11:56:22.859873+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 325, 368, '2026-12-27 11:56:22.86326+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', 11, 1798372573061602, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be5e07ebb9d265be43e3e6dc4', 'user.updated', NULL, '2026-12-27 11:56:22.88028+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 312, 351, '2026-12-27 11:56:22.884276+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e5f2-7436-a8a8-318bcaaf0643', 11, 1798372573061603, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be5f27436a8a8318bcaaf0643', 'user.updated', NULL, '2026-12-27 11:56:22.898702+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 290, 329, '2026-12-27 11:56:22.900308+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e7c7-711b-afcf-b9454bde849b', 6, 1798372573061610, 'acct_01a2b75be7a07241b8952e15445fb0a7', 'operator:ops', 'evt_01a2b75be7c7711bafcfb9454bde849b', 'user.updated', NULL, '2026-12-27 11:56:23.367667+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 1539, 1601, '2026-12-27 11:56:23.376728+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e7f7-7c51-93dd-99c08a80be03', 6, 1798372573061611, 'acct_default', 'key:ops', 'evt_01a2b75be7f77c5193dd99c08a80be03', 'step.taken', NULL, '2026-12-27 11:56:23.41568+00', 'application/json', '\x7b2273746570223a20337d', '\xa76b25b15faff287c95e28b4a43ff88d437be30fcec77d072a333b6115427769', '[["relay-ordering-key", "blocked"]]', 0, 212, 249, '2026-12-27 11:56:23.43259+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e83f-7814-9be3-1ae5fc272135', 6, 1798372573061612, 'acct_default', 'key:ops', 'evt_01a2b75be83f78149be31ae5fc272135', 'step.taken', NULL, '2026-12-27 11:56:23.487885+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', '[["relay-ordering-key", "unseen"]]', 0, 169, 216, '2026-12-27 11:56:23.489634+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e847-7689-968a-176fe8d86323', 6, 1798372573061613, 'acct_default', 'key:ops', 'evt_01a2b75be8477689968a176fe8d86323', 'step.taken', NULL, '2026-12-27 11:56:23.495673+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', '[["relay-ordering-key", "unseen"]]', 0, 406, 456, '2026-12-27 11:56:23.500584+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e8f0-75d2-b361-106f78ed2b8f', 6, 1798372573061614, 'acct_default', 'key:ops', 'evt_01a2b75be8f075d2b361106f78ed2b8f', 'job.leased', NULL, '2026-12-27 11:56:23.664189+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 119, 178, '2026-12-27 11:56:23.671698+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e918-7578-a076-136158c6ecfc', 6, 1798372573061615, 'acct_default', 'key:ops', 'evt_01a2b75be9187578a076136158c6ecfc', 'job.pending', NULL, '2026-12-27 11:56:23.704878+00', 'application/json', '\x7b226a6f62223a20327d', '\x9d452b6b14ace8262bdf4c24942cc8b54a28381d4da44fbe62843252e3082934', NULL, 0, 3387, 3439, '2026-12-27 11:56:23.709012+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e95b-7dbf-b529-958bd0bbaae4', 6, 1798372573061616, 'acct_default', 'key:ops', 'evt_01a2b75be95b7dbfb529958bd0bbaae4', 'payment.made', NULL, '2026-12-27 11:56:23.771133+00', 'application/json', '\x7b22616d6f756e74223a203130307d', '\xd966b277e8317db59b077107cbb42d727f5f344e6dcd131f511c16bee9f6837c', NULL, 0, 106, 136, '2026-12-27 11:56:23.784569+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e973-770b-a86a-cce9d341a148', 6, 1798372573061617, 'acct_default', 'key:ops', 'evt_01a2b75be973770ba86acce9d341a148', 'payment.made', NULL, '2026-12-27 11:56:23.795728+00', 'application/json', '\x7b22616d6f756e74223a2039397d', '\x1fb625524708d0b02e33891b73154451fe392cc88c36628b933ab599fedea5d9', NULL, 0, 149, 188, '2026-12-27 11:56:23.79677+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e979-70d0-b339-ed3027d3ef00', 6, 1798372573061618, 'acct_default', 'key:ops', 'evt_01a2b75be97970d0b339ed3027d3ef00', 'payment.made', NULL, '2026-12-27 11:56:23.801574+00', 'application/json', '\x7b22616d6f756e74223a203235307d', '\xcfe259020921501e55c7c3aa946111d9409afdcb288d4fd02120a71bb313c547', NULL, 0, 286, 333, '2026-12-27 11:56:23.802522+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e9ed-7afc-af3e-46e896bc2ad5', 6, 1798372573061619, 'acct_default', 'key:ops', 'evt_01a2b75be9ed7afcaf3e46e896bc2ad5', 'oauth2.event', NULL, '2026-12-27 11:56:23.917671+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 117, 146, '2026-12-27 11:56:23.919929+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-ea73-73eb-bd10-80966c34de86', 6, 1798372573061620, 'acct_default', 'key:ops', 'evt_01a2b75bea7373ebbd1080966c34de86', 'secured.event', NULL, '2026-12-27 11:56:24.05101+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 126, 159, '2026-12-27 11:56:24.057955+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-ead1-7767-b3c4-b51f7d968414', 6, 1798372573061621, 'acct_default', 'key:ops', 'order-2', 'order.paid', NULL, '2026-12-27 11:56:24.145419+00', 'application/json', '\x7b22746f74616c223a20312e302c2020226e616d65223a20225a6fc3ab205c7530306539227d', '\x52b240caf5aac076c7972ab9802907d3cddfc9385f8ce147c7c5c54e81e7b589', NULL, 0, 119, 149, '2026-12-27 11:56:24.146452+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-eae0-7778-a037-13c79758e64a', 6, 1798372573061622, 'acct_default', 'key:ops', 'evt_01a2b75beae07778a03713c79758e64a', 'order.scanned', NULL, '2026-12-27 11:56:24.160969+00', 'application/octet-stream', '\x000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f404142434445464748494a4b4c4d4e4f505152535455565758595a5b5c5d5e5f606162636465666768696a6b6c6d6e6f707172737475767778797a7b7c7d7e7f808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9fa0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2b3b4b5b6b7b8b9babbbcbdbebfc0c1c2c3c4c5c6c7c8c9cacbcccdcecfd0d1d2d3d4d5d6d7d8d9dadbdcdddedfe0e1e2e3e4e5e6e7e8e9eaebecedeeeff0f1f2f3f4f5f6f7f8f9fafbfcfdfeff', '\x40aff2e9d2d8922e47afd4648e6967497158785fbd1da870e7110266bf944880', NULL, 0, 109, 142, '2026-12-27 11:56:24.161844+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-eaff-724c-a54f-702ebb8e52f0', 6, 1798372573061623, 'acct_default', 'key:ops', 'ce-1', 'order.shipped', NULL, '2026-12-27 11:56:24.191666+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', '[["traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"], ["tracestate", "shop=1"], ["ce-specversion", "1.0"], ["ce-id", "ce-1"], ["ce-source", "/shop"], ["ce-type", "order.shipped"]]', 0, 295, 322, '2026-12-27 11:56:24.196012+00', NULL, NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e604-7f93-be9e-78feec73cec5', 11, 1798372573061604, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be6047f93be9e78feec73cec5', 'user.updated', NULL, '2026-12-27 11:56:22.916701+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 277, 314, '2026-12-27 11:56:22.918399+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e608-7ed5-af0f-afb78e8dd319', 11, 1798372573061605, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be6087ed5af0fafb78e8dd319', 'user.updated', NULL, '2026-12-27 11:56:22.920711+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 198, 227, '2026-12-27 11:56:22.922101+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e60f-70f1-9c53-d462d0cc1395', 11, 1798372573061606, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be60f70f19c53d462d0cc1395', 'user.updated', NULL, '2026-12-27 11:56:22.927713+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 167, 204, '2026-12-27 11:56:22.932526+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e620-7130-9b0b-d6e02fe5426e', 11, 1798372573061607, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be62071309b0bd6e02fe5426e', 'user.updated', NULL, '2026-12-27 11:56:22.944241+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 314, 355, '2026-12-27 11:56:22.946012+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', 11, 1798372573061608, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be62d76a785afe9b9fae6a2d7', 'user.updated', NULL, '2026-12-27 11:56:22.957633+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 177, 215, '2026-12-27 11:56:22.959386+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e634-75f7-a69a-259f262eadb9', 11, 1798372573061609, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be63475f7a69a259f262eadb9', 'user.updated', NULL, '2026-12-27 11:56:22.964119+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 215, 278, '2026-12-27 11:56:22.965582+00', '2026-12-27 11:56:23.057204+00', NULL);
INSERT INTO public.journal_20261227 VALUES ('2026-12-27', '01a2b75b-e641-7bcb-b988-0bb6df57f132', 11, 1798372573061610, 'acct_01a2b75be3c477de976135d404d51e66', 'operator:ops', 'evt_01a2b75be6417bcbb9880bb6df57f132', 'user.updated', NULL, '2026-12-27 11:56:22.977579+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 178, 216, '2026-12-27 11:56:22.979879+00', '2026-12-27 11:56:23.057204+00', NULL);















INSERT INTO public.journal_heads VALUES (0, 1798372573061591);
INSERT INTO public.journal_heads VALUES (1, 1798372573061591);
INSERT INTO public.journal_heads VALUES (2, 1798372573061591);
INSERT INTO public.journal_heads VALUES (3, 1798372573061591);
INSERT INTO public.journal_heads VALUES (4, 1798372573061591);
INSERT INTO public.journal_heads VALUES (5, 1798372573061591);
INSERT INTO public.journal_heads VALUES (8, 1798372573061591);
INSERT INTO public.journal_heads VALUES (9, 1798372573061591);
INSERT INTO public.journal_heads VALUES (12, 1798372573061591);
INSERT INTO public.journal_heads VALUES (15, 1798372573061591);
INSERT INTO public.journal_heads VALUES (11, 1798372573061615);
INSERT INTO public.journal_heads VALUES (10, 1798372573061595);
INSERT INTO public.journal_heads VALUES (14, 1798372573061593);
INSERT INTO public.journal_heads VALUES (7, 1798372573061593);
INSERT INTO public.journal_heads VALUES (6, 1798372573061625);
INSERT INTO public.journal_heads VALUES (13, 1798372573061592);
INSERT INTO public.key_marks VALUES ('\x67414141414142724d507a65643468464c3964646b5a717558454830646372536e72426d46527335374b4748565854363161744a7a50586f4858726c564d5141444b724c2d714268585a634d61626c36586c443271564b72665a76644765546859413d3d', '2026-12-27 11:56:14.14061+00', '\xc551b36267c8ceaa2bedbcfe944604fa', NULL);
INSERT INTO public.keys VALUES ('01a2b75b-c396-7a0c-bd77-f1607551f008', 'acct_default', 'ops', '{operator}', NULL, '\x2661867d0a708fa63354e1ac2e1dac5277985cac8ff18a76c1473e0fafbdcd8f', '2026-12-27 11:56:14.175952+00', NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2b75b-d454-707c-b396-8abf9903af5b', 'acct_saas', 'backend', '{admin}', NULL, '\x42af5036d518497e212d9a1fa04fad09441acbcf7332a597d3adedc1fc1e3c73', '2026-12-27 11:56:18.388195+00', NULL, '2999-01-01 00:00:00+00', NULL);
INSERT INTO public.keys VALUES ('01a2b75b-de16-7dff-aec5-cc3580d1560f', 'acct_default', 'admin', '{admin}', NULL, '\xcd2269e6a1a8b4a107e58db315b0df08cfdb4c0c0e5e89240d7cb4fb6d6f3686', '2026-12-27 11:56:20.886798+00', NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2b75b-de1c-7f05-aaaa-a0dd31c008fe', 'acct_default', 'reader', '{read}', NULL, '\xd599f4b45968e8f6c95fc86bb0698ebbd96bcff7a07da15a9bca6a5af64e1756', '2026-12-27 11:56:20.89228+00', NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2b75b-de20-7631-84ca-0e128572d9c0', 'acct_default', 'revoked', '{ingest}', NULL, '\xe4345ffba6babadef37799e5734e9727d59ae24bb4f2b8a1c5a504397f4731a4', '2026-12-27 11:56:20.897+00', '2026-12-27 11:56:20.902389+00', NULL, NULL);
INSERT INTO public.keys VALUES ('01a2b75b-de2a-7fad-967b-818b2628ace4', 'acct_default', 'shop', '{ingest}', NULL, '\x1d327be1700e3804c192e8847014b916d24716e4d8092e15320b08bf462f241c', '2026-12-27 11:56:20.907039+00', NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2b75b-de30-7252-b3a0-74e885fbb7a7', 'acct_acme', 'acme', '{admin}', NULL, '\x0f80fb32724b8e169a5dd2e6d7f5dcc4c7ab03785a072c6be2e7350ed5c4507a', '2026-12-27 11:56:20.912456+00', NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2b75b-de5e-75b9-9e0f-732e81313309', 'acct_acme', 'erp', '{ingest}', '01a2b75b-de59-78d1-b83a-2010a624072f', '\x1f670f1ab52af774f7b50c6b38e5b075d235d35dca722c82dab093bb6535b015', '2026-12-27 11:56:20.958853+00', NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2b75b-e8df-7b8c-8f84-7cf9a6196c42', 'acct_default', 'consume-98335165dd08', '{consume}', NULL, '\x66cfc613ba537d26f04565c43a57e880bc030c5f0362d4db076791d177adc8e7', '2026-12-27 11:56:23.651116+00', NULL, NULL, '01a2b75b-e8cc-785e-9bba-3b3fb47813fc');
INSERT INTO public.keys VALUES ('01a2b75b-eb5e-7ac3-9fcc-f6c03f0fd79b', 'acct_default', 'outbox', '{operator}', NULL, '\x0a0b85635c5c5ca847fce4c986d1361a36f039a8f4dc22847aa099a240d6cb88', '2026-12-27 11:56:24.287004+00', NULL, NULL, NULL);
INSERT INTO public.last_verification VALUES (true, '2026-12-27 11:56:26.568542+00', true, 67, 0, 0);

INSERT INTO public.open_receipt_days VALUES ('', '2026-12-27', '{NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL}');

INSERT INTO public.order_marks OVERRIDING SYSTEM VALUE VALUES (5, '01a2b75b-d7ed-780a-a29e-19402e9affdb', -213895327106646908, NULL, NULL);
INSERT INTO public.order_marks OVERRIDING SYSTEM VALUE VALUES (6, '01a2b75b-d7ed-780a-a29e-19402e9affdb', 4879498512570951780, NULL, NULL);
INSERT INTO public.order_marks OVERRIDING SYSTEM VALUE VALUES (7, '01a2b75b-d7ed-780a-a29e-19402e9affdb', 4879498512570951780, NULL, NULL);
INSERT INTO public.past_generations VALUES ('01a2b75b-df79-782f-b33b-56d460fb7e4f', 0, '2026-12-27 11:56:21.307688+00', NULL, '2026-12-27 11:56:21.259426+00', true);
INSERT INTO public.portal_tokens VALUES ('\x1900a7ff7592b662baabba7c09cd28b9215aa9d07afb8801281978da8295bab6', false, '01a2b75b-d5cc-7ee7-9b39-8bb9b64375c0', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', false, '2026-12-28 11:56:18.76509+00', '{}');
INSERT INTO public.portal_tokens VALUES ('\x7127159a6ce924a4f660eeaad0068db7fe48ae31ede0e63882d523d8d94ed52f', true, '01a2b75b-d5cc-7ee7-9b39-8bb9b64375c0', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', false, '2026-12-28 11:56:18.76509+00', '{}');
INSERT INTO public.portal_tokens VALUES ('\x14c20682005c943e0e20fd7b1e4e9861e29a5b7ab7761c09c636636f1075af26', false, '01a2b75b-d5e4-738f-926d-2151fce208cf', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', true, '2026-12-28 11:56:18.788577+00', '{}');
INSERT INTO public.portal_tokens VALUES ('\xf9d499d8b863afb214ebd117d2d0f338ed3e61598e48bf4cae5d45441ca9140d', true, '01a2b75b-d5e4-738f-926d-2151fce208cf', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', true, '2026-12-28 11:56:18.788577+00', '{}');


INSERT INTO public.receipts VALUES ('01a2b75b-d4f0-7a9a-9dfa-37d374328159', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', '2026-12-27', NULL, 'nobody.subscribed', 1798372573061592, 0, 0, 0, false, NULL, 'no_subscribers', '2026-12-27 11:56:18.603423+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-d5f2-7243-950d-72e599e29328', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', '2026-12-27', NULL, 'user.updated', 1798372573061592, 1, 1, 0, false, NULL, 'delivered', '2026-12-27 11:56:18.960859+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-d7b4-75e7-8d0a-9a1afa2445a0', 'acct_01a2b75bd73f7744802e5e1a5bd1364d', '2026-12-27', 'delivered', 'invoice.sent', 1798372573061593, 1, 1, 0, false, NULL, 'delivered', '2026-12-27 11:56:19.285207+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-d7f4-7a82-bdb3-4c57984e5317', 'acct_default', '2026-12-27', NULL, 'step.taken', 1798372573061594, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-dab6-7b6a-a716-2636d474b5ea', 'acct_default', '2026-12-27', NULL, 'step.taken', 1798372573061594, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-dac9-7ce5-ae1d-f50570ea72dc', 'acct_default', '2026-12-27', NULL, 'step.taken', 1798372573061594, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-de70-7ef5-b22e-0aacdbc25ff9', 'acct_default', '2026-12-27', 'signed-1', 'refund.issued', 1798372573061610, 1, 1, 0, false, NULL, 'delivered', '2026-12-27 11:56:21.012683+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-debb-72d6-9ff2-08d1343a18d7', 'acct_default', '2026-12-27', 'order-1', 'order.paid', 1798372573061610, 9, 9, 0, false, NULL, 'delivered', '2026-12-27 11:56:21.089833+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-defa-76bb-9232-f4eb829e4f7b', 'acct_acme', '2026-12-27', NULL, 'invoice.paid', 1798372573061610, 1, 1, 0, false, NULL, 'delivered', '2026-12-27 11:56:21.129804+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-df34-7ed0-9100-5030ec5efcdd', 'acct_default', '2026-12-27', NULL, 'alert.raised', 1798372573061610, 3, 3, 0, false, NULL, 'delivered', '2026-12-27 11:56:21.195572+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-df79-782f-b33b-56d4d0a92295', 'acct_default', '2026-12-27', NULL, 'redriven.event', 1798372573061611, 1, 1, 0, true, NULL, 'delivered_after_redrive', '2026-12-27 11:56:21.355525+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e015-76e5-9080-b6750354df99', 'acct_default', '2026-12-27', NULL, 'discarded.event', 1798372573061612, 1, 0, 1, false, NULL, 'closed_incomplete', '2026-12-27 11:56:21.460373+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e066-79e1-ae12-f4bd338d6873', 'acct_default', '2026-12-27', NULL, 'exhausted.event', 1798372573061613, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e0d9-704d-9943-722f0ee5a3d5', 'acct_default', '2026-12-27', NULL, 'nobody.subscribed', 1798372573061613, 0, 0, 0, false, 'no_route', NULL, NULL, '2026-12-27 11:56:21.594389+00', NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e0fb-78da-abae-ee88ed375d85', 'acct_default', '2026-12-27', NULL, 'rejected.event', 1798372573061614, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e16b-7e58-ae69-a7eb13ebcf3a', 'acct_default', '2026-12-27', NULL, 'removed.event', 1798372573061615, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e1f5-737b-8514-e5c03991025e', 'acct_default', '2026-12-27', NULL, 'stays-paused.event', 1798372573061617, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e232-7df1-9e8e-be5d95323c8d', 'acct_default', '2026-12-27', NULL, 'paused.event', 1798372573061618, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e253-7fe0-819c-e4936c4a29cb', 'acct_default', '2026-12-27', NULL, 'disabled.event', 1798372573061619, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e29f-7152-aa58-b199fe6d602a', 'acct_default', '2026-12-27', NULL, 'disabled.event', 1798372573061619, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e2bf-7f63-a6c0-1b192c97423c', 'acct_default', '2026-12-27', NULL, 'retrying.event', 1798372573061620, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e30d-79d0-8594-146162812001', 'acct_default', '2026-12-27', NULL, 'explicit-ack.event', 1798372573061621, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e356-785e-90ab-ab4f5cc4c94c', 'acct_default', '2026-12-27', NULL, 'in-flight.event', 1798372573061622, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e37b-7dea-967d-ea1a1f9fa2cd', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', '2026-12-27', NULL, 'user.updated', 1798372573061622, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e399-7116-a9bc-c3ca5f112f4b', 'acct_01a2b75bd4657ac588f2d00f01d3ac04', '2026-12-27', NULL, 'user.updated', 1798372573061622, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e3a1-7062-a2f6-88b78d411823', 'acct_01a2b75bd73f7744802e5e1a5bd1364d', '2026-12-27', 'pending', 'invoice.sent', 1798372573061622, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e517-77ba-b41d-9c6a520d8df1', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.086985+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e52d-72d0-808b-71f0722d25e7', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.08705+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e53b-73b9-ad29-6493f2d75125', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087056+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e543-7433-af58-9c77ff90d1da', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.08706+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e55c-7070-9e6a-23c0596660a3', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087063+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e568-79db-99bd-789599007de9', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087067+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e57d-7d6e-8054-b9c08199cbe5', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.08707+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e58f-7a37-9e81-5813f38f9c91', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087074+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e5a9-7244-9ff4-3e0db013c266', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087078+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e5b6-7725-ac4c-c61f75003a98', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087081+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e5cb-75ec-ae9b-3983dba7b101', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087084+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e5e0-7ebb-9d26-5be43e3e6dc4', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087087+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e5f2-7436-a8a8-318bcaaf0643', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087091+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e604-7f93-be9e-78feec73cec5', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087095+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e608-7ed5-af0f-afb78e8dd319', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087098+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e60f-70f1-9c53-d462d0cc1395', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087102+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e620-7130-9b0b-d6e02fe5426e', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087106+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e62d-76a7-85af-e9b9fae6a2d7', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.08711+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e656-7b20-8c96-e410072c11f4', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e664-752a-8d04-70a1ca32e2e5', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e671-7aa0-9abd-70e8ee0d3a0f', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e687-73a6-b5f3-3b0cd29b83fc', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e634-75f7-a69a-259f262eadb9', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087114+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e641-7bcb-b988-0bb6df57f132', 'acct_01a2b75be3c477de976135d404d51e66', '2026-12-27', NULL, 'user.updated', 1798372573061632, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-27 11:56:23.087118+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e7c7-711b-afcf-b9454bde849b', 'acct_01a2b75be7a07241b8952e15445fb0a7', '2026-12-27', NULL, 'user.updated', 1798372573061633, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e7f7-7c51-93dd-99c08a80be03', 'acct_default', '2026-12-27', NULL, 'step.taken', 1798372573061634, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e83f-7814-9be3-1ae5fc272135', 'acct_default', '2026-12-27', NULL, 'step.taken', 1798372573061634, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e847-7689-968a-176fe8d86323', 'acct_default', '2026-12-27', NULL, 'step.taken', 1798372573061634, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e8f0-75d2-b361-106f78ed2b8f', 'acct_default', '2026-12-27', NULL, 'job.leased', 1798372573061635, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e918-7578-a076-136158c6ecfc', 'acct_default', '2026-12-27', NULL, 'job.pending', 1798372573061635, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e95b-7dbf-b529-958bd0bbaae4', 'acct_default', '2026-12-27', NULL, 'payment.made', 1798372573061636, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e973-770b-a86a-cce9d341a148', 'acct_default', '2026-12-27', NULL, 'payment.made', 1798372573061636, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e979-70d0-b339-ed3027d3ef00', 'acct_default', '2026-12-27', NULL, 'payment.made', 1798372573061636, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-e9ed-7afc-af3e-46e896bc2ad5', 'acct_default', '2026-12-27', NULL, 'oauth2.event', 1798372573061639, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-ea73-73eb-bd10-80966c34de86', 'acct_default', '2026-12-27', NULL, 'secured.event', 1798372573061641, 2, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-ead1-7767-b3c4-b51f7d968414', 'acct_default', '2026-12-27', 'order-2', 'order.paid', 1798372573061641, 9, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-eae0-7778-a037-13c79758e64a', 'acct_default', '2026-12-27', NULL, 'order.scanned', 1798372573061641, 5, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-eaff-724c-a54f-702ebb8e52f0', 'acct_default', '2026-12-27', 'ce-1', 'order.shipped', 1798372573061641, 5, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-eb0f-7f32-9150-a476eecb9c8a', 'acct_acme', '2026-12-27', 'order-2', 'invoice.paid', 1798372573061641, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-eb29-7f31-8c6a-321972d658c8', 'acct_default', '2026-12-27', NULL, 'alert.raised', 1798372573061641, 3, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2b75b-ec10-76ca-bcb8-c3d5f71fc86d', 'acct_outbox', '2026-12-27', '4a3a72e6-a3c8-489e-a985-9c1f44964824', 'cart.opened', 1798372573061642, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO public.replays VALUES ('01a2b75b-e9a9-7813-adaf-72b80643959f', 'acct_default', '01a2b75b-e98b-730c-9d8e-1074b6281f54', 'missing', NULL, '2020-01-01 00:00:00+00', '2026-12-27 11:56:23.849896+00', false, 'running', '01a2b75b-d7f4-7a82-bdb3-4c57984e5317', '01a2b75b-e979-70d0-b339-ed3027d3ef00', NULL, 0, 0, '2026-12-27 11:56:23.850461+00', '2026-12-27 11:56:23.850461+00', NULL);
INSERT INTO public.request_keys VALUES ('acct_saas', 'svix 327566296f86804b71fe010016bae887a7a52ef091aa47dd303c82fab5f580cb', '\x3b0bfd4b9606d6a660c94b75839a208d', 201, '\x67414141414142724d507a6a346669696e30776258375343526831395135765534466a4d385f762d795568706e43374d73676f5a69774c504c44544c3664736358534435696c43484d61614d394347333730394d4254414c74743139697952587345345a434864474e3952684b68706e567a78794e4872714466484f7a716f65327436654d657a6b4b32376a6e662d3374545f756f555a53474156314d70666e614a6a446267702d66364d654f746953696e764b564d334f6a556641734b4b4a5263456c624e4e527366314554793059795871587632384e413969553977356b68623948527653544464303353376b4571584e53624b714b64392d584d4976797368673046517877576e54672d33514a774842754156335f7062336b535649444a784c325a4c4c6e6e627347374a3045784530396330633d', '2026-12-27 23:56:19.142499+00');
INSERT INTO public.request_keys VALUES ('acct_default', 'r-1', '\x382bfe3e6c9b59632fdfc7efcd3135e505341b03c89be8e8f24c3d4906fbc3b0', 202, '\x7b226472795f72756e223a66616c73652c22636f756e74223a312c226d6f7265223a66616c73652c226e6578745f637572736f72223a6e756c6c2c2261735f6f66223a22323032362d31322d32375431313a35363a32312e3330385a227d', '2026-12-28 11:56:21.307688+00');
INSERT INTO public.restores VALUES (1798372573061591, '{1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1}', '2026-12-27 11:56:11.469906+00', '2026-12-27 11:56:13.061591+00');
INSERT INTO public.rule_changes VALUES (1798372573061592, '01a2b75b-d4c6-778e-a3e2-984886ee9dc2', '8c06e07c-6b05-412e-9260-2c6412a12a07');
INSERT INTO public.rule_changes VALUES (1798372573061593, '01a2b75b-d75f-7c3d-9e2b-3aab65477a7f', 'fdd7e1c0-ae46-4fc2-aa3b-3f74bf207356');
INSERT INTO public.rule_changes VALUES (1798372573061594, '01a2b75b-d7ed-780a-a29e-19402e9affdb', '0c43f3cd-3306-4d89-baec-db9a9f8b3f13');
INSERT INTO public.rule_changes VALUES (1798372573061595, '01a2b75b-dc4e-77f1-9c78-73180980d876', '53ff8477-d8ff-437b-867b-7d532d1a88ce');
INSERT INTO public.rule_changes VALUES (1798372573061596, '01a2b75b-dc65-7142-8cbc-2bf7e1ba1f85', '5890d30b-4f84-4583-8258-df5004415c46');
INSERT INTO public.rule_changes VALUES (1798372573061597, '01a2b75b-dc88-70e3-8417-74146ded2039', 'a23c081a-8425-4119-a6c1-8240d9091cc1');
INSERT INTO public.rule_changes VALUES (1798372573061598, '01a2b75b-dca0-78b4-bcb5-1cc481200f82', 'd317d87d-0b03-48a8-9fbd-dba4d86f18c7');
INSERT INTO public.rule_changes VALUES (1798372573061599, '01a2b75b-dcb9-73e5-a450-dba6749469e8', '824bedea-bf8a-41c2-a88c-c7bca020c5a0');
INSERT INTO public.rule_changes VALUES (1798372573061600, '01a2b75b-dccb-7460-925b-30f4971f5b4b', '4af1957a-70a1-4092-9eab-cee0964d1d42');
INSERT INTO public.rule_changes VALUES (1798372573061601, '01a2b75b-dce5-7196-a9c5-b244bb7e8d73', '3324b57d-8b1c-4afc-983b-6c61d3f8e782');
INSERT INTO public.rule_changes VALUES (1798372573061602, '01a2b75b-dcf8-74a7-a7d9-82e470709504', 'a752fa3c-59d3-4d36-af5e-30bd54f6f8b9');
INSERT INTO public.rule_changes VALUES (1798372573061603, '01a2b75b-dd14-787d-97fa-cb3acf67f5b4', '318f4ffc-54fa-432d-8f44-47f3e9b1c5ab');
INSERT INTO public.rule_changes VALUES (1798372573061604, '01a2b75b-dd14-787d-97fa-cb3acf67f5b4', '0a6d3927-29c0-4f1b-a9b2-216390089511');
INSERT INTO public.rule_changes VALUES (1798372573061605, '01a2b75b-dda3-72a4-b3d9-ad2a7858a01e', 'be59a688-8fa6-414e-bffc-184a8ba00bd1');
INSERT INTO public.rule_changes VALUES (1798372573061606, '01a2b75b-ddbd-777e-984e-108b7bc7651f', '32a95915-c251-433c-9761-4061155dd1d9');
INSERT INTO public.rule_changes VALUES (1798372573061607, '01a2b75b-ddd3-7151-bb0c-03568177c6bd', '87cc5b8c-2b17-4563-b2ee-aae8d299fe4d');
INSERT INTO public.rule_changes VALUES (1798372573061608, '01a2b75b-ddec-7c4b-8823-c8474e0b0c35', '0fb94cfc-eff6-457e-a775-c6724233c330');
INSERT INTO public.rule_changes VALUES (1798372573061609, '01a2b75b-ddfe-722e-bc68-d3f8a09224b6', 'bf93b809-85b1-4b8b-a0a0-0005fa55de95');
INSERT INTO public.rule_changes VALUES (1798372573061610, '01a2b75b-de0b-7e65-885b-af6cc03f8c38', '2a823bbc-20d2-4336-a1cd-aa10c796442f');
INSERT INTO public.rule_changes VALUES (1798372573061611, '01a2b75b-df67-743c-9509-98a4e7f9a491', 'ff2fa5f9-67f7-4fd9-b6af-de9c61f3d04d');
INSERT INTO public.rule_changes VALUES (1798372573061612, '01a2b75b-e008-74e6-9310-7dc5152f9903', '371150df-e407-4ccb-9959-1de18e0982b1');
INSERT INTO public.rule_changes VALUES (1798372573061613, '01a2b75b-e05b-7ce1-8170-4e497d5183d1', '750b14ea-211f-464c-839e-20868b16d764');
INSERT INTO public.rule_changes VALUES (1798372573061614, '01a2b75b-e0e7-7d7d-ad73-7340dd4c286d', '9e27d30d-23aa-4e0c-9b19-2460b6083f6b');
INSERT INTO public.rule_changes VALUES (1798372573061615, '01a2b75b-e144-73db-80e0-6096c4ca7e3d', 'be599085-4ead-43ee-9921-1e105197dfca');
INSERT INTO public.rule_changes VALUES (1798372573061616, '01a2b75b-e144-73db-80e0-6096c4ca7e3d', '0afcb524-5ebe-4c15-9bd3-bad9ecab62a2');
INSERT INTO public.rule_changes VALUES (1798372573061617, '01a2b75b-e185-73ab-97e0-af4d87d95213', '273c8f09-2bb6-4140-9763-19e966aa3f86');
INSERT INTO public.rule_changes VALUES (1798372573061618, '01a2b75b-e204-7b99-9f7b-14aa26bd8935', '5a2af100-a384-4869-ab8f-2e5fe390676d');
INSERT INTO public.rule_changes VALUES (1798372573061619, '01a2b75b-e245-7596-bcb3-a6ac81ccd2da', '050fa054-aaf7-4346-8938-33f6c9f715ad');
INSERT INTO public.rule_changes VALUES (1798372573061620, '01a2b75b-e2b1-78ec-b57c-953e2bac4c2e', '6dcd1883-062a-48b7-a702-254db3f5c9d6');
INSERT INTO public.rule_changes VALUES (1798372573061621, '01a2b75b-e2fd-7f32-9600-68f0f3bf75b0', '763d3a4e-b998-455c-85c1-d1ebe640030d');
INSERT INTO public.rule_changes VALUES (1798372573061622, '01a2b75b-e349-70f2-9297-b9c54c5fc0cf', 'c8875517-89c3-4205-85aa-995be16a6284');
INSERT INTO public.rule_changes VALUES (1798372573061623, '01a2b75b-e3d2-7dfe-9e0c-2f3cefbf919c', '1a2ddcf0-8de9-4944-8624-a99acabd0471');
INSERT INTO public.rule_changes VALUES (1798372573061624, '01a2b75b-e3f2-718c-a6cc-00eb45b7b92e', 'e89c1050-e959-4a12-9947-59b0e410c6cd');
INSERT INTO public.rule_changes VALUES (1798372573061625, '01a2b75b-e418-7513-96a4-f43544badefd', 'd297f559-8b13-450f-ab78-1e1ad1395a39');
INSERT INTO public.rule_changes VALUES (1798372573061626, '01a2b75b-e437-7730-b3b4-da3943826caa', '60eb5946-0160-495a-a811-43846408882b');
INSERT INTO public.rule_changes VALUES (1798372573061627, '01a2b75b-e467-72e4-883d-9275c0ecad78', '65128d7f-e75b-45a4-a818-e6819dfd75ae');
INSERT INTO public.rule_changes VALUES (1798372573061628, '01a2b75b-e487-7c50-b999-9c07ad59452d', 'ede7476c-1dfc-45cf-959f-df2ae1faf489');
INSERT INTO public.rule_changes VALUES (1798372573061629, '01a2b75b-e49b-7b0a-81da-e24e775bf0d2', '0d72cc08-46c3-4a8f-884f-7f050013eeca');
INSERT INTO public.rule_changes VALUES (1798372573061630, '01a2b75b-e4bc-7e6e-8c18-9f46e01c7942', 'ae14e452-d35e-40cf-9c8f-a495a6863617');
INSERT INTO public.rule_changes VALUES (1798372573061631, '01a2b75b-e4e4-7bfe-a2c1-1bba4d772057', '48e59ccc-c1ef-491a-9eaa-ff434815abd3');
INSERT INTO public.rule_changes VALUES (1798372573061632, '01a2b75b-e500-7c8e-93f0-56d922e4ec85', 'cd54b96d-b08f-4fbf-9d8f-ff2ed7459984');
INSERT INTO public.rule_changes VALUES (1798372573061633, '01a2b75b-e7b8-707f-b9ee-0bf19bad65f7', '3763fb03-5772-4dd7-a363-bbaa3c453b11');
INSERT INTO public.rule_changes VALUES (1798372573061634, '01a2b75b-e7b8-707f-b9ee-0bf19bad65f7', '788337a6-0255-4f2a-a776-b67bc541f3ad');
INSERT INTO public.rule_changes VALUES (1798372573061635, '01a2b75b-e8cc-785e-9bba-3b3fb47813fc', '6f2509fc-eeec-47b1-bf5c-29e6b0093a85');
INSERT INTO public.rule_changes VALUES (1798372573061636, '01a2b75b-e939-7a6a-bdea-2bf11717e412', '8373c70d-dbaa-4c83-ace8-e3e3d40a4755');
INSERT INTO public.rule_changes VALUES (1798372573061637, '01a2b75b-e98b-730c-9d8e-1074b6281f54', '51e9d44e-9758-45f5-bcdd-725ddd8ff96b');
INSERT INTO public.rule_changes VALUES (1798372573061638, '01a2b75b-e9c1-7b16-95c5-ce3ecd4c1224', '7c8e0f51-a4cb-489b-aeaf-5736ae2636b3');
INSERT INTO public.rule_changes VALUES (1798372573061639, '01a2b75b-e9d4-74b5-a0be-1aa6fcbcfd11', '73258a58-dee2-4d21-b03c-502b36667d6a');
INSERT INTO public.rule_changes VALUES (1798372573061640, '01a2b75b-ea4e-7dad-aa31-453326327efe', '7e909423-dd68-47aa-af5a-6db2e14abc7d');
INSERT INTO public.rule_changes VALUES (1798372573061641, '01a2b75b-ea6a-75d4-8898-09aa91e557c6', '27b8c1ca-2c60-4306-ae84-f07a37509d31');
INSERT INTO public.rule_changes VALUES (1798372573061642, '01a2b75b-eb3e-7a8e-8088-633eaf4d504d', '3fb58c33-3281-4eb7-b729-580c26267980');
INSERT INTO public.schema_migrations VALUES (1, '0001_tables', '\x661e493845de96b1ab00127a6913f31a8507d21b88023037b89e523c2a796635', '2026-12-27 11:56:11.469906+00');
INSERT INTO public.schema_migrations VALUES (2, '0002_append', '\x9f4ccb7eb3077261e5e75e542c4d7c0df58573a05af00e76d6f945d0f282bc74', '2026-12-27 11:56:11.72164+00');
INSERT INTO public.schema_migrations VALUES (3, '0003_record', '\x5691f321783588863adda0dd2cd0f5890ddd99576f066c0dd7cd784a2ad0cc3a', '2026-12-27 11:56:11.729876+00');
INSERT INTO public.schema_migrations VALUES (4, '0004_record_again', '\x12dd49be3320e949e030fb53edea427b68a20f7d0e365a7a8499c87bb975ac93', '2026-12-27 11:56:11.740983+00');
INSERT INTO public.schema_migrations VALUES (5, '0005_key_marks', '\x7267d8baa50c40db132df5594f7dd433637f40f00cbaec3babb3d35d4174b007', '2026-12-27 11:56:11.75952+00');
INSERT INTO public.schema_migrations VALUES (6, '0006_history', '\x31a0e0294000da0a3ba791de8f34d88fa688a482ebe8c307dc5bfdce5ce7b817', '2026-12-27 11:56:11.766333+00');
INSERT INTO public.schema_migrations VALUES (7, '0007_dead_letters', '\x0ba0b2da55183941b648fa5bd86e5b1a6fdfe869799b000ec0954f20f7f7e989', '2026-12-27 11:56:11.806078+00');
INSERT INTO public.schema_migrations VALUES (8, '0008_journal_numbers', '\x0f714dd4c5b0475670ac977e56ef8872718fb088eccc48abd058f233aca9f4a8', '2026-12-27 11:56:11.82058+00');
INSERT INTO public.schema_migrations VALUES (9, '0009_stranded_days', '\x80a5ffe9acb8846d43fd1409d305e2c16afd1a90a2b84069e98350964690dd66', '2026-12-27 11:56:11.873575+00');
INSERT INTO public.schema_migrations VALUES (10, '0010_room_for_closing', '\xd188c620bff14a74c4cee97764689a3d683413e34a67ed679f32a777e3dbf0b7', '2026-12-27 11:56:11.879135+00');
INSERT INTO public.schema_migrations VALUES (11, '0011_routed_at', '\x62faf907b7835d4989ef94cc117bd43a07c9403c837edb2da1445b7da47f4482', '2026-12-27 11:56:11.884037+00');
INSERT INTO public.schema_migrations VALUES (12, '0012_verification', '\x2c0138874f7fb3d8b0730e539daada2699de19b15b0612dbe67990a7fae395a2', '2026-12-27 11:56:11.895879+00');
INSERT INTO public.schema_migrations VALUES (13, '0013_quorum', '\xb2d1ec23040e6febd2b2185b74d7d06c0232dc7b9dbd091598a2f9d3d5708ffb', '2026-12-27 11:56:11.911833+00');
INSERT INTO public.schema_migrations VALUES (14, '0014_gates', '\x24c5a02f088b0d5bab1605fec4dfd99a197627081b930483c0f2a9e268a8ec61', '2026-12-27 11:56:11.927941+00');
INSERT INTO public.schema_migrations VALUES (15, '0015_shown_lanes', '\xc3da1bf19ec38472b0a3c6ab6a1d9e1ac79c9e75eaf995c190c42dd9cd53c701', '2026-12-27 11:56:11.939873+00');
INSERT INTO public.schema_migrations VALUES (16, '0016_clocks_set_back', '\xbaf8af3f9b01804f62f1a41f31a0efcb41e0c6ad3668968171aea5bb2e3a4c82', '2026-12-27 11:56:11.947758+00');
INSERT INTO public.schema_migrations VALUES (17, '0017_full_lanes', '\x5bf88820fc7d90886382ee31fde425acbaa9d8abc9342bb9e6cf4a127fa3e47a', '2026-12-27 11:56:11.953212+00');
INSERT INTO public.schema_migrations VALUES (18, '0018_senders', '\xb1a7dbd95c36f2c749459103c3b20bd5fbea436ddfc5abb537232479cdba8a00', '2026-12-27 11:56:11.970188+00');
INSERT INTO public.schema_migrations VALUES (19, '0019_acks', '\x770686e0d0f267671fb5c5222d2977b13c1c6ee26be6fee78e6b017742a4369c', '2026-12-27 11:56:12.001807+00');
INSERT INTO public.schema_migrations VALUES (20, '0020_acked_while_sent', '\xaf2239bd54fc22c940b57031beabf5275ef6df3808c58c64ffdc92e33b93f0a9', '2026-12-27 11:56:12.0146+00');
INSERT INTO public.schema_migrations VALUES (21, '0021_answering', '\xf23ac5cc694dc8de867f57b4079f3c4245f9f9d3c40497a72d0d2e05a377124b', '2026-12-27 11:56:12.028137+00');
INSERT INTO public.schema_migrations VALUES (22, '0022_schemas', '\x77b2cf0c91f46c0662645bf89f970b39f488ae60285f4ea11b5d3e75d828bf7e', '2026-12-27 11:56:12.041507+00');
INSERT INTO public.schema_migrations VALUES (23, '0023_audit', '\x1c4ace3678c95660a1acd1649e225db3752e5acbd1bd0e38f323ce552505f0e5', '2026-12-27 11:56:12.053666+00');
INSERT INTO public.schema_migrations VALUES (24, '0024_sealing_keys', '\xee2ea3f1bec9bf4c56e0392b1e6f2ef5d6d2b52278e2a900e7c12d5fdd95ba36', '2026-12-27 11:56:12.064042+00');
INSERT INTO public.schema_migrations VALUES (25, '0025_retention', '\xf2ba2bbf79fc9dcf7a39d7556377b9d7262edeebcd26868588651ad46f6427f5', '2026-12-27 11:56:12.068054+00');
INSERT INTO public.schema_migrations VALUES (26, '0026_generations_on_demand', '\xefe1c3294044f8e2fbcb30fa9c33a298c3de9975cf10af70ca68e2004c5d4a6f', '2026-12-27 11:56:12.088878+00');
INSERT INTO public.schema_migrations VALUES (27, '0027_narrow_claims', '\x51becd51093cbafc7296e46d6e10548b83aefabdbf4181ac5c7c24864ebc7c33', '2026-12-27 11:56:12.093862+00');
INSERT INTO public.schema_migrations VALUES (28, '0028_forgotten_secrets', '\xfbe29072f06d7a75a6afa93ea4672195be23e3e772452f869ea7fe60adae4282', '2026-12-27 11:56:12.099808+00');
INSERT INTO public.schema_migrations VALUES (29, '0029_acks_of_expired', '\x31a48f9cc9ff92e59011de9cb3ce96762f4a90b5b3c8d5cac3316efaf1f06226', '2026-12-27 11:56:12.115113+00');
INSERT INTO public.schema_migrations VALUES (30, '0030_rule_changes', '\x5d07f2524cd34da4219a1bf584ea6fefc836512ced24c03c085948324a3efa55', '2026-12-27 11:56:12.11782+00');
INSERT INTO public.schema_migrations VALUES (31, '0031_removed_endpoints', '\xccad7c7b4134b3bd7ad372c7e6b37b1ac8bdc09af62e69c38ef7c14a3cafc70e', '2026-12-27 11:56:12.136115+00');
INSERT INTO public.schema_migrations VALUES (32, '0032_newest_state', '\x29538cd1e45b4a0b802b7c077a200e832d70d5b43f682b63e5e02d215de34b76', '2026-12-27 11:56:12.147981+00');
INSERT INTO public.schema_migrations VALUES (33, '0033_console_sessions', '\x2828f812469ff17dc56f084bd27df6c1a1c5f8b37f225a922e933d30e3eaaa71', '2026-12-27 11:56:12.164561+00');
INSERT INTO public.schema_migrations VALUES (34, '0034_dead_groups', '\xb0cc42a5d88d623f200bc4429386b97d598fdcec326639bf6b5ae32eaa391196', '2026-12-27 11:56:12.177637+00');
INSERT INTO public.schema_migrations VALUES (35, '0035_signals', '\xc36c78d2bcb7b2b58f9ecf3a14cc524473594cffd988a21ce1daa25a36a31242', '2026-12-27 11:56:12.183502+00');
INSERT INTO public.schema_migrations VALUES (36, '0036_groups_in_order', '\x3f47dee9806ef3b658bfb959936ee7d689626a6b53a5a8b6e904d29568d3d32e', '2026-12-27 11:56:12.210621+00');
INSERT INTO public.schema_migrations VALUES (37, '0037_days_of_signals', '\x57b677611c4259a0d4cfc69562fa4461c2a0f21e7b92e63ce231d832e73cc510', '2026-12-27 11:56:12.215143+00');
INSERT INTO public.schema_migrations VALUES (38, '0038_void_is_no_inflow', '\x057fde0e5d853eaabae874c2abd916d6cc05c8b8bd9eb651c7daca03aae27760', '2026-12-27 11:56:12.220233+00');
INSERT INTO public.schema_migrations VALUES (39, '0039_shown_removals', '\xb0ac85125f1ea49a00966b015d5122a7f1fe9f361fc7b17d5059066b15aa0766', '2026-12-27 11:56:12.222896+00');
INSERT INTO public.schema_migrations VALUES (40, '0040_troubled_deliveries', '\x937f38ab10cb861eebc4228750a371807807d102fd45eb86693ede04992dc572', '2026-12-27 11:56:12.227163+00');
INSERT INTO public.schema_migrations VALUES (41, '0041_one_ack_for_a_name', '\x313b23feb40541f6586c23d377bb2ef787eec96e34ca66a193d075642263b399', '2026-12-27 11:56:12.229605+00');
INSERT INTO public.schema_migrations VALUES (42, '0042_endpoint_options', '\x983ab22d94c147a53dcf9093dd659927fd77cfe2ee2c018a5d38573aa4fce92f', '2026-12-27 11:56:12.231386+00');
INSERT INTO public.schema_migrations VALUES (43, '0043_source_type_from', '\x2d80b7c7379d50268df1a7e22b375cf5872ffbb3dd554514dfbc46151aa3b08f', '2026-12-27 11:56:12.23698+00');
INSERT INTO public.schema_migrations VALUES (44, '0044_slack_and_global_holds', '\xdf88d94ffed888e2d2521cbb73ff552d87df8bafdf027ef1d015469492901565', '2026-12-27 11:56:12.238687+00');
INSERT INTO public.schema_migrations VALUES (45, '0045_internal_failures_and_redrive_order', '\xe66c1d5607ccfd389a764f6f783a63d19dc051534fbaa59c8f1284c0303d985b', '2026-12-27 11:56:12.24074+00');
INSERT INTO public.schema_migrations VALUES (46, '0046_past_blocks', '\xc5b67218efbab23a379a410dc53a6f10b21beff3b2d4ec88e103356e7df643b7', '2026-12-27 11:56:12.244173+00');
INSERT INTO public.schema_migrations VALUES (47, '0047_organizations', '\x7605d2b7bfb9e0e35b0521e6d61e999347004debc9a6ad3e9cfdaa25580a2db4', '2026-12-27 11:56:12.246173+00');
INSERT INTO public.schema_migrations VALUES (48, '0048_catalog_and_limits', '\xfb1a1a0735d091bddd182a7b896e26f7675a37e1b1a8217ab30242cc5bb6d5a6', '2026-12-27 11:56:12.254636+00');
INSERT INTO public.schema_migrations VALUES (49, '0049_failing_endpoints', '\xb94a297740815ecd219ca3720d6c15f48d8f93a5c1227ec9ab8399ae194f0526', '2026-12-27 11:56:12.26056+00');
INSERT INTO public.schema_migrations VALUES (50, '0050_filters_and_replays', '\x029c8d55a7424c1f01ca001ef273b32a32674d6307cfbd587d05f09c07b190aa', '2026-12-27 11:56:12.264883+00');
INSERT INTO public.schema_migrations VALUES (51, '0051_erasure', '\x013f423fee0dea1a554c2d6dc7253eb04f8fb1d7ae1b5779b034bdf74105751f', '2026-12-27 11:56:12.270267+00');
INSERT INTO public.schema_migrations VALUES (52, '0052_optional_wal_functions', '\x25a3f911fbc02416cb4809dff90180971e17ea5df29b83cd6b6f39271d4f9567', '2026-12-27 11:56:12.282785+00');
INSERT INTO public.schema_migrations VALUES (53, '0053_restores', '\x1ad51dd3f1e42e1fd653158e3682e7c5f2356c37eddff0b13c66634a57533441', '2026-12-27 11:56:12.284176+00');
INSERT INTO public.schema_migrations VALUES (54, '0054_portal_sessions', '\x28623315aa6fac6b0dd1e16073fbdc52e80acb719823a36fdea76498542c40b9', '2026-12-27 11:56:12.288584+00');
INSERT INTO public.schema_migrations VALUES (55, '0055_response_headers_and_search', '\xc7c9a3c53c1faf9930f6f556f27cfe888d493a29bf57b904aa0e8f0befa67da4', '2026-12-27 11:56:12.296239+00');
INSERT INTO public.schema_migrations VALUES (56, '0056_attempt_stats', '\x843d220c21b483216b40afd8ee3e59307a3f71d6ee367ad567d3339ddb4c23ef', '2026-12-27 11:56:12.301719+00');
INSERT INTO public.schema_migrations VALUES (57, '0057_svix_applications', '\xd6fb6dea7adbb13b455b2d4adb6e2324eebeb6e5a5171d4bb13549c961b3f99d', '2026-12-27 11:56:12.306098+00');
INSERT INTO public.schema_migrations VALUES (58, '0058_svix_endpoints', '\xc82548faba9ff099f565bd809acaec5a605d7a816be9c0448b65270ce90ab8fd', '2026-12-27 11:56:12.31034+00');
INSERT INTO public.schema_migrations VALUES (59, '0059_channels', '\xbc36cf513dcbd4a76785fe03c05dfc5f42901982ba10fcc89499b73bdf25ec35', '2026-12-27 11:56:12.314127+00');
INSERT INTO public.schema_migrations VALUES (60, '0060_ordering', '\x689b93262c64cea74b0eb6aebbf5b7457b39d1b6f090a203f64761d36f37656f', '2026-12-27 11:56:12.316618+00');
INSERT INTO public.schema_migrations VALUES (61, '0061_pull', '\xee9184df602b5bce02e98e46fef2ed4b172159af81bb4b48f1a5de9e9ae54d5f', '2026-12-27 11:56:12.330027+00');
INSERT INTO public.schema_migrations VALUES (62, '0062_functions', '\x9612911408d1a3dda0d65304409a0cc9311ffef212a14089cf10a9fdcd92286d', '2026-12-27 11:56:12.334016+00');
INSERT INTO public.schema_migrations VALUES (63, '0063_append_rows', '\x49492596d00a23bf24bb77c78101c88ba471aa55d88a84dc6b898913bc52f41a', '2026-12-27 11:56:12.34387+00');
INSERT INTO public.schema_migrations VALUES (64, '0064_smaller_deliveries', '\x9af14005a7ba3931e6a61f0bb6de9f2599690525e0dd96bbb8b2f644c4511c3b', '2026-12-27 11:56:12.364151+00');
INSERT INTO public.schema_migrations VALUES (65, '0065_recent_attempts', '\x476e82a3c69c8f4154eea9cabd2b93fd8aa2c2e5e3081ccaa828824abd369d4d', '2026-12-27 11:56:12.383837+00');
INSERT INTO public.schema_migrations VALUES (66, '0066_functions', '\xe9e79a6d3501073ee2a3465ae0f8d4c43dfd0aeee3290da7986cf9098ca03316', '2026-12-27 11:56:12.395124+00');
INSERT INTO public.schemas VALUES ('acct_acme', 'invoice.paid', 1, '\x7b2274797065223a226f626a656374227d', '2026-12-27 11:56:20.364845+00');
INSERT INTO public.schemas VALUES ('acct_acme', 'invoice.paid', 2, '\x7b227265717569726564223a5b22616d6f756e74225d7d', '2026-12-27 11:56:20.39923+00');
INSERT INTO public.schemas VALUES ('acct_acme', 'probe.sent', 1, '\x7b227265717569726564223a5b2270726f6265225d7d', '2026-12-27 11:56:20.41168+00');
INSERT INTO public.secrets VALUES ('01a2b75b-d4c6-7a79-8c18-41179abb2e90', '\x67414141414142724d507a69354a4656366c344f6c716e4568436d3858374d306b42344641657369785a71673749553962336f5448636369446149595846665a5864715f4554615866772d306946697a364842436b756948377738617542444b706645323541736a58615955325f4d64415a4a6448675a39696a4277305037574c6f63472d5a377a6e39714c5553453945504c737936787a665f4f357454574962773d3d', '2026-12-27 11:56:18.502854+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-d75f-7cf9-8512-452ebffe8055', '\x67414141414142724d507a6a46694b4e6b434564677266516e706138592d49696a6b416a736c5541525744507333504349633130765333445a3244666e574776314e37345957456c736d4d5a4d68565732354270774f7241316c6f346f63306837524d542d62667a41673174457a52714b4e6678576e737a6e5567596236626730656d74514b4b6c7674716163323057316c594f6f6e53324b6f734665774f752d513d3d', '2026-12-27 11:56:19.167222+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('41d5c6c0-f449-411a-8128-5167c5f839b8', '\x67414141414142724d507a6a3174476d62714e466e532d4930485a414e776171437358665a6947716e336647366e6774597a4e797775486c657a3357382d6c494d42447138504b4a4c517173584577666c6f7273525a6d6977506159754b5a474f7a7459464f4b71384b474f41464f5452696f50726432696550534f553456767a3957306a584c6b416f30535a5076384d386b7a5069484d48572d30684b6b33414e4f4b6a477a506676435774385f5f432d486b326a6b7762356d324342595f6961665570667361576f6333634e797a572d79644141315830504246743745512d425438497a3762773272633377314f4655444a3634673d', '2026-12-27 11:56:19.167222+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-d7ed-7002-8d4c-f17d052060c2', '\x67414141414142724d507a6a584259384741516f736a334e733678347858774951356e5850366a62747675615a2d5f6a504b2d6e62515570594e50694b564e4f61545973763459594e6c41487046454455524837716a73416576466a647a62693766354e35326b472d385f4363612d62374234646e4d4c4f4874307077304b6e5850325942597170706673387677645973383051543950497054545f536338426f513d3d', '2026-12-27 11:56:19.309974+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dc4e-7935-9c44-f61b144d2d82', '\x67414141414142724d507a6b5a4a36314b6243664b7534395856736a445573374f367265436671306d7353596630416e4872735159475748396a5948413545784f653671556f315f55344147676150796869496e776872716b4354542d436955796950687a4c544f2d6a385a65533942782d7264634439566673387345495074564f646a5a6c6772665253636f7771564d5f656531656176517831414b66486758413d3d', '2026-12-27 11:56:20.4317+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dc65-7b34-948d-b694af9907f2', '\x67414141414142724d507a6b7a775f484252576d32585347314e7830735631696454694b537a52304641396b3970626d712d3451546951473049662d676b35695871523237324d4354777547536148637a7354765731454a6475305a72416869525f613171695a704c70716c6b6c474b5a734c4a6876705f6b7238626d68747579766a3064473037446b6a6e6849705536387951307a614b63575f65305f637830773d3d', '2026-12-27 11:56:20.453774+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dc88-7903-bccd-26205c0c112a', '\x67414141414142724d507a6b4346755058616a79524b2d4c5279694858624a5166486771366a666a436a6d7644474f2d44484875777a757961654b764349635f30547963516d4178564e32556342704141325556674f336b734d6c416b54765a6e496c677942765279744a59654d4437714c39794d366f52525868414d563365306544553663536d3453724253764353497a686c3452596b547362707638387373413d3d', '2026-12-27 11:56:20.488979+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dca0-7f09-af54-e6709cebbd57', '\x67414141414142724d507a6b53686e375855486654764253636c314855557457414f4c69334a36456331366932434a5173576142524b6b71447136634e71414f554d4172706b7857685134735f486645473545383353594879765561625a4e4b753156437168374470735a543676386f4754355459756352766a38434e764b5747506a4e4570776254354a42307453326e354d705251623254546c67675f55624b773d3d', '2026-12-27 11:56:20.512812+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dcb9-7527-9ac3-1343e9372ce7', '\x67414141414142724d507a6b4966317a6c6e4c774c475a6477693873553132577171764538394d6c713268327732482d4562422d69624a74554d32636b7232466a574539496e63353165385264593174645761356e385951784c7953693973784f6a6f776a6f44526a616f366d544c4378674f3464624735756438346e32736b41522d435a6f4c6b2d36626f447874764959646c4f7169587063724156656e716b673d3d', '2026-12-27 11:56:20.53762+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dccb-707d-8cc6-755b522fb320', '\x67414141414142724d507a6b30376b346d42363155574a5f587a4a4f62546c32576631487071685270595853426233414d3471376a634a75386f4f7377754a4c4c4e5070344d47646e4a667432393263437a5a71796e494c614149797573584159554c365a5065636d4e796f473738332d6243736e49464a784e447a2d345f475a36436675467239614c50396d58767958734b3234436f3052364c514542696f55413d3d', '2026-12-27 11:56:20.555647+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dce5-7f32-be21-366ba517d53f', '\x67414141414142724d507a6b696935716d736e33644d46425a686a797744524561454f3662654c304a5a5f3130764b55773866787038436454754a756d6d7472625972514c457368304d7038454d5030585573527558644b58525f426c4b7542576b62574374542d4d4e4541446773666655707550747a572d384a5844416179467044534257483451394330467749584431522d344f696875574c33716f73794d413d3d', '2026-12-27 11:56:20.583608+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dcf8-720e-9210-01abe248b1f0', '\x67414141414142724d507a6b6241474545354d45376a6839674a426c705955626e4138586f427142757067314b507275683665615a544679506f424431574d4552507a362d4e4d476e5735455a536962315033616747375652442d466f5573435739356e50383677713037353564486c656346465f3255334358706947584a5f6c634f505149684e7057586652624c557a4b46754b697335496661587973635f4e513d3d', '2026-12-27 11:56:20.603625+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dd14-752b-99a9-0e9a46acd730', '\x67414141414142724d507a6b7a584f794d67595278393650587a6e574378725f596f3862416645776c414d52594c495075692d61566438374f324871654e4f6644736a4c5045304b323067513230554c4a5f79617578436c4a5f6f49425a4b5154444a636e2d3952586f6233444441785067635368496b3d', '2026-12-27 11:56:20.630161+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('ae0fb27d-3f48-43b1-9b49-848ae1b4b328', '\x67414141414142724d507a6b6244784f4b617732584331676735754b4e4f4a306b445a586e4a524e2d64705433596d79516c4c43564a5665377a71776f7443704f4a3934616431734c544b655265687659632d6c324e6c61494c7858756a57614c594f66365372494d4b365f71682d6a2d4a35596467703731637a4833724f503338316a506a58754e724f47454d5f6d696b4c594555364c79655f2d726753514b78394b2d6952414a356c556b4c537959346f6970726f6d794f6467372d704a2d766d52482d3176526c76694542434c6e4357425449624f64426e6235364836685838437035374a6f46486a7a4570646b3154566131564f333654556c345054444f31323438335735796932', '2026-12-27 11:56:20.630161+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-dda3-7c5a-9691-8ac606152582', '\x67414141414142724d507a6b566c597a775f305445686650435a5166377a514f585844527434712d37743547795251524c2d466555724e666e4d4f4a533158504e5075584239756b5f5f6543365f434d7a3945697869536456666d77644f70504a385643346a6e6a384b354b6b396c7653486850424e73365169642d48303459764f5a666c68514e777a4e6c5a34395471657335434d7475594a2d493553365241413d3d', '2026-12-27 11:56:20.771706+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-ddbd-7344-ac28-a19c9bb65d16', '\x67414141414142724d507a6b756564533941694546356e69795f74434d474a423666766152415a375954476f4f6c364e346b31396b366f586c58366d4865395531526252305839584f715f3636673274636d6b446a302d7746356338533170574666767667744f747371793967555155377062716d706b3d', '2026-12-27 11:56:20.797515+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-ddd3-7445-a310-6abef58b8ef5', '\x67414141414142724d507a6b6f64306147576d307241794f3678444c6d35482d344c3552416a4b45566c6655617a3164634c377778525a6d422d5a7a414368674f4d785a4931733947445465425138704230396b49446a50334969597836716c586a4a737732694a6261556371644d42486a55387053593d', '2026-12-27 11:56:20.819291+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-ddec-76a7-9cc0-4953effd9536', '\x67414141414142724d507a6b37444556693864662d3543466445363161514f703066767142514e653569547047594a754c42394161796d5f7730386850576c305044794a3744344e37664436584534514b6f644a4d58514f78374e6a584553665561427678627a7630436b632d4d4177734176463266673d', '2026-12-27 11:56:20.844757+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-ddfe-716f-a735-38a167acf02e', '\x67414141414142724d507a6b757a66576256325f484b3072664d4e4e47583054734b366b4a433858584f7039373347576a77395a7867676f673849784c7556305a4c41486d476d373861666349737a54396f4c6b597974563239675147776e58314d6936654771793879486b59336b6a374d32456b6e4934583443334f456951506b37716551766a4b536e4c4433615f645f53494a39503144663768645f78344f773d3d', '2026-12-27 11:56:20.86294+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-de0b-77c8-baf6-54531d7e2612', '\x67414141414142724d507a6b4945326d6f35554f766f4e6f4e7938475f544f4e7045534578466d62794f4b692d417630596b656c7448357274706c5165514b514c3661515679584b6b6c475a6a783073544f695344396c383943374a655f445248723942767066685354416169566e3431366e534455684c772d45325051432d396467307a354336395336314568334c5053736c2d776b436f6c504443497a3750773d3d', '2026-12-27 11:56:20.875617+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-de3c-7b5e-aa89-eb52431e1f94', '\x67414141414142724d507a6b4d4262627051427a5a2d5f6f784877796a417037722d414665666876584a4d33796e3078334a504d75334f746671686857436b6776614467653553426e626b4243756b657059784f355a34414635486a3433325544396b6530597a6f6c5a53683261556b4a3463654b4a75797a72705a3332596d45396e55637a79677937442d663759576a4b623951444a735a7250515a594b6232773d3d', '2026-12-27 11:56:20.925128+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-de4c-7ebf-a026-7a2f72385c64', '\x67414141414142724d507a6b7a665062545736514171467a3056763549502d55614762736638536e456d2d61582d6137656e617056573141356774576f31777a59334275314572745f69425a65556367764c47385a4f5035664f586e50484c6234314a377759684e3079524f674473684762446a7a7a4a4c73413533526c72516c7a7142676c4c6a75766a357a6b582d584c355852323137746657616a6d4d7971673d3d', '2026-12-27 11:56:20.940926+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-de59-7c95-8ad6-37c5fe448d0d', '\x67414141414142724d507a6b48376a7248364e6d6f63504249753350505978663366534c7a6c4d5857776c4a626b474f635f6f7963764a4b4a73504e756c384d393232462d5074395447595874527179795a356353686f39634146656a495863763733396574725859745f79727a336f59625144545a3648477766494b73466e6b5069526e6972676f6a6854797843727048694a69786731336445336458457764513d3d', '2026-12-27 11:56:20.953966+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-df67-7077-87da-e8b3daff5f8b', '\x67414141414142724d507a6c48485432325165395565716c6e424c4f554675354174326e76783247517a685f79645f57335063754f5a4e724e793772366674385a4f6447575f347a53536d797155613670444f344b4f7071754a6151666f6b4c714958676c5a425967397a41654579417578443269416b6b6e4e6d7345477a356f6b5252723761446f6b784e4f5354786f745337656d6e6e697a2d536b7a586255413d3d', '2026-12-27 11:56:21.223929+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e008-7e29-98c7-d5811a366f81', '\x67414141414142724d507a6c4c6d732d4a563169575f504851466936335a4b46744e33546a78644d6e39626c464e775053357a726671336b47386d52636c5f4e67644c2d6843685658377262364a685369456841417a58434d42373852335776674844646e5371506f78683249695a7137515345743141663058324370584d5943776632436563347a7953496831434a416e506e67466f6b726155584144445778513d3d', '2026-12-27 11:56:21.384863+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e05b-7fc9-b48d-3d3e39b9b4d5', '\x67414141414142724d507a6c4250304e62653854436e786945556947364a786a5f4173595a39546b35506178786177683466557070534f41364f4251667a4172665662345479646e6e665562444c6567566c5836676252335438556c39715234684e4859436747375075557136774244476331646c65653342716c556b4e3638373541554853784c734844483932366942724f684c5a35492d5178473749736e52673d3d', '2026-12-27 11:56:21.469766+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e0e7-7983-8db5-bd3051c99720', '\x67414141414142724d507a6c5139544a4635586c5a6f6b7541433431437962764a324669593762796e5a62426c6e30334c72716f32393038722d68766164573345376a5372646166305236756453594c343848733070617a6347747272754a7974646c4f59635a62535a655776377a376e664536555a47724a4f5954714a486f543630625f734f6d6c6e76525379304b634c505248484767323265725953764d50513d3d', '2026-12-27 11:56:21.608145+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e144-7554-8ce6-77c01fd7d904', '\x67414141414142724d507a6c753831376350504c755a7259545742777a644e353545706b656e5437473267625738414a4e493171306a797357464d34446f783932774d7537775070693272637553336d5f544a32364c4c5474505670506768316c4c644a4b395745466b5261355864714e46377a73333058314969724261685f4179442d69677771434f65527667705942726363504953787065503077526c4d44773d3d', '2026-12-27 11:56:21.700928+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e185-764e-89df-216077442f74', '\x67414141414142724d507a6c63727167543553644141646871766e716a713074414e6236306b67774e55737475795273513855716564625854726e7a644759425167465f4a6f4278376778676231426a6e4a4c57396332435950385f4c436f61442d793075715779377a2d3334564f7252596943785f5f6b744d774b41312d3039555035566244715a665146457837553854626b71394e587555637856306c6962413d3d', '2026-12-27 11:56:21.780038+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e204-7049-9e62-f5749e18bc92', '\x67414141414142724d507a6c6538776c68615f5a49312d62525247495279725f442d476837366d57336a624e446162346441495f66306e7437595f46326975596d33394d354272636c476462484630684334524735766b4e766d484b63397038544470654a66384e6b344e51644c334767466c497168487631336a64495f6c4c624a4d52416d564933532d315f383152437574474c453261777262566e435f3048673d3d', '2026-12-27 11:56:21.892586+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e245-7ef1-a8bb-0f02fbd3fc34', '\x67414141414142724d507a6c4a585f754a6a46684d61496d5a7668494655625957793576796e673932674a68387739794a77573332614974724255574c316f73534b77485170536d7372566938466f3544357955647132783278554c467a5539447938626d696a4a3545585a3870626833423252786d74574e6e6147616b637861657943343930674e446d6665505a646b535a5738374d6c77745178424b2d7956673d3d', '2026-12-27 11:56:21.957577+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e2b1-7e9b-96e0-e35ad4622d7a', '\x67414141414142724d507a6d34753552375662512d4e683739523766556b5f78425567594346595261586b686558726c57635a6c4365723736506e483538334372754739686a5044796f614a3043356a6779364c33542d45774c4c31515953653534516c7a66775a6a464474446b73594d615f682d39475a5a52394a785f415a79494b704f41426d724e575a7452785f6a7a647574334d6d69707a5a374c4c544f413d3d', '2026-12-27 11:56:22.066107+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e2fd-7e1e-8f90-1a7451b371eb', '\x67414141414142724d507a6d6d6a4f44467953774851476c3672746d45715f44567630446e5f45314a6d7831694a32446a34674d524b546151786d626e734a774a5533567970566c5972594149387a76716458544d4b525759664b796d446f4e432d763251346675793776613631756c2d394c6b48616b6f75684e6272796b664c4c35326c6b2d7a6a3741315a34544939486a6f6d4847706e684d477471312d74513d3d', '2026-12-27 11:56:22.141544+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e349-751b-8e49-6364acb3a1b3', '\x67414141414142724d507a6d4c47596d4b42652d56506b706166397a546939344e44386f694169335443795767556b5f4c5f594f4e43495a56376e73334e6f76666f6f33686a34394764325679456a6a684d69365873724a423839454d2d682d787747687a6871314f65575358314d5a46524a796e32794c413049743871387951764e6a30726243505a4d41585a4f4732577a47515046587343754141395f5752513d3d', '2026-12-27 11:56:22.217488+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e3d2-7d55-a94c-9784e34dcef3', '\x67414141414142724d507a6d696e5065577869374f6f39385443576a3273596e64454b5664332d4c5f356836456c774c7852734a6e337a51366a4e5062645235674e5a4e6156615754624c4250312d354b35776a594b6c30507231555644705f6a34736b52476e4e3457332d4f33787a5162737a4c37476658456a437451726c796d6d4d5835666d435472584c33732d4257533138664e6f4e30692d3337703373773d3d', '2026-12-27 11:56:22.354317+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e3f2-7070-b13c-c39c1a36e15c', '\x67414141414142724d507a6d566548345267456c327657757763475869705f52534e7370544e5a5554394c7568446a68695750496258425749425a4d74564a5275684349367535777a374666715253372d73684345306c72585a555f55716e4f625057474c4b54394d67334a7158305f66727562566b364d4e557679334955555277593146726f53513173686a5154364b4c6c4a43575667784d77714961525568413d3d', '2026-12-27 11:56:22.386749+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e418-722a-b4ac-7ee7713ef148', '\x67414141414142724d507a6d6865447363366665547861516e6e737a45776c7a4d355536666c6464514c77583137344779786479634f745639657837455f5557425f6a6c55503255575470464268674142536e565f5876654d6658782d76557377383566464e6645504e524736456e63564479373741524d7936643475754f6e466472594478794c57316c6468463563784f4230593870434e3774596c62644554773d3d', '2026-12-27 11:56:22.425122+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e438-764c-96c0-771d80df58ad', '\x67414141414142724d507a6d6839363938355037725849594f62787331554b4b546a7051554b644d7530376c33464d445f457273684b75365570387872546f674571424977485471497331507a375f50705963433363426e66304f6677617145374f7955496b614362574f675655502d6e5054536a5f48624a546349763650546c37685075464d4f547a4b6d36456a5062346e562d3138585f5f644666774d3148413d3d', '2026-12-27 11:56:22.456152+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e467-7519-a8a3-694f247efa30', '\x67414141414142724d507a6d752d63385945725f387278564b4c7545576a6970584c7a34446454492d3361574465717857653065635248706e4f6b717433524e3445475737676e3369566f7853764f704938647667486167473037666e71456a5855486b47374c6b756d6d48786d35465856734668384f4f4d4a6d4b75653931625a484d764f495156396a484c474b6e344f634a6c3150426642693468614d6855413d3d', '2026-12-27 11:56:22.504045+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e487-7aaa-abf5-a98d2306f298', '\x67414141414142724d507a6d45363441695964425358624b642d6c557777705634616b7050354569766e33353168636c382d444835454675537178474749694b50527a376f7a76446d684b68786e4c304d5743367042516365515243356536776a6a646b4d6458306454434866422d51677941446d6e6e37666e34315241427348313548527165714274453048554f595849696d4d794b696a425265524a796c54773d3d', '2026-12-27 11:56:22.536005+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e49b-7eda-84b8-b5a4e9c0b53b', '\x67414141414142724d507a6d4f6d34416c6f50324536455331623776433139744f6d46465044443733526d4e6a5266494e6977487230784d577a423974775567314b6b43736e4d773273757967393832524c3166574852744c717454766c6c57533445306c69765474494a6148584d6b425a705a3453776c6d7850724546707035566a3476567a39386466504c3278484f39335a6a303543685841336d53506d4a773d3d', '2026-12-27 11:56:22.555982+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e4bc-7f42-8445-1c6f9d5155cb', '\x67414141414142724d507a6d7a50746766703176416630674c476f4f7242794161356d4c2d5851307459753839776b51314839474e52776766434778615a444369496a6d456871766d475a5862456d77744d782d51625152463079625839744c51555158486962754d6e4f3152304749505158763372644e5f534864506e45354f4f47793837555870574e703030675f516372384237555138544c5a463248394d513d3d', '2026-12-27 11:56:22.589122+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e4e4-7c76-b4c9-70fc900aa81e', '\x67414141414142724d507a6d78466c306b7a33464a43516f353069503870666741446851726f4376576a357356757965794c6664344675495f32557146795167416a414f5a4c76796d74436b394a71614235617971646474545548544c44684849376d69584135724534554c78635f536f4250694442473179757257375a536a5f454a31533654355556396f333968574b58456c6f4770363446436b4e6c324f68413d3d', '2026-12-27 11:56:22.628416+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e500-7dd7-a9f7-0c71af656eaa', '\x67414141414142724d507a6d50745172772d5041427973766b363959646537484d2d41426c6b4e374b43513968442d305a7868463734444e6f4437673533695f54564e705a3736544b416b524b6f4f635a794a665f494f445735525776354337474c4d73644b6c34756e42374a37497968564b3736504435457a517a45616b626d796741636b68344d776d76486f446572424530454961776b72496b6c6a67506b413d3d', '2026-12-27 11:56:22.656628+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e7b8-71c4-8cba-6b1e43fef276', '\x67414141414142724d507a6e4c696f395768787166325a535774685057655137747a59754a43443770612d68387871666871597a5274705a355032616c6964432d4d7a444637536d78785f306b4e476a6b69385f7973794a784d502d6f5261763454654655335367585766446645414470336139335a39636e7864737739687a7566794c7769494f44313058456c59766234304b376b5a5841476c4f31472d4544413d3d', '2026-12-27 11:56:23.352938+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e8cc-702c-b4a8-038f302f47fd', '\x67414141414142724d507a6e73466267525a71663661304345666a3849736c3257636c414a504a4f71314234444a4e4a685f6d433562334633716a654f6779334d5348744c794c324f3431346f676a6e69334477374b414549326255764b785a67484a47346c4f5f3561435f453745366578767361716c744b5967306b754f33372d4a3368314134777648584a443649386f68523833796241394d465374366d37513d3d', '2026-12-27 11:56:23.628994+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e939-749c-90cf-ce770a24af8d', '\x67414141414142724d507a6e6648545a42704e4f5f62354249534d353766637649444d5f307a72437561514e632d3668446c356a4c4f4333326c7a626d3335464f376e5257754d2d6969646137614c71786c794e477a36624f4d4d504f7a5150502d45786c5470475068476d6b3657547057436f37396b707a445f434f754741737174766865596c39726c46795074746b3578786566476d4e6841703434777355773d3d', '2026-12-27 11:56:23.738089+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e98b-72a4-b015-ed02561bcdd9', '\x67414141414142724d507a6e437533476b4135504f4a7867314a56574e674133786363464747735759547175306b3550634f5f5141467265535a48655f784647654c36504a4737504777754e4d30354350556850477238576a71476f4b764a7556436578706d5f637650476336754d34784854416563686b3153696d707351614266753248504b39374538654177437164767a5470576365466b33306d72755647513d3d', '2026-12-27 11:56:23.819438+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e9c1-78fe-a868-f2f88701cd86', '\x67414141414142724d507a6e48784c76674d51477a7067396364654f6f6e4865556b7779665a7339446a546462745165384f6f635a4e6267554633554b6c52783344374c434e666a6f765a7067503455724f4569516f577747695f686e75425f6c6f5a374354445555344570365a445f7266662d6350733034456d3749393945474b55456c31376351696374332d634b616f365767395a447471695f7158425141513d3d', '2026-12-27 11:56:23.876095+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-e9d4-7624-96fb-5207bb9044ab', '\x67414141414142724d507a6e594b4366614a48514a7962335764664b56756d4565523448785552336652427778745264467a627a50393166336742364c68323248475f6f6871335f635f32315365306f4e387432476b74432d4b744c6a78355434726a44574d6c6179574557624e3858574e455f6d787338694d384a464279756f7230574173484436395137793477676b5a73753265725a45746a68704e635449773d3d', '2026-12-27 11:56:23.893465+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('b4f16d6e-af60-4595-8d70-087c0ae8aaab', '\x67414141414142724d507a6e61745354454962374d5a34474e6845537370323736755443386f6c524a5757426e4a576f456f70795a78656959394e3146434c737947596b4f565359524133506b3331644b43436170324b4d754a584b674d666837476f35674852334566614934424b5f6d482d68313674736b43616e346a2d41783950774a71645f636b377a35716f4f4852472d5847554d5f76436e34416576613757356a494636317039777238774b44493337436643736639566d744c4f6b78774d7658386337354652383252474834712d466857516839324e654546765269653433765033444f33644b4b444c6f595a67474854525a456d75576a78733278783356495f4f5f6c737763', '2026-12-27 11:56:23.893465+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-ea4e-7cf8-b014-c8bb8c408c27', '\x67414141414142724d507a6f4948656a443856514d7372336b754f6f6f30665645706f30324b657966304c6465776c745441453173514f566c522d6d705a5042362d44696253374f75412d2d585f585f4e4e396e56786d545045786742635178674376325931416f79575330754445424a62344f617a5243366a773738486d56626277322d6c7a5a4a576b445f5f4d58397a44554c354350364f30467355624234673d3d', '2026-12-27 11:56:24.015182+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('e18facad-614e-4ea1-b297-9413e0b78e5d', '\x67414141414142724d507a6f6f7443734a477256594d617a327a735861354a5258686c4b7a5730623044483668754e66726f78386938326d336d5764553948564f5a376d7a73306f6c362d74765869624f5a423059395f517739376a554b6132554a4d4b5a6a36494561454c67785a57654657486e65386772744d6d4a375a774e6d4b335f4444544b707673336c705868576c4f3354304a50455079674f6b3453327574756748734c444e733132634679795561627a73347538374768505355614f5235786738786b69616378676375754178584363702d52714f4157505a423072532d526e544d4b4a7356616d64644d656d5763504538396d36647336486575415975304a55343662566248554254716170455039354368706f4a396b7241684c304351666f2d4265792d7a716d483948483673674d5f6f676d793434377970755f6649377a37654c636e336151332d4b496a5636365374395337676632567975485363514e3549386d3442665539774d776f4f6d6a3844467172746636387530434e7272594d547357394830776d472d51582d5533586f68617a386a4a754259384f4374516f474e6b6b54536b5141544f6345397454414e753856664946464c70654c4250726939794b42396d6f336e476f554f4c6949392d4c5f636c375a66342d6b6851644e6c514c734e704a534b5672334c545673717242526b4c4946426952395a6c496633705f', '2026-12-27 11:56:24.015182+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-ea6a-7ca1-ac1b-dbce7ca00769', '\x67414141414142724d507a6f4a324b6265703242493750335947467a556d4d374a5750413958797a354d7a6a56375234634333584258595f37576c6a7765676670546345763047584131436c6354456e615670745838376d4e7756557a6752735a3644644164536f4a7151655f5f56524d5a4f477a38674471776a72506c366d4672787a422d4c5166666a72735f397a3033496f457275686677596d5636725245513d3d', '2026-12-27 11:56:24.043058+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('4908f424-7ab4-4287-80ae-8454f11b1ee6', '\x67414141414142724d507a6f6d31664a377878466833484c62466e323052435a625a5352396a567a3270777a5f724b536f6950376b56585757386442686641585f655f656d414645502d4a615f7138577553796b3841546b4a6b73574465756f532d59564f7372315047417273524d6b395a7746647241726170504c31554f6e433054716c4f484f335959506a4b4f466e3731592d684c347768386f50786e467a697655797142414e33384b4f724d674f4f704d356c4e5873444f7a4a6c32695a705f5648316262446c7230375330556f45684c394230366b785548644b516f4b354f456e704e5a443146736168514a57474a4e5244774331565a64613353555f472d6c5f4a55306e317361', '2026-12-27 11:56:24.043058+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-ea95-7b94-81bf-865953621997', '\x67414141414142724d507a6f67574b4b366b5756323735636678557a78765244616a6b3756796d486768334232576c30704f4c6458543041383279457a414c4b664e506f4747614c44416b30564e726338394342345056414b63722d365075686c63654d786c626c534c4862427a6b4e6951367132705f486a385056625f49424331525637796130305933496b62447a49386c42776331354d6830387a4d73476c413d3d', '2026-12-27 11:56:24.087203+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-eaa8-7e55-8ca9-1e2549103a54', '\x67414141414142724d507a6f56493362774f617a74777a6a6d65417344463177384c49614155356e585471367478566d37484b7536714a5f736c32386376663837345f6f79596c6765484c7a5269487745476d45517a776a494d62446d36453577795441517a41587362774b4d677635756c6d45783551585f68505f543262454763564a6e7867775f49536c5f584b7033475956475f5f3075355a6d646f4d6975773d3d', '2026-12-27 11:56:24.104909+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-eac1-7e40-ae50-8708b07680ed', '\x67414141414142724d507a6f6e35536e503235556970435a567462693035754a794573325a36585f5330464263484c676246417056655f586149574669684469764d427177426c77796d7636727867314c6234632d7456362d35563867654d463543715336595f30716e68496e46532d7362335a7079573575507932507734784e56414d6e7241416e69694d6b2d6f3766516935462d546c6337304e726e574336673d3d', '2026-12-27 11:56:24.129724+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.secrets VALUES ('01a2b75b-eb3e-7e1b-be6e-4e301374ef0f', '\x67414141414142724d507a6f2d6e487877737753736e66587575434a3373435438434c7055466a764b5975343178526452476e5f625066524b79515167504c6e68724b58397a6d6f45496144346f734c79494e6c5a31514c35696b685f3061767344386249514f323857394c65776f31754b78572d566f4650726f4b6775586e417137423968786f36595267766c62757435545f38672d334d676c565542343346773d3d', '2026-12-27 11:56:24.254267+00', '\xc551b36267c8ceaa2bedbcfe944604fa');
INSERT INTO public.service_settings VALUES ('dispatcher', '{"RELAY_CA_FILE": "", "RELAY_WORKERS": "1", "RELAY_SLACK_URL": "http://127.0.0.1:22503", "RELAY_BROKER_URL": "", "RELAY_DISCORD_URL": "http://127.0.0.1:22503/api", "RELAY_EGRESS_PROXY": "", "RELAY_TELEGRAM_URL": "http://127.0.0.1:22503", "RELAY_ALLOWED_PORTS": "*", "RELAY_DATABASE_POOL": "9", "RELAY_REQUIRE_HTTPS": "false", "RELAY_JOURNAL_QUORUM": "1", "RELAY_TRUSTED_PROXIES": "", "RELAY_RETAIN_DEAD_DAYS": "90", "RELAY_READ_TIMEOUT_SECS": "60", "RELAY_EGRESS_ALLOW_CIDRS": "", "RELAY_TOTAL_TIMEOUT_SECS": "60", "RELAY_CONNECT_TIMEOUT_SECS": "60", "RELAY_RETAIN_ATTEMPTS_DAYS": "30", "RELAY_RETAIN_DELIVERED_DAYS": "30", "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"}');
INSERT INTO public.service_settings VALUES ('gateway', '{"RELAY_CA_FILE": "", "RELAY_WORKERS": "1", "RELAY_SLACK_URL": "http://127.0.0.1:22503", "RELAY_BROKER_URL": "", "RELAY_DISCORD_URL": "http://127.0.0.1:22503/api", "RELAY_EGRESS_PROXY": "", "RELAY_TELEGRAM_URL": "http://127.0.0.1:22503", "RELAY_ALLOWED_PORTS": "*", "RELAY_DATABASE_POOL": "9", "RELAY_REQUIRE_HTTPS": "false", "RELAY_JOURNAL_QUORUM": "1", "RELAY_TRUSTED_PROXIES": "", "RELAY_RETAIN_DEAD_DAYS": "90", "RELAY_READ_TIMEOUT_SECS": "60", "RELAY_EGRESS_ALLOW_CIDRS": "", "RELAY_TOTAL_TIMEOUT_SECS": "60", "RELAY_CONNECT_TIMEOUT_SECS": "60", "RELAY_RETAIN_ATTEMPTS_DAYS": "30", "RELAY_RETAIN_DELIVERED_DAYS": "30", "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"}');
INSERT INTO public.signed_requests VALUES ('acct_default', 'billing', '\x12660d24ce52e900ef7592fa6a3126e2de3a1933b5b6241dd3e5e195f3224fb1', '\x53c52e5f6cc32d5c61aaa995afc77cfcadcef8072ab8763dd79f06ef9cf63e35', '2026-12-27 12:11:20.99662+00');
INSERT INTO public.sources VALUES ('00000000-0000-7000-8000-000000000000', 'anonymous', 'acct_default', '{}', NULL, '2026-12-27 11:56:11.469906+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2b75b-de37-7c0d-8e2d-d7db1e2bf1d8', 'till', 'acct_default', '{bearer}', NULL, '2026-12-27 11:56:20.919637+00', '\xbd18d3a6d8e33eeb6d2dab364c8713417dc3a8771162e80731d2344fd6f71760', NULL, '\x1fdaa891110a2b62a244f1c569f7c1287b8d862e64adc548b8dd5b33a3b46542', NULL, '2026-12-28 11:56:20.935881+00', NULL, NULL);
INSERT INTO public.sources VALUES ('01a2b75b-de3c-7609-9d92-3aed43109091', 'billing', 'acct_default', '{hmac}', NULL, '2026-12-27 11:56:20.925128+00', NULL, '01a2b75b-de4c-7ebf-a026-7a2f72385c64', NULL, '01a2b75b-de3c-7b5e-aa89-eb52431e1f94', '2026-12-28 11:56:20.940926+00', NULL, NULL);
INSERT INTO public.sources VALUES ('01a2b75b-de41-79a5-8079-d9ee708e5599', 'removed', 'acct_default', '{bearer}', NULL, '2026-12-27 11:56:20.930094+00', '\x4950de473f1d0ab03f117e2260e7954f9377c8d14f862f9fb8fd48906ac9e679', NULL, NULL, NULL, NULL, '2026-12-27 11:56:20.94871+00', NULL);
INSERT INTO public.sources VALUES ('01a2b75b-de59-78d1-b83a-2010a624072f', 'acme-erp', 'acct_acme', '{bearer,hmac}', NULL, '2026-12-27 11:56:20.953966+00', '\xf0b93ed803363ef75c4b998a2d06853f087dc8e80e6585249624fe8dd58412cc', '01a2b75b-de59-7c95-8ad6-37c5fe448d0d', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2b75b-de63-71dd-a9ef-8536e0592a38', 'vendor', 'acct_default', '{bearer}', NULL, '2026-12-27 11:56:20.96381+00', '\xc0fbe2cdcdffdfacbe9ce9259018e5e66be12febaea17c28b9dec9ef65c4a796', NULL, NULL, NULL, NULL, NULL, 'header:X-Topic');
INSERT INTO public.sources VALUES ('01a2b75b-de68-77cc-9e6e-c0e1d5b6ebb6', 'warehouse', 'acct_default', '{mtls}', 'warehouse.test', '2026-12-27 11:56:20.968184+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.subject_key VALUES (true, '\x3f5cf1a108ee4599a2fc75b75e1a741ac5c51d3c822746e78f6cd2774a25c5cc');
INSERT INTO public.success_expiry VALUES ('00000000-0000-0000-0000-000000000000');
INSERT INTO public.tenants VALUES ('acct_default', 'default', 6, false, '2026-12-27 11:56:11.469906+00', NULL, 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, NULL);
INSERT INTO public.tenants VALUES ('acct_saas', 'SaaS', 3, false, '2026-12-27 11:56:18.37035+00', NULL, 'organization', NULL, NULL, '{}', '{"retry": {"preset": "patient"}, "retry_on": "any", "signature": "standard", "when_disabled": "skip", "timeout_seconds": 60.0, "disable_after_seconds": 432000.0}', 'dead_letter', NULL, NULL, false, '{"logo": null, "name": "SaaS", "color": "#4f46e5", "frame_ancestors": ["https://app.example.com"]}', NULL, NULL, NULL);
INSERT INTO public.tenants VALUES ('acct_01a2b75bd4657ac588f2d00f01d3ac04', 'shop', 10, false, '2026-12-27 11:56:18.410486+00', NULL, 'customer', 'acct_saas', 'shop', '{"plan": "pro"}', NULL, 'close', 1000, 1, false, NULL, NULL, NULL, NULL);
INSERT INTO public.tenants VALUES ('acct_01a2b75bd73f7744802e5e1a5bd1364d', 'Svix shop', 14, false, '2026-12-27 11:56:19.136163+00', NULL, 'customer', 'acct_saas', 'svix-shop', '{}', NULL, 'close', NULL, NULL, false, NULL, 'app_1srOrx2ZWZBpBUvZwXKQmoEYga2', NULL, NULL);
INSERT INTO public.tenants VALUES ('acct_acme', 'Acme Größe', 7, true, '2026-12-27 11:56:20.054597+00', NULL, 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, '2026-12-27 11:56:20.071989+00');
INSERT INTO public.tenants VALUES ('acct_removed', 'Removed', 8, false, '2026-12-27 11:56:20.086474+00', '2026-12-27 11:56:20.100277+00', 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, NULL);
INSERT INTO public.tenants VALUES ('acct_01a2b75be3c477de976135d404d51e66', 'erasing', 11, false, '2026-12-27 11:56:22.342438+00', NULL, 'customer', 'acct_saas', 'erasing', '{}', NULL, 'close', NULL, NULL, false, NULL, NULL, NULL, NULL);
INSERT INTO public.tenants VALUES ('acct_01a2b75be7a07241b8952e15445fb0a7', 'deleted', 6, false, '2026-12-27 11:56:23.332033+00', '2026-12-27 11:56:23.400578+00', 'customer', 'acct_saas', 'deleted', '{}', NULL, 'close', NULL, NULL, false, NULL, NULL, NULL, NULL);
INSERT INTO public.tenants VALUES ('acct_outbox', 'Outbox', 13, false, '2026-12-27 11:56:24.246764+00', NULL, 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, NULL);
INSERT INTO public.versions VALUES (true, 1798372573061642, 1798372573061618, 1798372573061595);
SELECT pg_catalog.setval('public.event_subjects_number_seq', 27, true);
SELECT pg_catalog.setval('public.order_changes_id_seq', 1, false);
SELECT pg_catalog.setval('public.order_marks_id_seq', 7, true);
ALTER TABLE ONLY public.acks_counted
    ADD CONSTRAINT acks_counted_pkey PRIMARY KEY (tenant, at);
ALTER TABLE ONLY public.attempt_shards
    ADD CONSTRAINT attempt_shards_pkey PRIMARY KEY (shard);
ALTER TABLE ONLY public.attempt_stats
    ADD CONSTRAINT attempt_stats_pkey PRIMARY KEY (tenant, endpoint_id, at, seconds);
ALTER TABLE ONLY public.audit
    ADD CONSTRAINT audit_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.commit_days
    ADD CONSTRAINT commit_days_pkey PRIMARY KEY (day);
ALTER TABLE ONLY public.commit_minutes
    ADD CONSTRAINT commit_minutes_pkey PRIMARY KEY (minute);
ALTER TABLE ONLY public.console_sessions
    ADD CONSTRAINT console_sessions_pkey PRIMARY KEY (token_sha256);
ALTER TABLE ONLY public.customer_deletions
    ADD CONSTRAINT customer_deletions_pkey PRIMARY KEY (tenant);
ALTER TABLE ONLY public.dead_letter_days
    ADD CONSTRAINT dead_letter_days_pkey PRIMARY KEY (tenant, day, consumer);
ALTER TABLE ONLY public.dead_letter_minutes
    ADD CONSTRAINT dead_letter_minutes_pkey PRIMARY KEY (tenant, minute, consumer, reason);
ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.delivery_attempts
    ADD CONSTRAINT delivery_attempts_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20261226
    ADD CONSTRAINT delivery_attempts_20261226_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20261227
    ADD CONSTRAINT delivery_attempts_20261227_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20261228
    ADD CONSTRAINT delivery_attempts_20261228_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20261229
    ADD CONSTRAINT delivery_attempts_20261229_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20261230
    ADD CONSTRAINT delivery_attempts_20261230_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20261231
    ADD CONSTRAINT delivery_attempts_20261231_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270101
    ADD CONSTRAINT delivery_attempts_20270101_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270102
    ADD CONSTRAINT delivery_attempts_20270102_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270103
    ADD CONSTRAINT delivery_attempts_20270103_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270104
    ADD CONSTRAINT delivery_attempts_20270104_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270105
    ADD CONSTRAINT delivery_attempts_20270105_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270106
    ADD CONSTRAINT delivery_attempts_20270106_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270107
    ADD CONSTRAINT delivery_attempts_20270107_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270108
    ADD CONSTRAINT delivery_attempts_20270108_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270109
    ADD CONSTRAINT delivery_attempts_20270109_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20270110
    ADD CONSTRAINT delivery_attempts_20270110_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_default
    ADD CONSTRAINT delivery_attempts_default_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.endpoint_state
    ADD CONSTRAINT endpoint_state_pkey PRIMARY KEY (endpoint_id, claimed_second);
ALTER TABLE ONLY public.endpoints
    ADD CONSTRAINT endpoints_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.erasures
    ADD CONSTRAINT erasures_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.event_buckets
    ADD CONSTRAINT event_buckets_pkey PRIMARY KEY (tenant);
ALTER TABLE ONLY public.event_subjects
    ADD CONSTRAINT event_subjects_pkey PRIMARY KEY (receipt_id);
ALTER TABLE ONLY public.event_types
    ADD CONSTRAINT event_types_pkey PRIMARY KEY (tenant, type);
ALTER TABLE ONLY public.heartbeats
    ADD CONSTRAINT heartbeats_pkey PRIMARY KEY (process);
ALTER TABLE ONLY public.idempotency_keys
    ADD CONSTRAINT idempotency_keys_pkey PRIMARY KEY (tenant, source, key);
ALTER TABLE ONLY public.journal
    ADD CONSTRAINT journal_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20261226
    ADD CONSTRAINT journal_20261226_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20261226
    ADD CONSTRAINT journal_20261226_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20261227
    ADD CONSTRAINT journal_20261227_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20261227
    ADD CONSTRAINT journal_20261227_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20261228
    ADD CONSTRAINT journal_20261228_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20261228
    ADD CONSTRAINT journal_20261228_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20261229
    ADD CONSTRAINT journal_20261229_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20261229
    ADD CONSTRAINT journal_20261229_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20261230
    ADD CONSTRAINT journal_20261230_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20261230
    ADD CONSTRAINT journal_20261230_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20261231
    ADD CONSTRAINT journal_20261231_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20261231
    ADD CONSTRAINT journal_20261231_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270101
    ADD CONSTRAINT journal_20270101_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270101
    ADD CONSTRAINT journal_20270101_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270102
    ADD CONSTRAINT journal_20270102_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270102
    ADD CONSTRAINT journal_20270102_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270103
    ADD CONSTRAINT journal_20270103_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270103
    ADD CONSTRAINT journal_20270103_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270104
    ADD CONSTRAINT journal_20270104_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270104
    ADD CONSTRAINT journal_20270104_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270105
    ADD CONSTRAINT journal_20270105_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270105
    ADD CONSTRAINT journal_20270105_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270106
    ADD CONSTRAINT journal_20270106_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270106
    ADD CONSTRAINT journal_20270106_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270107
    ADD CONSTRAINT journal_20270107_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270107
    ADD CONSTRAINT journal_20270107_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270108
    ADD CONSTRAINT journal_20270108_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270108
    ADD CONSTRAINT journal_20270108_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270109
    ADD CONSTRAINT journal_20270109_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270109
    ADD CONSTRAINT journal_20270109_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20270110
    ADD CONSTRAINT journal_20270110_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270110
    ADD CONSTRAINT journal_20270110_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_default
    ADD CONSTRAINT journal_default_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_default
    ADD CONSTRAINT journal_default_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_heads
    ADD CONSTRAINT journal_heads_pkey PRIMARY KEY (partition);
ALTER TABLE ONLY public.key_marks
    ADD CONSTRAINT key_marks_key_id_key UNIQUE (key_id);
ALTER TABLE ONLY public.key_marks
    ADD CONSTRAINT key_marks_pkey PRIMARY KEY (sealed);
ALTER TABLE ONLY public.keys
    ADD CONSTRAINT keys_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.keys
    ADD CONSTRAINT keys_secret_sha256_key UNIQUE (secret_sha256);
ALTER TABLE ONLY public.last_verification
    ADD CONSTRAINT last_verification_pkey PRIMARY KEY (singleton);
ALTER TABLE ONLY public.old_days
    ADD CONSTRAINT old_days_pkey PRIMARY KEY (day);
ALTER TABLE ONLY public.open_receipt_days
    ADD CONSTRAINT open_receipt_days_pkey PRIMARY KEY (tenant, day);
ALTER TABLE ONLY public.order_changes
    ADD CONSTRAINT order_changes_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.order_marks
    ADD CONSTRAINT order_marks_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.past_generations
    ADD CONSTRAINT past_generations_pkey PRIMARY KEY (delivery_id, generation);
ALTER TABLE ONLY public.portal_tokens
    ADD CONSTRAINT portal_tokens_pkey PRIMARY KEY (sha256);
ALTER TABLE ONLY public.portal_usage
    ADD CONSTRAINT portal_usage_pkey PRIMARY KEY (tenant, quota);
ALTER TABLE ONLY public.pruned_ranges
    ADD CONSTRAINT pruned_ranges_pkey PRIMARY KEY (day, partition, first);
ALTER TABLE ONLY public.receipts
    ADD CONSTRAINT receipts_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.replays
    ADD CONSTRAINT replays_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.request_keys
    ADD CONSTRAINT request_keys_pkey PRIMARY KEY (tenant, key);
ALTER TABLE ONLY public.restores
    ADD CONSTRAINT restores_pkey PRIMARY KEY (resumed_at);
ALTER TABLE ONLY public.rule_changes
    ADD CONSTRAINT rule_changes_pkey PRIMARY KEY (version);
ALTER TABLE ONLY public.schema_migrations
    ADD CONSTRAINT schema_migrations_pkey PRIMARY KEY (number);
ALTER TABLE ONLY public.schemas
    ADD CONSTRAINT schemas_pkey PRIMARY KEY (tenant, type, version);
ALTER TABLE ONLY public.secrets
    ADD CONSTRAINT secrets_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.service_settings
    ADD CONSTRAINT service_settings_pkey PRIMARY KEY (kind);
ALTER TABLE ONLY public.signed_requests
    ADD CONSTRAINT signed_requests_pkey PRIMARY KEY (tenant, source, digest);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.subject_key
    ADD CONSTRAINT subject_key_pkey PRIMARY KEY (singleton);
ALTER TABLE ONLY public.tenants
    ADD CONSTRAINT tenants_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.versions
    ADD CONSTRAINT versions_pkey PRIMARY KEY (singleton);
CREATE INDEX acks_counted_at ON public.acks_counted USING btree (at);
CREATE INDEX attempt_stats_age ON public.attempt_stats USING btree (seconds, at);
CREATE INDEX audit_of_all ON public.audit USING btree (at, id);
CREATE INDEX audit_page ON public.audit USING btree (tenant, at, id);
CREATE INDEX console_sessions_expiry ON public.console_sessions USING btree (expires_at);
CREATE INDEX customer_deletions_due ON public.customer_deletions USING btree (due_at);
CREATE INDEX dead_letter_days_day ON public.dead_letter_days USING btree (day);
CREATE INDEX dead_letter_minutes_minute ON public.dead_letter_minutes USING btree (minute);
CREATE INDEX dead_letters_noted_tenant ON public.dead_letters_noted USING btree (tenant, at);
CREATE INDEX deliveries_blocking ON public.deliveries USING btree (endpoint_id, id) WHERE ((order_key IS NOT NULL) AND (status = 'dead'::public.delivery_status));
CREATE INDEX deliveries_dead ON public.deliveries USING btree (tenant, dead_at, id) INCLUDE (receipt_id, endpoint_id) WHERE ((status = 'dead'::public.delivery_status) AND (discarded_at IS NULL));
CREATE INDEX deliveries_dead_endpoint ON public.deliveries USING btree (endpoint_id, dead_at, id) INCLUDE (receipt_id, dead_reason) WHERE ((status = 'dead'::public.delivery_status) AND (discarded_at IS NULL));
CREATE INDEX deliveries_dead_group ON public.deliveries USING btree (tenant, endpoint_id, dead_reason, dead_at) WHERE ((status = 'dead'::public.delivery_status) AND (discarded_at IS NULL));
CREATE INDEX deliveries_dead_of_all ON public.deliveries USING btree (dead_at, id) INCLUDE (tenant) WHERE ((status = 'dead'::public.delivery_status) AND (discarded_at IS NULL) AND (tenant <> ''::text));
CREATE INDEX deliveries_dead_reason ON public.deliveries USING btree (tenant, dead_reason, dead_at, id) INCLUDE (receipt_id, endpoint_id) WHERE ((status = 'dead'::public.delivery_status) AND (discarded_at IS NULL));
CREATE INDEX deliveries_in_order ON public.deliveries USING btree (endpoint_id, order_key, (((status = 'dead'::public.delivery_status) OR (due_at = public.parked_at()))), order_no) WHERE ((order_key IS NOT NULL) AND (status = ANY (ARRAY['pending'::public.delivery_status, 'in_flight'::public.delivery_status, 'dead'::public.delivery_status])));
CREATE INDEX deliveries_leased ON public.deliveries USING btree (endpoint_id, id, lease_until) WHERE (status = 'in_flight'::public.delivery_status);
CREATE INDEX deliveries_owed ON public.deliveries USING btree (tenant, id) WHERE ((status = ANY (ARRAY['pending'::public.delivery_status, 'in_flight'::public.delivery_status, 'dead'::public.delivery_status])) AND (discarded_at IS NULL) AND (lease_token IS NULL));
CREATE INDEX deliveries_pending ON public.deliveries USING btree (endpoint_id, due_at) WHERE (status = 'pending'::public.delivery_status);
CREATE INDEX deliveries_received ON public.deliveries USING btree (received_at) WHERE ((status = 'in_flight'::public.delivery_status) AND (received_at IS NOT NULL));
CREATE INDEX deliveries_to_dead ON public.deliveries USING btree (endpoint_id, id) WHERE ((status = 'dead'::public.delivery_status) AND (endpoint_id IS NOT NULL));
CREATE INDEX deliveries_to_delivered ON public.deliveries USING btree (endpoint_id, id) WHERE ((status = 'delivered'::public.delivery_status) AND (endpoint_id IS NOT NULL));
CREATE INDEX deliveries_to_pending ON public.deliveries USING btree (endpoint_id, id) WHERE ((status = 'pending'::public.delivery_status) AND (endpoint_id IS NOT NULL));
CREATE INDEX deliveries_troubled ON public.deliveries USING btree (endpoint_id, claimed_at) WHERE ((attempts > 1) OR ((attempts = 1) AND (status = ANY (ARRAY['pending'::public.delivery_status, 'dead'::public.delivery_status]))));
CREATE INDEX endpoint_state_breaker ON public.endpoint_state USING btree (endpoint_id) WHERE (breaker <> 'closed'::public.breaker_status);
CREATE INDEX endpoint_state_failing ON public.endpoint_state USING btree (endpoint_id) WHERE (failing_since IS NOT NULL);
CREATE INDEX endpoint_state_failing_since ON public.endpoint_state USING btree (failing_since, endpoint_id) WHERE (failing_since > '-infinity'::timestamp with time zone);
CREATE INDEX endpoints_config_secret ON public.endpoints USING btree (config_secret_id) WHERE (config_secret_id IS NOT NULL);
CREATE INDEX endpoints_credential ON public.endpoints USING btree (credential) WHERE ((credential IS NOT NULL) AND (removed_at IS NULL));
CREATE INDEX endpoints_every_name ON public.endpoints USING btree (tenant, name);
CREATE INDEX endpoints_expiring ON public.endpoints USING btree (id) WHERE ((removed_at IS NULL) AND ((max_age_seconds IS NOT NULL) OR ((status = 'disabled'::public.endpoint_status) AND (when_disabled = 'skip'::text))));
CREATE UNIQUE INDEX endpoints_name ON public.endpoints USING btree (tenant, name) WHERE (removed_at IS NULL);
CREATE INDEX endpoints_ordered ON public.endpoints USING btree (id) WHERE ((ordering <> 'none'::text) AND (removed_at IS NULL));
CREATE INDEX endpoints_page ON public.endpoints USING btree (tenant, id) WHERE (removed_at IS NULL);
CREATE INDEX endpoints_previous_secret ON public.endpoints USING btree (previous_secret_id) WHERE (previous_secret_id IS NOT NULL);
CREATE INDEX endpoints_removed ON public.endpoints USING btree (id) WHERE (removed_at IS NOT NULL);
CREATE INDEX endpoints_secret ON public.endpoints USING btree (secret_id);
CREATE INDEX endpoints_stopped ON public.endpoints USING btree (status, id) WHERE ((status <> 'active'::public.endpoint_status) AND (removed_at IS NULL) AND (tenant <> ''::text));
CREATE UNIQUE INDEX endpoints_svix_id ON public.endpoints USING btree (tenant, svix_id, COALESCE(removed_at, 'infinity'::timestamp with time zone)) WHERE (svix_id IS NOT NULL);
CREATE UNIQUE INDEX endpoints_uid ON public.endpoints USING btree (tenant, uid) WHERE ((uid IS NOT NULL) AND (removed_at IS NULL));
CREATE INDEX endpoints_unmasked ON public.endpoints USING btree (id) WHERE (NOT is_masked);
CREATE INDEX erasures_of_tenant ON public.erasures USING btree (tenant);
CREATE INDEX erasures_running ON public.erasures USING btree (stepped_at) WHERE (finished_at IS NULL);
CREATE INDEX event_subjects_of_subject ON public.event_subjects USING btree (subject_hash, number);
CREATE INDEX idempotency_keys_expiry ON public.idempotency_keys USING btree (expires_at);
CREATE UNIQUE INDEX keys_name ON public.keys USING btree (tenant, name) WHERE (revoked_at IS NULL);
CREATE INDEX keys_page ON public.keys USING btree (tenant, id) WHERE (revoked_at IS NULL);
CREATE INDEX keys_source ON public.keys USING btree (source_id);
CREATE INDEX open_receipt_days_day ON public.open_receipt_days USING btree (day);
CREATE INDEX order_changes_of_endpoint ON public.order_changes USING btree (endpoint_id);
CREATE INDEX order_marks_held ON public.order_marks USING btree (endpoint_id, order_key) WHERE (held_until IS NOT NULL);
CREATE INDEX portal_tokens_expiry ON public.portal_tokens USING btree (expires_at);
CREATE INDEX portal_tokens_of_tenant ON public.portal_tokens USING btree (tenant);
CREATE INDEX pruned_ranges_by_retention ON public.pruned_ranges USING btree (day) WHERE by_retention;
CREATE INDEX receipts_event ON public.receipts USING btree (tenant, event_id, id) WHERE (event_id <> ('evt_'::text || replace((id)::text, '-'::text, ''::text)));
CREATE INDEX receipts_page ON public.receipts USING btree (tenant, id);
CREATE INDEX receipts_type ON public.receipts USING btree (public.type_key(tenant, type), public.time_slot(id));
CREATE INDEX receipts_unrouted ON public.receipts USING btree (tenant, unrouted_at, id) INCLUDE (type) WHERE (unrouted_at IS NOT NULL);
CREATE INDEX receipts_unrouted_of_all ON public.receipts USING btree (unrouted_at, id) INCLUDE (tenant) WHERE ((unrouted_at IS NOT NULL) AND (tenant <> ''::text));
CREATE INDEX receipts_unrouted_page ON public.receipts USING btree (tenant, id) WHERE (unrouted_at IS NOT NULL);
CREATE INDEX recent_attempts_shard ON public.recent_attempts USING btree (shard, at);
CREATE INDEX replays_of_endpoint ON public.replays USING btree (endpoint_id, id);
CREATE INDEX replays_running ON public.replays USING btree (due_at) WHERE (status = 'running'::text);
CREATE INDEX request_keys_expiry ON public.request_keys USING btree (expires_at);
CREATE INDEX signed_requests_expiry ON public.signed_requests USING btree (expires_at);
CREATE UNIQUE INDEX sources_name ON public.sources USING btree (name) WHERE (removed_at IS NULL);
CREATE INDEX sources_page ON public.sources USING btree (tenant, id) WHERE (removed_at IS NULL);
CREATE INDEX sources_previous_secret ON public.sources USING btree (previous_secret_id) WHERE (previous_secret_id IS NOT NULL);
CREATE UNIQUE INDEX sources_secret ON public.sources USING btree (secret_sha256);
CREATE INDEX sources_secret_id ON public.sources USING btree (secret_id) WHERE (secret_id IS NOT NULL);
CREATE UNIQUE INDEX sources_subject ON public.sources USING btree (certificate_subject) WHERE (removed_at IS NULL);
CREATE UNIQUE INDEX tenants_live_svix_id ON public.tenants USING btree (svix_id, parent) WHERE ((svix_id <> ''::text) AND (removed_at IS NULL));
CREATE INDEX tenants_of_parent ON public.tenants USING btree (parent, id) WHERE (parent <> ''::text);
CREATE INDEX tenants_rate_limited ON public.tenants USING btree (id) WHERE (events_per_second IS NOT NULL);
CREATE INDEX tenants_removed ON public.tenants USING btree (removed_at) WHERE (removed_at IS NOT NULL);
CREATE INDEX tenants_search ON public.tenants USING btree (id) INCLUDE (name, uid, parent, kind) WHERE ((removed_at IS NULL) AND (name <> ''::text));
CREATE INDEX tenants_strict ON public.tenants USING btree (id) WHERE strict_schemas;
CREATE INDEX tenants_svix_id ON public.tenants USING btree (parent, svix_id) WHERE (svix_id IS NOT NULL);
CREATE INDEX tenants_top_level ON public.tenants USING btree (id) WHERE (parent IS NULL);
CREATE UNIQUE INDEX tenants_uid ON public.tenants USING btree (parent, uid) WHERE ((uid IS NOT NULL) AND (removed_at IS NULL));
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20261226_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20261227_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20261228_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20261229_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20261230_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20261231_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270101_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270102_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270103_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270104_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270105_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270106_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270107_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270108_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270109_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270110_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_default_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20261226_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20261226_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20261227_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20261227_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20261228_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20261228_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20261229_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20261229_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20261230_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20261230_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20261231_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20261231_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270101_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270101_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270102_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270102_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270103_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270103_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270104_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270104_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270105_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270105_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270106_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270106_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270107_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270107_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270108_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270108_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270109_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270109_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270110_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270110_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_default_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_default_pkey;
CREATE TRIGGER a_dead_letter_is_noted AFTER UPDATE OF status ON public.deliveries FOR EACH ROW WHEN (((new.status = 'dead'::public.delivery_status) AND (old.status <> 'dead'::public.delivery_status))) EXECUTE FUNCTION public.note_dead_letter();
CREATE TRIGGER an_endpoint_has_one_state BEFORE INSERT ON public.endpoint_state FOR EACH ROW EXECUTE FUNCTION public.refuse_second_state();
CREATE TRIGGER an_unrouted_event_is_noted_anew AFTER UPDATE OF void_at ON public.receipts FOR EACH ROW WHEN ((old.void_at IS DISTINCT FROM new.void_at)) EXECUTE FUNCTION public.note_unrouted_anew();
CREATE TRIGGER audit_is_appended_to BEFORE DELETE OR UPDATE OR TRUNCATE ON public.audit FOR EACH STATEMENT EXECUTE FUNCTION public.refuse_rewriting();
CREATE TRIGGER order_is_kept AFTER UPDATE OF status, discarded_at ON public.deliveries FOR EACH ROW WHEN (
        CASE
            WHEN (new.status = 'pending'::public.delivery_status) THEN (old.status = ANY (ARRAY['delivered'::public.delivery_status, 'dead'::public.delivery_status, 'void'::public.delivery_status]))
            ELSE ((new.order_key IS NOT NULL) AND (new.status <> 'in_flight'::public.delivery_status))
        END) EXECUTE FUNCTION public.keep_order();
CREATE CONSTRAINT TRIGGER tenants_wait_for_appends AFTER UPDATE OF removed_at ON public.tenants DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN (((new.kind = 'customer'::text) AND (old.removed_at IS NULL))) EXECUTE FUNCTION public.wait_for_appends();
ALTER TABLE ONLY public.customer_deletions
    ADD CONSTRAINT customer_deletions_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.endpoint_state
    ADD CONSTRAINT endpoint_state_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES public.endpoints(id);
ALTER TABLE ONLY public.endpoints
    ADD CONSTRAINT endpoints_config_secret_id_fkey FOREIGN KEY (config_secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.endpoints
    ADD CONSTRAINT endpoints_previous_secret_id_fkey FOREIGN KEY (previous_secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.endpoints
    ADD CONSTRAINT endpoints_secret_id_fkey FOREIGN KEY (secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.endpoints
    ADD CONSTRAINT endpoints_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.event_types
    ADD CONSTRAINT event_types_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.keys
    ADD CONSTRAINT keys_source_id_fkey FOREIGN KEY (source_id) REFERENCES public.sources(id);
ALTER TABLE ONLY public.keys
    ADD CONSTRAINT keys_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.portal_tokens
    ADD CONSTRAINT portal_tokens_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.portal_usage
    ADD CONSTRAINT portal_usage_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.replays
    ADD CONSTRAINT replays_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES public.endpoints(id) ON DELETE CASCADE;
ALTER TABLE ONLY public.schemas
    ADD CONSTRAINT schemas_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_previous_secret_id_fkey FOREIGN KEY (previous_secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_secret_id_fkey FOREIGN KEY (secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.tenants
    ADD CONSTRAINT tenants_parent_fkey FOREIGN KEY (parent) REFERENCES public.tenants(id);
