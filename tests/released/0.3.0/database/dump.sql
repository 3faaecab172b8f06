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
    'erased',
    'transformation_failed'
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
CREATE TYPE public.probe_search AS (
	probed_at timestamp with time zone,
	probed_early_at timestamp with time zone,
	probed_newest_at timestamp with time zone,
	in_burst boolean,
	burst_cursor timestamp with time zone,
	turn integer,
	shortcuts integer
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
    'svix',
    'ed25519'
);
CREATE TYPE public.transport AS ENUM (
    'http',
    'telegram',
    'discord',
    'slack',
    'pull',
    'other'
);
CREATE FUNCTION public.ack_deliveries(p_tenant text[], p_receipt uuid[], p_delivery uuid[], p_consumer text[]) RETURNS TABLE(place integer, delivery_id uuid, endpoint_id uuid, consumer text, acked_at timestamp with time zone, is_new boolean, outcome public.receipt_outcome, closed boolean)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
declare
    ordinals integer[];
    delivery_ids uuid[];
    newly_acked uuid[];
    receipt_ids uuid[];
    discard_counts integer[];
    locked_receipts uuid[];
    old_outcomes receipt_outcome[];
begin
    select array_agg(w.place), array_agg(w.id) into ordinals, delivery_ids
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
    if delivery_ids is null then
        return;
    end if;
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d;

    with unacked as materialized (
        select d.id, d.discarded_at is not null as discarded from deliveries d
        where d.id = any (delivery_ids) and d.status not in ('delivered', 'void')
    ), moved as (
        update deliveries d
        set status = 'delivered', acked_at = now(), acked_token = d.lease_token, lease_token = null,
            lease_until = null, dead_reason = null, discarded_at = null
        from unacked h where d.id = h.id
        returning d.id, d.receipt_id, h.discarded
    )
    select array_agg(m.id), array_agg(m.receipt_id), array_agg(m.discarded::integer)
    into newly_acked, receipt_ids, discard_counts from moved m;

    if newly_acked is not null then
        select array_agg(l.id), array_agg(l.outcome) into locked_receipts, old_outcomes
        from (select r.id, r.outcome from receipts r where r.id = any (receipt_ids) order by r.id for no key update) l;
        update receipts r
        set acked = r.acked + a.acks, discarded = r.discarded - a.discards, outcome = n.outcome,
            -- A receipt that was closed by a discard gets a new closing time only if its outcome changes.
            closed_at = case when n.outcome is null then null
                             when n.outcome = r.outcome then r.closed_at else clock_timestamp() end
        from (select x.id, count(*)::integer as acks, sum(x.discards)::integer as discards
              from unnest(receipt_ids, discard_counts) as x (id, discards) group by x.id) a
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
        perform end_failure_periods(newly_acked);
    end if;

    return query
        select w.place, d.id, d.endpoint_id, e.name, d.acked_at, coalesce(d.id = any (newly_acked), false), r.outcome,
               coalesce(d.id = any (newly_acked), false) and r.outcome is not null
                   and r.outcome is distinct from b.outcome
        from unnest(ordinals, delivery_ids) as w (place, id)
        join deliveries d on d.id = w.id and d.status = 'delivered'
        join endpoints e on e.id = d.endpoint_id
        join receipts r on r.id = d.receipt_id
        left join unnest(locked_receipts, old_outcomes) as b (id, outcome) on b.id = r.id;
end $$;
CREATE FUNCTION public.active_credentials() RETURNS jsonb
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
    svix_import jsonb,
    public_key text,
    previous_public_key text,
    adaptive_concurrency boolean DEFAULT false NOT NULL,
    max_in_flight_is_explicit boolean DEFAULT false NOT NULL,
    other_transport text,
    credentials jsonb DEFAULT '{}'::jsonb NOT NULL,
    transformation_revision integer DEFAULT 0 NOT NULL,
    transformation_enabled boolean,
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
CREATE FUNCTION public.active_vendor_sources() RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
    select coalesce(jsonb_agg(jsonb_build_object(
        'id', s.id, 'tenant', s.tenant, 'name', s.name, 'provider', s.provider, 'options', s.options,
        'verify_token', s.verify_token, 'secret_id', s.secret_id,
        'url_sha256', encode(coalesce(s.secret_sha256, sha256(convert_to(s.url_token, 'UTF8'))), 'hex'),
        'ciphertext', encode(c.ciphertext, 'hex'),
        'previous_for', extract(epoch from s.previous_secret_expires_at - clock_timestamp())::double precision,
        'previous_url_sha256', encode(s.previous_secret_sha256, 'hex'),
        'previous_ciphertext', encode(p.ciphertext, 'hex'))), '[]')
    from sources s
    left join secrets c on c.id = s.secret_id
    left join secrets p on p.id = s.previous_secret_id and s.previous_secret_expires_at > clock_timestamp()
    where s.removed_at is null and s.provider is not null
$$;
CREATE FUNCTION public.advance_erasure(p_erasure uuid, p_batch integer) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
    job erasures;
    all_hashes bytea[];
    remaining uuid[];
    ordinals integer[];
    batch uuid[];
    done integer;
    step record;
begin
    select * into strict job from erasures e where e.id = p_erasure;
    all_hashes := coalesce(job.hashes, array[job.subject_hash]);
    select coalesce(array_agg(n.receipt_id), '{}'), array_agg(n.ordinal) into remaining, ordinals from (
        select s.receipt_id, h.ordinal
        from unnest(all_hashes[job.hashes_done + 1 : job.hashes_done + p_batch]) with ordinality as h (hash, ordinal)
        cross join lateral (
            select s0.receipt_id, s0.number from event_subjects s0
            where s0.subject_hash = h.hash and s0.number <= job.last_number order by s0.number limit p_batch + 1
        ) s
        order by h.ordinal, s.number limit p_batch + 1
    ) n;
    batch := first_events(remaining[:p_batch], p_batch);
    select * into step from erase_events(batch);
    -- The next step starts at the hash of the first event that is left.
    done := job.hashes_done + coalesce(ordinals[cardinality(batch) + 1] - 1, p_batch);
    update erasures e set erased = e.erased + step.erased, hashes_done = done, stepped_at = clock_timestamp()
    where e.id = p_erasure;
    if done >= cardinality(all_hashes) then
        update erasures e set subject_hash = null, hashes = null, finished_at = clock_timestamp() where e.id = p_erasure;
    end if;
    return step.closed;
end $$;
CREATE FUNCTION public.advance_pruning(p_day date, p_first uuid, p_last uuid, p_delivered double precision, p_rows integer, p_bytes bigint, OUT result text, OUT gone bigint, OUT kept bigint) RETURNS record
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    AS $$
declare
    day_table regclass;
    pass old_days;
    phase text;
begin
    if not pg_try_advisory_xact_lock(hashtext('prune_journal_day'), p_day - date '2000-01-01') then
        select 'elsewhere', 0, 0 into result, gone, kept;
        return;
    end if;
    select p.child into day_table from partitions_of('journal') p
    where p.from_at = p_day::timestamptz and p.below_at = (p_day + 1)::timestamptz;
    pass := resume_pruning(p_day, day_table);
    phase := pass.phase;

    if phase = 'sweep' then
        pass.reached := (select s.reached from sweep_pruned_day(p_day, greatest(pass.reached, p_first), p_last, p_rows) s);
        if pass.reached is null then
            pass.swept_at := now();
            pass.phase := 'delete';
        end if;
    elsif day_table is null then
        execute format('drop table if exists %I', day_copy_name(p_day));
        result := 'absent';
    elsif phase = 'delete' then
        pass := delete_expired_events(pass, day_table, p_delivered, p_rows, p_bytes);
    elsif phase = 'copy' then
        pass := copy_kept_events(pass, day_table, p_rows, p_bytes);
    elsif replace_day(p_day, day_table) then
        pass.compacted_bytes := pass.kept_bytes;
        pass.phase := null;
    else
        result := 'dropped';
    end if;

    delete from old_days o where o.day = p_day;
    if result is null then
        perform save_pruning(pass, phase);
        result := case when pass.phase is not null then 'unfinished' when pass.gone > 0 then 'thinned' else 'kept' end;
    end if;
    select pass.gone, pass.kept into gone, kept;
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
            p_rules => p_rules, p_credentials => p_credentials, p_schemas => p_schemas,
            p_events => array(
                select (n, e_receipt[n], e_day[n], e_partition[n], e_tenant[n], e_source[n], e_event_id[n], e_type[n],
                        e_schema[n], e_received[n], e_content_type[n], e_sha256[n], e_forwarded[n], e_hops[n],
                        e_checked_us[n], e_assigned_us[n], null, e_fanout[n])::new_event
                from generate_subscripts(e_receipt, 1) n),
            p_payloads => e_payload,
            p_deliveries => array(
                select (d_event[n], d_id[n], d_receipt[n], d_endpoint[n], e_tenant[d_event[n]],
                        e_day[d_event[n]])::new_delivery
                from generate_subscripts(d_id, 1) n),
            p_tenants => e_tenant, p_endpoints => d_endpoint,
            p_keys => array(
                select (n, e_tenant[n], e_source[n], k_key[n], k_fingerprint[n], e_receipt[n], e_day[n], k_head[n],
                        k_tail[n])::new_key
                from generate_subscripts(k_key, 1) n where k_key[n] is not null),
            p_key_seconds => p_key_seconds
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
    is_urgent boolean;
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
        select receipt::uuid, event.owner, event_day, 'evt_' || receipt, event.type, v.rules,
               cardinality(event.subscribers)
        from versions v;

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
    failing_reported_at timestamp with time zone,
    capacity_wait_at timestamp with time zone,
    last_failed_at timestamp with time zone,
    probe_search public.probe_search,
    probe_requests uuid[],
    probes_new_events boolean,
    recovered_at timestamp with time zone,
    newest_first_until timestamp with time zone,
    first_failed_at timestamp with time zone,
    last_error text
)
WITH (fillfactor='50');
CREATE FUNCTION public.apply_breaker_attempt(s public.endpoint_state, p_delivery uuid, p_token uuid, p_started_at timestamp with time zone, p_class text, p_responded boolean, p_status_code smallint, p_error_class text, p_threshold integer, p_cooldown double precision, p_max_cooldown double precision) RETURNS public.endpoint_state
    LANGUAGE plpgsql STABLE
    AS $$
declare
    failed record;
    has_response boolean := p_status_code is not null
        or coalesce(p_error_class in ('unavailable', 'misconfigured', 'unconfirmed'), false);
begin
    if p_class is null and s.probe_token = p_token then
        -- A test does not lengthen the cooldown, but many failing tests must not probe back to back.
        s.cooldown_until := greatest(s.cooldown_until, now() + least(p_cooldown, 5) * interval '1 second');
    elsif p_class = 'success' and not is_healthy(s) then
        s.recovered_at := now();
    elsif p_class <> 'success' and p_responded and s.failed_attempts >= 3 and receiver_failing_since(s) is not null
          and (p_status_code <> 429 or p_error_class = 'message_rejected') then
        -- Rejections never open the breaker, but they use up the rate limit.
        s.newest_first_until := now() + interval '1 minute';
    elsif not p_responded then
        select is_customer(d.tenant) as is_customer,
               d.attempts > 1 and d.generation_started_at < s.recovered_at
                   and (has_response or p_error_class in ('reset', 'silence_timeout', 'total_timeout'))
                   as is_known_bad,
               -- The cooldown of a closed breaker ended when it closed, and an id starts with its event's time.
               d.id < rpad(lpad(to_hex((extract(epoch from s.cooldown_until) * 1000)::bigint), 12, '0'), 32, '0')::uuid
                   as is_backlog
        into failed from deliveries d where d.id = p_delivery;
        s.probes_new_events := failed.is_customer and has_response
            or failed.is_known_bad and (s.breaker = 'closed' or s.probes_new_events);
        if s.breaker = 'closed' and (failed.is_known_bad or failed.is_backlog) then
            s.newest_first_until := now() + interval '1 minute';
        end if;
        if s.breaker = 'closed' and failed.is_known_bad
           and coalesce(receiver_failing_since(s), now()) > now() - p_cooldown * interval '1 second' then
            return s;
        end if;
    end if;
    return next_breaker_state(s, p_token, p_started_at, p_responded, p_threshold, p_cooldown, p_max_cooldown, now());
end $$;
CREATE FUNCTION public.apply_endpoint_feedback(p_endpoints uuid[], p_leased uuid[], p_lease_tokens uuid[], o_delivery uuid[], o_token uuid[], o_claimed_at timestamp with time zone[], o_endpoint uuid[], o_responded boolean[], o_hold double precision[], o_hold_reason text[], o_class text[], o_status_code smallint[], o_error_class text[], p_threshold integer, p_cooldown double precision, p_max_cooldown double precision) RETURNS TABLE(changed_endpoint uuid, breaker public.breaker_status, trips integer)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
declare
    locked uuid[];
    old_state endpoint_state;
    new_state endpoint_state;
    feedback record;
    i integer;
    global_ids uuid[];
    global_seconds double precision[];
begin
    if 'global' = any (o_hold_reason) then
        -- Only chat endpoints have a credential, so its index skips the HTTP endpoints.
        select array_agg(b.id), array_agg(g.seconds) into global_ids, global_seconds
        from (
            select a.transport, a.other_transport, max(o.hold) as seconds
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(p_leased, p_lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            join endpoints a on a.id = o.endpoint
            where o.hold < 'infinity' and o.reason = 'global'
            group by a.transport, a.other_transport
        ) g
        join endpoints b on b.transport = g.transport and b.other_transport is not distinct from g.other_transport
                        and b.credential is not null and b.removed_at is null;
    end if;

    -- Also lock the endpoints that share a credential with a held one.
    select array_agg(l.endpoint_id) into locked from (
        select s.endpoint_id from endpoint_state s
        where s.endpoint_id = any (p_endpoints || global_ids || array(
            select b.id
            from (select distinct o.endpoint from unnest(o_endpoint, o_hold) as o (endpoint, hold)
                  where o.hold < 'infinity') h
            join endpoints a on a.id = h.endpoint
            join endpoints b on b.credential = a.credential and b.removed_at is null))
        order by s.endpoint_id for no key update
    ) l;

    for feedback in
        select o.endpoint, array_agg(o.ordinal order by o.ordinal) as ordinals,
               (array_agg(o.responded and o.hold is null order by o.ordinal desc)
                   filter (where o.responded is not null))[1] as is_responsive
        from unnest(o_delivery, o_token, o_endpoint, o_responded, o_hold) with ordinality
            as o (delivery, token, endpoint, responded, hold, ordinal)
        join unnest(p_leased, p_lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.endpoint = any (p_endpoints) and o.endpoint = any (locked)
        group by o.endpoint order by o.endpoint
    loop
        select s.* into old_state from endpoint_state s where s.endpoint_id = feedback.endpoint;
        new_state := old_state;
        foreach i in array feedback.ordinals loop
            if o_delivery[i] = any (new_state.probe_requests) then
                new_state.probe_requests := nullif(array_remove(new_state.probe_requests, o_delivery[i]), '{}');
            end if;
            if p_threshold is not null then
                new_state := apply_breaker_attempt(
                    s => new_state, p_delivery => o_delivery[i], p_token => o_token[i], p_started_at => o_claimed_at[i],
                    p_class => o_class[i], p_responded => o_responded[i], p_status_code => o_status_code[i],
                    p_error_class => o_error_class[i], p_threshold => p_threshold, p_cooldown => p_cooldown,
                    p_max_cooldown => p_max_cooldown);
            end if;
        end loop;
        if not feedback.is_responsive then
            new_state.answered_at := null;
        elsif feedback.is_responsive and is_last_response_stale(old_state, now()) then
            new_state.answered_at := now();
        end if;
        continue when new_state is not distinct from old_state;
        update endpoint_state s
        set breaker = new_state.breaker, failures = new_state.failures, trips = new_state.trips,
            opened_at = new_state.opened_at, cooldown_until = new_state.cooldown_until,
            probe_token = new_state.probe_token, probe_until = new_state.probe_until,
            probe_requests = new_state.probe_requests,
            answered_at = new_state.answered_at, recovered_at = new_state.recovered_at,
            probes_new_events = new_state.probes_new_events, newest_first_until = new_state.newest_first_until
        where s.endpoint_id = feedback.endpoint;
        -- A failed early probe starts no cooldown, so there is nothing to report.
        continue when new_state.breaker = 'open' and new_state.cooldown_until = old_state.cooldown_until;
        if new_state.breaker <> old_state.breaker or new_state.opened_at is distinct from old_state.opened_at then
            changed_endpoint := feedback.endpoint;
            breaker := new_state.breaker;
            trips := new_state.trips;
            return next;
        end if;
    end loop;

    breaker := null;
    trips := null;
    -- An existing longer hold is kept, with its reason.
    for changed_endpoint in
        with requested as (
            select o.endpoint, max(o.hold) as seconds, min(o.reason) as reason
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(p_leased, p_lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where o.hold < 'infinity' and o.reason is distinct from 'global'
            group by o.endpoint
            union all
            select g.id, g.seconds, 'retry_after' from unnest(global_ids, global_seconds) as g (id, seconds)
        ), affected as (
            select b.id, max(w.seconds) as seconds, min(w.reason) as reason
            from requested w
            join endpoints a on a.id = w.endpoint
            join endpoints b on b.id = a.id or (b.credential = a.credential and b.removed_at is null)
            group by b.id
        )
        update endpoint_state s
        set held_until = greatest(s.held_until, now() + r.seconds * interval '1 second'),
            held_reason = case when s.held_until >= now() + r.seconds * interval '1 second' then s.held_reason
                               else r.reason end
        from affected r
        where s.endpoint_id = r.id and s.endpoint_id = any (locked)
        returning s.endpoint_id
    loop
        return next;
    end loop;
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

    perform mark_order_keys(change.endpoint_id);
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
CREATE FUNCTION public.available_tokens(e public.endpoints, s public.endpoint_state, p_now timestamp with time zone) RETURNS double precision
    LANGUAGE sql STABLE
    AS $$
    select case when s.tokens_at > p_now + interval '1 minute' then e.burst else least(
        e.burst,
        coalesce(s.tokens, e.burst)
            + e.rate_per_second * greatest(date_part('epoch', p_now - s.tokens_at), 0)
    ) end
$$;
CREATE FUNCTION public.block_ends_at(e public.endpoints) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select unblocked_at(e, s, true) from endpoint_state s
    where s.endpoint_id = e.id and unblocked_at(e, s, true) > now() and e.status = 'active'
$$;
CREATE FUNCTION public.block_reason(e public.endpoints) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select coalesce(blocking_limit(e, s, true, now()), case when is_full(s) then 'endpoint_concurrency' end)
    from endpoint_state s where s.endpoint_id = e.id
$$;
CREATE FUNCTION public.blocking_limit(e public.endpoints, s public.endpoint_state, p_breaker boolean, p_now timestamp with time zone) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select case
        when e.status <> 'active' then 'paused'
        when s.held_until > p_now then coalesce(s.held_reason, 'retry_after')
        when p_breaker and s.breaker = 'open' and next_probe_at(s) > p_now then 'breaker'
        when p_breaker and s.breaker = 'half_open' and s.probe_until > p_now then 'breaker'
        when available_tokens(e, s, p_now) + 1e-9 < 1 then 'rate_limit'
    end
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
CREATE FUNCTION public.check_claim_version() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
declare
    endpoint jsonb := (select to_jsonb(e) from endpoints e where e.id = new.endpoint_id);
    unsupported text;
begin
    -- A retry uses its pinned script even after the endpoint's is removed. The column may not exist yet.
    if (to_jsonb(new) -> 'script_runs' -> -1 ->> 'generation')::integer = new.generation then
        endpoint := endpoint || '{"transformation_enabled": true}';
    end if;
    unsupported := (select min(f.feature) from endpoint_features(endpoint) f where f.schema > session_schema());
    if unsupported is not null then
        raise exception using errcode = 'object_not_in_prerequisite_state', message = format(
            'this version of Relay does not support %s, which endpoint %s uses: upgrade this process',
            unsupported, endpoint ->> 'name');
    end if;
    return null;
end $$;
CREATE FUNCTION public.check_endpoint_features() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
declare
    old_row jsonb := to_jsonb(old);
    new_row jsonb := to_jsonb(new);
begin
    perform require_upgraded_processes(f.schema, string_agg(f.feature, ' or '))
    from endpoint_features(new_row) f
    where f.feature not in (select o.feature from endpoint_features(old_row) o)
    group by f.schema;
    return null;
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
            select s.failing_since + e.disable_after_seconds * interval '1 second' <= s.last_failed_at as is_overdue,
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
CREATE FUNCTION public.check_tenant_features() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    if new.restrict_customer_keys and old.restrict_customer_keys is not true then
        perform require_upgraded_processes(69, 'restrict_customer_keys');
    end if;
    return null;
end $$;
CREATE FUNCTION public.choose_probe(s public.endpoint_state, OUT delivery uuid, OUT progress public.probe_search) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
    newest record;
    chosen record;
    next_due_at timestamptz;
begin
    select * into newest from newest_untried(s.endpoint_id, '-infinity', 1);
    chosen := next_probe_strategy(s, newest.due_at);
    progress := chosen.progress;
    if chosen.strategy = 'outlier' then
        delivery := untried_outlier(s.endpoint_id, s.failed_delivery);
    end if;
    if delivery is null and chosen.strategy in ('outlier', 'burst') then
        -- The events of a batch share a due time, so a batch takes one turn.
        select n.id, n.due_at into delivery, next_due_at from next_in_burst(s.endpoint_id, progress.burst_cursor) n;
        progress.burst_cursor := coalesce(next_due_at, progress.burst_cursor);
    end if;
    if delivery is null and chosen.strategy <> 'head' then
        delivery := newest.id;
        progress.probed_newest_at := now();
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
        when e.removed_at is not null or is_pulled(e.transport) or p_due is null or p_due >= parked_at() then null
        when blocking_limit(e, s, p_breaker, now()) is null then p_due
        when p_due <= now() and blocking_limit(e, s, p_breaker, now()) is distinct from s.found_closed_reason then p_due
        when e.status <> 'active' then null
        when p_breaker and s.breaker = 'half_open' then
            greatest(p_due, least(unblocked_at(e, s, true), greatest(s.held_until, now() + interval '0.3 seconds')))
        else greatest(p_due, unblocked_at(e, s, p_breaker))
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
    select greatest(p_before, date_part('epoch', p_now)::bigint)
$$;
CREATE FUNCTION public.clear_key_ownership() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    if session_schema() < 69 and (new.url, new.headers, new.tls, new.oauth2, new.config_secret_id)
                is distinct from (old.url, old.headers, old.tls, old.oauth2, old.config_secret_id) then
        new.portal_fields := array(select f from unnest(new.portal_fields) f where f not like 'key:%');
    end if;
    return new;
end $$;
CREATE FUNCTION public.clear_payloads(p_receipts uuid[], p_deliveries uuid[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
    erased bigint := 0;
    event record;
begin
    for event in select r.id, r.journal_day from receipts r where r.id = any (p_receipts) order by r.id loop
        update journal j
        set payload = '', payload_sha256 = sha256(''), forwarded = null, channels = null, erased_at = now()
        where j.day = event.journal_day and j.receipt_id = event.id and j.erased_at is null;
        erased := erased + found::integer;
    end loop;
    delete from event_subjects s where s.receipt_id = any (p_receipts);

    update delivery_attempts a set snippet = null, reason = null, response_headers = null
    where a.delivery_id = any (p_deliveries) and a.outcome_class <> 'deferred'
      and num_nonnulls(a.snippet, a.reason, a.response_headers) > 0;
    -- An ordering key moves on, but not while a request for the erased event may be in flight. A pull consumer's
    -- lease can last for hours, and holds nothing. Its endpoint has no URL.
    insert into order_marks (endpoint_id, order_key, held_until, held_by)
    select d.endpoint_id, d.order_key,
           (select d.lease_until from endpoints e where e.id = d.endpoint_id and e.url <> ''), d.id
    from deliveries d
    where d.id = any (p_deliveries) and d.order_key is not null;
    update deliveries d
    set last_error = null, order_key = null, order_no = null, success_snippet = null, success_headers = null,
        script_runs = (select jsonb_agg(r.run - 'sha256' order by r.ordinal)
                       from jsonb_array_elements(d.script_runs) with ordinality as r (run, ordinal))
    where d.id = any (p_deliveries)
      and num_nonnulls(d.last_error, d.order_key, d.success_snippet, d.success_headers, d.script_runs) > 0;
    -- The stored response to a delivery's re-drive includes `last_error`.
    update request_keys k
    set answer = convert_to(jsonb_set(convert_from(k.answer, 'UTF8')::jsonb, '{last_error}', 'null')::text, 'UTF8')
    from deliveries d
    where d.id = any (p_deliveries) and d.redriven_at is not null and k.tenant = d.tenant
      and position(convert_to(d.id::text, 'UTF8') in k.answer) > 0 and position('"last_error"' in k.answer) > 0;
    return erased;
end $$;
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
CREATE TABLE public.old_days (
    day date NOT NULL,
    kept bigint NOT NULL,
    look_again_at timestamp with time zone NOT NULL,
    pruned_at timestamp with time zone,
    swept_at timestamp with time zone,
    phase text,
    reached uuid DEFAULT '00000000-0000-0000-0000-000000000000'::uuid NOT NULL,
    gone bigint DEFAULT 0 NOT NULL,
    kept_bytes bigint DEFAULT 0 NOT NULL,
    stops uuid[],
    copy_schema integer,
    compacted_bytes bigint
);
CREATE FUNCTION public.copy_kept_events(INOUT pass public.old_days, p_table regclass, p_rows integer, p_bytes bigint) RETURNS public.old_days
    LANGUAGE plpgsql
    AS $_$
declare
    copy_name text := day_copy_name(pass.day);
    stop uuid := (select s from unnest(pass.stops) s where s > pass.reached order by s limit 1);
    last_id uuid;
begin
    if pass.copy_schema is null then
        perform raise_if_locked(array[p_table]);
        perform lock_alone(array[p_table]);
        execute format('drop table if exists %I', copy_name);
        -- The constraint lets PostgreSQL attach the copy without scanning it.
        execute format('create table %I (like journal including all, constraint one_day check (day = %L))',
                       copy_name, pass.day);
        execute format('create or replace trigger mirror_to_day_copy after insert or update or delete on %s'
                       ' for each row execute function mirror_to_day_copy(%L)', p_table, copy_name);
        pass.copy_schema := (select max(m.number) from schema_migrations m);
        return;
    end if;
    last_id := coalesce((select e.id from next_day_events(pass.day, pass.reached, stop, p_rows, p_bytes) e
                         order by e.id desc limit 1), stop);
    if last_id is null then
        pass.phase := 'replace';
        return;
    end if;
    execute format('insert into %I select * from journal where day = $1 and receipt_id > $2 and receipt_id <= $3'
                   ' order by receipt_id for share on conflict (day, receipt_id) do nothing', copy_name)
    using pass.day, pass.reached, last_id;
    pass.reached := last_id;
end $_$;
CREATE FUNCTION public.count_dead_letter() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    if new.dead_reason = 'erased' then
        return null;
    end if;
    insert into dead_letters_noted (tenant, endpoint_id, reason) values (new.tenant, new.endpoint_id, new.dead_reason);
    return null;
end $$;
CREATE FUNCTION public.credentials_in_force() RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
    select jsonb_set(c.document, '{keys}', (
        select coalesce(jsonb_agg(k.key), '[]') from jsonb_array_elements(c.document -> 'keys') as k (key)
        where (k.key -> 2) <@ '["ingest", "read", "admin", "operator"]'
    ))
    from active_credentials() as c (document)
$$;
CREATE FUNCTION public.day_copy_name(p_day date) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select 'journal_' || to_char(p_day, 'YYYYMMDD') || '_compacted'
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
    delivery_ids uuid[] := lock_events(p_receipts);
    event record;
    deleted record;
    days date[];
    partitions smallint[];
    numbers bigint[];
begin
    for event in select r.id, r.journal_day from receipts r where r.id = any (p_receipts) order by r.id loop
        delete from journal j where j.day = event.journal_day and j.receipt_id = event.id
        returning j.day, j.partition, j.number into deleted;
        if found then
            days := days || deleted.day;
            partitions := partitions || deleted.partition;
            numbers := numbers || deleted.number;
        end if;
    end loop;
    insert into pruned_ranges (day, partition, first, last, by_retention)
    select m.day, m.partition, lower(m.span), upper(m.span) - 1, false
    from (select p.day, p.partition, unnest(range_agg(int8range(p.number, p.number, '[]'))) as span
          from unnest(days, partitions, numbers) as p (day, partition, number) group by p.day, p.partition) m;

    delete from delivery_attempts a where a.delivery_id = any (delivery_ids);
    delete from past_generations g where g.delivery_id = any (delivery_ids);
    delete from deliveries d where d.id = any (delivery_ids);
    delete from payload_expiries x where x.receipt_id = any (p_receipts);
    delete from event_subjects s where s.receipt_id = any (p_receipts);
    delete from receipts r where r.id = any (p_receipts);
end $$;
CREATE FUNCTION public.delete_expired_events(INOUT pass public.old_days, p_table regclass, p_delivered double precision, p_rows integer, p_bytes bigint) RETURNS public.old_days
    LANGUAGE plpgsql
    AS $_$
declare
    ids uuid[];
    sizes integer[];
    expired uuid[];
    deleted record;
begin
    select array_agg(e.id order by e.id), array_agg(e.bytes order by e.id),
           past_retention(array_agg(e.id) filter (where e.has_valid_position), p_delivered)
    into ids, sizes, expired from next_day_events(pass.day, pass.reached, null, p_rows, p_bytes) e;
    if ids is null then
        pass.phase := case when pass.kept_bytes <= 0.8 * coalesce(pass.compacted_bytes, pg_table_size(p_table))
                           then 'copy' end;
        return;
    end if;

    perform lock_events(expired);
    expired := past_retention(expired, p_delivered);
    -- `is true` makes this one range scan, whatever the partition's statistics say.
    for deleted in execute format(
        'with gone as (delete from %s where day = $1 and receipt_id between $2 and $3'
        '              and (receipt_id = any ($4)) is true returning partition, number)'
        ' select partition, range_agg(int8range(number, number + 1)) as positions from gone group by partition', p_table
    ) using pass.day, ids[1], ids[cardinality(ids)], expired loop
        perform record_pruned(pass.day, deleted.partition, deleted.positions);
    end loop;
    perform delete_receipts(expired);

    select pass.kept + count(*), pass.kept_bytes + coalesce(sum(e.bytes), 0) into pass.kept, pass.kept_bytes
    from unnest(ids, sizes) as e (id, bytes) where e.id not in (select unnest(expired));
    pass.gone := pass.gone + cardinality(expired);
    pass.reached := ids[cardinality(ids)];
    if pass.gone / (50 * p_rows) > coalesce(cardinality(pass.stops), 0) then
        pass.stops := pass.stops || pass.reached;
    end if;
end $_$;
CREATE FUNCTION public.delete_receipts(p_receipts uuid[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
    delivery_ids uuid[] := deliveries_of(p_receipts);
begin
    delete from event_subjects s where s.receipt_id = any (p_receipts);
    delete from past_generations g where g.delivery_id = any (delivery_ids);
    -- Deleting a dead letter that blocks its ordering key releases the key.
    insert into order_marks (endpoint_id, order_key)
    select d.endpoint_id, d.order_key from deliveries d where d.id = any (delivery_ids) and d.order_key is not null;
    delete from deliveries d where d.id = any (delivery_ids);
    delete from receipts r where r.id = any (p_receipts);
    return cardinality(delivery_ids);
end $$;
CREATE FUNCTION public.delete_tenant_rows(p_tenant text, p_tables regclass[], p_batch integer) RETURNS boolean
    LANGUAGE plpgsql
    AS $_$
declare
    target regclass;
    has_more boolean;
begin
    foreach target in array p_tables loop
        execute format('delete from %1$s where ctid = any (array(select ctid from %1$s where tenant = $1 limit $2))',
                       target)
        using p_tenant, p_batch;
        execute format('select exists (select from %s where tenant = $1)', target) into has_more using p_tenant;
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
                                          'status_code', a.status_code,
                                          'error_class', case when d.dead_reason::text = 'transformation_failed'
                                                              then d.dead_reason::text else a.error_class end)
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
CREATE FUNCTION public.disabling_cause(p_reason text) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    select case when p_reason in ('a user requested it', 'it was created in this state',
                                  'it was deleted or disabled in Svix') then 'manual'
                when starts_with(p_reason, 'every attempt failed for ') then 'failing'
                else 'gone' end
$$;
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
    perform raise_if_locked(array[p_parent::regclass, oldest.child]);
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
        from (select x.*, row_number() over (partition by x.tenant, x.event_id order by x.ordinal) as occurrence
              from unnest(p_events) x where x.event_id is not null) e
        where e.occurrence > 1 or receipt_of_event(e.tenant, e.event_id) is not null;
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
CREATE FUNCTION public.end_failure_periods(p_deliveries uuid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    acked record;
    is_reported boolean;
    events jsonb := '[]';
begin
    for acked in
        select distinct on (d.endpoint_id) d.endpoint_id, d.id,
               (select is_operational(r.type) from receipts r where r.id = d.receipt_id) as is_operational
        from unnest(p_deliveries) as a (id)
        cross join lateral (select d0.id, d0.endpoint_id, d0.receipt_id from deliveries d0 where d0.id = a.id offset 0) d
        cross join lateral state_of(d.endpoint_id) s
        where unhealthy_since(s) is not null or s.failing_reported_at is not null
        order by d.endpoint_id, is_operational
    loop
        -- As in track_failures, the delivery of an operational event causes no report.
        select s.failing_reported_at is not null and not acked.is_operational into is_reported
        from endpoint_state s where s.endpoint_id = acked.endpoint_id for no key update;
        update endpoint_state s
        set failing_since = null, failed_attempts = null, failed_delivery = null,
            first_failed_at = null, last_error = null,
            failing_reported_at = case when not is_reported then s.failing_reported_at end
        where s.endpoint_id = acked.endpoint_id;
        if is_reported then
            events := events || jsonb_build_object(
                'type', 'relay.endpoint.recovered', 'endpoint_id', acked.endpoint_id, 'delivery_id', acked.id);
        end if;
    end loop;
    if events <> '[]' then
        perform append_operational_events(events);
    end if;
end $$;
CREATE FUNCTION public.end_of_rush(p_endpoint uuid, p_since timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select coalesce((
        select case when c.earlier >= 3 then c.previous_at end
        from (
            select n.due_at, lag(n.due_at, 1, p_since) over arrival as previous_at,
                   row_number() over arrival - 1 as earlier
            from newest_untried(p_endpoint, p_since, 10000) n
            window arrival as (order by n.due_at)
        ) c
        where c.due_at - c.previous_at > interval '0.25 seconds'
        order by c.due_at limit 1
    ), p_since)
$$;
CREATE FUNCTION public.endpoint_features(e jsonb) RETURNS TABLE(feature text, schema integer)
    LANGUAGE sql IMMUTABLE
    AS $$
    select f.feature, f.schema
    from (values
        ('Ed25519 signatures', 106, e ->> 'public_key' is not null
            or e ->> 'previous_public_key' is not null and e ->> 'previous_secret_id' is not null),
        ('channels', 66, e ->> 'channels' <> '[]'),
        ('disable_after_seconds', 66, e ->> 'disable_after_seconds' is not null),
        ('encrypted headers or credentials', 66, e ->> 'config_secret_id' is not null),
        ('filter', 66, e ->> 'filter' is not null),
        ('max_age_seconds', 66, e ->> 'max_age_seconds' is not null),
        ('method', 66, e ->> 'method' <> 'POST'),
        ('oauth2.params', 98, e #>> '{oauth2,params}' <> '{}'),
        ('ordering', 66, e ->> 'ordering' <> 'none'),
        ('portal endpoints', 66, e ->> 'public_only' = 'true'),
        ('retry_on', 66, e ->> 'retry_on' <> 'transient'),
        ('success_statuses', 66, e ->> 'success_statuses' <> '[]'),
        ('the svix retry preset', 66, e #>> '{retry,preset}' = 'svix'),
        ('the svix signature', 66, e ->> 'signature' = 'svix'),
        -- Version 0.1.0 knows only `*` and `prefix.*`.
        ('these event type patterns', 66, e ->> 'event_types' ~ '[^".]\*|\*[^"]'),
        ('this transport', 66, e ->> 'transport' in ('pull', 'slack')),
        ('the ' || (e ->> 'other_transport') || ' transport', 109, e ->> 'other_transport' is not null),
        ('tls', 66, e ->> 'tls' is not null),
        ('transformations', 112, e ->> 'transformation_enabled' is not null),
        ('when_disabled', 66, e ->> 'when_disabled' <> 'hold')
    ) as f (feature, schema, is_used)
    where f.is_used
$$;
CREATE FUNCTION public.endpoints_of(p_tenants text[]) RETURNS SETOF public.endpoints
    LANGUAGE sql STABLE
    AS $$
    select e.* from unnest(p_tenants) as t (id)
    cross join lateral (select * from endpoints e0 where e0.tenant = t.id and e0.removed_at is null offset 0) e
$$;
CREATE FUNCTION public.ensure_day_partitions(parent text, days_ahead integer) RETURNS integer
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    AS $_$
declare
    day date;
    child text;
    created integer := 0;
    today date := now()::date;
    key_column text := case parent when 'journal' then 'day' else 'at' end;
    default_days date[];
    missing date[];
    has_default_rows boolean;
begin
    perform pg_advisory_xact_lock(hashtext('ensure_day_partitions'), hashtext(parent));
    execute format('select array(select distinct %I::date as day from %I order by day limit 100)',
                   key_column, parent || '_default') into default_days;
    missing := array(
        select distinct d.day from unnest(default_days || array(
            select n::date from generate_series(today - 1, today + days_ahead, interval '1 day') n)) as d (day)
        where isfinite(d.day) and not exists (
            select from partitions_of(parent) p
            where not p.is_default and coalesce(p.from_at < d.day + 1, true) and coalesce(p.below_at > d.day, true))
        order by d.day);
    if missing && default_days then
        perform raise_if_locked(array[parent::regclass, (parent || '_default')::regclass]);
        perform lock_alone(array[parent::regclass, (parent || '_default')::regclass]);
    elsif missing <> '{}' then
        perform raise_if_locked(array[(parent || '_default')::regclass]);
    end if;
    foreach day in array missing loop
        child := parent || '_' || to_char(day, 'YYYYMMDD');
        while to_regclass(child) is not null loop
            child := child || '_again';  -- An unrelated table has that name.
        end loop;
        execute format('create table %I (like %I including all)', child, parent);
        perform lock_alone(array[(parent || '_default')::regclass]);
        execute format('select exists (select from %1$I where %2$I >= %3$L and %2$I < %4$L)',
                       parent || '_default', key_column, day, day + 1) into has_default_rows;
        if has_default_rows and day <> all (default_days) then
            raise exception using errcode = 'lock_not_available',
                message = format('new rows for %s are in the default partition', day);
        end if;
        execute format(
            'with moved as (delete from %1$I where %2$I >= %3$L and %2$I < %4$L returning *)'
            ' insert into %5$I select * from moved',
            parent || '_default', key_column, day, day + 1, child);
        execute format('alter table %I attach partition %I for values from (%L) to (%L)', parent, child, day, day + 1);
        created := created + 1;
    end loop;
    return created;
end $_$;
CREATE FUNCTION public.erase_events(p_receipts uuid[]) RETURNS TABLE(erased bigint, closed bigint)
    LANGUAGE plpgsql
    AS $$
declare
    delivery_ids uuid[] := lock_events(p_receipts);
    discarded_receipts uuid[];
begin
    erased := clear_payloads(p_receipts, delivery_ids);
    discarded_receipts := array(
        select d.receipt_id from deliveries d
        where d.id = any (delivery_ids) and d.status not in ('delivered', 'void') and d.discarded_at is null
        union all
        select r.id from receipts r where r.id = any (p_receipts) and r.unrouted_at is not null
    );
    update deliveries d
    set status = 'dead', dead_reason = 'erased', dead_at = coalesce(d.dead_at, now()),
        discarded_at = coalesce(d.discarded_at, now()), lease_token = null, lease_until = null
    where d.id = any (delivery_ids) and d.status not in ('delivered', 'void');
    update receipts r set reason = 'erased' where r.id = any (p_receipts) and r.reason = 'no_route' and r.void_at is null;
    update receipts r
    set discarded = r.discarded + g.discards, unrouted_at = null, closed_at = clock_timestamp(),
        outcome = 'closed_incomplete'
    from (select x.id, count(*)::integer as discards from unnest(discarded_receipts) as x (id) group by x.id) g
    where r.id = any (discarded_receipts) and r.id = g.id;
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
CREATE FUNCTION public.event_to_claim(p_day date, p_receipt uuid) RETURNS TABLE(event_id text, type text, received_at timestamp with time zone, partition smallint, number bigint, content_type text, payload bytea, payload_bytes integer, payload_sha256 bytea, forwarded jsonb, hops smallint, event_age double precision, written_by xid)
    LANGUAGE sql STABLE
    AS $$
    select j.event_id, j.type, j.received_at, j.partition, j.number, j.content_type,
           case when octet_length(j.payload) <= 32768 then j.payload end, octet_length(j.payload), j.payload_sha256,
           j.forwarded, j.hops, j.event_age, j.written_by
    from event_to_send(p_day, p_receipt) j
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
    cutoff timestamptz := now() - p_days * interval '1 day';
    dead uuid[];
    unrouted uuid[];
    receipt_ids uuid[];
    closed_now bigint;
begin
    select array_agg(d.id) into dead
    from (select d0.id from deliveries d0
          where d0.dead_at <= cutoff and d0.status = 'dead' and d0.discarded_at is null and d0.tenant <> ''
          order by d0.dead_at, d0.id limit p_batch) d;
    perform from deliveries d where d.id = any (dead) order by d.id for no key update of d;
    with expired as (
        update deliveries d set discarded_at = now()
        where d.id = any (dead) and d.status = 'dead' and d.discarded_at is null and d.dead_at <= cutoff
        returning d.receipt_id
    )
    select array_agg(g.receipt_id) into receipt_ids from expired g;
    select array_agg(u.id) into unrouted
    from (select r0.id from receipts r0 where r0.unrouted_at <= cutoff and r0.tenant <> ''
          order by r0.unrouted_at, r0.id limit p_batch) u;
    perform from receipts r where r.id = any (receipt_ids || unrouted) order by r.id for no key update;
    with changed as (
        update receipts r
        set discarded = r.discarded + g.dead_letters, unrouted_at = null,
            outcome = case when r.acked + r.discarded + g.dead_letters >= greatest(r.expected, 1)
                           then 'expired'::receipt_outcome end,
            closed_at = case when r.acked + r.discarded + g.dead_letters >= greatest(r.expected, 1)
                             then clock_timestamp() end
        from (select x.id, count(*)::integer as dead_letters from unnest(receipt_ids || unrouted) as x (id)
              group by x.id) g
        where r.id = g.id
          and (r.id = any (receipt_ids) or r.unrouted_at <= cutoff)
        returning r.outcome
    )
    select count(c.outcome) into closed_now from changed c;
    return query select coalesce(cardinality(receipt_ids), 0)::bigint, coalesce(cardinality(unrouted), 0)::bigint,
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
    is_stalled boolean;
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
            select e.status <> 'active' and e.updated_at < cutoff or receiver_failing_since(s) < cutoff
                   or is_pulled(e.transport) and is_last_response_stale(s, cutoff)
            into is_stalled from endpoints e cross join lateral state_of(e.id) s where e.id = endpoint.id;
            expired := array(
                select d.id from deliveries d
                where d.endpoint_id = endpoint.id and d.status = 'pending'
                  and d.id < rpad(lpad(to_hex((extract(epoch from cutoff) * 1000)::bigint), 12, '0'), 32, '0')::uuid
                  and (d.redriven_at is null or d.redriven_at < cutoff)
                  and (d.redriven_at is not null or d.owed_by is null
                       or coalesce(d.generation_started_at, d.due_at) < cutoff)
                  and (d.is_replayed is not true or coalesce(d.generation_started_at < cutoff, is_stalled))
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
CREATE FUNCTION public.expire_payloads(p_after text, p_batch integer) RETURNS text
    LANGUAGE plpgsql
    AS $$
declare
    last_tenant text := p_after;
    turns text[];
    batch uuid[];
    locked uuid[];
    expired uuid[];
    held uuid[];
begin
    for n in 1 .. p_batch loop
        select min(x.tenant) into last_tenant from payload_expiries x where x.due_at is null and x.tenant > last_tenant;
        exit when last_tenant is null;
        turns := turns || last_tenant;
    end loop;
    if turns is null or not pg_try_advisory_xact_lock(hashtextextended('payload expiry', 0)) then
        return null;
    end if;
    batch := first_events(array(
        select x.receipt_id from unnest(turns) as t (id) cross join lateral (
            select x0.receipt_id from payload_expiries x0 where x0.due_at is null and x0.tenant between t.id and t.id
            order by x0.tenant, x0.receipt_id limit p_batch / cardinality(turns)
        ) x
    ), p_batch);
    select max(x.tenant) into last_tenant from payload_expiries x where x.receipt_id = any (batch);

    locked := try_lock_events(batch);
    select coalesce(array_agg(p.receipt_id) filter (where not p.is_open), '{}'),
           array_agg(p.receipt_id) filter (where p.is_open)
    into expired, held from payload_deadlines(locked) p where p.expires_at <= now();
    perform clear_payloads(expired, deliveries_of(expired));
    update receipts r set is_payload_held = true where r.id = any (held);

    delete from payload_expiries x where x.receipt_id = any (locked);
    update payload_expiries x set due_at = now() + interval '1 second' where x.receipt_id = any (batch);
    perform schedule_payloads(locked);  -- Their retention may have grown.
    return last_tenant;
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
CREATE FUNCTION public.extend_keys(p_keys public.new_key[], p_seconds double precision[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
begin
    for n in 1 .. cardinality(p_keys) loop
        continue when p_seconds[n] is null;
        update idempotency_keys i set expires_at = now() + p_seconds[n] * interval '1 second'
        where i.tenant = p_keys[n].tenant and i.source = p_keys[n].source and i.key = p_keys[n].key
          and i.receipt_id = p_keys[n].receipt;
    end loop;
    return true;
end $$;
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
    restrict_customer_keys boolean DEFAULT false NOT NULL,
    notification_emails text[] DEFAULT '{}'::text[] NOT NULL,
    notify_after_seconds integer,
    payload_retention_seconds integer,
    svix_payload_retention boolean DEFAULT false NOT NULL,
    svix_import jsonb,
    external_id_seed uuid DEFAULT gen_random_uuid() NOT NULL,
    CONSTRAINT tenants_events_per_second_check CHECK ((events_per_second > (0)::double precision)),
    CONSTRAINT tenants_id_check CHECK ((id ~ '^acct_[A-Za-z0-9_-]{1,64}$'::text)),
    CONSTRAINT tenants_kind_check CHECK ((kind = ANY (ARRAY['standard'::text, 'organization'::text, 'customer'::text]))),
    CONSTRAINT tenants_max_endpoints_check CHECK ((max_endpoints >= 0)),
    CONSTRAINT tenants_name_check CHECK ((name <> ''::text)),
    CONSTRAINT tenants_parent_check CHECK (((kind = 'customer'::text) = (parent IS NOT NULL))),
    CONSTRAINT tenants_partition_check CHECK (((partition >= 0) AND (partition <= 15))),
    CONSTRAINT tenants_unrouted_check CHECK ((unrouted = ANY (ARRAY['dead_letter'::text, 'close'::text])))
);
CREATE FUNCTION public.external_id(p_tenant public.tenants) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select left(encode(sha256(uuid_send(p_tenant.external_id_seed) || convert_to(p_tenant.id, 'UTF8')), 'hex'), 32)
$$;
CREATE FUNCTION public.failing_event(s public.endpoint_state) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
    select jsonb_build_object('type', 'relay.endpoint.failing', 'endpoint_id', s.endpoint_id,
                              'delivery_id', s.failed_delivery, 'failing_since', api_timestamp(s.failing_since))
$$;
CREATE FUNCTION public.find_expired_payloads(p_limit integer) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
    has_new boolean := false;
    has_stored boolean := false;
    due uuid[];
begin
    if not pg_try_advisory_xact_lock(hashtextextended('payload expiry', 0)) then
        return false;
    end if;
    if (select min(t.payload_retention_seconds) from tenants t) is not null
       or (select bool_or(t.svix_payload_retention) from tenants t where t.svix_payload_retention)
       or exists (select from payload_scans) then
        has_new := scan_new_payloads(p_limit);
        has_stored := scan_stored_payloads(p_limit);
    else
        delete from payload_cursors;
    end if;
    due := array(
        select x.receipt_id from payload_expiries x where x.due_at <= now()
        order by x.due_at limit p_limit for update skip locked
    );
    update payload_expiries x set due_at = null where x.receipt_id = any (due);
    return has_new or has_stored or cardinality(due) = p_limit;
end $$;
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
        from (select w.id, sum(r.expected) over (order by w.ordinal) - r.expected as before
              from unnest(p_receipts) with ordinality as w (id, ordinal)
              left join lateral (select r0.expected from receipts r0 where r0.id = w.id offset 0) r on true) c
        where coalesce(c.before, 0) < p_deliveries
    )
$$;
CREATE FUNCTION public.front_of_queue(p_endpoint uuid) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select case when count(*) < 10 then now()
                else least(min(q.due_at), (select s.redrive_from from state_of(p_endpoint) s)) - interval '1 microsecond'
           end
    from (select d.due_at from deliveries d
          where d.status = 'pending' and d.endpoint_id = p_endpoint and d.due_at <= now()
          order by d.due_at limit 10) q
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
    with recursive groups (endpoint_id, dead_reason, ordinal) as (
        (select d.endpoint_id, d.dead_reason, 1 from deliveries d
         where (d.tenant, d.endpoint_id, d.dead_reason) > (p_tenant, p_endpoint, p_reason) and d.tenant <= p_tenant
           and d.status = 'dead' and d.discarded_at is null
         order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit 1)
        union all
        select n.endpoint_id, n.dead_reason, g.ordinal + 1
        from groups g
        cross join lateral (
            select d.endpoint_id, d.dead_reason from deliveries d
            where (d.tenant, d.endpoint_id, d.dead_reason) > (p_tenant, g.endpoint_id, g.dead_reason) and d.tenant <= p_tenant
              and d.status = 'dead' and d.discarded_at is null
            order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit 1
        ) n
        where g.ordinal < p_groups
    ), share as materialized (
        select least(p_of_each::bigint, p_in_all::bigint / greatest(count(*), 1)) as max_count from groups
    )
    select g.endpoint_id, e.name as consumer, e.removed_at is not null as is_removed, g.dead_reason::text as reason,
           least(c.count, s.max_count) as count, c.count > s.max_count as more,
           o.dead_at as oldest_at, n.dead_at as newest_at
    from groups g
    cross join share s
    cross join lateral (select e0.name, e0.removed_at from endpoints e0 where e0.id = g.endpoint_id offset 0) e
    cross join lateral (
        select count(*) from (
            select from deliveries d
            where (d.tenant, d.endpoint_id, d.dead_reason) >= (p_tenant, g.endpoint_id, g.dead_reason)
              and (d.tenant, d.endpoint_id, d.dead_reason) <= (p_tenant, g.endpoint_id, g.dead_reason)
              and d.status = 'dead' and d.discarded_at is null
            order by d.tenant, d.endpoint_id, d.dead_reason, d.dead_at limit s.max_count + 1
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
    order by g.ordinal;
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
CREATE FUNCTION public.has_priorities(s public.endpoint_state) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select s.breaker <> 'closed' or s.probe_requests is not null or (s.newest_first_until > now()) is true
$$;
CREATE FUNCTION public.has_several_tenants() RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
    return exists (select from tenants where removed_at is null offset 1);
end $$;
CREATE FUNCTION public.health(e public.endpoints) RETURNS jsonb
    LANGUAGE plpgsql STABLE
    AS $$
declare
    s endpoint_state;
begin
    select * into s from state_of(e.id);
    return jsonb_build_object('failing_since', unhealthy_since(s), 'last_error', s.last_error, 'status', case
        when unhealthy_since(s) is not null then 'failing'
        when e.status = 'disabled' then 'unknown'
        when s.answered_at is not null then 'ok'
        -- A late acknowledgment or a throttled success leaves `answered_at` null. A new URL sets `opened_at`.
        when (select case when not is_canceled(d.script_runs, d.generation) then d.acked_at end
              from deliveries d where d.endpoint_id = any (array[e.id]) and d.status = 'delivered'
              order by d.endpoint_id desc, d.id desc limit 1) > coalesce(s.opened_at, '-infinity') then 'ok'
        else 'unknown' end);
end $$;
CREATE FUNCTION public.honored_retention(p_tenant text, p_seconds integer) RETURNS integer
    LANGUAGE plpgsql STABLE STRICT
    AS $$
begin
    return (select case when o.svix_payload_retention then p_seconds end from tenants o
            where o.id = (select t.parent from tenants t where t.id = p_tenant));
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
            select case when not is_test_event(e.source) then order_key_for(p.ordering, e.forwarded) end as order_key
            from endpoints p where p.id = d.endpoint offset 0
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
    ), counted as (
        insert into dead_letters_noted (tenant, reason) select i.tenant, i.reason from inserted i where i.outcome is null
    )
    select array(select i.id from inserted i where i.outcome is not null) into closed;
    return closed;
end $$;
CREATE FUNCTION public.is_accepting(e public.endpoints, s public.endpoint_state) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select not is_pulled(e.transport) and e.credential is null
           and e.status = 'active' and e.removed_at is null and s.breaker = 'closed' and s.failures < 3
           and (s.held_until > now() - interval '30 seconds') is not true
$$;
CREATE FUNCTION public.is_canceled(p_runs jsonb, p_generation integer) RETURNS boolean
    LANGUAGE sql STABLE
    AS $_$
    select p_runs is not null and (
        jsonb_path_query_array(p_runs, '$[*] ? (@.generation == $g).result', jsonb_build_object('g', p_generation))
            ->> -1 = 'canceled') is true
$_$;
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
           and s.first_failed_at is null
$$;
CREATE FUNCTION public.is_in_scope(p_tenant text, p_owner text, p_scope text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select exists (
        select from tenants t
        where t.id = p_tenant and t.removed_at is null
          and (t.id = p_owner or p_scope = 'organization' and t.parent = p_owner or p_scope = 'installation'))
$$;
CREATE FUNCTION public.is_last_response_stale(s public.endpoint_state, p_now timestamp with time zone) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select s.answered_at is null or s.answered_at < p_now - interval '1 minute'
$$;
CREATE FUNCTION public.is_operational(p_type text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    select p_type like 'relay.endpoint.%' or p_type like 'relay.delivery.%' or p_type like 'relay.svix.%'
$$;
CREATE FUNCTION public.is_outdated_session() RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
begin
    return session_schema() < 112;
end $$;
CREATE FUNCTION public.is_overdue(p_received_at timestamp with time zone, p_started_at timestamp with time zone, p_retry jsonb, p_window_seconds double precision, p_preset_seconds double precision, p_ack_seconds double precision) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select case
        when p_received_at is not null then p_received_at + p_ack_seconds * interval '1 second' <= now()
        when p_started_at is null then false
        when p_retry ? 'preset' then p_started_at + p_preset_seconds * interval '1 second' <= now()
        else p_started_at + coalesce((p_retry ->> 'window_seconds')::float8, p_window_seconds) * interval '1 second'
                 <= now()
    end
$$;
CREATE FUNCTION public.is_pulled(p_transport public.transport) RETURNS boolean
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$
    select p_transport = 'pull'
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
CREATE FUNCTION public.is_suspect(s public.endpoint_state, p_breaker boolean, p_now timestamp with time zone) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select s.answered_at is null or s.answered_at < p_now - interval '10 minutes'
        or (p_breaker and s.breaker <> 'closed')
$$;
CREATE FUNCTION public.is_test_event(p_source text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    select starts_with(p_source, 'example:')
$$;
CREATE FUNCTION public.is_test_receipt(p_receipt uuid) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$ begin
    return exists (
        select from receipts r
        cross join lateral (
            select j0.source from journal j0 where j0.day = r.journal_day and j0.receipt_id = r.id offset 0
        ) j
        where r.id = p_receipt and is_test_event(j.source));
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
CREATE FUNCTION public.lag_since(e public.endpoints, s public.endpoint_state, p_due timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select greatest(p_due, unblocked_at(e, s, true), s.full_at)
$$;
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
    delivery_ids uuid[] := deliveries_of(p_receipts);
begin
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    -- A re-drive or replay that held a receipt's lock may have added deliveries.
    delivery_ids := deliveries_of(p_receipts);
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d;
    return delivery_ids;
end $$;
CREATE FUNCTION public.looked_at(p_before timestamp with time zone, p_now timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select case when p_before > p_now + interval '1 minute' then p_now else greatest(p_before, p_now) end
$$;
CREATE FUNCTION public.mark_order_keys(p_endpoint uuid) RETURNS void
    LANGUAGE plpgsql
    AS $$ begin
    -- Keep release_ordered from dropping a mark whose cause the next statement cannot see.
    perform pg_advisory_xact_lock(hashtext('release_ordered'));
    insert into order_marks (endpoint_id, order_key)
    select distinct d.endpoint_id, d.order_key from deliveries d
    where d.endpoint_id = p_endpoint and d.order_key is not null and d.status in ('pending', 'in_flight', 'dead');
end $$;
CREATE FUNCTION public.merge_import_record(p_record jsonb, p_changes jsonb, p_created timestamp with time zone, p_updated timestamp with time zone) RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
    select coalesce(p_record, jsonb_build_object('importedAt', p_created, 'writtenAt', p_created)) || (p_changes - 'own')
        || case when p_changes @> '{"own": true}' then jsonb_build_object('writtenAt', p_updated) else '{}' end
$$;
CREATE FUNCTION public.merged_before(p_endpoint uuid) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select s.merged_before from attempt_shards s where s.shard = get_byte(uuid_send(p_endpoint), 15)
$$;
CREATE FUNCTION public.mirror_to_day_copy() RETURNS trigger
    LANGUAGE plpgsql
    AS $_$
declare
    day_copy regclass := to_regclass(format('%I.%I', tg_table_schema, tg_argv[0]));
begin
    if day_copy is null then
        return null;
    end if;
    execute format('delete from %s where day = $1 and receipt_id = $2', day_copy) using old.day, old.receipt_id;
    if tg_op <> 'DELETE' then
        execute format('insert into %1$s select * from jsonb_populate_record(null::%1$s, $1)', day_copy)
        using to_jsonb(new);
    end if;
    return null;
end $_$;
CREATE FUNCTION public.newest_untried(p_endpoint uuid, p_after timestamp with time zone, p_count integer) RETURNS TABLE(id uuid, receipt_id uuid, due_at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
    select q.id, q.receipt_id, q.due_at
    from (
        select d.id, d.receipt_id, d.due_at, d.attempts from deliveries d
        where d.status = 'pending' and d.endpoint_id = p_endpoint and d.due_at > p_after and d.due_at <= now()
        order by d.due_at desc limit 10000
    ) q
    where q.attempts = 0 limit p_count
$$;
CREATE FUNCTION public.next_breaker_state(s public.endpoint_state, p_token uuid, p_started_at timestamp with time zone, p_responded boolean, p_threshold integer, p_cooldown double precision, p_max_cooldown double precision, p_now timestamp with time zone) RETURNS public.endpoint_state
    LANGUAGE plpgsql IMMUTABLE
    AS $$
begin
    if s.breaker = 'half_open' then
        if s.probe_token is distinct from p_token then
            return s;
        end if;
        s.probe_token := null;
        s.probe_until := null;
        if p_responded is null or not p_responded and p_started_at < s.cooldown_until then
            s.breaker := 'open';
            s.cooldown_until := greatest(s.cooldown_until, p_now);
            return s;
        elsif p_responded then
            s.breaker := 'closed';
            s.cooldown_until := p_now;
            s.failures := 0;
            s.trips := 0;
            return s;
        end if;
    elsif s.breaker = 'open' or p_responded is null or p_started_at < s.opened_at then
        return s;
    elsif p_responded then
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
CREATE FUNCTION public.next_day_events(p_day date, p_after uuid, p_last uuid, p_rows integer, p_bytes bigint) RETURNS TABLE(id uuid, bytes integer, has_valid_position boolean)
    LANGUAGE sql STABLE
    SET enable_sort TO 'off'
    AS $$
    select e.receipt_id, e.bytes, e.has_valid_position
    from (
        select j.*, sum(j.bytes) over running - j.bytes as bytes_before, sum(j.rows) over running - j.rows as rows_before
        from (
            select j0.receipt_id, j0.partition between 0 and 15 and j0.number >= 1 as has_valid_position,
                   200 + pg_column_size(j0.payload) + coalesce(pg_column_size(j0.forwarded), 0) as bytes,
                   greatest((select r.expected from receipts r where r.id = j0.receipt_id), 1) as rows
            from journal j0
            where j0.day = p_day and j0.receipt_id > p_after
              and j0.receipt_id <= coalesce(p_last, 'ffffffff-ffff-ffff-ffff-ffffffffffff')
            order by j0.receipt_id limit p_rows
        ) j
        window running as (order by j.receipt_id)
    ) e
    where e.rows_before < p_rows and e.bytes_before < p_bytes
$$;
CREATE FUNCTION public.next_in_burst(p_endpoint uuid, p_cursor timestamp with time zone) RETURNS TABLE(id uuid, due_at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
    select c.id, c.due_at from (
        select n.id, n.due_at, n.due_at - lag(n.due_at, 1, p_cursor) over (order by n.due_at) as pause
        from newest_untried(p_endpoint, p_cursor, 10000) n
    ) c
    order by case when count(*) over () > 100 and c.pause > 3 * avg(c.pause) over () then c.pause end desc nulls last,
             c.due_at
    limit 1
$$;
CREATE FUNCTION public.next_probe_at(s public.endpoint_state) RETURNS timestamp with time zone
    LANGUAGE plpgsql STABLE
    AS $$
declare
    spacing constant interval := '5 seconds';
    allowed_at timestamptz;
begin
    -- Older dispatchers cannot claim an early probe, and the columns below may not exist yet.
    if s.cooldown_until <= now() or session_schema() < 74 then
        return s.cooldown_until;
    end if;
    allowed_at := greatest(now(), (s.probe_search).probed_early_at + spacing);
    if s.probe_requests is not null then
        return least(s.cooldown_until, allowed_at);
    elsif s.probes_new_events and exists (select from newest_untried(s.endpoint_id, now() - interval '1 minute', 1)) then
        return least(s.cooldown_until, greatest(allowed_at, case when s.trips = 1 then s.opened_at + spacing end));
    end if;
    return s.cooldown_until;
end $$;
CREATE FUNCTION public.next_probe_strategy(s public.endpoint_state, p_newest_at timestamp with time zone, OUT strategy text, OUT progress public.probe_search) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
declare
    previous constant probe_search := s.probe_search;
    is_early constant boolean := s.cooldown_until > now();
    is_first constant boolean := coalesce(previous.probed_at, '-infinity') <= coalesce(s.recovered_at, '-infinity');
    since constant timestamptz := case when is_first then s.opened_at else previous.probed_at end;
    shortcuts constant integer := case when is_first then 0 else coalesce(previous.shortcuts, 0) end;
    lull_from constant timestamptz := now() - interval '3 seconds';
    is_arriving constant boolean := p_newest_at > now() - interval '2 seconds';
    starts_burst constant boolean := p_newest_at > since and (is_first or previous.in_burst is not true);
    ends_burst constant boolean := not is_arriving and p_newest_at > coalesce(previous.probed_newest_at, '-infinity');
begin
    progress := previous;
    progress.probed_at := now();
    progress.in_burst := p_newest_at > case when is_early then lull_from else least(since, lull_from) end;
    if starts_burst then
        -- The rest of the rush that opened the breaker is probably as bad as its start.
        progress.burst_cursor := case when is_first then end_of_rush(s.endpoint_id, since) else since end;
    end if;

    strategy := case
        when shortcuts >= 2 then null
        when is_early and starts_burst and is_arriving then 'burst'
        when is_first or starts_burst or is_early and ends_burst or s.probe_requests is not null then 'newest'
        -- The last shortcut tried the end of the burst, so try its start.
        when is_early and shortcuts = 1 and previous.probed_newest_at = previous.probed_at then 'burst'
    end;
    if strategy is not null then
        progress.shortcuts := shortcuts + 1;
    else
        progress.shortcuts := 0;
        progress.turn := coalesce(previous.turn, 0) % 4 + 1;
        strategy := (array['burst', 'outlier', 'head', 'newest'])[progress.turn];
    end if;
end $$;
CREATE FUNCTION public.next_tokens_at(p_previous timestamp with time zone, p_now timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select case when p_previous > p_now + interval '1 minute' then p_now else greatest(p_previous, p_now) end
$$;
CREATE FUNCTION public.note_responses(p_endpoints uuid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$ begin
    update endpoint_state s set answered_at = now()
    where s.ctid = any (array(
        select q.ctid from endpoint_state q
        where q.endpoint_id = any (p_endpoints) and q.failing_since is null for no key update skip locked));
end $$;
CREATE FUNCTION public.oldest_open_delivery(p_endpoint uuid, p_status public.delivery_status, p_retry jsonb, p_window_seconds double precision, p_preset_seconds double precision, p_ack_seconds double precision) RETURNS TABLE(receipt_id uuid, committed_at timestamp with time zone)
    LANGUAGE sql STABLE
    AS $$
    select oldest.receipt_id, j.committed_at
    from (
        select d.journal_day, d.receipt_id
        from (select d0.* from deliveries_to(p_endpoint, p_status) d0 order by d0.endpoint_id, d0.id limit 1000) d
        where case when d.is_replayed or d.due_at = parked_at() then false
                   else not is_overdue(d.received_at, d.generation_started_at, p_retry, p_window_seconds,
                                       p_preset_seconds, p_ack_seconds) end
        order by d.endpoint_id, d.id limit 1
    ) oldest
    cross join lateral (
        select j0.committed_at from journal j0
        where j0.day = oldest.journal_day and j0.receipt_id = oldest.receipt_id offset 0
    ) j
$$;
CREATE FUNCTION public.oldest_running_schema() RETURNS integer
    LANGUAGE plpgsql
    AS $$
declare
    -- Read the names before the locks, because a session gets its name after its lock.
    sessions integer[] := array(
        select a.pid from pg_stat_activity a
        where a.datname = current_database() and a.application_name in ('relay gateway checks', 'relay dispatcher claims'));
begin
    return (
        select min(coalesce(l.objid::integer, (select number from unannounced_schema)))
        from unnest(sessions) as s (pid)
        left join pg_locks l on l.pid = s.pid and l.locktype = 'advisory' and l.classid = x'52454C56'::integer
    );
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
    target record;
    marked_endpoints uuid[];
    marked_keys bigint[];
begin
    for target in
        select d.id, d.endpoint_id, d.order_key as old_key, j.number,
               case when is_test_event(j.source) then null
                    when d.status <> 'dead'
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
            select j0.number, j0.forwarded, j0.source from journal j0
            where j0.day = d.journal_day and j0.receipt_id = d.receipt_id offset 0
        ) j on true
        where d.status::text in ('pending', 'in_flight', 'dead')
    loop
        continue when target.order_key is null and target.old_key is null;
        -- Update by key. A join that was planned while the table was small would read every delivery.
        update deliveries d
        set order_key = target.order_key, order_no = case when target.order_key is not null then target.number end,
            due_at = case when d.status <> 'pending' then d.due_at
                          when target.order_key is not null then parked_at()
                          when d.due_at = parked_at() then now() else d.due_at end
        where d.id = target.id;
        marked_endpoints := array_append(marked_endpoints, target.endpoint_id);
        marked_keys := array_append(marked_keys, target.order_key);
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
CREATE FUNCTION public.past_retention(p_receipts uuid[], p_delivered double precision) RETURNS uuid[]
    LANGUAGE sql STABLE
    AS $$
    select array(
        select r.id from unnest(p_receipts) as v (id)
        cross join lateral (select * from receipts r0 where r0.id = v.id offset 0) r
        where (r.outcome = 'expired' or coalesce(r.closed_at, r.void_at) <= now() - p_delivered * interval '1 day')
          and r.unrouted_at is null
          and not exists (
              select from idempotency_keys k
              where k.receipt_id = r.id and k.expires_at + interval '5 minutes' > now()
                -- This follows from the day's age, and selects the index idempotency_keys_long_lived.
                and (k.expires_at at time zone 'UTC') > k.journal_day + interval '47 hours 55 minutes' offset 0)
          and not exists (
              select from (select * from deliveries d0
                           where d0.id between overlay(r.id::text placing '00000000' from 29)::uuid
                                           and overlay(r.id::text placing 'ffffffff' from 29)::uuid offset 0) d
              where d.status in ('pending', 'in_flight') or d.status = 'dead' and d.discarded_at is null
                 or r.outcome = 'expired' and d.acked_at > now() - p_delivered * interval '1 day'))
$$;
CREATE FUNCTION public.payload_deadlines(p_receipts uuid[]) RETURNS TABLE(receipt_id uuid, tenant text, expires_at timestamp with time zone, is_open boolean, is_void boolean, is_held boolean)
    LANGUAGE sql STABLE
    AS $$
    select r.id, r.tenant, greatest(j.committed_at + t.seconds * interval '1 second', r.void_at + interval '24 hours'),
           r.outcome is null and r.void_at is null, r.void_at is not null, r.is_payload_held is true
    from unnest(p_receipts) as w (id)
    cross join lateral (select * from receipts r0 where r0.id = w.id offset 0) r
    cross join lateral (
        select least(coalesce(t0.payload_retention_seconds, o.payload_retention_seconds),
                     case when o.svix_payload_retention then r.payload_retention_seconds end) as seconds
        from tenants t0 left join lateral (select * from tenants o0 where o0.id = t0.parent offset 0) o on true
        where t0.id = r.tenant offset 0
    ) t
    cross join lateral (
        select j0.committed_at from journal j0
        where t.seconds is not null and j0.day = r.journal_day and j0.receipt_id = r.id and j0.erased_at is null offset 0
    ) j
$$;
CREATE TABLE public.disabled_periods (
    endpoint_id uuid NOT NULL,
    disabled_at timestamp with time zone NOT NULL,
    enabled_at timestamp with time zone,
    cause text NOT NULL,
    reason text,
    skips boolean NOT NULL,
    is_confirmed boolean DEFAULT false NOT NULL,
    rules_versions int8range NOT NULL,
    CONSTRAINT disabled_periods_cause_check CHECK ((cause = ANY (ARRAY['manual'::text, 'failing'::text, 'gone'::text])))
);
CREATE FUNCTION public.periods_to_recover(p_endpoint uuid, p_since timestamp with time zone) RETURNS SETOF public.disabled_periods
    LANGUAGE sql STABLE
    AS $$
    select p.* from disabled_periods p
    where p.endpoint_id = p_endpoint and p.skips and p.cause <> 'manual' and coalesce(p.enabled_at >= p_since, true)
$$;
CREATE FUNCTION public.prioritize_deliveries(s public.endpoint_state, p_count integer, p_is_probe boolean, OUT first_ids uuid[], OUT next_requests uuid[], OUT next_search public.probe_search, OUT is_early_probe boolean) RETURNS record
    LANGUAGE plpgsql STABLE STRICT
    AS $$
declare
    requested uuid[] := array(
        select r.id from unnest(s.probe_requests) with ordinality as r (id, ordinal)
        where (select d.status = 'pending' and d.due_at <= now() from deliveries d where d.id = r.id)
        order by r.ordinal);
    probe record;
begin
    -- A request lasts until apply_endpoint_feedback sees its attempt, because the dispatcher may release the delivery
    -- unsent, with a delay of up to a second.
    select array_agg(r.id order by r.ordinal) into next_requests
    from unnest(s.probe_requests) with ordinality as r (id, ordinal)
    where (select d.lease_token is not null or d.status = 'pending' and d.due_at <= now() + interval '1 second'
           from deliveries d where d.id = r.id);
    next_search := s.probe_search;
    is_early_probe := p_is_probe and s.cooldown_until > now();
    first_ids := requested[:p_count];
    if requested = '{}' and p_is_probe then
        probe := choose_probe(s);
        first_ids := array_remove(array[probe.delivery], null);
        next_search := probe.progress;
    elsif requested = '{}' and s.newest_first_until > now() then
        -- `redrive_turn` counts claimed deliveries. The odd turns include the one that claim_order gives to a re-drive.
        first_ids := array(select n.id from newest_untried(
            s.endpoint_id, coalesce(s.looked_from, '-infinity'), (p_count + 1 - s.redrive_turn % 2) / 2) n);
    end if;
    if is_early_probe then
        next_search.probed_early_at := now();
    end if;
end $$;
CREATE FUNCTION public.prune_journal_day(p_day date, p_first uuid, p_last uuid, p_delivered double precision) RETURNS TABLE(result text, gone bigint, kept bigint)
    LANGUAGE plpgsql
    AS $$
declare
    step_bytes constant bigint := 8 * 1024 * 1024;
begin
    while clock_timestamp() < statement_timestamp() + interval '1 minute' loop
        select * into result, gone, kept from advance_pruning(p_day, p_first, p_last, p_delivered, 1000, step_bytes);
        if result <> 'unfinished' then
            return next;
            return;
        end if;
        exit when exists (select from old_days o where o.day = p_day and o.phase = 'copy' and o.kept_bytes > step_bytes);
    end loop;
    return query select 'kept', 0::bigint, 0::bigint;
end $$;
CREATE FUNCTION public.purge_customer(p_tenant text, p_batch integer) RETURNS boolean
    LANGUAGE plpgsql
    AS $_$
declare
    events uuid[];
    endpoint_ids uuid[];
    unused uuid[];
    target regclass;
begin
    if not delete_tenant_rows(p_tenant, tables_deleted('first'), p_batch) then
        return false;
    end if;
    events := array(select r.id from receipts r where r.tenant = p_tenant order by r.id limit p_batch);
    if events <> '{}' then
        perform delete_events(first_events(events, p_batch));
        return false;
    end if;

    endpoint_ids := array(select e.id from endpoints e where e.tenant = p_tenant order by e.name limit p_batch);
    if endpoint_ids <> '{}' then
        unused := array(select t.secret_id from transformations t where t.endpoint_id = any (endpoint_ids));
        foreach target in array tables_deleted('endpoint') loop
            execute format('delete from %s where endpoint_id = any ($1)', target) using endpoint_ids;
        end loop;
        with deleted as (delete from endpoints e where e.id = any (endpoint_ids) returning e.*)
        select unused || array(select unnest(array[d.secret_id, d.previous_secret_id, d.config_secret_id]) from deleted d)
        into unused;
        delete from secrets s where s.id = any (unused);
        return false;
    end if;

    if not delete_tenant_rows(p_tenant, tables_deleted('last'), p_batch) then
        return false;
    end if;
    with deleted as (
        delete from sources s
        where s.id = any (array(select s0.id from sources s0 where s0.tenant = p_tenant limit p_batch)) returning s.*
    )
    select array(select unnest(array[d.secret_id, d.previous_secret_id]) from deleted d) into unused;
    delete from secrets s where s.id = any (unused);
    update tenants t set name = t.id, uid = null, metadata = '{}', endpoint_defaults = null, events_per_second = null,
        notification_emails = '{}', payload_retention_seconds = null
    where t.id = p_tenant;
    return unused = '{}';
end $_$;
CREATE FUNCTION public.raise_if_locked(p_tables regclass[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    database_id oid := (select d.oid from pg_database d where d.datname = current_database());
    holders text[] := array(
        select l.virtualtransaction from pg_locks l
        where l.locktype = 'relation' and l.database = database_id and l.relation = any (p_tables::oid[])
          and l.pid is distinct from pg_backend_pid());
    locked_table regclass;
begin
    if holders = '{}' then
        return;
    end if;
    perform pg_sleep(0.2);
    select l.relation::regclass into locked_table from pg_locks l
    where l.locktype = 'relation' and l.database = database_id and l.relation = any (p_tables::oid[])
      and l.virtualtransaction = any (holders)
    limit 1;
    if locked_table is not null then
        raise exception using errcode = 'lock_not_available',
            message = format('%s is locked by a long transaction', locked_table);
    end if;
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
CREATE FUNCTION public.receiver_failing_since(s public.endpoint_state) RETURNS timestamp with time zone
    LANGUAGE sql IMMUTABLE
    AS $$
    select case when s.last_failed_at is not null or s.last_error is distinct from 'transformation_failed'
                then s.failing_since end
$$;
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
CREATE FUNCTION public.record_disabled_period() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
declare
    version bigint := (select v.rules from versions v);
begin
    if old.status is distinct from 'disabled' then
        insert into disabled_periods (endpoint_id, disabled_at, cause, reason, skips, rules_versions)
        values (new.id, clock_timestamp(), disabling_cause(new.status_reason), new.status_reason,
                new.when_disabled = 'skip', int8range(version, null));
        delete from disabled_periods p
        where p.endpoint_id = new.id and p.disabled_at <= (
            select k.disabled_at from disabled_periods k where k.endpoint_id = new.id
            order by k.disabled_at desc offset 100 limit 1);
    elsif new.status <> 'disabled' then
        update disabled_periods p
        set enabled_at = clock_timestamp(), rules_versions = p.rules_versions * int8range(null, version)
        where p.endpoint_id = new.id and p.enabled_at is null;
    elsif new.when_disabled = 'skip' then
        update disabled_periods p set skips = true where p.endpoint_id = new.id and p.enabled_at is null;
    end if;
    return null;
end $$;
CREATE FUNCTION public.record_outcomes(o_delivery uuid[], o_token uuid[], o_receipt uuid[], o_claimed_at timestamp with time zone[], o_attempt integer[], o_generation integer[], o_class text[], o_move text[], o_delay double precision[], o_dead_reason text[], o_reason text[], o_status_code smallint[], o_error_class text[], o_snippet text[], o_wait_ms real[], o_connect_ms real[], o_send_ms real[], o_first_byte_ms real[], o_total_ms real[], o_display_url text[], o_endpoint uuid[], o_answered boolean[], o_hold double precision[], o_hold_reason text[], p_threshold integer, p_cooldown double precision, p_max_cooldown double precision, o_headers text[] DEFAULT NULL::text[]) RETURNS TABLE(delivery_id uuid, lease_token uuid, moved boolean, outcome public.receipt_outcome, lane uuid, breaker public.breaker_status, trips integer)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
declare
    leased uuid[];
    lease_tokens uuid[];
    preacked uuid[];
    preacked_tokens uuid[];
    preacked_endpoints uuid[];
    preacked_failing uuid[];
    moved_before uuid[];
    moved_before_tokens uuid[];
    acked_before uuid[];
    acked_receipts uuid[];
    closed_receipts uuid[];
    closed_outcomes receipt_outcome[];
    closed_before receipt_outcome[];
    receipts_before uuid[];
    endpoint_ids uuid[];
    failing uuid[];
    stale uuid[];
    counted_classes text[] := o_class;
    breaker_classes text[];
    causes text[] := o_error_class;
    unanswered integer;
    to_disable uuid[];
    disable_reasons text[];
    events jsonb := '[]';
begin
    -- A test event that fails or asks for a hold has no effect on its endpoint. This comes first, because reading the
    -- journal locks it.
    for ordinal in 1 .. cardinality(o_delivery) loop
        continue when o_class[ordinal] = 'success' and o_hold[ordinal] is null;
        continue when not is_test_receipt(o_receipt[ordinal]);
        o_answered[ordinal] := null;
        o_hold[ordinal] := null;
        counted_classes[ordinal] := null;
    end loop;

    -- Neither has a delivery that its script canceled. A script's failure counts toward the endpoint's health, but not
    -- toward its circuit breaker, because nothing was sent.
    breaker_classes := counted_classes;
    foreach unanswered in array coalesce(array_positions(o_answered, null), '{}') loop
        if o_dead_reason[unanswered] = 'transformation_failed' then
            causes[unanswered] := 'transformation_failed';
            breaker_classes[unanswered] := null;
        elsif (select is_canceled(d.script_runs, o_generation[unanswered])
               from deliveries d where d.id = o_delivery[unanswered]) then
            counted_classes[unanswered] := null;
            breaker_classes[unanswered] := null;
        end if;
    end loop;

    -- leased: deliveries that still have their claim's token, locked in id order.
    select array_agg(l.id), array_agg(l.lease_token), array_agg(distinct l.endpoint),
           array_agg(distinct l.endpoint) filter (where l.is_failure)
    into leased, lease_tokens, endpoint_ids, failing
    from (
        select d.id, d.lease_token, o.endpoint,
               o.responded is false or o.hold is not null or o.class is distinct from 'success' as is_failure
        from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold, counted_classes)
            as o (delivery, token, endpoint, responded, hold, class)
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
            generation_attempts = d.generation_attempts - (c.is_cut_short or c.is_early_probe)::integer,
            generation_started_at = case when c.is_early_probe and d.generation_attempts = 1 then null
                                         else d.generation_started_at end,
            internal_failures = case when c.is_cut_short then coalesce(d.internal_failures, 0) + 1 end,
            cut_short_tries = case when c.is_cut_short then coalesce(d.cut_short_tries, 0) + 1 end
        from unnest(o_delivery, o_token, o_move, o_delay, o_dead_reason, o_reason, o_status_code, o_error_class,
                    o_endpoint, o_claimed_at)
            as o (delivery, token, move, delay, dead_reason, reason, status_code, error_class, endpoint, claimed_at)
        -- Neither an attempt that Relay itself aborted nor an early probe counts toward the endpoint's attempt limit.
        cross join lateral (
            select o.status_code is null and o.error_class is not distinct from 'cut_short' as is_cut_short,
                   o.move = 'retry' and (select (s.probe_search).probed_early_at = o.claimed_at
                                         from state_of(o.endpoint) s) is true as is_early_probe
        ) c
        where d.id = o.delivery and d.id = any (leased) and d.lease_token = o.token
        returning d.receipt_id, o.move
    )
    select array_agg(m.receipt_id) filter (where m.move = 'ack') into acked_receipts from moved m;

    -- preacked: deliveries that an explicit ack completed during the send. Their attempts are not late.
    if coalesce(cardinality(leased), 0) < cardinality(o_delivery) then
        select array_agg(s.id), array_agg(s.acked_token), array_agg(distinct s.endpoint),
               array_agg(distinct s.endpoint) filter (where s.is_failure)
        into preacked, preacked_tokens, preacked_endpoints, preacked_failing
        from (
            select d.id, d.acked_token, o.endpoint,
                   o.responded is false or o.hold is not null or o.class <> 'success' as is_failure
            from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold, o_class)
                as o (delivery, token, endpoint, responded, hold, class)
            join deliveries d on d.id = o.delivery and d.acked_token = o.token
        ) s;
        endpoint_ids := endpoint_ids || preacked_endpoints;
        failing := failing || preacked_failing;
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
    left join unnest(leased || preacked, lease_tokens || preacked_tokens) as h (id, token)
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

    if coalesce(cardinality(leased), 0) < cardinality(o_delivery) then
        perform erase_late_attempts(array(select unnest(o_delivery) except select unnest(leased)));
    end if;

    -- The remaining attempts are late or were recorded by an earlier call.
    if coalesce(cardinality(leased), 0) + coalesce(cardinality(preacked), 0) < cardinality(o_delivery) then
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
            select from unnest(leased || preacked, lease_tokens || preacked_tokens) as h (id, token)
            where h.id = o.delivery and h.token = o.token
        );
        select array_agg(r.id), array_agg(r.outcome) into receipts_before, closed_before
        from (select distinct d.receipt_id, d.xmin as written_by from deliveries d
              where d.id = any (acked_before) and d.status = 'delivered') b
        join receipts r on r.id = b.receipt_id and r.xmin = b.written_by and r.outcome is not null;
    end if;

    select array_agg(s.endpoint_id) filter (where not h.is_healthy),
           array_agg(s.endpoint_id) filter (where h.is_healthy and is_last_response_stale(s, now()))
    into endpoint_ids, stale
    from endpoint_state s
    cross join lateral (select is_healthy(s) and s.endpoint_id <> all (coalesce(failing, '{}')) as is_healthy) h
    where s.endpoint_id = any (endpoint_ids);
    if endpoint_ids is not null then
        return query
            select null::uuid, null::uuid, false, null::receipt_outcome, m.changed_endpoint, m.breaker, m.trips
            from apply_endpoint_feedback(
                p_endpoints => endpoint_ids, p_leased => leased || preacked,
                p_lease_tokens => lease_tokens || preacked_tokens, o_delivery => o_delivery, o_token => o_token,
                o_claimed_at => o_claimed_at, o_endpoint => o_endpoint, o_responded => o_answered, o_hold => o_hold,
                o_hold_reason => o_hold_reason, o_class => breaker_classes, o_status_code => o_status_code,
                o_error_class => o_error_class, p_threshold => p_threshold, p_cooldown => p_cooldown,
                p_max_cooldown => p_max_cooldown
            ) m;
        events := track_failures(
            -- An attempt that was acknowledged during the send is no failure, whatever its response.
            p_endpoints => endpoint_ids, p_held => leased, p_held_tokens => lease_tokens,
            o_delivery => o_delivery, o_token => o_token, o_receipt => o_receipt, o_endpoint => o_endpoint,
            o_class => counted_classes, o_error_class => causes);
        perform track_health(
            p_endpoints => endpoint_ids, p_held => leased, p_held_tokens => lease_tokens,
            o_delivery => o_delivery, o_token => o_token, o_endpoint => o_endpoint, o_class => counted_classes,
            o_status_code => o_status_code, o_error_class => causes);
    end if;
    if stale is not null then
        perform refresh_last_response(stale);
    end if;

    if 'infinity' = any (o_hold) then
        select array_agg(g.endpoint), array_agg(g.reason) into to_disable, disable_reasons from (
            select o.endpoint, min(o.reason) as reason
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(leased || preacked, lease_tokens || preacked_tokens) as h (id, token)
                on h.id = o.delivery and h.token = o.token
            where o.hold = 'infinity' group by o.endpoint
        ) g;
        events := events || disable_endpoints(to_disable, disable_reasons, 'gone');
        return query
            select null::uuid, null::uuid, false, null::receipt_outcome, g.id, null::breaker_status, null::integer
            from unnest(to_disable) as g (id);
    end if;

    -- Svix reports a message whose fourth attempt fails, and reports it again if it then succeeds.
    if 4 <= any (o_attempt) then
        events := events || to_jsonb(array(
            select jsonb_build_object(
                'type', 'relay.svix.message.attempt.' || case when o.attempt = 4 then 'failing' else 'recovered' end,
                'endpoint_id', o.endpoint, 'delivery_id', o.delivery)
            from unnest(o_delivery, o_token, o_endpoint, o_attempt, o_class)
                as o (delivery, token, endpoint, attempt, class)
            join unnest(leased, lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where case when o.class = 'success' then o.attempt > 4 else o.attempt = 4 end));
    end if;
    if 'exhausted' = any (o_dead_reason) then
        events := events || to_jsonb(array(
            select exhausted_event(o.endpoint, o.delivery, o.reason)
            from unnest(o_delivery, o_token, o_endpoint, o_dead_reason) as o (delivery, token, endpoint, reason)
            join unnest(leased, lease_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where o.reason = 'exhausted'));
    end if;
    if events <> '[]' then
        perform append_operational_events(events);
    end if;

    return query
        select o.delivery, o.token, case when s.id is null then h.id is not null end, c.outcome, null::uuid,
               null::breaker_status, null::integer
        from unnest(o_delivery, o_token, o_receipt) as o (delivery, token, receipt)
        left join unnest(leased || moved_before, lease_tokens || moved_before_tokens) as h (id, token)
            on h.id = o.delivery and h.token = o.token
        left join unnest(preacked, preacked_tokens) as s (id, token) on s.id = o.delivery and s.token = o.token
        left join unnest(closed_receipts || receipts_before, closed_outcomes || closed_before) as c (receipt, outcome)
            on c.receipt = o.receipt;
end $$;
CREATE FUNCTION public.record_pruned(p_day date, p_partition smallint, p_positions int8multirange) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    previous bigint := (
        select p.first from pruned_ranges p
        where p.day = p_day and p.partition = p_partition and p.first < lower(p_positions)
        order by p.first desc limit 1);
    merged int8multirange;
begin
    with neighbors as (
        delete from pruned_ranges p
        where p.day = p_day and p.partition = p_partition
          and p.first between coalesce(previous, lower(p_positions)) and upper(p_positions)
        returning int8range(p.first, p.last, '[]') as span
    )
    select p_positions + coalesce(range_agg(n.span), '{}') into merged from neighbors n;
    insert into pruned_ranges (day, partition, first, last)
    select p_day, p_partition, lower(m.span), upper(m.span) - 1 from unnest(merged) as m (span);
end $$;
CREATE FUNCTION public.record_skipped_subscription() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
declare
    version bigint := (select v.rules from versions v);
    skips boolean := new.status = 'disabled' and new.when_disabled = 'skip' and new.removed_at is null;
    last_id uuid;
begin
    update skipped_subscriptions k set until_version = version
    where k.endpoint_id = new.id and k.until_version is null
      and (not skips or (k.event_types, k.filter, k.channels) is distinct from (new.event_types, new.filter, new.channels));
    if found then
        -- Receipts are only roughly in the order of their versions, and a re-drive can raise one. So read the oldest
        -- receipts, up to the 100th that was routed on arrival.
        last_id := (select r.id from receipts r
                    where r.tenant <= new.tenant and r.tenant >= new.tenant and r.routed_at is null and r.void_at is null
                    order by r.tenant, r.id offset 99 limit 1);
        delete from skipped_subscriptions k
        where k.endpoint_id = new.id and k.until_version <= greatest(k.from_version, (
            select min(oldest.rules_version)
            from (select r.rules_version from receipts r
                  where r.tenant >= new.tenant and r.void_at is null
                    and (r.tenant, r.id) <= (new.tenant, coalesce(last_id, 'ffffffff-ffff-ffff-ffff-ffffffffffff'))
                  order by r.tenant, r.id) oldest));
    end if;
    if skips and not exists (select from skipped_subscriptions k where k.endpoint_id = new.id and k.until_version is null) then
        insert into skipped_subscriptions (endpoint_id, tenant, from_version, event_types, filter, channels, reason)
        values (new.id, new.tenant, version, new.event_types, new.filter, new.channels, new.status_reason);
    end if;
    return null;
end $$;
CREATE FUNCTION public.record_successes(o_delivery uuid[], o_token uuid[], o_status_code smallint[], o_snippet text[], o_display_url text[], o_headers text[], o_wait_ms real[], o_connect_ms real[], o_send_ms real[], o_first_byte_ms real[], o_total_ms real[], p_endpoints uuid[], OUT recorded integer[], OUT closed uuid[], OUT outcomes text[]) RETURNS record
    LANGUAGE plpgsql
    SET enable_bitmapscan TO 'off'
    AS $$
declare
    unhealthy uuid[];
    stale uuid[];
    acked_receipts uuid[];
begin
    select coalesce(array_agg(s.endpoint_id) filter (where not is_healthy(s)), '{}'),
           array_agg(s.endpoint_id) filter (where is_healthy(s) and is_last_response_stale(s, now()))
    into unhealthy, stale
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
                from (select width_bucket(d.id, o_delivery) as i offset 0) slot)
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

    if stale is not null then
        perform refresh_last_response(stale);
    end if;
end $$;
CREATE FUNCTION public.recount_unrouted_event() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    if old.void_at is null and new.void_at is not null and old.unrouted_at is not null then
        insert into dead_letters_noted (at, tenant, reason, letters) values (old.unrouted_at, old.tenant, 'no_route', -1);
    elsif old.void_at is not null and new.void_at is null and new.unrouted_at is not null then
        insert into dead_letters_noted (tenant, reason) values (new.tenant, 'no_route');
    end if;
    return null;
end $$;
CREATE FUNCTION public.refresh_last_response(p_endpoints uuid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$ begin
    update endpoint_state s set answered_at = now()
    where s.ctid = any (array(
        select q.ctid from endpoint_state q
        where q.endpoint_id = any (p_endpoints) and q.failing_since is null for no key update skip locked));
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
CREATE FUNCTION public.reject_audit_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    raise exception 'the audit log is append-only';
end
$$;
CREATE FUNCTION public.reject_duplicate_state() RETURNS trigger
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
          -- A hold, a change of the endpoint's ordering and a recovery all end with a new mark.
          and not exists (select from order_marks h
                          where h.endpoint_id = k.endpoint_id and h.order_key = k.order_key and h.held_until > now()
                          offset 0)
          and not exists (select from order_changes c where c.endpoint_id = k.endpoint_id offset 0)
          and not exists (select from recovery_tasks t where t.endpoint_id = k.endpoint_id and t.holds_order offset 0)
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
CREATE FUNCTION public.release_payload() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    insert into payload_expiries (receipt_id, tenant) values (new.id, new.tenant)
    on conflict (receipt_id) do update set due_at = null;
    return null;
end $$;
CREATE FUNCTION public.replace_day(p_day date, p_table regclass) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
    day_copy regclass := day_copy_name(p_day)::regclass;
    table_name name := (select c.relname from pg_class c where c.oid = p_table);
    tables regclass[] := array['journal', p_table, 'journal_default', day_copy];
    has_events boolean;
begin
    perform raise_if_locked(tables);
    perform lock_alone(tables);
    execute format('select exists (select from %s)', day_copy) into has_events;
    -- Attaching the copy would build its part of the new index while appends wait.
    if has_events and exists (select from pg_index i where i.indrelid = 'journal'::regclass and not i.indisvalid) then
        raise exception using errcode = 'lock_not_available', message = 'journal has an unfinished index';
    end if;
    execute format('drop table %s', p_table);
    if has_events then
        execute format('alter table journal attach partition %s for values from (%L) to (%L)', day_copy, p_day, p_day + 1);
        execute format('alter table %s drop constraint one_day', day_copy);
        execute format('alter table %s rename to %I', day_copy, table_name);
    else
        execute format('drop table %s', day_copy);
    end if;
    return has_events;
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
CREATE FUNCTION public.require_upgraded_processes(p_schema integer, p_feature text) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
    -- A process cannot be older than the version that this database served before it got the gate.
    if p_schema > (select number from unannounced_schema) and oldest_running_schema() < p_schema then
        raise exception using errcode = 'RL409', message = format(
            'An older version of Relay is still running, and it does not support %s. '
            'Try again after all gateways and dispatchers are upgraded.', p_feature);
    end if;
end $$;
CREATE FUNCTION public.rescan_payloads() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    if new.payload_retention_seconds is not null or new.svix_payload_retention then
        perform require_upgraded_processes(96, 'payload retention');
    end if;
    insert into payload_scans (tenant) values (new.id)
    on conflict (tenant) do update set reached_tenant = '', reached = null;
    return null;
end $$;
CREATE FUNCTION public.responsible_tenant(p_endpoint uuid, p_tenant text, p_last_error text) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$ begin
    if p_last_error is distinct from 'transformation_failed' or (
        select t.by_customer from transformations t where t.endpoint_id = p_endpoint order by t.revision desc limit 1
    ) then
        return p_tenant;
    end if;
    return (select coalesce(t.parent, t.id) from tenants t where t.id = p_tenant);
end $$;
CREATE FUNCTION public.resume_pruning(p_day date, p_table regclass) RETURNS public.old_days
    LANGUAGE plpgsql
    AS $$
declare
    pass old_days;
begin
    insert into old_days (day, kept, look_again_at) values (p_day, 0, p_day) on conflict (day) do nothing;
    select * into strict pass from old_days o where o.day = p_day for update;
    if pass.phase is null then
        pass.phase := case when pass.pruned_at is not null and pass.swept_at is null then 'sweep' else 'delete' end;
        select 0, 0, 0, null, null into pass.gone, pass.kept, pass.kept_bytes, pass.stops, pass.copy_schema;
    elsif pass.copy_schema is not null and (
        pass.copy_schema <> (select max(m.number) from schema_migrations m)
        or to_regclass(day_copy_name(p_day)) is null
        or not exists (select from pg_trigger t where t.tgrelid = p_table and t.tgname = 'mirror_to_day_copy')
    ) then
        select 'copy', '00000000-0000-0000-0000-000000000000', null into pass.phase, pass.reached, pass.copy_schema;
    end if;
    return pass;
end $$;
CREATE FUNCTION public.revive_events(p_receipts uuid[]) RETURNS uuid[]
    LANGUAGE plpgsql
    AS $$
declare
    delivery_ids uuid[];
    revived uuid[];
begin
    if not exists (select from receipts r where r.id = any (p_receipts) and r.void_at is not null) then
        return '{}';
    end if;
    delivery_ids := deliveries_of(p_receipts);
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    with restored as (
        update receipts r
        set void_at = null, unrouted_at = case when r.reason = 'no_route' then now() end,
            outcome = case when r.expected = 0 and r.reason is null then 'no_subscribers'::receipt_outcome end,
            closed_at = case when r.expected = 0 and r.reason is null then now() end
        where r.id = any (p_receipts) and r.void_at is not null
        returning r.id
    )
    select coalesce(array_agg(a.id), '{}') into revived from restored a;
    update deliveries d set status = 'pending', due_at = now(), owed_by = pg_current_xact_id()
    where d.id = any (delivery_ids) and d.receipt_id = any (revived) and d.status = 'void';
    perform erase_events(array(
        select r.id from receipts r
        where r.id = any (revived) and (select j.erased_at is not null from journal j
                                        where j.day = r.journal_day and j.receipt_id = r.id)
    ));
    return revived;
end $$;
CREATE FUNCTION public.save_pruning(pass public.old_days, p_phase text) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
    if pass.phase is distinct from p_phase then
        pass.reached := '00000000-0000-0000-0000-000000000000';
    end if;
    if pass.phase is null then
        pass.look_again_at := now() + least(pass.kept / 10000, 6) * interval '1 hour';
    end if;
    insert into old_days select pass.*;
end $$;
CREATE FUNCTION public.scan_new_payloads(p_limit integer) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
    behind record;
    page uuid[];
    resume_at bigint;
    has_more boolean := false;
begin
    insert into payload_cursors (partition, next_number) select h.partition, h.next_number from journal_heads h
    on conflict do nothing;
    for behind in
        select c.partition, c.next_number, h.next_number as head, greatest(p_limit / count(*) over (), 1) as share
        from payload_cursors c join journal_heads h on h.partition = c.partition where c.next_number < h.next_number
    loop
        select array_agg(j.receipt_id), coalesce(max(j.number) + 1, behind.head) into page, resume_at from (
            select j0.receipt_id, j0.number from journal j0
            where j0.partition = behind.partition and j0.number >= behind.next_number
            order by j0.number limit behind.share
        ) j;
        perform schedule_payloads(page);
        update payload_cursors c set next_number = resume_at where c.partition = behind.partition;
        has_more := has_more or resume_at < behind.head;
    end loop;
    return has_more;
end $$;
CREATE FUNCTION public.scan_stored_payloads(p_limit integer) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
    scan payload_scans;
    member text;
    page uuid[];
    budget integer := p_limit;
begin
    select * into scan from payload_scans s order by s.stepped_at limit 1 for update skip locked;
    if not found then
        return false;
    end if;
    for member in
        (select t.id from tenants t where t.parent = scan.tenant and t.parent <> '' and t.id >= scan.reached_tenant
         order by t.id limit p_limit + 1)
        union all select scan.tenant where scan.tenant >= scan.reached_tenant
        order by 1
    loop
        if member <> scan.reached_tenant then
            scan.reached := '00000000-0000-0000-0000-000000000000';
        end if;
        page := array(
            select r.id from receipts r where (r.tenant, r.id) > (member, scan.reached) and r.tenant <= member
            order by r.tenant, r.id limit budget
        );
        if page <> '{}' then
            perform schedule_payloads(page);
            scan.reached := page[cardinality(page)];
        end if;
        if cardinality(page) = budget then
            update payload_scans s set reached_tenant = member, reached = scan.reached, stepped_at = now()
            where s.tenant = scan.tenant;
            return true;
        end if;
        budget := budget - greatest(cardinality(page), 1);
    end loop;
    delete from payload_scans s where s.tenant = scan.tenant;
    return true;
end $$;
CREATE FUNCTION public.schedule_payloads(p_receipts uuid[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
    insert into payload_expiries as x (receipt_id, tenant, deadline, due_at)
    select p.receipt_id, p.tenant, greatest(p.expires_at, now()),
           case when p.expires_at <= now() then null
                when p.is_void then now() + interval '1 minute'
                else least(p.expires_at, now() + interval '30 days') end
    from payload_deadlines(p_receipts) p where not (p.is_held and p.is_open) order by p.receipt_id
    on conflict (receipt_id) do update set due_at = excluded.due_at, deadline = least(x.deadline, excluded.deadline)
    where x.due_at > coalesce(excluded.due_at, '-infinity');
end $$;
CREATE FUNCTION public.schema_owner(p_tenant text, p_type text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select case when t.parent is null
                  or exists (select from schemas s where s.tenant = t.id and s.type = p_type and s.withdrawn_at is null)
                then t.id else t.parent end
    from tenants t where t.id = p_tenant
$$;
CREATE FUNCTION public.server_epoch() RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    select (extract(epoch from pg_postmaster_start_time()) * 1000000)::bigint
$$;
CREATE FUNCTION public.session_schema() RETURNS integer
    LANGUAGE plpgsql STABLE
    AS $$
declare
    announced integer := nullif(current_setting('relay.schema', true), '');
begin
    if announced is not null then
        return announced;
    end if;
    return (select number from unannounced_schema);
end $$;
CREATE FUNCTION public.set_message_retention(p_events public.new_event[], p_seconds integer[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    event new_event;
begin
    foreach event in array p_events loop
        if honored_retention(event.tenant, p_seconds[event.ordinal]) is not null then
            update receipts r set payload_retention_seconds = p_seconds[event.ordinal] where r.id = event.receipt;
        end if;
    end loop;
end $$;
CREATE FUNCTION public.shown_source(p_type text, p_source text) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    select case when p_type = 'relay.test' then regexp_replace(p_source, '^example:', '') else p_source end
$$;
CREATE FUNCTION public.standing_of(s public.endpoint_state, p_breaker boolean) RETURNS integer
    LANGUAGE sql STABLE
    AS $$
    select case when not is_suspect(s, p_breaker, now()) then 0 when is_healthy(s) then 1 else 2 end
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
    receipt_ids uuid[];
    last_id uuid;
    delivery_ids uuid[];
begin
    select array_agg(n.id), max(n.id::text)::uuid into receipt_ids, last_id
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
    if receipt_ids is null then
        return;
    end if;
    delivery_ids := deliveries_of(receipt_ids);
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for update of d;
    perform from receipts r where r.id = any (receipt_ids) order by r.id for update;
    receipt_ids := array(select x.id from unnest(receipt_ids) as x (id)
                  except
                  select d.receipt_id from deliveries d
                  where d.id = any (delivery_ids) and d.status in ('pending', 'in_flight'));
    return query select last_id, cardinality(receipt_ids)::bigint, delete_receipts(receipt_ids);
end $$;
CREATE FUNCTION public.synchronous_epoch() RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    select case when current_setting('synchronous_standby_names') <> '' then server_epoch() end
$$;
CREATE FUNCTION public.table_policies() RETURNS TABLE(name text, retention text, erasure text, deletion text, move text, reencryption text)
    LANGUAGE sql IMMUTABLE
    AS $$
    values
        -- Configuration
        ('tenants',               null,     null,     'custom',   'merge',   null),
        ('secrets',               'unused', null,     'custom',   'merge',   'rewrite'),
        ('endpoints',             null,     null,     'custom',   'merge',   null),
        ('endpoint_state',        null,     null,     'endpoint', 'replace', null),
        ('transformations',       'unused', null,     'endpoint', 'replace', null),
        ('sources',               null,     null,     'custom',   'merge',   null),
        ('keys',                  null,     null,     'last',     'merge',   null),
        ('schemas',               null,     null,     'last',     'replace', null),
        ('event_types',           null,     null,     'last',     'replace', null),
        -- Events
        ('journal',               'event',  'clear',  'event',    'stay',    null),
        ('receipts',              'event',  'update', 'event',    'stay',    null),
        ('deliveries',            'event',  'clear',  'event',    'stay',    null),
        ('delivery_attempts',     'age',    'clear',  'event',    'stay',    null),
        ('past_generations',      'event',  null,     'event',    'stay',    null),
        ('event_subjects',        'event',  'clear',  'event',    'stay',    null),
        ('idempotency_keys',      'age',    null,     'first',    'stay',    null),
        ('request_keys',          'age',    'clear',  'last',     'stay',    null),
        ('signed_requests',       'age',    null,     'last',     'stay',    null),
        -- Jobs
        ('dead_letter_jobs',      'latest', null,     'first',    'stay',    null),
        ('recovery_tasks',        'unused', null,     'first',    'stay',    null),
        ('recoveries',            'latest', null,     'first',    'stay',    null),
        ('replays',               'latest', null,     'first',    'stay',    null),
        ('replay_events',         'unused', null,     'first',    'stay',    null),
        ('erasures',              null,     'update', 'first',    'stay',    null),
        ('payload_expiries',      'unused', null,     'event',    'stay',    null),
        ('payload_scans',         'unused', null,     'first',    'restart', null),
        ('customer_deletions',    'unused', null,     'custom',   'stay',    null),
        ('order_changes',         'unused', null,     'endpoint', 'stay',    null),
        ('order_marks',           'unused', 'update', 'endpoint', 'stay',    null),
        -- Endpoint history, notifications and limits
        ('disabled_periods',      'latest', null,     'endpoint', 'restart', null),
        ('skipped_subscriptions', 'unused', null,     'endpoint', 'restart', null),
        ('rule_changes',          'latest', null,     'keep',     'stay',    null),
        ('email_recipients',      'unused', null,     'last',     'replace', null),
        ('email_holds',           null,     null,     'last',     'replace', null),
        ('urgent_events',         null,     null,     'last',     'stay',    null),
        ('event_buckets',         null,     null,     'last',     'stay',    null),
        -- Sessions and the audit log
        ('console_sessions',      'age',    null,     'keep',     'stay',    null),
        ('oauth2_tokens',         null,     null,     'endpoint', 'stay',    'discard'),
        ('portal_tokens',         'age',    null,     'last',     'stay',    null),
        ('portal_usage',          null,     null,     'last',     'stay',    null),
        ('audit',                 null,     'update', 'keep',     'stay',    null),
        -- Statistics
        ('acks_counted',          'age',    null,     'last',     'stay',    null),
        ('attempt_stats',         'age',    null,     'last',     'stay',    null),
        ('recent_attempts',       'age',    null,     'keep',     'stay',    null),
        ('customer_totals',       'unused', null,     'keep',     'stay',    null),
        ('limited_backlogs',      'unused', null,     'endpoint', 'stay',    null),
        ('open_receipt_days',     'age',    null,     'last',     'stay',    null),
        ('dead_letters_noted',    'unused', null,     'last',     'stay',    null),
        ('dead_letter_minutes',   'age',    null,     'last',     'stay',    null),
        ('dead_letter_days',      'age',    null,     'last',     'stay',    null),
        ('commit_minutes',        'age',    null,     null,       null,      null),
        ('commit_days',           'age',    null,     null,       null,      null),
        ('attempt_shards',        null,     null,     null,       null,      null),
        -- The installation
        ('journal_heads',         null,     null,     null,       'advance', null),
        ('pruned_ranges',         null,     null,     null,       'advance', null),
        ('versions',              null,     null,     null,       'advance', null),
        ('key_marks',             null,     null,     null,       null,      'retire'),
        ('subject_key',           null,     null,     null,       null,      null),
        ('old_days',              'unused', null,     null,       null,      null),
        ('payload_cursors',       'unused', null,     null,       null,      null),
        ('success_expiry',        null,     null,     null,       null,      null),
        ('heartbeats',            'age',    null,     null,       null,      null),
        ('service_settings',      null,     null,     null,       null,      null),
        ('last_verification',     null,     null,     null,       null,      null),
        ('restores',              null,     null,     null,       null,      null),
        ('unannounced_schema',    null,     null,     null,       null,      null),
        ('schema_migrations',     null,     null,     null,       null,      null),
        ('schema_functions',      null,     null,     null,       null,      null),
        ('schema_backfills',      null,     null,     null,       null,      null)
$$;
CREATE FUNCTION public.tables_deleted(p_phase text) RETURNS regclass[]
    LANGUAGE plpgsql STABLE
    AS $$ begin
    return array(
        select p.name::regclass from table_policies() with ordinality p where p.deletion = p_phase order by p.ordinality
    );
end $$;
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
    old_state endpoint_state;
    s endpoint_state;
    ordinal integer;
begin
    for batch in
        select o.endpoint, array_agg(o.ordinal order by o.ordinal) as ordinals
        from unnest(o_delivery, o_token, o_endpoint, o_class, o_error_class) with ordinality
            as o (delivery, token, endpoint, class, error_class, ordinal)
        join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.endpoint = any (p_endpoints) and o.class is not null
          and (o.class = 'success' or o.error_class is distinct from 'cut_short')
        group by o.endpoint order by o.endpoint
    loop
        select k.* into old_state from endpoint_state k where k.endpoint_id = batch.endpoint;
        s := old_state;
        foreach ordinal in array batch.ordinals loop
            if o_class[ordinal] = 'success' then
                s.failing_since := null;
                s.failed_attempts := null;
                s.failed_delivery := null;
                continue when s.failing_reported_at is null;
            elsif o_error_class[ordinal] = 'transformation_failed' then
                if s.failing_since is null then
                    s.failing_since := now();
                    s.last_failed_at := null;
                end if;
                continue when s.failing_reported_at >= s.failing_since;
            else
                if receiver_failing_since(s) is null
                   or s.last_failed_at < now() - interval '2 days' and s.last_failed_at < (
                    select now() - e.disable_after_seconds * interval '1 second' from endpoints e where e.id = s.endpoint_id
                ) then
                    s.failing_since := null;
                    s.failed_attempts := null;
                end if;
                s.failing_since := coalesce(s.failing_since, now());
                s.last_failed_at := now();
                continue when s.failing_reported_at >= s.failing_since;
            end if;
            continue when (select is_operational(r.type) from receipts r where r.id = o_receipt[ordinal]);

            if o_class[ordinal] = 'success' then
                s.failing_reported_at := null;
                events := events || jsonb_build_object(
                    'type', 'relay.endpoint.recovered', 'endpoint_id', s.endpoint_id,
                    'delivery_id', o_delivery[ordinal]);
            else
                s.failed_attempts := coalesce(s.failed_attempts, 0) + 1;
                s.failed_delivery := o_delivery[ordinal];
                if s.failed_attempts >= 3 then
                    s.failing_reported_at := greatest(now(), s.failing_since);
                    events := events || failing_event(s);
                end if;
            end if;
        end loop;
        continue when s is not distinct from old_state;
        update endpoint_state k
        set failing_since = s.failing_since, failed_attempts = s.failed_attempts, failed_delivery = s.failed_delivery,
            failing_reported_at = s.failing_reported_at, last_failed_at = s.last_failed_at
        where k.endpoint_id = batch.endpoint;
    end loop;
    return events;
end $$;
CREATE FUNCTION public.track_health(p_endpoints uuid[], p_held uuid[], p_held_tokens uuid[], o_delivery uuid[], o_token uuid[], o_endpoint uuid[], o_class text[], o_status_code smallint[], o_error_class text[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    latest record;
begin
    for latest in
        select distinct on (o.endpoint) o.endpoint,
               bool_or(o.class = 'success') over (partition by o.endpoint) as has_succeeded,
               case when o.class = 'success' then null
                    when o.status_code >= 300 then 'http_' || o.status_code
                    else coalesce(o.error_class, 'rejected') end as error
        from unnest(o_delivery, o_token, o_endpoint, o_class, o_status_code, o_error_class) with ordinality
            as o (delivery, token, endpoint, class, status_code, error_class, ordinal)
        join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.endpoint = any (p_endpoints) and o.class is not null
          and (o.class = 'success' or o.error_class is distinct from 'cut_short')
        order by o.endpoint, o.ordinal desc
    loop
        update endpoint_state s
        set last_error = latest.error,
            first_failed_at = least(s.failing_since, case when not latest.has_succeeded then s.first_failed_at end)
        where s.endpoint_id = latest.endpoint
          and (s.last_error is distinct from latest.error or latest.has_succeeded and latest.error is not null);
    end loop;
end $$;
CREATE FUNCTION public.try_lock_events(p_receipts uuid[]) RETURNS uuid[]
    LANGUAGE plpgsql
    AS $$
declare
    locked_receipts uuid[] := array(
        select r.id from receipts r where r.id = any (p_receipts) order by r.id for no key update skip locked
    );
    delivery_ids uuid[] := deliveries_of(locked_receipts);
    locked_deliveries uuid[] := array(
        select d.id from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d skip locked
    );
begin
    return array(
        select unnest(p_receipts)
        except select r.id from receipts r where r.id = any (p_receipts) and r.id <> all (locked_receipts)
        except select d.receipt_id from deliveries d where d.id = any (delivery_ids) and d.id <> all (locked_deliveries)
    );
end $$;
CREATE FUNCTION public.type_key(p_tenant text, p_type text) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    select hashtextextended(p_type, hashtext(p_tenant))
$$;
CREATE FUNCTION public.unblocked_at(e public.endpoints, s public.endpoint_state, p_breaker boolean) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select greatest(
        s.held_until,
        case when p_breaker and s.breaker = 'open' then next_probe_at(s) when p_breaker then s.cooldown_until end,
        case when p_breaker and s.breaker = 'half_open' then s.probe_until end,
        case when s.tokens + 1e-9 < 1
             then s.tokens_at + least((1 - s.tokens) / e.rate_per_second, 1e9) * interval '1 second' end
    )
$$;
CREATE FUNCTION public.unhealthy_since(s public.endpoint_state) RETURNS timestamp with time zone
    LANGUAGE sql IMMUTABLE
    AS $$
    select least(s.first_failed_at, s.failing_since, case when s.breaker <> 'closed' then s.opened_at end)
$$;
CREATE FUNCTION public.untried_outlier(p_endpoint uuid, p_failed uuid) RETURNS uuid
    LANGUAGE sql STABLE
    AS $$
    select c.id from (
        select n.id,
               (select r.type from receipts r where r.id = n.receipt_id) <> (
                   select r.type from receipts r where r.id = (select d.receipt_id from deliveries d where d.id = p_failed)
               ) as is_other_type,
               extract(epoch from lead(n.due_at, 1, now()) over arrival - n.due_at)
                   / (extract(epoch from n.due_at - lag(n.due_at) over arrival) + 0.01) as pause_ratio
        from newest_untried(p_endpoint, '-infinity', 500) n
        window arrival as (order by n.due_at)
    ) c
    where c.is_other_type or c.pause_ratio > 3
    order by c.is_other_type desc, c.pause_ratio desc nulls last
    limit 1
$$;
CREATE FUNCTION public.void_events(p_receipts uuid[], p_log_from pg_lsn, p_timeline bigint, p_standbys integer, p_names text[], p_promise text) RETURNS TABLE(receipt uuid, result text)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
declare
    is_guaranteed boolean := coalesce(p_promise = current_setting('synchronous_standby_names'), false);
    timeline bigint := ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::bigint;
    certain integer;
    possible integer;
    delivery_ids uuid[] := deliveries_of(p_receipts);
    voided uuid[];
begin
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    -- A replay may have added deliveries before the receipts were locked.
    delivery_ids := deliveries_of(p_receipts);

    select count(*) into certain from listed_standbys l where l.flushed >= pg_current_wal_flush_lsn();
    select count(*) into possible
    from (select s.name, max(s.flushed) as flushed
          from (select l.name, l.flushed from listed_standbys l
                union all
                select lower(w.application_name), w.flush_lsn from pg_stat_replication w where not is_guaranteed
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
            select d.receipt_id from deliveries d where d.id = any (delivery_ids) and d.status in ('delivered', 'dead')
        );
        update deliveries d
        set status = 'void', lease_token = null, lease_until = null, attempts = 0, generation_attempts = 0,
            generation_started_at = null
        where d.id = any (delivery_ids) and d.receipt_id = any (voided);
        update receipts r set void_at = now(), unrouted_at = null, outcome = null, closed_at = null
        where r.id = any (voided);
    end if;
    return query
        -- An event that only a failed primary had is missing here, and counts as void.
        select v.id, case when r.id is null or v.id = any (voided) then 'void'
                          when timeline = p_timeline and is_guaranteed and certain >= p_standbys then 'confirmed'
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
    batch_token uuid,
    script_runs jsonb,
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
    sso_user jsonb,
    CONSTRAINT console_sessions_secret_sha256_check CHECK ((octet_length(secret_sha256) = 32)),
    CONSTRAINT console_sessions_token_sha256_check CHECK ((octet_length(token_sha256) = 32))
);
CREATE TABLE public.customer_deletions (
    tenant text NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    last_error text
);
CREATE TABLE public.customer_totals (
    organization text NOT NULL,
    totals jsonb NOT NULL
);
CREATE TABLE public.dead_letter_days (
    tenant text NOT NULL,
    day date NOT NULL,
    consumer text NOT NULL,
    letters bigint NOT NULL,
    low bigint NOT NULL,
    high bigint NOT NULL
);
CREATE TABLE public.dead_letter_jobs (
    id uuid NOT NULL,
    tenant text NOT NULL,
    is_discard boolean NOT NULL,
    filters jsonb NOT NULL,
    actor text NOT NULL,
    actor_tenant text NOT NULL,
    status text DEFAULT 'running'::text NOT NULL,
    cursor jsonb DEFAULT 'null'::jsonb NOT NULL,
    count bigint DEFAULT 0 NOT NULL,
    total bigint,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    next_step_at timestamp with time zone DEFAULT now() NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    last_error text,
    user_name text,
    CONSTRAINT dead_letter_jobs_status_check CHECK ((status = ANY (ARRAY['running'::text, 'done'::text, 'canceled'::text])))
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
CREATE TABLE public.delivery_attempts_20270111 (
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
CREATE TABLE public.email_holds (
    tenant text NOT NULL,
    held_at timestamp with time zone NOT NULL
);
CREATE TABLE public.email_recipients (
    tenant text NOT NULL,
    address text NOT NULL,
    reported jsonb DEFAULT '{}'::jsonb NOT NULL,
    lease_token uuid NOT NULL,
    due_at timestamp with time zone NOT NULL,
    refilled_at timestamp with time zone DEFAULT now() NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    last_error text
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
    failures integer DEFAULT 0 NOT NULL,
    last_error text,
    next_step_at timestamp with time zone DEFAULT now() NOT NULL,
    hashes bytea[],
    hashes_done integer DEFAULT 0 NOT NULL,
    covers text,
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
    svix_import jsonb,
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
CREATE TABLE public.journal_20270111 (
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
    last_used_at timestamp with time zone,
    CONSTRAINT keys_check CHECK (((source_id IS NULL) OR (NOT (scopes && ARRAY['admin'::text, 'operator'::text])))),
    CONSTRAINT keys_name_check CHECK ((name <> ''::text)),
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
CREATE TABLE public.limited_backlogs (
    endpoint_id uuid NOT NULL,
    revision bigint NOT NULL,
    notice jsonb NOT NULL,
    measured_at timestamp with time zone DEFAULT now() NOT NULL,
    reporter_pid integer DEFAULT pg_backend_pid() NOT NULL
);
CREATE VIEW public.listed_standbys AS
 SELECT lower(application_name) AS name,
    max(flush_lsn) AS flushed
   FROM pg_stat_replication s
  WHERE ((state = 'streaming'::text) AND (sync_priority > 0))
  GROUP BY (lower(application_name));
CREATE TABLE public.oauth2_tokens (
    endpoint_id uuid NOT NULL,
    version bigint NOT NULL,
    ciphertext bytea NOT NULL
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
CREATE TABLE public.payload_cursors (
    partition smallint NOT NULL,
    next_number bigint NOT NULL
);
CREATE TABLE public.payload_expiries (
    receipt_id uuid NOT NULL,
    tenant text NOT NULL,
    due_at timestamp with time zone,
    deadline timestamp with time zone DEFAULT now() NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='20000');
CREATE TABLE public.payload_scans (
    tenant text NOT NULL,
    reached_tenant text DEFAULT ''::text NOT NULL,
    reached uuid,
    stepped_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE public.portal_tokens (
    sha256 bytea NOT NULL,
    is_code boolean NOT NULL,
    session_id uuid NOT NULL,
    tenant text NOT NULL,
    read_only boolean NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    feature_flags text[] DEFAULT '{}'::text[] NOT NULL,
    actor text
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
    payload_retention_seconds integer,
    is_payload_held boolean,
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
CREATE TABLE public.recoveries (
    id uuid NOT NULL,
    tenant text NOT NULL,
    scope text NOT NULL,
    endpoint_id uuid,
    since timestamp with time zone NOT NULL,
    dry_run boolean NOT NULL,
    actor text NOT NULL,
    actor_tenant text NOT NULL,
    status text DEFAULT 'running'::text NOT NULL,
    search_after text DEFAULT ''::text,
    counts jsonb DEFAULT '{}'::jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    finished_at timestamp with time zone,
    next_step_at timestamp with time zone DEFAULT now() NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    last_error text,
    user_name text,
    CONSTRAINT recoveries_scope_check CHECK ((scope = ANY (ARRAY['tenant'::text, 'organization'::text, 'installation'::text]))),
    CONSTRAINT recoveries_status_check CHECK ((status = ANY (ARRAY['running'::text, 'done'::text, 'canceled'::text])))
);
CREATE TABLE public.recovery_tasks (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    recovery_id uuid NOT NULL,
    tenant text NOT NULL,
    endpoint_id uuid NOT NULL,
    phase text DEFAULT 'start'::text NOT NULL,
    started_at timestamp with time zone,
    listed uuid DEFAULT '00000000-0000-0000-0000-000000000000'::uuid NOT NULL,
    holds_order boolean DEFAULT false NOT NULL,
    next_step_at timestamp with time zone DEFAULT now() NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    last_error text,
    CONSTRAINT recovery_tasks_phase_check CHECK ((phase = ANY (ARRAY['start'::text, 'list'::text, 'send'::text, 'clean_up'::text])))
);
CREATE TABLE public.replay_events (
    tenant text NOT NULL,
    replay_id uuid NOT NULL,
    number bigint NOT NULL,
    receipt_id uuid NOT NULL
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
    listed uuid,
    total bigint,
    next_step_at timestamp with time zone DEFAULT now() NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    last_error text,
    expired bigint DEFAULT 0 NOT NULL,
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
CREATE TABLE public.schema_backfills (
    number integer NOT NULL,
    cursor text NOT NULL,
    rows bigint NOT NULL
);
CREATE TABLE public.schema_functions (
    name text NOT NULL,
    sha256 bytea NOT NULL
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
    withdrawn_at timestamp with time zone,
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
    (g.blocked_by IS NOT NULL) AS lane_held,
    g.blocked_by AS held_reason,
        CASE
            WHEN (g.blocked_by <> ALL (ARRAY['endpoint_concurrency'::text, 'dispatcher_capacity'::text])) THEN public.unblocked_at(e.*, s.*, true)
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
        END AS awaited,
    d.script_runs
   FROM (((public.deliveries d
     JOIN public.endpoints e ON ((e.id = d.endpoint_id)))
     JOIN public.endpoint_state s ON ((s.endpoint_id = d.endpoint_id)))
     CROSS JOIN LATERAL ( SELECT COALESCE(public.blocking_limit(e.*, s.*, true, now()),
                CASE
                    WHEN (d.status <> 'pending'::public.delivery_status) THEN NULL::text
                    WHEN public.is_full(s.*) THEN 'endpoint_concurrency'::text
                    WHEN ((d.due_at <= now()) AND (s.capacity_wait_at > COALESCE(s.tokens_at, '-infinity'::timestamp with time zone))) THEN 'dispatcher_capacity'::text
                    ELSE NULL::text
                END) AS blocked_by) g)
  WHERE (d.status <> 'void'::public.delivery_status);
CREATE TABLE public.signed_requests (
    tenant text NOT NULL,
    source text NOT NULL,
    digest bytea NOT NULL,
    fingerprint bytea NOT NULL,
    expires_at timestamp with time zone NOT NULL
);
CREATE TABLE public.skipped_subscriptions (
    endpoint_id uuid NOT NULL,
    tenant text NOT NULL,
    from_version bigint NOT NULL,
    until_version bigint,
    event_types text[] NOT NULL,
    filter jsonb,
    channels text[] NOT NULL,
    reason text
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
    provider text,
    options jsonb,
    url_token text,
    verify_token text,
    last_event jsonb,
    last_rejection jsonb,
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
CREATE TABLE public.transformations (
    endpoint_id uuid NOT NULL,
    revision integer NOT NULL,
    code text NOT NULL,
    variable_names text[] NOT NULL,
    secret_id uuid,
    by_customer boolean NOT NULL,
    replaced_at timestamp with time zone
);
CREATE TABLE public.unannounced_schema (
    number integer NOT NULL
);
CREATE TABLE public.urgent_events (
    tenant text NOT NULL,
    since timestamp with time zone NOT NULL,
    count integer NOT NULL
);
CREATE TABLE public.versions (
    singleton boolean DEFAULT true NOT NULL,
    rules bigint NOT NULL,
    credentials bigint NOT NULL,
    schemas bigint NOT NULL,
    CONSTRAINT versions_singleton_check CHECK (singleton)
);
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
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20270111 FOR VALUES FROM ('2027-01-11 00:00:00+00') TO ('2027-01-12 00:00:00+00');
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_default DEFAULT;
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
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20270111 FOR VALUES FROM ('2027-01-11') TO ('2027-01-12');
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_default DEFAULT;
INSERT INTO public.acks_counted VALUES ('acct_acme', '2026-12-28 07:00:40+00', 1);
INSERT INTO public.acks_counted VALUES ('acct_default', '2026-12-28 07:00:40+00', 16);
INSERT INTO public.acks_counted VALUES ('acct_expiring', '2026-12-28 07:00:40+00', 1);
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
INSERT INTO public.attempt_stats VALUES ('00000000-0000-0000-0000-000000000000', '2026-12-28 07:00:00+00', 2, 0, 60, 'acct_saas', '{NULL,NULL,NULL,NULL,1,NULL,NULL,NULL,NULL,NULL,NULL,1,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL}');
INSERT INTO public.attempt_stats VALUES ('00000000-0000-0000-0000-000000000000', '2026-12-28 07:00:00+00', 1, 0, 60, 'acct_acme', '{NULL,NULL,NULL,NULL,NULL,NULL,NULL,1,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL}');
INSERT INTO public.attempt_stats VALUES ('00000000-0000-0000-0000-000000000000', '2026-12-28 07:00:00+00', 27, 11, 60, 'acct_default', '{1,NULL,NULL,NULL,2,NULL,2,1,3,NULL,NULL,2,5,1,2,1,3,2,2,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL}');
INSERT INTO public.attempt_stats VALUES ('00000000-0000-0000-0000-000000000000', '2026-12-28 07:00:00+00', 2, 1, 60, 'acct_expiring', '{NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,1,NULL,1,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL}');
INSERT INTO public.audit VALUES ('01a2bb73-4232-713c-9e81-ed8d81def3b4', '2026-12-28 07:00:22.731257+00', 'acct_default', 'local', 'acct_default', 'key.create', 'key_01a2bb7341437e8a96e6af8a64700819', 'ops', '[]', '{"scopes": ["operator"], "source": null}');
INSERT INTO public.audit VALUES ('01a2bb73-6708-7df0-ab51-8a8b49a41bac', '2026-12-28 07:00:32.167463+00', 'acct_saas', 'key:ops', 'acct_default', 'tenant.create', 'acct_saas', 'SaaS', '[]', '{"uid": null, "kind": "organization"}');
INSERT INTO public.audit VALUES ('01a2bb73-6783-7228-93bf-3ceee2e60a1c', '2026-12-28 07:00:32.309194+00', 'acct_saas', 'key:ops', 'acct_default', 'tenant.change', 'acct_saas', 'SaaS', '[{"new": true, "old": false, "field": "restrict_customer_keys", "hidden": false}, {"new": true, "old": false, "field": "svix_payload_retention", "hidden": false}]', '{"uid": null, "kind": "organization"}');
INSERT INTO public.audit VALUES ('01a2bb73-67db-7274-b55e-a723ccae94dd', '2026-12-28 07:00:32.361844+00', 'acct_saas', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb7367db7bde900e23bb3c874523', 'backend', '[]', '{"scopes": ["admin"], "source": null, "expires_at": "2999-01-01T00:00:00+00:00"}');
INSERT INTO public.audit VALUES ('01a2bb73-6808-7813-95dc-5ebaf4a9e358', '2026-12-28 07:00:32.40707+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2bb736807764b87adfe97d64621d8', 'shop', '[]', '{"uid": "shop", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2bb73-6860-7f62-a04b-6a2171032d5d', '2026-12-28 07:00:32.494517+00', 'acct_scripts', 'key:ops', 'acct_default', 'tenant.create', 'acct_scripts', 'Scripts', '[]', '{"uid": null, "kind": "organization"}');
INSERT INTO public.audit VALUES ('01a2bb73-6886-7ddf-b118-b9410b83f038', '2026-12-28 07:00:32.520524+00', 'acct_scripts', 'key:ops', 'acct_default', 'tenant.create', 'acct_01a2bb7368857971a265f7398c7db21c', 'Scripted', '[]', '{"uid": "scripted", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2bb73-68ab-7fd9-ad02-72d55dc3608f', '2026-12-28 07:00:32.572266+00', 'acct_vendors', 'key:ops', 'acct_default', 'tenant.create', 'acct_vendors', 'Vendors', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-751b-7164-8555-ad36b0035c99', '2026-12-28 07:00:35.743072+00', 'acct_expiring', 'key:ops', 'acct_default', 'tenant.create', 'acct_expiring', 'Expiring', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-753c-715f-b0ba-7540c81a8de8', '2026-12-28 07:00:35.793876+00', 'acct_expiring', 'key:ops', 'acct_default', 'tenant.change', 'acct_expiring', 'Expiring', '[{"new": null, "old": null, "field": "notification_emails", "hidden": true}, {"new": 1, "old": null, "field": "notify_after_seconds", "hidden": false}, {"new": 1, "old": null, "field": "payload_retention_seconds", "hidden": false}]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-756c-7097-914b-dc6d96374d7d', '2026-12-28 07:00:35.844635+00', 'acct_saas', 'key:backend', 'acct_saas', 'event_type.put', 'user.updated', 'user.updated', '[]', '{"archived": false}');
INSERT INTO public.audit VALUES ('01a2bb73-75d5-7282-9833-adcbcf1ae01f', '2026-12-28 07:00:35.969901+00', 'acct_01a2bb736807764b87adfe97d64621d8', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb7375db7888aae8b32bc1bbdce3', 'shop', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-76b7-7fb0-8ba8-78b7a8082c37', '2026-12-28 07:00:36.167804+00', 'acct_01a2bb736807764b87adfe97d64621d8', 'key:backend', 'acct_saas', 'portal_session.create', 'acct_01a2bb736807764b87adfe97d64621d8', 'portal:01a2bb7376bd7246ab01d0ba4bbeaf5a', '[]', '{"read_only": false, "expires_in_seconds": 86400}');
INSERT INTO public.audit VALUES ('01a2bb73-76db-753f-9144-9f027bac355d', '2026-12-28 07:00:36.193549+00', 'acct_01a2bb736807764b87adfe97d64621d8', 'key:backend', 'acct_saas', 'portal_session.revoke', 'acct_01a2bb736807764b87adfe97d64621d8', NULL, '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-76fa-7311-90b6-b4c840c3af71', '2026-12-28 07:00:36.220461+00', 'acct_01a2bb736807764b87adfe97d64621d8', 'key:backend', 'acct_saas', 'portal_session.create', 'acct_01a2bb736807764b87adfe97d64621d8', 'portal:01a2bb7376fb7702ad58671d48aa0c3a', '[]', '{"read_only": false, "expires_in_seconds": 86400}');
INSERT INTO public.audit VALUES ('01a2bb73-7707-7106-85a2-c277bff1879d', '2026-12-28 07:00:36.240673+00', 'acct_01a2bb736807764b87adfe97d64621d8', 'key:backend', 'acct_saas', 'portal_session.create', 'acct_01a2bb736807764b87adfe97d64621d8', 'portal:01a2bb73770a7609be4fa5fe27d98588', '[]', '{"read_only": true, "expires_in_seconds": 86400}');
INSERT INTO public.audit VALUES ('01a2bb73-7730-711f-add1-e792fbe1131e', '2026-12-28 07:00:36.282682+00', 'acct_saas', 'key:backend', 'acct_saas', 'key.create', 'key_01a2bb737730704a86cdd880a22cb906', 'portals', '[]', '{"scopes": ["portal"], "source": null, "expires_at": "2999-01-01T00:00:00+00:00"}');
INSERT INTO public.audit VALUES ('01a2bb73-785b-7c50-b709-d064fb598be8', '2026-12-28 07:00:36.573359+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2bb73785b743ca11bf25bab6b45ae', 'Named like a tenant', '[]', '{"uid": "acct_1Nv0abc", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2bb73-786c-7a9b-a1c8-040ffa6218c6', '2026-12-28 07:00:36.592232+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2bb73786c7894bfa0f0d4425c4d26', 'restricted', '[]', '{"uid": "restricted", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2bb73-787b-7a25-89ed-467c6391619a', '2026-12-28 07:00:36.607023+00', 'acct_01a2bb73786c7894bfa0f0d4425c4d26', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73787b742ea9668d8a9de9c1b0', 'own', '[]', '{"scopes": ["admin"], "source": null}');
INSERT INTO public.audit VALUES ('01a2bb73-789b-7d33-a29a-b5d7e72de06d', '2026-12-28 07:00:36.693014+00', 'acct_saas', 'key:backend', 'acct_saas', 'erasure.create', 'era_01a2bb73789b7db8936a9188d88a4cb8', NULL, '[]', '{"count": 0}');
INSERT INTO public.audit VALUES ('01a2bb73-79fd-71c6-bc67-79c7b776df92', '2026-12-28 07:00:37.010843+00', 'acct_01a2bb736807764b87adfe97d64621d8', 'key:ops', 'acct_default', 'erasure.create', 'era_01a2bb7379fd78f29ad7f0eae67bc808', NULL, '[]', '{"count": 1}');
INSERT INTO public.audit VALUES ('01a2bb73-7a34-7620-bee6-a4b7962d20b7', '2026-12-28 07:00:37.055565+00', 'acct_saas', 'key:backend', 'acct_saas', 'event_type.put', 'invoice.sent', 'invoice.sent', '[]', '{"archived": false}');
INSERT INTO public.audit VALUES ('01a2bb73-7a5d-743c-9cb8-2ac5fd14faed', '2026-12-28 07:00:37.087625+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2bb737a5e79a7b87a9d4abfe51348', 'Svix shop', '[]', '{"uid": "svix-shop", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2bb73-7a8e-7ebf-89c6-8c7e75651447', '2026-12-28 07:00:37.154328+00', 'acct_01a2bb737a5e79a7b87a9d4abfe51348', 'key:backend', 'acct_saas', 'endpoint.create', 'ep_01a2bb737a917a2993b58bfb48ce62ad', '127.0.0.1-064227', '[]', '{"ack": "response", "uid": "eu", "burst": 100000, "retry": {"preset": "svix"}, "filter": null, "method": "POST", "svix_id": "ep_1srOrx2ZWZBpBUvZwXKQmoEYga2", "channels": ["eu"], "ordering": "none", "retry_on": "all", "signature": "svix", "transport": "http", "description": null, "event_types": ["*"], "max_in_flight": 256, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 100000.0, "timeout_seconds": 30.0, "success_statuses": [], "adaptive_concurrency": true, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-7ad2-7229-a438-924a0112aee1', '2026-12-28 07:00:37.214987+00', 'acct_01a2bb737a5e79a7b87a9d4abfe51348', 'key:backend', 'acct_saas', 'endpoint.read_secret', 'ep_01a2bb737a917a2993b58bfb48ce62ad', '127.0.0.1-064227', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-7c3f-70ef-8758-35f0419a0df8', '2026-12-28 07:00:37.576711+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb737c3f7084b51a4ab10978ffa2', 'ordered', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "key", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["step.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-80f4-7b4a-b058-d857efcbc5fe', '2026-12-28 07:00:38.866617+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb7380f474cea1e6af4ac81de681', 'pinned', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["pinned.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-85ac-765c-acf5-ba73d6bd8ff8', '2026-12-28 07:00:40.030492+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.change', 'ep_01a2bb7380f474cea1e6af4ac81de681', 'pinned', '[{"new": null, "old": null, "field": "transformation", "hidden": true}]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-8615-72bb-91c3-4ba641395ade', '2026-12-28 07:00:40.109835+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb7386157d20a47921ec2a6ae851', 'canceled', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["canceled.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-86c7-7cde-ba1b-34f101cac47a', '2026-12-28 07:00:40.281875+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb7386c779bfa6214ee5407473e4', 'throwing', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["throwing.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-8779-7a0b-ab3c-f67dbf4f0c10', '2026-12-28 07:00:40.487932+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.change', 'ep_01a2bb7386c779bfa6214ee5407473e4', 'throwing', '[{"new": null, "old": null, "field": "transformation", "hidden": true}]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-87d7-794a-b48f-e5a858dafd37', '2026-12-28 07:00:40.555612+00', 'acct_vendors', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb7387d87553a6d392ff8876e473', 'from-github', '[]', '{"provider": "github"}');
INSERT INTO public.audit VALUES ('01a2bb73-8822-74b5-a398-8f8cb8ea1bc1', '2026-12-28 07:00:40.638236+00', 'acct_vendors', 'key:ops', 'acct_default', 'source.rotate', 'src_01a2bb7387d87553a6d392ff8876e473', 'from-github', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-8852-75be-9a90-436ddf2842b0', '2026-12-28 07:00:40.678737+00', 'acct_vendors', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb7388537f8ea678161533a5190f', 'from-stripe', '[]', '{"provider": "stripe", "type_prefix": "stripe.eu"}');
INSERT INTO public.audit VALUES ('01a2bb73-8874-7752-8e0f-66386917f6d8', '2026-12-28 07:00:40.701406+00', 'acct_vendors', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb7388747aada5b681e4a97852c0', 'from-meta', '[]', '{"provider": "meta"}');
INSERT INTO public.audit VALUES ('01a2bb73-888e-77d5-9a20-37dbfc642b11', '2026-12-28 07:00:40.734371+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73888e711d80c69fe9811b1f75', 'audience', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["audience.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-8949-7497-8981-c7bdf2f21105', '2026-12-28 07:00:40.910347+00', 'acct_expiring', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb7389497467a493bf87976df58a', 'expired', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["expired.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-91b4-7e8f-a29f-f0e0fa0f2d30', '2026-12-28 07:00:43.075207+00', 'acct_expiring', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb7391b470e598431cb53b67eea9', 'reported', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["reported.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9777-7bd5-abb1-5d9e455bee61', '2026-12-28 07:00:44.546344+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73977777bd8caf9c69a3be9cbd', 'recovered', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["recovered.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-981b-733c-935a-08d3fb42b693', '2026-12-28 07:00:44.710893+00', 'acct_default', 'key:ops', 'acct_default', 'replay.create', 'rcv_01a2bb73981b7d1cb2303ed227a38c07', NULL, '[]', '{"mode": "recovery", "scope": "tenant", "since": "2020-01-01T00:00:00Z", "endpoint_id": "ep_01a2bb73977777bd8caf9c69a3be9cbd"}');
INSERT INTO public.audit VALUES ('01a2bb73-9b71-7ae1-bfc1-a02b82b9a28d', '2026-12-28 07:00:45.56476+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739b7173b2b57f224f288d1b12', 'bulk', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["bulk.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9bd5-70e3-ab7c-dfabefc1fb15', '2026-12-28 07:00:45.671684+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739bd57ed0b2c821b773489a42', 'skipping', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["skipping.event"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9c6f-7bcd-a023-f8b3d83fa2d1', '2026-12-28 07:00:45.842741+00', 'acct_default', 'key:ops', 'acct_default', 'dead_letters.discard', NULL, NULL, '[]', '{"count": 1, "consumer": "skipping"}');
INSERT INTO public.audit VALUES ('01a2bb73-9ca4-7fa3-bd20-efc01318b0f6', '2026-12-28 07:00:45.868197+00', 'acct_acme', 'key:ops', 'acct_default', 'tenant.create', 'acct_acme', 'Acme Größe', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-9cc4-7447-a65a-787755e6db5f', '2026-12-28 07:00:45.90327+00', 'acct_acme', 'key:ops', 'acct_default', 'tenant.change', 'acct_acme', 'Acme Größe', '[{"new": true, "old": false, "field": "strict_schemas", "hidden": false}]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-9cd8-7ad5-b445-6c645825f895', '2026-12-28 07:00:45.922845+00', 'acct_removed', 'key:ops', 'acct_default', 'tenant.create', 'acct_removed', 'Removed', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-9d09-722a-b877-43286fd49850', '2026-12-28 07:00:45.983338+00', 'acct_removed', 'key:ops', 'acct_default', 'tenant.remove', 'acct_removed', NULL, '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-9e50-73cc-863b-1557673e73b7', '2026-12-28 07:00:46.301686+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'invoice.paid/v1', 'invoice.paid', '[]', '{"sha256": "a2c799262a3ce3c19ef5cdd983bf3d12b43ab3c426227091b909dcb7054738c0", "size_bytes": 17}');
INSERT INTO public.audit VALUES ('01a2bb73-9e76-71da-af13-f439121246fc', '2026-12-28 07:00:46.337973+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'invoice.paid/v2', 'invoice.paid', '[]', '{"sha256": "034e2b05885c275d1082af115409fc85340bd3cd921a891e053be209e920d91d", "size_bytes": 23}');
INSERT INTO public.audit VALUES ('01a2bb73-9e90-77d8-b696-f377d78b4d43', '2026-12-28 07:00:46.362661+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'probe.sent/v1', 'probe.sent', '[]', '{"sha256": "2838551024dce998d8ad7ffe0b9bbf612dca37056c47cd7ef6d0276b803ebef0", "size_bytes": 22}');
INSERT INTO public.audit VALUES ('01a2bb73-9ea9-7f4b-b646-871aef4a1c3f', '2026-12-28 07:00:46.383655+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'invoice.paid/v3', 'invoice.paid', '[]', '{"sha256": "979b26bf29c62cedcf28617a4db254835c8523258a7182a158d3ca188d69183b", "size_bytes": 26}');
INSERT INTO public.audit VALUES ('01a2bb73-9ec4-71d5-ba71-ddf636398fad', '2026-12-28 07:00:46.41437+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.withdraw', 'invoice.paid/v3', 'invoice.paid', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-9ee7-7564-bc53-905b5fbef99a', '2026-12-28 07:00:46.447627+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739ee77a0bb29a355b4832083b', 'relay', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9f02-7f4a-8941-701f87cf1b90', '2026-12-28 07:00:46.475126+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739f027065b1bfe7b5129953cf', 'standard', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "standard", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9f1b-7623-8362-501f0a6976a3', '2026-12-28 07:00:46.501789+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739f1b75ce8c0db44a495e9050', 'stripe', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "stripe", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9f3b-7241-a185-bf9d75b02676', '2026-12-28 07:00:46.535089+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739f3b747dae96fec3a561a3ab', 'github', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "github", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9f5a-7000-ac55-79effa6af397', '2026-12-28 07:00:46.565868+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739f5a76419b6801252002b91c', 'none', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "none", "transport": "http", "description": null, "event_types": ["order.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9f6d-7cb3-a3f8-7eae4760435e', '2026-12-28 07:00:46.581944+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739f6f7438b50dafadc5178f0d', 'relay-rotating', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["order.paid"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9f88-7a21-befb-002e77ddb9c7', '2026-12-28 07:00:46.61048+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739f887e7bb475d51141d8a696', 'standard-rotating', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "standard", "transport": "http", "description": null, "event_types": ["order.paid"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9f9f-736b-8cf1-6915ab3b1c4c', '2026-12-28 07:00:46.63786+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739f9f7c49bd7e28ac4c54cc55', 'stripe-rotating', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "stripe", "transport": "http", "description": null, "event_types": ["order.paid"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9fc0-7871-8e8c-99f527b39221', '2026-12-28 07:00:46.665892+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb739fc073feb87a3feb8c23f37c', 'customized', '[]', '{"ack": "response", "uid": null, "burst": 7, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["order.paid"], "max_in_flight": 3, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 12.5, "timeout_seconds": 45.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-9fdb-7466-8015-8a1575045557', '2026-12-28 07:00:46.702947+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.change', 'ep_01a2bb739fc073feb87a3feb8c23f37c', 'customized', '[{"new": ["order.paid", "refund.*"], "old": ["order.paid"], "field": "event_types", "hidden": false}, {"new": 8, "old": 7, "field": "burst", "hidden": false}]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-a002-76b5-b59d-e2caaf4088bc', '2026-12-28 07:00:46.728434+00', 'acct_acme', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a00275dba3da3d62c669716c', 'acme-ledger', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["invoice.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a01a-7001-8d63-194e1ed9ce26', '2026-12-28 07:00:46.757837+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a01a74c2ae7762c42fcd768f', 'telegram', '[]', '{"ack": "response", "uid": null, "burst": 10, "retry": {"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "none", "transport": "telegram", "description": null, "event_types": ["alert.*"], "max_in_flight": 1, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 0.33, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a02e-7a1e-a27c-4968a26c801d', '2026-12-28 07:00:46.772392+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a02f7bfb8011fe8ef3ab6f41', 'discord', '[]', '{"ack": "response", "uid": null, "burst": 10, "retry": {"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "none", "transport": "discord", "description": null, "event_types": ["alert.*"], "max_in_flight": 1, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 2.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a049-72dc-a6c1-53a74c19077f', '2026-12-28 07:00:46.800744+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a04971c396358d1e905f0621', 'slack', '[]', '{"ack": "response", "uid": null, "burst": 10, "retry": {"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "none", "transport": "slack", "description": null, "event_types": ["alert.*"], "max_in_flight": 1, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 1.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a05b-7cad-8856-f90fbaab7857', '2026-12-28 07:00:46.819755+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a05b75638803cd6fbbe72473', 'probes', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["probe.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a07f-72f2-92a0-7784b2e3688f', '2026-12-28 07:00:46.851081+00', 'acct_acme', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a07f7a3a9fe7bc5d673d4389', 'probes', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["probe.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a09d-7872-9166-98a8bf7dd8e3', '2026-12-28 07:00:46.885797+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73a09d74909cbe37d29580e433', 'admin', '[]', '{"scopes": ["admin"], "source": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a0b1-78ad-b23f-51e4ad2a3fc1', '2026-12-28 07:00:46.9085+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73a0b17bef85e1cdff05e5dc97', 'reader', '[]', '{"scopes": ["read"], "source": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a0cf-7bed-b85a-4fb6be051b08', '2026-12-28 07:00:46.931357+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73a0cf79fa98989fcb9af869fc', 'revoked', '[]', '{"scopes": ["ingest"], "source": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a0ed-7edc-88f2-77e6b0064713', '2026-12-28 07:00:46.967699+00', 'acct_default', 'key:ops', 'acct_default', 'key.revoke', 'key_01a2bb73a0cf79fa98989fcb9af869fc', 'revoked', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-a10d-7e3e-9545-e8bb742aa81b', '2026-12-28 07:00:46.998281+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73a10d7d59b41d705d9cdd6c9b', 'shop', '[]', '{"scopes": ["ingest"], "source": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a12b-7a87-aedc-8bcc0dad2b78', '2026-12-28 07:00:47.02523+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73a12b7ebe8905e224c4df7c18', 'support', '[]', '{"scopes": ["support"], "source": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a140-789a-969d-6a1c15250efb', '2026-12-28 07:00:47.045233+00', 'acct_acme', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73a14079adbd2d4f2759f0a485', 'acme', '[]', '{"scopes": ["admin"], "source": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a14f-773c-b977-d2c31d5b5303', '2026-12-28 07:00:47.0675+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb73a14f7f1192d2503704416222', 'till', '[]', '{"auth": ["bearer"], "type_from": null, "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a165-720a-9e89-56f1b5222ec0', '2026-12-28 07:00:47.087473+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb73a1657835a10e0dc46489b1e9', 'billing', '[]', '{"auth": ["hmac"], "type_from": null, "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a17b-72e5-8871-baf22606f254', '2026-12-28 07:00:47.110546+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb73a17b7e0a853e80c4bc07e343', 'removed', '[]', '{"auth": ["bearer"], "type_from": null, "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a192-7817-91c1-9b0f1d749de6', '2026-12-28 07:00:47.131533+00', 'acct_default', 'key:ops', 'acct_default', 'source.rotate', 'src_01a2bb73a14f7f1192d2503704416222', 'till', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-a1ab-7fac-910e-2eb8888a89a1', '2026-12-28 07:00:47.166175+00', 'acct_default', 'key:ops', 'acct_default', 'source.rotate', 'src_01a2bb73a1657835a10e0dc46489b1e9', 'billing', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-a1e7-7815-8c89-14ed4cf9bb93', '2026-12-28 07:00:47.218121+00', 'acct_default', 'key:ops', 'acct_default', 'source.remove', 'src_01a2bb73a17b7e0a853e80c4bc07e343', 'removed', '[]', '{"keys": []}');
INSERT INTO public.audit VALUES ('01a2bb73-a203-7092-b0c5-4d589bbf1d7a', '2026-12-28 07:00:47.242536+00', 'acct_acme', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb73a20376559abee71b28c99110', 'acme-erp', '[]', '{"auth": ["bearer", "hmac"], "type_from": null, "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a214-7a5a-98df-8f4e0e4a0e01', '2026-12-28 07:00:47.263929+00', 'acct_acme', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73a2147209a0d4114e196919b7', 'erp', '[]', '{"scopes": ["ingest"], "source": "acme-erp"}');
INSERT INTO public.audit VALUES ('01a2bb73-a236-7541-b8cb-098aad8ce318', '2026-12-28 07:00:47.291251+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb73a236750ea25f51447d9c9eb4', 'vendor', '[]', '{"auth": ["bearer"], "type_from": "header:X-Topic", "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a24c-700c-8420-edbb108c4584', '2026-12-28 07:00:47.31316+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb73a24c7bf2afb0c1b70a3e19b7', 'warehouse', '[]', '{"auth": ["mtls"], "type_from": null, "certificate_subject": "old.warehouse.test"}');
INSERT INTO public.audit VALUES ('01a2bb73-a26a-7bfe-883b-af1eed6908cc', '2026-12-28 07:00:47.352316+00', 'acct_default', 'key:ops', 'acct_default', 'source.change', 'src_01a2bb73a24c7bf2afb0c1b70a3e19b7', 'warehouse', '[{"new": "warehouse.test", "old": "old.warehouse.test", "field": "certificate_subject", "hidden": false}]', '{"new_secret": false}');
INSERT INTO public.audit VALUES ('01a2bb73-a435-7acb-9853-caa4d28fdea2', '2026-12-28 07:00:47.805839+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a439788eb1e5d642961dc420', 'redriven', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["redriven.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a4b2-7501-acf0-8c35c872d75c', '2026-12-28 07:00:47.954972+00', 'acct_default', 'key:ops', 'acct_default', 'dead_letters.redrive', NULL, NULL, '[]', '{"count": 1, "consumer": "redriven"}');
INSERT INTO public.audit VALUES ('01a2bb73-a51f-7e64-b85f-672700a65821', '2026-12-28 07:00:48.034606+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a51f75fa8dd19de948e98625', 'discarded', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["discarded.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a597-7120-b6c9-aedbb913e827', '2026-12-28 07:00:48.154571+00', 'acct_default', 'key:ops', 'acct_default', 'dead_letters.discard', NULL, NULL, '[]', '{"count": 1, "consumer": "discarded"}');
INSERT INTO public.audit VALUES ('01a2bb73-a5a7-70c9-b283-5889e31419e4', '2026-12-28 07:00:48.178129+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a5a87a31ad1c6a569514b464', 'exhausted', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"base_seconds": 0.05, "max_attempts": 2}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["exhausted.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a69f-7fe7-8eea-2ea4f950ce5c', '2026-12-28 07:00:48.422129+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a69f7fc3b24b1247690353cc', 'rejected', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["rejected.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a753-7cab-a1ca-759bfb6c3b64', '2026-12-28 07:00:48.626957+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a7537bc7a2c61a2e73957501', 'removed', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["removed.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a78c-7be2-8d2e-aa2c67910147', '2026-12-28 07:00:48.677473+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73a7537bc7a2c61a2e73957501', 'removed', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-a7eb-7303-8b60-26cfe48954fb', '2026-12-28 07:00:48.81466+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.remove', 'ep_01a2bb73a7537bc7a2c61a2e73957501', 'removed', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-a85e-7b8e-8e32-376a0fa7ee30', '2026-12-28 07:00:48.925447+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a85e7d8e92bbc3f3e9a6580b', 'stays-paused', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["stays-paused.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a8bc-796b-bc60-f5a7394c209e', '2026-12-28 07:00:48.96659+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73a85e7d8e92bbc3f3e9a6580b', 'stays-paused', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-a8f8-73a2-87dc-676980e9d306', '2026-12-28 07:00:49.02606+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a8f877b5914d2d85b140a947', 'paused', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["paused.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-a91d-78ec-b0e4-4f2b6a4de564', '2026-12-28 07:00:49.077899+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73a8f877b5914d2d85b140a947', 'paused', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-a980-770e-88fc-b30237387925', '2026-12-28 07:00:49.165264+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73a9807c04b593bca52fc73acc', 'disabled', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["disabled.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-aa42-7602-bb87-28be7c102be3', '2026-12-28 07:00:49.369853+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73aa4278019d7de8552a9cd020', 'retrying', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["retrying.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-ab03-7e08-b9fc-d9206f6cb147', '2026-12-28 07:00:49.564029+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73ab037d0b80e06952b96c4a23', 'explicit-ack', '[]', '{"ack": "explicit", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["explicit-ack.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-ab9b-74bd-b740-1bfbb910eb07', '2026-12-28 07:00:49.697801+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73ab9b700481c090130d0cf68a', 'in-flight', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["in-flight.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-ac78-708c-9c88-7958c2a18885', '2026-12-28 07:00:49.919304+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing', '[]', '{"uid": "erasing", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2bb73-ac88-7548-9d0e-40985d41ad0f', '2026-12-28 07:00:49.945845+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73ac93773bbcdf7c616936f2c6', 'erasing-0', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-acaa-7915-89d2-4d7e8399e0ca', '2026-12-28 07:00:49.972479+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73ac93773bbcdf7c616936f2c6', 'erasing-0', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-acbf-73ce-aee0-6835bce91951', '2026-12-28 07:00:49.99239+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73acc1730889bf0203688d2516', 'erasing-1', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-acd7-756f-990e-028a28908468', '2026-12-28 07:00:50.017838+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73acc1730889bf0203688d2516', 'erasing-1', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-acf2-7cb9-91ac-a3aa7b301553', '2026-12-28 07:00:50.043616+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73acf7775cb2a106bba946bb4e', 'erasing-2', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-ad0c-7010-9781-8878eeaa1a19', '2026-12-28 07:00:50.065814+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73acf7775cb2a106bba946bb4e', 'erasing-2', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-ad1f-708d-8614-77dee79fbd4b', '2026-12-28 07:00:50.087784+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73ad2178ff8fdc8355f3631800', 'erasing-3', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-ad33-7996-bc02-2da67d13b21b', '2026-12-28 07:00:50.10609+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73ad2178ff8fdc8355f3631800', 'erasing-3', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-ad48-7e8e-9d74-31ca0abe7071', '2026-12-28 07:00:50.138523+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73ad4a7f5e8dab39382a15fee5', 'erasing-4', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-ad68-75b6-a4c5-9ed99256484e', '2026-12-28 07:00:50.160788+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73ad4a7f5e8dab39382a15fee5', 'erasing-4', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-ad7f-7410-90e1-6030901df9f4', '2026-12-28 07:00:50.185173+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73ad8174d6b286cf6863c6efd0', 'erasing-5', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-ad9a-7c8e-a38d-9e0ee29253a4', '2026-12-28 07:00:50.210163+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73ad8174d6b286cf6863c6efd0', 'erasing-5', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-adab-75d7-b6c7-44645510b572', '2026-12-28 07:00:50.228056+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73adaf7168bd53872fa5464621', 'erasing-6', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-adc3-7a11-9a99-1b56e1b35e42', '2026-12-28 07:00:50.249809+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73adaf7168bd53872fa5464621', 'erasing-6', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-add3-7a90-9bdb-975410b50c2b', '2026-12-28 07:00:50.269+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73add479c489aebe166bf24426', 'erasing-7', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-adea-71bd-9fb3-9110beab7e27', '2026-12-28 07:00:50.285917+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73add479c489aebe166bf24426', 'erasing-7', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-adf6-7aba-9ef0-0850979311bc', '2026-12-28 07:00:50.305789+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73adfb773fa115866339f5ed1a', 'erasing-8', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-ae0f-73e2-8d14-d0f22066fdc7', '2026-12-28 07:00:50.322431+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73adfb773fa115866339f5ed1a', 'erasing-8', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-ae1b-769f-b61e-bd54a91483dd', '2026-12-28 07:00:50.341764+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73ae1d73b5b601526f9a6348df', 'erasing-9', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-ae31-72c2-b2a6-6b41b192f0d5', '2026-12-28 07:00:50.36045+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73ae1d73b5b601526f9a6348df', 'erasing-9', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-af83-7e56-9f8b-cfc483059389', '2026-12-28 07:00:50.729819+00', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'key:ops', 'acct_default', 'erasure.create', 'era_01a2bb73af837df2ba47a4241c8cbfca', NULL, '[]', '{"count": 24}');
INSERT INTO public.audit VALUES ('01a2bb73-b289-7405-8ab1-60605911bf57', '2026-12-28 07:00:51.473562+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.create', 'acct_01a2bb73b2897a9ea1f1e82549d594f4', 'deleted', '[]', '{"uid": "deleted", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2bb73-b2a6-7b81-bcc6-6f004c19c4ae', '2026-12-28 07:00:51.510292+00', 'acct_01a2bb73b2897a9ea1f1e82549d594f4', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b2aa7ccf8933f29d554c2a86', 'deleted', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["user.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 60.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-b2e5-7ef3-90c1-5858744c375e', '2026-12-28 07:00:51.577784+00', 'acct_saas', 'key:backend', 'acct_saas', 'tenant.remove', 'acct_01a2bb73b2897a9ea1f1e82549d594f4', 'deleted', '[]', '{"uid": "deleted", "kind": "customer"}');
INSERT INTO public.audit VALUES ('01a2bb73-b447-7393-9af8-4ba6cab8a12c', '2026-12-28 07:00:51.918183+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b4477ddcb5ef30cb82c28569', 'pull', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "pull", "description": null, "event_types": ["job.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": 604800.0, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-b455-7066-92f9-2fed3c7f76ab', '2026-12-28 07:00:51.929923+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73b45575f5811e01b3228d7056', 'consume-6f91032a9d58', '[]', '{"scopes": ["consume"], "source": null, "endpoint": "ep_01a2bb73b4477ddcb5ef30cb82c28569"}');
INSERT INTO public.audit VALUES ('01a2bb73-b4bf-7fe1-832c-496c9bc17aa3', '2026-12-28 07:00:52.037805+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b4bf7425a4f3326f2dbd2092', 'holds-payments', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["payment.made"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-b4d3-7e9f-b53f-1f5e302a0c4e', '2026-12-28 07:00:52.060674+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73b4bf7425a4f3326f2dbd2092', 'holds-payments', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-b518-7351-83a0-f2a8cc8459ff', '2026-12-28 07:00:52.133661+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b518729aa2ec0d5886013def', 'replayed', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": {"data": {"amount": {"$gte": 100}}}, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["payment.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-b54a-7ae0-a189-4ddfa4eef652', '2026-12-28 07:00:52.184482+00', 'acct_default', 'key:ops', 'acct_default', 'replay.create', 'rpl_01a2bb73b54a7d6bbf87eaeffe700313', NULL, '[]', '{"mode": "missing", "since": "2020-01-01T00:00:00Z", "types": null, "until": "2026-12-28T07:00:52.170246Z", "dry_run": false, "consumer": "replayed"}');
INSERT INTO public.audit VALUES ('01a2bb73-b564-75ad-a364-4280ab57eaa8', '2026-12-28 07:00:52.20591+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b5647123a5beabd4abb3d860', 'filtered', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": {"data": {"amount": {"$gte": 100}}}, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["quote.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-b57b-703f-ba91-1fa90b1cd6f9', '2026-12-28 07:00:52.231289+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b57b7c058591bc1d70c0aa20', 'oauth2', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["oauth2.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-b5ac-78e4-8eb0-18c44bde1be0', '2026-12-28 07:00:52.285869+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b5ac7637ae8693dc9984f0cb', 'mtls', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["secured.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-b5d2-7d1d-bef4-3edd98caa6eb', '2026-12-28 07:00:52.314736+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b5d271aca2f2795ccfe041a9', 'url-token', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "PUT", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "relay", "transport": "http", "description": "Has a credential in its URL", "event_types": ["secured.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [200], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-b629-7b6a-a99b-df3ab21b081d', '2026-12-28 07:00:52.411589+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b629703688eedff4c1a3cfcb', 'variables', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["variables.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-b676-7747-a2c8-29828b5b2fba', '2026-12-28 07:00:52.489883+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b6767d3abf84346e6b36fb4b', 'script-off', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["script-off.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-b6cb-7a0d-b4e8-7beaca877bdd', '2026-12-28 07:00:52.569383+00', 'acct_01a2bb7368857971a265f7398c7db21c', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b6cd7918b42e35824424be2b', 'own-script', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["own.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 15.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-b6f3-76cf-a133-7bfbe5751257', '2026-12-28 07:00:52.600226+00', 'acct_01a2bb7368857971a265f7398c7db21c', 'key:ops', 'acct_default', 'portal_session.create', 'acct_01a2bb7368857971a265f7398c7db21c', 'portal:01a2bb73b6f47487ae16e0f20cfbb72b', '[]', '{"actor": "ada", "read_only": false, "expires_in_seconds": 3600}');
INSERT INTO public.audit VALUES ('01a2bb73-b70b-79f9-b44b-dddfc08cc216', '2026-12-28 07:00:53.086305+00', 'acct_01a2bb7368857971a265f7398c7db21c', 'portal:01a2bb73b6f47487ae16e0f20cfbb72b', 'acct_01a2bb7368857971a265f7398c7db21c', 'endpoint.change', 'ep_01a2bb73b6cd7918b42e35824424be2b', 'own-script', '[{"new": null, "old": null, "field": "transformation", "hidden": true}]', '{"actor": "ada"}');
INSERT INTO public.audit VALUES ('01a2bb73-b957-77ea-91c8-5ec39f3e0cd3', '2026-12-28 07:00:53.261934+00', 'acct_01a2bb7368857971a265f7398c7db21c', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73b9727fa8ba31fd3ef26514ce', 'parameters', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": {"preset": "patient"}, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "any", "signature": "standard", "transport": "http", "description": null, "event_types": ["parameters.*"], "max_in_flight": 32, "when_disabled": "skip", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": 15.0, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": 432000.0}');
INSERT INTO public.audit VALUES ('01a2bb73-b9b1-7a6a-a6b5-f6aeaf412512', '2026-12-28 07:00:53.313895+00', 'acct_scripts', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73b9b17759be97f40bb1be7699', 'admin', '[]', '{"scopes": ["admin"], "source": null}');
INSERT INTO public.audit VALUES ('01a2bb73-ba47-7f5b-b5a0-5fe6e32515e7', '2026-12-28 07:00:53.469583+00', 'acct_vendors', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73ba477a979634dad250766e72', 'github-events', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["github.push"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-bb27-7925-83ec-4a2c9e9fbc3e', '2026-12-28 07:00:53.690202+00', 'acct_vendors', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb73bb277387a7a869a805d794cc', 'from-hmac', '[]', '{"hmac": {"header": "X-Signature"}, "id_from": "body:event_id", "provider": "hmac"}');
INSERT INTO public.audit VALUES ('01a2bb73-bb46-72e4-8532-71a53fe6c37b', '2026-12-28 07:00:53.717062+00', 'acct_vendors', 'key:ops', 'acct_default', 'source.create', 'src_01a2bb73bb467648a5ed6f0e0c7edcb9', 'from-token', '[]', '{"provider": "token"}');
INSERT INTO public.audit VALUES ('01a2bb73-bf8f-79c1-84b8-f7205507dc87', '2026-12-28 07:00:54.829851+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73bf8f79f08ad517fc454154e5', 'ed25519', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "ed25519", "transport": "http", "description": null, "event_types": ["signed.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-bfd1-7a24-863f-0782f535c31c', '2026-12-28 07:00:54.917996+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2bb73bf8f79f08ad517fc454154e5', 'ed25519', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-c032-7183-a39a-eb6e042e21c4', '2026-12-28 07:00:54.985593+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c0327e6fbb3acc81011f1459', 'adaptive', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["signed.*"], "max_in_flight": 256, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": true, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c073-7194-85f7-99230ee56303', '2026-12-28 07:00:55.063853+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c07376fbb75469bc45ae27bb', 'non-ascii-header', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["unused.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c0e8-7827-9d19-98d8662ecd32', '2026-12-28 07:00:55.184412+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c0e8730a9127282ee834f598', 'sqs', '[]', '{"ack": "response", "uid": null, "burst": 1000, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "sqs", "description": null, "event_types": ["sqs.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 1000.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c12d-7dbb-a279-912f6d8d8b07', '2026-12-28 07:00:55.237981+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c12d7ef7ac4fea6bacb66a3d', 'sns', '[]', '{"ack": "response", "uid": null, "burst": 1000, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "sns", "description": null, "event_types": ["sns.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 1000.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c15c-7298-bcf2-cb4029984d4a', '2026-12-28 07:00:55.297913+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c15c7a7baddcbe7bafa33dd5', 'eventbridge', '[]', '{"ack": "response", "uid": null, "burst": 1000, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "eventbridge", "description": null, "event_types": ["eventbridge.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 1000.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c198-75c3-8a15-9f500a89c66d', '2026-12-28 07:00:55.349898+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c1987b24b20419e2bcebf782', 'kinesis', '[]', '{"ack": "response", "uid": null, "burst": 1000, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "kinesis", "description": null, "event_types": ["kinesis.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 1000.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c1d6-7ca6-bcc8-07226afbe845', '2026-12-28 07:00:55.414253+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c1d6770caa23850a7fd3c388', 's3', '[]', '{"ack": "response", "uid": null, "burst": 1000, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "s3", "description": null, "event_types": ["s3.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 1000.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c20a-77cf-8688-b675b524aeb6', '2026-12-28 07:00:55.46988+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c20a77a5bacab0ae0bd5f2b3', 'kafka', '[]', '{"ack": "response", "uid": null, "burst": 1000, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "kafka", "description": null, "event_types": ["kafka.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 1000.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c241-7a81-87d1-cf2b9cfda584', '2026-12-28 07:00:55.517847+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c2477c338f72860933afa961', 'rabbitmq', '[]', '{"ack": "response", "uid": null, "burst": 1000, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "rabbitmq", "description": null, "event_types": ["rabbitmq.*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 1000.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c293-700f-9455-a6976929f115', '2026-12-28 07:00:55.60335+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c2937025ab0f43eb507d235b', 'holds-skipped', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["skipping.event"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c2c5-7416-9102-1f4b5fc87b37', '2026-12-28 07:00:55.633817+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73c2937025ab0f43eb507d235b', 'holds-skipped', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-c302-7434-af08-ebf0434d815c', '2026-12-28 07:00:55.697298+00', 'acct_default', 'key:ops', 'acct_default', 'replay.create', 'rcv_01a2bb73c3027c0d9c7d3a866ea0045b', NULL, '[]', '{"mode": "recovery", "scope": "tenant", "since": "2020-01-01T00:00:00Z", "endpoint_id": "ep_01a2bb739bd57ed0b2c821b773489a42"}');
INSERT INTO public.audit VALUES ('01a2bb73-c497-7ac3-bd89-9a965c058070', '2026-12-28 07:00:56.117804+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2bb739f6f7438b50dafadc5178f0d', 'relay-rotating', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-c4c7-7f11-9302-e793ffb73b5b', '2026-12-28 07:00:56.156921+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2bb739f887e7bb475d51141d8a696', 'standard-rotating', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-c4f6-75a9-bb28-6d1fa199d4e6', '2026-12-28 07:00:56.204552+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2bb739f9f7c49bd7e28ac4c54cc55', 'stripe-rotating', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-c5e5-7cb3-8a9e-edcc394e9707', '2026-12-28 07:00:56.438934+00', 'acct_outbox', 'key:ops', 'acct_default', 'tenant.create', 'acct_outbox', 'Outbox', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-c602-71b7-8a6a-11424f02fdf9', '2026-12-28 07:00:56.461908+00', 'acct_outbox', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2bb73c60270429784b629154827e3', 'outbox', '[]', '{"ack": "response", "uid": null, "burst": 20, "retry": null, "filter": null, "method": "POST", "svix_id": null, "channels": [], "ordering": "none", "retry_on": "transient", "signature": "relay", "transport": "http", "description": null, "event_types": ["*"], "max_in_flight": 32, "when_disabled": "hold", "on_dead_letter": "block", "max_age_seconds": null, "rate_per_second": 10.0, "timeout_seconds": null, "success_statuses": [], "adaptive_concurrency": false, "disable_after_seconds": null}');
INSERT INTO public.audit VALUES ('01a2bb73-c638-71d2-8f4d-a129516f99cc', '2026-12-28 07:00:56.522546+00', 'acct_outbox', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2bb73c60270429784b629154827e3', 'outbox', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2bb73-c66a-7535-82b4-8814b0b85d78', '2026-12-28 07:00:56.570776+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2bb73c66a70f7b15698a012996c13', 'outbox', '[]', '{"scopes": ["operator"], "source": null}');

INSERT INTO public.commit_minutes VALUES ('2026-12-28 07:00:00+00', 85, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,2,1,1,3,3,2,4,0,4,1,4,6,0,2,5,5,9,5,8,3,4,4,0,3,2,1,0,1,0,1,0,0,0,0,0,0,0,0,0,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0}');
INSERT INTO public.console_sessions VALUES ('\x86bf3e43fdf01dc2f528c7af42534aef7a52ac13f49f69ff67affccbd359575f', '\x0000000000000000000000000000000000000000000000000000000000000000', NULL, '2026-12-28 07:00:34.968483+00', '2026-12-28 19:00:34.968483+00', '{"name": "admin@example.com", "role": {"claim": "groups", "scope": "admin", "value": "admin", "tenant": "acct_default"}, "issuer": "http://127.0.0.1:27336", "subject": "admin"}');
INSERT INTO public.customer_deletions VALUES ('acct_01a2bb73b2897a9ea1f1e82549d594f4', '2026-12-28 07:00:51.562802+00', 0, NULL);


INSERT INTO public.dead_letter_jobs VALUES ('01a2bb73-c45f-7aa1-8b96-87a78867ae46', 'acct_default', true, '{"type": null, "since": null, "until": "2026-12-28T07:00:55.700593Z", "reason": null, "receipt": null, "consumer": "bulk"}', 'user:admin', 'acct_default', 'running', 'null', 0, 1, '2026-12-28 07:00:56.032227+00', '2026-12-28 07:00:56.032227+00', 0, NULL, 'admin@example.com');
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'ordered', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'throwing', 'transformation_failed', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', '', 'no_route', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'bulk', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'discarded', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'exhausted', 'exhausted', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'recovered', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'redriven', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'rejected', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'skipping', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'disabled', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-28 07:00:00+00', 'removed', 'endpoint_removed', 1);

INSERT INTO public.deliveries VALUES ('01a2bb73-78e7-7f84-836b-284ed709ddd8', '01a2bb73-78e7-7f84-836b-284e36c6f08b', '01a2bb73-75db-7888-aae8-b32bc1bbdce3', 'acct_01a2bb736807764b87adfe97d64621d8', '2026-12-28', 'delivered', '2026-12-28 07:00:36.721772+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:36.792162+00', NULL, '2026-12-28 07:00:36.871959+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:36.834694+00', 42.53195, 1.158, 0.595, 0.016, 2.452391, 200, NULL, 'http://127.0.0.1:41587/shop', NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-7b21-7d6d-9c36-4085ad491d9b', '01a2bb73-7b21-7d6d-9c36-40859daa251c', '01a2bb73-7a91-7a29-93b5-8bfb48ce62ad', 'acct_01a2bb737a5e79a7b87a9d4abfe51348', '2026-12-28', 'delivered', '2026-12-28 07:00:37.294528+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:37.309391+00', NULL, '2026-12-28 07:00:37.328875+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:37.314928+00', 5.536734, 5.848, 0.104, 3.55, 10.00165, 200, '{"ok": true}', 'http://127.0.0.1:41587/svix', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-7c58-7212-a090-085688a3d59c', '01a2bb73-7c58-7212-a090-08562db32ac2', '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 'acct_default', '2026-12-28', 'dead', '2026-12-28 07:00:37.911119+00', 1, 0, 1, '2026-12-28 07:00:37.924935+00', NULL, NULL, '2026-12-28 07:00:37.924935+00', NULL, NULL, '2026-12-28 07:00:37.958033+00', 'permanent_failure', '422 (rejected): {"ok": true}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, -213895327106646908, 1798441219533999, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-7eb2-7db6-a496-56695d8af076', '01a2bb73-7eb2-7db6-a496-56691360982d', '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 'acct_default', '2026-12-28', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, -213895327106646908, 1798441219534000, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-7ee9-79b5-81c8-e6577f6408f6', '01a2bb73-7ee9-79b5-81c8-e657abe3eff7', '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 'acct_default', '2026-12-28', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, -213895327106646908, 1798441219534001, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-81a7-742e-94cd-705bce57db7a', '01a2bb73-81a7-742e-94cd-705ba001350b', '01a2bb73-80f4-74ce-a1e6-af4ac81de681', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:23:59.801298+00', 1, 0, 1, '2026-12-28 07:00:38.98693+00', NULL, NULL, '2026-12-28 07:00:38.98693+00', NULL, NULL, NULL, NULL, '503 (server_error)', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '[{"result": "transformed", "sha256": "d8560b7658c792bdded69837b055e2ed54708be6123b7bb4cc9fadf261ea091f", "attempt": 1, "revision": 1, "generation": 0}]');
INSERT INTO public.deliveries VALUES ('01a2bb73-8639-736b-9d3c-7918c03a7dff', '01a2bb73-8639-736b-9d3c-791859bc387d', '01a2bb73-8615-7d20-a479-21ec2a6ae851', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:40.130215+00', 1, 0, 1, '2026-12-28 07:00:40.158905+00', NULL, NULL, '2026-12-28 07:00:40.158905+00', NULL, '2026-12-28 07:00:40.198976+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '[{"result": "canceled", "sha256": null, "attempt": 1, "revision": 1, "generation": 0}]');
INSERT INTO public.deliveries VALUES ('01a2bb73-86ee-7d29-b1bb-a43311a28261', '01a2bb73-86ee-7d29-b1bb-a433b2c4c092', '01a2bb73-86c7-79bf-a621-4ee5407473e4', 'acct_default', '2026-12-28', 'dead', '2026-12-28 07:00:40.307613+00', 1, 0, 1, '2026-12-28 07:00:40.33981+00', NULL, NULL, '2026-12-28 07:00:40.33981+00', NULL, NULL, '2026-12-28 07:00:40.374304+00', 'transformation_failed', 'not sent: Error: no (line 1)', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '[{"result": "failed", "sha256": null, "attempt": 1, "revision": 1, "generation": 0}]');
INSERT INTO public.deliveries VALUES ('01a2bb73-88b3-7b4c-974d-7aa5cae7ee17', '01a2bb73-88b3-7b4c-974d-7aa5ad589ce5', '01a2bb73-888e-711d-80c6-9fe9811b1f75', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:40.761953+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:40.771499+00', NULL, '2026-12-28 07:00:40.819977+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:40.777307+00', 5.807921, 27.638218, 0.067, 4.341, 38.986454, 200, '{"ok": true}', 'http://127.0.0.1:41587/audience', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-8956-7789-8d69-a9124e8abc51', '01a2bb73-8956-7789-8d69-a912439f92b3', '01a2bb73-8949-7467-a493-bf87976df58a', 'acct_expiring', '2026-12-28', 'delivered', '2026-12-28 07:00:40.919912+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:40.935015+00', NULL, '2026-12-28 07:00:40.956373+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:40.940485+00', 5.470459, 3.415, 0.058, 8.669, 12.532599, 200, NULL, 'http://127.0.0.1:41587/expired', NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-91d1-7ce3-ad3a-19ccc9bf3548', '01a2bb73-91d1-7ce3-ad3a-19cc613e2363', '01a2bb73-91b4-70e5-9843-1cb53b67eea9', 'acct_expiring', '2026-12-28', 'pending', '2026-12-28 07:18:27.375258+00', 1, 0, 1, '2026-12-28 07:00:43.114871+00', NULL, NULL, '2026-12-28 07:00:43.114871+00', NULL, NULL, NULL, NULL, '503 (server_error)', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a328-7ca6-801b-f1fb05bd8e41', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '01a2bb73-9f1b-75ce-8c0d-b44a495e9050', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.529911+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', NULL, '2026-12-28 07:00:47.585032+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.55175+00', 3.063715, 1.826, 0.062, 10.876, 21.495014, 200, '{"ok": true}', 'http://127.0.0.1:41587/stripe', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-9789-788a-93b5-a48ba6f4c85e', '01a2bb73-9789-788a-93b5-a48bcb8773cb', '01a2bb73-9777-77bd-8caf-9c69a3be9cbd', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:45.197571+00', 2, 1, 1, '2026-12-28 07:00:45.304916+00', NULL, NULL, '2026-12-28 07:00:45.304916+00', NULL, '2026-12-28 07:00:45.367592+00', NULL, NULL, '422 (rejected): {"ok": true}', NULL, '2026-12-28 07:00:45.197571+00', NULL, NULL, NULL, NULL, NULL, true, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-9b88-7a5c-a6b8-59c47bb7563a', '01a2bb73-9b88-7a5c-a6b8-59c451c8d347', '01a2bb73-9b71-73b2-b57f-224f288d1b12', 'acct_default', '2026-12-28', 'dead', '2026-12-28 07:00:45.579334+00', 1, 0, 1, '2026-12-28 07:00:45.586346+00', NULL, NULL, '2026-12-28 07:00:45.586346+00', NULL, NULL, '2026-12-28 07:00:45.610459+00', 'permanent_failure', '422 (rejected): {"ok": true}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-9bf7-7eb2-ab12-1927f7623a20', '01a2bb73-9bf7-7eb2-ab12-19277b40d4ff', '01a2bb73-9bd5-7ed0-b2c8-21b773489a42', 'acct_default', '2026-12-28', 'dead', '2026-12-28 07:00:45.695732+00', 1, 0, 1, '2026-12-28 07:00:45.708825+00', NULL, NULL, '2026-12-28 07:00:45.708825+00', NULL, NULL, '2026-12-28 07:00:45.726672+00', 'permanent_failure', '410 (gone)', NULL, NULL, '2026-12-28 07:00:45.807349+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a289-7cc2-8978-9383bd28efee', '01a2bb73-a289-7cc2-8978-9383c4ba70b9', '01a2bb73-9fc0-73fe-b87a-3feb8c23f37c', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.426092+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.438519+00', NULL, '2026-12-28 07:00:47.460588+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.441255+00', 2.73569, 0.513, 0.066, 12.534, 13.546215, 200, '{"ok": true}', 'http://127.0.0.1:41587/customized', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a328-7ca6-801b-f1fb0f6a29f0', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '01a2bb73-9ee7-7a0b-b29a-355b4832083b', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.529911+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', NULL, '2026-12-28 07:00:47.585032+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.551855+00', 3.169212, 1.601, 0.081, 10.963, 21.495014, 200, '{"ok": true}', 'http://127.0.0.1:41587/relay', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a328-7ca6-801b-f1fb53d45a10', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '01a2bb73-9f02-7065-b1bf-e7b5129953cf', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.529911+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', NULL, '2026-12-28 07:00:47.598312+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.551904+00', 3.218033, 1.451, 0.084, 25.115, 35.88539, 200, '{"ok": true}', 'http://127.0.0.1:41587/standard', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a328-7ca6-801b-f1fb564d9bda', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '01a2bb73-9f3b-747d-ae96-fec3a561a3ab', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.529911+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', NULL, '2026-12-28 07:00:47.613807+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.551942+00', 3.256225, 1.397, 0.097, 26.751, 37.585114, 200, '{"ok": true}', 'http://127.0.0.1:41587/github', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a328-7ca6-801b-f1fbf153d9c6', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '01a2bb73-9f88-7e7b-b475-d51141d8a696', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.529911+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', NULL, '2026-12-28 07:00:47.623306+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.552018+00', 3.331536, 1.377, 0.038, 41.838, 53.147823, 200, '{"ok": true}', 'http://127.0.0.1:41587/standard-rotating', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a328-7ca6-801b-f1fbfc2e0ef7', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '01a2bb73-9f5a-7641-9b68-01252002b91c', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.529911+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', NULL, '2026-12-28 07:00:47.623306+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.55204+00', 3.354308, 1.311, 0.131, 41.887, 53.147823, 200, '{"ok": true}', 'http://127.0.0.1:41587/none', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a3a2-7225-961f-2adbe4a2d579', '01a2bb73-a3a2-7225-961f-2adb71d90ccf', '01a2bb73-a002-75db-a3da-3d62c669716c', 'acct_acme', '2026-12-28', 'delivered', '2026-12-28 07:00:47.656844+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.673629+00', NULL, '2026-12-28 07:00:47.684508+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.674961+00', 1.331612, 0.488, 0.066, 3.809, 4.762895, 200, '{"ok": true}', 'http://127.0.0.1:41587/acme-ledger', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a3ec-747c-a476-89fb051f10a9', '01a2bb73-a3ec-747c-a476-89fb22c4fd11', '01a2bb73-a02f-7bfb-8011-fe8ef3ab6f41', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.729172+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.74725+00', NULL, '2026-12-28 07:00:47.772484+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.752796+00', 5.546171, 10.621, 0.067, 4.48, 15.715215, 200, '{"id":"1","type":0,"content":"alert.raised\n```json\n{\n  \"n\": 1\n}\n```","webhook_id":"4711"}', 'http://127.0.0.1:64229/api/v10/webhooks/4711/***?wait=true', 'content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a3ec-747c-a476-89fbbfc61bb6', '01a2bb73-a3ec-747c-a476-89fb22c4fd11', '01a2bb73-a01a-74c2-ae77-62c42fcd768f', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.729172+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.74725+00', NULL, '2026-12-28 07:00:47.772484+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.754009+00', 6.758951, 1.031, 0.074, 4.438, 15.715215, 200, '{"ok":true,"result":{"message_id":1,"date":1798441247,"chat":{"id":"-1001","type":"supergroup"},"text":"alert.raised\n\n{\n  \"n\": 1\n}"}}', 'http://127.0.0.1:64229/bot***/sendMessage', 'content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a3ec-747c-a476-89fbee52bf16', '01a2bb73-a3ec-747c-a476-89fb22c4fd11', '01a2bb73-a049-71c3-9635-8d1e905f0621', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.729172+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.74725+00', NULL, '2026-12-28 07:00:47.772484+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.754126+00', 6.87574, 0.683, 0.036, 4.4, 15.715215, 200, 'ok', 'http://127.0.0.1:64229/services/T0123/B0456/***', NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a448-7eed-9a55-9d545552cbbb', '01a2bb73-a448-7eed-9a55-9d54ca9364c0', '01a2bb73-a439-788e-b1e5-d642961dc420', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.925796+00', 2, 1, 1, '2026-12-28 07:00:47.969854+00', NULL, NULL, '2026-12-28 07:00:47.969854+00', NULL, '2026-12-28 07:00:47.974884+00', NULL, NULL, '422 (rejected): {"ok": true}', NULL, '2026-12-28 07:00:47.925796+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a52e-7827-b147-b2017277d998', '01a2bb73-a52e-7827-b147-b201f6b6e6eb', '01a2bb73-a51f-75fa-8dd1-9de948e98625', 'acct_default', '2026-12-28', 'dead', '2026-12-28 07:00:48.05586+00', 1, 0, 1, '2026-12-28 07:00:48.072754+00', NULL, NULL, '2026-12-28 07:00:48.072754+00', NULL, NULL, '2026-12-28 07:00:48.086808+00', 'permanent_failure', '422 (rejected): {"ok": true}', NULL, NULL, '2026-12-28 07:00:48.151418+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a5c5-7e85-a3cf-c0d12b623740', '01a2bb73-a5c5-7e85-a3cf-c0d153d54a43', '01a2bb73-a5a8-7a31-ad1c-6a569514b464', 'acct_default', '2026-12-28', 'dead', '2026-12-28 07:00:48.294435+00', 2, 0, 2, '2026-12-28 07:00:48.229895+00', NULL, NULL, '2026-12-28 07:00:48.321809+00', NULL, NULL, '2026-12-28 07:00:48.333841+00', 'exhausted', '500 (server_error)', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a6bc-7c9d-b673-2da386bfc154', '01a2bb73-a6bc-7c9d-b673-2da32bcfe938', '01a2bb73-a69f-7fc3-b24b-1247690353cc', 'acct_default', '2026-12-28', 'dead', '2026-12-28 07:00:48.45552+00', 1, 0, 1, '2026-12-28 07:00:48.473878+00', NULL, NULL, '2026-12-28 07:00:48.473878+00', NULL, NULL, '2026-12-28 07:00:48.496728+00', 'permanent_failure', '422 (rejected): {"ok": true}', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a328-7ca6-801b-f1fb4b1f4d45', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '01a2bb73-9f6f-7438-b50d-afadc5178f0d', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.529911+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', NULL, '2026-12-28 07:00:47.598312+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.551882+00', 3.196293, 1.513, 0.08, 18.264, 28.965939, 200, '{"ok": true}', 'http://127.0.0.1:41587/relay-rotating', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a328-7ca6-801b-f1fb5d1a9ceb', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '01a2bb73-9f9f-7c49-bd7e-28ac4c54cc55', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.529911+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', NULL, '2026-12-28 07:00:47.613807+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.551966+00', 3.28036, 1.4, 0.087, 36.263, 47.400406, 200, '{"ok": true}', 'http://127.0.0.1:41587/stripe-rotating', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a328-7ca6-801b-f1fbe22fc38c', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '01a2bb73-9fc0-73fe-b87a-3feb8c23f37c', 'acct_default', '2026-12-28', 'delivered', '2026-12-28 07:00:47.529911+00', 1, 0, 1, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', NULL, '2026-12-28 07:00:47.613807+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.551989+00', 3.302842, 1.38, 0.091, 36.371, 47.400406, 200, '{"ok": true}', 'http://127.0.0.1:41587/customized', 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a7c2-76fc-94ef-478bf9106002', '01a2bb73-a7c2-76fc-94ef-478b9270ab04', '01a2bb73-a753-7bc7-a2c6-1a2e73957501', 'acct_default', '2026-12-28', 'dead', '2026-12-28 07:00:48.714675+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:48.874292+00', 'endpoint_removed', 'the endpoint was removed', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a8da-78cb-bcd3-70c498c5c36e', '01a2bb73-a8da-78cb-bcd3-70c4521e30fe', '01a2bb73-a85e-7d8e-92bb-c3f3e9a6580b', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:48.997125+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a940-721a-bc8b-5dd7674a277b', '01a2bb73-a940-721a-bc8b-5dd7d442f618', '01a2bb73-a8f8-77b5-914d-2d85b140a947', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:49.100897+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-a9a0-76a1-a9e4-309e31acd20d', '01a2bb73-a9a0-76a1-a9e4-309ed0af8193', '01a2bb73-a980-7c04-b593-bca52fc73acc', 'acct_default', '2026-12-28', 'dead', '2026-12-28 07:00:49.196356+00', 1, 0, 1, '2026-12-28 07:00:49.216433+00', NULL, NULL, '2026-12-28 07:00:49.216433+00', NULL, NULL, '2026-12-28 07:00:49.237892+00', 'permanent_failure', '410 (gone)', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aa19-7eb1-bcf1-3ab04e23f279', '01a2bb73-aa19-7eb1-bcf1-3ab0d029e14c', '01a2bb73-a980-7c04-b593-bca52fc73acc', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:49.306447+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aa69-7f53-9b01-af8717f2f526', '01a2bb73-aa69-7f53-9b01-af878886ad09', '01a2bb73-aa42-7801-9d7d-e8552a9cd020', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:21:42.957604+00', 1, 0, 1, '2026-12-28 07:00:49.414146+00', NULL, NULL, '2026-12-28 07:00:49.414146+00', NULL, NULL, NULL, NULL, '503 (server_error)', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ab27-71f3-89b3-4df2fe757ff5', '01a2bb73-ab27-71f3-89b3-4df2d38e8718', '01a2bb73-ab03-7d0b-80e0-6952b96c4a23', 'acct_default', '2026-12-28', 'in_flight', '2026-12-28 07:00:49.583077+00', 1, 0, 1, '2026-12-28 07:00:49.60407+00', NULL, NULL, '2026-12-28 07:00:49.60407+00', '2026-12-28 07:00:49.623007+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-abae-7733-9373-7e3c68bc2b57', '01a2bb73-abae-7733-9373-7e3c400ee8eb', '01a2bb73-ab9b-7004-81c0-90130d0cf68a', 'acct_default', '2026-12-28', 'in_flight', '2026-12-28 07:00:49.712787+00', 1, 0, 1, '2026-12-28 07:00:49.731859+00', '01a2bb73-abc0-7ec5-87ba-1c6e769c0497', '2026-12-28 07:02:49.731859+00', '2026-12-28 07:00:49.731859+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-abea-7ad1-838c-fa2c37f9be0c', '01a2bb73-abea-7ad1-838c-fa2c7cf15563', '01a2bb73-75db-7888-aae8-b32bc1bbdce3', 'acct_01a2bb736807764b87adfe97d64621d8', '2026-12-28', 'pending', '2026-12-28 07:00:49.772023+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ac09-70f9-907f-bbeccfa72b46', '01a2bb73-ac09-70f9-907f-bbec677d9f49', '01a2bb73-75db-7888-aae8-b32bc1bbdce3', 'acct_01a2bb736807764b87adfe97d64621d8', '2026-12-28', 'pending', '2026-12-28 07:00:49.805657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ac3b-7f2a-9838-d05a3a9415bb', '01a2bb73-ac3b-7f2a-9838-d05af3958349', '01a2bb73-7a91-7a29-93b5-8bfb48ce62ad', 'acct_01a2bb737a5e79a7b87a9d4abfe51348', '2026-12-28', 'pending', '2026-12-28 07:00:49.852149+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d7bd40b43d', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d741c009fa', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d79996e37a', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d789b4b34e', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d7d9e9089a', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d748b1a7df', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d7f1330493', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d77f7b1f67', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-85943ff56d1b', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-8594c1077489', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60b330018e2', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60b3ca29a7e', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a30158aa8eda', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06bfe09e3db', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90e01d4f1ae', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90edc8a59f6', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90ee11554a6', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90e424ca17f', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90e99f1113b', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90ed1a343b3', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90ee04fdd5e', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90ed5aab44a', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90e4eef9d9b', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af32-70c9-9c21-c90ea79b97c2', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.611373+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5ad647f2b70', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5adc35212ad', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5ad5677fa07', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5ad393df1b0', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5ad46583e38', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5ad1fc2335e', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5ad58c17e21', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5ad8e419785', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5ad75cb4fe5', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af46-7ec6-a615-c5ad9159bd83', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.631367+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c84b3b4053', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c8f38dca80', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c8cd961b9a', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c8b916ffa1', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c841201d6c', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c8eb28e32a', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c8a2bee246', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfe83ea3bb4', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfe027d56e8', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c85138470c', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c82f6c9912', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af5a-7264-a4b3-a7c83e3b1947', '01a2bb73-af5a-7264-a4b3-a7c86667706e', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.651438+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6e8f50cbf3', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6ed7f7e367', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6e4e2eafa8', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6e36f74233', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6ee34ece9a', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6ee9398e63', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6e95fd12fe', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6e76f6afe3', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6e83ba81d7', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af6b-76da-92e7-1a6e2d9a4d56', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'pending', '2026-12-28 07:00:50.668554+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d7cc51e59c', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae41-78b2-bfcb-e4d7e23a7e3d', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.375701+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfc0a91c52b', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfca19bb3c6', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfc56f7c944', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfc3d2c1999', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfcb2241089', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfc607f523c', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfc586cb521', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfcc3e8bb96', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfcecba1eaf', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae56-7039-a2de-6cfc3d4c096e', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.391494+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-646882a05450', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-646843a27b14', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-6468b88ccb46', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-6468a6516487', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-6468a3305712', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-6468af7b124e', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-64688dc61a6d', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-646860a9454f', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-64680095180d', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae5d-75b5-80bb-64686372b56f', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.397961+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-859426426451', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-85945c8eff19', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-85943a25b8c9', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-859457ebb298', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-85945ea2b197', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-85941b083913', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-85948ad11003', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae64-7889-9e32-8594c683b69b', '01a2bb73-ae64-7889-9e32-8594826bc884', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.411123+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec95a4461cf', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec930afea9a', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec9cbb5dde7', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec9acab6624', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec95314b683', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec9521a8b6b', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec9e17fd1f1', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec93adf140e', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec9c01fcabd', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae71-7a22-a095-eec903fc2b45', '01a2bb73-ae71-7a22-a095-eec9309605e8', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.425799+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cd160896fe', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cd7a2e9cac', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cd44b28477', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cdf5fdcb64', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cd2b863df8', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cd139eb5ec', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cd5ede42b5', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cd0a610327', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cd426da8c4', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae84-7d67-b8a2-b4cdfccd069b', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.436982+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-8628edf70cee', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-8628e084f136', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-8628ab68a603', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-8628c00d6429', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-8628fc3aba0f', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-8628d57e7be9', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-862857c3ace7', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-8628b5ef9f16', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-8628a6631050', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae8c-70a9-b976-8628bf8f57a7', '01a2bb73-ae8c-70a9-b976-8628212ec749', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.447606+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09ed7523ff9', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09e81a67a68', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09ec6180424', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09e539f4b4e', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09ef1078df3', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09ec8eb802f', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09e9d547f89', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09ebfa7053f', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09e0f6c456f', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ae98-76a4-bc5b-e09e07774b3c', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.460159+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60be33145b7', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60b9b23b9b5', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60b6d2c1426', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60b4d197cbf', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60bf4705e85', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60b7592f198', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60be6c19639', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aea8-709f-95fc-b60b38ecfe96', '01a2bb73-aea8-709f-95fc-b60be5742242', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.472837+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da6e0e05f40', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da6d74405f8', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da66b15308d', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da60dda6a0f', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da662607528', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da60bdaf731', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da63612fdfb', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da66732f63d', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da6fe2ad6ca', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeb4-7409-80a5-6da6f4a6692c', '01a2bb73-aeb4-7409-80a5-6da62fee1048', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.4907+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf5457647ed', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf5fe01bf96', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf55364d85b', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf5925085e8', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf540d686d6', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf5b76b7ef0', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf5d9366d28', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf5f895a9ca', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf53cbcb823', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aecc-701d-b031-0cf5a3c55c0e', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.508848+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0ada73ec228c', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0adae1fa5a92', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0ada24209202', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0ada44f2b778', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0ada73b8cd6b', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0adab7d674d9', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0ada8e16dded', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0adabbef4d4c', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0adabc68c15e', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed0-7528-99f0-0ada555b019c', '01a2bb73-aed0-7528-99f0-0ada79db523e', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.513819+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a30176834a92', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a3010d3d8a68', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a3012ed6e831', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a3018d264192', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a301307d72e3', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a301f62e6461', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a30123573bb2', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a301264c9f96', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aed8-73e5-b48a-a301a436686a', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.521002+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06b8a4eee2a', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06b7ac1104b', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06b8055d477', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06b5a04e668', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06bfc00dfd4', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06b481b2022', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06bb17f893f', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06bc4883aaa', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aedf-7a31-b3f5-a06b1a072760', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.535137+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0ea74b7e4f', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0ef5077113', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0e40ba2cd6', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0e94d9420d', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0e1670e11d', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0ed11d8ded', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0eb0c5564a', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0e3c378798', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0ed035f726', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aeea-7c5d-84cc-0c0e57b1e141', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.539657+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bb27164df0', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bbcb68861a', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bb6a972ac8', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bbfb107031', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bb275ccbe7', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bb4222d80c', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bbb4121f13', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bbf528994e', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bb4e2fc5d2', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aef4-722d-bc8d-48bb704ca0e0', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.548806+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-73015d5ab4c3', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-73011fd9143a', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-73019b6eb71a', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-730150023618', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-73019f6c95b4', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-7301285bb8c8', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-7301f20d3403', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-73014306f54d', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-7301cb261433', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-aefd-7634-995f-7301b00c410f', '01a2bb73-aefd-7634-995f-730132b10c19', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.558738+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfe7f4ec734', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfe76e889d7', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfe8c793dba', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfe783dfbc9', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfe78094986', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfed9c60774', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfe44ee257e', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af04-731c-a9e9-cbfe3559f772', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.577768+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa36b8634e8', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa334929f39', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa3f54fff8f', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa361506086', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa3d269428f', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa3a68abfb9', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa3eea8f9d0', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa3cffebb4a', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa3a6e26e35', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af17-7478-962c-cfa34886580c', '01a2bb73-af17-7478-962c-cfa3d03a2375', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.593774+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da4a986a3bd', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da45bae46b9', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da474164b22', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da4c2a8b267', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da499116b46', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da4651c4f82', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da460f6f857', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da467d9c6a1', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da47c39b0ca', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-af26-79a6-9bd3-5da477791532', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', '01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', 'dead', '2026-12-28 07:00:50.598845+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', 'erased', NULL, NULL, NULL, '2026-12-28 07:00:50.692022+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b2c7-7c27-baa3-8cd843f6b9c7', '01a2bb73-b2c7-7c27-baa3-8cd850787457', '01a2bb73-b2aa-7ccf-8933-f29d554c2a86', 'acct_01a2bb73b2897a9ea1f1e82549d594f4', '2026-12-28', 'pending', '2026-12-28 07:00:51.540434+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b304-7b65-8c5f-dfb4316928b9', '01a2bb73-b304-7b65-8c5f-dfb4098884b9', '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 'acct_default', '2026-12-28', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, -213895327106646908, 1798441219534025, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b367-7fe7-92b4-e8180e4de71b', '01a2bb73-b367-7fe7-92b4-e8185e94c9ab', '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 'acct_default', '2026-12-28', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 4879498512570951780, 1798441219534026, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b37b-7fb4-9d62-2aa661b0e749', '01a2bb73-b37b-7fb4-9d62-2aa6666050ff', '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 'acct_default', '2026-12-28', 'pending', '9000-01-01 00:00:00+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 4879498512570951780, 1798441219534027, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b467-744a-9903-cf849d6bd7fe', '01a2bb73-b467-744a-9903-cf84792b48d8', '01a2bb73-b447-7ddc-b5ef-30cb82c28569', 'acct_default', '2026-12-28', 'in_flight', '2026-12-28 07:00:51.947417+00', 1, 0, 1, '2026-12-28 07:00:51.979893+00', '01a2bb73-b488-7b31-a39c-a1619e4ae605', '2026-12-28 07:10:51.979893+00', '2026-12-28 07:00:51.979893+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b49e-7312-aa3b-897960f9e2cc', '01a2bb73-b49e-7312-aa3b-89794a07baea', '01a2bb73-b447-7ddc-b5ef-30cb82c28569', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:51.999049+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b4e6-7830-bbd6-d04c8dc4fcb8', '01a2bb73-b4e6-7830-bbd6-d04c7f071e3a', '01a2bb73-b4bf-7425-a4f3-326f2dbd2092', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:52.075184+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b4f5-7151-904d-19c149d152b0', '01a2bb73-b4f5-7151-904d-19c1329da744', '01a2bb73-b4bf-7425-a4f3-326f2dbd2092', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:52.086656+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b503-780f-ba68-d60a21a23363', '01a2bb73-b503-780f-ba68-d60a198b0de4', '01a2bb73-b4bf-7425-a4f3-326f2dbd2092', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:52.102173+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b58f-734f-9b73-56cffedcc5e8', '01a2bb73-b58f-734f-9b73-56cffff8d241', '01a2bb73-b57b-7c05-8591-bc1d70c0aa20', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:52.243713+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b5ef-72c7-9be2-1126468e1bde', '01a2bb73-b5ef-72c7-9be2-11266e49fadc', '01a2bb73-b5ac-7637-ae86-93dc9984f0cb', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:52.346628+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b5ef-72c7-9be2-112613b7c6c8', '01a2bb73-b5ef-72c7-9be2-11266e49fadc', '01a2bb73-b5d2-71ac-a2f2-795ccfe041a9', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:52.346628+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b649-71cf-a8d8-92aeb1f2f742', '01a2bb73-b649-71cf-a8d8-92ae05389e67', '01a2bb73-b629-7036-88ee-dff4c1a3cfcb', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:52.431614+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b69c-7366-a946-60d032038438', '01a2bb73-b69c-7366-a946-60d06a4560da', '01a2bb73-b676-7d3a-bf84-346e6b36fb4b', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:52.511734+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b8f6-7bdf-b2a0-2f35287f9874', '01a2bb73-b8f6-7bdf-b2a0-2f3573caba20', '01a2bb73-b6cd-7918-b42e-35824424be2b', 'acct_01a2bb7368857971a265f7398c7db21c', '2026-12-28', 'pending', '2026-12-28 07:00:53.122882+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-b9ef-7475-bec1-9f5760ec2f73', '01a2bb73-b9ef-7475-bec1-9f570ec6417c', '01a2bb73-b972-7fa8-ba31-fd3ef26514ce', 'acct_01a2bb7368857971a265f7398c7db21c', '2026-12-28', 'pending', '2026-12-28 07:00:53.360479+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-ba83-7598-a164-fd65e1449a20', '01a2bb73-ba83-7598-a164-fd651d504aae', '01a2bb73-ba47-7a97-9634-dad250766e72', 'acct_vendors', '2026-12-28', 'pending', '2026-12-28 07:00:53.520377+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-bf52-7e35-8fc0-bf56ac5c1ba8', '01a2bb73-bf52-7e35-8fc0-bf56dd2f887d', '01a2bb73-888e-711d-80c6-9fe9811b1f75', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:54.749792+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c0a4-77ac-84bf-b7e0c4d53469', '01a2bb73-c0a4-77ac-84bf-b7e007005e95', '01a2bb73-c032-7e6f-bb3a-cc81011f1459', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:55.083375+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c0a4-77ac-84bf-b7e0436a1125', '01a2bb73-c0a4-77ac-84bf-b7e007005e95', '01a2bb73-bf8f-79f0-8ad5-17fc454154e5', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:55.083375+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c277-73a8-a97b-b73820283e72', '01a2bb73-c277-73a8-a97b-b7387be2b211', '01a2bb73-c0e8-730a-9127-282ee834f598', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:55.549798+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c2dd-763c-9ff8-24b77ba606cb', '01a2bb73-c2dd-763c-9ff8-24b7023a8bcd', '01a2bb73-c293-7025-ab0f-43eb507d235b', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:55.663752+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c51c-7357-8e4d-06dba09a522a', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '01a2bb73-9f5a-7641-9b68-01252002b91c', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.224661+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c51c-7357-8e4d-06dbda42b952', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '01a2bb73-9f88-7e7b-b475-d51141d8a696', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.224661+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c51c-7357-8e4d-06db52de1c9c', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '01a2bb73-9f02-7065-b1bf-e7b5129953cf', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.224661+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c51c-7357-8e4d-06db9b29eda0', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '01a2bb73-9f3b-747d-ae96-fec3a561a3ab', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.224661+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c51c-7357-8e4d-06db1be72d24', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '01a2bb73-9f1b-75ce-8c0d-b44a495e9050', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.224661+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c51c-7357-8e4d-06dbad3c7a66', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '01a2bb73-9ee7-7a0b-b29a-355b4832083b', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.224661+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c51c-7357-8e4d-06db74b61e19', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '01a2bb73-9f9f-7c49-bd7e-28ac4c54cc55', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.224661+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c51c-7357-8e4d-06dbc08ae662', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '01a2bb73-9fc0-73fe-b87a-3feb8c23f37c', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.224661+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c51c-7357-8e4d-06db6d37aa68', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '01a2bb73-9f6f-7438-b50d-afadc5178f0d', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.224661+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c53d-740f-8fa0-a5c9bb7cff32', '01a2bb73-c53d-740f-8fa0-a5c94fe484d3', '01a2bb73-9f5a-7641-9b68-01252002b91c', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.258141+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c53d-740f-8fa0-a5c9d9816e01', '01a2bb73-c53d-740f-8fa0-a5c94fe484d3', '01a2bb73-9f02-7065-b1bf-e7b5129953cf', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.258141+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c53d-740f-8fa0-a5c9551e122f', '01a2bb73-c53d-740f-8fa0-a5c94fe484d3', '01a2bb73-9f3b-747d-ae96-fec3a561a3ab', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.258141+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c53d-740f-8fa0-a5c972e79157', '01a2bb73-c53d-740f-8fa0-a5c94fe484d3', '01a2bb73-9f1b-75ce-8c0d-b44a495e9050', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.258141+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c53d-740f-8fa0-a5c941416b09', '01a2bb73-c53d-740f-8fa0-a5c94fe484d3', '01a2bb73-9ee7-7a0b-b29a-355b4832083b', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.258141+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c56f-75b1-bdc9-616e15786581', '01a2bb73-c56f-75b1-bdc9-616ea55b9dc6', '01a2bb73-9f5a-7641-9b68-01252002b91c', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.305782+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c56f-75b1-bdc9-616ed8892024', '01a2bb73-c56f-75b1-bdc9-616ea55b9dc6', '01a2bb73-9f02-7065-b1bf-e7b5129953cf', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.305782+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c56f-75b1-bdc9-616ee86cf0e9', '01a2bb73-c56f-75b1-bdc9-616ea55b9dc6', '01a2bb73-9f3b-747d-ae96-fec3a561a3ab', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.305782+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c56f-75b1-bdc9-616ee24c6017', '01a2bb73-c56f-75b1-bdc9-616ea55b9dc6', '01a2bb73-9f1b-75ce-8c0d-b44a495e9050', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.305782+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c56f-75b1-bdc9-616ed6d83fc1', '01a2bb73-c56f-75b1-bdc9-616ea55b9dc6', '01a2bb73-9ee7-7a0b-b29a-355b4832083b', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.305782+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c5ab-78c6-9eaa-12587dbe2e1b', '01a2bb73-c5ab-78c6-9eaa-1258b95bae3b', '01a2bb73-a002-75db-a3da-3d62c669716c', 'acct_acme', '2026-12-28', 'pending', '2026-12-28 07:00:56.367866+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c5d9-7b1c-96dc-e75b7262d73a', '01a2bb73-c5d9-7b1c-96dc-e75bc6f96cfe', '01a2bb73-a01a-74c2-ae77-62c42fcd768f', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.410463+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c5d9-7b1c-96dc-e75b878bee4e', '01a2bb73-c5d9-7b1c-96dc-e75bc6f96cfe', '01a2bb73-a02f-7bfb-8011-fe8ef3ab6f41', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.410463+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c5d9-7b1c-96dc-e75b29b53b33', '01a2bb73-c5d9-7b1c-96dc-e75bc6f96cfe', '01a2bb73-a049-71c3-9635-8d1e905f0621', 'acct_default', '2026-12-28', 'pending', '2026-12-28 07:00:56.410463+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2bb73-c85d-7e5f-8261-b15ed28fade1', '01a2bb73-c85d-7e5f-8261-b15e772bc0b2', '01a2bb73-c602-7042-9784-b629154827e3', 'acct_outbox', '2026-12-28', 'pending', '2026-12-28 07:00:57.066989+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-7c58-7212-a090-085688a3d59c', '2026-12-28 07:00:37.926352+00', '01a2bb73-7da4-756e-ab60-ad049f9ca3ee', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 1.417243, 0.618, 0.07, 2.406, 3.6064, 'http://127.0.0.1:41587/ordered', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:37 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-81a7-742e-94cd-705bce57db7a', '2026-12-28 07:00:39.643685+00', '01a2bb73-81c9-7c11-b20f-9076fa39677f', 1, 0, 'retryable', '503 (server_error)', NULL, 503, NULL, '{"ok": true}', 656.7545, 10.008, 2.384, 0.024, 17.156322, 'http://127.0.0.1:41587/pinned', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:39 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-8639-736b-9d3c-7918c03a7dff', '2026-12-28 07:00:40.158905+00', '01a2bb73-865e-7a21-8cf5-65feedabee07', 1, 0, 'success', 'not sent: canceled by the transformation', NULL, NULL, NULL, '', 0, NULL, NULL, NULL, 0, 'http://127.0.0.1:41587/canceled', false, NULL);
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-86ee-7d29-b1bb-a43311a28261', '2026-12-28 07:00:40.33981+00', '01a2bb73-8703-749f-895b-10bdc7fdefd6', 1, 0, 'permanent', 'not sent: Error: no (line 1)', NULL, NULL, NULL, '', 0, NULL, NULL, NULL, 0, 'http://127.0.0.1:41587/throwing', false, NULL);
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-91d1-7ce3-ad3a-19ccc9bf3548', '2026-12-28 07:00:43.116172+00', '01a2bb73-91e9-70d9-8c07-562579593a51', 1, 0, 'retryable', '503 (server_error)', NULL, 503, NULL, '{"ok": true}', 1.301286, 0.614, 0.065, 5.296, 7.49029, 'http://127.0.0.1:41587/reported', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:43 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-9789-788a-93b5-a48ba6f4c85e', '2026-12-28 07:00:44.577794+00', '01a2bb73-979f-7386-bd49-9f56fb18150e', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 1.12697, 0.513, 0.067, 4.402, 5.375251, 'http://127.0.0.1:41587/recovered', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:44 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-9789-788a-93b5-a48ba6f4c85e', '2026-12-28 07:00:45.304991+00', '01a2bb73-9a72-7208-89e3-bd6e69dc1e70', 2, 1, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 0.07511, 0.601, 0.065, 5.04, 6.027682, 'http://127.0.0.1:41587/recovered', false, 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-9b88-7a5c-a6b8-59c47bb7563a', '2026-12-28 07:00:45.589322+00', '01a2bb73-9b8f-7625-84e9-6ac18ed422bc', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 2.975579, 2.949, 1.011, 0.013, 4.379107, 'http://127.0.0.1:41587/bulk', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:45 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-9bf7-7eb2-ab12-1927f7623a20', '2026-12-28 07:00:45.709978+00', '01a2bb73-9c0a-73ee-bced-d13870e1e55a', 1, 0, 'permanent', '410 (gone)', NULL, 410, NULL, '{"ok": true}', 1.15341, 0.723, 0.069, 2.322, 11.365003, 'http://127.0.0.1:41587/skipping', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:45 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-a448-7eed-9a55-9d545552cbbb', '2026-12-28 07:00:47.840448+00', '01a2bb73-a45a-71f5-90bb-365742d73db4', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 2.689014, 7.574, 0.104, 2.008, 10.167381, 'http://127.0.0.1:41587/redriven', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:47 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-a448-7eed-9a55-9d545552cbbb', '2026-12-28 07:00:47.969898+00', '01a2bb73-a4de-75ce-8391-875aded208a7', 2, 1, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 0.044463, 0.462, 0.058, 1.534, 2.240554, 'http://127.0.0.1:41587/redriven', false, 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-a52e-7827-b147-b2017277d998', '2026-12-28 07:00:48.076755+00', '01a2bb73-a547-7649-aaf8-9216bbd9cefc', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 4.001179, 0.63, 0.072, 2.601, 5.404306, 'http://127.0.0.1:41587/discarded', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:48 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-a5c5-7e85-a3cf-c0d12b623740', '2026-12-28 07:00:48.234109+00', '01a2bb73-a5de-7ff2-bc56-d895cb10058c', 1, 0, 'retryable', '500 (server_error)', NULL, 500, NULL, '{"ok": true}', 4.214018, 1.045, 0.082, 0.643, 2.134575, 'http://127.0.0.1:41587/exhausted', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:48 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-a5c5-7e85-a3cf-c0d12b623740', '2026-12-28 07:00:48.321886+00', '01a2bb73-a63c-762f-a83b-c25e7df2a250', 2, 0, 'retryable', '500 (server_error)', NULL, 500, NULL, '{"ok": true}', 0.076604, 0.72, 0.077, 2.417, 3.523665, 'http://127.0.0.1:41587/exhausted', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:48 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-a6bc-7c9d-b673-2da386bfc154', '2026-12-28 07:00:48.47567+00', '01a2bb73-a6d6-73f6-a4b3-b6b0acb2ee5a', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 1.792345, 6.739, 0.133, 7.842, 15.280753, 'http://127.0.0.1:41587/rejected', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:48 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-a9a0-76a1-a9e4-309e31acd20d', '2026-12-28 07:00:49.225429+00', '01a2bb73-a9bf-7515-b699-956ea9dea508', 1, 0, 'permanent', '410 (gone)', NULL, 410, NULL, '{"ok": true}', 8.996079, 1.464, 0.08, 0.714, 2.641554, 'http://127.0.0.1:41587/disabled', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:49 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-aa69-7f53-9b01-af8717f2f526', '2026-12-28 07:00:49.417365+00', '01a2bb73-aa82-7b4c-83ac-7411785e7a0f', 1, 0, 'retryable', '503 (server_error)', NULL, 503, NULL, '{"ok": true}', 3.219166, 0.553, 0.074, 3.212, 4.203778, 'http://127.0.0.1:41587/retrying', false, 'server: BaseHTTP/0.6 Python/3.11.2
date: Mon, 28 Dec 2026 07:00:49 GMT
content-type: application/json
content-length: 12');
INSERT INTO public.delivery_attempts_20261228 VALUES ('01a2bb73-ab27-71f3-89b3-4df2fe757ff5', '2026-12-28 07:00:49.609231+00', '01a2bb73-ab3e-7a02-bc79-21ef4a093804', 1, 0, 'success', '200 (accepted)', NULL, 200, NULL, '{"ok": true}', 5.1606, 2.156, 0.076, 8.712, 11.39021, 'http://127.0.0.1:41587/explicit-ack', false, 'server: BaseHTTP/0.6 Python/3.11.2
content-type: application/json');















INSERT INTO public.disabled_periods VALUES ('01a2bb73-9bd5-7ed0-b2c8-21b773489a42', '2026-12-28 07:00:45.752581+00', NULL, 'gone', 'the endpoint returned 410 Gone', true, false, '[1798441219534014,)');
INSERT INTO public.disabled_periods VALUES ('01a2bb73-a980-7c04-b593-bca52fc73acc', '2026-12-28 07:00:49.241332+00', NULL, 'gone', 'the endpoint returned 410 Gone', false, false, '[1798441219534039,)');

INSERT INTO public.email_recipients VALUES ('acct_expiring', 'ops@example.org', '{"01a2bb73-91b4-70e5-9843-1cb53b67eea9": null}', '577610fa-4799-381c-4478-2208044a0e46', '2026-12-28 03:00:44.274361+00', '2026-12-28 08:00:44.274361+00', 0, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-ba47-7a97-9634-dad250766e72', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-75db-7888-aae8-b32bc1bbdce3', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:36.792162+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:36.792162+00', '2026-12-28 07:00:36.871959+00', '2026-12-28 07:00:35.721772+00', 1798441237, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-bf8f-79f0-8ad5-17fc454154e5', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-7a91-7a29-93b5-8bfb48ce62ad', 'closed', 0, 0, NULL, NULL, NULL, NULL, 99999, '2026-12-28 07:00:37.309391+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:37.309391+00', '2026-12-28 07:00:37.328875+00', '2026-12-28 07:00:36.294528+00', 1798441237, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c032-7e6f-bb3a-cc81011f1459', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c073-76fb-b754-69bc45ae27bb', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c0e8-730a-9127-282ee834f598', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c12d-7ef7-ac4f-ea6bacb66a3d', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c15c-7a7b-addc-be7bafa33dd5', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c198-7b24-b204-19e2bcebf782', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c1d6-770c-aa23-850a7fd3c388', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c20a-77a5-baca-b0ae0bd5f2b3', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-80f4-74ce-a1e6-af4ac81de681', 'closed', 1, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:38.98693+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:38.98693+00', NULL, '2026-12-28 07:00:37.970325+00', 1798441239, NULL, NULL, 0, NULL, '2026-12-28 07:00:39.697003+00', 1, '01a2bb73-81a7-742e-94cd-705bce57db7a', NULL, NULL, '2026-12-28 07:00:39.697003+00', NULL, NULL, false, NULL, NULL, '2026-12-28 07:00:39.697003+00', 'http_503');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c247-7c33-8f72-860933afa961', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-8615-7d20-a479-21ec2a6ae851', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:40.158905+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:40.158905+00', NULL, '2026-12-28 07:00:39.130215+00', 1798441240, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c293-7025-ab0f-43eb507d235b', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-c602-7042-9784-b629154827e3', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-86c7-79bf-a621-4ee5407473e4', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:40.33981+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:40.33981+00', NULL, '2026-12-28 07:00:39.307613+00', 1798441240, NULL, NULL, 0, NULL, '2026-12-28 07:00:40.374304+00', 1, '01a2bb73-86ee-7d29-b1bb-a43311a28261', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:40.374304+00', 'transformation_failed');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-888e-711d-80c6-9fe9811b1f75', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:40.771499+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:40.771499+00', '2026-12-28 07:00:40.819977+00', '2026-12-28 07:00:39.761953+00', 1798441241, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-8949-7467-a493-bf87976df58a', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:40.935015+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:40.935015+00', '2026-12-28 07:00:40.956373+00', '2026-12-28 07:00:39.919912+00', 1798441241, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-91b4-70e5-9843-1cb53b67eea9', 'closed', 1, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:43.114871+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:43.114871+00', NULL, '2026-12-28 07:00:42.100116+00', 1798441243, NULL, NULL, 0, NULL, '2026-12-28 07:00:43.128119+00', 1, '01a2bb73-91d1-7ce3-ad3a-19ccc9bf3548', NULL, NULL, '2026-12-28 07:00:43.128119+00', NULL, NULL, false, NULL, NULL, '2026-12-28 07:00:43.128119+00', 'http_503');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:37.924935+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:37.924935+00', '2026-12-28 07:00:37.958033+00', '2026-12-28 07:00:36.911119+00', 1798441238, NULL, NULL, 0, NULL, '2026-12-28 07:00:37.958033+00', 1, '01a2bb73-7c58-7212-a090-085688a3d59c', '2026-12-28 07:00:48.047565+00', NULL, '2026-12-28 07:00:37.958033+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:37.958033+00', 'http_422');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9fc0-73fe-b87a-3feb8c23f37c', 'closed', 0, 0, NULL, NULL, NULL, NULL, 7, '2026-12-28 07:00:47.548686+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', '2026-12-28 07:00:46.529911+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9777-77bd-8caf-9c69a3be9cbd', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:45.304916+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:44.593788+00', '2026-12-28 07:00:44.197571+00', 1798441245, '2026-12-28 07:00:45.197571+00', '2026-12-28 07:00:45.197572+00', 1, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:44.593788+00', NULL, NULL, NULL, '2026-12-28 07:00:45.367592+00', NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9b71-73b2-b57f-224f288d1b12', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:45.586346+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:45.586346+00', '2026-12-28 07:00:45.610459+00', '2026-12-28 07:00:44.579334+00', 1798441246, NULL, NULL, 0, NULL, '2026-12-28 07:00:45.610459+00', 1, '01a2bb73-9b88-7a5c-a6b8-59c47bb7563a', NULL, NULL, '2026-12-28 07:00:45.610459+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:45.610459+00', 'http_422');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9bd5-7ed0-b2c8-21b773489a42', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:45.708825+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:45.708825+00', NULL, '2026-12-28 07:00:44.695732+00', 1798441246, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:45.726672+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:45.726672+00', 'http_410');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9f1b-75ce-8c0d-b44a495e9050', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.548686+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', '2026-12-28 07:00:47.585032+00', '2026-12-28 07:00:46.529911+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9ee7-7a0b-b29a-355b4832083b', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.548686+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', '2026-12-28 07:00:47.585032+00', '2026-12-28 07:00:46.529911+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9f02-7065-b1bf-e7b5129953cf', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.548686+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', '2026-12-28 07:00:47.598312+00', '2026-12-28 07:00:46.529911+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9f6f-7438-b50d-afadc5178f0d', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.548686+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', '2026-12-28 07:00:47.598312+00', '2026-12-28 07:00:46.529911+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9f3b-747d-ae96-fec3a561a3ab', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.548686+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', '2026-12-28 07:00:47.613807+00', '2026-12-28 07:00:46.529911+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9f9f-7c49-bd7e-28ac4c54cc55', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.548686+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', '2026-12-28 07:00:47.613807+00', '2026-12-28 07:00:46.529911+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9f5a-7641-9b68-01252002b91c', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.548686+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', '2026-12-28 07:00:47.623306+00', '2026-12-28 07:00:46.529911+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-9f88-7e7b-b475-d51141d8a696', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.548686+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.548686+00', '2026-12-28 07:00:47.623306+00', '2026-12-28 07:00:46.529911+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a002-75db-a3da-3d62c669716c', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.673629+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.673629+00', '2026-12-28 07:00:47.684508+00', '2026-12-28 07:00:46.656844+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a05b-7563-8803-cd6fbbe72473', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a07f-7a3a-9fe7-bc5d673d4389', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a01a-74c2-ae77-62c42fcd768f', 'closed', 0, 0, NULL, NULL, NULL, NULL, 9, '2026-12-28 07:00:47.74725+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.74725+00', '2026-12-28 07:00:47.772484+00', '2026-12-28 07:00:46.729172+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a02f-7bfb-8011-fe8ef3ab6f41', 'closed', 0, 0, NULL, NULL, NULL, NULL, 9, '2026-12-28 07:00:47.74725+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.74725+00', '2026-12-28 07:00:47.772484+00', '2026-12-28 07:00:46.729172+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a049-71c3-9635-8d1e905f0621', 'closed', 0, 0, NULL, NULL, NULL, NULL, 9, '2026-12-28 07:00:47.74725+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.74725+00', '2026-12-28 07:00:47.772484+00', '2026-12-28 07:00:46.729172+00', 1798441248, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-aa42-7801-9d7d-e8552a9cd020', 'closed', 1, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:49.414146+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:49.414146+00', NULL, '2026-12-28 07:00:48.397776+00', 1798441249, NULL, NULL, 0, NULL, '2026-12-28 07:00:49.423965+00', 1, '01a2bb73-aa69-7f53-9b01-af8717f2f526', NULL, NULL, '2026-12-28 07:00:49.423965+00', NULL, NULL, false, NULL, NULL, '2026-12-28 07:00:49.423965+00', 'http_503');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a5a8-7a31-ad1c-6a569514b464', 'closed', 2, 0, NULL, NULL, NULL, NULL, 18.91914, '2026-12-28 07:00:48.321809+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:48.321809+00', NULL, '2026-12-28 07:00:47.294435+00', 1798441248, NULL, NULL, 0, NULL, '2026-12-28 07:00:48.24225+00', 2, '01a2bb73-a5c5-7e85-a3cf-c0d12b623740', NULL, NULL, '2026-12-28 07:00:48.333841+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:48.24225+00', 'http_500');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a439-788e-b1e5-d642961dc420', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:47.969854+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.858996+00', '2026-12-28 07:00:46.925796+00', 1798441248, '2026-12-28 07:00:47.925796+00', '2026-12-28 07:00:47.925797+00', 1, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.858996+00', NULL, NULL, NULL, '2026-12-28 07:00:47.974884+00', NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a51f-75fa-8dd1-9de948e98625', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:48.072754+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:48.072754+00', '2026-12-28 07:00:48.086808+00', '2026-12-28 07:00:47.05586+00', 1798441248, NULL, NULL, 0, NULL, '2026-12-28 07:00:48.086808+00', 1, '01a2bb73-a52e-7827-b147-b2017277d998', NULL, NULL, '2026-12-28 07:00:48.086808+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:48.086808+00', 'http_422');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a69f-7fc3-b24b-1247690353cc', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:48.473878+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:48.473878+00', '2026-12-28 07:00:48.496728+00', '2026-12-28 07:00:47.45552+00', 1798441248, NULL, NULL, 0, NULL, '2026-12-28 07:00:48.496728+00', 1, '01a2bb73-a6bc-7c9d-b673-2da386bfc154', NULL, NULL, '2026-12-28 07:00:48.496728+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:48.496728+00', 'http_422');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a753-7bc7-a2c6-1a2e73957501', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:48.730661+00', 'paused', NULL, NULL, NULL, 1798441249, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a85e-7d8e-92bb-c3f3e9a6580b', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:49.017898+00', 'paused', NULL, NULL, NULL, 1798441249, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a8f8-77b5-914d-2d85b140a947', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:49.12422+00', 'paused', NULL, NULL, NULL, 1798441249, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-a980-7c04-b593-bca52fc73acc', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:49.216433+00', NULL, NULL, '2026-12-28 07:00:49.33776+00', 'paused', '2026-12-28 07:00:49.216433+00', NULL, '2026-12-28 07:00:48.196356+00', 1798441249, NULL, NULL, 0, NULL, '2026-12-28 07:00:49.237892+00', 1, '01a2bb73-a9a0-76a1-a9e4-309e31acd20d', NULL, NULL, '2026-12-28 07:00:49.237892+00', NULL, NULL, NULL, NULL, NULL, '2026-12-28 07:00:49.237892+00', 'http_410');
INSERT INTO public.endpoint_state VALUES ('01a2bb73-ab03-7d0b-80e0-6952b96c4a23', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:49.60407+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:49.60407+00', '2026-12-28 07:00:49.623007+00', '2026-12-28 07:00:48.583077+00', 1798441250, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-ab9b-7004-81c0-90130d0cf68a', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-28 07:00:49.731859+00', NULL, NULL, NULL, NULL, '2026-12-28 07:00:49.731859+00', NULL, '2026-12-28 07:00:48.712787+00', 1798441250, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-acc1-7308-89bf-0203688d2516', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-ad21-78ff-8fdc-8355f3631800', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-adaf-7168-bd53-872fa5464621', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-add4-79c4-89ae-be166bf24426', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-adfb-773f-a115-866339f5ed1a', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-ae1d-73b5-b601-526f9a6348df', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b2aa-7ccf-8933-f29d554c2a86', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b447-7ddc-b5ef-30cb82c28569', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b4bf-7425-a4f3-326f2dbd2092', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b518-729a-a2ec-0d5886013def', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b564-7123-a5be-abd4abb3d860', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b57b-7c05-8591-bc1d70c0aa20', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b5ac-7637-ae86-93dc9984f0cb', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b5d2-71ac-a2f2-795ccfe041a9', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b629-7036-88ee-dff4c1a3cfcb', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b676-7d3a-bf84-346e6b36fb4b', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b6cd-7918-b42e-35824424be2b', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoint_state VALUES ('01a2bb73-b972-7fa8-ba31-fd3ef26514ce', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-75db-7888-aae8-b32bc1bbdce3', 'acct_01a2bb736807764b87adfe97d64621d8', 'shop', 'http://127.0.0.1:41587/shop', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'active', NULL, '01a2bb73-75db-7ee3-8d38-9a5610e9e501', NULL, NULL, 1, '2026-12-28 07:00:35.9321+00', '2026-12-28 07:00:35.9321+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9777-77bd-8caf-9c69a3be9cbd', 'acct_default', 'recovered', 'http://127.0.0.1:41587/recovered', 'http', '{recovered.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-9777-7745-aaaf-f32343be3ae8', NULL, NULL, 1, '2026-12-28 07:00:44.537799+00', '2026-12-28 07:00:44.537799+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-7a91-7a29-93b5-8bfb48ce62ad', 'acct_01a2bb737a5e79a7b87a9d4abfe51348', '127.0.0.1-064227', 'http://127.0.0.1:41587/svix', 'http', '{*}', 100000, 100000, 256, 30, '{"preset": "svix"}', 'response', 'svix', '{"X-Api-Key": "***"}', 'active', NULL, '01a2bb73-7a92-73e3-a1d7-3b934b9b70a3', NULL, NULL, 1, '2026-12-28 07:00:37.139818+00', '2026-12-28 07:00:37.139818+00', NULL, NULL, 'all', '{}', 'POST', NULL, '{}', NULL, NULL, 'c8bbf50b-9556-439e-9211-3b8bc78110b8', true, NULL, 432000, 'skip', NULL, false, '{}', '{eu}', 'eu', 'ep_1srOrx2ZWZBpBUvZwXKQmoEYga2', 'none', 'block', '{"gaps": ["header"], "source": "cloud", "version": "2026-01-01T00:00:00Z", "writtenAt": "2026-12-28T07:00:37.139818+00:00", "importedAt": "2026-12-28T07:00:37.139818+00:00"}', NULL, NULL, true, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 'acct_default', 'ordered', 'http://127.0.0.1:41587/ordered', 'http', '{step.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-7c3f-7f35-a13a-dae3b2ed3b72', NULL, NULL, 1, '2026-12-28 07:00:37.569897+00', '2026-12-28 07:00:37.569897+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'key', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9b71-73b2-b57f-224f288d1b12', 'acct_default', 'bulk', 'http://127.0.0.1:41587/bulk', 'http', '{bulk.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-9b71-726d-ab51-cf6d20f4e470', NULL, NULL, 1, '2026-12-28 07:00:45.557801+00', '2026-12-28 07:00:45.557801+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-80f4-74ce-a1e6-af4ac81de681', 'acct_default', 'pinned', 'http://127.0.0.1:41587/pinned', 'http', '{pinned.event}', 10, 20, 32, NULL, '{"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}', 'response', 'relay', '{}', 'active', NULL, '01a2bb73-80f4-7011-8450-e6a3ba771ad1', NULL, NULL, 2, '2026-12-28 07:00:38.794086+00', '2026-12-28 07:00:39.995099+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 2, true);
INSERT INTO public.endpoints VALUES ('01a2bb73-8615-7d20-a479-21ec2a6ae851', 'acct_default', 'canceled', 'http://127.0.0.1:41587/canceled', 'http', '{canceled.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-8615-7184-8631-a5eed93f4fab', NULL, NULL, 1, '2026-12-28 07:00:40.089777+00', '2026-12-28 07:00:40.089777+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 1, true);
INSERT INTO public.endpoints VALUES ('01a2bb73-9bd5-7ed0-b2c8-21b773489a42', 'acct_default', 'skipping', 'http://127.0.0.1:41587/skipping', 'http', '{skipping.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'disabled', 'the endpoint returned 410 Gone', '01a2bb73-9bd5-7732-9280-e62f57852d78', NULL, NULL, 2, '2026-12-28 07:00:45.661791+00', '2026-12-28 07:00:45.726672+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9ee7-7a0b-b29a-355b4832083b', 'acct_default', 'relay', 'http://127.0.0.1:41587/relay', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-9ee7-72ab-9aa3-5c75303de120', NULL, NULL, 1, '2026-12-28 07:00:46.439689+00', '2026-12-28 07:00:46.439689+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-86c7-79bf-a621-4ee5407473e4', 'acct_default', 'throwing', 'http://127.0.0.1:41587/throwing', 'http', '{throwing.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-86c7-7006-8610-6da2b6272d83', NULL, NULL, 2, '2026-12-28 07:00:40.264227+00', '2026-12-28 07:00:40.46339+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 2, true);
INSERT INTO public.endpoints VALUES ('01a2bb73-888e-711d-80c6-9fe9811b1f75', 'acct_default', 'audience', 'http://127.0.0.1:41587/audience', 'http', '{audience.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-888e-7234-acf6-7f308743b29e', NULL, NULL, 1, '2026-12-28 07:00:40.720678+00', '2026-12-28 07:00:40.720678+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, '{"params": {"audience": "***"}, "scopes": ["hooks.write"], "client_id": "relay", "token_url": "http://127.0.0.1:41587/oauth/token", "client_secret": "***"}', '4512c7b5-5e84-4018-b55e-215e8807d6ff', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-8949-7467-a493-bf87976df58a', 'acct_expiring', 'expired', 'http://127.0.0.1:41587/expired', 'http', '{expired.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-8949-7c58-91f1-3a9429ef6534', NULL, NULL, 1, '2026-12-28 07:00:40.907903+00', '2026-12-28 07:00:40.907903+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-91b4-70e5-9843-1cb53b67eea9', 'acct_expiring', 'reported', 'http://127.0.0.1:41587/reported', 'http', '{reported.*}', 10, 20, 32, NULL, '{"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}', 'response', 'relay', '{}', 'active', NULL, '01a2bb73-91b4-7159-bb1c-a0beb700b111', NULL, NULL, 1, '2026-12-28 07:00:43.063142+00', '2026-12-28 07:00:43.063142+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9f02-7065-b1bf-e7b5129953cf', 'acct_default', 'standard', 'http://127.0.0.1:41587/standard', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'standard', '{}', 'active', NULL, '01a2bb73-9f02-73c2-aa1c-05a58630792a', NULL, NULL, 1, '2026-12-28 07:00:46.46716+00', '2026-12-28 07:00:46.46716+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9f1b-75ce-8c0d-b44a495e9050', 'acct_default', 'stripe', 'http://127.0.0.1:41587/stripe', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'stripe', '{}', 'active', NULL, '01a2bb73-9f1b-73b9-a1cb-2f478811a4bc', NULL, NULL, 1, '2026-12-28 07:00:46.492033+00', '2026-12-28 07:00:46.492033+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9f3b-747d-ae96-fec3a561a3ab', 'acct_default', 'github', 'http://127.0.0.1:41587/github', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'github', '{}', 'active', NULL, '01a2bb73-9f3b-75e5-9f46-1964156aa5b2', NULL, NULL, 1, '2026-12-28 07:00:46.523798+00', '2026-12-28 07:00:46.523798+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9f5a-7641-9b68-01252002b91c', 'acct_default', 'none', 'http://127.0.0.1:41587/none', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'none', '{}', 'active', NULL, '01a2bb73-9f5a-7ac1-b0e9-70ca61e5cee6', NULL, NULL, 1, '2026-12-28 07:00:46.554656+00', '2026-12-28 07:00:46.554656+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9fc0-73fe-b87a-3feb8c23f37c', 'acct_default', 'customized', 'http://127.0.0.1:41587/customized', 'http', '{order.paid,refund.*}', 12.5, 8, 3, 45, '{"preset": "patient"}', 'response', 'relay', '{"X-Region": "***", "X-Api-Key": "***"}', 'active', NULL, '01a2bb73-9fc0-72bb-9b7e-ca319648b6ba', NULL, NULL, 2, '2026-12-28 07:00:46.656478+00', '2026-12-28 07:00:46.686946+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, '153bba93-59e4-411c-bd6e-189280e1f9a6', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, true, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a002-75db-a3da-3d62c669716c', 'acct_acme', 'acme-ledger', 'http://127.0.0.1:41587/acme-ledger', 'http', '{invoice.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-a002-7362-88d5-525e3602aea3', NULL, NULL, 1, '2026-12-28 07:00:46.722803+00', '2026-12-28 07:00:46.722803+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9f88-7e7b-b475-d51141d8a696', 'acct_default', 'standard-rotating', 'http://127.0.0.1:41587/standard-rotating', 'http', '{order.paid}', 10, 20, 32, NULL, NULL, 'response', 'standard', '{}', 'active', NULL, '01a2bb73-c4cd-78eb-b153-56cf92c4094f', '01a2bb73-9f88-7960-a888-1d31da5faa5c', '2026-12-29 07:00:56.149973+00', 2, '2026-12-28 07:00:46.601051+00', '2026-12-28 07:00:56.149973+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9f9f-7c49-bd7e-28ac4c54cc55', 'acct_default', 'stripe-rotating', 'http://127.0.0.1:41587/stripe-rotating', 'http', '{order.paid}', 10, 20, 32, NULL, NULL, 'response', 'stripe', '{}', 'active', NULL, '01a2bb73-c4fa-717f-b3d5-66b077076d7f', '01a2bb73-9f9f-7217-aaad-160ec651b036', '2026-12-29 07:00:56.186311+00', 2, '2026-12-28 07:00:46.624189+00', '2026-12-28 07:00:56.186311+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a01a-74c2-ae77-62c42fcd768f', 'acct_default', 'telegram', 'telegram://-1001', 'telegram', '{alert.*}', 0.33, 10, 1, NULL, '{"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}', 'response', 'none', '{}', 'active', NULL, '01a2bb73-a01a-7ee5-92ed-bf5e8671188b', NULL, NULL, 1, '2026-12-28 07:00:46.749777+00', '2026-12-28 07:00:46.749777+00', NULL, '\x3d95820ef23cf76fa8235a9e45574dcf5e17d3b639407a56d7c18389fe9b3f4f', 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, true, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a02f-7bfb-8011-fe8ef3ab6f41', 'acct_default', 'discord', 'discord://4711', 'discord', '{alert.*}', 2, 10, 1, NULL, '{"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}', 'response', 'none', '{}', 'active', NULL, '01a2bb73-a02f-73de-9f76-e0f25191b7e4', NULL, NULL, 1, '2026-12-28 07:00:46.767171+00', '2026-12-28 07:00:46.767171+00', NULL, '\x524551c420108ddc59af8d7a96f5901239d660baebdfc371aa9847ece6c29eb8', 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, true, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a049-71c3-9635-8d1e905f0621', 'acct_default', 'slack', 'slack://T0123/B0456', 'slack', '{alert.*}', 1, 10, 1, NULL, '{"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}', 'response', 'none', '{}', 'active', NULL, '01a2bb73-a049-7887-b316-6f8a34135cd1', NULL, NULL, 1, '2026-12-28 07:00:46.797772+00', '2026-12-28 07:00:46.797772+00', NULL, '\xdad82dca71d20e7036299cb62e3e622a8fe96731d26b094d7fe8e0c3b9ccaab1', 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, true, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a05b-7563-8803-cd6fbbe72473', 'acct_default', 'probes', 'http://127.0.0.1:41587/probes', 'http', '{probe.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-a05b-76e6-96ac-e90e60317bb7', NULL, NULL, 1, '2026-12-28 07:00:46.813774+00', '2026-12-28 07:00:46.813774+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a07f-7a3a-9fe7-bc5d673d4389', 'acct_acme', 'probes', 'http://127.0.0.1:41587/probes', 'http', '{probe.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-a07f-7a75-8009-d5dfcea5dfd4', NULL, NULL, 1, '2026-12-28 07:00:46.847357+00', '2026-12-28 07:00:46.847357+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a439-788e-b1e5-d642961dc420', 'acct_default', 'redriven', 'http://127.0.0.1:41587/redriven', 'http', '{redriven.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-a439-7bea-9f08-ba36a04d8e96', NULL, NULL, 1, '2026-12-28 07:00:47.802207+00', '2026-12-28 07:00:47.802207+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a51f-75fa-8dd1-9de948e98625', 'acct_default', 'discarded', 'http://127.0.0.1:41587/discarded', 'http', '{discarded.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-a51f-7ad2-80d1-43cb4de41d71', NULL, NULL, 1, '2026-12-28 07:00:48.031819+00', '2026-12-28 07:00:48.031819+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a5a8-7a31-ad1c-6a569514b464', 'acct_default', 'exhausted', 'http://127.0.0.1:41587/exhausted', 'http', '{exhausted.event}', 10, 20, 32, NULL, '{"base_seconds": 0.05, "max_attempts": 2}', 'response', 'relay', '{}', 'active', NULL, '01a2bb73-a5a8-7cd3-8291-5fd595dfedd0', NULL, NULL, 1, '2026-12-28 07:00:48.168257+00', '2026-12-28 07:00:48.168257+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a69f-7fc3-b24b-1247690353cc', 'acct_default', 'rejected', 'http://127.0.0.1:41587/rejected', 'http', '{rejected.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-a69f-7d94-82d4-890664d118f7', NULL, NULL, 1, '2026-12-28 07:00:48.417779+00', '2026-12-28 07:00:48.417779+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a753-7bc7-a2c6-1a2e73957501', 'acct_default', 'removed', 'http://127.0.0.1:41587/removed', 'http', '{removed.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2bb73-a753-7076-bd51-2e1f9edd56f7', NULL, NULL, 3, '2026-12-28 07:00:48.596042+00', '2026-12-28 07:00:48.74819+00', '2026-12-28 07:00:48.74819+00', NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a85e-7d8e-92bb-c3f3e9a6580b', 'acct_default', 'stays-paused', 'http://127.0.0.1:41587/stays-paused', 'http', '{stays-paused.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2bb73-a85e-7d45-a207-c8d8a8263b89', NULL, NULL, 2, '2026-12-28 07:00:48.869765+00', '2026-12-28 07:00:48.957218+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a8f8-77b5-914d-2d85b140a947', 'acct_default', 'paused', 'http://127.0.0.1:41587/paused', 'http', '{paused.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2bb73-a8f8-7d5e-b093-5f04f4cc7b66', NULL, NULL, 2, '2026-12-28 07:00:49.016292+00', '2026-12-28 07:00:49.054112+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-a980-7c04-b593-bca52fc73acc', 'acct_default', 'disabled', 'http://127.0.0.1:41587/disabled', 'http', '{disabled.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'disabled', 'the endpoint returned 410 Gone', '01a2bb73-a980-742f-9340-713ad46b7458', NULL, NULL, 2, '2026-12-28 07:00:49.15303+00', '2026-12-28 07:00:49.237892+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-aa42-7801-9d7d-e8552a9cd020', 'acct_default', 'retrying', 'http://127.0.0.1:41587/retrying', 'http', '{retrying.event}', 10, 20, 32, NULL, '{"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}', 'response', 'relay', '{}', 'active', NULL, '01a2bb73-aa42-7a70-93ae-4935809b491d', NULL, NULL, 1, '2026-12-28 07:00:49.346802+00', '2026-12-28 07:00:49.346802+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-ab03-7d0b-80e0-6952b96c4a23', 'acct_default', 'explicit-ack', 'http://127.0.0.1:41587/explicit-ack', 'http', '{explicit-ack.event}', 10, 20, 32, NULL, NULL, 'explicit', 'relay', '{}', 'active', NULL, '01a2bb73-ab03-7b53-9537-dca8d659e287', NULL, NULL, 1, '2026-12-28 07:00:49.540037+00', '2026-12-28 07:00:49.540037+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-ab9b-7004-81c0-90130d0cf68a', 'acct_default', 'in-flight', 'http://127.0.0.1:41587/in-flight', 'http', '{in-flight.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-ab9b-7fb5-9919-20b1a713d048', NULL, NULL, 1, '2026-12-28 07:00:49.691339+00', '2026-12-28 07:00:49.691339+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-ac93-773b-bcdf-7c616936f2c6', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-0', 'http://127.0.0.1:41587/erasing-0', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-ac93-7f40-8d49-c701d43b05a7', NULL, NULL, 2, '2026-12-28 07:00:49.93984+00', '2026-12-28 07:00:49.962218+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-acc1-7308-89bf-0203688d2516', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-1', 'http://127.0.0.1:41587/erasing-1', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-acc1-7e59-aed6-9a8a2d964bd6', NULL, NULL, 2, '2026-12-28 07:00:49.985606+00', '2026-12-28 07:00:50.007223+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-acf7-775c-b2a1-06bba946bb4e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-2', 'http://127.0.0.1:41587/erasing-2', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-acf7-77fb-80d2-d318b1dc1bcd', NULL, NULL, 2, '2026-12-28 07:00:50.039641+00', '2026-12-28 07:00:50.060677+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-ad21-78ff-8fdc-8355f3631800', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-3', 'http://127.0.0.1:41587/erasing-3', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-ad21-7d3b-8ea3-0cf90d8704e7', NULL, NULL, 2, '2026-12-28 07:00:50.081758+00', '2026-12-28 07:00:50.101763+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-4', 'http://127.0.0.1:41587/erasing-4', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-ad4a-700d-bfae-27c96741ed5a', NULL, NULL, 2, '2026-12-28 07:00:50.122981+00', '2026-12-28 07:00:50.153153+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-ad81-74d6-b286-cf6863c6efd0', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-5', 'http://127.0.0.1:41587/erasing-5', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-ad81-7f09-bc67-e853e2b61e10', NULL, NULL, 2, '2026-12-28 07:00:50.177589+00', '2026-12-28 07:00:50.202899+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-adaf-7168-bd53-872fa5464621', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-6', 'http://127.0.0.1:41587/erasing-6', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-adaf-7e7c-bd87-6f49066b9961', NULL, NULL, 2, '2026-12-28 07:00:50.223304+00', '2026-12-28 07:00:50.243809+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-add4-79c4-89ae-be166bf24426', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-7', 'http://127.0.0.1:41587/erasing-7', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-add4-7ebc-9281-e048c5d6893e', NULL, NULL, 2, '2026-12-28 07:00:50.261099+00', '2026-12-28 07:00:50.283227+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-adfb-773f-a115-866339f5ed1a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-8', 'http://127.0.0.1:41587/erasing-8', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-adfb-77ff-b4c8-6362d07eb5bf', NULL, NULL, 2, '2026-12-28 07:00:50.299346+00', '2026-12-28 07:00:50.319978+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-ae1d-73b5-b601-526f9a6348df', 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing-9', 'http://127.0.0.1:41587/erasing-9', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'paused', NULL, '01a2bb73-ae1d-7bd8-993e-8085e651c9a2', NULL, NULL, 2, '2026-12-28 07:00:50.33777+00', '2026-12-28 07:00:50.358002+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b2aa-7ccf-8933-f29d554c2a86', 'acct_01a2bb73b2897a9ea1f1e82549d594f4', 'deleted', 'http://127.0.0.1:41587/deleted', 'http', '{user.*}', 10, 20, 32, 60, '{"preset": "patient"}', 'response', 'standard', '{}', 'active', NULL, '01a2bb73-b2aa-7e6d-9283-cfd0caf8d4ba', NULL, NULL, 2, '2026-12-28 07:00:51.498877+00', '2026-12-28 07:00:51.562802+00', '2026-12-28 07:00:51.562802+00', NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b447-7ddc-b5ef-30cb82c28569', 'acct_default', 'pull', '', 'pull', '{job.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-b447-7ceb-98d0-34b82b7e3d01', NULL, NULL, 1, '2026-12-28 07:00:51.911341+00', '2026-12-28 07:00:51.911341+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, 604800, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b4bf-7425-a4f3-326f2dbd2092', 'acct_default', 'holds-payments', 'http://127.0.0.1:41587/holds-payments', 'http', '{payment.made}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2bb73-b4bf-76f4-8a3c-534cad612da0', NULL, NULL, 2, '2026-12-28 07:00:52.033762+00', '2026-12-28 07:00:52.051356+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b518-729a-a2ec-0d5886013def', 'acct_default', 'replayed', 'http://127.0.0.1:41587/replayed', 'http', '{payment.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-b518-7471-a382-1964a5f88041', NULL, NULL, 1, '2026-12-28 07:00:52.120667+00', '2026-12-28 07:00:52.120667+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', '{"data": {"amount": {"$gte": 100}}}', false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b564-7123-a5be-abd4abb3d860', 'acct_default', 'filtered', 'http://127.0.0.1:41587/probes', 'http', '{quote.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-b564-76e3-acf4-497e55e4e7b2', NULL, NULL, 1, '2026-12-28 07:00:52.196403+00', '2026-12-28 07:00:52.196403+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', '{"data": {"amount": {"$gte": 100}}}', false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b57b-7c05-8591-bc1d70c0aa20', 'acct_default', 'oauth2', 'http://127.0.0.1:41587/oauth2', 'http', '{oauth2.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-b57b-7d49-a811-d52a4646c9d8', NULL, NULL, 1, '2026-12-28 07:00:52.219471+00', '2026-12-28 07:00:52.219471+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, '{"params": {}, "scopes": ["hooks.write"], "client_id": "relay", "token_url": "http://127.0.0.1:41587/oauth/token", "client_secret": "***"}', '5e8ff8d4-4b7c-4fae-bb19-37a77414fcae', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c247-7c33-8f72-860933afa961', 'acct_default', 'rabbitmq', 'amqps://127.0.0.1/shop?exchange=events', 'other', '{rabbitmq.*}', 1000, 1000, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-c247-7e91-b496-35a116f19f64', NULL, NULL, 1, '2026-12-28 07:00:55.496189+00', '2026-12-28 07:00:55.496189+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, '90b4142a-2cce-45e1-bf83-129df8e85d20', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, 'rabbitmq', '{"login": {"plain": {"username": "relay"}, "secrets": {"password": "***"}}}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c293-7025-ab0f-43eb507d235b', 'acct_default', 'holds-skipped', 'http://127.0.0.1:41587/holds-skipped', 'http', '{skipping.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2bb73-c293-7e09-88aa-ec9726067ee2', NULL, NULL, 2, '2026-12-28 07:00:55.571596+00', '2026-12-28 07:00:55.621283+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-9f6f-7438-b50d-afadc5178f0d', 'acct_default', 'relay-rotating', 'http://127.0.0.1:41587/relay-rotating', 'http', '{order.paid}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-c49b-7a09-b466-d088b2a57d8b', '01a2bb73-9f6f-7334-9b90-9d829fb96202', '2026-12-29 07:00:56.092765+00', 2, '2026-12-28 07:00:46.575908+00', '2026-12-28 07:00:56.092765+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c602-7042-9784-b629154827e3', 'acct_outbox', 'outbox', 'http://127.0.0.1:41587/outbox', 'http', '{*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2bb73-c602-7639-a885-2ba396d781a1', NULL, NULL, 2, '2026-12-28 07:00:56.450461+00', '2026-12-28 07:00:56.508407+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b5ac-7637-ae86-93dc9984f0cb', 'acct_default', 'mtls', 'https://127.0.0.1:41587/mtls', 'http', '{secured.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-b5ac-7bda-9841-61f74eec850f', NULL, NULL, 1, '2026-12-28 07:00:52.271643+00', '2026-12-28 07:00:52.271643+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', '{"ca": "-----BEGIN CERTIFICATE-----\nMIIBOzCB46ADAgECAhR+nIbpUWp1bburGC7sttqbWQpEUjAKBggqhkjOPQQDAjAT\nMREwDwYDVQQDDAhyZWNlaXZlcjAgFw0wMDAxMDEwMDAwMDBaGA85OTk5MDEwMTAw\nMDAwMFowEzERMA8GA1UEAwwIcmVjZWl2ZXIwWTATBgcqhkjOPQIBBggqhkjOPQMB\nBwNCAAS4kB9/sBV+0NmRxW6cdAvIgnJxxczgTlWRo7VCAmq6wVKlIDoExorapyaG\np1/eg4qUKaYzbT5pHa14z9a7mALqoxMwETAPBgNVHREECDAGhwR/AAABMAoGCCqG\nSM49BAMCA0cAMEQCIAmqNwKvyqk1ir90NsYM0YGCqEJNpMArmTv+XjhtExs4AiAf\ny9ziICU978x5OGEko0TcV3EWriaRZwz68pGgScG5fw==\n-----END CERTIFICATE-----\n", "client_key": "***", "client_certificate": "-----BEGIN CERTIFICATE-----\nMIIBOTCB36ADAgECAhQd9mCS15RWblou33vvN2SidlJHQDAKBggqhkjOPQQDAjAR\nMQ8wDQYDVQQDDAZjbGllbnQwIBcNMDAwMTAxMDAwMDAwWhgPOTk5OTAxMDEwMDAw\nMDBaMBExDzANBgNVBAMMBmNsaWVudDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA\nBKm7B3CJYMvSjq76IMlAkq1GLKtAUmz04CTfMm91RrWurL2S8jGATa3zHSWdNUPp\nPTuNeaejNbLFL4OMvxFt+MijEzARMA8GA1UdEQQIMAaHBH8AAAEwCgYIKoZIzj0E\nAwIDSQAwRgIhAK/ZYKKDCFWEWfMW+vJDt37tx8zsM1yjdM2/+pssP9LeAiEA2vd9\nwAsAhN7Ydz1dLNWTaVu1hhFPLYjw2eZclD6aQYU=\n-----END CERTIFICATE-----\n"}', NULL, '2c94c38e-489c-4c45-954c-ec6c6bbd3afa', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b5d2-71ac-a2f2-795ccfe041a9', 'acct_default', 'url-token', 'http://127.0.0.1:41587/url-token?token=***', 'http', '{secured.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-b5d2-7c23-9777-604efbfafe12', NULL, NULL, 1, '2026-12-28 07:00:52.30624+00', '2026-12-28 07:00:52.30624+00', NULL, NULL, 'any', '{200}', 'PUT', 'Has a credential in its URL', '{"team": "billing"}', NULL, NULL, 'c7ed01c6-096f-49a4-a0f9-31c8a2e3ddea', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b629-7036-88ee-dff4c1a3cfcb', 'acct_default', 'variables', 'http://127.0.0.1:41587/variables', 'http', '{variables.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-b629-7b9c-a24c-6d7ed3819a00', NULL, NULL, 1, '2026-12-28 07:00:52.397094+00', '2026-12-28 07:00:52.397094+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 1, true);
INSERT INTO public.endpoints VALUES ('01a2bb73-b676-7d3a-bf84-346e6b36fb4b', 'acct_default', 'script-off', 'http://127.0.0.1:41587/script-off', 'http', '{script-off.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-b676-79f0-ad73-8bb7ee84fa5e', NULL, NULL, 1, '2026-12-28 07:00:52.470449+00', '2026-12-28 07:00:52.470449+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 1, false);
INSERT INTO public.endpoints VALUES ('01a2bb73-c12d-7ef7-ac4f-ea6bacb66a3d', 'acct_default', 'sns', 'sns://eu-west-1/123456789012/orders', 'other', '{sns.*}', 1000, 1000, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-c12d-7f83-b304-1324eeff072f', NULL, NULL, 1, '2026-12-28 07:00:55.215625+00', '2026-12-28 07:00:55.215625+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, 'dd0d8159-0ce9-4d6f-8fb2-f0c6f79dccae', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, 'sns', '{"aws": {"plain": {"endpoint_url": "http://127.0.0.1:41587", "access_key_id": "RELEASEDACCESSKEYID"}, "secrets": {"secret_access_key": "***"}}}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-b6cd-7918-b42e-35824424be2b', 'acct_01a2bb7368857971a265f7398c7db21c', 'own-script', 'http://127.0.0.1:41587/own-script', 'http', '{own.*}', 10, 20, 32, 15, '{"preset": "patient"}', 'response', 'standard', '{"X-Api-Key": "***"}', 'active', NULL, '01a2bb73-b6cd-78e7-ba19-6bfd99849458', NULL, NULL, 2, '2026-12-28 07:00:52.557343+00', '2026-12-28 07:00:53.029493+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, '1c58ae1c-6d3b-4c37-b16a-909886e2a895', true, NULL, 432000, 'skip', NULL, false, '{transformation}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 1, true);
INSERT INTO public.endpoints VALUES ('01a2bb73-b972-7fa8-ba31-fd3ef26514ce', 'acct_01a2bb7368857971a265f7398c7db21c', 'parameters', 'http://127.0.0.1:41587/parameters', 'http', '{parameters.*}', 10, 20, 32, 15, '{"preset": "patient"}', 'response', 'standard', '{}', 'active', NULL, '01a2bb73-b972-7309-aa45-8546aaed2d26', NULL, NULL, 1, '2026-12-28 07:00:53.234448+00', '2026-12-28 07:00:53.234448+00', NULL, NULL, 'any', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, 432000, 'skip', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 1, true);
INSERT INTO public.endpoints VALUES ('01a2bb73-ba47-7a97-9634-dad250766e72', 'acct_vendors', 'github-events', 'http://127.0.0.1:41587/github-events', 'http', '{github.push}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-ba47-753e-a931-66d754bd969e', NULL, NULL, 1, '2026-12-28 07:00:53.447802+00', '2026-12-28 07:00:53.447802+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-bf8f-79f0-8ad5-17fc454154e5', 'acct_default', 'ed25519', 'http://127.0.0.1:41587/ed25519', 'http', '{signed.*}', 10, 20, 32, NULL, NULL, 'response', 'ed25519', '{}', 'active', NULL, '01a2bb73-bfdf-7d04-963d-23d6ffa6d403', '01a2bb73-bf8f-7861-833d-0c8d88e353bc', '2026-12-29 07:00:54.880145+00', 2, '2026-12-28 07:00:54.801791+00', '2026-12-28 07:00:54.880145+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, NULL, true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, 'whpk_KPl24wNLIbqFwTBtXo7S7PEZAFNgrA7PqReoJdWEFR4=', 'whpk_ztRM2dYLcaxcA20Qx81YVBzg/4oHp+UgE02hcr56Tg8=', false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c032-7e6f-bb3a-cc81011f1459', 'acct_default', 'adaptive', 'http://127.0.0.1:41587/adaptive?padding=***', 'http', '{signed.*}', 10, 20, 256, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-c032-7808-83d0-6af9a0e5faed', NULL, NULL, 1, '2026-12-28 07:00:54.962593+00', '2026-12-28 07:00:54.962593+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, 'dcae9162-30a5-400b-8de2-02be58f08e45', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, true, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c073-76fb-b754-69bc45ae27bb', 'acct_default', 'non-ascii-header', 'http://127.0.0.1:41587/non-ascii-header', 'http', '{unused.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{"X-Team": "***"}', 'active', NULL, '01a2bb73-c073-72c2-8a75-37b4565eb6c2', NULL, NULL, 1, '2026-12-28 07:00:55.027541+00', '2026-12-28 07:00:55.027541+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, 'b1cc9dbb-b9d6-40c9-8afd-f1e5fb40be02', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, NULL, '{}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c0e8-730a-9127-282ee834f598', 'acct_default', 'sqs', 'sqs://eu-west-1/123456789012/orders', 'other', '{sqs.*}', 1000, 1000, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-c0e8-784d-b5f3-c11f9f452bd4', NULL, NULL, 1, '2026-12-28 07:00:55.145794+00', '2026-12-28 07:00:55.145794+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, 'e4f44c4f-d825-4dd3-86d3-45c80b628338', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, 'sqs', '{"aws": {"plain": {"endpoint_url": "http://127.0.0.1:41587", "access_key_id": "RELEASEDACCESSKEYID"}, "secrets": {"secret_access_key": "***"}}}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c15c-7a7b-addc-be7bafa33dd5', 'acct_default', 'eventbridge', 'eventbridge://eu-west-1/123456789012/orders', 'other', '{eventbridge.*}', 1000, 1000, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-c15c-7b71-912f-48d464c33abd', NULL, NULL, 1, '2026-12-28 07:00:55.261854+00', '2026-12-28 07:00:55.261854+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, 'c15090a4-91e1-41b9-887e-da5613a24658', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, 'eventbridge', '{"aws": {"plain": {"endpoint_url": "http://127.0.0.1:41587", "access_key_id": "RELEASEDACCESSKEYID"}, "secrets": {"secret_access_key": "***"}}}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c198-7b24-b204-19e2bcebf782', 'acct_default', 'kinesis', 'kinesis://eu-west-1/123456789012/orders', 'other', '{kinesis.*}', 1000, 1000, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-c198-7c8c-becb-da909e95c6d0', NULL, NULL, 1, '2026-12-28 07:00:55.320369+00', '2026-12-28 07:00:55.320369+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, 'c70924c4-a4ee-4190-8904-b94e2b74faad', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, 'kinesis', '{"aws": {"plain": {"endpoint_url": "http://127.0.0.1:41587", "access_key_id": "RELEASEDACCESSKEYID"}, "secrets": {"secret_access_key": "***"}}}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c1d6-770c-aa23-850a7fd3c388', 'acct_default', 's3', 's3://orders/events?region=eu-west-1', 'other', '{s3.*}', 1000, 1000, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-c1d6-7690-ade3-de77f0438b88', NULL, NULL, 1, '2026-12-28 07:00:55.385131+00', '2026-12-28 07:00:55.385131+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, '896df940-7049-4ea3-8194-9edd980ee761', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, 's3', '{"aws": {"plain": {"endpoint_url": "http://127.0.0.1:41587", "access_key_id": "RELEASEDACCESSKEYID"}, "secrets": {"secret_access_key": "***"}}}', 0, NULL);
INSERT INTO public.endpoints VALUES ('01a2bb73-c20a-77a5-baca-b0ae0bd5f2b3', 'acct_default', 'kafka', 'kafkas://127.0.0.1:9093/orders', 'other', '{kafka.*}', 1000, 1000, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2bb73-c20a-7d5c-8cbe-3ad87f569984', NULL, NULL, 1, '2026-12-28 07:00:55.435128+00', '2026-12-28 07:00:55.435128+00', NULL, NULL, 'transient', '{}', 'POST', NULL, '{}', NULL, NULL, '24ff8d5a-5498-4ad1-8e71-325db6fbc602', true, NULL, NULL, 'hold', NULL, false, '{}', '{}', NULL, NULL, 'none', 'block', NULL, NULL, NULL, false, false, 'kafka', '{"login": {"plain": {"username": "relay", "mechanism": "SCRAM-SHA-512"}, "secrets": {"password": "***"}}}', 0, NULL);
INSERT INTO public.erasures VALUES ('01a2bb73-789b-7db8-936a-9188d88a4cb8', 'acct_saas', NULL, 0, 0, 0, '2026-12-28 07:00:36.635842+00', '2026-12-28 07:00:36.686454+00', '2026-12-28 07:00:36.686595+00', 0, NULL, '2026-12-28 07:00:36.635842+00', NULL, 200, 'acct_saas/*');
INSERT INTO public.erasures VALUES ('01a2bb73-79fd-78f2-9ad7-f0eae67bc808', 'acct_01a2bb736807764b87adfe97d64621d8', NULL, 1, 1, 1, '2026-12-28 07:00:36.989856+00', '2026-12-28 07:00:37.009951+00', '2026-12-28 07:00:37.010052+00', 0, NULL, '2026-12-28 07:00:36.989856+00', NULL, 200, 'acct_01a2bb736807764b87adfe97d64621d8');
INSERT INTO public.erasures VALUES ('01a2bb73-af83-7df2-ba47-a4241c8cbfca', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '\x7af522d7b58fc7aebd9e52750241229c80df92f5215c560e477e4129fe9c85ef', 26, 24, 20, '2026-12-28 07:00:50.692022+00', '2026-12-28 07:00:50.719734+00', NULL, 0, NULL, '2026-12-28 07:00:50.692022+00', '{"\\x7af522d7b58fc7aebd9e52750241229c80df92f5215c560e477e4129fe9c85ef"}', 0, 'acct_01a2bb73ac777e139bc11af1cb34ef34');
INSERT INTO public.event_buckets VALUES ('acct_01a2bb736807764b87adfe97d64621d8', 999, '2026-12-28 07:00:49.805657+00');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2bb73-ac09-70f9-907f-bbec677d9f49', 2, 'acct_01a2bb736807764b87adfe97d64621d8', '\x002edc22b6e9f69fba713e927f3908ab76e461836f11c3db8a44a51c3ea95ea6');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2bb73-af32-70c9-9c21-c90efbd5fff8', 23, 'acct_01a2bb73ac777e139bc11af1cb34ef34', '\x7af522d7b58fc7aebd9e52750241229c80df92f5215c560e477e4129fe9c85ef');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2bb73-af46-7ec6-a615-c5ad580fe7c1', 24, 'acct_01a2bb73ac777e139bc11af1cb34ef34', '\x7af522d7b58fc7aebd9e52750241229c80df92f5215c560e477e4129fe9c85ef');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2bb73-af5a-7264-a4b3-a7c86667706e', 25, 'acct_01a2bb73ac777e139bc11af1cb34ef34', '\x7af522d7b58fc7aebd9e52750241229c80df92f5215c560e477e4129fe9c85ef');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2bb73-af6b-76da-92e7-1a6edcb7c39d', 26, 'acct_01a2bb73ac777e139bc11af1cb34ef34', '\x7af522d7b58fc7aebd9e52750241229c80df92f5215c560e477e4129fe9c85ef');
INSERT INTO public.event_subjects OVERRIDING SYSTEM VALUE VALUES ('01a2bb73-c85d-7e5f-8261-b15e772bc0b2', 27, 'acct_outbox', '\x482478a1731a64f4f2049e89adf6af4779ee3f9b27b12829704ec8bd0e5a647c');
INSERT INTO public.event_types VALUES ('acct_saas', 'user.updated', 'A user changed.', '\x7b226964223a317d', false, false, NULL, '{}', NULL, '2026-12-28 07:00:35.821214+00', '2026-12-28 07:00:35.821214+00', NULL);
INSERT INTO public.event_types VALUES ('acct_saas', 'invoice.sent', 'Sent', NULL, false, false, '\x7b2231223a7b2274797065223a226f626a656374227d7d', '{beta}', 'billing', '2026-12-28 07:00:37.049796+00', '2026-12-28 07:00:37.049796+00', '{"gaps": ["header"], "source": "cloud", "version": "2026-01-01T00:00:00Z", "writtenAt": "2026-12-28T07:00:37.049796+00:00", "importedAt": "2026-12-28T07:00:37.049796+00:00"}');
INSERT INTO public.heartbeats VALUES ('01a2bb73-57bb-7b19-b8b0-40c127205f91', 'dispatcher', '2026-12-28 07:00:48.982561+00');
INSERT INTO public.idempotency_keys VALUES ('acct_01a2bb737a5e79a7b87a9d4abfe51348', 'org:backend', 'msg 8cba50c597213a312cc7744fc81f562a', '\x', '01a2bb73-7b21-7d6d-9c36-40859daa251c', '2026-12-28', '\x7b22726563656970745f6964223a227263705f3031613262623733376232313764366439633336343038353964616132353163222c226576656e745f6964223a2264656c697665726564222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32385430373a30303a33372e3238315a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132626237332d376232312d376436642d396333362d343038356164343931643962222c22656e64706f696e745f6964223a2265705f3031613262623733376139313761323939336235386266623438636536326164222c22636f6e73756d6572223a223132372e302e302e312d303634323237227d5d7d', '2026-12-29 07:00:37.294528+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'billing', 'signed-1', '\xddbeb31a761a63b854d6787eeabe948718c0e1314ccd33e197241a926a6fcca2', '01a2bb73-a289-7cc2-8978-9383c4ba70b9', '2026-12-28', '\x7b22726563656970745f6964223a227263705f3031613262623733613238393763633238393738393338336334626137306239222c226576656e745f6964223a227369676e65642d31222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32385430373a30303a34372e3336395a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132626237332d613238392d376363322d383937382d393338336264323865666565222c22656e64706f696e745f6964223a2265705f3031613262623733396663303733666562383761336665623863323366333763222c22636f6e73756d6572223a22637573746f6d697a6564227d5d7d', '2026-12-29 07:00:47.426092+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'key:ops', 'order-1', '\xb11fc03d1421542895803198750f4b4171f7f2c0490f5e5a0eb4dc440ed64b20', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', '2026-12-28', '\x7b22726563656970745f6964223a227263705f3031613262623733613332383763613638303162663166623638626231653361222c226576656e745f6964223a226f726465722d31222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32385430373a30303a34372e3532385a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132626237332d613332382d376361362d383031622d663166626663326530656637222c22656e64706f696e745f6964223a2265705f3031613262623733396635613736343139623638303132353230303262393163222c22636f6e73756d6572223a226e6f6e65227d2c7b226964223a2230316132626237332d613332382d376361362d383031622d663166626631353364396336222c22656e64706f696e745f6964223a2265705f3031613262623733396638383765376262343735643531313431643861363936222c22636f6e73756d6572223a227374616e646172642d726f746174696e67227d2c7b226964223a2230316132626237332d613332382d376361362d383031622d663166623533643435613130222c22656e64706f696e745f6964223a2265705f3031613262623733396630323730363562316266653762353132393935336366222c22636f6e73756d6572223a227374616e64617264227d2c7b226964223a2230316132626237332d613332382d376361362d383031622d663166623536346439626461222c22656e64706f696e745f6964223a2265705f3031613262623733396633623734376461653936666563336135363161336162222c22636f6e73756d6572223a22676974687562227d2c7b226964223a2230316132626237332d613332382d376361362d383031622d663166623035626438653431222c22656e64706f696e745f6964223a2265705f3031613262623733396631623735636538633064623434613439356539303530222c22636f6e73756d6572223a22737472697065227d2c7b226964223a2230316132626237332d613332382d376361362d383031622d663166623066366132396630222c22656e64706f696e745f6964223a2265705f3031613262623733396565373761306262323961333535623438333230383362222c22636f6e73756d6572223a2272656c6179227d2c7b226964223a2230316132626237332d613332382d376361362d383031622d663166623564316139636562222c22656e64706f696e745f6964223a2265705f3031613262623733396639663763343962643765323861633463353463633535222c22636f6e73756d6572223a227374726970652d726f746174696e67227d2c7b226964223a2230316132626237332d613332382d376361362d383031622d663166626532326663333863222c22656e64706f696e745f6964223a2265705f3031613262623733396663303733666562383761336665623863323366333763222c22636f6e73756d6572223a22637573746f6d697a6564227d2c7b226964223a2230316132626237332d613332382d376361362d383031622d663166623462316634643435222c22656e64706f696e745f6964223a2265705f3031613262623733396636663734333862353064616661646335313738663064222c22636f6e73756d6572223a2272656c61792d726f746174696e67227d5d7d', '2026-12-29 07:00:47.529911+00');
INSERT INTO public.idempotency_keys VALUES ('acct_01a2bb737a5e79a7b87a9d4abfe51348', 'org:backend', 'msg 46b9260f503d069681ba5053adc065f5', '\x', '01a2bb73-ac3b-7f2a-9838-d05af3958349', '2026-12-28', '\x7b22726563656970745f6964223a227263705f3031613262623733616333623766326139383338643035616633393538333439222c226576656e745f6964223a2270656e64696e67222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32385430373a30303a34392e3835315a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132626237332d616333622d376632612d393833382d643035613361393431356262222c22656e64706f696e745f6964223a2265705f3031613262623733376139313761323939336235386266623438636536326164222c22636f6e73756d6572223a223132372e302e302e312d303634323237227d5d7d', '2026-12-29 07:00:49.852149+00');
INSERT INTO public.idempotency_keys VALUES ('acct_vendors', 'from-github', 'vendor f0f70f9b1a124fb0cf1677c91df7ec4b', '\x', '01a2bb73-ba83-7598-a164-fd651d504aae', '2026-12-28', '\x7b22726563656970745f6964223a227263705f3031613262623733626138333735393861313634666436353164353034616165222c226576656e745f6964223a22677569642d70757368222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32385430373a30303a35332e3530375a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132626237332d626138332d373539382d613136342d666436356531343439613230222c22656e64706f696e745f6964223a2265705f3031613262623733626134373761393739363334646164323530373636653732222c22636f6e73756d6572223a226769746875622d6576656e7473227d5d7d', '2027-01-05 07:00:53.520377+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'key:ops', 'order-2', '\xb6dfb9bc2899797818498fbfef24addfa26c7692f5b107f7d48e2673d85dff43', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', '2026-12-28', '\x7b22726563656970745f6964223a227263705f3031613262623733633531633733353738653464303664623434313263646638222c226576656e745f6964223a226f726465722d32222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32385430373a30303a35362e3232305a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132626237332d633531632d373335372d386534642d303664626130396135323261222c22656e64706f696e745f6964223a2265705f3031613262623733396635613736343139623638303132353230303262393163222c22636f6e73756d6572223a226e6f6e65227d2c7b226964223a2230316132626237332d633531632d373335372d386534642d303664626461343262393532222c22656e64706f696e745f6964223a2265705f3031613262623733396638383765376262343735643531313431643861363936222c22636f6e73756d6572223a227374616e646172642d726f746174696e67227d2c7b226964223a2230316132626237332d633531632d373335372d386534642d303664623532646531633963222c22656e64706f696e745f6964223a2265705f3031613262623733396630323730363562316266653762353132393935336366222c22636f6e73756d6572223a227374616e64617264227d2c7b226964223a2230316132626237332d633531632d373335372d386534642d303664623962323965646130222c22656e64706f696e745f6964223a2265705f3031613262623733396633623734376461653936666563336135363161336162222c22636f6e73756d6572223a22676974687562227d2c7b226964223a2230316132626237332d633531632d373335372d386534642d303664623162653732643234222c22656e64706f696e745f6964223a2265705f3031613262623733396631623735636538633064623434613439356539303530222c22636f6e73756d6572223a22737472697065227d2c7b226964223a2230316132626237332d633531632d373335372d386534642d303664626164336337613636222c22656e64706f696e745f6964223a2265705f3031613262623733396565373761306262323961333535623438333230383362222c22636f6e73756d6572223a2272656c6179227d2c7b226964223a2230316132626237332d633531632d373335372d386534642d303664623734623631653139222c22656e64706f696e745f6964223a2265705f3031613262623733396639663763343962643765323861633463353463633535222c22636f6e73756d6572223a227374726970652d726f746174696e67227d2c7b226964223a2230316132626237332d633531632d373335372d386534642d303664626330386165363632222c22656e64706f696e745f6964223a2265705f3031613262623733396663303733666562383761336665623863323366333763222c22636f6e73756d6572223a22637573746f6d697a6564227d2c7b226964223a2230316132626237332d633531632d373335372d386534642d303664623664333761613638222c22656e64706f696e745f6964223a2265705f3031613262623733396636663734333862353064616661646335313738663064222c22636f6e73756d6572223a2272656c61792d726f746174696e67227d5d7d', '2026-12-29 07:00:56.224661+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'key:ops', 'cloudevent-d28070388cce440c0b4df7b165496ac6113d5b8fb9b8db35a068356942a4eac2', '\xc5e28f187b650497d79e1130815dcaa02c3d988b2b60dac901319f3078cbe37a', '01a2bb73-c56f-75b1-bdc9-616ea55b9dc6', '2026-12-28', '\x7b22726563656970745f6964223a227263705f3031613262623733633536663735623162646339363136656135356239646336222c226576656e745f6964223a2263652d31222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32385430373a30303a35362e3330335a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132626237332d633536662d373562312d626463392d363136653135373836353831222c22656e64706f696e745f6964223a2265705f3031613262623733396635613736343139623638303132353230303262393163222c22636f6e73756d6572223a226e6f6e65227d2c7b226964223a2230316132626237332d633536662d373562312d626463392d363136656438383932303234222c22656e64706f696e745f6964223a2265705f3031613262623733396630323730363562316266653762353132393935336366222c22636f6e73756d6572223a227374616e64617264227d2c7b226964223a2230316132626237332d633536662d373562312d626463392d363136656538366366306539222c22656e64706f696e745f6964223a2265705f3031613262623733396633623734376461653936666563336135363161336162222c22636f6e73756d6572223a22676974687562227d2c7b226964223a2230316132626237332d633536662d373562312d626463392d363136656532346336303137222c22656e64706f696e745f6964223a2265705f3031613262623733396631623735636538633064623434613439356539303530222c22636f6e73756d6572223a22737472697065227d2c7b226964223a2230316132626237332d633536662d373562312d626463392d363136656436643833666331222c22656e64706f696e745f6964223a2265705f3031613262623733396565373761306262323961333535623438333230383362222c22636f6e73756d6572223a2272656c6179227d5d7d', '2026-12-29 07:00:56.305782+00');
INSERT INTO public.idempotency_keys VALUES ('acct_acme', 'operator:ops', 'order-2', '\x822d298be4f416833530f7654f9d7a04477ebc55bcf189a05a50a85bed1abd61', '01a2bb73-c5ab-78c6-9eaa-1258b95bae3b', '2026-12-28', '\x7b22726563656970745f6964223a227263705f3031613262623733633561623738633639656161313235386239356261653362222c226576656e745f6964223a226f726465722d32222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32385430373a30303a35362e3336335a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132626237332d633561622d373863362d396561612d313235383764626532653162222c22656e64706f696e745f6964223a2265705f3031613262623733613030323735646261336461336436326336363937313663222c22636f6e73756d6572223a2261636d652d6c6564676572227d5d7d', '2026-12-29 07:00:56.367866+00');
INSERT INTO public.idempotency_keys VALUES ('acct_outbox', 'operator:outbox', 'a36370db-4d68-4e17-ae6e-8b06e58a1515', '\xb29eb9960d7b0d1f046a332389f67afc1f1ef958c70d5feee9fafb17e08ede8a', '01a2bb73-c85d-7e5f-8261-b15e772bc0b2', '2026-12-28', '\x7b22726563656970745f6964223a227263705f3031613262623733633835643765356638323631623135653737326263306232222c226576656e745f6964223a2261333633373064622d346436382d346531372d616536652d386230366535386131353135222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32385430373a30303a35372e3035335a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132626237332d633835642d376535662d383236312d623135656432386661646531222c22656e64706f696e745f6964223a2265705f3031613262623733633630323730343239373834623632393135343832376533222c22636f6e73756d6572223a226f7574626f78227d5d7d', '2026-12-29 07:00:57.066989+00');

INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-762f-7d79-b31d-c80ded0d798b', 14, 1798441219533999, 'acct_01a2bb736807764b87adfe97d64621d8', 'operator:ops', 'evt_01a2bb73762f7d79b31dc80ded0d798b', 'nobody.subscribed', NULL, '2026-12-28 07:00:36.015824+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 325, 377, '2026-12-28 07:00:36.122079+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-78e7-7f84-836b-284e36c6f08b', 14, 1798441219534000, 'acct_01a2bb736807764b87adfe97d64621d8', 'operator:ops', 'evt_01a2bb7378e77f84836b284e36c6f08b', 'user.updated', NULL, '2026-12-28 07:00:36.711663+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 349, 394, '2026-12-28 07:00:36.724452+00', '2026-12-28 07:00:36.989856+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-7b21-7d6d-9c36-40859daa251c', 1, 1798441219533999, 'acct_01a2bb737a5e79a7b87a9d4abfe51348', 'org:backend', 'delivered', 'invoice.sent', NULL, '2026-12-28 07:00:37.281408+00', 'application/json', '\x7b226e616d65223a20225a6fc3ab227d', '\x29b9d7da034b718e6322653ffb38b1422354315f9e4282c4ba7ba3a36af478c8', NULL, 0, 0, 78, '2026-12-28 07:00:37.297132+00', NULL, '{eu}');
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-7c58-7212-a090-08562db32ac2', 6, 1798441219533999, 'acct_default', 'key:ops', 'evt_01a2bb737c587212a09008562db32ac2', 'step.taken', NULL, '2026-12-28 07:00:37.592213+00', 'application/json', '\x7b2273746570223a20307d', '\xd35f859d45bd43e5ccc7b1e4f8ebfb9d5acccb2458f6992006f36489fdb2c753', '[["relay-ordering-key", "blocked"]]', 0, 467, 522, '2026-12-28 07:00:37.616117+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-7eb2-7db6-a496-56691360982d', 6, 1798441219534000, 'acct_default', 'key:ops', 'evt_01a2bb737eb27db6a49656691360982d', 'step.taken', NULL, '2026-12-28 07:00:38.194114+00', 'application/json', '\x7b2273746570223a20317d', '\x66acd07fcea2043956174f61b379bbd5ff7f89e4d5408dc80e1707ffdecbb18b', '[["relay-ordering-key", "blocked"]]', 0, 298, 357, '2026-12-28 07:00:38.196655+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-7ee9-79b5-81c8-e657abe3eff7', 6, 1798441219534001, 'acct_default', 'key:ops', 'evt_01a2bb737ee979b581c8e657abe3eff7', 'step.taken', NULL, '2026-12-28 07:00:38.249451+00', 'application/json', '\x7b2273746570223a20327d', '\xcf5954a197a5343c1abbb381be623183dce46a7f9281dcde7d045f894e63555b', '[["relay-ordering-key", "blocked"]]', 0, 249, 326, '2026-12-28 07:00:38.258301+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-81a7-742e-94cd-705ba001350b', 6, 1798441219534002, 'acct_default', 'key:ops', 'evt_01a2bb7381a7742e94cd705ba001350b', 'pinned.event', NULL, '2026-12-28 07:00:38.951139+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 413, 456, '2026-12-28 07:00:38.970731+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-8639-736b-9d3c-791859bc387d', 6, 1798441219534003, 'acct_default', 'key:ops', 'evt_01a2bb738639736b9d3c791859bc387d', 'canceled.event', NULL, '2026-12-28 07:00:40.121069+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 383, 435, '2026-12-28 07:00:40.130724+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-86ee-7d29-b1bb-a433b2c4c092', 6, 1798441219534004, 'acct_default', 'key:ops', 'evt_01a2bb7386ee7d29b1bba433b2c4c092', 'throwing.event', NULL, '2026-12-28 07:00:40.302383+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 234, 283, '2026-12-28 07:00:40.307913+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-88b3-7b4c-974d-7aa5ad589ce5', 6, 1798441219534005, 'acct_default', 'key:ops', 'evt_01a2bb7388b37b4c974d7aa5ad589ce5', 'audience.event', NULL, '2026-12-28 07:00:40.755957+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 159, 198, '2026-12-28 07:00:40.762363+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-8956-7789-8d69-a912439f92b3', 10, 1798441219533999, 'acct_expiring', 'operator:ops', 'evt_01a2bb73895677898d69a912439f92b3', 'expired.event', NULL, '2026-12-28 07:00:40.918031+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 187, 221, '2026-12-28 07:00:40.920192+00', '2026-12-28 07:00:42.767681+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-91d1-7ce3-ad3a-19cc613e2363', 10, 1798441219534000, 'acct_expiring', 'operator:ops', 'evt_01a2bb7391d17ce3ad3a19cc613e2363', 'reported.event', NULL, '2026-12-28 07:00:43.089191+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 193, 248, '2026-12-28 07:00:43.100412+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-9789-788a-93b5-a48bcb8773cb', 6, 1798441219534006, 'acct_default', 'key:ops', 'evt_01a2bb739789788a93b5a48bcb8773cb', 'recovered.event', NULL, '2026-12-28 07:00:44.553959+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 4361, 4433, '2026-12-28 07:00:44.561196+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-9b88-7a5c-a6b8-59c451c8d347', 6, 1798441219534007, 'acct_default', 'key:ops', 'evt_01a2bb739b887a5ca6b859c451c8d347', 'bulk.event', NULL, '2026-12-28 07:00:45.576571+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 575, 621, '2026-12-28 07:00:45.579601+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-9bf7-7eb2-ab12-19277b40d4ff', 6, 1798441219534008, 'acct_default', 'key:ops', 'evt_01a2bb739bf77eb2ab1219277b40d4ff', 'skipping.event', NULL, '2026-12-28 07:00:45.687608+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 161, 200, '2026-12-28 07:00:45.695998+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a289-7cc2-8978-9383c4ba70b9', 6, 1798441219534009, 'acct_default', 'billing', 'signed-1', 'refund.issued', NULL, '2026-12-28 07:00:47.369642+00', 'application/json', '\x7b2274797065223a2022726566756e642e697373756564227d', '\x0634cf0878c1bc686ef089b33acab1d01ba2f9e006f7fd51a89f8ecbd384cf1f', NULL, 0, 47038, 47106, '2026-12-28 07:00:47.426572+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', 6, 1798441219534010, 'acct_default', 'key:ops', 'order-1', 'order.paid', NULL, '2026-12-28 07:00:47.5288+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 231, 285, '2026-12-28 07:00:47.530415+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a3a2-7225-961f-2adb71d90ccf', 7, 1798441219533999, 'acct_acme', 'operator:ops', 'evt_01a2bb73a3a27225961f2adb71d90ccf', 'invoice.paid', 'invoice.paid/v1', '2026-12-28 07:00:47.65027+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 6059, 6109, '2026-12-28 07:00:47.657251+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a3ec-747c-a476-89fb22c4fd11', 6, 1798441219534011, 'acct_default', 'key:ops', 'evt_01a2bb73a3ec747ca47689fb22c4fd11', 'alert.raised', NULL, '2026-12-28 07:00:47.724285+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 4302, 4355, '2026-12-28 07:00:47.729474+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a448-7eed-9a55-9d54ca9364c0', 6, 1798441219534012, 'acct_default', 'key:ops', 'evt_01a2bb73a4487eed9a559d54ca9364c0', 'redriven.event', NULL, '2026-12-28 07:00:47.816227+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 1945, 2007, '2026-12-28 07:00:47.823069+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a52e-7827-b147-b201f6b6e6eb', 6, 1798441219534013, 'acct_default', 'key:ops', 'evt_01a2bb73a52e7827b147b201f6b6e6eb', 'discarded.event', NULL, '2026-12-28 07:00:48.046293+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 4374, 4444, '2026-12-28 07:00:48.0562+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a5c5-7e85-a3cf-c0d153d54a43', 6, 1798441219534014, 'acct_default', 'key:ops', 'evt_01a2bb73a5c57e85a3cfc0d153d54a43', 'exhausted.event', NULL, '2026-12-28 07:00:48.197995+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 535, 589, '2026-12-28 07:00:48.207331+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a68a-70b3-aed2-ed0e22cce81e', 6, 1798441219534015, 'acct_default', 'key:ops', 'evt_01a2bb73a68a70b3aed2ed0e22cce81e', 'nobody.subscribed', NULL, '2026-12-28 07:00:48.394158+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 206, 343, '2026-12-28 07:00:48.396805+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a6bc-7c9d-b673-2da32bcfe938', 6, 1798441219534016, 'acct_default', 'key:ops', 'evt_01a2bb73a6bc7c9db6732da32bcfe938', 'rejected.event', NULL, '2026-12-28 07:00:48.444787+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 217, 269, '2026-12-28 07:00:48.455824+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a7c2-76fc-94ef-478b9270ab04', 6, 1798441219534017, 'acct_default', 'key:ops', 'evt_01a2bb73a7c276fc94ef478b9270ab04', 'removed.event', NULL, '2026-12-28 07:00:48.706507+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 181, 225, '2026-12-28 07:00:48.715136+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a8da-78cb-bcd3-70c4521e30fe', 6, 1798441219534018, 'acct_default', 'key:ops', 'evt_01a2bb73a8da78cbbcd370c4521e30fe', 'stays-paused.event', NULL, '2026-12-28 07:00:48.986682+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 192, 243, '2026-12-28 07:00:48.997488+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a940-721a-bc8b-5dd7d442f618', 6, 1798441219534019, 'acct_default', 'key:ops', 'evt_01a2bb73a940721abc8b5dd7d442f618', 'paused.event', NULL, '2026-12-28 07:00:49.088577+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 9659, 9732, '2026-12-28 07:00:49.101289+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-a9a0-76a1-a9e4-309ed0af8193', 6, 1798441219534020, 'acct_default', 'key:ops', 'evt_01a2bb73a9a076a1a9e4309ed0af8193', 'disabled.event', NULL, '2026-12-28 07:00:49.184666+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 9345, 9413, '2026-12-28 07:00:49.196667+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aa19-7eb1-bcf1-3ab0d029e14c', 6, 1798441219534021, 'acct_default', 'key:ops', 'evt_01a2bb73aa197eb1bcf13ab0d029e14c', 'disabled.event', NULL, '2026-12-28 07:00:49.305403+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 338, 429, '2026-12-28 07:00:49.306846+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aa69-7f53-9b01-af878886ad09', 6, 1798441219534022, 'acct_default', 'key:ops', 'evt_01a2bb73aa697f539b01af878886ad09', 'retrying.event', NULL, '2026-12-28 07:00:49.385852+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 2065, 2143, '2026-12-28 07:00:49.398198+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ab27-71f3-89b3-4df2d38e8718', 6, 1798441219534023, 'acct_default', 'key:ops', 'evt_01a2bb73ab2771f389b34df2d38e8718', 'explicit-ack.event', NULL, '2026-12-28 07:00:49.575659+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 296, 335, '2026-12-28 07:00:49.583342+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-abae-7733-9373-7e3c400ee8eb', 6, 1798441219534024, 'acct_default', 'key:ops', 'evt_01a2bb73abae773393737e3c400ee8eb', 'in-flight.event', NULL, '2026-12-28 07:00:49.710078+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 185, 225, '2026-12-28 07:00:49.713076+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-abea-7ad1-838c-fa2c7cf15563', 14, 1798441219534001, 'acct_01a2bb736807764b87adfe97d64621d8', 'operator:ops', 'evt_01a2bb73abea7ad1838cfa2c7cf15563', 'user.updated', NULL, '2026-12-28 07:00:49.77011+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 555, 603, '2026-12-28 07:00:49.773134+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ac09-70f9-907f-bbec677d9f49', 14, 1798441219534002, 'acct_01a2bb736807764b87adfe97d64621d8', 'operator:ops', 'evt_01a2bb73ac0970f9907fbbec677d9f49', 'user.updated', NULL, '2026-12-28 07:00:49.801414+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 3544, 3603, '2026-12-28 07:00:49.807251+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ac3b-7f2a-9838-d05af3958349', 1, 1798441219534000, 'acct_01a2bb737a5e79a7b87a9d4abfe51348', 'org:backend', 'pending', 'invoice.sent', NULL, '2026-12-28 07:00:49.851314+00', 'application/json', '\x7b226e616d65223a20225a6fc3ab227d', '\x29b9d7da034b718e6322653ffb38b1422354315f9e4282c4ba7ba3a36af478c8', NULL, 0, 0, 67, '2026-12-28 07:00:49.853543+00', NULL, '{eu}');
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-af32-70c9-9c21-c90efbd5fff8', 15, 1798441219534019, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73af3270c99c21c90efbd5fff8', 'user.updated', NULL, '2026-12-28 07:00:50.610258+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 209, 248, '2026-12-28 07:00:50.614619+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-af46-7ec6-a615-c5ad580fe7c1', 15, 1798441219534020, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73af467ec6a615c5ad580fe7c1', 'user.updated', NULL, '2026-12-28 07:00:50.630416+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 194, 238, '2026-12-28 07:00:50.632708+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-af5a-7264-a4b3-a7c86667706e', 15, 1798441219534021, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73af5a7264a4b3a7c86667706e', 'user.updated', NULL, '2026-12-28 07:00:50.650508+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 195, 238, '2026-12-28 07:00:50.652546+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-af6b-76da-92e7-1a6edcb7c39d', 15, 1798441219534022, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73af6b76da92e71a6edcb7c39d', 'user.updated', NULL, '2026-12-28 07:00:50.667414+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 336, 382, '2026-12-28 07:00:50.674662+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', 15, 1798441219533999, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73ae4178b2bfcbe4d704ebcb1f', 'user.updated', NULL, '2026-12-28 07:00:50.369441+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 635, 684, '2026-12-28 07:00:50.376942+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', 15, 1798441219534000, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73ae567039a2de6cfc9ef1cbad', 'user.updated', NULL, '2026-12-28 07:00:50.39001+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 674, 730, '2026-12-28 07:00:50.392769+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ae5d-75b5-80bb-6468d47253cd', 15, 1798441219534001, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73ae5d75b580bb6468d47253cd', 'user.updated', NULL, '2026-12-28 07:00:50.397045+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 177, 218, '2026-12-28 07:00:50.399114+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ae64-7889-9e32-8594826bc884', 15, 1798441219534002, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73ae6478899e328594826bc884', 'user.updated', NULL, '2026-12-28 07:00:50.40414+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 6117, 6181, '2026-12-28 07:00:50.412488+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ae71-7a22-a095-eec9309605e8', 15, 1798441219534003, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73ae717a22a095eec9309605e8', 'user.updated', NULL, '2026-12-28 07:00:50.417827+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 180, 216, '2026-12-28 07:00:50.427622+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b2c7-7c27-baa3-8cd850787457', 0, 1798441219533999, 'acct_01a2bb73b2897a9ea1f1e82549d594f4', 'operator:ops', 'evt_01a2bb73b2c77c27baa38cd850787457', 'user.updated', NULL, '2026-12-28 07:00:51.527908+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 233, 276, '2026-12-28 07:00:51.540946+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b304-7b65-8c5f-dfb4098884b9', 6, 1798441219534025, 'acct_default', 'key:ops', 'evt_01a2bb73b3047b658c5fdfb4098884b9', 'step.taken', NULL, '2026-12-28 07:00:51.588236+00', 'application/json', '\x7b2273746570223a20337d', '\xa76b25b15faff287c95e28b4a43ff88d437be30fcec77d072a333b6115427769', '[["relay-ordering-key", "blocked"]]', 0, 249, 311, '2026-12-28 07:00:51.603983+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b367-7fe7-92b4-e8185e94c9ab', 6, 1798441219534026, 'acct_default', 'key:ops', 'evt_01a2bb73b3677fe792b4e8185e94c9ab', 'step.taken', NULL, '2026-12-28 07:00:51.68752+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', '[["relay-ordering-key", "unseen"]]', 0, 383, 435, '2026-12-28 07:00:51.694479+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b37b-7fb4-9d62-2aa6666050ff', 6, 1798441219534027, 'acct_default', 'key:ops', 'evt_01a2bb73b37b7fb49d622aa6666050ff', 'step.taken', NULL, '2026-12-28 07:00:51.707462+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', '[["relay-ordering-key", "unseen"]]', 0, 357, 446, '2026-12-28 07:00:51.715885+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b467-744a-9903-cf84792b48d8', 6, 1798441219534028, 'acct_default', 'key:ops', 'evt_01a2bb73b467744a9903cf84792b48d8', 'job.leased', NULL, '2026-12-28 07:00:51.943311+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 299, 354, '2026-12-28 07:00:51.947655+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b49e-7312-aa3b-89794a07baea', 6, 1798441219534029, 'acct_default', 'key:ops', 'evt_01a2bb73b49e7312aa3b89794a07baea', 'job.pending', NULL, '2026-12-28 07:00:51.99801+00', 'application/json', '\x7b226a6f62223a20327d', '\x9d452b6b14ace8262bdf4c24942cc8b54a28381d4da44fbe62843252e3082934', NULL, 0, 174, 223, '2026-12-28 07:00:51.999396+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b4e6-7830-bbd6-d04c7f071e3a', 6, 1798441219534030, 'acct_default', 'key:ops', 'evt_01a2bb73b4e67830bbd6d04c7f071e3a', 'payment.made', NULL, '2026-12-28 07:00:52.070021+00', 'application/json', '\x7b22616d6f756e74223a203130307d', '\xd966b277e8317db59b077107cbb42d727f5f344e6dcd131f511c16bee9f6837c', NULL, 0, 166, 213, '2026-12-28 07:00:52.075452+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b4f5-7151-904d-19c1329da744', 6, 1798441219534031, 'acct_default', 'key:ops', 'evt_01a2bb73b4f57151904d19c1329da744', 'payment.made', NULL, '2026-12-28 07:00:52.085252+00', 'application/json', '\x7b22616d6f756e74223a2039397d', '\x1fb625524708d0b02e33891b73154451fe392cc88c36628b933ab599fedea5d9', NULL, 0, 252, 299, '2026-12-28 07:00:52.08701+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b503-780f-ba68-d60a198b0de4', 6, 1798441219534032, 'acct_default', 'key:ops', 'evt_01a2bb73b503780fba68d60a198b0de4', 'payment.made', NULL, '2026-12-28 07:00:52.099141+00', 'application/json', '\x7b22616d6f756e74223a203235307d', '\xcfe259020921501e55c7c3aa946111d9409afdcb288d4fd02120a71bb313c547', NULL, 0, 282, 332, '2026-12-28 07:00:52.102555+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b58f-734f-9b73-56cffff8d241', 6, 1798441219534033, 'acct_default', 'key:ops', 'evt_01a2bb73b58f734f9b7356cffff8d241', 'oauth2.event', NULL, '2026-12-28 07:00:52.239853+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 188, 227, '2026-12-28 07:00:52.244008+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b5ef-72c7-9be2-11266e49fadc', 6, 1798441219534034, 'acct_default', 'key:ops', 'evt_01a2bb73b5ef72c79be211266e49fadc', 'secured.event', NULL, '2026-12-28 07:00:52.335964+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 160, 198, '2026-12-28 07:00:52.347044+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b649-71cf-a8d8-92ae05389e67', 6, 1798441219534035, 'acct_default', 'key:ops', 'evt_01a2bb73b64971cfa8d892ae05389e67', 'variables.event', NULL, '2026-12-28 07:00:52.425129+00', 'application/json', '\x7b226e223a317d', '\x2bfd14f43d17fc7cea24e0917a8879b4b2f880b8baeec1b9d90fbaad655e71bd', NULL, 0, 175, 219, '2026-12-28 07:00:52.431972+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b69c-7366-a946-60d06a4560da', 6, 1798441219534036, 'acct_default', 'key:ops', 'evt_01a2bb73b69c7366a94660d06a4560da', 'script-off.event', NULL, '2026-12-28 07:00:52.508955+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 316, 370, '2026-12-28 07:00:52.512073+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b8f6-7bdf-b2a0-2f3573caba20', 10, 1798441219534001, 'acct_01a2bb7368857971a265f7398c7db21c', 'operator:ops', 'evt_01a2bb73b8f67bdfb2a02f3573caba20', 'own.event', NULL, '2026-12-28 07:00:53.110209+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 406, 475, '2026-12-28 07:00:53.123426+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-b9ef-7475-bec1-9f570ec6417c', 10, 1798441219534002, 'acct_01a2bb7368857971a265f7398c7db21c', 'org:admin', 'evt_01a2bb73b9ef7475bec19f570ec6417c', 'parameters.event', NULL, '2026-12-28 07:00:53.359259+00', 'application/json', '\x7b7d', '\x44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a', '[["relay-script-params", "{\"room\":\"ops\"}"]]', 0, 0, 80, '2026-12-28 07:00:53.360894+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ae84-7d67-b8a2-b4cd36588e67', 15, 1798441219534004, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73ae847d67b8a2b4cd36588e67', 'user.updated', NULL, '2026-12-28 07:00:50.436242+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 168, 201, '2026-12-28 07:00:50.437947+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ae8c-70a9-b976-8628212ec749', 15, 1798441219534005, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73ae8c70a9b9768628212ec749', 'user.updated', NULL, '2026-12-28 07:00:50.444328+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 2704, 2750, '2026-12-28 07:00:50.448656+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', 15, 1798441219534006, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73ae9876a4bc5be09e3e743ee3', 'user.updated', NULL, '2026-12-28 07:00:50.456257+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 3269, 3321, '2026-12-28 07:00:50.461227+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aea8-709f-95fc-b60be5742242', 15, 1798441219534007, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73aea8709f95fcb60be5742242', 'user.updated', NULL, '2026-12-28 07:00:50.472179+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 155, 188, '2026-12-28 07:00:50.474178+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aeb4-7409-80a5-6da62fee1048', 15, 1798441219534008, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73aeb4740980a56da62fee1048', 'user.updated', NULL, '2026-12-28 07:00:50.484533+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 5539, 5598, '2026-12-28 07:00:50.491819+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aecc-701d-b031-0cf5ae7ec20e', 15, 1798441219534009, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73aecc701db0310cf5ae7ec20e', 'user.updated', NULL, '2026-12-28 07:00:50.508058+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 158, 190, '2026-12-28 07:00:50.509833+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aed0-7528-99f0-0ada79db523e', 15, 1798441219534010, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73aed0752899f00ada79db523e', 'user.updated', NULL, '2026-12-28 07:00:50.512366+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 899, 938, '2026-12-28 07:00:50.514756+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aed8-73e5-b48a-a301c2b9d360', 15, 1798441219534011, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73aed873e5b48aa301c2b9d360', 'user.updated', NULL, '2026-12-28 07:00:50.520194+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 154, 185, '2026-12-28 07:00:50.522137+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aedf-7a31-b3f5-a06b3185da70', 15, 1798441219534012, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73aedf7a31b3f5a06b3185da70', 'user.updated', NULL, '2026-12-28 07:00:50.527888+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 6386, 6448, '2026-12-28 07:00:50.536162+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aeea-7c5d-84cc-0c0e50089b44', 15, 1798441219534013, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73aeea7c5d84cc0c0e50089b44', 'user.updated', NULL, '2026-12-28 07:00:50.538842+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 180, 208, '2026-12-28 07:00:50.540579+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', 15, 1798441219534014, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73aef4722dbc8d48bb2ab46a5a', 'user.updated', NULL, '2026-12-28 07:00:50.548088+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 172, 206, '2026-12-28 07:00:50.550005+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-aefd-7634-995f-730132b10c19', 15, 1798441219534015, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73aefd7634995f730132b10c19', 'user.updated', NULL, '2026-12-28 07:00:50.557996+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 182, 216, '2026-12-28 07:00:50.559757+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-af04-731c-a9e9-cbfeff1c9356', 15, 1798441219534016, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73af04731ca9e9cbfeff1c9356', 'user.updated', NULL, '2026-12-28 07:00:50.564664+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 9331, 9398, '2026-12-28 07:00:50.579359+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-af17-7478-962c-cfa3d03a2375', 15, 1798441219534017, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73af177478962ccfa3d03a2375', 'user.updated', NULL, '2026-12-28 07:00:50.583479+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 6692, 6755, '2026-12-28 07:00:50.594844+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-af26-79a6-9bd3-5da4c4222d5f', 15, 1798441219534018, 'acct_01a2bb73ac777e139bc11af1cb34ef34', 'operator:ops', 'evt_01a2bb73af2679a69bd35da4c4222d5f', 'user.updated', NULL, '2026-12-28 07:00:50.598112+00', 'application/json', '\x', '\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855', NULL, 0, 177, 211, '2026-12-28 07:00:50.599936+00', '2026-12-28 07:00:50.692022+00', NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-ba83-7598-a164-fd651d504aae', 4, 1798441219533999, 'acct_vendors', 'from-github', 'guid-push', 'github.push', NULL, '2026-12-28 07:00:53.507198+00', 'application/json', '\x7b227265706f7369746f7279223a202270757368227d', '\x98325013d7e7dcf3bfdc36cff1ef4d1f63376c5db7891e2dfc6edef590788714', '[["x-github-event", "push"]]', 0, 1205, 1241, '2026-12-28 07:00:53.522546+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-bf52-7e35-8fc0-bf56dd2f887d', 6, 1798441219534037, 'acct_default', 'key:ops', 'evt_01a2bb73bf527e358fc0bf56dd2f887d', 'audience.event', NULL, '2026-12-28 07:00:54.738221+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 195, 249, '2026-12-28 07:00:54.7502+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-c0a4-77ac-84bf-b7e007005e95', 6, 1798441219534038, 'acct_default', 'key:ops', 'evt_01a2bb73c0a477ac84bfb7e007005e95', 'signed.event', NULL, '2026-12-28 07:00:55.076276+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 266, 310, '2026-12-28 07:00:55.083766+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-c277-73a8-a97b-b7387be2b211', 6, 1798441219534039, 'acct_default', 'key:ops', 'evt_01a2bb73c27773a8a97bb7387be2b211', 'sqs.event', NULL, '2026-12-28 07:00:55.543461+00', 'application/json', '\x7b22717565756564223a20312e307d', '\x31f5538ab0b555b23e0218ae0e1b1522fb7393f68aaed818a4fca8e056ff7308', NULL, 0, 435, 478, '2026-12-28 07:00:55.550215+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-c2dd-763c-9ff8-24b7023a8bcd', 6, 1798441219534040, 'acct_default', 'key:ops', 'evt_01a2bb73c2dd763c9ff824b7023a8bcd', 'skipping.event', NULL, '2026-12-28 07:00:55.645397+00', 'application/json', '\x7b22736b6970706564223a20747275657d', '\xae79b4344998a4cc92de903062e418946589f84f70b6cfd391874bd5aeb7ea72', NULL, 0, 144, 190, '2026-12-28 07:00:55.664202+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-c51c-7357-8e4d-06db4412cdf8', 6, 1798441219534041, 'acct_default', 'key:ops', 'order-2', 'order.paid', NULL, '2026-12-28 07:00:56.22+00', 'application/json', '\x7b22746f74616c223a20312e302c2020226e616d65223a20225a6fc3ab205c7530306539227d', '\x52b240caf5aac076c7972ab9802907d3cddfc9385f8ce147c7c5c54e81e7b589', NULL, 0, 3964, 4017, '2026-12-28 07:00:56.225119+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-c53d-740f-8fa0-a5c94fe484d3', 6, 1798441219534042, 'acct_default', 'key:ops', 'evt_01a2bb73c53d740f8fa0a5c94fe484d3', 'order.scanned', NULL, '2026-12-28 07:00:56.253662+00', 'application/octet-stream', '\x000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f404142434445464748494a4b4c4d4e4f505152535455565758595a5b5c5d5e5f606162636465666768696a6b6c6d6e6f707172737475767778797a7b7c7d7e7f808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9fa0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2b3b4b5b6b7b8b9babbbcbdbebfc0c1c2c3c4c5c6c7c8c9cacbcccdcecfd0d1d2d3d4d5d6d7d8d9dadbdcdddedfe0e1e2e3e4e5e6e7e8e9eaebecedeeeff0f1f2f3f4f5f6f7f8f9fafbfcfdfeff', '\x40aff2e9d2d8922e47afd4648e6967497158785fbd1da870e7110266bf944880', NULL, 0, 3865, 3918, '2026-12-28 07:00:56.258513+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-c56f-75b1-bdc9-616ea55b9dc6', 6, 1798441219534043, 'acct_default', 'key:ops', 'ce-1', 'order.shipped', NULL, '2026-12-28 07:00:56.303598+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', '[["traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"], ["tracestate", "shop=1"], ["ce-specversion", "1.0"], ["ce-id", "ce-1"], ["ce-source", "/shop"], ["ce-type", "order.shipped"]]', 0, 366, 399, '2026-12-28 07:00:56.306213+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-c5ab-78c6-9eaa-1258b95bae3b', 7, 1798441219534000, 'acct_acme', 'operator:ops', 'order-2', 'invoice.paid', 'invoice.paid/v2', '2026-12-28 07:00:56.363963+00', 'application/json', '\x7b22616d6f756e74223a202231322e3030227d', '\xbff6eccb881465fdb5155e6b75552baa261c176269541a726c877f26fa8d634b', NULL, 0, 3291, 3346, '2026-12-28 07:00:56.368316+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-c5d9-7b1c-96dc-e75bc6f96cfe', 6, 1798441219534044, 'acct_default', 'key:ops', 'evt_01a2bb73c5d97b1c96dce75bc6f96cfe', 'alert.raised', NULL, '2026-12-28 07:00:56.409795+00', 'application/json', '\x7b2274657874223a202270656e64696e672d636861742d6d657373616765227d', '\x05a5f33396ee96a8aad75e56e260c69bc5c09202c13cc479456035f72add2668', NULL, 0, 119, 147, '2026-12-28 07:00:56.410849+00', NULL, NULL);
INSERT INTO public.journal_20261228 VALUES ('2026-12-28', '01a2bb73-c85d-7e5f-8261-b15e772bc0b2', 13, 1798441219533999, 'acct_outbox', 'operator:outbox', 'a36370db-4d68-4e17-ae6e-8b06e58a1515', 'cart.opened', NULL, '2026-12-28 07:00:57.053503+00', 'application/json', '\x7b22746f74616c223a20312e302c2020226e616d65223a20225a6fc3ab227d', '\x9b85c0ceabe4976aad747900c74e846b9562d3fb90c49ae4bf3dde7e6be14df8', '[["relay-ordering-key", "cart-1"]]', 0, 6877, 6936, '2026-12-28 07:00:57.068339+00', NULL, NULL);















INSERT INTO public.journal_heads VALUES (10, 1798441219534003);
INSERT INTO public.journal_heads VALUES (2, 1798441219533999);
INSERT INTO public.journal_heads VALUES (3, 1798441219533999);
INSERT INTO public.journal_heads VALUES (5, 1798441219533999);
INSERT INTO public.journal_heads VALUES (4, 1798441219534000);
INSERT INTO public.journal_heads VALUES (8, 1798441219533999);
INSERT INTO public.journal_heads VALUES (9, 1798441219533999);
INSERT INTO public.journal_heads VALUES (11, 1798441219533999);
INSERT INTO public.journal_heads VALUES (12, 1798441219533999);
INSERT INTO public.journal_heads VALUES (7, 1798441219534001);
INSERT INTO public.journal_heads VALUES (6, 1798441219534045);
INSERT INTO public.journal_heads VALUES (13, 1798441219534000);
INSERT INTO public.journal_heads VALUES (15, 1798441219534023);
INSERT INTO public.journal_heads VALUES (0, 1798441219534000);
INSERT INTO public.journal_heads VALUES (14, 1798441219534003);
INSERT INTO public.journal_heads VALUES (1, 1798441219534001);
INSERT INTO public.key_marks VALUES ('\x67414141414142724d676b476e4f41514b675356476a555a736a336c4d4f535237596b45494e4167705531463474497267516b7071546a395270485a45424e4f375271475079774c56696959686b664b506734594e6e42506a37514f325f787977513d3d', '2026-12-28 07:00:22.573792+00', '\xc2226f89528d5b9a4a64619bc352ba24', NULL);
INSERT INTO public.keys VALUES ('01a2bb73-4143-7e8a-96e6-af8a64700819', 'acct_default', 'ops', '{operator}', NULL, '\xeaeb5326bc2d86ccbb091f4fe838a400fb35df2cda10dbfca8234dd36b3f7c57', '2026-12-28 07:00:22.708644+00', NULL, NULL, NULL, '2026-12-28 07:00:33.842645+00');
INSERT INTO public.keys VALUES ('01a2bb73-67db-7bde-900e-23bb3c874523', 'acct_saas', 'backend', '{admin}', NULL, '\x7c77c05213f28b4a2dd72fe36b8b5ec447bfc3ea3c07a9f5caa14da9d911ccef', '2026-12-28 07:00:32.347381+00', NULL, '2999-01-01 00:00:00+00', NULL, '2026-12-28 07:00:33.842645+00');
INSERT INTO public.keys VALUES ('01a2bb73-7730-704a-86cd-d880a22cb906', 'acct_saas', 'portals', '{portal}', NULL, '\xe9399a78855dacd40e648098e3c135ab0c4c2c87d247e1eea8facbf7d9701ed3', '2026-12-28 07:00:36.272673+00', NULL, '2999-01-01 00:00:00+00', NULL, NULL);
INSERT INTO public.keys VALUES ('01a2bb73-787b-742e-a966-8d8a9de9c1b0', 'acct_01a2bb73786c7894bfa0f0d4425c4d26', 'own', '{admin}', NULL, '\xc8a8e7e4ff825e2e6f221cd7c3986ee51e4db7498e6b48cf24cf0eee87e1a90c', '2026-12-28 07:00:36.604158+00', NULL, NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2bb73-a09d-7490-9cbe-37d29580e433', 'acct_default', 'admin', '{admin}', NULL, '\x1c3a0cd87b0beccf51d0cfcb115ab743660e7bdef888a5cc973019c90c018425', '2026-12-28 07:00:46.881812+00', NULL, NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2bb73-a0b1-7bef-85e1-cdff05e5dc97', 'acct_default', 'reader', '{read}', NULL, '\x0fb127ed0b970506d6062b18165608450161641ec5f15dee295966ec78da4ffd', '2026-12-28 07:00:46.901209+00', NULL, NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2bb73-a0cf-79fa-9898-9fcb9af869fc', 'acct_default', 'revoked', '{ingest}', NULL, '\x9975fe52383d5ecc41726d20a56c507081a133b48f9a4768f0b6f4e16a905b57', '2026-12-28 07:00:46.927563+00', '2026-12-28 07:00:46.957741+00', NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2bb73-a10d-7d59-b41d-705d9cdd6c9b', 'acct_default', 'shop', '{ingest}', NULL, '\xcdbdfa2c024106e1e89216eb3440583e12b69fd42c9f18630f5e646e05d1fc85', '2026-12-28 07:00:46.989621+00', NULL, NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2bb73-a140-79ad-bd2d-4f2759f0a485', 'acct_acme', 'acme', '{admin}', NULL, '\x69acbb67859e50e68e463ca8eaad23873e5a1794335d1794ae40571075c04a55', '2026-12-28 07:00:47.040762+00', NULL, NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2bb73-a214-7209-a0d4-114e196919b7', 'acct_acme', 'erp', '{ingest}', '01a2bb73-a203-7655-9abe-e71b28c99110', '\x6c2857b0ce3b82a0084849a3889fddee8b3309bbeae5863b7009555f7dc8e04e', '2026-12-28 07:00:47.257785+00', NULL, NULL, NULL, NULL);
INSERT INTO public.keys VALUES ('01a2bb73-a12b-7ebe-8905-e224c4df7c18', 'acct_default', 'support', '{support}', NULL, '\x7a4fe03c7377e9ea04f4d733a8b4fae3a86b2c68e72c41bbf050c24570e2f5b4', '2026-12-28 07:00:47.019916+00', NULL, NULL, NULL, '2026-12-28 07:00:49.089055+00');
INSERT INTO public.keys VALUES ('01a2bb73-b455-75f5-811e-01b3228d7056', 'acct_default', 'consume-6f91032a9d58', '{consume}', NULL, '\x41d85bc2f52bb487e2fc148dbcab41906b75e6a401dd52f52b3f42391a84037a', '2026-12-28 07:00:51.927708+00', NULL, NULL, '01a2bb73-b447-7ddc-b5ef-30cb82c28569', '2026-12-28 07:00:54.09916+00');
INSERT INTO public.keys VALUES ('01a2bb73-b9b1-7759-be97-f40bb1be7699', 'acct_scripts', 'admin', '{admin}', NULL, '\x3916a292e91992e9b87283f1c3b92915d1e07178e80d03efbd28f6e5a108f44b', '2026-12-28 07:00:53.301816+00', NULL, NULL, NULL, '2026-12-28 07:00:54.09916+00');
INSERT INTO public.keys VALUES ('01a2bb73-c66a-70f7-b156-98a012996c13', 'acct_default', 'outbox', '{operator}', NULL, '\x1d64bdb4b418f2bea287e48568d9806d51826dce8b04e9975e9fc53f59547a43', '2026-12-28 07:00:56.561795+00', NULL, NULL, NULL, '2026-12-28 07:00:59.100164+00');
INSERT INTO public.last_verification VALUES (true, '2026-12-28 07:01:08.967937+00', true, 85, 0, 0);

INSERT INTO public.oauth2_tokens VALUES ('01a2bb73-888e-711d-80c6-9fe9811b1f75', 2, '\x67414141414142724d676b596b7665324f624457764130534c677563624a765150645a456c41584b625136505a6b46326a5574666e39476347764b724b50523137315170437750515238716a5f536a6341616747364469694c765a5342627477685f3941554b35706a33506d753457524372387753534345446a635131536643754f4635566a456a325f734264737169316a6d6f464169686d334b456735674a724f476d36615073735f51703445675f72546533335867744c4e786c573167735368762d77304d416d364a427a51586b6a7946682d466c6655565f7459577744414b6b586d2d436d5231555831666d475a50543649335f496a4f7a525a464f5f7a304d6f35496f45675f742d614646524c624547624f7541614e6362677638726f4f536b3454437a56654e5f436a6155446e6b6561454a796731487368543545315f7961505a6961636145505a793044573375746a685a4f577833394f74565430513d3d');

INSERT INTO public.open_receipt_days VALUES ('', '2026-12-28', '{NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL}');

INSERT INTO public.order_marks OVERRIDING SYSTEM VALUE VALUES (5, '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', -213895327106646908, NULL, NULL);
INSERT INTO public.order_marks OVERRIDING SYSTEM VALUE VALUES (6, '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 4879498512570951780, NULL, NULL);
INSERT INTO public.order_marks OVERRIDING SYSTEM VALUE VALUES (7, '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', 4879498512570951780, NULL, NULL);
INSERT INTO public.past_generations VALUES ('01a2bb73-9789-788a-93b5-a48ba6f4c85e', 0, '2026-12-28 07:00:45.197571+00', NULL, '2026-12-28 07:00:44.593788+00', true);
INSERT INTO public.past_generations VALUES ('01a2bb73-a448-7eed-9a55-9d545552cbbb', 0, '2026-12-28 07:00:47.925796+00', NULL, '2026-12-28 07:00:47.858996+00', true);
INSERT INTO public.payload_cursors VALUES (0, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (2, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (3, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (4, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (5, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (8, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (9, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (11, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (12, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (13, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (15, 1798441219533999);
INSERT INTO public.payload_cursors VALUES (1, 1798441219534000);
INSERT INTO public.payload_cursors VALUES (14, 1798441219534001);
INSERT INTO public.payload_cursors VALUES (10, 1798441219534001);
INSERT INTO public.payload_cursors VALUES (7, 1798441219534000);
INSERT INTO public.payload_cursors VALUES (6, 1798441219534024);
INSERT INTO public.payload_expiries VALUES ('01a2bb73-7b21-7d6d-9c36-40859daa251c', 'acct_01a2bb737a5e79a7b87a9d4abfe51348', '2027-01-27 07:00:37.626169+00', '2027-03-28 07:00:37.297132+00');

INSERT INTO public.portal_tokens VALUES ('\x785bfa8ff7cca274e844cf0f1b4e3a53b16d7793eef83624acf248c2934c5ad5', false, '01a2bb73-76fb-7702-ad58-671d48aa0c3a', 'acct_01a2bb736807764b87adfe97d64621d8', false, '2026-12-29 07:00:36.219507+00', '{}', NULL);
INSERT INTO public.portal_tokens VALUES ('\x31b75b4eacaaef3af3795c2718b00813c541a1b78cea4554c223ad95e5994ce4', true, '01a2bb73-76fb-7702-ad58-671d48aa0c3a', 'acct_01a2bb736807764b87adfe97d64621d8', false, '2026-12-29 07:00:36.219507+00', '{}', NULL);
INSERT INTO public.portal_tokens VALUES ('\x4cd67955ab7d25bc8e59d0ffeb00d5fc1548bd536c9165660bd260a30dff201f', false, '01a2bb73-770a-7609-be4f-a5fe27d98588', 'acct_01a2bb736807764b87adfe97d64621d8', true, '2026-12-29 07:00:36.235046+00', '{}', NULL);
INSERT INTO public.portal_tokens VALUES ('\x2c1ccfc34bfed58269713cc0d98fd23de0ddac2299a659ea8dd7b88e7d8d0233', true, '01a2bb73-770a-7609-be4f-a5fe27d98588', 'acct_01a2bb736807764b87adfe97d64621d8', true, '2026-12-29 07:00:36.235046+00', '{}', NULL);
INSERT INTO public.portal_tokens VALUES ('\x50b2038f4b5bfa03607702d05f4fb2d41fa056e6f28c4f8efd8a9f965c84ddd6', false, '01a2bb73-b6f4-7487-ae16-e0f20cfbb72b', 'acct_01a2bb7368857971a265f7398c7db21c', false, '2026-12-28 08:00:52.596554+00', '{}', 'ada');
INSERT INTO public.portal_tokens VALUES ('\x1f4b11739613b15bf943f03722dd4e6a1ecb871259493345aca27ccc98db720d', true, '01a2bb73-b6f4-7487-ae16-e0f20cfbb72b', 'acct_01a2bb7368857971a265f7398c7db21c', false, '2026-12-28 08:00:52.596554+00', '{}', 'ada');
INSERT INTO public.portal_usage VALUES ('acct_01a2bb7368857971a265f7398c7db21c', 'changes', '2026-12-28 07:00:52.617286+00', 1);
INSERT INTO public.portal_usage VALUES ('acct_01a2bb7368857971a265f7398c7db21c', 'script tests', '2026-12-28 07:00:53.005888+00', 1);

INSERT INTO public.receipts VALUES ('01a2bb73-762f-7d79-b31d-c80ded0d798b', 'acct_01a2bb736807764b87adfe97d64621d8', '2026-12-28', NULL, 'nobody.subscribed', 1798441219534000, 0, 0, 0, false, NULL, 'no_subscribers', '2026-12-28 07:00:36.079125+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-78e7-7f84-836b-284e36c6f08b', 'acct_01a2bb736807764b87adfe97d64621d8', '2026-12-28', NULL, 'user.updated', 1798441219534000, 1, 1, 0, false, NULL, 'delivered', '2026-12-28 07:00:36.883698+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-7b21-7d6d-9c36-40859daa251c', 'acct_01a2bb737a5e79a7b87a9d4abfe51348', '2026-12-28', 'delivered', 'invoice.sent', 1798441219534001, 1, 1, 0, false, NULL, 'delivered', '2026-12-28 07:00:37.329597+00', NULL, NULL, NULL, 7776000, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-7c58-7212-a090-08562db32ac2', 'acct_default', '2026-12-28', NULL, 'step.taken', 1798441219534002, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-7eb2-7db6-a496-56691360982d', 'acct_default', '2026-12-28', NULL, 'step.taken', 1798441219534002, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-7ee9-79b5-81c8-e657abe3eff7', 'acct_default', '2026-12-28', NULL, 'step.taken', 1798441219534002, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-81a7-742e-94cd-705ba001350b', 'acct_default', '2026-12-28', NULL, 'pinned.event', 1798441219534003, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-8639-736b-9d3c-791859bc387d', 'acct_default', '2026-12-28', NULL, 'canceled.event', 1798441219534005, 1, 1, 0, false, NULL, 'delivered', '2026-12-28 07:00:40.2014+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-86ee-7d29-b1bb-a433b2c4c092', 'acct_default', '2026-12-28', NULL, 'throwing.event', 1798441219534006, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-88b3-7b4c-974d-7aa5ad589ce5', 'acct_default', '2026-12-28', NULL, 'audience.event', 1798441219534008, 1, 1, 0, false, NULL, 'delivered', '2026-12-28 07:00:40.820583+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-8956-7789-8d69-a912439f92b3', 'acct_expiring', '2026-12-28', NULL, 'expired.event', 1798441219534009, 1, 1, 0, false, NULL, 'delivered', '2026-12-28 07:00:40.956976+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-91d1-7ce3-ad3a-19cc613e2363', 'acct_expiring', '2026-12-28', NULL, 'reported.event', 1798441219534010, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, true);
INSERT INTO public.receipts VALUES ('01a2bb73-9789-788a-93b5-a48bcb8773cb', 'acct_default', '2026-12-28', NULL, 'recovered.event', 1798441219534011, 1, 1, 0, true, NULL, 'delivered_after_redrive', '2026-12-28 07:00:45.368686+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-9b88-7a5c-a6b8-59c451c8d347', 'acct_default', '2026-12-28', NULL, 'bulk.event', 1798441219534012, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-9bf7-7eb2-ab12-19277b40d4ff', 'acct_default', '2026-12-28', NULL, 'skipping.event', 1798441219534013, 1, 0, 1, false, NULL, 'closed_incomplete', '2026-12-28 07:00:45.838811+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a289-7cc2-8978-9383c4ba70b9', 'acct_default', '2026-12-28', 'signed-1', 'refund.issued', 1798441219534030, 1, 1, 0, false, NULL, 'delivered', '2026-12-28 07:00:47.461344+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a328-7ca6-801b-f1fb68bb1e3a', 'acct_default', '2026-12-28', 'order-1', 'order.paid', 1798441219534030, 9, 9, 0, false, NULL, 'delivered', '2026-12-28 07:00:47.623759+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a3a2-7225-961f-2adb71d90ccf', 'acct_acme', '2026-12-28', NULL, 'invoice.paid', 1798441219534030, 1, 1, 0, false, NULL, 'delivered', '2026-12-28 07:00:47.685084+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a3ec-747c-a476-89fb22c4fd11', 'acct_default', '2026-12-28', NULL, 'alert.raised', 1798441219534030, 3, 3, 0, false, NULL, 'delivered', '2026-12-28 07:00:47.7733+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a448-7eed-9a55-9d54ca9364c0', 'acct_default', '2026-12-28', NULL, 'redriven.event', 1798441219534031, 1, 1, 0, true, NULL, 'delivered_after_redrive', '2026-12-28 07:00:47.975866+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a52e-7827-b147-b201f6b6e6eb', 'acct_default', '2026-12-28', NULL, 'discarded.event', 1798441219534032, 1, 0, 1, false, NULL, 'closed_incomplete', '2026-12-28 07:00:48.154132+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a5c5-7e85-a3cf-c0d153d54a43', 'acct_default', '2026-12-28', NULL, 'exhausted.event', 1798441219534033, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a68a-70b3-aed2-ed0e22cce81e', 'acct_default', '2026-12-28', NULL, 'nobody.subscribed', 1798441219534033, 0, 0, 0, false, 'no_route', NULL, NULL, '2026-12-28 07:00:48.395214+00', NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a6bc-7c9d-b673-2da32bcfe938', 'acct_default', '2026-12-28', NULL, 'rejected.event', 1798441219534034, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a7c2-76fc-94ef-478b9270ab04', 'acct_default', '2026-12-28', NULL, 'removed.event', 1798441219534035, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a8da-78cb-bcd3-70c4521e30fe', 'acct_default', '2026-12-28', NULL, 'stays-paused.event', 1798441219534037, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a940-721a-bc8b-5dd7d442f618', 'acct_default', '2026-12-28', NULL, 'paused.event', 1798441219534038, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-a9a0-76a1-a9e4-309ed0af8193', 'acct_default', '2026-12-28', NULL, 'disabled.event', 1798441219534039, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aa19-7eb1-bcf1-3ab0d029e14c', 'acct_default', '2026-12-28', NULL, 'disabled.event', 1798441219534039, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aa69-7f53-9b01-af878886ad09', 'acct_default', '2026-12-28', NULL, 'retrying.event', 1798441219534040, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ab27-71f3-89b3-4df2d38e8718', 'acct_default', '2026-12-28', NULL, 'explicit-ack.event', 1798441219534041, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-abae-7733-9373-7e3c400ee8eb', 'acct_default', '2026-12-28', NULL, 'in-flight.event', 1798441219534042, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-abea-7ad1-838c-fa2c7cf15563', 'acct_01a2bb736807764b87adfe97d64621d8', '2026-12-28', NULL, 'user.updated', 1798441219534042, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ac09-70f9-907f-bbec677d9f49', 'acct_01a2bb736807764b87adfe97d64621d8', '2026-12-28', NULL, 'user.updated', 1798441219534042, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ac3b-7f2a-9838-d05af3958349', 'acct_01a2bb737a5e79a7b87a9d4abfe51348', '2026-12-28', 'pending', 'invoice.sent', 1798441219534042, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, 7776000, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ae41-78b2-bfcb-e4d704ebcb1f', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719488+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ae56-7039-a2de-6cfc9ef1cbad', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719564+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ae5d-75b5-80bb-6468d47253cd', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719569+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ae64-7889-9e32-8594826bc884', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719572+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ae71-7a22-a095-eec9309605e8', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719576+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ae84-7d67-b8a2-b4cd36588e67', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719579+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ae8c-70a9-b976-8628212ec749', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719583+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ae98-76a4-bc5b-e09e3e743ee3', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719586+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aea8-709f-95fc-b60be5742242', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.71959+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aeb4-7409-80a5-6da62fee1048', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719593+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aecc-701d-b031-0cf5ae7ec20e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719596+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aed0-7528-99f0-0ada79db523e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719599+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-af32-70c9-9c21-c90efbd5fff8', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-af46-7ec6-a615-c5ad580fe7c1', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-af5a-7264-a4b3-a7c86667706e', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-af6b-76da-92e7-1a6edcb7c39d', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aed8-73e5-b48a-a301c2b9d360', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719611+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aedf-7a31-b3f5-a06b3185da70', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719615+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aeea-7c5d-84cc-0c0e50089b44', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719628+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aef4-722d-bc8d-48bb2ab46a5a', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719632+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-aefd-7634-995f-730132b10c19', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719635+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-af04-731c-a9e9-cbfeff1c9356', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719638+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-af17-7478-962c-cfa3d03a2375', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719642+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-af26-79a6-9bd3-5da4c4222d5f', 'acct_01a2bb73ac777e139bc11af1cb34ef34', '2026-12-28', NULL, 'user.updated', 1798441219534052, 10, 0, 10, false, NULL, 'closed_incomplete', '2026-12-28 07:00:50.719645+00', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b2c7-7c27-baa3-8cd850787457', 'acct_01a2bb73b2897a9ea1f1e82549d594f4', '2026-12-28', NULL, 'user.updated', 1798441219534053, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b304-7b65-8c5f-dfb4098884b9', 'acct_default', '2026-12-28', NULL, 'step.taken', 1798441219534054, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b367-7fe7-92b4-e8185e94c9ab', 'acct_default', '2026-12-28', NULL, 'step.taken', 1798441219534054, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b37b-7fb4-9d62-2aa6666050ff', 'acct_default', '2026-12-28', NULL, 'step.taken', 1798441219534054, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b467-744a-9903-cf84792b48d8', 'acct_default', '2026-12-28', NULL, 'job.leased', 1798441219534055, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b49e-7312-aa3b-89794a07baea', 'acct_default', '2026-12-28', NULL, 'job.pending', 1798441219534055, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b4e6-7830-bbd6-d04c7f071e3a', 'acct_default', '2026-12-28', NULL, 'payment.made', 1798441219534056, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b4f5-7151-904d-19c1329da744', 'acct_default', '2026-12-28', NULL, 'payment.made', 1798441219534056, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b503-780f-ba68-d60a198b0de4', 'acct_default', '2026-12-28', NULL, 'payment.made', 1798441219534056, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b58f-734f-9b73-56cffff8d241', 'acct_default', '2026-12-28', NULL, 'oauth2.event', 1798441219534059, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b5ef-72c7-9be2-11266e49fadc', 'acct_default', '2026-12-28', NULL, 'secured.event', 1798441219534061, 2, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b649-71cf-a8d8-92ae05389e67', 'acct_default', '2026-12-28', NULL, 'variables.event', 1798441219534062, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b69c-7366-a946-60d06a4560da', 'acct_default', '2026-12-28', NULL, 'script-off.event', 1798441219534063, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b8f6-7bdf-b2a0-2f3573caba20', 'acct_01a2bb7368857971a265f7398c7db21c', '2026-12-28', NULL, 'own.event', 1798441219534065, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-b9ef-7475-bec1-9f570ec6417c', 'acct_01a2bb7368857971a265f7398c7db21c', '2026-12-28', NULL, 'parameters.event', 1798441219534066, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-ba83-7598-a164-fd651d504aae', 'acct_vendors', '2026-12-28', 'guid-push', 'github.push', 1798441219534067, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-bf52-7e35-8fc0-bf56dd2f887d', 'acct_default', '2026-12-28', NULL, 'audience.event', 1798441219534067, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-c0a4-77ac-84bf-b7e007005e95', 'acct_default', '2026-12-28', NULL, 'signed.event', 1798441219534070, 2, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-c277-73a8-a97b-b7387be2b211', 'acct_default', '2026-12-28', NULL, 'sqs.event', 1798441219534077, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-c2dd-763c-9ff8-24b7023a8bcd', 'acct_default', '2026-12-28', NULL, 'skipping.event', 1798441219534078, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-c51c-7357-8e4d-06db4412cdf8', 'acct_default', '2026-12-28', 'order-2', 'order.paid', 1798441219534078, 9, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-c53d-740f-8fa0-a5c94fe484d3', 'acct_default', '2026-12-28', NULL, 'order.scanned', 1798441219534078, 5, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-c56f-75b1-bdc9-616ea55b9dc6', 'acct_default', '2026-12-28', 'ce-1', 'order.shipped', 1798441219534078, 5, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-c5ab-78c6-9eaa-1258b95bae3b', 'acct_acme', '2026-12-28', 'order-2', 'invoice.paid', 1798441219534078, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-c5d9-7b1c-96dc-e75bc6f96cfe', 'acct_default', '2026-12-28', NULL, 'alert.raised', 1798441219534078, 3, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2bb73-c85d-7e5f-8261-b15e772bc0b2', 'acct_outbox', '2026-12-28', 'a36370db-4d68-4e17-ae6e-8b06e58a1515', 'cart.opened', 1798441219534079, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:38.707789+00', 162, '{01a2bb73-7c3f-7084-b51a-4ab10978ffa2}', '{6}', '{t}', '{f}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:38.707789+00', 227, '{01a2bb73-75db-7888-aae8-b32bc1bbdce3}', '{4}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:38.707789+00', 173, '{01a2bb73-7a91-7a29-93b5-8bfb48ce62ad}', '{11}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 189, '{01a2bb73-9777-77bd-8caf-9c69a3be9cbd,01a2bb73-9777-77bd-8caf-9c69a3be9cbd}', '{8,8}', '{t,f}', '{f,t}', '{1,1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 117, '{01a2bb73-888e-711d-80c6-9fe9811b1f75}', '{16}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 138, '{01a2bb73-8949-7467-a493-bf87976df58a}', '{11}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 66, '{01a2bb73-9bd5-7ed0-b2c8-21b773489a42}', '{11}', '{t}', '{f}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 108, '{01a2bb73-a002-75db-a3da-3d62c669716c}', '{7}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 80, '{01a2bb73-9f1b-75ce-8c0d-b44a495e9050}', '{14}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 37, '{01a2bb73-a51f-75fa-8dd1-9de948e98625}', '{8}', '{t}', '{f}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 28, '{01a2bb73-9f5a-7641-9b68-01252002b91c}', '{18}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 32, '{01a2bb73-a439-788e-b1e5-d642961dc420,01a2bb73-a439-788e-b1e5-d642961dc420}', '{11,4}', '{t,f}', '{f,t}', '{1,1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 59, '{01a2bb73-9ee7-7a0b-b29a-355b4832083b}', '{14}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 33, '{01a2bb73-a049-71c3-9635-8d1e905f0621}', '{12}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 13, '{01a2bb73-9f6f-7438-b50d-afadc5178f0d}', '{15}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 204, '{01a2bb73-a69f-7fc3-b24b-1247690353cc}', '{12}', '{t}', '{f}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 65, '{01a2bb73-a02f-7bfb-8011-fe8ef3ab6f41}', '{12}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 100, '{01a2bb73-a5a8-7a31-ad1c-6a569514b464,01a2bb73-a5a8-7a31-ad1c-6a569514b464}', '{4,6}', '{t,t}', '{f,f}', '{1,1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 18, '{01a2bb73-9b71-73b2-b57f-224f288d1b12}', '{7}', '{t}', '{f}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 150, '{01a2bb73-9f88-7e7b-b475-d51141d8a696}', '{18}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 124, '{01a2bb73-9fc0-73fe-b87a-3feb8c23f37c,01a2bb73-9fc0-73fe-b87a-3feb8c23f37c}', '{12,17}', '{f,f}', '{t,t}', '{1,1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 171, '{01a2bb73-9f3b-747d-ae96-fec3a561a3ab}', '{16}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 207, '{01a2bb73-9f02-7065-b1bf-e7b5129953cf}', '{16}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 85, '{01a2bb73-9f9f-7c49-bd7e-28ac4c54cc55}', '{17}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 129, '{01a2bb73-80f4-74ce-a1e6-af4ac81de681}', '{13}', '{t}', '{f}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 143, '{01a2bb73-a01a-74c2-ae77-62c42fcd768f}', '{12}', '{f}', '{t}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 169, '{01a2bb73-91b4-70e5-9843-1cb53b67eea9}', '{9}', '{t}', '{f}', '{1}');
INSERT INTO public.recent_attempts VALUES ('2026-12-28 07:00:48.742685+00', 228, '{01a2bb73-86c7-79bf-a621-4ee5407473e4}', '{0}', '{t}', '{f}', '{1}');
INSERT INTO public.recoveries VALUES ('01a2bb73-981b-7d1c-b230-3ed227a38c07', 'acct_default', 'tenant', '01a2bb73-9777-77bd-8caf-9c69a3be9cbd', '2020-01-01 00:00:00+00', false, 'key:ops', 'acct_default', 'done', NULL, '{"found": 1, "listed": 1, "probed": 0, "enabled": 0, "expired": 0, "tenants": 1, "examined": 1, "redriven": 1, "replayed": 0, "searched": 1, "recovered": 1, "incomplete": 0, "left_alone": 0}', '2026-12-28 07:00:44.700021+00', '2026-12-28 07:00:45.395944+00', '2026-12-28 07:00:45.645944+00', 0, NULL, NULL);
INSERT INTO public.recoveries VALUES ('01a2bb73-c302-7c0d-9c7d-3a866ea0045b', 'acct_default', 'tenant', '01a2bb73-9bd5-7ed0-b2c8-21b773489a42', '2020-01-01 00:00:00+00', false, 'key:ops', 'acct_default', 'running', '', '{}', '2026-12-28 07:00:55.685828+00', NULL, '2026-12-28 07:00:55.685828+00', 0, NULL, NULL);


INSERT INTO public.replays VALUES ('01a2bb73-b54a-7d6b-bf87-eaeffe700313', 'acct_default', '01a2bb73-b518-729a-a2ec-0d5886013def', 'missing', NULL, '2020-01-01 00:00:00+00', '2026-12-28 07:00:52.170246+00', false, 'running', '01a2bb73-7c58-7212-a090-08562db32ac2', '01a2bb73-b503-780f-ba68-d60a198b0de4', NULL, 0, 0, '2026-12-28 07:00:52.170609+00', '2026-12-28 07:00:52.170609+00', NULL, NULL, NULL, '2026-12-28 07:00:52.170609+00', 0, NULL, 0);
INSERT INTO public.request_keys VALUES ('acct_saas', 'svix 01e9212a3e16f01e651eb856369e957bf0ea5530bf43c3f378d664bda12115be', '\x99aaa103e5b37aa8eb3bfe1c17a9c1d7', 201, '\x67414141414142724d676b56304c496347675a6c32534e51314f416465533961474947426944713261416d364770353535356c65513750506b494f704655644b52493255795f305345442d42454a395f4e664c4963306e465035556f6a735233754d682d6c617670564f41354a594775724a72686e7837764f5752562d53625267734d6a776764424d6544705a332d31364e66775354454a4956335a4168347670317258356e5839436c68756e2d65646a4b4b7a666f74794c696d476835493551396157714432743736754379774c426d75557168595837586e564b5066574f624f70704b3447446b46376c724d416845336875592d6437632d58314e304a7046525a4c4d335130553241306d535073307456496c344c7178444a705f3773466f41484e6d6351396162575a76564c5570536a724a79513d', '2026-12-28 19:00:37.093165+00');
INSERT INTO public.request_keys VALUES ('acct_default', 'r-1', '\x382bfe3e6c9b59632fdfc7efcd3135e505341b03c89be8e8f24c3d4906fbc3b0', 202, '\x7b226472795f72756e223a66616c73652c22636f756e74223a312c226d6f7265223a66616c73652c226e6578745f637572736f72223a6e756c6c2c2261735f6f66223a22323032362d31322d32385430373a30303a34372e3932365a227d', '2026-12-29 07:00:47.925796+00');
INSERT INTO public.restores VALUES (1798441219533999, '{1,1,1,1,1,1,1,1,1,1,1,1,1,1,1,1}', '2026-12-28 07:00:12.33047+00', '2026-12-28 07:00:19.533999+00');
INSERT INTO public.rule_changes VALUES (1798441219534000, '01a2bb73-75db-7888-aae8-b32bc1bbdce3', '25a74601-743c-466f-830d-806879f704b6');
INSERT INTO public.rule_changes VALUES (1798441219534001, '01a2bb73-7a91-7a29-93b5-8bfb48ce62ad', '844bf69c-f32b-410a-83b7-dfe5d6636b18');
INSERT INTO public.rule_changes VALUES (1798441219534002, '01a2bb73-7c3f-7084-b51a-4ab10978ffa2', '27811eca-d1a5-4f89-9dcf-bac637f0eb15');
INSERT INTO public.rule_changes VALUES (1798441219534003, '01a2bb73-80f4-74ce-a1e6-af4ac81de681', '9db3c693-e3b9-4edb-88ce-e9bf85c07f72');
INSERT INTO public.rule_changes VALUES (1798441219534004, '01a2bb73-80f4-74ce-a1e6-af4ac81de681', 'dc40a405-8160-47b1-8df5-0d71c6746225');
INSERT INTO public.rule_changes VALUES (1798441219534005, '01a2bb73-8615-7d20-a479-21ec2a6ae851', '36955058-2793-4ed0-9903-a0b25b6039d7');
INSERT INTO public.rule_changes VALUES (1798441219534006, '01a2bb73-86c7-79bf-a621-4ee5407473e4', 'bc28dad2-d2e1-4bba-bbb6-237dbde49e72');
INSERT INTO public.rule_changes VALUES (1798441219534007, '01a2bb73-86c7-79bf-a621-4ee5407473e4', 'a8ddab66-567a-4189-8829-b878cc17f3a6');
INSERT INTO public.rule_changes VALUES (1798441219534008, '01a2bb73-888e-711d-80c6-9fe9811b1f75', '46a4d9de-8ba8-46ad-951c-b684b0d14ac0');
INSERT INTO public.rule_changes VALUES (1798441219534009, '01a2bb73-8949-7467-a493-bf87976df58a', 'bdef5c73-a02f-4768-87a7-2b5327d4ab8b');
INSERT INTO public.rule_changes VALUES (1798441219534010, '01a2bb73-91b4-70e5-9843-1cb53b67eea9', 'cca49321-5bcd-4af1-a181-d9b826618848');
INSERT INTO public.rule_changes VALUES (1798441219534011, '01a2bb73-9777-77bd-8caf-9c69a3be9cbd', '518c2ce2-bf30-43ee-825e-ea4b841785f7');
INSERT INTO public.rule_changes VALUES (1798441219534012, '01a2bb73-9b71-73b2-b57f-224f288d1b12', 'fec7155b-b56a-4d77-92c3-8bc4d4a6cc00');
INSERT INTO public.rule_changes VALUES (1798441219534013, '01a2bb73-9bd5-7ed0-b2c8-21b773489a42', '92476074-f88a-42b8-9705-074f13e6a91a');
INSERT INTO public.rule_changes VALUES (1798441219534014, '01a2bb73-9bd5-7ed0-b2c8-21b773489a42', 'ce150c0f-c2be-4899-9eef-6274c783e877');
INSERT INTO public.rule_changes VALUES (1798441219534015, '01a2bb73-9ee7-7a0b-b29a-355b4832083b', '792379dd-c7f5-4b80-9c2a-a8675d690a00');
INSERT INTO public.rule_changes VALUES (1798441219534016, '01a2bb73-9f02-7065-b1bf-e7b5129953cf', '91bc8756-6d2c-43c6-9f52-c7fe3441f7bb');
INSERT INTO public.rule_changes VALUES (1798441219534017, '01a2bb73-9f1b-75ce-8c0d-b44a495e9050', '0166c423-904d-4839-a39d-8b91cf90dd91');
INSERT INTO public.rule_changes VALUES (1798441219534018, '01a2bb73-9f3b-747d-ae96-fec3a561a3ab', '0dc8f3a4-b00c-46ef-bf18-2b839e5921f5');
INSERT INTO public.rule_changes VALUES (1798441219534019, '01a2bb73-9f5a-7641-9b68-01252002b91c', 'fa526b6a-b467-4f60-8cd6-13bffc7a5334');
INSERT INTO public.rule_changes VALUES (1798441219534020, '01a2bb73-9f6f-7438-b50d-afadc5178f0d', '12956b78-c669-4764-8a42-454cb4bbe424');
INSERT INTO public.rule_changes VALUES (1798441219534021, '01a2bb73-9f88-7e7b-b475-d51141d8a696', '11d177c2-b08f-4649-a9c8-984b6f051df1');
INSERT INTO public.rule_changes VALUES (1798441219534022, '01a2bb73-9f9f-7c49-bd7e-28ac4c54cc55', '093c0774-7637-48e5-8251-0a9ba6e7868d');
INSERT INTO public.rule_changes VALUES (1798441219534023, '01a2bb73-9fc0-73fe-b87a-3feb8c23f37c', '20fc43d2-9b52-481f-acc7-3922445fd603');
INSERT INTO public.rule_changes VALUES (1798441219534024, '01a2bb73-9fc0-73fe-b87a-3feb8c23f37c', '47937e83-fa1c-4887-9a85-bc2236b42939');
INSERT INTO public.rule_changes VALUES (1798441219534025, '01a2bb73-a002-75db-a3da-3d62c669716c', 'b1a6f40c-feea-4a73-bd71-bd0a327b24b4');
INSERT INTO public.rule_changes VALUES (1798441219534026, '01a2bb73-a01a-74c2-ae77-62c42fcd768f', '7158a295-0694-4dec-b09a-f67ff7897dc1');
INSERT INTO public.rule_changes VALUES (1798441219534027, '01a2bb73-a02f-7bfb-8011-fe8ef3ab6f41', '7cdeead6-5454-4785-bb4e-50445a0c2d9f');
INSERT INTO public.rule_changes VALUES (1798441219534028, '01a2bb73-a049-71c3-9635-8d1e905f0621', 'ef3d6cc5-e861-4334-94f5-4fb2d018c1b4');
INSERT INTO public.rule_changes VALUES (1798441219534029, '01a2bb73-a05b-7563-8803-cd6fbbe72473', 'a17d9dc6-4f7d-4905-b7fd-b4f922ed874a');
INSERT INTO public.rule_changes VALUES (1798441219534030, '01a2bb73-a07f-7a3a-9fe7-bc5d673d4389', '599a0c17-9896-40a4-93a5-d36c9ec91261');
INSERT INTO public.rule_changes VALUES (1798441219534031, '01a2bb73-a439-788e-b1e5-d642961dc420', 'cfdfc86b-0e59-4216-8e3d-cbd105f7a854');
INSERT INTO public.rule_changes VALUES (1798441219534032, '01a2bb73-a51f-75fa-8dd1-9de948e98625', 'c233c27b-25b1-4571-8b18-57be7b4cc0ff');
INSERT INTO public.rule_changes VALUES (1798441219534033, '01a2bb73-a5a8-7a31-ad1c-6a569514b464', '7a947ef3-8ee6-4efe-9c76-e326fcda28f6');
INSERT INTO public.rule_changes VALUES (1798441219534034, '01a2bb73-a69f-7fc3-b24b-1247690353cc', '7f15c5e3-2721-4c15-a91a-93bacdbe4569');
INSERT INTO public.rule_changes VALUES (1798441219534035, '01a2bb73-a753-7bc7-a2c6-1a2e73957501', '3922e663-298c-49fb-ac3c-eed44601c579');
INSERT INTO public.rule_changes VALUES (1798441219534036, '01a2bb73-a753-7bc7-a2c6-1a2e73957501', 'e4711083-06d3-49b9-a9c0-e3e0aad5a457');
INSERT INTO public.rule_changes VALUES (1798441219534037, '01a2bb73-a85e-7d8e-92bb-c3f3e9a6580b', 'a47a3db4-f890-45d5-9c42-803620e982df');
INSERT INTO public.rule_changes VALUES (1798441219534038, '01a2bb73-a8f8-77b5-914d-2d85b140a947', 'da5f099d-0651-4cd6-bcac-7e2a82ba384c');
INSERT INTO public.rule_changes VALUES (1798441219534039, '01a2bb73-a980-7c04-b593-bca52fc73acc', '5b7d0486-efa8-4ef0-a07d-a002f62e0b0c');
INSERT INTO public.rule_changes VALUES (1798441219534040, '01a2bb73-aa42-7801-9d7d-e8552a9cd020', '4619fb93-75fd-4152-bdb7-b0e25f974318');
INSERT INTO public.rule_changes VALUES (1798441219534041, '01a2bb73-ab03-7d0b-80e0-6952b96c4a23', '1c5e742d-f5df-4a8d-afb7-596117a9103c');
INSERT INTO public.rule_changes VALUES (1798441219534042, '01a2bb73-ab9b-7004-81c0-90130d0cf68a', '676dbcfd-0a46-4fd5-a2e5-d256233425eb');
INSERT INTO public.rule_changes VALUES (1798441219534043, '01a2bb73-ac93-773b-bcdf-7c616936f2c6', '6ad65c58-1243-453b-a6ce-1d953a368de7');
INSERT INTO public.rule_changes VALUES (1798441219534044, '01a2bb73-acc1-7308-89bf-0203688d2516', 'f2f07ffa-8907-4438-8907-d95be65ddec1');
INSERT INTO public.rule_changes VALUES (1798441219534045, '01a2bb73-acf7-775c-b2a1-06bba946bb4e', '77f7f2e6-407a-4452-99ab-a34550df9713');
INSERT INTO public.rule_changes VALUES (1798441219534046, '01a2bb73-ad21-78ff-8fdc-8355f3631800', 'ff7b2618-cb7f-4ce2-91ee-e3f0c417c05e');
INSERT INTO public.rule_changes VALUES (1798441219534047, '01a2bb73-ad4a-7f5e-8dab-39382a15fee5', 'ff891ca5-33d5-4795-a24e-b78523e507ee');
INSERT INTO public.rule_changes VALUES (1798441219534048, '01a2bb73-ad81-74d6-b286-cf6863c6efd0', '7dc493c9-89d9-4084-a80b-4d048ee5b8d6');
INSERT INTO public.rule_changes VALUES (1798441219534049, '01a2bb73-adaf-7168-bd53-872fa5464621', '6ba06897-7096-431f-b56f-645ebb9176c9');
INSERT INTO public.rule_changes VALUES (1798441219534050, '01a2bb73-add4-79c4-89ae-be166bf24426', '096b207c-a3b0-436a-99b3-2e434076c648');
INSERT INTO public.rule_changes VALUES (1798441219534051, '01a2bb73-adfb-773f-a115-866339f5ed1a', '7fb9cf12-c210-41d2-aaac-e3c57a2d7457');
INSERT INTO public.rule_changes VALUES (1798441219534052, '01a2bb73-ae1d-73b5-b601-526f9a6348df', '96092004-e01e-4c2c-90ec-4f8248bdd6e1');
INSERT INTO public.rule_changes VALUES (1798441219534053, '01a2bb73-b2aa-7ccf-8933-f29d554c2a86', '55e4f09d-c1f0-402b-be8d-516a1f84f4ec');
INSERT INTO public.rule_changes VALUES (1798441219534054, '01a2bb73-b2aa-7ccf-8933-f29d554c2a86', '61fd5bb9-ef64-4fd0-94c5-ec14e3736d06');
INSERT INTO public.rule_changes VALUES (1798441219534055, '01a2bb73-b447-7ddc-b5ef-30cb82c28569', 'e5db39d6-0c81-4ba1-8c94-d71db21caf9f');
INSERT INTO public.rule_changes VALUES (1798441219534056, '01a2bb73-b4bf-7425-a4f3-326f2dbd2092', '9c0d1e6d-d6c8-4fab-a476-e63ea09de9a0');
INSERT INTO public.rule_changes VALUES (1798441219534057, '01a2bb73-b518-729a-a2ec-0d5886013def', 'f9c7e907-c568-4e75-8922-4db1230199c8');
INSERT INTO public.rule_changes VALUES (1798441219534058, '01a2bb73-b564-7123-a5be-abd4abb3d860', '85cf05e1-7f6b-470e-940c-9a0acb232771');
INSERT INTO public.rule_changes VALUES (1798441219534059, '01a2bb73-b57b-7c05-8591-bc1d70c0aa20', '95326aa9-dcea-4057-8841-32031d915c67');
INSERT INTO public.rule_changes VALUES (1798441219534060, '01a2bb73-b5ac-7637-ae86-93dc9984f0cb', '4296af85-261b-439c-b84a-5a5e4fe1345c');
INSERT INTO public.rule_changes VALUES (1798441219534061, '01a2bb73-b5d2-71ac-a2f2-795ccfe041a9', '55fd2697-0ce2-4102-9acb-c11f8f89a015');
INSERT INTO public.rule_changes VALUES (1798441219534062, '01a2bb73-b629-7036-88ee-dff4c1a3cfcb', '2afd5a48-a719-421c-b8ce-4efd77fb92cc');
INSERT INTO public.rule_changes VALUES (1798441219534063, '01a2bb73-b676-7d3a-bf84-346e6b36fb4b', '98730340-b30d-46df-8d1f-e8c89bb789d7');
INSERT INTO public.rule_changes VALUES (1798441219534064, '01a2bb73-b6cd-7918-b42e-35824424be2b', '8c7dab93-7bd4-4b36-86c2-9f5b4cff51c7');
INSERT INTO public.rule_changes VALUES (1798441219534065, '01a2bb73-b6cd-7918-b42e-35824424be2b', 'fbd2e56a-aefd-45fa-ba02-bf39b39904b8');
INSERT INTO public.rule_changes VALUES (1798441219534066, '01a2bb73-b972-7fa8-ba31-fd3ef26514ce', '76e70e16-cea3-4297-9ef7-e587cba95faf');
INSERT INTO public.rule_changes VALUES (1798441219534067, '01a2bb73-ba47-7a97-9634-dad250766e72', '44b51450-c481-4f83-ad8d-a636699acafa');
INSERT INTO public.rule_changes VALUES (1798441219534068, '01a2bb73-bf8f-79f0-8ad5-17fc454154e5', 'ba9915f9-aef3-419d-abc7-0e8a195836f8');
INSERT INTO public.rule_changes VALUES (1798441219534069, '01a2bb73-c032-7e6f-bb3a-cc81011f1459', 'f5253109-5850-40f8-8928-1e0956931a60');
INSERT INTO public.rule_changes VALUES (1798441219534070, '01a2bb73-c073-76fb-b754-69bc45ae27bb', 'c4bbb672-8729-4e4d-95e7-3338e13fe5d3');
INSERT INTO public.rule_changes VALUES (1798441219534071, '01a2bb73-c0e8-730a-9127-282ee834f598', '7511bde1-badb-4e41-9686-3d446c98cbf6');
INSERT INTO public.rule_changes VALUES (1798441219534072, '01a2bb73-c12d-7ef7-ac4f-ea6bacb66a3d', 'e5d0f882-051e-4888-9ad0-49e3e1340107');
INSERT INTO public.rule_changes VALUES (1798441219534073, '01a2bb73-c15c-7a7b-addc-be7bafa33dd5', '26f61a19-7f81-47fe-beeb-743ecdb57411');
INSERT INTO public.rule_changes VALUES (1798441219534074, '01a2bb73-c198-7b24-b204-19e2bcebf782', 'b265cd4a-c6ff-45d2-a4ab-21d0d784da39');
INSERT INTO public.rule_changes VALUES (1798441219534075, '01a2bb73-c1d6-770c-aa23-850a7fd3c388', 'bd2e872c-048e-4c8f-88a0-4c6798120927');
INSERT INTO public.rule_changes VALUES (1798441219534076, '01a2bb73-c20a-77a5-baca-b0ae0bd5f2b3', 'c2b0a286-87f4-4b1d-ad7e-f40a82762c1f');
INSERT INTO public.rule_changes VALUES (1798441219534077, '01a2bb73-c247-7c33-8f72-860933afa961', '094f4f09-268e-470f-a514-7c491a96c1d8');
INSERT INTO public.rule_changes VALUES (1798441219534078, '01a2bb73-c293-7025-ab0f-43eb507d235b', 'ce91b6b7-8ab5-452f-aede-1f52ffaa1901');
INSERT INTO public.rule_changes VALUES (1798441219534079, '01a2bb73-c602-7042-9784-b629154827e3', '9c3b634f-cf29-4397-a49a-ea613f56eb92');

INSERT INTO public.schema_functions VALUES ('check_claim_version', '\xc518e66e427c847aa884e9c019ed4c803f73cd865f087046be9dcb6df718a6c5');
INSERT INTO public.schema_functions VALUES ('check_endpoint_features', '\xeb1ebd1948e224b51c8a041de88f374266a3954f00238d3dbbd1debcca33ea9e');
INSERT INTO public.schema_functions VALUES ('endpoint_features', '\xb2c760062904184efd36f52d844e88d07dda88d7fb357777ee15e90ed34be9ae');
INSERT INTO public.schema_functions VALUES ('is_outdated_session', '\x8bd885d8917e4c0374a9b329ad8a05262e21e2e61b25963cefa3842361fa6fc6');
INSERT INTO public.schema_functions VALUES ('oldest_running_schema', '\x9e3a2a785204898d5f185edcd150908a9e8a7565525e707f62ce171d1bafbc24');
INSERT INTO public.schema_functions VALUES ('require_upgraded_processes', '\xce08beb7ee06b02b0f2e3c1dfc26194ad1b08d23a17a618a9cb777842a72186c');
INSERT INTO public.schema_functions VALUES ('session_schema', '\x609fe986cb849c515a2c872e4274d0518bdc4d420862678d0e06dd544feba250');
INSERT INTO public.schema_functions VALUES ('check_tenant_features', '\x51e22b34b89e3acfc7d7443db765fcf51710c53ff6ff134f7935e3e5b60f60a1');
INSERT INTO public.schema_functions VALUES ('clear_key_ownership', '\x679ca76041dd6ae84db8395b3543dc183d0b3a27fa6b39933916875e257eee4c');
INSERT INTO public.schema_functions VALUES ('next_probe_at', '\x13a746559572dcb51a7d6bbdebe0e1ac085b5d37af1234348792247f7978d446');
INSERT INTO public.schema_functions VALUES ('blocking_limit', '\x4cea24c7141e939fa63e62736e5e15b869388dca528a33d26d645b8805cf49ee');
INSERT INTO public.schema_functions VALUES ('unblocked_at', '\x0806944488d7fa7dc9bb98749e1b9c120c934726b23edb29bfb05d4230517a15');
INSERT INTO public.schema_functions VALUES ('available_tokens', '\x67f0c31c71d96fa10c084bbf7186fcde453488bc1cedbd77cde6693e34896107');
INSERT INTO public.schema_functions VALUES ('disabling_cause', '\xbeef68ae72e86e5eb60d2c329f25de5084873de06685f0186ab62801a1fe3954');
INSERT INTO public.schema_functions VALUES ('record_disabled_period', '\x7ac315b1b3978b9331b4a725bfc135f07c8900a65c339b4b684b47ac8afa1bd5');
INSERT INTO public.schema_functions VALUES ('record_skipped_subscription', '\x62be532ccc839dd863734fc8b424fa384c9d1e24adcd31ff2b2cfcc6d2eca33f');
INSERT INTO public.schema_functions VALUES ('rescan_payloads', '\x6d0684bab29822c165db185cbd7efa5bc4950a252e91ec31d8dbbb84ef656f4f');
INSERT INTO public.schema_functions VALUES ('release_payload', '\x0d204c3c45c22915f83820c20b7306212d1006bc586f0800d3148d1522f3a45e');
INSERT INTO public.schema_functions VALUES ('clear_payloads', '\x4e121a5d0ea031468b8d84f3503e599c7baba4e6d6819d6ce73c24afd2d80c2d');
INSERT INTO public.schema_functions VALUES ('erase_events', '\x4e2df96c6ff25409d8acfe45e475c76deca0d2d459b5af4d715fe74f898e62bc');
INSERT INTO public.schema_functions VALUES ('ack_deliveries', '\xcfda743689cbd2b10893058f6b49b6a783f619d1a7b863c544e34cd03c5d08b9');
INSERT INTO public.schema_functions VALUES ('active_credentials', '\x2fd9608343bd89f5f9ac4c9f029bec83f3b1dc2bd7d547a3081449bb181a1fc5');
INSERT INTO public.schema_functions VALUES ('active_patterns', '\xc2d457746c36050ba5eec22c46b7a1b86742ca7324d42170ded339cbdf2f4bd4');
INSERT INTO public.schema_functions VALUES ('active_vendor_sources', '\x9bc8ad6fa03d0394223f167f4cd30778abbbcf8f6c9d4535ddf724ff210d99de');
INSERT INTO public.schema_functions VALUES ('advance_erasure', '\xcc46a60fd63c6ea3804c49264a8a707f9be447a1c63e35644151d02492697cc0');
INSERT INTO public.schema_functions VALUES ('advance_pruning', '\xc43e53d01622de8b2294214b1545f7d104ecff9e652618652d516c8b30bec5d4');
INSERT INTO public.schema_functions VALUES ('api_timestamp', '\x87c73edc1fa28977856308361cd49625297a107230e70d1a4900d1131ed985a4');
INSERT INTO public.schema_functions VALUES ('append_events', '\xffc6afac63a551552b3599f430675276d8837f067ffa8af2f547926afafd61d1');
INSERT INTO public.schema_functions VALUES ('append_events_v2', '\xe83a2816decd05668e0c890400fe8f2fa5a7fd24c1dd617dbfb1ffdfe78108c2');
INSERT INTO public.schema_functions VALUES ('append_operational_events', '\x91ce68c7046a9a3ef24bd93cc79f2cfb397bdad7fa0c918ee13e71dd203dfb71');
INSERT INTO public.schema_functions VALUES ('apply_breaker_attempt', '\x2e187a9f7c8029971991619c03f701a90e6597f408c79cd72ec7deb60b2cb535');
INSERT INTO public.schema_functions VALUES ('apply_endpoint_feedback', '\x31012b8d8a903d5d31a0b696d28d94ccc4ab6081c2554c2c2b55dc8c3861dbdd');
INSERT INTO public.schema_functions VALUES ('apply_order_change', '\x386d2c79047ddf01f3015869ae76cc443edea35d2d6a82a1bb3b31a719756046');
INSERT INTO public.schema_functions VALUES ('attempt_id', '\xf4ae5a1296a17eb18b6752f6823a7a3a254652177ddf07e79293c98bee2249b9');
INSERT INTO public.schema_functions VALUES ('attempts_of', '\x2d27ffa6d71ebea018dde395ae3dabadfe7bfed9263c5bc40ce2c1e4202c1b7a');
INSERT INTO public.schema_functions VALUES ('block_ends_at', '\x54e4281114b584f616639f404d6f095ee0e925370b421abee2dfe7a19618c50a');
INSERT INTO public.schema_functions VALUES ('block_reason', '\x9672919c13f0db03ae5493a9d0759bff52132b216cd5232d09cebefb6354d853');
INSERT INTO public.schema_functions VALUES ('blocks_key', '\x731d4d11b332c95fb0892629acbb15ff43fb471fb5081a5cc40188bb5e8df313');
INSERT INTO public.schema_functions VALUES ('blocks_until', '\xe8e9f760817df33d707fb10024b66f1f46342833beab845def391fe62b84d0f7');
INSERT INTO public.schema_functions VALUES ('bump_rules', '\x58482465a17ea09daf11c944e6790043bbee8232d52e086870eef0e1735789c1');
INSERT INTO public.schema_functions VALUES ('changed_customers', '\x693e432f4308227e070e08e6720995430fc667fec44353c15d918604d194feac');
INSERT INTO public.schema_functions VALUES ('check_failing_endpoints', '\x8811d881335150dad1766b78714b1647e7bd5bff81973195ef8cc408b23bc198');
INSERT INTO public.schema_functions VALUES ('choose_probe', '\xc73ee059a43de28557627332a5b933ee07a76fadf017a470287d88c8c5d5d660');
INSERT INTO public.schema_functions VALUES ('claim_order', '\xe6636f8e03ca29c5caaa787703f623620ace0988cc56201c36bc43cc73c0ae58');
INSERT INTO public.schema_functions VALUES ('claimable_at', '\x56f48549c6ba761ad8bb2fd9f1c62543e9a6fecd9ab50f390c74f816fd17cae4');
INSERT INTO public.schema_functions VALUES ('claimed_before', '\x82b2c8cf23213f669d28f653a7a03c25ffc47533366d9552f74f826b45893be5');
INSERT INTO public.schema_functions VALUES ('claimed_second', '\x52df59cf8282e0f5b41468dd1ea1aa3617110affdbeda833a8fe03b960f01b8c');
INSERT INTO public.schema_functions VALUES ('closes_unrouted', '\x8e7c3202305c251f13ef8d5dd3e1e058e41332dd324879b827b32f4f78c90078');
INSERT INTO public.schema_functions VALUES ('closing_outcome', '\x9b98a4d872fdcf41a04b610b3deea321b98c1994463572f19bfd694b83bfb5c9');
INSERT INTO public.schema_functions VALUES ('copy_kept_events', '\x7b31ed8089c771fade492957a8d18d7f68a14b5a97485491c4b3670c3b4f16c9');
INSERT INTO public.schema_functions VALUES ('count_dead_letter', '\x5070c05850a942d2b6785ee356510621903c7ba7fa28f84e21a0b9a289447b82');
INSERT INTO public.schema_functions VALUES ('credentials_in_force', '\xc47909a7a7fd22953c9363e06a537862e9c0fde984fcb60ff7890f251a66f04b');
INSERT INTO public.schema_functions VALUES ('day_copy_name', '\xd9d821a1c9f7c7e3d48d7b9fbb10b438a8d5527c6e2bc68798f3bb3bdf51c31b');
INSERT INTO public.schema_functions VALUES ('days_ahead', '\x8faa599f2a2c53f9908fecd3cd29d842d2329277bc61ffe0b449bcda81532e9d');
INSERT INTO public.schema_functions VALUES ('delete_events', '\x36dae930bb5f425a3bdd4590c1925dd6ed5abd975fd158e4b8986712551b4899');
INSERT INTO public.schema_functions VALUES ('delete_expired_events', '\x244be95baef38ec9e6183e76e0d0b061b969ea595bb3de98e75a1c53407b39bb');
INSERT INTO public.schema_functions VALUES ('delete_receipts', '\xeab281548cb6803c72de44938555047408a4c5424319f9eea4f88237d7fc2032');
INSERT INTO public.schema_functions VALUES ('delete_tenant_rows', '\x3a2873bf65ea131998f4e5b03c24380fb3b50527b83f52f9dc937299e9c70382');
INSERT INTO public.schema_functions VALUES ('deliveries_of', '\x5b5ee6891aa2fce385f644526a45a9b5d90474177f11ed7d9d278d33b9e00acd');
INSERT INTO public.schema_functions VALUES ('deliveries_to', '\x05c35de55434bf05a8b4409f2bf15bd5f0de1cc3e96196a96bc5516fa09311d4');
INSERT INTO public.schema_functions VALUES ('describe_delivery', '\x1d694cc5fdd919eb6f2757330d0754626334083316393efaa9d6b944584c3a34');
INSERT INTO public.schema_functions VALUES ('disable_endpoints', '\xf1b4d227cefa243d55d38fb1a8465c262e74bae83bdb77a203924f0603a8991f');
INSERT INTO public.schema_functions VALUES ('drop_oldest_day', '\xbbe9a9a144a1c00b373272e9ecd97daa425525e0c005ee0102daacf96d9cc623');
INSERT INTO public.schema_functions VALUES ('duplicate_events', '\x2a9630c69c876645b9f5569365040dbc2b51edf98319fd230abcfc1aa050925c');
INSERT INTO public.schema_functions VALUES ('encode_svix_id', '\x2a58d7e04939e6dadb0f55cc95271d76bc5f07516349b550fdcc52fa85bb4a03');
INSERT INTO public.schema_functions VALUES ('end_failure_periods', '\x803bc0f0a491c53075151662a6db66e5f93e03f500f3984707ecd649d6fe43b7');
INSERT INTO public.schema_functions VALUES ('end_of_rush', '\x77fab94ad9b330529e20e78e97fc51df40571dfaf1263630cdf3424540fdd282');
INSERT INTO public.schema_functions VALUES ('endpoints_of', '\x48eb5e528f015ecd732027dd3e636d6ad442097d9b03c96e24f135c07b9abf4b');
INSERT INTO public.schema_functions VALUES ('ensure_day_partitions', '\x69f0d18fb2f6010e68c03f9e6ec0053e006113e8f60395f059a432bc29a425e0');
INSERT INTO public.schema_functions VALUES ('erase_late_attempts', '\x5c4e1ca2674267cd23a82a27c0ccca2f690012b8f3343e4be7d0e3c2f0449d7e');
INSERT INTO public.schema_functions VALUES ('event_id_of', '\x378c245e05132c32ffe0f047eef74ff733b2d30688789481f18384c5750124fa');
INSERT INTO public.schema_functions VALUES ('event_to_claim', '\x89ec87010d11cdd6538f6ea501d6d83e0e5b5f4480899114baab9e80c16a1118');
INSERT INTO public.schema_functions VALUES ('event_to_send', '\x62847fb964dc46fe13c393f7f58b9522685a3ccf37c3231901944dffc8ff5014');
INSERT INTO public.schema_functions VALUES ('exhausted_event', '\xb18937bccc84dd07768549b11b80226f395b50c4ed167f52f745a4a5b83766d3');
INSERT INTO public.schema_functions VALUES ('expire_dead_letters', '\x106fe296a7c4161717e13f6b6bd734c83236c47e35f0213830f1d9cc4fcf76f0');
INSERT INTO public.schema_functions VALUES ('expire_deliveries', '\xd42e48adca56cf0141733e6aef39e00aa3f657eb7931d8c0c999434e6b6f4817');
INSERT INTO public.schema_functions VALUES ('expire_payloads', '\xe5fed58fc17499e8efbfc9a3545afd1b897e182a4946ffa239c4a2e02c94f952');
INSERT INTO public.schema_functions VALUES ('expire_successes', '\x9b8c55bc2d7248e0e6f0d2b427e6cc01da68eef1e9d950e682480ce6c78daebc');
INSERT INTO public.schema_functions VALUES ('extend_keys', '\x200fd670598727c53af3100bbe5f2951b978dc643e85a2eacdd50e87ca3c39f0');
INSERT INTO public.schema_functions VALUES ('external_id', '\xad22c9dd29944a17e8be7310712ed860089be82ed65e5ce4831fa6fcea40a673');
INSERT INTO public.schema_functions VALUES ('failing_event', '\xb6aef8bb8e55d93c9ce200884d3dc960454673347d8aa93528cba6606fb16bfa');
INSERT INTO public.schema_functions VALUES ('find_expired_payloads', '\x27628c625cf68f6d8c96d6d7b1b158dd2cf598225e37ae2f9abede01949bd443');
INSERT INTO public.schema_functions VALUES ('first_due', '\x37aba7d3bfb65952280dabfd432015616d6c1f57a7d0002962d181bfb05fabcd');
INSERT INTO public.schema_functions VALUES ('first_events', '\xf30610e11d7c214f0d747756142d5575a7bcebb49de5fc317c70f0f5b7c2a42e');
INSERT INTO public.schema_functions VALUES ('front_of_queue', '\xfc544abaceb61411e95096dc8062bad04ae68c43c39784705b2e946d5454583b');
INSERT INTO public.schema_functions VALUES ('group_dead_letters', '\x2877c03bc7376a6eecb7882e7111516f5fcdfb7104d674a2c77456aed73072fc');
INSERT INTO public.schema_functions VALUES ('group_unrouted', '\x20899c51273f6d6233bbfe2ea81f837bbf9d1fae69a6c87b7db7bb1bb4b2ed80');
INSERT INTO public.schema_functions VALUES ('has_priorities', '\x4d41f8411a8418dd931a406111b3e8f8768a47ba505ecb06f0c521c0ea389351');
INSERT INTO public.schema_functions VALUES ('has_several_tenants', '\xe9141df70c2997aaca27c3c18a63194b2bb786d85e905af040529909a4c9de67');
INSERT INTO public.schema_functions VALUES ('health', '\x3ebbdcfc11d1d9e253c6be8f132f22203a5d40786bfab3010f677a4aa086d884');
INSERT INTO public.schema_functions VALUES ('honored_retention', '\xef96b732fd45281fc00f9c20531b221058982a8e1f7f097dcc46eae27aef5f8d');
INSERT INTO public.schema_functions VALUES ('insert_ordered_deliveries', '\x95c19dd862dd47cb5bd38a452594650b885c16ea5009dbbb3fa4d740c217c45b');
INSERT INTO public.schema_functions VALUES ('insert_unrouted_receipts', '\x7d39f046f2420d665f00626097013abf57aec352dbe2f9418f20ff738ef94e6a');
INSERT INTO public.schema_functions VALUES ('is_accepting', '\x57be82f08aed5acdd037b4e6931cb15b7c4e6dfc12414cb405044e481d2ed85b');
INSERT INTO public.schema_functions VALUES ('is_canceled', '\xa3e25e23dec939639e3b87ef020ba26eebe69b5d7860f84768c4a262e71925de');
INSERT INTO public.schema_functions VALUES ('is_customer', '\xca2f9a27e90f500da90450864836d8438dcd9465a91d60db9f9b1765a7c2a746');
INSERT INTO public.schema_functions VALUES ('is_full', '\x336ac2bd8a4f48bf00cc110c115a6a060a93c92da4e2dc98ea34e510a0a90c58');
INSERT INTO public.schema_functions VALUES ('is_healthy', '\xfa73bf0e7fd56052b89dc526c58cc84d426cd8ae00c0cc9adbb599d91086829e');
INSERT INTO public.schema_functions VALUES ('is_in_scope', '\xaec1fe008c9637d6a21ca7313e940be11e0d7b986bb761576a67bb4ab13b8e7a');
INSERT INTO public.schema_functions VALUES ('is_last_response_stale', '\x8d3e5cd23cb7166181338914ffcb0a4d9193846c9ec167405412f2c7010a2bf5');
INSERT INTO public.schema_functions VALUES ('is_operational', '\xafe97097933bdb1479e00d8c940a7e2bf2758231e412313c7c650da99a20ff0f');
INSERT INTO public.schema_functions VALUES ('is_overdue', '\x0518d51811b54d586ab22f54005d7ab7b56705af48cf6fc38e7704d6b334cf87');
INSERT INTO public.schema_functions VALUES ('is_pulled', '\xd4c1362e2f55378c061d631b42bb50c1d45df2e1ba5256471ccc5491faed2296');
INSERT INTO public.schema_functions VALUES ('is_redriving', '\x12e1a2f157eab01c5076140ae01b37d4f8fda2192df577a8175bf06bab7a2d22');
INSERT INTO public.schema_functions VALUES ('is_suspect', '\x171776f1983dd4280ab440bf13feba3f5e21393dce129e7928bd6cbe593dc382');
INSERT INTO public.schema_functions VALUES ('is_test_event', '\x37935f1d5e48d32ba1248970dba7d7a3b1e25bc0f21794ed9d97d60a3f29853f');
INSERT INTO public.schema_functions VALUES ('is_test_receipt', '\x443503b12c0f3fc2d735d8d3c421f3c2d84c5ddc3f2790223a19827f1c83fe02');
INSERT INTO public.schema_functions VALUES ('keep_order', '\x8a0a18965272f7814cecd3d76d8fde31e458e1a019844a59592432f34b22ccd4');
INSERT INTO public.schema_functions VALUES ('lag_since', '\x0ad012c8f6db886a73c2bc3896b1bcc98d80f218e5992b165e00d8ed19573269');
INSERT INTO public.schema_functions VALUES ('leased_between', '\x74afd3e5992e7d36effe767be835b3cb5e5f7c4d8773a4f55dd6a635f5d4741f');
INSERT INTO public.schema_functions VALUES ('lock_alone', '\xf6b2efe04ff9c6c2d879f0149ff5fe4d403d0a6e6cf8dbd1d414b9073562cbb3');
INSERT INTO public.schema_functions VALUES ('lock_events', '\x307037bb540152db1448852b818f2179ca8c4143bb086c53c8098f12708b0fc6');
INSERT INTO public.schema_functions VALUES ('mark_order_keys', '\x0f09dd76340b865c5972a003c4b989a08fbbda614e34eb246ab1a4e0b16610e9');
INSERT INTO public.schema_functions VALUES ('merge_import_record', '\x8cce9b82f81d4825c3b41a65a25bce9222ce22798c22a1aa5c902b0a2bdc4d5b');
INSERT INTO public.schema_functions VALUES ('merged_before', '\x3260dec0887d87fa7e82c525329959ad8e2a9df9de7e6787494a215f06920f67');
INSERT INTO public.schema_functions VALUES ('mirror_to_day_copy', '\x7f7804d86ca34acbe31609ad59c300c777c655e08a3cce9c7b8bbcd51d295347');
INSERT INTO public.schema_functions VALUES ('newest_untried', '\x6b3da5a19882da4861e4dbfb95fb6c4c1bc2280bcba1ec1c773f1bbefaab138c');
INSERT INTO public.schema_functions VALUES ('next_breaker_state', '\xb1c25c1cf7a4ff1d5200fa423ad4769f319c65183df12e94da9556f907c2b058');
INSERT INTO public.schema_functions VALUES ('next_day_events', '\x75bdb4f5cff9924a117e8cab20d8ddda72c457036dc544fa5175fd7f29171d89');
INSERT INTO public.schema_functions VALUES ('next_in_burst', '\x20e65ebd62ec97b24c3e3816581a340428538fb18f702c0c48b5d61e49201394');
INSERT INTO public.schema_functions VALUES ('next_probe_strategy', '\xb36fb60e11eb2132737d27bac20d20023e40b3a1bd5862af56c756d332cf08e2');
INSERT INTO public.schema_functions VALUES ('next_tokens_at', '\x27cccc681353fd4606cd52c866b3b6d95706d5142b146debe0cbe4a87faeaf5d');
INSERT INTO public.schema_functions VALUES ('oldest_open_delivery', '\x728b1178619793a5ac9b147f8d7d42cc84a013ffd55ca5ac1e8a29cdc0d4e341');
INSERT INTO public.schema_functions VALUES ('order_deliveries', '\xe8c4632220a6b51a434c8cfb263221d52f3092f24da3143ae2f9e6c0c80fd692');
INSERT INTO public.schema_functions VALUES ('order_key_for', '\xe5ddb54539e201e89e99336f3f83069cc7edcace570b2c08046a67c875403424');
INSERT INTO public.schema_functions VALUES ('ordering_key_of', '\xe70e4f2fda47283096a6883958e1547f988d1f1ebb2898ceae01c4814737c2ab');
INSERT INTO public.schema_functions VALUES ('parked_at', '\xc25baa4e42283e6be1690777c648ab4d131ebf4227364b3b774f7212070a852b');
INSERT INTO public.schema_functions VALUES ('partitions_of', '\x7babe7db3a811a5d9a7014706fdb797fc14dba997791f71517da95db2fc86380');
INSERT INTO public.schema_functions VALUES ('past_retention', '\x42a6d2159222113adb61126256fd36fdecf85f3e6c608a96b31a741860373fb1');
INSERT INTO public.schema_functions VALUES ('payload_deadlines', '\xebc76f915919ea06534adafae8eac4ed2037f73d8dd69d54c1bb9f08dc06969a');
INSERT INTO public.schema_functions VALUES ('periods_to_recover', '\xebacb9c70cbf28e27e4a5fd782dc90e3d6cf6f40f418a30362993ae4684f7d6f');
INSERT INTO public.schema_functions VALUES ('prioritize_deliveries', '\x6d94008e6811938905c27325d5f85ef947cdf270a6d6cf892065e65bd4cb1223');
INSERT INTO public.schema_functions VALUES ('prune_journal_day', '\x38313e2f95edf00fa07dac6f2898f121c9659526f504ae212d1a3e62887c0727');
INSERT INTO public.schema_functions VALUES ('purge_customer', '\x43a91c18f2e34013e8863f802257ead71dd9ef40a2921a160cc49e27c2733780');
INSERT INTO public.schema_functions VALUES ('raise_if_locked', '\x08a3d0a5a2a67974cd8c7f525ca0a647bdc51cde769c1a79c301490ff243f5f7');
INSERT INTO public.schema_functions VALUES ('receipt_of_event', '\xa52d79ddddd1062220f67547069d9efcb62c64532a8fdf6c4b32f5a8b380604b');
INSERT INTO public.schema_functions VALUES ('receiver_failing_since', '\x4a2e97dab573d407c3c7a9021ad5a0c0d0590d002aee18539fcc2562af8b03b5');
INSERT INTO public.schema_functions VALUES ('recent_attempts_of', '\xcff6d10c4a60bad359c5a38e676569cee0a54c9785258ab44fc97458088186fd');
INSERT INTO public.schema_functions VALUES ('record_deferrals', '\xc72b288e867e224759f40f60ad6df1f53a8600881579e82180ef5487254dda22');
INSERT INTO public.schema_functions VALUES ('record_outcomes', '\x0a3f414c025bbc8e26ad88387a86d45c5990468ae26babd0f3400893b657d018');
INSERT INTO public.schema_functions VALUES ('record_pruned', '\x92fe87dbc913f1b4df9893c42d0e10269cf5effdb891c82b7af3ec0965b583a7');
INSERT INTO public.schema_functions VALUES ('record_successes', '\x893bbef571d2ff965407a70a5050fcbc50e560bf97b124752fa2e428630124c6');
INSERT INTO public.schema_functions VALUES ('recount_unrouted_event', '\x5b9a065e136aa9f84711b86fb6b11d51219aab47d1a01bb6e13f1e5ad37e7a1c');
INSERT INTO public.schema_functions VALUES ('refresh_last_response', '\x79263be12ba53448952bb456c5aa5abe36f2292381313ad3a27d2538eb36ef37');
INSERT INTO public.schema_functions VALUES ('reject_audit_change', '\xf42cf1e1b83a6c54789a003c86feae3fd1326c9a197bf9beb6ff2da9359e7875');
INSERT INTO public.schema_functions VALUES ('reject_duplicate_state', '\xb59da2c8c55e2e6179dc34304744fa15732e435cc8b382976bc03535b52a73c2');
INSERT INTO public.schema_functions VALUES ('release_ordered', '\x9511e9fe4cc6607cab29873838976c1b850362166dbe22a1a50dfaede6ca1f8b');
INSERT INTO public.schema_functions VALUES ('replace_day', '\xe6f3cbbea143581c8dd5cfeb3abff35a9687f492cb94fb77ff3c2374c47585b2');
INSERT INTO public.schema_functions VALUES ('replay_keys', '\x765dc6f1a7c48579850a06bd8123d18be3ab1b6b885ff856d7457705b3fffb88');
INSERT INTO public.schema_functions VALUES ('responsible_tenant', '\x562d57ea273c704a08732d20f5c6930b4fff119300e5b7fa8a9dae5b1a4bb6d6');
INSERT INTO public.schema_functions VALUES ('resume_pruning', '\x82f43518199ddb75f41995307ab2f4d1b6ac306ed85475f54919048e05edaf2b');
INSERT INTO public.schema_functions VALUES ('revive_events', '\xb784d14d438f417b2661775e66de0826446903396c56f6899753894df4205b90');
INSERT INTO public.schema_functions VALUES ('save_pruning', '\xc00e2bdfd9b95b6c5a2c2b13e3577163b049530403a5278c113ab2d942fbc6b8');
INSERT INTO public.schema_functions VALUES ('scan_new_payloads', '\xeeaf2d307a2f9bb6f284eddbbd63d6e7e958f00e0092ecb7b0d2e874aa6f3716');
INSERT INTO public.schema_functions VALUES ('scan_stored_payloads', '\x0baeef5e2bd0e706bfc8a7adeca73a9def29874f9928b27abe8e2411fd9c6e2b');
INSERT INTO public.schema_functions VALUES ('schedule_payloads', '\x6f17bc1de3c0e6c75d092f4b19213a886c2a052b70cdf918147428b87b6db269');
INSERT INTO public.schema_functions VALUES ('schema_owner', '\x10beedcf5a7d4e55c2917e211eaa1d3cd359dfc57c47d04206e27be9be470298');
INSERT INTO public.schema_functions VALUES ('server_epoch', '\x2e55a28f43a236d3138f7151c0a0ef55e830b83183fcf20bc817c6f3855cb387');
INSERT INTO public.schema_functions VALUES ('set_message_retention', '\xb45415ad5ce15fcce86f2c7e34099b597bee90b57279f4d8b696234bb5c5f038');
INSERT INTO public.schema_functions VALUES ('shown_source', '\xd166d4a73cb54545fbf5f1a1ccb52b8c15949d02d591a93f5c9c94b690018a99');
INSERT INTO public.schema_functions VALUES ('standing_of', '\xcbc6a14743825aed4c3515ad872c550e809236f7c0c911adca293295fe98b6ae');
INSERT INTO public.schema_functions VALUES ('state_of', '\x2fd28f5ed5850ff0615ac855409ddbf0c27db8e0c0bf3b85e06a142ae573ee9a');
INSERT INTO public.schema_functions VALUES ('subject_hash', '\xc39d82a42d64d7d15eef0b84f409e9ec294522e06e27e9ff17e3789505cb19fc');
INSERT INTO public.schema_functions VALUES ('sum_histograms', '\x4b4adaa9e99ab42bd80f79040a0de65b593aff9daaea7f997fd166b1a9f6bc41');
INSERT INTO public.schema_functions VALUES ('svix_event_payload', '\x1eecc378382de0957c5b6ee6bed4abcc4d5429aaa0b5e0ed2c48f8b42e7fd773');
INSERT INTO public.schema_functions VALUES ('svix_event_type', '\xf27578d3d79d007065a92d50564cf22dc1350216ae678a40e029bb1501ba2442');
INSERT INTO public.schema_functions VALUES ('sweep_pruned_day', '\x31155c980209e4884fb3e822c50e9d4763141208efdcaebf40d0c143c415bb8c');
INSERT INTO public.schema_functions VALUES ('synchronous_epoch', '\xa3e658a7837a4a99658bcc81aebc1b48e3cfc3b5f8f46f0f1f5db29a6df4057a');
INSERT INTO public.schema_functions VALUES ('table_policies', '\xf5d222020e3e201cd07ff5e98c973cb9c5dc99ce43520f326ec2adf92136570b');
INSERT INTO public.schema_functions VALUES ('tables_deleted', '\x486976846e954c5180d786a4ee0ac56e5cf83ed0728da829f8c558f061a18b2e');
INSERT INTO public.schema_functions VALUES ('take_event_tokens', '\xd2598011861a56ce734bd38b6caeeae713ad9371692585b780cc39bcfc972af6');
INSERT INTO public.schema_functions VALUES ('time_slot', '\x6ff1ce806ce9ca720862c14b659204b65dd28cfbe7b6e360abed211530ea39ad');
INSERT INTO public.schema_functions VALUES ('to_histogram', '\x892e85d6c7c52cbd9c942f1f79a035f1dc37dfe5a6b0cf70c4005774ffa5f6ea');
INSERT INTO public.schema_functions VALUES ('track_failures', '\xda6963bff80bc4bc6c3b86a5c2231c6cc7760e96682a495914dff9317ad1bb4e');
INSERT INTO public.schema_functions VALUES ('track_health', '\xa6c050569a6c7642284226bdc4b67b709a4757323c1b273f9477a4c04f5626f0');
INSERT INTO public.schema_functions VALUES ('try_lock_events', '\xaa4e4b768b940cd130ae9e1c7669fcf93de31d0a3f97be135dbe0b46f0f03439');
INSERT INTO public.schema_functions VALUES ('type_key', '\x7c47505563d1bc624abd6c0e392b1ec8bc2d84878640b0992e56f557f6f0a755');
INSERT INTO public.schema_functions VALUES ('unhealthy_since', '\x7ffa584d4c3cd96cdc0e7aea9ed75b563c5c33bf1ddf2192527c17e780de13e3');
INSERT INTO public.schema_functions VALUES ('untried_outlier', '\xebe91389dbee69cfd3352a71a3a96023c578507fc44750e363dec31bd2a4a595');
INSERT INTO public.schema_functions VALUES ('void_events', '\xb6a24ff3beab88b30d64549125010ce8f1dd832430f5f693c565fd32a76b8e07');
INSERT INTO public.schema_functions VALUES ('wait_for_appends', '\xdadea37047dd526354845d4bb34d4b97aa2f6aa427d3e25447a37e32099e6383');
INSERT INTO public.schema_functions VALUES ('wal_position', '\xc6a0e06ba29439b23dfaf383351bf0438645eef7c5ed58a896fb3724579452c0');
INSERT INTO public.schema_functions VALUES ('wal_timeline', '\xc85c3012c0f0080fea018beaaf861a71f9e4eb932bf387fa600f2cd66158e32e');
INSERT INTO public.schema_migrations VALUES (1, '0001_tables', '\x661e493845de96b1ab00127a6913f31a8507d21b88023037b89e523c2a796635', '2026-12-28 07:00:12.33047+00');
INSERT INTO public.schema_migrations VALUES (2, '0002_append', '\x9f4ccb7eb3077261e5e75e542c4d7c0df58573a05af00e76d6f945d0f282bc74', '2026-12-28 07:00:13.096051+00');
INSERT INTO public.schema_migrations VALUES (3, '0003_record', '\x5691f321783588863adda0dd2cd0f5890ddd99576f066c0dd7cd784a2ad0cc3a', '2026-12-28 07:00:13.110857+00');
INSERT INTO public.schema_migrations VALUES (4, '0004_record_again', '\x12dd49be3320e949e030fb53edea427b68a20f7d0e365a7a8499c87bb975ac93', '2026-12-28 07:00:13.126433+00');
INSERT INTO public.schema_migrations VALUES (5, '0005_key_marks', '\x7267d8baa50c40db132df5594f7dd433637f40f00cbaec3babb3d35d4174b007', '2026-12-28 07:00:13.158586+00');
INSERT INTO public.schema_migrations VALUES (6, '0006_history', '\x31a0e0294000da0a3ba791de8f34d88fa688a482ebe8c307dc5bfdce5ce7b817', '2026-12-28 07:00:13.177481+00');
INSERT INTO public.schema_migrations VALUES (7, '0007_dead_letters', '\x0ba0b2da55183941b648fa5bd86e5b1a6fdfe869799b000ec0954f20f7f7e989', '2026-12-28 07:00:13.243128+00');
INSERT INTO public.schema_migrations VALUES (8, '0008_journal_numbers', '\x0f714dd4c5b0475670ac977e56ef8872718fb088eccc48abd058f233aca9f4a8', '2026-12-28 07:00:13.26159+00');
INSERT INTO public.schema_migrations VALUES (9, '0009_stranded_days', '\x80a5ffe9acb8846d43fd1409d305e2c16afd1a90a2b84069e98350964690dd66', '2026-12-28 07:00:13.425765+00');
INSERT INTO public.schema_migrations VALUES (10, '0010_room_for_closing', '\xd188c620bff14a74c4cee97764689a3d683413e34a67ed679f32a777e3dbf0b7', '2026-12-28 07:00:13.435497+00');
INSERT INTO public.schema_migrations VALUES (11, '0011_routed_at', '\x62faf907b7835d4989ef94cc117bd43a07c9403c837edb2da1445b7da47f4482', '2026-12-28 07:00:13.456872+00');
INSERT INTO public.schema_migrations VALUES (12, '0012_verification', '\x2c0138874f7fb3d8b0730e539daada2699de19b15b0612dbe67990a7fae395a2', '2026-12-28 07:00:13.475072+00');
INSERT INTO public.schema_migrations VALUES (13, '0013_quorum', '\xb2d1ec23040e6febd2b2185b74d7d06c0232dc7b9dbd091598a2f9d3d5708ffb', '2026-12-28 07:00:13.521767+00');
INSERT INTO public.schema_migrations VALUES (14, '0014_gates', '\x24c5a02f088b0d5bab1605fec4dfd99a197627081b930483c0f2a9e268a8ec61', '2026-12-28 07:00:13.552169+00');
INSERT INTO public.schema_migrations VALUES (15, '0015_shown_lanes', '\xc3da1bf19ec38472b0a3c6ab6a1d9e1ac79c9e75eaf995c190c42dd9cd53c701', '2026-12-28 07:00:13.585905+00');
INSERT INTO public.schema_migrations VALUES (16, '0016_clocks_set_back', '\xbaf8af3f9b01804f62f1a41f31a0efcb41e0c6ad3668968171aea5bb2e3a4c82', '2026-12-28 07:00:13.590537+00');
INSERT INTO public.schema_migrations VALUES (17, '0017_full_lanes', '\x5bf88820fc7d90886382ee31fde425acbaa9d8abc9342bb9e6cf4a127fa3e47a', '2026-12-28 07:00:13.606425+00');
INSERT INTO public.schema_migrations VALUES (18, '0018_senders', '\xb1a7dbd95c36f2c749459103c3b20bd5fbea436ddfc5abb537232479cdba8a00', '2026-12-28 07:00:13.621628+00');
INSERT INTO public.schema_migrations VALUES (19, '0019_acks', '\x770686e0d0f267671fb5c5222d2977b13c1c6ee26be6fee78e6b017742a4369c', '2026-12-28 07:00:13.657859+00');
INSERT INTO public.schema_migrations VALUES (20, '0020_acked_while_sent', '\xaf2239bd54fc22c940b57031beabf5275ef6df3808c58c64ffdc92e33b93f0a9', '2026-12-28 07:00:13.674429+00');
INSERT INTO public.schema_migrations VALUES (21, '0021_answering', '\xf23ac5cc694dc8de867f57b4079f3c4245f9f9d3c40497a72d0d2e05a377124b', '2026-12-28 07:00:13.702489+00');
INSERT INTO public.schema_migrations VALUES (22, '0022_schemas', '\x77b2cf0c91f46c0662645bf89f970b39f488ae60285f4ea11b5d3e75d828bf7e', '2026-12-28 07:00:13.722906+00');
INSERT INTO public.schema_migrations VALUES (23, '0023_audit', '\x1c4ace3678c95660a1acd1649e225db3752e5acbd1bd0e38f323ce552505f0e5', '2026-12-28 07:00:13.759489+00');
INSERT INTO public.schema_migrations VALUES (24, '0024_sealing_keys', '\xee2ea3f1bec9bf4c56e0392b1e6f2ef5d6d2b52278e2a900e7c12d5fdd95ba36', '2026-12-28 07:00:13.787279+00');
INSERT INTO public.schema_migrations VALUES (25, '0025_retention', '\xf2ba2bbf79fc9dcf7a39d7556377b9d7262edeebcd26868588651ad46f6427f5', '2026-12-28 07:00:13.798024+00');
INSERT INTO public.schema_migrations VALUES (26, '0026_generations_on_demand', '\xefe1c3294044f8e2fbcb30fa9c33a298c3de9975cf10af70ca68e2004c5d4a6f', '2026-12-28 07:00:13.846207+00');
INSERT INTO public.schema_migrations VALUES (27, '0027_narrow_claims', '\x51becd51093cbafc7296e46d6e10548b83aefabdbf4181ac5c7c24864ebc7c33', '2026-12-28 07:00:13.852771+00');
INSERT INTO public.schema_migrations VALUES (28, '0028_forgotten_secrets', '\xfbe29072f06d7a75a6afa93ea4672195be23e3e772452f869ea7fe60adae4282', '2026-12-28 07:00:13.871602+00');
INSERT INTO public.schema_migrations VALUES (29, '0029_acks_of_expired', '\x31a48f9cc9ff92e59011de9cb3ce96762f4a90b5b3c8d5cac3316efaf1f06226', '2026-12-28 07:00:13.902406+00');
INSERT INTO public.schema_migrations VALUES (30, '0030_rule_changes', '\x5d07f2524cd34da4219a1bf584ea6fefc836512ced24c03c085948324a3efa55', '2026-12-28 07:00:13.914539+00');
INSERT INTO public.schema_migrations VALUES (31, '0031_removed_endpoints', '\xccad7c7b4134b3bd7ad372c7e6b37b1ac8bdc09af62e69c38ef7c14a3cafc70e', '2026-12-28 07:00:13.935027+00');
INSERT INTO public.schema_migrations VALUES (32, '0032_newest_state', '\x29538cd1e45b4a0b802b7c077a200e832d70d5b43f682b63e5e02d215de34b76', '2026-12-28 07:00:13.952348+00');
INSERT INTO public.schema_migrations VALUES (33, '0033_console_sessions', '\x2828f812469ff17dc56f084bd27df6c1a1c5f8b37f225a922e933d30e3eaaa71', '2026-12-28 07:00:13.976739+00');
INSERT INTO public.schema_migrations VALUES (34, '0034_dead_groups', '\xb0cc42a5d88d623f200bc4429386b97d598fdcec326639bf6b5ae32eaa391196', '2026-12-28 07:00:14.018499+00');
INSERT INTO public.schema_migrations VALUES (35, '0035_signals', '\xc36c78d2bcb7b2b58f9ecf3a14cc524473594cffd988a21ce1daa25a36a31242', '2026-12-28 07:00:14.037855+00');
INSERT INTO public.schema_migrations VALUES (36, '0036_groups_in_order', '\x3f47dee9806ef3b658bfb959936ee7d689626a6b53a5a8b6e904d29568d3d32e', '2026-12-28 07:00:14.124556+00');
INSERT INTO public.schema_migrations VALUES (37, '0037_days_of_signals', '\x57b677611c4259a0d4cfc69562fa4461c2a0f21e7b92e63ce231d832e73cc510', '2026-12-28 07:00:14.142431+00');
INSERT INTO public.schema_migrations VALUES (38, '0038_void_is_no_inflow', '\x057fde0e5d853eaabae874c2abd916d6cc05c8b8bd9eb651c7daca03aae27760', '2026-12-28 07:00:14.160633+00');
INSERT INTO public.schema_migrations VALUES (39, '0039_shown_removals', '\xb0ac85125f1ea49a00966b015d5122a7f1fe9f361fc7b17d5059066b15aa0766', '2026-12-28 07:00:14.178607+00');
INSERT INTO public.schema_migrations VALUES (40, '0040_troubled_deliveries', '\x937f38ab10cb861eebc4228750a371807807d102fd45eb86693ede04992dc572', '2026-12-28 07:00:14.195593+00');
INSERT INTO public.schema_migrations VALUES (41, '0041_one_ack_for_a_name', '\x313b23feb40541f6586c23d377bb2ef787eec96e34ca66a193d075642263b399', '2026-12-28 07:00:14.214895+00');
INSERT INTO public.schema_migrations VALUES (42, '0042_endpoint_options', '\x983ab22d94c147a53dcf9093dd659927fd77cfe2ee2c018a5d38573aa4fce92f', '2026-12-28 07:00:14.227527+00');
INSERT INTO public.schema_migrations VALUES (43, '0043_source_type_from', '\x2d80b7c7379d50268df1a7e22b375cf5872ffbb3dd554514dfbc46151aa3b08f', '2026-12-28 07:00:14.251861+00');
INSERT INTO public.schema_migrations VALUES (44, '0044_slack_and_global_holds', '\xdf88d94ffed888e2d2521cbb73ff552d87df8bafdf027ef1d015469492901565', '2026-12-28 07:00:14.268246+00');
INSERT INTO public.schema_migrations VALUES (45, '0045_internal_failures_and_redrive_order', '\xe66c1d5607ccfd389a764f6f783a63d19dc051534fbaa59c8f1284c0303d985b', '2026-12-28 07:00:14.279811+00');
INSERT INTO public.schema_migrations VALUES (46, '0046_past_blocks', '\xc5b67218efbab23a379a410dc53a6f10b21beff3b2d4ec88e103356e7df643b7', '2026-12-28 07:00:14.301693+00');
INSERT INTO public.schema_migrations VALUES (47, '0047_organizations', '\x7605d2b7bfb9e0e35b0521e6d61e999347004debc9a6ad3e9cfdaa25580a2db4', '2026-12-28 07:00:14.320416+00');
INSERT INTO public.schema_migrations VALUES (48, '0048_catalog_and_limits', '\xfb1a1a0735d091bddd182a7b896e26f7675a37e1b1a8217ab30242cc5bb6d5a6', '2026-12-28 07:00:14.377773+00');
INSERT INTO public.schema_migrations VALUES (49, '0049_failing_endpoints', '\xb94a297740815ecd219ca3720d6c15f48d8f93a5c1227ec9ab8399ae194f0526', '2026-12-28 07:00:14.425786+00');
INSERT INTO public.schema_migrations VALUES (50, '0050_filters_and_replays', '\x029c8d55a7424c1f01ca001ef273b32a32674d6307cfbd587d05f09c07b190aa', '2026-12-28 07:00:14.470375+00');
INSERT INTO public.schema_migrations VALUES (51, '0051_erasure', '\x013f423fee0dea1a554c2d6dc7253eb04f8fb1d7ae1b5779b034bdf74105751f', '2026-12-28 07:00:14.504535+00');
INSERT INTO public.schema_migrations VALUES (52, '0052_optional_wal_functions', '\x25a3f911fbc02416cb4809dff90180971e17ea5df29b83cd6b6f39271d4f9567', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (53, '0053_restores', '\x1ad51dd3f1e42e1fd653158e3682e7c5f2356c37eddff0b13c66634a57533441', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (54, '0054_portal_sessions', '\x28623315aa6fac6b0dd1e16073fbdc52e80acb719823a36fdea76498542c40b9', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (55, '0055_response_headers_and_search', '\xc7c9a3c53c1faf9930f6f556f27cfe888d493a29bf57b904aa0e8f0befa67da4', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (56, '0056_attempt_stats', '\x843d220c21b483216b40afd8ee3e59307a3f71d6ee367ad567d3339ddb4c23ef', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (57, '0057_svix_applications', '\xd6fb6dea7adbb13b455b2d4adb6e2324eebeb6e5a5171d4bb13549c961b3f99d', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (58, '0058_svix_endpoints', '\xc82548faba9ff099f565bd809acaec5a605d7a816be9c0448b65270ce90ab8fd', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (59, '0059_channels', '\xbc36cf513dcbd4a76785fe03c05dfc5f42901982ba10fcc89499b73bdf25ec35', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (60, '0060_ordering', '\x689b93262c64cea74b0eb6aebbf5b7457b39d1b6f090a203f64761d36f37656f', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (61, '0061_pull', '\xee9184df602b5bce02e98e46fef2ed4b172159af81bb4b48f1a5de9e9ae54d5f', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (62, '0062_functions', '\x9612911408d1a3dda0d65304409a0cc9311ffef212a14089cf10a9fdcd92286d', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (63, '0063_append_rows', '\x49492596d00a23bf24bb77c78101c88ba471aa55d88a84dc6b898913bc52f41a', '2026-12-28 07:00:14.596673+00');
INSERT INTO public.schema_migrations VALUES (64, '0064_smaller_deliveries', '\x9af14005a7ba3931e6a61f0bb6de9f2599690525e0dd96bbb8b2f644c4511c3b', '2026-12-28 07:00:14.985786+00');
INSERT INTO public.schema_migrations VALUES (65, '0065_recent_attempts', '\x476e82a3c69c8f4154eea9cabd2b93fd8aa2c2e5e3081ccaa828824abd369d4d', '2026-12-28 07:00:15.050445+00');
INSERT INTO public.schema_migrations VALUES (66, '0066_functions', '\xe9e79a6d3501073ee2a3465ae0f8d4c43dfd0aeee3290da7986cf9098ca03316', '2026-12-28 07:00:15.091316+00');
INSERT INTO public.schema_migrations VALUES (67, '0067_online_migrations', '\x08a9be1427449006e608d663521821d848fc712b4ca956374905c2a52cd2a4b0', '2026-12-28 07:00:15.14223+00');
INSERT INTO public.schema_migrations VALUES (68, '0068_upgrade_gate', '\x77ee4f994de16b192c7b28782a53f0512384a8d2851e803a76a83143505aefdf', '2026-12-28 07:00:15.162258+00');
INSERT INTO public.schema_migrations VALUES (69, '0069_restrict_customer_keys', '\x7a9dd3628f94f36d1228b7b407354b6e779907c4577d1c21dd2c842f35e50bfa', '2026-12-28 07:00:15.248862+00');
INSERT INTO public.schema_migrations VALUES (70, '0070_customer_credentials.backfill', '\xb350185faea5bb8c9a3ae8c79f0fc2998c5471ff4105e900c4cd429316306ac0', '2026-12-28 07:00:15.299092+00');
INSERT INTO public.schema_migrations VALUES (71, '0071_function_names', '\xaa1479e0b5207e07744ddb11383aaad80b96f6c1732e48fffa856686e0f8c545', '2026-12-28 07:00:15.305768+00');
INSERT INTO public.schema_migrations VALUES (72, '0072_capacity_waits', '\x0342d28356caf04f6363d676fc021e762dce3b930d4d3acfb2d16d8996c42f07', '2026-12-28 07:00:15.31811+00');
INSERT INTO public.schema_migrations VALUES (73, '0073_last_failure', '\xc8eae8833d7dcd428a76b465319480160266157831b6ce136eb7ec5f2729de95', '2026-12-28 07:00:15.333215+00');
INSERT INTO public.schema_migrations VALUES (74, '0074_probes', '\xf6fd1b63af61f9e6d1023325e7b65bc34f9a38a6d429e882f8cc94c3accdb7b6', '2026-12-28 07:00:15.338128+00');
INSERT INTO public.schema_migrations VALUES (75, '0075_replay_events', '\x7ebf7229bf3654736adce8368e6d9becc70c826375a8f3eba1fdce4d9325d890', '2026-12-28 07:00:15.341315+00');
INSERT INTO public.schema_migrations VALUES (76, '0076_replays_unfinished.index', '\x51e20c311f07eaa655cba451c5a893a08dc9d507e8bdee57832dbddbbc1de405', '2026-12-28 07:00:15.403918+00');
INSERT INTO public.schema_migrations VALUES (77, '0077_job_failures', '\xda6157543201b85c2f8380c86716c48f25437112b5ca99d1b82df0253c88ab44', '2026-12-28 07:00:15.411722+00');
INSERT INTO public.schema_migrations VALUES (78, '0078_urgent_events', '\xdce3dd3b2320f59e026dee4491ef37d15203d84c6bc7c0882badebb00cc37fa0', '2026-12-28 07:00:15.428912+00');
INSERT INTO public.schema_migrations VALUES (79, '0079_batch_leases', '\xc9e8323986953e3c6de418c738b9235365a76b5f9dc6fe691c62e55b930f0ef8', '2026-12-28 07:00:15.451276+00');
INSERT INTO public.schema_migrations VALUES (80, '0080_probe_shortcuts', '\x18633a8c979fc029d490a7e2bca695da4495ec6d14c202e324af831ada81aa02', '2026-12-28 07:00:15.477171+00');
INSERT INTO public.schema_migrations VALUES (81, '0081_disabled_periods', '\x7cbb9ed63e57d1c15b410a4f0ee0ff8a33e131e01d73b7be9a2e16cf05a1d21b', '2026-12-28 07:00:15.487238+00');
INSERT INTO public.schema_migrations VALUES (82, '0082_disabled_periods.backfill', '\x4421cab177101f6a5d056c8dd58ed9c6fe6bb8acc8509cadd721e556500c89e2', '2026-12-28 07:00:15.554236+00');
INSERT INTO public.schema_migrations VALUES (83, '0083_endpoint_health', '\xd755824116b06e566fab4a32dcc56f43824119d8bda442b771726585d0c4a2f2', '2026-12-28 07:00:15.55866+00');
INSERT INTO public.schema_migrations VALUES (84, '0084_recoveries', '\x9f9d2a7dc186b13411a81c6511cd5a2bc03363bd494afd831cc4873abe1f3eb3', '2026-12-28 07:00:15.575624+00');
INSERT INTO public.schema_migrations VALUES (85, '0085_endpoints_reference.index', '\x9a324e42b8473e3d901e4a8d873176c7471b0c83c4edc5124c776d4f66797755', '2026-12-28 07:00:15.662176+00');
INSERT INTO public.schema_migrations VALUES (86, '0086_skipped_subscriptions', '\xa0b2cdc20f08c0af7cb5fe2f5230a642fe2e686cf17fe265637cad43f63527e1', '2026-12-28 07:00:15.681775+00');
INSERT INTO public.schema_migrations VALUES (87, '0087_skipped_subscriptions.backfill', '\x0b10ea4275fa466e304775a400d4adbc12b5a7f540e063b8b0cb3763cff6d06c', '2026-12-28 07:00:15.734373+00');
INSERT INTO public.schema_migrations VALUES (88, '0088_customer_totals', '\xa8fb0f30bfc537e652a5d9d99556f77781f043921847caad8f4a164bb1de92e0', '2026-12-28 07:00:15.738973+00');
INSERT INTO public.schema_migrations VALUES (89, '0089_notification_emails', '\xd37fd6037291716b80010b71922fbc0366e6e8333aca788003f05c0475cd3c80', '2026-12-28 07:00:15.762142+00');
INSERT INTO public.schema_migrations VALUES (90, '0090_dead_letter_jobs', '\x54c88fc3210985ce0cd346589bd5d152a2732c854fac2c8116d3786b9491cafb', '2026-12-28 07:00:15.814748+00');
INSERT INTO public.schema_migrations VALUES (91, '0091_copied_disabled_periods', '\x9d4cad653c84cc9e8c6a411b2b42c86334f2c593a0e37cd91d377a683b61319b', '2026-12-28 07:00:15.847537+00');
INSERT INTO public.schema_migrations VALUES (92, '0092_endpoint_state_unhealthy.index', '\xc7b0d27fdbc8bd7c3b41fcfc34036163e4dd56abd1f5a05c52f416068c5bfd39', '2026-12-28 07:00:15.922598+00');
INSERT INTO public.schema_migrations VALUES (93, '0093_support_and_portal_scopes', '\xf52fc82b8f945f3a1726ad3398fa51d8b448877ab103a3704f5ce43c8d1a86fb', '2026-12-28 07:00:15.93021+00');
INSERT INTO public.schema_migrations VALUES (94, '0094_pruning_cursor', '\xc5635dfd03491b76a33c47442ee58bdc012e61f522a893c37fd5ab67bb11a854', '2026-12-28 07:00:15.941759+00');
INSERT INTO public.schema_migrations VALUES (95, '0095_withdrawn_schemas', '\x0f0c3e3f87ef6b6271c190d0897fe43309dc52949af4cb942af6b77022b987f7', '2026-12-28 07:00:15.960138+00');
INSERT INTO public.schema_migrations VALUES (96, '0096_payload_expiry', '\x1fe56fdd396762db463998f4915aaafb6363ef309ea6871a70c038be991809e9', '2026-12-28 07:00:15.978394+00');
INSERT INTO public.schema_migrations VALUES (97, '0097_tenants_expiring.index', '\x40f7f7f268dbf22e8aa528803d370cbfc8685170500f99f61e51f1217a51613d', '2026-12-28 07:00:16.086206+00');
INSERT INTO public.schema_migrations VALUES (98, '0098_sso_and_oauth2_tokens', '\x905018941449eeda5e3121db325494e57a932548638e4df866a31daaf3e2beb3', '2026-12-28 07:00:16.094608+00');
INSERT INTO public.schema_migrations VALUES (99, '0099_payload_positions', '\x2e90f565eab018a7f834c015d12ab955656d70fa1bd71c393723918351a352de', '2026-12-28 07:00:16.119606+00');
INSERT INTO public.schema_migrations VALUES (100, '0100_payload_deadlines.index', '\x02676652e19d34e2512334c4132a6a42ad8f7d94468f6dd411d6f365930d00c5', '2026-12-28 07:00:16.187344+00');
INSERT INTO public.schema_migrations VALUES (101, '0101_tenants_svix_expiring.index', '\x6e90e6651c53939d60d5f9d3395311545df849c9ec6fa01e222c9039dcd53403', '2026-12-28 07:00:16.238829+00');
INSERT INTO public.schema_migrations VALUES (102, '0102_erased_channels.backfill', '\xa559ec349a1c85b395b9765d5e5c262f1b21dec654026dd54b6fbcec70ec358f', '2026-12-28 07:00:16.27041+00');
INSERT INTO public.schema_migrations VALUES (103, '0103_long_lived_keys.index', '\xa50c0f34c9185995417870e04723067a82ce1de5dec75ffc38f1525ea6eca469', '2026-12-28 07:00:16.322276+00');
INSERT INTO public.schema_migrations VALUES (104, '0104_prune_without_key_scan', '\xf107bcfa19f5033d53e3812bed911d2321b89d5ebbbbd782c6b1f70cb30e091d', '2026-12-28 07:00:16.333791+00');
INSERT INTO public.schema_migrations VALUES (105, '0105_svix_import_records', '\xf6f6e85559eab9a889047d93fd857f251f04b4843c8f7b84150108ad2431df4f', '2026-12-28 07:00:16.350369+00');
INSERT INTO public.schema_migrations VALUES (106, '0106_ed25519', '\x9cf3dd73d95554073c9e9f95ad3e15ae2e5ac43432b3134c3e433f157b170f9d', '2026-12-28 07:00:16.360849+00');
INSERT INTO public.schema_migrations VALUES (107, '0107_limited_backlogs', '\x52cc24a3ac4d653fdec6ae638c72fd863a76ea12d04eed71d547e1e1899dad04', '2026-12-28 07:00:16.374304+00');
INSERT INTO public.schema_migrations VALUES (108, '0108_adaptive_concurrency', '\xa48d5af495dc57586ba08705b7c2ae92f7c78fc060c86d0bba92c7a943082b6b', '2026-12-28 07:00:16.398326+00');
INSERT INTO public.schema_migrations VALUES (109, '0109_declared_transports', '\xbe3506978652892e60ea119eea969ae57b2909de57fb182c82124260cb9ea07a', '2026-12-28 07:00:16.405769+00');
INSERT INTO public.schema_migrations VALUES (110, '0110_external_ids', '\x7676e55b40bdc4510941eb431c160c977d7a733c1e005a865f31f968c31915c4', '2026-12-28 07:00:16.428004+00');
INSERT INTO public.schema_migrations VALUES (111, '0111_transformations', '\x038b11ce8ceeacbd13f51b3afec5832c6c1c758943dcf04a837812b30dcc784e', '2026-12-28 07:00:16.442212+00');
INSERT INTO public.schema_migrations VALUES (112, '0112_script_runs', '\x4134d0c21f28de0eb58ae8c5a992ff483179f365233981808b99e2d92e2e1b30', '2026-12-28 07:00:16.515454+00');
INSERT INTO public.schema_migrations VALUES (113, '0113_vendor_sources', '\xc7842426c908125d425e9c580ec18f40f65c85e1b628b1b2b5a4bacb1edd4d24', '2026-12-28 07:00:16.554644+00');
INSERT INTO public.schemas VALUES ('acct_acme', 'invoice.paid', 1, '\x7b2274797065223a226f626a656374227d', '2026-12-28 07:00:46.289175+00', NULL);
INSERT INTO public.schemas VALUES ('acct_acme', 'invoice.paid', 2, '\x7b227265717569726564223a5b22616d6f756e74225d7d', '2026-12-28 07:00:46.326243+00', NULL);
INSERT INTO public.schemas VALUES ('acct_acme', 'probe.sent', 1, '\x7b227265717569726564223a5b2270726f6265225d7d', '2026-12-28 07:00:46.353298+00', NULL);
INSERT INTO public.schemas VALUES ('acct_acme', 'invoice.paid', 3, '\x7b227265717569726564223a5b2277697468647261776e225d7d', '2026-12-28 07:00:46.378205+00', '2026-12-28 07:00:46.405164+00');
INSERT INTO public.secrets VALUES ('01a2bb73-75db-7ee3-8d38-9a5610e9e501', '\x67414141414142724d676b5459794b4e2d7443474257647a767531396c3050514d38674b4b724358664e6b64784c6b6838325766445555663672324f755f67655a6e2d764a3774436d696d706b676d4464583552583448566c47336c496e643049344765414c7075474b594b48515959366e376d414c39514343414c316637496879744367614c6a384e57456271504545696676547578336255316d4d54533938773d3d', '2026-12-28 07:00:35.9321+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-7a92-73e3-a1d7-3b934b9b70a3', '\x67414141414142724d676b5674494b6f66352d497256333577446d76445175494d567768485230636d7838466c57796a727066584764383575594f432d36575563737630696b7976556854694a73724734356b734e62556f7476773878735a6a6f71386a6f567476384756565f4e564d787630497946614c784e376d59476e55776a6e304f4b5659367449554471562d4d6d5969427068723265376b376b373476673d3d', '2026-12-28 07:00:37.139818+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('c8bbf50b-9556-439e-9211-3b8bc78110b8', '\x67414141414142724d676b566a6766744542334731317a706375377567396652573354556b4375353567346e6a4c42584562795479414d686a4c686951536d57714656707833567841527750746c553839426d68654e62706b484a715f52703933694b576c54526e68546242743934395364564f666d304f664a732d38794176346835376f4a644737564d5666516a7450777a4342324451484a674343776a664748684a524758452d7071436d3759474a5a394b762d32454c322d67524844324f4f6438437331546564346271524a614b614f704a4d594a6437454d5f7a4d546f7a6363707456567745594b6f51725949664937636a387648386870724a4a49555f706e6d756665495867563659517439577747584b5f79487932796c52782d3855674b386a35477775747047435872586948357554456c58454c6464356f6745316c637958627469386d2d', '2026-12-28 07:00:37.139818+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-7c3f-7f35-a13a-dae3b2ed3b72', '\x67414141414142724d676b564c4c644c2d5f3635546972417a50373168304d2d346c2d76396a72336968584548686c4874366336473430614559794d594d496f784c384c6c794b5953414a334c516a596e6238775471704f526d346650676e7451467945654367416f6d4f4150615277394d4c304149564d466a594c4d514878766b37746c4e47617336644863614e674549753051544655477a34702d31544373513d3d', '2026-12-28 07:00:37.569897+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-80f4-7011-8450-e6a3ba771ad1', '\x67414141414142724d676b57396a6941676a577245655f674e536c576d675432784b5a344b674a4175686275396c6c424a53474f4d736e4439486f5a5144544854514c313979584e6758412d796a474a6d72694c3178367643397a6f4c436d65375a504f4150766b5039544743374159794a6a7a6b325874582d52443075522d6d35484d6d5f7339466c5258434d6a34374a2d49384d4d6a7a7a6e344c6f615766773d3d', '2026-12-28 07:00:38.794086+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-8615-7184-8631-a5eed93f4fab', '\x67414141414142724d676b597a516e2d4c634a6a36463745694e58624947334a3174785a4b5f71426f53322d4e6c706833636664385a473553335048746c5f757a455179506b634c576d5632674c65525245376e656c4368596a784c37654c4e70624d4d56564661427131524446696b30336c4a526179484b634d774a665f6b68332d71457456636b4568634c4b7862726a794d514530775f757266647875594b513d3d', '2026-12-28 07:00:40.089777+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-86c7-7006-8610-6da2b6272d83', '\x67414141414142724d676b5975505f365f3966595f6d3865336976304f504e7063525945573348426c704b36334373726d644f643661516f664341625a794f70774d6534444a747267384453583556746b356275524a7033544d6f6d553036475a6f4c666f63684b44356e4137496a2d4e5a59356c694f6c376e397a4f4d622d2d7a66587844316d32696a76724a315f6b705a445667775f496377487a2d504e65773d3d', '2026-12-28 07:00:40.264227+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('38e8921d-1625-4bdc-99d7-dd84fe01047f', '\x67414141414142724d676b59647a694a4178573169756e3443355574735f356641503361796a48703870326c595376436377654f5849307a667359445a75494a7139396575482d615232564c4f4b31795a77354b315269494e686e467238385a4d65523736515a6741394e315554675156387853796a673d', '2026-12-28 07:00:40.536315+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('95ba1914-dd56-46ac-a596-b3370dc0d090', '\x67414141414142724d676b597945465458543652705944354669386e7766557a756e51654b5065524f546d725079734d33756150515131646d516b315237766255684b724674422d6f78325874335562556449446c7151527159734d396c3573634f59386f75536143684f575f504e727664496d45346b3d', '2026-12-28 07:00:40.61872+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('0e15d283-63d2-49af-8a4a-5fcc7f4c9669', '\x67414141414142724d676b596b4f366e3554776d6261384c786f704567474a48357368644a4a45463535524149454556425837707867592d4a5864476a3553677053515a5f544c31623735646462616667656d7076366e4647464a666769466479773d3d', '2026-12-28 07:00:40.661809+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-888e-7234-acf6-7f308743b29e', '\x67414141414142724d676b596c572d64377873455a4b56383270394d614a7864385a5f657a356467536b72383279536a5f4c667255796b564b6739526d6a7a796b4b7964496f366150766974526e4e674e345f727162783533424254346a754b61315a4c6c615068686f4258636e6171467a7162437a5871717a71524d6d3367746e546e687037584d396d34506d4776705579363533576461316d696f4c6c4156413d3d', '2026-12-28 07:00:40.720678+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('4512c7b5-5e84-4018-b55e-215e8807d6ff', '\x67414141414142724d676b59545066482d4f6e4e6b6e6e304c51734c63634d37645f416c624479594138364e6d304655736657383361646777566255786c58566a304e66355938372d554d71575041336659496661535a3841794753585031313145396746747a636549776d7a785634316430634c434f704d49696c3833646a6a4c5173483265476e516c533135546435727959694a544343326f7a4e487a397569514d56436c4e4933524d48357338504b6d2d46735749727378624c6b64456f5070713631463971306a37503078397a597266694d5a4d436c6e7235766f574a31446e6667646b5571494475654467654a5362614a566e674444506e335451526458476232624c4e49484959454a737a777a5479686a52515436323147304634324f497a704c475a48676f6a7a4d577a4e794a5776322d416a7630575f366331523775474835513549706d734d42737574394849346d756943314837364d755248316f7059376c54484f687342626d724d6b4b6e32553d', '2026-12-28 07:00:40.720678+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-8949-7c58-91f1-3a9429ef6534', '\x67414141414142724d676b5964562d346933793247624877464133646c493153596a4c3174365f7742564c764c335355554f757a516d79316f426375665f45643858656f6a4a6e58636b525f37385966434a3576316d57557446514b5f473749356d41736f382d304f5a4554705175426954764c576261685133455032336a4f734f71505264584d395032467466426f4a596c68777a45314e57546c654d4a356b773d3d', '2026-12-28 07:00:40.907903+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-91b4-7159-bb1c-a0beb700b111', '\x67414141414142724d676b62316a3937536c5a62376e4169726171756a4c7878703265675a6d7334647a3665656569567041595a434e4444684c4a374334446f65396470613770677344655139634a6f726948797765564f5a39617937564f36534e7a753365623247524c44554a70486e545033386a305a55457137746e474f5a6e65734e6d51466649335f716e743548376a4978634e7a75387a687a51654a54773d3d', '2026-12-28 07:00:43.063142+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9777-7745-aaaf-f32343be3ae8', '\x67414141414142724d676b633130666d493857723730475443324c375541624875425876424e43337051676f5f505035395349445163497a662d684c68444e46516a6d5f3575585f573365396e4a4c445a6a50587a6579436d78633731775f43477945397152576236533766756668396863356172465a61436353725575693369686d527676665a6c746b563875654c587664683533332d497742333469444653513d3d', '2026-12-28 07:00:44.537799+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9b71-726d-ab51-cf6d20f4e470', '\x67414141414142724d676b646a79665a396d453659346752355546326b726a796d31354d4454705267474c4f58466a4a77723274767a7634556f736f58793848636c45532d395961596479536b5671367536636a584e5a46464d624d4a7576697a486273616b585a69494257316f6847496d7438504f466e726f326469456268364e724a54367359325452476870366a6d5a654b63545564722d634f413659676a773d3d', '2026-12-28 07:00:45.557801+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9bd5-7732-9280-e62f57852d78', '\x67414141414142724d676b646f55756337794e44466e6f654f7639633070326d7a344f715f48464d4c676154784a34616878596775356d64446c5f73614735304f56547358486c736976424864586e436f53656948524934534366536f53346b324955474a3461326953674759342d783466766d526d78375561374770666330637a7444617568566b78744e54417a69784b5539567a596f33707a6431786a7933773d3d', '2026-12-28 07:00:45.661791+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9ee7-72ab-9aa3-5c75303de120', '\x67414141414142724d676b65564b744564334c3279334f644a30594167476e6e5a38535456747a3470724234335876636e6f6c6f426e344d6a7766754f3267317253767042654b6449454d71486e726f31493942304339536f6a5934467264375335596e6648795f4e2d624d5a76757556617a642d5556506c4d666a6366457844763050694c504f316e684466643839455574524a79496a752d6f3670394e5341773d3d', '2026-12-28 07:00:46.439689+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9f02-73c2-aa1c-05a58630792a', '\x67414141414142724d676b655736313049583752763244386e5a5451675f574c42455572583555576a4b5535426b44746f684364454452553965554d4864582d7153467a4e6877716942324d366d37756376424c52315a364c316f3475513331556a4e547559355232597350324b4b7a576e7536475f62734b47576b5635354f526e67594933316c6478514f735f3865734456664f6f6b55384e4b304d63527975513d3d', '2026-12-28 07:00:46.46716+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9f1b-73b9-a1cb-2f478811a4bc', '\x67414141414142724d676b65756a39375268584633507053786575366471617635665732664f584445584e5a5059757464584c536732425573332d684a5743445a7543436633367067665457643065666e5f6d6859365f3468616f637051684542763542474647464a7a6669465570696d50334a5f5f62324550724d3253354442444a627a456f464232436e5f75707673736b575141676a42544772726b675f4a773d3d', '2026-12-28 07:00:46.492033+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9f3b-75e5-9f46-1964156aa5b2', '\x67414141414142724d676b6548307959386d70396c6c4b4574676c4a6332694b68644e657130767274396e67316247684a5f6a5666616849652d5877422d7641354b50796f7449756a6c666b6870414850334d4348513837546233722d74634e4654564d587a5f61586f4c4f5a6871567a68563454753745476c62774171436d62724d5a374c674464746b50436f49586f50576b5a3568306a4633643152506e4c773d3d', '2026-12-28 07:00:46.523798+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9f5a-7ac1-b0e9-70ca61e5cee6', '\x67414141414142724d676b65625f4d795046715558337247494d3149623630375863576a483867345f34746d2d426335643036454669435932634b5856696b366a6559715466515f6c48766d39677633306754314679796d67366572616f62506f7368396a3336524933714966314c414d775a4a58693337444a793070466469592d4167365274705253566a796761316263504455684c4d794e6a6430596e5239673d3d', '2026-12-28 07:00:46.554656+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9f6f-7334-9b90-9d829fb96202', '\x67414141414142724d676b65555278794c556f57516a325444536f61704e657a4d484659534547747a5958484f394d39706f65686e5646657564636835776e676968675a4a46394f74644e49534b7751523034613578424531633759754c7a672d72487454714a576d53683258336433325f4d78637a7454376e5a6b4173432d57577554354e71413566556b7074446a70484d7735305a6976456370396b736d6a673d3d', '2026-12-28 07:00:46.575908+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9f88-7960-a888-1d31da5faa5c', '\x67414141414142724d676b65416c79684b6b367458444e4e62386d4f646a4c54324a61366b5647504e74344f566958716f636d5f7259736b424a506347687964325166725670326f68306e532d45644e59565a5a2d467a537a6a706151716b364f326b71757a434238423548306170434b494c755f6f387935414e496458466a44504d436f4766306251374e776566517462454853716c6937456e704e4149736d513d3d', '2026-12-28 07:00:46.601051+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9f9f-7217-aaad-160ec651b036', '\x67414141414142724d676b65415f49764c776a69463058625439723763615670504164595279757576584f4b543261766c655133654563525f4c4c7266696c4836313161794f50776141315661506956514641534559376465397a454e567933756f4234384a464c30716f75727a325952336e68554d734a316d4f626c2d754d53507a6f735872487479634e7a39746a7961485950574a564b33454c454579684f773d3d', '2026-12-28 07:00:46.624189+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-9fc0-72bb-9b7e-ca319648b6ba', '\x67414141414142724d676b655f515268316b3544326950424d585f6b524e37756151376e43395151353074446c6338733559636e6f386661694a374976386d6144533645455637755f355a34507849325476464742484f6731554a38634e533446396e434e4544346b4b747176526b53384579344255733d', '2026-12-28 07:00:46.656478+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('153bba93-59e4-411c-bd6e-189280e1f9a6', '\x67414141414142724d676b655f3861715a327546595544376a4d456139675a614b7061756859534c654c75335739423666332d354e5f335f4d543131773936306b58694e714e485a336b72496d31454873332d456546777559454357434e2d6e64456166426443426d7a526b7159794f444c324733676a316361344a3130374b496274686565494b4c2d535950644264446147514c6349414b6d674f5f524236464353714466764d34755a7431436564626e4f33547842527830634732573478734e435a795a37594a446e324d443352413444494d4e3753646343555279505f6e6f454f4b74764a77526752614436575f3570327167643670792d6e6d4b4e6f723641352d5f5661714967595f384a374b69475748776669667357536e39495a644235356e4b7444394d73646a62526e36754b646e46595a38702d4356314754715f7262414c663775697637', '2026-12-28 07:00:46.656478+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a002-7362-88d5-525e3602aea3', '\x67414141414142724d676b6556334349616d46454f4b454d7141736d437a652d432d67566d4a55324b7037396872316653654c5273556b6d75547232444a7647664d35576e6867664f61477673436a786f6452454c6263637756317733496833503263427a704a65797030334551324932315437632d664c3052365536664473572d736f6d33486b313943764458755a70326f58694d4665734672696838717343413d3d', '2026-12-28 07:00:46.722803+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a01a-7ee5-92ed-bf5e8671188b', '\x67414141414142724d676b654b395668743337724c6b4f66544b5a49774375577531395161556c4d45667632396e4230512d615974344e46444564376275436e3946665a466b3046766e457031743674565762716c5f3054546a4a55796a4134466e775f384d634d6174473639466f392d6174434978303d', '2026-12-28 07:00:46.749777+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a02f-73de-9f76-e0f25191b7e4', '\x67414141414142724d676b6559593330376261334b4c6f5a63586748654e4f6a30745341566d7254514170306a4f392d36396c5744566c715150705f5267475a31396a564870456a724f30687269414a6a79306a375565736e337a52307037356a64723346387342304b2d7a755942416538367a4c4b493d', '2026-12-28 07:00:46.767171+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a049-7887-b316-6f8a34135cd1', '\x67414141414142724d676b6550426646423762306450676b58306e442d704f71746f5149614667343538526732695a44683438773962462d4a474c5041325f49436f633742333844315f6d7977384a74577175715f6c495f46547178526c6e527a39594d46694268354d756252624e484e334a347059733d', '2026-12-28 07:00:46.797772+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a05b-76e6-96ac-e90e60317bb7', '\x67414141414142724d676b654d6643394834654a324a5a514e6c585065695f695a79304c5048333669704939317a6953684b6b5368697345442d6c636e3150664f34727177384d4a385062794c434a4b38734f5532366245437332626e68354c4235674d515f70636d767a7a455a734c74386c4a706e70505766366d5a7a66307a706e34616f58776e37586b776750733956774a6d6d696c647061466a53645135773d3d', '2026-12-28 07:00:46.813774+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a07f-7a75-8009-d5dfcea5dfd4', '\x67414141414142724d676b656f673666686f487230577a4b6d7143516d5070536e63675a65664e7a50776a71536e63776c6b777678656a746776306f525f32614847504c4f6b3444676363434c566d5841707a58486a6b344945374e6d4a6a553646424777595572667a75552d355a745f4f3563335a7942363562725150386659656377613736386a624370466539655231516b58786344587067793976433144513d3d', '2026-12-28 07:00:46.847357+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a165-7c6e-a353-298aae8ea4b7', '\x67414141414142724d676b6630484d42675f636c795f644f54697231305a427a45704976533979516c6d596e4e63547539514c495446634d3874386f656b53786c596a67416444617945687467773468617a676f482d6f394a3250464f492d7077455f5a4533395549537232474e2d63656b736768524162334a4b577872534642796e4c3247417772386a774255746f6a4c6e796c2d30687a6e30537a76706267413d3d', '2026-12-28 07:00:47.078344+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a1b6-72fe-b917-06ba7ef3bbbe', '\x67414141414142724d676b66495a5853774a5f416e5335612d4d4770326b67785a4a39663638454562444f467838695a536334616f71613373672d6c42572d344d5a707a786b784a597953534f686f5a527834787076796747364b386a6e2d6e73636a32725f4c7a585145344e6842345849726b67496763696d385978566163674b7a356d7073334d42426b694c5a6a3564316247706878584371687163794f50513d3d', '2026-12-28 07:00:47.15935+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a203-7759-9c04-d4c727885f2a', '\x67414141414142724d676b66477171704f78514b5639734164306d70505f396a5879784a594a6c543276644232744537354a7638326e79706e30477a726b326f515954445a456e63745365696d70334d593479335a5a506b446f6a504972737366394b41594d307243354d6b364b557335747151616c46752d6872676b647163776143797570636472495f4464476575506c314f506a39692d706c72363767696f673d3d', '2026-12-28 07:00:47.235511+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a439-7bea-9f08-ba36a04d8e96', '\x67414141414142724d676b66664a5f6b575963434d70544e376f334d6e3049757630687269743962746b584b446a514b673932464e37517964767775744231644733555136434a52653078777a2d444b354a457053724356714c626e744c69504f5a56396d31566a445f456838687150316c5458485f3353354774354b4b394b41576b6e71306c53374e4b71585978434254725841666b7532616268364144422d413d3d', '2026-12-28 07:00:47.802207+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a51f-7ad2-80d1-43cb4de41d71', '\x67414141414142724d676b6765633044515f61515355376b586765447942714678387466657852355258347275564471793257526d39414d6f37464e644b764b77574f6b5634456863595974586f6533543843613262584c426130614e59382d457a495655766332696f71736974565677344a37393771697448344e64496a766c30717944506b696a7967497371746b6c5f5f756c616c71647a69506331633345673d3d', '2026-12-28 07:00:48.031819+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a5a8-7cd3-8291-5fd595dfedd0', '\x67414141414142724d676b6749366f4a366f574966672d56735f6b3750304171526574535831385f4658784a75583171742d7645734d416c334248787373506130474554334a4f6f413647635a344c6e7631465f4b447031687a514461456b47356745697a3348595536616779305475683664515f354d76554b4e6162563357456e4234575f79486d42353971616d6979504149676c4f443752356f7954763553673d3d', '2026-12-28 07:00:48.168257+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a69f-7d94-82d4-890664d118f7', '\x67414141414142724d676b67343352317078444c684d6a5f372d662d6f304142706e6a55377350576b42534d5970784d7945514c3339596635584c3270554553484d6e5f5f383761706378657a656c765350677145464b656178656e4849554131424f5439383354706a723869434c32536f7a426d477763697938357a4b387a4a492d396144652d6c4e335648326c48417a476231635f366253466d7a346c7852413d3d', '2026-12-28 07:00:48.417779+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a753-7076-bd51-2e1f9edd56f7', '\x67414141414142724d676b675675513961337978424a59376c6c6b6f713673436a4d5f6d526a784c786f4a3854585973734c484e45644a76514d5879497449513541495648626149534b5955746562484b5061306549335949457a7a4c704934565965724c4f5a49796930426c4f7a4f30557a6e4d622d554b495a736b4a6142752d5954376271462d377a614b486558357a46314c414d38343853785069394648773d3d', '2026-12-28 07:00:48.596042+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a85e-7d45-a207-c8d8a8263b89', '\x67414141414142724d676b673474704a6c3649626d752d344174434b6b43625f45756a4764473632344c44393167354847554168525072595a70777a365761543735637458766e5f544f7832576e2d382d456130335a6d685a65513142595273495a727344786642756964677051526d744a42536b524d49557a49636e64493052484835374c486f5430363755396a623954644d336d4937544c4a4f4861523437413d3d', '2026-12-28 07:00:48.869765+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a8f8-7d5e-b093-5f04f4cc7b66', '\x67414141414142724d676b687a5473736b58694d38786252797173475a4c484e51375653442d5f6356425565484f794d7445325565422d716a2d4a2d6169496b593950705a625f735961766553746b67495f784d74616c6a7568333669636f7547656773674f73624e2d7346534e6d6e33434d33643544726a656634426241524c556d6d73314d6434636373493254444745764642593235366b53475747773972413d3d', '2026-12-28 07:00:49.016292+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-a980-742f-9340-713ad46b7458', '\x67414141414142724d676b6864496c543271582d74714646666c4e5a4549786363486f6b5a43636b59754e4b3430647264593252716865434f6134533233534255554e586a342d39396871346b6e4d4b3778514179714e3757616f4a6c64775f5970625856566d54345338764b46424e5964746e5665523767674167455365474645534c4b64746532675a5a5a6a547a316a64537946523655496a576257796e42413d3d', '2026-12-28 07:00:49.15303+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-aa42-7a70-93ae-4935809b491d', '\x67414141414142724d676b687556476267637953584a4538306659357252525f574e35657958754432584374557a412d62316a4b556672586876455650546a46695a6846692d367351564a7a41387955776878335451355a335046535a496c66305366726438574c574b6f7254536576545f7678303974656d344458766573316b44474a394265453262334933584c6a6b46416478504d35614650685f54637a6d413d3d', '2026-12-28 07:00:49.346802+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-ab03-7b53-9537-dca8d659e287', '\x67414141414142724d676b686e635a396e747831684772765a71526134373457434c565f324537517636647079564e41316169543077574835526a4e706e2d594b6c344d52446a666e544e33665a30716453457a35775f74557a4b6747646343514d487a33714377343976775f7571574a6d64615553506d6e42696856776541645f334449504e385458703242336a557562774530447244635266756a565f4c46413d3d', '2026-12-28 07:00:49.540037+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-ab9b-7fb5-9919-20b1a713d048', '\x67414141414142724d676b685144723256387642767a59324c6643414b69766a68684154713835784473483373416544514544716f453073516677616d6f536a706c35414c382d676b6f494a6e69434c524b31534770575370444d457a71446645744d525236436a504d71436b626a316f7a4e437059386950304c526e7a6a3378495451433357324d566c5f49313761447249657134623634463768534b2d7777673d3d', '2026-12-28 07:00:49.691339+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-ac93-7f40-8d49-c701d43b05a7', '\x67414141414142724d676b6873376d5879514d55516739647a4931487063714c3066373235625a714c7a6a5568616f54786b63505132355236746c4a32682d797a627a47496c4f7932695a6e7532654c6478395a6477496b78765430684d36384d376a63304a786e574e35374c3843414c5a30644131793676665452594b464b4176664350584657696770695a417741385a504b4e3931494252346f7338472d58513d3d', '2026-12-28 07:00:49.93984+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-acc1-7e59-aed6-9a8a2d964bd6', '\x67414141414142724d676b686c774579305749446f73546c78396b756661586f495f756234706b484449344e5773385834546864422d5a34717857503243546d7463593145685f4b7a616b50576c766b34756843445f4a5837304c373067616376666567415f4876306e67683657413462795f675045554b6f486463574b75616836697742733131626a70765330507a64573930465469566c4369453675686e38673d3d', '2026-12-28 07:00:49.985606+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-acf7-77fb-80d2-d318b1dc1bcd', '\x67414141414142724d676b696b30456d76537873486c6e53453948524234535636723261557378674b326469464f707861446f49414f77705f545663484b6b5638775a4c3072475463394d5f4f6236725f644a6351775446375f6f366b626c596830764532776e73563045317648743674476f765934485f517154583430644570694630517a38615069676e7258364863767662665f6d4e6c645a423541686f7a773d3d', '2026-12-28 07:00:50.039641+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-ad21-7d3b-8ea3-0cf90d8704e7', '\x67414141414142724d676b696962645f2d6e586b56367174666768625f703756474f365a6744303343335364453975416e6a7162444136544477576c52316631496e4e7345436f645f514c39664c4d77547337566d38354b594a484c34705674752d6177456f334936757a5376476b647a754556556858377a31565a6879504644434b746a6468757054727147712d744a56454b476d47493974374a35484b7752413d3d', '2026-12-28 07:00:50.081758+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-ad4a-700d-bfae-27c96741ed5a', '\x67414141414142724d676b69553137517352523543776b52387459576c444d47793378647076333477665661556650673542335243456257792d4f736e4f377639465976426265764954644f7942574d734f4a4832426c65504d532d4d6d3031594d746752383778375845725150334f374d46546975442d7333685773527271652d4c61636d735747724b5157554659336e6c4a2d734c416941304374567a676a413d3d', '2026-12-28 07:00:50.122981+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-ad81-7f09-bc67-e853e2b61e10', '\x67414141414142724d676b694c336230376f455f564a446e61694a62355f4c6c484548615541454834662d544545527a50767055455a484a6e4171487563534f6568586a56763049754a4b4770386a3246667a3545355f386e554f35392d61746d6a334d4a375a3366694c5474584f31644b346b786e3043706a4b4b42333675386e6b79566b3763497444317539537a77746535524e4b61725479723849345f75673d3d', '2026-12-28 07:00:50.177589+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-adaf-7e7c-bd87-6f49066b9961', '\x67414141414142724d676b696146594b586c69774356566f39416e5f4b32564d6b624a59712d6f524d6a436e2d476d386d784a4f6e495361504a4b72687775344748616e635841734d484972725561575a77464d584132594e67537562624c4d693959456f47465366394a6e6f6c5058353679477a49394b35356156494d503458484f45784d4e496c726d736545666d4b52694b4f3575413842775953646b4761673d3d', '2026-12-28 07:00:50.223304+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-add4-7ebc-9281-e048c5d6893e', '\x67414141414142724d676b69346e7134474f676f314d493361586c395733674154725f496d3275544e334b427532553544394943634d413879477051644871597a5855517068635355566a6c36555a656158426e5665304e454a4746636544727045784a7750636754707770343356415265446464613550636b365a37583734432d486a6c747a6634612d473572334e484a4e696e7743433632433145444a7970513d3d', '2026-12-28 07:00:50.261099+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-adfb-77ff-b4c8-6362d07eb5bf', '\x67414141414142724d676b696259784b4e484562774a51562d4e6731676c6355537039583641702d48366767676878316e6f50617431316743387077364b51705f4279574f326e705a7a5671684a6f4a33716b75414330795f4d4a616e4b65484833576f476d6f3152334f2d5734576d48764d4b6378773567656b7a4a722d6549436e4a7157695f5f667756564569585049446444703947656b4b30446b53515a513d3d', '2026-12-28 07:00:50.299346+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-ae1d-7bd8-993e-8085e651c9a2', '\x67414141414142724d676b696e4345435963376d636c5a344b627a33523951656f357072642d785854485f4c5a477945344950337a6b5a715271544b4e554d5a5a7855647972662d625a734b30506a3873647458704f617033386e34615a5939326e67455168555f752d4d74764b746b3174506779576a554a774b53626b33563964395776524e78633151486949796b775035455946424d724f63653571493379673d3d', '2026-12-28 07:00:50.33777+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b2aa-7e6d-9283-cfd0caf8d4ba', '\x67414141414142724d676b6a6268744766674d7457783648693457535643754b4d504e4733306277655179752d434f3563344e5232676f74563562324b396c5f5f4869653170776d656c526e342d54514358577a364c5551345141644156665436787154482d4a5063684c4e36336d385177346e7539336e3042594e482d7631492d72484a4f2d456f4a65763631497a365873345f515a4b39396c39676f364b42673d3d', '2026-12-28 07:00:51.498877+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b447-7ceb-98d0-34b82b7e3d01', '\x67414141414142724d676b6a6358584d384f67676a73304f7959773850786d6e2d48302d3738355535483832324b4f5374614a6a397471506a7064346e594c56415442484334323451736756777a6b61576a684975556a383633465036596d6d584f6d5179376654414e6f745478674549626e2d4c566750475558674a6c373731515f70715775474e4b4830584264344c633230744949694a7452466866743178413d3d', '2026-12-28 07:00:51.911341+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b4bf-76f4-8a3c-534cad612da0', '\x67414141414142724d676b6b53437162364539525937377663624a7839735a4c6553374b655f4850624f766b65626a4c337375555359595a7372532d6a77316a4b4c73446250765278536245706d4e3257504b434c4254626b7461585959474b45784b4a673044713131536653366f427078324a796f54326538376874737a6545634e7a4f686d5a776e59334b3466686e53535642725f6e3152663247596a7244413d3d', '2026-12-28 07:00:52.033762+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b518-7471-a382-1964a5f88041', '\x67414141414142724d676b6b4c4536637651664d344136427844384f685642537277496964455f5a794944494c77317466504349477574556f726b6c797a643832544d62736f656b4b5239664a577a43612d4a547a62525a5841654c656b555244667a6537343737456330375f424b7964613354686a51645976345f727a523173475436743854716c7579564a377a73346941546f473172613431747a52654268673d3d', '2026-12-28 07:00:52.120667+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b564-76e3-acf4-497e55e4e7b2', '\x67414141414142724d676b6b4e42394f665f6836652d7a42683164624b4d50425f3061552d652d4f4d4b446172466b46567736735943337a474e36665f44324a4c577568497034366e3645575a684954772d574252304f55306866463738485251665332644d4b7873586d32496232536e503353377941323173334b79794a48684f3070544470446e7669432d53504248706d492d573677364461486b6b745336513d3d', '2026-12-28 07:00:52.196403+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b57b-7d49-a811-d52a4646c9d8', '\x67414141414142724d676b6b79384e593952314839372d66646154686b614849657438325970534531765f627931723057622d446f4156566a67454150507a4f42746d417277466647777232755f743831667a46366b73525433576f5a6d4331564b767243306b744c445f5069506e5833326a61495a62637248414875766a71796b6f33386748393842496d79615533586343483149316236756f6563636d445f673d3d', '2026-12-28 07:00:52.219471+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('5e8ff8d4-4b7c-4fae-bb19-37a77414fcae', '\x67414141414142724d676b6b4872476c61695561576a653975615f304f3368316e4b384b7734777056652d5631574f393931687869463559684933386537793738484d7767414c4e765f48566b6e466751356333354451616a546f7847336d4f626a5a47653534685372327a3134316b4838494b73735f356277434d76464258544b753170614839743639676c4635554649526d72566a4f50654136495a53726777613637424c75646d647a44424663776f3438455f465f5f4b3538654446544e68594673714e75596771776b6d385a375539356654484b7a64307a64576170636165636c454c6a316a644c36636d6e566d5934787a383131394735714353375276463359345666595a37396f426b4755644e4566693663424979766f6d4c7a683465306475396e6b575956496a4e41484e2d5436464153326967763551557157495053736a7a65376f3966356f59753774627030373677394a3279616c4d3053413d3d', '2026-12-28 07:00:52.219471+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b5ac-7bda-9841-61f74eec850f', '\x67414141414142724d676b6b72674d6d794c414f65776b4856383374786148655f5075715f73365430666d433149635f4d67436e45356e4e4647635a664e696c4845367a4b55416c35417873765131356758494f34704d634775376632426d4b36364247646d5547647162612d56516d4f782d6c697764704358326f6b726b704855776d766b384c376e4a5a6762686335714846446f62457a4733656f70356a61773d3d', '2026-12-28 07:00:52.271643+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('2c94c38e-489c-4c45-954c-ec6c6bbd3afa', '\x67414141414142724d676b6b37425835744a58594f6341705769776876537a394f4457564f55326c5f39542d5073393339794335757a5533694c7a384858422d726b756643536a6179387a71714a44455170326873634863316174653073724775656877674150494e497a7675385169553751483450626c364734527064653672695a6446644e6f4b4e6f424746714d42714c315a5267776273624a304b44767a6372455f49667365497631476b65714475394f63337561726e5379724f517a3541564166572d3669423872306d3076455845487155476872503677334a34575846364d5f6f396c52302d436f38334b6a76565f50596e2d6e42477651324c784830363651357a7054306d4c4c55513937516c6f6d5a56635855665241463146504c4b775974444b6b53632d486e344a6779584e474757776d47324d3777395656705146704a4676376f4c4973587379556c6c5353536b4b46426b6b3044784b5433494f347966554e7632655f4d456c364e4c477849563650654c6a4a4d65577663346e46636e7063775845745a39583475706858703945643731697549534242576e5f6a366d4450637456736f5475737134784f3736645a765359687866386a37337372517254447a7663587358426f6f394e4b4d787553703866627974574b4e41514d4931744d4f4a4b4f54746c4e57663342486a72707a71544c4d7333434d30344271303375623450623948314739436162566430744172594567487251596e34707a4168314f374e2d3533526e34726a6745355a4d744f447253622d475453696161534d566361364633585853397061565569794453534a324a655872673d3d', '2026-12-28 07:00:52.271643+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b5d2-7c23-9777-604efbfafe12', '\x67414141414142724d676b6b4564664f452d514230784f74456f7851453679546e514476326e4539724f5a6e32634a666f525572346f7a6876554334426d6339697873347673426a75376c5752324e5336574f48366969334b6c56486a654f50795f4276616339494f4578683974436678484d3859764d5a444f4147373566695345634557414b4d2d4f6975303630353356644b375a6e496d346d747035726363773d3d', '2026-12-28 07:00:52.30624+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('c7ed01c6-096f-49a4-a0f9-31c8a2e3ddea', '\x67414141414142724d676b6b62587748637453626551357531423759476f70345a7467506a48524f4f6351316e3965334a697332665f573079344f58534f564c4b6a6443435467616e4f6738356d4b684245347135456737363475493234305054574b775579724262526d345f6661705554644c513633634a54745446706e4b47756b394c4a634d6331795669485569506f6148394172562d6a5149754a6d33577230576a6c6b3065655f5876354563366864486d4669657777793562424c684e717736764f7839465a4370516e475f48576131764b7152524b37536c7a43425a746666774c33344953776352697941435064727242596a77435555514d46687176316251485a6565374970746e4962734a32394a5248673461303264397a426e3376436d4b33726c476f6a725759657363516e4c5f3274484857536b713263397256544c4c2d6a75736f676c77635349724945377a6a45756454395773767147513d3d', '2026-12-28 07:00:52.30624+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b629-7b9c-a24c-6d7ed3819a00', '\x67414141414142724d676b6b466151794a6a36385158432d337264477957306c376e55743043345a53727a686c72395754594348615f5139463445376f707679476679315a524b51712d4c596b6d5070356537395170306c6f6c5f514c35634c524e5247674d304b5664615073333651623749396e446d5a685843437277634e7939684e47747a6a494443426644634f456e6d535755744950686d4d7844385338773d3d', '2026-12-28 07:00:52.397094+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('3f0c92bd-253a-48fe-8ba9-8b9432289308', '\x67414141414142724d676b6b56573056496d594e494a5f476d6955762d49784c6172324d3767767865376b41465f38306974765649567831524e663131486b4c5f7535686478357a436c4456455a577a4f2d5462594e64524637627a6c616b706354646935306f786c764237524d434e3371526944775943456c65474f3636767049584530464a3346527752', '2026-12-28 07:00:52.397094+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b676-79f0-ad73-8bb7ee84fa5e', '\x67414141414142724d676b6b5252536e62543048456573623859313857417544712d536c6a4858506c6f6f7348693750436b54516f644e3670594b317243626973777344534a485132317a43577753724b65314158745f74315733562d612d715a377735636a6139554f70723563776463686b306b5367517a7238666f7865424c6261356b317a4a624d6874754e514364337262324c546876547946367a344478673d3d', '2026-12-28 07:00:52.470449+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b6cd-78e7-ba19-6bfd99849458', '\x67414141414142724d676b6b6b7954522d615530655437686e494151797a4c75763434775650487a573868716f4454664753444b5663624b6b51704a3952733767366d544a6b6c6f493933695a5a7a59584e4271782d4268516a714d65504d6c533679474659503563662d744172737832515439636d34507a61504b3177494c35626c687954566b4a61573330652d685061516f75536375714e68714d5a54715f413d3d', '2026-12-28 07:00:52.557343+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('1c58ae1c-6d3b-4c37-b16a-909886e2a895', '\x67414141414142724d676b6b586d72446e6a56327362354950364c57644352506166494e4c3653373437426c6a56354531562d454849637156615746564f3866507a784d676349674c5a357952336239534c48305f777066676c7365425f4a356e575f55696263666f676942715971566259667435564f776862786b62457a586f634e6a305373425859334e4b386450556d627a6a5536586e4c74646a49723167714355504b2d677357334654637130727878547950746e734975486d344a4d45676c454e664175376b6d453071726444326d49446674667255346650344532646c4a4a38344a312d573352465544694c6d36734133764e735f6b6b4f4e643669505451717a4c3330762d6871534374497934445834455278335365336a6c35414e516b684c416b4d7a5133323868436b436532724e593d', '2026-12-28 07:00:52.557343+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-b972-7309-aa45-8546aaed2d26', '\x67414141414142724d676b6c4d78344e72552d59596d333757554f6b7a566a4c755156506f65593731414574724c53424f63466473794238467a515f6a5374766f58794a38686c564f5a684d48474a4f4f4f77386a484d376d367675522d4d3673756f2d6f4362346f6450536f4e54517a745235597445714d4534652d4a6f63447170386c77745846796631594a58626b3561333458717571494d7a7772477230673d3d', '2026-12-28 07:00:53.234448+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-ba47-753e-a931-66d754bd969e', '\x67414141414142724d676b6c4753334e42787576375531784c42494d65677877314b4f4444726359573739635335436455736c585347374957524d433672477646725a477a5472446b754e37685a6d674c42774b5270635a5542536278596e39706d377675447a6c2d7257704874395638324f7551545632315f71614f3251474a5075744468643068685179746e5730776c564e724155675576746e694379476f413d3d', '2026-12-28 07:00:53.447802+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('bb9a9c1a-2e59-405b-9a93-614df4dfe037', '\x67414141414142724d676b6c513372785a446e384a783142584c514c656d7862417152665a4c613263596a4d51496170306c4b7759773232544e7477714155446c5362536633456e717651347a7932414b4568654647704b5866625f6f574b5867474d515957516f42475a6242503644364a366d566d383d', '2026-12-28 07:00:53.671358+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('1bd30cab-c39c-46dd-b067-e95254cc5726', '\x67414141414142724d676b6c37714267664350574d615430736a784a53727961585571546532586f79435273315a734d6f5976384b486c72543472716f62307a4e46463942326e445a64535a464d444a56753562563131705f6861417a7a535f5963466a5a754861336e634c61557757524d704d5a667a6c45547179426c46433872546a754c2d4638326a7539675649725075674b4f59486c443774326f514457413d3d', '2026-12-28 07:00:53.704337+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-bf8f-7861-833d-0c8d88e353bc', '\x707269766174653a67414141414142724d676b6d6e776633476531644d4852316554514d305a39656177374b68484a6d57384378774e364f5f494230466d31786671484a4f4273472d45714261525f416e67693833775a314767653842773258304c334a504c6179484a4d44704e666858366130426f58777633536e393262335766526f676e54566f36554b6b36767a314f5f764d414154326f35666e367173326d33485356716b39673d3d', '2026-12-28 07:00:54.801791+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-bfdf-7d04-963d-23d6ffa6d403', '\x707269766174653a67414141414142724d676b6d4c6d4d554435497179474252343730776961373345514d595442344b6b7859326b706c4d6c51702d3071676a72746b4d795a6c6c4e6365667477384644575747524e75666c395a6c66565736776b554a644357424f54442d66744f6b78325a3171796d5466637361796b6566652d6873714e5259665a4d6f6c5f573164706541414d5f625f6143494e485f626c617a38467757476d773d3d', '2026-12-28 07:00:54.880145+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c032-7808-83d0-6af9a0e5faed', '\x67414141414142724d676b6d7279773330716c4b546346394a584a45384633595a434b5739444b6a6577702d53586c646d334e433932674a7870314d546441747a723157566f6c6c4147437035574c3556586f7147306d653342327a6d553546526d567a4f50476d33363559596a7835316c646175715851526f5434313752674c76454d4f664b4143624e7763616f72656175693144666b446f4a506f6e2d6342673d3d', '2026-12-28 07:00:54.962593+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('dcae9162-30a5-400b-8de2-02be58f08e45', '\x67414141414142724d676b6d4630613768793838315a725f6b49525a69735550436b454d6e5f6e73515254714973496271514c54396f436a6b324f46464f445533524a5a44675a4d62393836334149694f734d4a4e35326f47474c385239476d38646f7157557753666c5a6e445a725173347736626c52533755707164507135626e7a64594832657371706f517650435a6e594d32425f505730685354566a626870414364744e4e56657366334e485a4769487637474b4649716e6f344a494558625748573542654276766a373075655f7572325f58673157527576774c68486a46396e4b486337482d4b557159486b47644b4644435056456843797258476f346f4359307258754754754850664b3352584a685f6d39726b6465305839477977684472745a383249465f4976303563545a6f686b5f664d3271565333657771765f423547365f4f4e6f563171735f617632627136585851306e46436a506735326f6537364158416a704936705443524250316c6d58654256746b5177465a6f385a334f62633751447a4f786644445274726f71657666464144734a312d55627235713448615a4c61716b6a7169566b7351644d6a433738504a6432336f6357635075377a534d56394f5a625430675a6c6f386838355f5555443251764a41456130314c63676256796f4e45535f514253475543487239303145375066384157416f3933534c4657434f3249575a344179504c41393233364475562d7364474b504256695a4a35386d4734395659694f7572456c474848557932726832484e6d61396c57727133585a4475634a6c4e717255416d4651427a736c49316d4e552d417549556357354e4a69386b3163423843695f56537949554262305f6b48766a4934484d6d33306c436c703554483950615952425357624e53475f354b47724a6e446751766b50465344486575496d6251485774554155314c2d3747486175382d506a673333674b56426a685770376f386f6b625a39544878424a4f39337962557a4a7648434b694b734e344c644c396d61356b714c6e4b496957336668797a5f33553632344b3042545a364176797154784b6c593363586a735763525276575859494a76383136726b5966374f2d636d424e5045534d73706c51334279515a4b77316e3936304e674d67377a6d48586956504234645969627a745974754f3968476f764567517642314a38386d795145612d4e5941344751396a786a333233667a44715151716d41493652466d374c7247674b397074635871474a4a784d5f4a36326c684a56774c6b434f523664544e5f6376316f2d68335f4a59496d4d49685f62504b464f6c4646375752672d72443170535a5656544a31704c61315430436f6c33357253694f31777945737050353739546e6a52506644534a54777547507a426c366a305a505745324437594b6f4838766c503151737252616f505f62574268646635596a567643677a5a63455254787565622d4e7853594e745756733863615f686a6e5968357342573973364179482d745f435f6c4d78794664395f624e52737762747356576b4a4e306e583966746252697454324a327577455364365466455668583157696c54425335333176676b69422d744533694f666a4d43443530565a70325955384b6464523164394549527958534e626c485651454631322d73567233716668734e6e536b48577a55427532424b734a574d753477757032735a446d5437486a514237696b63495f352d3539754b6a77696653385f71784d5947762d555f69393567714650764e666743354a5f7875774947392d447575536e365a312d547255695756434256417471454862573269673144634c7a63636361707a684f7a4165744f6d79553373755f462d665945487a7a34556945584f6c59395a76445a6671577044522d5f446e4636556f703557614951747638364c326675465a6177676648643331374a654d4b4d5f5f4f33457452624f48466535385669376c6e5f63685976346c72645232356b4b5472624c334673334364334c6f736b6c79414653496e4157307967674d714f666b2d63657442522d77735137374e324b7437734247796679336141456d2d53705133385976684f56765638684d583878626131643572537065754844315152434f58345a474758652d3239594e376443397765586d674a546b35726e596c3735754a5566556c774775565344654579696147694a6930307369467859526954696950794f71594d316b54366d6a355646734c6979614c654e6b7a38525a5935707451444764496c42796173436c5231546e6564506141705a5573596339614b716e5f6a3035303064474d5f6f6d577a37667451355844566c636f7a2d6f384b4a764f634e655f38473451613231572d7a67685a3244463164377a3546335a6d3836327164575554546b566a646a6e4a756a75795562455f61626a7246543168354e644c615641384b61644c43394e7169776c58434b65756d6358725f525f576d59553531584e6b4679323176616d5970424a39446873446e48465f393933674874656839494a796857786532716b6451626b4a2d59725a386d55485f3651375f32507443375f484e324742354a52636e336835363138592d6e4d6e454d666e78794650426571653853726c6878324b6e6a634b664a6236704436334f356a41466f7651634b304e5a326d556f2d464363456344655259533456326a684b42674f6669724966374a6a6a41476571536545437a57775236745748327a5743614944635a53506c73624f41646237416837747775684d58303330506b394d4830507075765a42333832597a316964504b4b4a437455594362724d54734759445f35744c6f46555a53416e6a4a585f55494536475044764a596e644544436476587a337637454c683358306c66614e37506c64307052424c4d715059484a47334342364969463257575047336b6a525346674b305231795777384d54357478456b586f754161437568747854384c334a7a3866684161664a2d73745658584c306f61396747613877382d3750303047395a3979596c7730524d706c477450596a51672d5550767678356b4434595a454248502d366c5f6369394f4e4a6655354b6b314a78794e6d515343716f776254694961394e444e33615a55594f5a377130512d643535524b576f4d6d654f3864577a4e4364503242415f35436543684352313630712d417052655057534a33636637665a777a3652304a7a416f59534b4878755045525669344c504a69594e456b663655576f352d7757444257644c5f535a513332484b58494a587a446d7968453879727549664b39705069646f7a5473474a45674f64456957546c62414e646f314242703976677078444e524f756d6c72647057364c586530755f7875766145426e2d576732366257326b6d4f6332714f52794d336147734a50716570383468724654744f333237525f69636a58563663524c384a5564627065765942674f6663536668487245365853384e31486778756f53477a7277303069686c4e465239354a635466396e66645a6c71636d765a6579492d64637732754f56575f3035685a4f464561414578427a6e3154684232314b575a33325747737567414d777669526e564d7251597a41666f497262774f4258646d71786761664578376d556671736e4566663349342d717271323236527071732d4166667676353765534365347a6b5339687a575166587755553943586f544e4a7342416f69325267794544593346566174324a514f5232776f7148334166714c635845777454522d666a73576a4e5175676b574c2d4a5a456a6231426f55744f6f3956735437304662476a445a536e4a4b38775a416a444e43335079774f63574d4243667644556f495939394c7a43494679762d7547344268616567386f733376756161596c5f4262514e487874336b6d79564b5735577a6a4e7157505164525678684d5a5237426c394533426e555643657155486e6e30697451666f387562756e465066472d2d73394f7a782d6d707233443249694e50336d5a496e634e3868756d6668465f7a4f574d3930675969515455684b55746c6e3370344478704362475f6953396e4e616f4939544e63556c505f7348664c43686d3156502d426b5a64497265445a6e685465576b6150773335356f594368465f5a775074534e7a6a534a5152424a4a44546c4738396b58465961556e334568705731524a416a44317431657a354e49736e705833785a754c4646527831746a6e76434d516c56505f4954626e574b6376614b57536a6a74574543344f5978776661644d706b534a37413d', '2026-12-28 07:00:54.962593+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c073-72c2-8a75-37b4565eb6c2', '\x67414141414142724d676b6e4e6c656550585f7147706e6c595454463863725a5544736f4967474f7754444c4c6659596653786d3058776866436b774c784343546179476a62365736665859517848374d5179466d6d4e74364666584f50794a5177616b6b774668756a6b5757485153745a4839634a627350334b534c6f3578787a6555514c6d3768526b394c5a71786d654e56564f4e77463637746f395f6958773d3d', '2026-12-28 07:00:55.027541+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('b1cc9dbb-b9d6-40c9-8afd-f1e5fb40be02', '\x67414141414142724d676b6e357a6c3046773334554a73384e526146615877645a6859767a472d73322d536e5932677063555848586c4c527677444242693658566172635743757763546c79324e4c3763476a653066365646633253355636496b37534279376b3870456a465459694852364a75424e4552415964794c36477a4a4a6f62456e6a41415f367966544538574a765f4a344c66457933683344653277394145774b5f7657435f435870624e57566965693339384e6b6f6d6e73745f4865634931774444586d434b393553326875464e7656645575734174595f73355550746b6e626d524e6b366367657849684379546c71634c6d3679686a346a375455455f3057546a5948456a676f323063386e63354f5733565a5a46514e686246673d3d', '2026-12-28 07:00:55.027541+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c0e8-784d-b5f3-c11f9f452bd4', '\x67414141414142724d676b6e33754f5030484379334164626f514968504a2d5065585946324a3333566230395769427175505459334e56356279436e64714f7772696b546a495f7343706a693865616370724e47425f3265454d5a554e7342793657705f396232344378427869583471786d6e6b6e356c714c75666a52334c454c305038734972364e6a5a41314849444c6a5846476273756c3266366442446a4b773d3d', '2026-12-28 07:00:55.145794+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('e4f44c4f-d825-4dd3-86d3-45c80b628338', '\x67414141414142724d676b6e4450526e4437575a6354764d2d42537432633462687763326b70465a794a3654627175694a5552547342524c4367654b72544b6c366f444f6439486b5657305a4f57457130702d6e64335353774c65344c31725048726c565a444b4e76616f4d5048613737714c544c646e575f4e4f4f45756b65476a364846354e755563326c5a336671485a42576f676b4851386a5a564e4f30666b64423048644e305730583177575f37494c57616e79336130596a544243305f744143396966714c5342344c617073467452455a306e31414332644e5545574d764251344f4c424b4d727052786c54714d394c5237477a79694875707362734f4e38536f52486f457a536c665555556d74744f694168502d6e6743536b4f7869442d4e5432493675654c6f6453792d733732517641687a6c31645a6938472d4136776b474e4e426d4c6a53703336746a73636b4637554a42326a624b41436454673d3d', '2026-12-28 07:00:55.145794+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c12d-7f83-b304-1324eeff072f', '\x67414141414142724d676b6e4b564c73796b42587057577249667a594f726f45476d574a394e59794d586a317175466f50594f7742314b747237544c346c4f663047337a38674d3641535547354237376b754a62534f695767346838564f49617841595951427338584a50793735544e754d767a724950393851793139754b66704a7058556e765f726c694665344e7776763979414b566f714931674147574e68513d3d', '2026-12-28 07:00:55.215625+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('dd0d8159-0ce9-4d6f-8fb2-f0c6f79dccae', '\x67414141414142724d676b6e35492d334853433533676d47466c51304f6d594857304c37526d484c57585f2d7a37704a6a6f323672317549376465744b334433446a444b5a4935383358446c5232446f707338455963374e717378537a53674d564554754a4e526f7333482d30345648454d7535577033784858326f366b4f374b676e566e41677a6638785a68304e566f63565f58465f4e734b4a65716e4a684349754c4252782d766c516b3779323562597a715232735f677277622d66436d5f6e4b4e3874567055694e4a4579434f523655735a52785565427a38454b4f724e546d6e705061652d765750417732373550374b676a65514136554c4979434d5369716c714e65356c33596e32504539334f3641766e306f313136675953783834504732396332644d6d466c4f6e306f62474a71345044387535456443776b51764f55686d78726949496c39614c64564d727954542d7a514f50305a2d786a4f30413d3d', '2026-12-28 07:00:55.215625+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c15c-7b71-912f-48d464c33abd', '\x67414141414142724d676b6e464667356a6d4543774f7452306f575a5f314c45466868666259676d396a6d39664f4c4d53714e364a5233594c4848724342465635724e6b5a6664395a43346c496937414d324a584c515639796e57745558707435594c786e7737676c7047767a6a5a4e66616c4a6a37764b614268444856524a4e3238383658414b56383256445f634d6578622d6f346c2d70334f7a49654b4251773d3d', '2026-12-28 07:00:55.261854+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('c15090a4-91e1-41b9-887e-da5613a24658', '\x67414141414142724d676b6e46352d77626469797361696778565f7631335646576e394c6c324f627a346c5f59556564302d635458487a316b31575078487333315730353949545a2d2d3059456a6977425265526c3336533651736f345239787a433171644c533079492d484246756349556b3661796453783166687451492d304c644d75365a62575736537647544641756478745952392d36485034787332374f49686d3263747875783878486f3838347a325256474a64616a6c73703363426b437474304f4c6b444a626b38633958696276494170657765674b386637746759623662654b47746a6241396a476b78527447494f5f71506f4530506b6e5339494a6b5a70654f6c387048677833494977453754657a7678355655747051574c334d5472527a4971666d7a357562497a6a363065676a3643394d415a7a38534e71696235783968546772713372726f63625277714d647135785a793950775042513d3d', '2026-12-28 07:00:55.261854+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c198-7c8c-becb-da909e95c6d0', '\x67414141414142724d676b6e6250386b45636577544a5669624763775f5345356c41705a547a3368414f36596d6831647365653147305f37786d2d41626c6c7a714e6862737a3274345571563950797a7a705963643273497a6a56786531534a723364593868347533344874734f4a7a46424468654a5333374f564c596b4a46375a6145464275676a354f6268666d514367366835304f656762684b615043522d413d3d', '2026-12-28 07:00:55.320369+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('c70924c4-a4ee-4190-8904-b94e2b74faad', '\x67414141414142724d676b6e4e63394376456e70515f4a365166715f37644d5f5366467a7931505366496b642d3163636373707a5975567459776f3335516d4d53364d56725a5639456778745439596a4230654d685f4a476c41566f435a5a7674374d676e346f705a45696e5541514b5f702d743461595431455059624a526d6b624c6c746d693634584b7532596257426778577450425f743450705971636e4f524d5036497a33446137716e424a4b464d74465076456b44374777325f5a4969714f786b2d5f475a7769587732625877396847344132504a56447a636b6c664f4e4867664b6d5838366843654d5a4b746753366f626b4d37714e326971703042726b6373796b763977464b6d322d4d3371664746686e56354b55514a737068384732596b4a632d4749797650394f6f5458737474716446535f7245447a4d4a3975736566756f4e3441373241584a7562673332717873707a6853506d5a35627a513d3d', '2026-12-28 07:00:55.320369+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c1d6-7690-ade3-de77f0438b88', '\x67414141414142724d676b6e424a667834356a4d7973625357337075464c65303675777a4b636671653045567175433337626e4345645578704c75385565667747737145656f75625264534471564e6a6d59496b3556464d5469706c6e3962476d397037306358316876555a3261394c655a3933447a566a52736f2d5f483068322d6d47526b703446446c414753414277654a734867535757516f4a474536366f413d3d', '2026-12-28 07:00:55.385131+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('896df940-7049-4ea3-8194-9edd980ee761', '\x67414141414142724d676b6e5a4f64346e78644445503544706579334f752d65487a436a4e646a464f32524973556f776b746d796232436c344b4457626b566d58575042505a5967374a3666716c31624574454370614376634f6c4f445574705f63714d31644f515972666b53717a5a3851377a32616e4a4c5661704655616c4b3434686e51614e34526e376d5444624f63644b50654e2d53336d444c574f355765525169364e653953776f6852535a73514637506f706a496f695479414a49715a577a655164567139546a5f39396264464a3258384d5573566b53543948666756486b384779356d6c353570526e36656475504c634742634753396962646b526c696674536a59342d6d4974496f42525f584959434169456f6774625f35426941663648714b767052514436486842525275344556674746374a326f5f63335a7179736d434278376d523864487a49744876624c6b344856525a2d2d6b416f69413d3d', '2026-12-28 07:00:55.385131+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c20a-7d5c-8cbe-3ad87f569984', '\x67414141414142724d676b6e6d7465737053793041496d31304a304c4f516f572d71697a4c522d547479476453786438346c784e783167646442436a4351353167656b4e5562444b6b65416a69576e6346396633334359587048764a2d4339413350764c7263665f68574d4539574b553346774266706d3072706a356c6b32614d6f5f6a2d633256556470476c6a7933526241523243584a6f5139485944346e5a413d3d', '2026-12-28 07:00:55.435128+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('24ff8d5a-5498-4ad1-8e71-325db6fbc602', '\x67414141414142724d676b6e4f4f637a4c7935592d514276426f4350386b71386954734a646b416e72434c51374b483851384c4949523157657a4172755775396e706a425635556a70516d494765314734515154715f5a6d4d4f777037737837705841705646354667586b42685f5973456c7262337759456b6279474e6d61324842634f3044506a34324f51454d4842466e414c357057552d362d6558513056433646677767446d4c5f50777771342d736f315862724775374865596d615674736d37326d57334e41473057635344326549367932486b314c594f7477777839334e584e59756c4739676238694b78343769447a4c33617a744e6e78515f4f7a5a5f4b5839742d6b786b78596f4e4c417865677843577344764b4d796d51475a36514538306b4e676d75455f347050465a5847747a5043345941396843423058744a3730454f616939653156', '2026-12-28 07:00:55.435128+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c247-7e91-b496-35a116f19f64', '\x67414141414142724d676b6e67744b333463517a35476b797446514b4a5a5f5a53464e56394e6a736a2d72776d366d696f69366e4e69445f7855786b34353831383443434852773751577465395f696a4f386c61707133443744754d5743307a4c6e525a32714662513950307a4578335f6b47306f47507959563961616e4631455168503854335543494975585765415267394836734b52433441616665456b56673d3d', '2026-12-28 07:00:55.496189+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('90b4142a-2cce-45e1-bf83-129df8e85d20', '\x67414141414142724d676b6e67775778566949344a42766d482d45493233756d7952474c394a68695849735a36386e6e48435842452d4277766463734e56795a696b44334579766d622d3169634547534b37492d35314252324c47796471626e3246776254513075572d57537a32316652376f596b2d744c43736a6849356e4835514363547057443059426c78453754735937353679316a6d6d63434750696268554d4d734966733049797049744d616770745a2d416b4e3936446839796b305a4c6b5a6f457a7776344e54744f6a3547766e32647345446c6250633837744679766d79796c4b7553334f7961526863424f544e35744a654c4a2d6c753270734962356d656d794575644b73416676324564356669366f2d626136314a767048616f747768663244394d6a6a54496f5764587164484c777670594c4f3579676c7072476e665f5f4c68514134', '2026-12-28 07:00:55.496189+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c293-7e09-88aa-ec9726067ee2', '\x67414141414142724d676b6e7633385244336658585f4c4a354f476f6356706f5a6678552d5f563770576f58396e7a552d454976466c5972696d4741647347627953754752794174514d3179594d496b75475f414a2d4c45626d5f6a58784731696848516d453934695758674f52615063355a53654b50677768517a643943394151664f4f764f7372384f39636d6c72484f74444e6e2d576b3377397532757a42773d3d', '2026-12-28 07:00:55.571596+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c49b-7a09-b466-d088b2a57d8b', '\x67414141414142724d676b6f59596543386f6b517279745161716b517871576974797452484d4f416d7a524f2d33725a6a764f514d44417030527159646c676f66496c6e533861375a31444d6b3047322d5a7963344378636c66305641397032504f464f47656f3578516e42306e437665427971366667435a596f354275716a547351374a713251635f4b462d33765a6546766c7a315535323076677244793842773d3d', '2026-12-28 07:00:56.092765+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c4cd-78eb-b153-56cf92c4094f', '\x67414141414142724d676b6f774751457737596561453673656171744c6e555936626d7a7a6f4479386566306442366d44327236314e37554d6c395873577035736837795a47586c6d67356b564832506a6c4a537a794250676a334c3767434762564c4858644d65645a443559675748515543705f4a3134482d4f36587331496b527a663563454c424f784c3265686d7a65496e647259783033634a794e6f4b77413d3d', '2026-12-28 07:00:56.149973+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c4fa-717f-b3d5-66b077076d7f', '\x67414141414142724d676b6f6855626c584c6879326f4c5545646f7142505267555635497875345045687539316a6547364431687751482d44786c5f5a31394d65416b495a78684b4133527361367461624c6676612d5f645a415a3875587a57645049626b6234643067323549326978716c7379765a666e47766e6365544f41665045715345504f75396c764e34494d5231554d35506e6c454430583146326c76773d3d', '2026-12-28 07:00:56.186311+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.secrets VALUES ('01a2bb73-c602-7639-a885-2ba396d781a1', '\x67414141414142724d676b6f7a4c33472d4a6347395134707650775538393567504e635255696f6a4c50746379656d4d3742627968777352364a4c676a38776e534935735870744e746766474375564b696d754f6c4968744d757a4d503755654344476c737033554f6f736f534a4c4c786d7467536a4d396c61535f72427548535538686f5347355868616e59503859485861545a584d5a4a784b6d7949494c65673d3d', '2026-12-28 07:00:56.450461+00', '\xc2226f89528d5b9a4a64619bc352ba24');
INSERT INTO public.service_settings VALUES ('dispatcher', '{"RELAY_CA_FILE": "", "RELAY_WORKERS": "1", "RELAY_SLACK_URL": "http://127.0.0.1:64229", "RELAY_BROKER_URL": "", "RELAY_DISCORD_URL": "http://127.0.0.1:64229/api", "RELAY_EGRESS_PROXY": "", "RELAY_TELEGRAM_URL": "http://127.0.0.1:64229", "RELAY_ALLOWED_PORTS": "*", "RELAY_DATABASE_POOL": "9", "RELAY_REQUIRE_HTTPS": "false", "RELAY_JOURNAL_QUORUM": "1", "RELAY_TRUSTED_PROXIES": "", "RELAY_RETAIN_DEAD_DAYS": "90", "RELAY_READ_TIMEOUT_SECS": "60", "RELAY_EGRESS_ALLOW_CIDRS": "", "RELAY_TOTAL_TIMEOUT_SECS": "60", "RELAY_CONNECT_TIMEOUT_SECS": "60", "RELAY_RETAIN_ATTEMPTS_DAYS": "30", "RELAY_RETAIN_DELIVERED_DAYS": "30", "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"}');
INSERT INTO public.service_settings VALUES ('gateway', '{"RELAY_CA_FILE": "", "RELAY_WORKERS": "1", "RELAY_SLACK_URL": "http://127.0.0.1:64229", "RELAY_BROKER_URL": "", "RELAY_DISCORD_URL": "http://127.0.0.1:64229/api", "RELAY_EGRESS_PROXY": "", "RELAY_TELEGRAM_URL": "http://127.0.0.1:64229", "RELAY_ALLOWED_PORTS": "*", "RELAY_DATABASE_POOL": "9", "RELAY_REQUIRE_HTTPS": "false", "RELAY_JOURNAL_QUORUM": "1", "RELAY_TRUSTED_PROXIES": "", "RELAY_RETAIN_DEAD_DAYS": "90", "RELAY_READ_TIMEOUT_SECS": "60", "RELAY_EGRESS_ALLOW_CIDRS": "", "RELAY_TOTAL_TIMEOUT_SECS": "60", "RELAY_CONNECT_TIMEOUT_SECS": "60", "RELAY_RETAIN_ATTEMPTS_DAYS": "30", "RELAY_RETAIN_DELIVERED_DAYS": "30", "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true"}');
INSERT INTO public.signed_requests VALUES ('acct_default', 'billing', '\x0b5326ed6ed89699d5614e77c4acc6998c39518b481d8e5b86fe3552aea9788c', '\x53c52e5f6cc32d5c61aaa995afc77cfcadcef8072ab8763dd79f06ef9cf63e35', '2026-12-28 07:15:47.412178+00');
INSERT INTO public.skipped_subscriptions VALUES ('01a2bb73-9bd5-7ed0-b2c8-21b773489a42', 'acct_default', 1798441219534014, NULL, '{skipping.event}', NULL, '{}', 'the endpoint returned 410 Gone');
INSERT INTO public.sources VALUES ('00000000-0000-7000-8000-000000000000', 'anonymous', 'acct_default', '{}', NULL, '2026-12-28 07:00:12.33047+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-8853-7f8e-a678-161533a5190f', 'from-stripe', 'acct_vendors', '{}', NULL, '2026-12-28 07:00:40.661809+00', NULL, '0e15d283-63d2-49af-8a4a-5fcc7f4c9669', NULL, NULL, NULL, NULL, NULL, 'stripe', '{"type_prefix": "stripe.eu"}', 'b0312164814e8640337642628d313b140207c3a1f024037b', NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-8874-7aad-a5b6-81e4a97852c0', 'from-meta', 'acct_vendors', '{}', NULL, '2026-12-28 07:00:40.692228+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'meta', '{}', '4cdabd2283809de6a15022c81007e0d2696cb4a9834b4bed', 'dd25ad8c51778f91fdd19d9d2be4f301fba1aa50d5391a82', NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-a14f-7f11-92d2-503704416222', 'till', 'acct_default', '{bearer}', NULL, '2026-12-28 07:00:47.056108+00', '\x4b783493aff95eb907fd0d18073a01bd6a55f2383619b50bb8575d352f40db8d', NULL, '\x032c4ddda4103367cf29cca716bcea6df33489ca6dc66df06fc61d09bc6d4bad', NULL, '2026-12-29 07:00:47.126501+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-a165-7835-a10e-0dc46489b1e9', 'billing', 'acct_default', '{hmac}', NULL, '2026-12-28 07:00:47.078344+00', NULL, '01a2bb73-a1b6-72fe-b917-06ba7ef3bbbe', NULL, '01a2bb73-a165-7c6e-a353-298aae8ea4b7', '2026-12-29 07:00:47.15935+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-a17b-7e0a-853e-80c4bc07e343', 'removed', 'acct_default', '{bearer}', NULL, '2026-12-28 07:00:47.099836+00', '\x161c9ca42377501fa77cab75b9054991d87c355a9f637cc9632359e87eba24f8', NULL, NULL, NULL, NULL, '2026-12-28 07:00:47.207684+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-a203-7655-9abe-e71b28c99110', 'acme-erp', 'acct_acme', '{bearer,hmac}', NULL, '2026-12-28 07:00:47.235511+00', '\x91aaba41ea821812637c02668436a8c66a48129ef25c606210d5f14e7ff29346', '01a2bb73-a203-7759-9c04-d4c727885f2a', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-a236-750e-a25f-51447d9c9eb4', 'vendor', 'acct_default', '{bearer}', NULL, '2026-12-28 07:00:47.287144+00', '\x8eaac1ec860ce2db4d93b673bf8a86fe791126a9092e3ef549f42a16f6400f74', NULL, NULL, NULL, NULL, NULL, 'header:X-Topic', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-a24c-7bf2-afb0-c1b70a3e19b7', 'warehouse', 'acct_default', '{mtls}', 'warehouse.test', '2026-12-28 07:00:47.309118+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-bb27-7387-a7a8-69a805d794cc', 'from-hmac', 'acct_vendors', '{}', NULL, '2026-12-28 07:00:53.671358+00', NULL, 'bb9a9c1a-2e59-405b-9a93-614df4dfe037', NULL, NULL, NULL, NULL, NULL, 'hmac', '{"hmac": {"header": "X-Signature"}, "id_from": "body:event_id"}', 'ad2eb8008511eaa2e97b9ba587dfb37c7dff42e3ad0f172a', NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-bb46-7648-a5ed-6f0e0c7edcb9', 'from-token', 'acct_vendors', '{}', NULL, '2026-12-28 07:00:53.704337+00', '\x0fe36f60a4e0e0da4570a49410fe8462a60e00b96d2f3f4c03da057cb60024a1', '1bd30cab-c39c-46dd-b067-e95254cc5726', NULL, NULL, NULL, NULL, NULL, 'token', '{}', NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2bb73-87d8-7553-a6d3-92ff8876e473', 'from-github', 'acct_vendors', '{}', NULL, '2026-12-28 07:00:40.536315+00', NULL, '95ba1914-dd56-46ac-a596-b3370dc0d090', NULL, '38e8921d-1625-4bdc-99d7-dd84fe01047f', '2026-12-29 07:00:40.61872+00', NULL, NULL, 'github', '{}', 'c3db4185e17b7e72e7ae576f8fb0e0eec1670be687eb6a9f', NULL, '{"at": "2026-12-28T07:00:53.537902Z", "type": "github.push", "receipt_id": "01a2bb73-ba83-7598-a164-fd651d504aae"}', '{"at": "2026-12-28T07:00:53.659666Z", "cause": "signature_mismatch", "detail": "The signature does not match. Check the secret, any hmac options, and that no proxy changes the body."}');
INSERT INTO public.subject_key VALUES (true, '\x1ecf8febec2447e5be6eed609ff67122f743e6060255432b8cf5b0324afefe29');
INSERT INTO public.success_expiry VALUES ('00000000-0000-0000-0000-000000000000');
INSERT INTO public.tenants VALUES ('acct_default', 'default', 6, false, '2026-12-28 07:00:12.33047+00', NULL, 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, '816b35f7-3866-4e21-b563-1bf32296bd50');
INSERT INTO public.tenants VALUES ('acct_saas', 'SaaS', 3, false, '2026-12-28 07:00:32.136906+00', NULL, 'organization', NULL, NULL, '{}', '{"retry": {"preset": "patient"}, "retry_on": "any", "signature": "standard", "when_disabled": "skip", "timeout_seconds": 60.0, "disable_after_seconds": 432000.0}', 'dead_letter', NULL, NULL, false, '{"logo": null, "name": "SaaS", "color": "#4f46e5", "transports": [], "frame_ancestors": ["https://app.example.com"], "transformations": false}', NULL, NULL, '2026-12-28 07:00:32.269757+00', true, '{}', NULL, NULL, true, NULL, '077138a7-8ec5-468c-bc7f-58a2f65b3811');
INSERT INTO public.tenants VALUES ('acct_01a2bb736807764b87adfe97d64621d8', 'shop', 14, false, '2026-12-28 07:00:32.406317+00', NULL, 'customer', 'acct_saas', 'shop', '{"plan": "pro"}', NULL, 'close', 1000, 1, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, 'aec8d4a7-264b-49e3-86b3-a01333bcd501');
INSERT INTO public.tenants VALUES ('acct_scripts', 'Scripts', 4, false, '2026-12-28 07:00:32.480403+00', NULL, 'organization', NULL, NULL, '{}', '{"retry": {"preset": "patient"}, "retry_on": "any", "signature": "standard", "when_disabled": "skip", "timeout_seconds": 15.0, "disable_after_seconds": 432000.0}', 'dead_letter', NULL, NULL, false, '{"logo": null, "name": null, "color": null, "transports": [], "frame_ancestors": [], "transformations": true}', NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, '728fd19b-cadb-4994-9aa4-32ac3e68795d');
INSERT INTO public.tenants VALUES ('acct_01a2bb7368857971a265f7398c7db21c', 'Scripted', 10, false, '2026-12-28 07:00:32.520063+00', NULL, 'customer', 'acct_scripts', 'scripted', '{}', NULL, 'close', NULL, NULL, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, '2e0f05af-698a-4e7e-aaf1-2d726a08c27c');
INSERT INTO public.tenants VALUES ('acct_vendors', 'Vendors', 4, false, '2026-12-28 07:00:32.557806+00', NULL, 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, '286c8d18-47d2-45d4-ad9b-c8117493febb');
INSERT INTO public.tenants VALUES ('acct_expiring', 'Expiring', 10, false, '2026-12-28 07:00:35.73935+00', NULL, 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, '2026-12-28 07:00:35.782339+00', false, '{ops@example.org}', 1, 1, false, NULL, '089f1959-2627-4eeb-8fcf-eaaa6082824c');
INSERT INTO public.tenants VALUES ('acct_01a2bb73785b743ca11bf25bab6b45ae', 'Named like a tenant', 15, false, '2026-12-28 07:00:36.572471+00', NULL, 'customer', 'acct_saas', 'acct_1Nv0abc', '{}', NULL, 'close', NULL, NULL, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, '1bc33d0b-e849-4ad8-9e4b-3bcb77969ede');
INSERT INTO public.tenants VALUES ('acct_01a2bb73786c7894bfa0f0d4425c4d26', 'restricted', 10, false, '2026-12-28 07:00:36.591771+00', NULL, 'customer', 'acct_saas', 'restricted', '{}', NULL, 'close', NULL, NULL, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, '7e61ea5e-2019-4c9e-b00b-8501246747ed');
INSERT INTO public.tenants VALUES ('acct_01a2bb737a5e79a7b87a9d4abfe51348', 'Svix shop', 1, false, '2026-12-28 07:00:37.087027+00', NULL, 'customer', 'acct_saas', 'svix-shop', '{}', NULL, 'close', NULL, NULL, false, NULL, 'app_1srOrx2ZWZBpBUvZwXKQmoEYga2', NULL, '2026-12-28 07:00:37.087027+00', false, '{}', NULL, NULL, false, '{"gaps": ["header"], "source": "cloud", "version": "2026-01-01T00:00:00Z", "writtenAt": "2026-12-28T07:00:37.087027+00:00", "importedAt": "2026-12-28T07:00:37.087027+00:00"}', '79fb7ee2-f5c9-4a3d-bbac-4d6e73702a03');
INSERT INTO public.tenants VALUES ('acct_acme', 'Acme Größe', 7, true, '2026-12-28 07:00:45.861899+00', NULL, 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, '2026-12-28 07:00:45.89524+00', false, '{}', NULL, NULL, false, NULL, '8992b29f-b816-4366-a79b-91f4d3a5e49a');
INSERT INTO public.tenants VALUES ('acct_removed', 'Removed', 8, false, '2026-12-28 07:00:45.912569+00', '2026-12-28 07:00:45.967428+00', 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, '1ace1fd6-6a54-4e01-98a3-a3a4eb97e32c');
INSERT INTO public.tenants VALUES ('acct_01a2bb73ac777e139bc11af1cb34ef34', 'erasing', 15, false, '2026-12-28 07:00:49.918838+00', NULL, 'customer', 'acct_saas', 'erasing', '{}', NULL, 'close', NULL, NULL, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, 'aeeb82a9-a470-4834-bc90-43fe778e39db');
INSERT INTO public.tenants VALUES ('acct_01a2bb73b2897a9ea1f1e82549d594f4', 'deleted', 0, false, '2026-12-28 07:00:51.473195+00', '2026-12-28 07:00:51.562802+00', 'customer', 'acct_saas', 'deleted', '{}', NULL, 'close', NULL, NULL, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, 'f2571858-adcb-4470-b89a-c6ce46fbd9eb');
INSERT INTO public.tenants VALUES ('acct_outbox', 'Outbox', 13, false, '2026-12-28 07:00:56.42162+00', NULL, 'standard', NULL, NULL, '{}', NULL, 'dead_letter', NULL, NULL, false, NULL, NULL, NULL, NULL, false, '{}', NULL, NULL, false, NULL, '38415c9a-dc9c-4bc0-91bd-736f7c64da0d');
INSERT INTO public.transformations VALUES ('01a2bb73-80f4-74ce-a1e6-af4ac81de681', 2, 'function handler(w) { w.payload = {revision: 2}; return w }', '{}', NULL, false, NULL);
INSERT INTO public.transformations VALUES ('01a2bb73-80f4-74ce-a1e6-af4ac81de681', 1, 'function handler(w) { w.payload = {revision: 1}; return w }', '{}', NULL, false, '2026-12-28 07:00:40.014165+00');
INSERT INTO public.transformations VALUES ('01a2bb73-8615-7d20-a479-21ec2a6ae851', 1, 'function handler(w) { w.cancel = true; return w }', '{}', NULL, false, NULL);
INSERT INTO public.transformations VALUES ('01a2bb73-86c7-79bf-a621-4ee5407473e4', 2, 'function handler(w) { w.payload = {fixed: true}; return w }', '{}', NULL, false, NULL);
INSERT INTO public.transformations VALUES ('01a2bb73-86c7-79bf-a621-4ee5407473e4', 1, 'function handler(w) { throw new Error(''no''); return w }', '{}', NULL, false, '2026-12-28 07:00:40.478792+00');
INSERT INTO public.transformations VALUES ('01a2bb73-b629-7036-88ee-dff4c1a3cfcb', 1, 'function handler(w) { w.headers[''X-Token''] = w.env.TOKEN; return w }', '{TOKEN}', '3f0c92bd-253a-48fe-8ba9-8b9432289308', false, NULL);
INSERT INTO public.transformations VALUES ('01a2bb73-b676-7d3a-bf84-346e6b36fb4b', 1, 'function handler(w) { w.cancel = true; return w }', '{}', NULL, false, NULL);
INSERT INTO public.transformations VALUES ('01a2bb73-b6cd-7918-b42e-35824424be2b', 1, 'function handler(w) { w.payload = {by: ''customer''}; return w }', '{}', NULL, true, NULL);
INSERT INTO public.transformations VALUES ('01a2bb73-b972-7fa8-ba31-fd3ef26514ce', 1, 'function handler(w) { w.payload = w.transformationsParams; return w }', '{}', NULL, false, NULL);
INSERT INTO public.unannounced_schema VALUES (66);

INSERT INTO public.versions VALUES (true, 1798441219534079, 1798441219534041, 1798441219534005);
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
ALTER TABLE ONLY public.customer_totals
    ADD CONSTRAINT customer_totals_pkey PRIMARY KEY (organization);
ALTER TABLE ONLY public.dead_letter_days
    ADD CONSTRAINT dead_letter_days_pkey PRIMARY KEY (tenant, day, consumer);
ALTER TABLE ONLY public.dead_letter_jobs
    ADD CONSTRAINT dead_letter_jobs_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.dead_letter_minutes
    ADD CONSTRAINT dead_letter_minutes_pkey PRIMARY KEY (tenant, minute, consumer, reason);
ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.delivery_attempts
    ADD CONSTRAINT delivery_attempts_pkey PRIMARY KEY (delivery_id, at, lease_token);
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
ALTER TABLE ONLY public.delivery_attempts_20270111
    ADD CONSTRAINT delivery_attempts_20270111_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_default
    ADD CONSTRAINT delivery_attempts_default_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.disabled_periods
    ADD CONSTRAINT disabled_periods_pkey PRIMARY KEY (endpoint_id, disabled_at);
ALTER TABLE ONLY public.email_holds
    ADD CONSTRAINT email_holds_pkey PRIMARY KEY (tenant);
ALTER TABLE ONLY public.email_recipients
    ADD CONSTRAINT email_recipients_pkey PRIMARY KEY (tenant, address);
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
ALTER TABLE ONLY public.journal_20261227
    ADD CONSTRAINT journal_20261227_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (day, receipt_id);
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
ALTER TABLE ONLY public.journal_20270111
    ADD CONSTRAINT journal_20270111_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20270111
    ADD CONSTRAINT journal_20270111_pkey PRIMARY KEY (day, receipt_id);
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
ALTER TABLE public.keys
    ADD CONSTRAINT keys_scopes_check CHECK (
CASE
    WHEN (endpoint_id IS NULL) THEN ((scopes <> '{}'::text[]) AND (scopes <@ ARRAY['ingest'::text, 'read'::text, 'admin'::text, 'operator'::text, 'support'::text, 'portal'::text]))
    ELSE ((scopes = ARRAY['consume'::text]) AND (source_id IS NULL))
END) NOT VALID;
ALTER TABLE ONLY public.keys
    ADD CONSTRAINT keys_secret_sha256_key UNIQUE (secret_sha256);
ALTER TABLE ONLY public.last_verification
    ADD CONSTRAINT last_verification_pkey PRIMARY KEY (singleton);
ALTER TABLE ONLY public.limited_backlogs
    ADD CONSTRAINT limited_backlogs_pkey PRIMARY KEY (endpoint_id);
ALTER TABLE ONLY public.oauth2_tokens
    ADD CONSTRAINT oauth2_tokens_pkey PRIMARY KEY (endpoint_id);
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
ALTER TABLE ONLY public.payload_cursors
    ADD CONSTRAINT payload_cursors_pkey PRIMARY KEY (partition);
ALTER TABLE ONLY public.payload_expiries
    ADD CONSTRAINT payload_expiries_pkey PRIMARY KEY (receipt_id);
ALTER TABLE ONLY public.payload_scans
    ADD CONSTRAINT payload_scans_pkey PRIMARY KEY (tenant);
ALTER TABLE ONLY public.portal_tokens
    ADD CONSTRAINT portal_tokens_pkey PRIMARY KEY (sha256);
ALTER TABLE ONLY public.portal_usage
    ADD CONSTRAINT portal_usage_pkey PRIMARY KEY (tenant, quota);
ALTER TABLE ONLY public.pruned_ranges
    ADD CONSTRAINT pruned_ranges_pkey PRIMARY KEY (day, partition, first);
ALTER TABLE ONLY public.receipts
    ADD CONSTRAINT receipts_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.recoveries
    ADD CONSTRAINT recoveries_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.recovery_tasks
    ADD CONSTRAINT recovery_tasks_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.replay_events
    ADD CONSTRAINT replay_events_pkey PRIMARY KEY (tenant, replay_id, number, receipt_id);
ALTER TABLE ONLY public.replays
    ADD CONSTRAINT replays_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.request_keys
    ADD CONSTRAINT request_keys_pkey PRIMARY KEY (tenant, key);
ALTER TABLE ONLY public.restores
    ADD CONSTRAINT restores_pkey PRIMARY KEY (resumed_at);
ALTER TABLE ONLY public.rule_changes
    ADD CONSTRAINT rule_changes_pkey PRIMARY KEY (version);
ALTER TABLE ONLY public.schema_backfills
    ADD CONSTRAINT schema_backfills_pkey PRIMARY KEY (number);
ALTER TABLE ONLY public.schema_functions
    ADD CONSTRAINT schema_functions_pkey PRIMARY KEY (name);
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
ALTER TABLE ONLY public.skipped_subscriptions
    ADD CONSTRAINT skipped_subscriptions_pkey PRIMARY KEY (endpoint_id, from_version);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_pkey PRIMARY KEY (id);
ALTER TABLE public.sources
    ADD CONSTRAINT sources_vendor_check CHECK (((provider IS NULL) OR ((auth = '{}'::text[]) AND (NOT (jsonb_typeof(options) IS DISTINCT FROM 'object'::text)) AND (num_nonnulls(url_token, secret_sha256) = 1)))) NOT VALID;
ALTER TABLE ONLY public.subject_key
    ADD CONSTRAINT subject_key_pkey PRIMARY KEY (singleton);
ALTER TABLE ONLY public.tenants
    ADD CONSTRAINT tenants_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.transformations
    ADD CONSTRAINT transformations_pkey PRIMARY KEY (endpoint_id, revision);
ALTER TABLE ONLY public.unannounced_schema
    ADD CONSTRAINT unannounced_schema_pkey PRIMARY KEY (number);
ALTER TABLE ONLY public.urgent_events
    ADD CONSTRAINT urgent_events_pkey PRIMARY KEY (tenant);
ALTER TABLE ONLY public.versions
    ADD CONSTRAINT versions_pkey PRIMARY KEY (singleton);
CREATE INDEX acks_counted_at ON public.acks_counted USING btree (at);
CREATE INDEX attempt_stats_age ON public.attempt_stats USING btree (seconds, at);
CREATE INDEX audit_of_all ON public.audit USING btree (at, id);
CREATE INDEX audit_page ON public.audit USING btree (tenant, at, id);
CREATE INDEX console_sessions_expiry ON public.console_sessions USING btree (expires_at);
CREATE INDEX customer_deletions_due ON public.customer_deletions USING btree (due_at);
CREATE INDEX dead_letter_days_day ON public.dead_letter_days USING btree (day);
CREATE INDEX dead_letter_jobs_of_tenant ON public.dead_letter_jobs USING btree (tenant, created_at);
CREATE INDEX dead_letter_jobs_running ON public.dead_letter_jobs USING btree (next_step_at) WHERE (status = 'running'::text);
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
CREATE UNIQUE INDEX disabled_periods_open ON public.disabled_periods USING btree (endpoint_id) WHERE (enabled_at IS NULL);
CREATE INDEX endpoint_state_breaker ON public.endpoint_state USING btree (endpoint_id) WHERE (breaker <> 'closed'::public.breaker_status);
CREATE INDEX endpoint_state_failing ON public.endpoint_state USING btree (endpoint_id) WHERE (failing_since IS NOT NULL);
CREATE INDEX endpoint_state_failing_since ON public.endpoint_state USING btree (failing_since, endpoint_id) WHERE (failing_since > '-infinity'::timestamp with time zone);
CREATE INDEX endpoint_state_unhealthy ON public.endpoint_state USING btree (LEAST(first_failed_at, failing_since), endpoint_id) WHERE (LEAST(first_failed_at, failing_since) > '-infinity'::timestamp with time zone);
CREATE INDEX endpoints_config_secret ON public.endpoints USING btree (config_secret_id) WHERE (config_secret_id IS NOT NULL);
CREATE INDEX endpoints_credential ON public.endpoints USING btree (credential) WHERE ((credential IS NOT NULL) AND (removed_at IS NULL));
CREATE INDEX endpoints_every_name ON public.endpoints USING btree (tenant, name);
CREATE INDEX endpoints_expiring ON public.endpoints USING btree (id) WHERE ((removed_at IS NULL) AND ((max_age_seconds IS NOT NULL) OR ((status = 'disabled'::public.endpoint_status) AND (when_disabled = 'skip'::text))));
CREATE UNIQUE INDEX endpoints_name ON public.endpoints USING btree (tenant, name) WHERE (removed_at IS NULL);
CREATE INDEX endpoints_ordered ON public.endpoints USING btree (id) WHERE ((ordering <> 'none'::text) AND (removed_at IS NULL));
CREATE INDEX endpoints_page ON public.endpoints USING btree (tenant, id) WHERE (removed_at IS NULL);
CREATE INDEX endpoints_previous_secret ON public.endpoints USING btree (previous_secret_id) WHERE (previous_secret_id IS NOT NULL);
CREATE INDEX endpoints_reference ON public.endpoints USING gin ((ARRAY[lower(name), uid, svix_id])) WITH (fastupdate=off);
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
CREATE INDEX idempotency_keys_long_lived ON public.idempotency_keys USING btree (receipt_id) WHERE ((expires_at AT TIME ZONE 'UTC'::text) > (journal_day + '47:55:00'::interval));
CREATE UNIQUE INDEX keys_name ON public.keys USING btree (tenant, name) WHERE (revoked_at IS NULL);
CREATE INDEX keys_page ON public.keys USING btree (tenant, id) WHERE (revoked_at IS NULL);
CREATE INDEX keys_source ON public.keys USING btree (source_id);
CREATE INDEX open_receipt_days_day ON public.open_receipt_days USING btree (day);
CREATE INDEX order_changes_of_endpoint ON public.order_changes USING btree (endpoint_id);
CREATE INDEX order_marks_held ON public.order_marks USING btree (endpoint_id, order_key) WHERE (held_until IS NOT NULL);
CREATE INDEX payload_expiries_deadline ON public.payload_expiries USING btree (deadline);
CREATE INDEX payload_expiries_ready ON public.payload_expiries USING btree (tenant, receipt_id) WHERE (due_at IS NULL);
CREATE INDEX payload_expiries_waiting ON public.payload_expiries USING btree (due_at) WHERE (due_at IS NOT NULL);
CREATE INDEX payload_scans_next ON public.payload_scans USING btree (stepped_at);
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
CREATE INDEX recoveries_of_tenant ON public.recoveries USING btree (tenant, created_at);
CREATE INDEX recoveries_running ON public.recoveries USING btree (next_step_at) WHERE (status = 'running'::text);
CREATE INDEX recovery_tasks_holding ON public.recovery_tasks USING btree (endpoint_id) WHERE holds_order;
CREATE INDEX recovery_tasks_of_recovery ON public.recovery_tasks USING btree (recovery_id, failures);
CREATE INDEX recovery_tasks_of_tenant ON public.recovery_tasks USING btree (tenant, next_step_at);
CREATE INDEX replays_of_endpoint ON public.replays USING btree (endpoint_id, id);
CREATE INDEX replays_running ON public.replays USING btree (due_at) WHERE (status = 'running'::text);
CREATE INDEX replays_unfinished ON public.replays USING btree (next_step_at) WHERE ((status = 'running'::text) OR (listed IS NOT NULL));
CREATE INDEX request_keys_expiry ON public.request_keys USING btree (expires_at);
CREATE INDEX signed_requests_expiry ON public.signed_requests USING btree (expires_at);
CREATE INDEX skipped_subscriptions_tenant ON public.skipped_subscriptions USING btree (tenant, until_version);
CREATE UNIQUE INDEX sources_name ON public.sources USING btree (name) WHERE (removed_at IS NULL);
CREATE INDEX sources_page ON public.sources USING btree (tenant, id) WHERE (removed_at IS NULL);
CREATE INDEX sources_previous_secret ON public.sources USING btree (previous_secret_id) WHERE (previous_secret_id IS NOT NULL);
CREATE UNIQUE INDEX sources_secret ON public.sources USING btree (secret_sha256);
CREATE INDEX sources_secret_id ON public.sources USING btree (secret_id) WHERE (secret_id IS NOT NULL);
CREATE UNIQUE INDEX sources_subject ON public.sources USING btree (certificate_subject) WHERE (removed_at IS NULL);
CREATE INDEX tenants_expiring ON public.tenants USING btree (payload_retention_seconds) WHERE (payload_retention_seconds IS NOT NULL);
CREATE UNIQUE INDEX tenants_live_svix_id ON public.tenants USING btree (svix_id, parent) WHERE ((svix_id <> ''::text) AND (removed_at IS NULL));
CREATE INDEX tenants_of_parent ON public.tenants USING btree (parent, id) WHERE (parent <> ''::text);
CREATE INDEX tenants_rate_limited ON public.tenants USING btree (id) WHERE (events_per_second IS NOT NULL);
CREATE INDEX tenants_removed ON public.tenants USING btree (removed_at) WHERE (removed_at IS NOT NULL);
CREATE INDEX tenants_search ON public.tenants USING btree (id) INCLUDE (name, uid, parent, kind) WHERE ((removed_at IS NULL) AND (name <> ''::text));
CREATE INDEX tenants_strict ON public.tenants USING btree (id) WHERE strict_schemas;
CREATE INDEX tenants_svix_expiring ON public.tenants USING btree (svix_payload_retention) WHERE svix_payload_retention;
CREATE INDEX tenants_svix_id ON public.tenants USING btree (parent, svix_id) WHERE (svix_id IS NOT NULL);
CREATE INDEX tenants_top_level ON public.tenants USING btree (id) WHERE (parent IS NULL);
CREATE UNIQUE INDEX tenants_uid ON public.tenants USING btree (parent, uid) WHERE ((uid IS NOT NULL) AND (removed_at IS NULL));
CREATE INDEX transformations_secret ON public.transformations USING btree (secret_id) WHERE (secret_id IS NOT NULL);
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
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20270111_pkey;
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_default_pkey;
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
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20270111_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20270111_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_default_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_default_pkey;
CREATE TRIGGER a_dead_letter_is_noted AFTER UPDATE OF status ON public.deliveries FOR EACH ROW WHEN (((new.status = 'dead'::public.delivery_status) AND (old.status <> 'dead'::public.delivery_status))) EXECUTE FUNCTION public.count_dead_letter();
CREATE TRIGGER an_endpoint_has_one_state BEFORE INSERT ON public.endpoint_state FOR EACH ROW EXECUTE FUNCTION public.reject_duplicate_state();
CREATE TRIGGER an_unrouted_event_is_noted_anew AFTER UPDATE OF void_at ON public.receipts FOR EACH ROW WHEN ((old.void_at IS DISTINCT FROM new.void_at)) EXECUTE FUNCTION public.recount_unrouted_event();
CREATE TRIGGER audit_is_appended_to BEFORE DELETE OR UPDATE OR TRUNCATE ON public.audit FOR EACH STATEMENT EXECUTE FUNCTION public.reject_audit_change();
CREATE TRIGGER deliveries_upgrade_gate AFTER UPDATE OF claimed_at ON public.deliveries FOR EACH ROW WHEN (((new.status = 'in_flight'::public.delivery_status) AND public.is_outdated_session())) EXECUTE FUNCTION public.check_claim_version();
CREATE CONSTRAINT TRIGGER endpoints_copied_disabled AFTER INSERT ON public.endpoints DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((new.status = 'disabled'::public.endpoint_status)) EXECUTE FUNCTION public.record_disabled_period();
CREATE CONSTRAINT TRIGGER endpoints_copied_subscriptions AFTER INSERT ON public.endpoints DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((new.status = 'disabled'::public.endpoint_status)) EXECUTE FUNCTION public.record_skipped_subscription();
CREATE CONSTRAINT TRIGGER endpoints_disabled_periods AFTER UPDATE OF status, when_disabled ON public.endpoints DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN (((old.status = 'disabled'::public.endpoint_status) OR (new.status = 'disabled'::public.endpoint_status))) EXECUTE FUNCTION public.record_disabled_period();
CREATE TRIGGER endpoints_key_ownership BEFORE UPDATE OF headers ON public.endpoints FOR EACH ROW EXECUTE FUNCTION public.clear_key_ownership();
CREATE CONSTRAINT TRIGGER endpoints_skipped_subscriptions AFTER UPDATE ON public.endpoints DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((('disabled'::public.endpoint_status = old.status) OR ('disabled'::public.endpoint_status = new.status))) EXECUTE FUNCTION public.record_skipped_subscription();
CREATE TRIGGER endpoints_upgrade_gate AFTER INSERT OR UPDATE ON public.endpoints FOR EACH ROW EXECUTE FUNCTION public.check_endpoint_features();
CREATE TRIGGER order_is_kept AFTER UPDATE OF status, discarded_at ON public.deliveries FOR EACH ROW WHEN (
        CASE
            WHEN (new.status = 'pending'::public.delivery_status) THEN (old.status = ANY (ARRAY['delivered'::public.delivery_status, 'dead'::public.delivery_status, 'void'::public.delivery_status]))
            ELSE ((new.order_key IS NOT NULL) AND (new.status <> 'in_flight'::public.delivery_status))
        END) EXECUTE FUNCTION public.keep_order();
CREATE TRIGGER receipts_release_payload AFTER UPDATE OF outcome, void_at ON public.receipts FOR EACH ROW WHEN ((new.is_payload_held AND ((new.outcome IS NOT NULL) OR (new.void_at IS NOT NULL)))) EXECUTE FUNCTION public.release_payload();
CREATE TRIGGER tenants_retention_changed AFTER UPDATE ON public.tenants FOR EACH ROW WHEN (((new.payload_retention_seconds IS DISTINCT FROM old.payload_retention_seconds) OR (new.svix_payload_retention AND (NOT old.svix_payload_retention)))) EXECUTE FUNCTION public.rescan_payloads();
CREATE TRIGGER tenants_retention_set AFTER INSERT ON public.tenants FOR EACH ROW WHEN (((new.payload_retention_seconds IS NOT NULL) OR new.svix_payload_retention)) EXECUTE FUNCTION public.rescan_payloads();
CREATE TRIGGER tenants_upgrade_gate AFTER INSERT OR UPDATE ON public.tenants FOR EACH ROW WHEN (new.restrict_customer_keys) EXECUTE FUNCTION public.check_tenant_features();
CREATE CONSTRAINT TRIGGER tenants_wait_for_appends AFTER UPDATE OF removed_at ON public.tenants DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN (((new.kind = 'customer'::text) AND (old.removed_at IS NULL))) EXECUTE FUNCTION public.wait_for_appends();
ALTER TABLE ONLY public.customer_deletions
    ADD CONSTRAINT customer_deletions_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.disabled_periods
    ADD CONSTRAINT disabled_periods_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES public.endpoints(id) ON DELETE CASCADE;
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
ALTER TABLE ONLY public.oauth2_tokens
    ADD CONSTRAINT oauth2_tokens_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES public.endpoints(id) ON DELETE CASCADE;
ALTER TABLE ONLY public.portal_tokens
    ADD CONSTRAINT portal_tokens_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.portal_usage
    ADD CONSTRAINT portal_usage_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.recovery_tasks
    ADD CONSTRAINT recovery_tasks_recovery_id_fkey FOREIGN KEY (recovery_id) REFERENCES public.recoveries(id) ON DELETE CASCADE;
ALTER TABLE ONLY public.replays
    ADD CONSTRAINT replays_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES public.endpoints(id) ON DELETE CASCADE;
ALTER TABLE ONLY public.schemas
    ADD CONSTRAINT schemas_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.skipped_subscriptions
    ADD CONSTRAINT skipped_subscriptions_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES public.endpoints(id) ON DELETE CASCADE;
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_previous_secret_id_fkey FOREIGN KEY (previous_secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_secret_id_fkey FOREIGN KEY (secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.tenants
    ADD CONSTRAINT tenants_parent_fkey FOREIGN KEY (parent) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.transformations
    ADD CONSTRAINT transformations_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES public.endpoints(id);
ALTER TABLE ONLY public.transformations
    ADD CONSTRAINT transformations_secret_id_fkey FOREIGN KEY (secret_id) REFERENCES public.secrets(id);
