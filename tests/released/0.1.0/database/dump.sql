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
    'endpoint_removed'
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
    'expired'
);
CREATE TYPE public.signature_profile AS ENUM (
    'relay',
    'standard',
    'stripe',
    'github',
    'none'
);
CREATE TYPE public.transport AS ENUM (
    'http',
    'telegram',
    'discord'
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
        -- a name may have been another endpoint's before, which was removed
        (select distinct on (o.place) o.place::integer, d.id
        from unnest(p_tenant, p_receipt, p_consumer) with ordinality as o (tenant, receipt, consumer, place)
        cross join lateral (
            select e0.id, e0.removed_at from endpoints e0 where e0.tenant = o.tenant and e0.name = o.consumer offset 0
        ) e
        cross join unnest('{pending,in_flight,delivered,dead}'::delivery_status[]) as s (status)
        cross join lateral (
            select d0.id from deliveries d0
            where d0.endpoint_id = e.id and d0.status = s.status and d0.receipt_id = o.receipt
              and d0.id between overlay(o.receipt::text placing '00000000' from 29)::uuid
                            and overlay(o.receipt::text placing 'ffffffff' from 29)::uuid
            offset 0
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
            -- one that was closed by giving up is closed anew where that made it another outcome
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
CREATE FUNCTION public.append_events(p_rules bigint, p_credentials bigint, p_schemas bigint, p_key_seconds double precision, e_receipt uuid[], e_day date[], e_partition smallint[], e_tenant text[], e_source text[], e_event_id text[], e_type text[], e_schema text[], e_received timestamp with time zone[], e_content_type text[], e_payload bytea[], e_sha256 bytea[], e_forwarded text[], e_hops smallint[], e_checked_us integer[], e_assigned_us integer[], e_fanout integer[], k_key text[], k_fingerprint bytea[], k_head bytea[], k_tail bytea[], d_event integer[], d_id uuid[], d_receipt uuid[], d_endpoint uuid[]) RETURNS TABLE(ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid, log_from pg_lsn)
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
declare
    taken integer[] := '{}';
    revived uuid[] := '{}';
    firsts bigint[] := array_fill(0::bigint, array[16]);
    numbers bigint[];
    first bigint;
    head record;
begin
    if not exists (select from versions v
                   where v.rules = p_rules and v.credentials = p_credentials and v.schemas = p_schemas) then
        return query select 0, 'stale'::text, null::bigint, null::bytea, null::bytea, null::uuid, null::pg_lsn;
        return;
    end if;

    if array_length(array_remove(k_key, null), 1) > 0 then
        with wanted as materialized (
            select k.o::integer as o, k.tenant, k.source, k.key, k.fingerprint, k.receipt, k.day, k.head, k.tail
            from unnest(e_tenant, e_source, k_key, k_fingerprint, e_receipt, e_day, k_head, k_tail) with ordinality
                as k (tenant, source, key, fingerprint, receipt, day, head, tail, o)
            where k.key is not null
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
                       j.number, i.answer_head, i.answer_tail, i.receipt_id, pg_current_wal_insert_lsn()
                from unnest(e_tenant, e_source, k_key, k_fingerprint) with ordinality
                    as w (tenant, source, key, fingerprint, o)
                join idempotency_keys i on i.tenant = w.tenant and i.source = w.source and i.key = w.key
                left join journal j on j.day = i.journal_day and j.receipt_id = i.receipt_id
                where w.o = any (taken);
            if cardinality(taken) = cardinality(e_receipt) then
                return;
            end if;
        end if;
    end if;

    insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)
    select d.id, d.receipt, d.endpoint, e.tenant, e.day, now()
    from unnest(d_event, d_id, d_receipt, d_endpoint) as d (event, id, receipt, endpoint)
    join unnest(e_tenant, e_day) with ordinality as e (tenant, day, o) on e.o = d.event
    where e.o <> all (taken);

    insert into receipts (id, tenant, journal_day, event_id, type, rules_version, expected, reason, unrouted_at)
    select e.receipt, e.tenant, e.day, e.event_id, e.type, p_rules, e.fanout,
           case when e.fanout = 0 then 'no_route'::dead_reason end, case when e.fanout = 0 then now() end
    from unnest(e_receipt, e_tenant, e_day, e_event_id, e_type, e_fanout) with ordinality
        as e (receipt, tenant, day, event_id, type, fanout, o)
    where e.o <> all (taken);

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
                         content_type, payload, payload_sha256, forwarded, hops, checked_us, assigned_us)
    select e.day, e.receipt, e.partition, e.number, e.tenant, e.source, e.event_id, e.type, e.schema, e.received,
           e.content_type, e.payload, e.sha256, e.forwarded::jsonb, e.hops, e.checked_us, e.assigned_us
    from unnest(e_receipt, e_day, e_partition, numbers, e_tenant, e_source, e_event_id, e_type, e_schema, e_received,
                e_content_type, e_payload, e_sha256, e_forwarded, e_hops, e_checked_us, e_assigned_us)
        as e (receipt, day, partition, number, tenant, source, event_id, type, schema, received,
              content_type, payload, sha256, forwarded, hops, checked_us, assigned_us)
    where e.number is not null;

    return query
        select n.o::integer, 'appended'::text, n.number, null::bytea, null::bytea, null::uuid,
               pg_current_wal_insert_lsn()
        from unnest(numbers) with ordinality as n (number, o) where n.number is not null;
end $$;


SET default_tablespace = '';

SET default_table_access_method = heap;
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
    claimed_second bigint DEFAULT 0 NOT NULL
)
WITH (fillfactor='50');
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
    CONSTRAINT endpoints_burst_check CHECK (((burst >= 1) AND (burst <= 100000))),
    CONSTRAINT endpoints_check CHECK (((previous_secret_id IS NULL) = (previous_secret_expires_at IS NULL))),
    CONSTRAINT endpoints_event_types_check CHECK ((cardinality(event_types) > 0)),
    CONSTRAINT endpoints_max_in_flight_check CHECK ((max_in_flight > 0)),
    CONSTRAINT endpoints_name_check CHECK ((name <> ''::text)),
    CONSTRAINT endpoints_rate_per_second_check CHECK (((rate_per_second > (0)::double precision) AND (rate_per_second <= (100000)::double precision))),
    CONSTRAINT endpoints_secret_check CHECK (((secret_id IS NOT NULL) OR (removed_at IS NOT NULL))),
    CONSTRAINT endpoints_timeout_seconds_check CHECK ((timeout_seconds > (0)::double precision))
);
CREATE FUNCTION public.available_tokens(e public.endpoints, s public.endpoint_state, p_now timestamp with time zone) RETURNS double precision
    LANGUAGE sql STABLE
    AS $$
    select case when s.tokens_at > p_now + interval '1 minute' then e.burst else least(
        e.burst,
        coalesce(s.tokens, e.burst)
            + e.rate_per_second * greatest(extract(epoch from p_now - s.tokens_at), 0)::double precision
    ) end
$$;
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
CREATE FUNCTION public.claimed_second(p_before bigint, p_now timestamp with time zone) RETURNS bigint
    LANGUAGE sql IMMUTABLE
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
CREATE FUNCTION public.closing_outcome(p_expected integer, p_acked integer, p_discarded integer, p_redriven boolean) RETURNS public.receipt_outcome
    LANGUAGE sql IMMUTABLE
    AS $$
    select case when p_acked + p_discarded < greatest(p_expected, 1) then null
                when p_discarded > 0 then 'closed_incomplete'
                when p_redriven then 'delivered_after_redrive'
                else 'delivered' end::receipt_outcome
$$;
CREATE FUNCTION public.credentials_in_force() RETURNS jsonb
    LANGUAGE sql STABLE
    AS $$
    select jsonb_build_object(
        'tenants', (select coalesce(jsonb_agg(t.id), '[]') from tenants t where t.removed_at is null),
        'keys', (
            select coalesce(jsonb_agg(jsonb_build_array(
                k.tenant, k.name, k.scopes, s.name, encode(k.secret_sha256, 'hex'))), '[]')
            from keys k left join sources s on s.id = k.source_id
            where k.revoked_at is null
        ),
        'sources', (
            select coalesce(jsonb_agg(jsonb_build_object(
                'tenant', s.tenant, 'name', s.name, 'auth', s.auth, 'subject', s.certificate_subject,
                'keyed', exists (select from keys k where k.source_id = s.id),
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
    from (select n.id from tenants t
          cross join lateral (
              select d0.id from deliveries d0
              where (d0.tenant, d0.dead_at) <= (t.id, before) and d0.tenant >= t.id
                and d0.status = 'dead' and d0.discarded_at is null
              order by d0.tenant, d0.dead_at, d0.id limit p_batch
          ) n
          limit p_batch) d;
    perform from deliveries d where d.id = any (dead) order by d.id for no key update of d;
    with given_up as (
        update deliveries d set discarded_at = now()
        where d.id = any (dead) and d.status = 'dead' and d.discarded_at is null and d.dead_at <= before
        returning d.receipt_id
    )
    select array_agg(g.receipt_id) into of_receipts from given_up g;
    select array_agg(u.id) into unrouted
    from (select n.id from tenants t
          cross join lateral (
              select r0.id from receipts r0
              where (r0.tenant, r0.unrouted_at) <= (t.id, before) and r0.tenant >= t.id and r0.unrouted_at is not null
              order by r0.tenant, r0.unrouted_at, r0.id limit p_batch
          ) n
          limit p_batch) u;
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
CREATE FUNCTION public.first_due(p_endpoint uuid, p_from timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select d.due_at from deliveries d
    where d.status = 'pending' and d.endpoint_id = p_endpoint and d.due_at >= coalesce(p_from, '-infinity')
    order by d.due_at limit 1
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
        where d.endpoint_id = s.endpoint_id and d.status >= 'in_flight' and d.status <= 'in_flight'
          and d.lease_token is not null
        order by d.status desc, d.id desc limit 1), false)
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
CREATE FUNCTION public.looked_at(p_before timestamp with time zone, p_now timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE sql STABLE
    AS $$
    select case when p_before > p_now + interval '1 minute' then p_now else greatest(p_before, p_now) end
$$;
CREATE FUNCTION public.note_dead_letter() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    insert into dead_letters_noted (tenant, endpoint_id, reason) values (new.tenant, new.endpoint_id, new.dead_reason);
    return null;
end $$;
CREATE FUNCTION public.note_unrouted() RETURNS trigger
    LANGUAGE plpgsql
    AS $$ begin
    insert into dead_letters_noted (tenant, reason) values (new.tenant, 'no_route');
    return null;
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
CREATE FUNCTION public.owed_between(p_first uuid, p_last uuid, p_most integer) RETURNS TABLE(id uuid)
    LANGUAGE sql STABLE
    AS $$
    select d.receipt_id from tenants t
    cross join lateral (
        select d0.receipt_id from deliveries d0
        where d0.tenant = t.id and d0.id between p_first and p_last
          and d0.status in ('pending', 'in_flight', 'dead') and d0.discarded_at is null
        limit p_most
    ) d
    union
    select u.id from tenants t
    cross join lateral (
        select r0.id from receipts r0
        where r0.tenant = t.id and r0.id between p_first and p_last and r0.unrouted_at is not null
        limit p_most
    ) u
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
CREATE FUNCTION public.record_outcomes(o_delivery uuid[], o_token uuid[], o_receipt uuid[], o_claimed_at timestamp with time zone[], o_attempt integer[], o_generation integer[], o_class text[], o_move text[], o_delay double precision[], o_dead_reason text[], o_reason text[], o_status_code smallint[], o_error_class text[], o_snippet text[], o_wait_ms real[], o_connect_ms real[], o_send_ms real[], o_first_byte_ms real[], o_total_ms real[], o_display_url text[], o_endpoint uuid[], o_answered boolean[], o_hold double precision[], o_hold_reason text[], p_threshold integer, p_cooldown double precision, p_max_cooldown double precision) RETURNS TABLE(delivery_id uuid, lease_token uuid, moved boolean, outcome public.receipt_outcome, lane uuid, breaker public.breaker_status, trips integer)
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
begin
    -- held: the deliveries that still bear their claim's token, locked in id order
    select array_agg(l.id), array_agg(l.lease_token), array_agg(distinct l.endpoint),
           array_agg(distinct l.endpoint) filter (where l.answered is false or l.hold is not null)
    into held, held_tokens, lanes, troubled
    from (
        select d.id, d.lease_token, o.endpoint, o.answered, o.hold
        from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold)
            as o (delivery, token, endpoint, answered, hold)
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
            last_error = case when o.move in ('ack', 'receive') then d.last_error else o.reason end
        from unnest(o_delivery, o_token, o_move, o_delay, o_dead_reason, o_reason)
            as o (delivery, token, move, delay, dead_reason, reason)
        where d.id = o.delivery and d.id = any (held) and d.lease_token = o.token
        returning d.receipt_id, o.move
    )
    select array_agg(m.receipt_id) filter (where m.move = 'ack') into acked_receipts from moved m;

    -- settled: those whose ack came while they were being sent; the ack has moved them, and their attempts are in time
    if coalesce(cardinality(held), 0) < cardinality(o_delivery) then
        select array_agg(s.id), array_agg(s.acked_token), array_agg(distinct s.endpoint),
               array_agg(distinct s.endpoint) filter (where s.answered is false or s.hold is not null)
        into settled, settled_tokens, settled_lanes, settled_troubled
        from (
            select d.id, d.acked_token, o.endpoint, o.answered, o.hold
            from unnest(o_delivery, o_token, o_endpoint, o_answered, o_hold)
                as o (delivery, token, endpoint, answered, hold)
            join deliveries d on d.id = o.delivery and d.acked_token = o.token
        ) s;
        lanes := lanes || settled_lanes;
        troubled := troubled || settled_troubled;
    end if;

    insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, reason,
                                   status_code, error_class, snippet, wait_ms, connect_ms, send_ms, first_byte_ms,
                                   total_ms, display_url, late)
    select o.delivery, o.claimed_at + o.wait_ms * interval '1 millisecond', o.token, o.attempt, o.generation,
           o.class::outcome_class, o.reason, o.status_code, o.error_class, o.snippet, o.wait_ms, o.connect_ms,
           o.send_ms, o.first_byte_ms, o.total_ms, o.display_url, h.id is null
    from unnest(o_delivery, o_claimed_at, o_token, o_attempt, o_generation, o_class, o_reason, o_status_code,
                o_error_class, o_snippet, o_wait_ms, o_connect_ms, o_send_ms, o_first_byte_ms, o_total_ms,
                o_display_url)
        as o (delivery, claimed_at, token, attempt, generation, class, reason, status_code, error_class, snippet,
              wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url)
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
                -- behind every ack that it closes with, also of a transaction that began after this one
                closed_at = case when r.acked + a.acks + r.discarded >= r.expected then clock_timestamp() end
            from (select x.id, count(*)::integer as acks from unnest(acked_receipts) as x (id) group by x.id) a
            where r.id = a.id
            returning r.id, r.outcome
        )
        select array_agg(p.id), array_agg(p.outcome) into closed_receipts, closed_outcomes
        from progressed p where p.outcome is not null;
    end if;

    -- what was not held was late, now or then, or was recorded before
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

    select array_agg(s.endpoint_id) into lanes
    from endpoint_state s
    where s.endpoint_id = any (lanes)
      and (s.breaker <> 'closed' or s.failures > 0 or s.endpoint_id = any (troubled)
           or s.answered_at is null or s.answered_at < now() - interval '1 minute');
    if lanes is not null then
        return query
            select null::uuid, null::uuid, false, null::receipt_outcome, m.lane, m.breaker, m.trips
            from teach_lanes(lanes, held || settled, held_tokens || settled_tokens, o_delivery, o_token,
                             o_claimed_at, o_endpoint, o_answered, o_hold, o_hold_reason, p_threshold, p_cooldown,
                             p_max_cooldown) m;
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
        update receipts r set void_at = null, unrouted_at = case when r.expected = 0 then now() end
        where r.id = any (p_receipts) and r.void_at is not null
        returning r.id
    )
    select coalesce(array_agg(a.id), '{}') into revived from again a;
    update deliveries d set status = 'pending', due_at = now(), owed_by = pg_current_xact_id()
    where d.id = any (owed) and d.receipt_id = any (revived) and d.status = 'void';
    return revived;
end $$;
CREATE FUNCTION public.state_of(p_endpoint uuid) RETURNS SETOF public.endpoint_state
    LANGUAGE sql STABLE
    AS $$
    select s.* from endpoint_state s where s.endpoint_id = p_endpoint order by s.claimed_second desc limit 1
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
    delete from past_generations g where g.delivery_id = any (parts);
    delete from deliveries d where d.id = any (parts);
    get diagnostics parts_swept = row_count;
    delete from receipts r where r.id = any (over);
    get diagnostics swept = row_count;
    return query select furthest, swept, parts_swept;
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
    disabled record;
begin
    -- with those that a hold reaches over their credential
    select array_agg(l.endpoint_id) into locked from (
        select s.endpoint_id from endpoint_state s
        where s.endpoint_id = any (p_lanes || array(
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
    -- a hold that lasts longer already stays, with its reason
    for lane in
        with wished as (
            select o.endpoint, max(o.hold) as seconds, min(o.reason) as reason
            from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason)
                as o (delivery, token, endpoint, hold, reason)
            join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
            where o.hold < 'infinity'
            group by o.endpoint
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

    for disabled in
        select o.endpoint, min(o.reason) as reason
        from unnest(o_delivery, o_token, o_endpoint, o_hold, o_hold_reason) as o (delivery, token, endpoint, hold, reason)
        join unnest(p_held, p_held_tokens) as h (id, token) on h.id = o.delivery and h.token = o.token
        where o.hold = 'infinity'
        group by o.endpoint order by o.endpoint
    loop
        update endpoints e
        set status = 'disabled', status_reason = disabled.reason, revision = e.revision + 1, updated_at = now()
        where e.id = disabled.endpoint and e.status = 'active' and e.removed_at is null;
        lane := disabled.endpoint;
        return next;
    end loop;
end $$;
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
        -- nobody can have seen a quorum for these
        voided := array(
            select r.id from receipts r
            where r.id = any (p_receipts) and r.outcome is null and r.routed_at is null
            except
            select d.receipt_id from deliveries d where d.id = any (owed) and d.status in ('delivered', 'dead')
        );
        update deliveries d
        set status = 'void', lease_token = null, lease_until = null, attempts = 0, generation_attempts = 0,
            generation_started_at = null
        where d.id = any (owed) and d.receipt_id = any (voided);
        update receipts r set void_at = now(), unrouted_at = null where r.id = any (voided);
    end if;
    return query
        -- what only a lost primary had is not on this server, however far its standbys are
        select v.id, case when r.id is null or v.id = any (voided) then 'void'
                          when timeline = p_timeline and promised and certain >= p_standbys then 'confirmed'
                          else 'unknown' end
        from unnest(p_receipts) as v (id) left join receipts r on r.id = v.id;
end $$;
CREATE TABLE public.acks_counted (
    tenant text NOT NULL,
    at timestamp with time zone NOT NULL,
    acks bigint NOT NULL
)
WITH (fillfactor='50');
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
    CONSTRAINT deliveries_check CHECK (((status <> 'in_flight'::public.delivery_status) OR (lease_token IS NOT NULL) OR (received_at IS NOT NULL))),
    CONSTRAINT deliveries_check1 CHECK (((status = 'in_flight'::public.delivery_status) OR (lease_token IS NULL))),
    CONSTRAINT deliveries_check2 CHECK (((status = 'delivered'::public.delivery_status) = (acked_at IS NOT NULL))),
    CONSTRAINT deliveries_check3 CHECK (((status = 'dead'::public.delivery_status) = (dead_reason IS NOT NULL))),
    CONSTRAINT deliveries_check4 CHECK (((discarded_at IS NULL) OR (status = 'dead'::public.delivery_status)))
)
WITH (fillfactor='90', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='20000', autovacuum_vacuum_insert_scale_factor='0.2', autovacuum_vacuum_cost_delay='0', autovacuum_analyze_scale_factor='0.1', autovacuum_analyze_threshold='5000');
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
    late boolean DEFAULT false NOT NULL
)
PARTITION BY RANGE (at);
CREATE TABLE public.delivery_attempts_20261225 (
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    late boolean DEFAULT false CONSTRAINT delivery_attempts_late_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
)
PARTITION BY RANGE (day);
CREATE TABLE public.journal_20261225 (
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
);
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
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
    committed_at timestamp with time zone DEFAULT clock_timestamp() CONSTRAINT journal_committed_at_not_null NOT NULL
);
CREATE TABLE public.journal_heads (
    partition smallint NOT NULL,
    next_number bigint DEFAULT 1 NOT NULL,
    CONSTRAINT journal_heads_partition_check CHECK (((partition >= 0) AND (partition <= 15)))
)
WITH (fillfactor='10');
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
    CONSTRAINT keys_check CHECK (((source_id IS NULL) OR (NOT (scopes && ARRAY['admin'::text, 'operator'::text])))),
    CONSTRAINT keys_name_check CHECK ((name <> ''::text)),
    CONSTRAINT keys_scopes_check CHECK (((scopes <> '{}'::text[]) AND (scopes <@ ARRAY['ingest'::text, 'read'::text, 'admin'::text, 'operator'::text]))),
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
CREATE TABLE public.past_generations (
    delivery_id uuid NOT NULL,
    generation integer NOT NULL,
    redriven_at timestamp with time zone DEFAULT now() NOT NULL,
    acked_at timestamp with time zone,
    dead_at timestamp with time zone,
    on_demand boolean DEFAULT false NOT NULL
);
CREATE TABLE public.pruned_ranges (
    day date NOT NULL,
    partition smallint NOT NULL,
    first bigint NOT NULL,
    last bigint NOT NULL,
    pruned_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT pruned_ranges_check CHECK ((last >= first)),
    CONSTRAINT pruned_ranges_first_check CHECK ((first >= 1)),
    CONSTRAINT pruned_ranges_partition_check CHECK (((partition >= 0) AND (partition <= 15)))
);
CREATE TABLE public.receipts (
    id uuid NOT NULL,
    tenant text NOT NULL,
    journal_day date NOT NULL,
    event_id text NOT NULL,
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
CREATE TABLE public.request_keys (
    tenant text NOT NULL,
    key text NOT NULL,
    fingerprint bytea NOT NULL,
    status smallint,
    answer bytea,
    expires_at timestamp with time zone NOT NULL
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
CREATE VIEW public.shown_deliveries AS
 SELECT d.id,
    d.receipt_id,
    d.endpoint_id,
    d.tenant,
    e.name AS consumer,
    (d.status)::text AS status,
    d.attempts,
    d.acked_at,
    d.due_at,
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
    (e.removed_at IS NOT NULL) AS endpoint_removed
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
    CONSTRAINT sources_auth_check CHECK ((auth <@ ARRAY['bearer'::text, 'hmac'::text, 'mtls'::text])),
    CONSTRAINT sources_name_check CHECK ((name <> ''::text)),
    CONSTRAINT sources_previous_secret_sha256_check CHECK ((octet_length(previous_secret_sha256) = 32)),
    CONSTRAINT sources_secret_sha256_check CHECK ((octet_length(secret_sha256) = 32))
);
CREATE TABLE public.tenants (
    id text NOT NULL,
    name text NOT NULL,
    partition smallint NOT NULL,
    strict_schemas boolean DEFAULT false NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    removed_at timestamp with time zone,
    CONSTRAINT tenants_id_check CHECK ((id ~ '^acct_[A-Za-z0-9_-]{1,64}$'::text)),
    CONSTRAINT tenants_name_check CHECK ((name <> ''::text)),
    CONSTRAINT tenants_partition_check CHECK (((partition >= 0) AND (partition <= 15)))
);
CREATE TABLE public.versions (
    singleton boolean DEFAULT true NOT NULL,
    rules bigint NOT NULL,
    credentials bigint NOT NULL,
    schemas bigint NOT NULL,
    CONSTRAINT versions_singleton_check CHECK (singleton)
);
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_20261225 FOR VALUES FROM ('2026-12-25 00:00:00+00') TO ('2026-12-26 00:00:00+00');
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
ALTER TABLE ONLY public.delivery_attempts ATTACH PARTITION public.delivery_attempts_default DEFAULT;
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_20261225 FOR VALUES FROM ('2026-12-25') TO ('2026-12-26');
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
ALTER TABLE ONLY public.journal ATTACH PARTITION public.journal_default DEFAULT;
INSERT INTO public.acks_counted VALUES ('acct_acme', '2026-12-26 01:12:30+00', 1);
INSERT INTO public.acks_counted VALUES ('acct_default', '2026-12-26 01:12:30+00', 13);
INSERT INTO public.audit VALUES ('01a2afe7-e668-7496-8951-51028304bcfd', '2026-12-26 01:12:20.358562+00', 'acct_default', 'local', 'acct_default', 'key.create', 'key_01a2afe7e5f378ae8f2dd2403788626f', 'ops', '[]', '{"scopes": ["operator"], "source": null}');
INSERT INTO public.audit VALUES ('01a2afe8-0eab-7a5f-9c35-c993ec4f4a51', '2026-12-26 01:12:30.644648+00', 'acct_acme', 'key:ops', 'acct_default', 'tenant.create', 'acct_acme', 'Acme Größe', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-0ee1-7faa-a1e4-4b967c6f5693', '2026-12-26 01:12:30.690974+00', 'acct_acme', 'key:ops', 'acct_default', 'tenant.change', 'acct_acme', 'Acme Größe', '[{"new": true, "old": false, "field": "strict_schemas", "hidden": false}]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-0f08-7461-9148-1be40f6b15d3', '2026-12-26 01:12:30.73003+00', 'acct_removed', 'key:ops', 'acct_default', 'tenant.create', 'acct_removed', 'Removed', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-0f18-7960-9488-97b624aaad7d', '2026-12-26 01:12:30.764804+00', 'acct_removed', 'key:ops', 'acct_default', 'tenant.remove', 'acct_removed', NULL, '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-0f40-7b55-91b2-7c79f3e9c54c', '2026-12-26 01:12:31.524496+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'invoice.paid/v1', 'invoice.paid', '[]', '{"sha256": "a2c799262a3ce3c19ef5cdd983bf3d12b43ab3c426227091b909dcb7054738c0", "size_bytes": 17}');
INSERT INTO public.audit VALUES ('01a2afe8-1279-7b8a-9dbe-67e682a0d0d7', '2026-12-26 01:12:31.642688+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'invoice.paid/v2', 'invoice.paid', '[]', '{"sha256": "034e2b05885c275d1082af115409fc85340bd3cd921a891e053be209e920d91d", "size_bytes": 23}');
INSERT INTO public.audit VALUES ('01a2afe8-12ed-7aae-a342-762610d930b4', '2026-12-26 01:12:31.749542+00', 'acct_acme', 'key:ops', 'acct_default', 'schema.put', 'probe.sent/v1', 'probe.sent', '[]', '{"sha256": "2838551024dce998d8ad7ffe0b9bbf612dca37056c47cd7ef6d0276b803ebef0", "size_bytes": 22}');
INSERT INTO public.audit VALUES ('01a2afe8-1349-723a-b4b0-2ee38e3c51e7', '2026-12-26 01:12:32.049133+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe8134a7b29889708f751f50f12', 'relay', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["order.*"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-146f-738d-847c-b7ff8273c511', '2026-12-26 01:12:32.147341+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe8146f7d20a0cdfc0d9a49dc52', 'standard', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "standard", "transport": "http", "event_types": ["order.*"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-14c1-77eb-99a7-2c79139cc5be', '2026-12-26 01:12:32.224522+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe814c170ce9e748a6c1160e0a2', 'stripe', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "stripe", "transport": "http", "event_types": ["order.*"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1510-7db4-bf07-43709f5354e2', '2026-12-26 01:12:32.296881+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe8151173458177621797aea340', 'github', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "github", "transport": "http", "event_types": ["order.*"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1571-73ce-950c-788d09ecfd7b', '2026-12-26 01:12:32.390292+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe81572791089a084a2a3b5d29a', 'none', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "none", "transport": "http", "event_types": ["order.*"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-15a9-7b8b-a05c-102d8bcab4c4', '2026-12-26 01:12:32.447663+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe815a975f5aebdf55af458cdb0', 'relay-rotating', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["order.paid"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-15d2-7a87-aba6-9f72cbb198ca', '2026-12-26 01:12:32.485251+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe815d37c0eb7a5b3368d74610d', 'standard-rotating', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "standard", "transport": "http", "event_types": ["order.paid"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-15f9-7c8a-a9b1-cbcc75a47aec', '2026-12-26 01:12:32.520503+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe815fd74f7b5f59db110f15905', 'stripe-rotating', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "stripe", "transport": "http", "event_types": ["order.paid"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1618-7d2b-9ae3-fc45327c87c9', '2026-12-26 01:12:32.547336+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe8161975849976a5115f3529f2', 'customized', '[]', '{"ack": "response", "burst": 7, "retry": {"preset": "patient"}, "signature": "relay", "transport": "http", "event_types": ["order.paid"], "max_in_flight": 3, "rate_per_second": 12.5, "timeout_seconds": 45.0}');
INSERT INTO public.audit VALUES ('01a2afe8-1639-713f-92e8-b69e09081c3f', '2026-12-26 01:12:32.6032+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.change', 'ep_01a2afe8161975849976a5115f3529f2', 'customized', '[{"new": ["order.paid", "refund.*"], "old": ["order.paid"], "field": "event_types", "hidden": false}, {"new": 8, "old": 7, "field": "burst", "hidden": false}]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-1672-7d24-894d-e84ccf792071', '2026-12-26 01:12:32.637782+00', 'acct_acme', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe8167279598110bc18b01db151', 'acme-ledger', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["invoice.*"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1693-7ebb-a31e-e7c0ebb83394', '2026-12-26 01:12:32.665206+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe816937a72810f5561e1b76440', 'telegram', '[]', '{"ack": "response", "burst": 3, "retry": {"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}, "signature": "none", "transport": "telegram", "event_types": ["alert.*"], "max_in_flight": 1, "rate_per_second": 2.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-16b3-7e2f-b828-59c14f8c6763', '2026-12-26 01:12:32.699136+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe816b47a0daffcbd55c20b1b89', 'discord', '[]', '{"ack": "response", "burst": 3, "retry": {"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}, "signature": "none", "transport": "discord", "event_types": ["alert.*"], "max_in_flight": 1, "rate_per_second": 2.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-16d4-7a90-86b5-87540f80c53f', '2026-12-26 01:12:32.727557+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe816d5798dbdd266e8c8fb4967', 'probes', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["probe.*"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-16ec-70ec-ad25-95f2bd5bbe30', '2026-12-26 01:12:32.766126+00', 'acct_acme', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe816ed7cdaaebf5d013b21b902', 'probes', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["probe.*"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1715-741e-86dd-742b40196dd1', '2026-12-26 01:12:32.812504+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2afe817167719905206673623b819', 'admin', '[]', '{"scopes": ["admin"], "source": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1747-7073-964a-6c5e435ed4ba', '2026-12-26 01:12:32.860526+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2afe81747780d8e80a9c08c3bf2d3', 'reader', '[]', '{"scopes": ["read"], "source": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1765-7db3-89aa-328ee8a68665', '2026-12-26 01:12:32.881055+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2afe817657193a723973ed3daf7dd', 'revoked', '[]', '{"scopes": ["ingest"], "source": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1780-77fb-b8f1-254d03bb34b2', '2026-12-26 01:12:32.913161+00', 'acct_default', 'key:ops', 'acct_default', 'key.revoke', 'key_01a2afe817657193a723973ed3daf7dd', 'revoked', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-17a0-7133-a2b5-421b069a879f', '2026-12-26 01:12:32.952518+00', 'acct_default', 'key:ops', 'acct_default', 'key.create', 'key_01a2afe817a17fc99673eb4d25c46703', 'shop', '[]', '{"scopes": ["ingest"], "source": null}');
INSERT INTO public.audit VALUES ('01a2afe8-17cd-719b-b64b-be3a582af85d', '2026-12-26 01:12:32.991198+00', 'acct_acme', 'key:ops', 'acct_default', 'key.create', 'key_01a2afe817ce756da1569c0947fa24bb', 'acme', '[]', '{"scopes": ["admin"], "source": null}');
INSERT INTO public.audit VALUES ('01a2afe8-17f1-7618-ba05-c2f7810eaead', '2026-12-26 01:12:33.047595+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2afe817f27c74adeedce732e1b640', 'till', '[]', '{"auth": ["bearer"], "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1830-7113-b574-747007e97787', '2026-12-26 01:12:33.099529+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2afe818317978812ac787f2075c99', 'billing', '[]', '{"auth": ["hmac"], "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2afe8-185b-7f2f-bd30-33fdccb40ea7', '2026-12-26 01:12:33.137702+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2afe8185d792487ddd24c58cd4387', 'removed', '[]', '{"auth": ["bearer"], "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2afe8-188f-77a0-8cbc-7e4709dc7825', '2026-12-26 01:12:33.195039+00', 'acct_default', 'key:ops', 'acct_default', 'source.rotate', 'src_01a2afe817f27c74adeedce732e1b640', 'till', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-18bc-7fcd-87b5-c4625a287150', '2026-12-26 01:12:33.232612+00', 'acct_default', 'key:ops', 'acct_default', 'source.rotate', 'src_01a2afe818317978812ac787f2075c99', 'billing', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-18eb-7523-b9f9-eba4fea8bc9f', '2026-12-26 01:12:33.276547+00', 'acct_default', 'key:ops', 'acct_default', 'source.remove', 'src_01a2afe8185d792487ddd24c58cd4387', 'removed', '[]', '{"keys": []}');
INSERT INTO public.audit VALUES ('01a2afe8-1914-7173-b68b-7e5b57d6f9b0', '2026-12-26 01:12:33.328514+00', 'acct_acme', 'key:ops', 'acct_default', 'source.create', 'src_01a2afe81914799db7e9df8da9712ef5', 'acme-erp', '[]', '{"auth": ["bearer", "hmac"], "certificate_subject": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1943-7368-9f44-8ea313480cac', '2026-12-26 01:12:33.379961+00', 'acct_acme', 'key:ops', 'acct_default', 'key.create', 'key_01a2afe8194872548cb08f9743151212', 'erp', '[]', '{"scopes": ["ingest"], "source": "acme-erp"}');
INSERT INTO public.audit VALUES ('01a2afe8-197d-75bb-addf-bf4cfd4cf502', '2026-12-26 01:12:33.417807+00', 'acct_default', 'key:ops', 'acct_default', 'source.create', 'src_01a2afe8197d7bd1ac9197f5d1553c81', 'warehouse', '[]', '{"auth": ["mtls"], "certificate_subject": "old.warehouse.test"}');
INSERT INTO public.audit VALUES ('01a2afe8-19a5-78c2-b813-a37f02708beb', '2026-12-26 01:12:33.489563+00', 'acct_default', 'key:ops', 'acct_default', 'source.change', 'src_01a2afe8197d7bd1ac9197f5d1553c81', 'warehouse', '[{"new": "warehouse.test", "old": "old.warehouse.test", "field": "certificate_subject", "hidden": false}]', '{"new_secret": false}');
INSERT INTO public.audit VALUES ('01a2afe8-1cf1-7139-9b03-022ecfb72a0f', '2026-12-26 01:12:34.303626+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe81cf177a9a222d697d274b2af', 'redriven', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["redriven.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1dad-7d3e-bdaa-e5f207c3dfcd', '2026-12-26 01:12:34.588654+00', 'acct_default', 'key:ops', 'acct_default', 'dead_letters.redrive', NULL, NULL, '[]', '{"count": 1, "consumer": "redriven"}');
INSERT INTO public.audit VALUES ('01a2afe8-1e65-78ce-ac56-a867e9f7f770', '2026-12-26 01:12:34.684518+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe81e657d01a53c3269a5effa05', 'discarded', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["discarded.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-1efe-7de7-bfad-1d50dd01bd9f', '2026-12-26 01:12:34.852553+00', 'acct_default', 'key:ops', 'acct_default', 'dead_letters.discard', NULL, NULL, '[]', '{"count": 1, "consumer": "discarded"}');
INSERT INTO public.audit VALUES ('01a2afe8-1f39-7cd1-bd6a-64acfff621b1', '2026-12-26 01:12:34.904432+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe81f3c77f3995dcaadfa3df9fc', 'exhausted', '[]', '{"ack": "response", "burst": 20, "retry": {"base_seconds": 0.05, "max_attempts": 2}, "signature": "relay", "transport": "http", "event_types": ["exhausted.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-2042-74ec-8b1a-6901f3901dd7', '2026-12-26 01:12:35.164116+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe820447e03993afa01d4fee64a', 'rejected', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["rejected.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-2118-7818-9f4e-8c320a7d4a6c', '2026-12-26 01:12:35.364901+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe8211979e0b4dd2f2ff07bcf0c', 'removed', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["removed.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-213d-7a1f-b3d3-dd041826eda7', '2026-12-26 01:12:35.397402+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2afe8211979e0b4dd2f2ff07bcf0c', 'removed', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-21b6-79d7-a42d-2c656894efeb', '2026-12-26 01:12:35.524514+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.remove', 'ep_01a2afe8211979e0b4dd2f2ff07bcf0c', 'removed', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-21db-781b-9908-c346754e831c', '2026-12-26 01:12:35.696177+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe821db79eea0cdef11f9f75c00', 'stays-paused', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["stays-paused.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-228a-726f-a4f4-e2e4a9bab08f', '2026-12-26 01:12:35.760497+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2afe821db79eea0cdef11f9f75c00', 'stays-paused', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-22f0-77b5-ac58-3c94f78d99e9', '2026-12-26 01:12:35.840186+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe822f47cb9a9edbf695db34661', 'paused', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["paused.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-231b-7e61-8122-a27244ea781c', '2026-12-26 01:12:35.873313+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.pause', 'ep_01a2afe822f47cb9a9edbf695db34661', 'paused', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-237a-7827-bc1b-8135b51430d1', '2026-12-26 01:12:35.974057+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe8237b7b3ea96137a07f03a3ba', 'disabled', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["disabled.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-2458-76ff-a913-cd80e0889547', '2026-12-26 01:12:36.211026+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe824587f9c898f7baf2391759d', 'retrying', '[]', '{"ack": "response", "burst": 20, "retry": {"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}, "signature": "relay", "transport": "http", "event_types": ["retrying.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-252a-75f8-9cf4-b8e2cf746420', '2026-12-26 01:12:36.406145+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe8252b7af69f42e56e6803f45c', 'explicit-ack', '[]', '{"ack": "explicit", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["explicit-ack.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-25b4-7550-a5b8-522b7fabbbe3', '2026-12-26 01:12:36.537446+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.create', 'ep_01a2afe825b57aeda21e146e8c924e44', 'in-flight', '[]', '{"ack": "response", "burst": 20, "retry": null, "signature": "relay", "transport": "http", "event_types": ["in-flight.event"], "max_in_flight": 32, "rate_per_second": 10.0, "timeout_seconds": null}');
INSERT INTO public.audit VALUES ('01a2afe8-2683-7c3a-a134-5f2e53f82d55', '2026-12-26 01:12:36.769997+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2afe815a975f5aebdf55af458cdb0', 'relay-rotating', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-26a8-7048-9cea-36e776380c0a', '2026-12-26 01:12:36.782032+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2afe815d37c0eb7a5b3368d74610d', 'standard-rotating', '[]', '{}');
INSERT INTO public.audit VALUES ('01a2afe8-26ba-799e-b089-41257e3c96d3', '2026-12-26 01:12:36.79597+00', 'acct_default', 'key:ops', 'acct_default', 'endpoint.rotate_secret', 'ep_01a2afe815fd74f7b5f59db110f15905', 'stripe-rotating', '[]', '{}');

INSERT INTO public.commit_minutes VALUES ('2026-12-26 01:12:00+00', 22, '{0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,1,0,0,0,0,0,0,0,1,0,1,2,2,2,0,3,2,0,2,1,0,0,3,0,0,0,0,1,0,0,0,0,0,0,0,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0}');


INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-26 01:12:00+00', '', 'no_route', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-26 01:12:00+00', 'disabled', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-26 01:12:00+00', 'discarded', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-26 01:12:00+00', 'exhausted', 'exhausted', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-26 01:12:00+00', 'redriven', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-26 01:12:00+00', 'rejected', 'permanent_failure', 1);
INSERT INTO public.dead_letter_minutes VALUES ('acct_default', '2026-12-26 01:12:00+00', 'removed', 'endpoint_removed', 1);

INSERT INTO public.deliveries VALUES ('01a2afe8-19e4-745d-9572-00eb5347efff', '01a2afe8-19e4-745d-9572-00eb44c733d4', '01a2afe8-1619-7584-9976-a5115f3529f2', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.636872+00', 1, 0, 1, '2026-12-26 01:12:33.672432+00', NULL, NULL, '2026-12-26 01:12:33.672432+00', NULL, '2026-12-26 01:12:33.751529+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1b21-7da3-ae26-4fd614e42943', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '01a2afe8-134a-7b29-8897-08f751f50f12', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.826286+00', 1, 0, 1, '2026-12-26 01:12:33.850867+00', NULL, NULL, '2026-12-26 01:12:33.850867+00', NULL, '2026-12-26 01:12:33.876235+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1b21-7da3-ae26-4fd65cb8b3ca', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '01a2afe8-14c1-70ce-9e74-8a6c1160e0a2', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.826286+00', 1, 0, 1, '2026-12-26 01:12:33.850867+00', NULL, NULL, '2026-12-26 01:12:33.850867+00', NULL, '2026-12-26 01:12:33.892555+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1b21-7da3-ae26-4fd677f16336', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '01a2afe8-15a9-75f5-aebd-f55af458cdb0', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.826286+00', 1, 0, 1, '2026-12-26 01:12:33.850867+00', NULL, NULL, '2026-12-26 01:12:33.850867+00', NULL, '2026-12-26 01:12:33.907369+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1b21-7da3-ae26-4fd60b1b0eb7', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '01a2afe8-1572-7910-89a0-84a2a3b5d29a', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.826286+00', 1, 0, 1, '2026-12-26 01:12:33.850867+00', NULL, NULL, '2026-12-26 01:12:33.850867+00', NULL, '2026-12-26 01:12:33.907369+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1b21-7da3-ae26-4fd65a4a671f', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '01a2afe8-1511-7345-8177-621797aea340', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.826286+00', 1, 0, 1, '2026-12-26 01:12:33.850867+00', NULL, NULL, '2026-12-26 01:12:33.850867+00', NULL, '2026-12-26 01:12:33.907369+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1b21-7da3-ae26-4fd623ab348b', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '01a2afe8-15fd-74f7-b5f5-9db110f15905', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.826286+00', 1, 0, 1, '2026-12-26 01:12:33.850867+00', NULL, NULL, '2026-12-26 01:12:33.850867+00', NULL, '2026-12-26 01:12:33.907369+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1b21-7da3-ae26-4fd64ad7939b', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '01a2afe8-146f-7d20-a0cd-fc0d9a49dc52', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.826286+00', 1, 0, 1, '2026-12-26 01:12:33.850867+00', NULL, NULL, '2026-12-26 01:12:33.850867+00', NULL, '2026-12-26 01:12:33.925506+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1b21-7da3-ae26-4fd6cb77186e', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '01a2afe8-1619-7584-9976-a5115f3529f2', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.826286+00', 1, 0, 1, '2026-12-26 01:12:33.850867+00', NULL, NULL, '2026-12-26 01:12:33.850867+00', NULL, '2026-12-26 01:12:33.925506+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1b21-7da3-ae26-4fd622b8b9c9', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '01a2afe8-15d3-7c0e-b7a5-b3368d74610d', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:33.826286+00', 1, 0, 1, '2026-12-26 01:12:33.850867+00', NULL, NULL, '2026-12-26 01:12:33.850867+00', NULL, '2026-12-26 01:12:33.945898+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1bf2-7342-83a0-5ad3b469bb39', '01a2afe8-1bf2-7342-83a0-5ad3190b4726', '01a2afe8-1672-7959-8110-bc18b01db151', 'acct_acme', '2026-12-26', 'delivered', '2026-12-26 01:12:34.058579+00', 1, 0, 1, '2026-12-26 01:12:34.074153+00', NULL, NULL, '2026-12-26 01:12:34.074153+00', NULL, '2026-12-26 01:12:34.102496+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1c6d-77bd-8e11-50dc635bcfc7', '01a2afe8-1c6d-77bd-8e11-50dc27144c10', '01a2afe8-1693-7a72-810f-5561e1b76440', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:34.167026+00', 1, 0, 1, '2026-12-26 01:12:34.186516+00', NULL, NULL, '2026-12-26 01:12:34.186516+00', NULL, '2026-12-26 01:12:34.218068+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1c6d-77bd-8e11-50dc8e19c5b0', '01a2afe8-1c6d-77bd-8e11-50dc27144c10', '01a2afe8-16b4-7a0d-affc-bd55c20b1b89', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:34.167026+00', 1, 0, 1, '2026-12-26 01:12:34.186516+00', NULL, NULL, '2026-12-26 01:12:34.186516+00', NULL, '2026-12-26 01:12:34.218068+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1d12-7987-9e41-7610a8a4f771', '01a2afe8-1d12-7987-9e41-7610f512d294', '01a2afe8-1cf1-77a9-a222-d697d274b2af', 'acct_default', '2026-12-26', 'delivered', '2026-12-26 01:12:34.481498+00', 2, 1, 1, '2026-12-26 01:12:34.607413+00', NULL, NULL, '2026-12-26 01:12:34.607413+00', NULL, '2026-12-26 01:12:34.625884+00', NULL, NULL, '422 (rejected): {"ok": true}', NULL, '2026-12-26 01:12:34.481498+00', NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1e81-7c68-831f-7f6cdef50577', '01a2afe8-1e81-7c68-831f-7f6ca6d61b01', '01a2afe8-1e65-7d01-a53c-3269a5effa05', 'acct_default', '2026-12-26', 'dead', '2026-12-26 01:12:34.701574+00', 1, 0, 1, '2026-12-26 01:12:34.723618+00', NULL, NULL, '2026-12-26 01:12:34.723618+00', NULL, NULL, '2026-12-26 01:12:34.73939+00', 'permanent_failure', '422 (rejected): {"ok": true}', NULL, NULL, '2026-12-26 01:12:34.815337+00', NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-1f68-7eb5-a13c-874949f497b3', '01a2afe8-1f68-7eb5-a13c-8749f7bbff73', '01a2afe8-1f3c-77f3-995d-caadfa3df9fc', 'acct_default', '2026-12-26', 'dead', '2026-12-26 01:12:35.00106+00', 2, 0, 2, '2026-12-26 01:12:34.936387+00', NULL, NULL, '2026-12-26 01:12:35.016435+00', NULL, NULL, '2026-12-26 01:12:35.027864+00', 'exhausted', '500 (server_error)', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2075-7048-87f6-9368e46b7755', '01a2afe8-2075-7048-87f6-936860828d16', '01a2afe8-2044-7e03-993a-fa01d4fee64a', 'acct_default', '2026-12-26', 'dead', '2026-12-26 01:12:35.200447+00', 1, 0, 1, '2026-12-26 01:12:35.224593+00', NULL, NULL, '2026-12-26 01:12:35.224593+00', NULL, NULL, '2026-12-26 01:12:35.250832+00', 'permanent_failure', '422 (rejected): {"ok": true}', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2167-76d6-9c87-724265b39355', '01a2afe8-2167-76d6-9c87-7242719cc107', '01a2afe8-2119-79e0-b4dd-2f2ff07bcf0c', 'acct_default', '2026-12-26', 'dead', '2026-12-26 01:12:35.456732+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-26 01:12:35.531751+00', 'endpoint_removed', 'the endpoint was removed', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-22bb-7fb9-9724-96753cb9954c', '01a2afe8-22bb-7fb9-9724-967544dc74db', '01a2afe8-21db-79ee-a0cd-ef11f9f75c00', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:35.79412+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2328-79b3-bba4-9b25d021abbb', '01a2afe8-2328-79b3-bba4-9b25e171128b', '01a2afe8-22f4-7cb9-a9ed-bf695db34661', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:35.882885+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2398-77cd-9a22-9577cc11c6ee', '01a2afe8-2398-77cd-9a22-9577b088b1c2', '01a2afe8-237b-7b3e-a961-37a07f03a3ba', 'acct_default', '2026-12-26', 'dead', '2026-12-26 01:12:35.998572+00', 1, 0, 1, '2026-12-26 01:12:36.010971+00', NULL, NULL, '2026-12-26 01:12:36.010971+00', NULL, NULL, '2026-12-26 01:12:36.030442+00', 'permanent_failure', '410 (gone)', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2414-701f-b122-341afeac9e42', '01a2afe8-2414-701f-b122-341ac4f1a47b', '01a2afe8-237b-7b3e-a961-37a07f03a3ba', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.124459+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-247b-705e-804d-c0a6037d09c9', '01a2afe8-247b-705e-804d-c0a6d45d7981', '01a2afe8-2458-7f9c-898f-7baf2391759d', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:34:00.684079+00', 1, 0, 1, '2026-12-26 01:12:36.253865+00', NULL, NULL, '2026-12-26 01:12:36.253865+00', NULL, NULL, NULL, NULL, '503 (server_error)', NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-253a-7e67-8ba2-4b5597d59a4b', '01a2afe8-253a-7e67-8ba2-4b555db6769c', '01a2afe8-252b-7af6-9f42-e56e6803f45c', 'acct_default', '2026-12-26', 'in_flight', '2026-12-26 01:12:36.416437+00', 1, 0, 1, '2026-12-26 01:12:36.422176+00', NULL, NULL, '2026-12-26 01:12:36.422176+00', '2026-12-26 01:12:36.440191+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-25c3-7694-b23e-6b4981bdd4a2', '01a2afe8-25c3-7694-b23e-6b49a72874eb', '01a2afe8-25b5-7aed-a21e-146e8c924e44', 'acct_default', '2026-12-26', 'in_flight', '2026-12-26 01:12:36.554277+00', 1, 0, 1, '2026-12-26 01:12:36.563037+00', '01a2afe8-25d2-7042-81cd-67d88ed53294', '2026-12-26 01:14:36.563037+00', '2026-12-26 01:12:36.563037+00', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26c3-7aa1-92dd-4450708d8c36', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '01a2afe8-15a9-75f5-aebd-f55af458cdb0', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.80507+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26c3-7aa1-92dd-445040ad1574', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '01a2afe8-134a-7b29-8897-08f751f50f12', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.80507+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26c3-7aa1-92dd-4450412e4f75', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '01a2afe8-1572-7910-89a0-84a2a3b5d29a', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.80507+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26c3-7aa1-92dd-4450409b6f0b', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '01a2afe8-146f-7d20-a0cd-fc0d9a49dc52', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.80507+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26c3-7aa1-92dd-44500548b7f4', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '01a2afe8-14c1-70ce-9e74-8a6c1160e0a2', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.80507+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26c3-7aa1-92dd-4450092a4976', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '01a2afe8-1619-7584-9976-a5115f3529f2', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.80507+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26c3-7aa1-92dd-445096c50dae', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '01a2afe8-15d3-7c0e-b7a5-b3368d74610d', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.80507+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26c3-7aa1-92dd-44500c85284c', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '01a2afe8-1511-7345-8177-621797aea340', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.80507+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26c3-7aa1-92dd-445019622b19', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '01a2afe8-15fd-74f7-b5f5-9db110f15905', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.80507+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26dc-79d7-bb78-7ef1776b2129', '01a2afe8-26dc-79d7-bb78-7ef13b1b6518', '01a2afe8-134a-7b29-8897-08f751f50f12', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.837418+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26dc-79d7-bb78-7ef1b2e80c3e', '01a2afe8-26dc-79d7-bb78-7ef13b1b6518', '01a2afe8-1572-7910-89a0-84a2a3b5d29a', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.837418+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26dc-79d7-bb78-7ef1e6b0174b', '01a2afe8-26dc-79d7-bb78-7ef13b1b6518', '01a2afe8-146f-7d20-a0cd-fc0d9a49dc52', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.837418+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26dc-79d7-bb78-7ef1d36b3663', '01a2afe8-26dc-79d7-bb78-7ef13b1b6518', '01a2afe8-14c1-70ce-9e74-8a6c1160e0a2', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.837418+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-26dc-79d7-bb78-7ef1624fc947', '01a2afe8-26dc-79d7-bb78-7ef13b1b6518', '01a2afe8-1511-7345-8177-621797aea340', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.837418+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2703-7ed2-a9a1-68083856cad2', '01a2afe8-2703-7ed2-a9a1-6808065302e8', '01a2afe8-134a-7b29-8897-08f751f50f12', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.867974+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2703-7ed2-a9a1-680853dffb24', '01a2afe8-2703-7ed2-a9a1-6808065302e8', '01a2afe8-1572-7910-89a0-84a2a3b5d29a', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.867974+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2703-7ed2-a9a1-6808dd51aebf', '01a2afe8-2703-7ed2-a9a1-6808065302e8', '01a2afe8-146f-7d20-a0cd-fc0d9a49dc52', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.867974+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2703-7ed2-a9a1-68080372802f', '01a2afe8-2703-7ed2-a9a1-6808065302e8', '01a2afe8-14c1-70ce-9e74-8a6c1160e0a2', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.867974+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2703-7ed2-a9a1-680849a3e463', '01a2afe8-2703-7ed2-a9a1-6808065302e8', '01a2afe8-1511-7345-8177-621797aea340', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.867974+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2725-7ab3-924c-d90586448ace', '01a2afe8-2725-7ab3-924c-d905acecd0e6', '01a2afe8-1672-7959-8110-bc18b01db151', 'acct_acme', '2026-12-26', 'pending', '2026-12-26 01:12:36.90628+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2749-72c3-bf40-024d3db2fc21', '01a2afe8-2749-72c3-bf40-024d389f99cd', '01a2afe8-1693-7a72-810f-5561e1b76440', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.937835+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.deliveries VALUES ('01a2afe8-2749-72c3-bf40-024db3184e1f', '01a2afe8-2749-72c3-bf40-024d389f99cd', '01a2afe8-16b4-7a0d-affc-bd55c20b1b89', 'acct_default', '2026-12-26', 'pending', '2026-12-26 01:12:36.937835+00', 0, 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-19e4-745d-9572-00eb5347efff', '2026-12-26 01:12:33.723764+00', '01a2afe8-1a88-79d1-8434-62fa16cf0b93', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 51.332123, 0.465, 0.086, 9.66, 10.720159, 'http://127.0.0.1:35313/customized', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1b21-7da3-ae26-4fd614e42943', '2026-12-26 01:12:33.853925+00', '01a2afe8-1b38-7b91-bf56-5c7583b9294c', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 3.058486, 5.269, 0.174, 4.036, 14.830836, 'http://127.0.0.1:35313/relay', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1b21-7da3-ae26-4fd65cb8b3ca', '2026-12-26 01:12:33.853996+00', '01a2afe8-1b38-7b91-bf56-5c7583b9294c', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 3.129471, 5.382, 0.05, 17.503, 28.539026, 'http://127.0.0.1:35313/stripe', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1b21-7da3-ae26-4fd60b1b0eb7', '2026-12-26 01:12:33.85396+00', '01a2afe8-1b38-7b91-bf56-5c7583b9294c', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 3.092737, 5.361, 0.069, 23.886, 34.759754, 'http://127.0.0.1:35313/none', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1b21-7da3-ae26-4fd623ab348b', '2026-12-26 01:12:33.854146+00', '01a2afe8-1b38-7b91-bf56-5c7583b9294c', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 3.279283, 5.333, 0.02, 17.301, 34.759754, 'http://127.0.0.1:35313/stripe-rotating', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1b21-7da3-ae26-4fd65a4a671f', '2026-12-26 01:12:33.854097+00', '01a2afe8-1b38-7b91-bf56-5c7583b9294c', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 3.22996, 5.348, 0.049, 23.643, 34.759754, 'http://127.0.0.1:35313/github', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1b21-7da3-ae26-4fd677f16336', '2026-12-26 01:12:33.853799+00', '01a2afe8-1b38-7b91-bf56-5c7583b9294c', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 2.932028, 5.4, 0.087, 23.854, 34.759754, 'http://127.0.0.1:35313/relay-rotating', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1b21-7da3-ae26-4fd64ad7939b', '2026-12-26 01:12:33.853976+00', '01a2afe8-1b38-7b91-bf56-5c7583b9294c', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 3.109481, 5.379, 0.059, 39.279, 50.19781, 'http://127.0.0.1:35313/standard', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1b21-7da3-ae26-4fd6cb77186e', '2026-12-26 01:12:33.854023+00', '01a2afe8-1b38-7b91-bf56-5c7583b9294c', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 3.156081, 5.378, 0.025, 39.07, 50.19781, 'http://127.0.0.1:35313/customized', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1b21-7da3-ae26-4fd622b8b9c9', '2026-12-26 01:12:33.854053+00', '01a2afe8-1b38-7b91-bf56-5c7583b9294c', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 3.186295, 5.35, 0.053, 54.369, 65.46506, 'http://127.0.0.1:35313/standard-rotating', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1bf2-7342-83a0-5ad3b469bb39', '2026-12-26 01:12:34.076896+00', '01a2afe8-1c19-7b80-9b26-1c5ca92f8daf', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 2.742627, 0.36, 0.041, 15.51, 16.24255, 'http://127.0.0.1:35313/acme-ledger', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1c6d-77bd-8e11-50dc635bcfc7', '2026-12-26 01:12:34.193308+00', '01a2afe8-1c89-7f9f-8e30-b186bbf52fe3', 1, 0, 'success', NULL, NULL, 200, NULL, '{"ok":true,"result":{"message_id":1,"date":1798247554,"chat":{"id":"-1001","type":"supergroup"},"text":"alert.raised\n\n{\n  \"n\": 1\n}"}}', 6.792414, 0.484, 0.034, 10.623, 11.460227, 'http://127.0.0.1:10921/bot***/sendMessage', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1c6d-77bd-8e11-50dc8e19c5b0', '2026-12-26 01:12:34.193925+00', '01a2afe8-1c89-7f9f-8e30-b186bbf52fe3', 1, 0, 'success', NULL, NULL, 200, NULL, '{"id":"1","type":0,"content":"alert.raised\n```json\n{\n  \"n\": 1\n}\n```","webhook_id":"4711"}', 7.409379, 0.284, 0.023, 10.634, 11.460227, 'http://127.0.0.1:10921/api/webhooks/4711/***?wait=true', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1d12-7987-9e41-7610a8a4f771', '2026-12-26 01:12:34.375522+00', '01a2afe8-1d3d-7af4-afd5-6519c42aeaf2', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 9.876478, 0.412, 0.057, 6.778, 8.051121, 'http://127.0.0.1:35313/redriven', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1d12-7987-9e41-7610a8a4f771', '2026-12-26 01:12:34.60746+00', '01a2afe8-1e2f-7bbe-9207-f6b09aa8ccb4', 2, 1, 'success', NULL, NULL, 200, NULL, '{"ok": true}', 0.04733, 0.396, 0.045, 11.457, 12.114768, 'http://127.0.0.1:35313/redriven', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1e81-7c68-831f-7f6cdef50577', '2026-12-26 01:12:34.727093+00', '01a2afe8-1e9e-79a1-87bd-c49d0f9bba4e', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 3.475325, 0.36, 0.106, 2.656, 3.413563, 'http://127.0.0.1:35313/discarded', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1f68-7eb5-a13c-874949f497b3', '2026-12-26 01:12:34.940096+00', '01a2afe8-1f77-72cc-9601-fb12abe6a713', 1, 0, 'retryable', '500 (server_error)', NULL, 500, NULL, '{"ok": true}', 3.709472, 0.389, 0.051, 9.884, 10.697887, 'http://127.0.0.1:35313/exhausted', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-1f68-7eb5-a13c-874949f497b3', '2026-12-26 01:12:35.016501+00', '01a2afe8-1fc2-7720-93bb-bf76ec915463', 2, 0, 'retryable', '500 (server_error)', NULL, 500, NULL, '{"ok": true}', 0.066078, 0.52, 0.055, 6.774, 7.641803, 'http://127.0.0.1:35313/exhausted', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-2075-7048-87f6-9368e46b7755', '2026-12-26 01:12:35.227187+00', '01a2afe8-2097-70e6-9864-a3b00d05a48a', 1, 0, 'permanent', '422 (rejected): {"ok": true}', NULL, 422, NULL, '{"ok": true}', 2.593647, 0.368, 0.049, 14.101, 14.901661, 'http://127.0.0.1:35313/rejected', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-2398-77cd-9a22-9577cc11c6ee', '2026-12-26 01:12:36.01269+00', '01a2afe8-23a5-7a14-b4f0-74d8a2eca8e7', 1, 0, 'permanent', '410 (gone)', NULL, 410, NULL, '{"ok": true}', 1.71924, 9.499, 0.09, 3.855, 13.707961, 'http://127.0.0.1:35313/disabled', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-247b-705e-804d-c0a6037d09c9', '2026-12-26 01:12:36.255559+00', '01a2afe8-249d-72ee-b54a-9ebcebaf6f7b', 1, 0, 'retryable', '503 (server_error)', NULL, 503, NULL, '{"ok": true}', 1.694473, 0.44, 0.049, 11.254, 12.125514, 'http://127.0.0.1:35313/retrying', false);
INSERT INTO public.delivery_attempts_20261226 VALUES ('01a2afe8-253a-7e67-8ba2-4b5597d59a4b', '2026-12-26 01:12:36.424717+00', '01a2afe8-2545-76d3-a6a5-cb7ecffc71f1', 1, 0, 'success', '200 (accepted)', NULL, 200, NULL, '{"ok": true}', 2.541239, 0.35, 0.045, 10.399, 11.125841, 'http://127.0.0.1:35313/explicit-ack', false);















INSERT INTO public.endpoint_state VALUES ('01a2afe8-16d5-798d-bdd2-66e8c8fb4967', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-16ed-7cda-aebf-5d013b21b902', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-1cf1-77a9-a222-d697d274b2af', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:34.607413+00', NULL, NULL, NULL, NULL, NULL, '2026-12-26 01:12:34.416248+00', '2026-12-26 01:12:33.481498+00', 1798247555);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-1619-7584-9976-a5115f3529f2', 'closed', 0, 0, NULL, NULL, NULL, NULL, 7, '2026-12-26 01:12:33.850867+00', NULL, NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.751529+00', '2026-12-26 01:12:32.826286+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-134a-7b29-8897-08f751f50f12', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:33.850867+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.850867+00', '2026-12-26 01:12:33.876235+00', '2026-12-26 01:12:32.826286+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-14c1-70ce-9e74-8a6c1160e0a2', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:33.850867+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.850867+00', '2026-12-26 01:12:33.892555+00', '2026-12-26 01:12:32.826286+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-1511-7345-8177-621797aea340', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:33.850867+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.850867+00', '2026-12-26 01:12:33.907369+00', '2026-12-26 01:12:32.826286+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-1572-7910-89a0-84a2a3b5d29a', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:33.850867+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.850867+00', '2026-12-26 01:12:33.907369+00', '2026-12-26 01:12:32.826286+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-15a9-75f5-aebd-f55af458cdb0', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:33.850867+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.850867+00', '2026-12-26 01:12:33.907369+00', '2026-12-26 01:12:32.826286+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-15fd-74f7-b5f5-9db110f15905', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:33.850867+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.850867+00', '2026-12-26 01:12:33.907369+00', '2026-12-26 01:12:32.826286+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-146f-7d20-a0cd-fc0d9a49dc52', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:33.850867+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.850867+00', '2026-12-26 01:12:33.925506+00', '2026-12-26 01:12:32.826286+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-15d3-7c0e-b7a5-b3368d74610d', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:33.850867+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.850867+00', '2026-12-26 01:12:33.945898+00', '2026-12-26 01:12:32.826286+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-1672-7959-8110-bc18b01db151', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:34.074153+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:34.074153+00', '2026-12-26 01:12:34.102496+00', '2026-12-26 01:12:33.058579+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-1693-7a72-810f-5561e1b76440', 'closed', 0, 0, NULL, NULL, NULL, NULL, 2, '2026-12-26 01:12:34.186516+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:34.186516+00', '2026-12-26 01:12:34.218068+00', '2026-12-26 01:12:33.167026+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-16b4-7a0d-affc-bd55c20b1b89', 'closed', 0, 0, NULL, NULL, NULL, NULL, 2, '2026-12-26 01:12:34.186516+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:34.186516+00', '2026-12-26 01:12:34.218068+00', '2026-12-26 01:12:33.167026+00', 1798247554);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-1e65-7d01-a53c-3269a5effa05', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:34.723618+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:34.723618+00', '2026-12-26 01:12:34.73939+00', '2026-12-26 01:12:33.701574+00', 1798247555);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-252b-7af6-9f42-e56e6803f45c', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:36.422176+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:36.422176+00', '2026-12-26 01:12:36.440191+00', '2026-12-26 01:12:35.416437+00', 1798247556);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-1f3c-77f3-995d-caadfa3df9fc', 'closed', 2, 0, NULL, NULL, NULL, NULL, 18.80048, '2026-12-26 01:12:35.016435+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:35.016435+00', NULL, '2026-12-26 01:12:34.00106+00', 1798247555);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-2044-7e03-993a-fa01d4fee64a', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:35.224593+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:35.224593+00', '2026-12-26 01:12:35.250832+00', '2026-12-26 01:12:34.200447+00', 1798247555);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-2119-79e0-b4dd-2f2ff07bcf0c', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-26 01:12:35.487493+00', 'paused', NULL, NULL, NULL, 1798247555);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-21db-79ee-a0cd-ef11f9f75c00', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-26 01:12:35.803126+00', 'paused', NULL, NULL, NULL, 1798247556);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-22f4-7cb9-a9ed-bf695db34661', 'closed', 0, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, '2026-12-26 01:12:35.902712+00', 'paused', NULL, NULL, NULL, 1798247556);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-237b-7b3e-a961-37a07f03a3ba', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:36.010971+00', NULL, NULL, '2026-12-26 01:12:36.13779+00', 'paused', '2026-12-26 01:12:36.010971+00', NULL, '2026-12-26 01:12:34.998572+00', 1798247556);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-2458-7f9c-898f-7baf2391759d', 'closed', 1, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:36.253865+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:36.253865+00', NULL, '2026-12-26 01:12:35.235242+00', 1798247556);
INSERT INTO public.endpoint_state VALUES ('01a2afe8-25b5-7aed-a21e-146e8c924e44', 'closed', 0, 0, NULL, NULL, NULL, NULL, 19, '2026-12-26 01:12:36.563037+00', NULL, NULL, NULL, NULL, '2026-12-26 01:12:36.563037+00', NULL, '2026-12-26 01:12:35.554277+00', 1798247557);
INSERT INTO public.endpoints VALUES ('01a2afe8-134a-7b29-8897-08f751f50f12', 'acct_default', 'relay', 'http://127.0.0.1:35313/relay', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2afe8-134a-7a17-a818-02b787ae0287', NULL, NULL, 1, '2026-12-26 01:12:31.82089+00', '2026-12-26 01:12:31.82089+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-146f-7d20-a0cd-fc0d9a49dc52', 'acct_default', 'standard', 'http://127.0.0.1:35313/standard', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'standard', '{}', 'active', NULL, '01a2afe8-146f-714e-bde8-9a31935462b0', NULL, NULL, 1, '2026-12-26 01:12:32.112264+00', '2026-12-26 01:12:32.112264+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-14c1-70ce-9e74-8a6c1160e0a2', 'acct_default', 'stripe', 'http://127.0.0.1:35313/stripe', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'stripe', '{}', 'active', NULL, '01a2afe8-14c1-754f-9f42-7a2ea3b556aa', NULL, NULL, 1, '2026-12-26 01:12:32.194148+00', '2026-12-26 01:12:32.194148+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-1511-7345-8177-621797aea340', 'acct_default', 'github', 'http://127.0.0.1:35313/github', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'github', '{}', 'active', NULL, '01a2afe8-1511-778b-a004-2e2e763480a3', NULL, NULL, 1, '2026-12-26 01:12:32.273908+00', '2026-12-26 01:12:32.273908+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-1572-7910-89a0-84a2a3b5d29a', 'acct_default', 'none', 'http://127.0.0.1:35313/none', 'http', '{order.*}', 10, 20, 32, NULL, NULL, 'response', 'none', '{}', 'active', NULL, '01a2afe8-1572-7897-a6c3-fc7c396ceb8a', NULL, NULL, 1, '2026-12-26 01:12:32.370582+00', '2026-12-26 01:12:32.370582+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-1619-7584-9976-a5115f3529f2', 'acct_default', 'customized', 'http://127.0.0.1:35313/customized', 'http', '{order.paid,refund.*}', 12.5, 8, 3, 45, '{"preset": "patient"}', 'response', 'relay', '{"X-Region": "eu-1", "X-Api-Key": "receiver-credential"}', 'active', NULL, '01a2afe8-1619-7e64-acba-43ad8861de7f', NULL, NULL, 2, '2026-12-26 01:12:32.540505+00', '2026-12-26 01:12:32.589523+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-1672-7959-8110-bc18b01db151', 'acct_acme', 'acme-ledger', 'http://127.0.0.1:35313/acme-ledger', 'http', '{invoice.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2afe8-1672-73d9-b648-275307b71f6f', NULL, NULL, 1, '2026-12-26 01:12:32.627184+00', '2026-12-26 01:12:32.627184+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-1693-7a72-810f-5561e1b76440', 'acct_default', 'telegram', 'telegram://-1001', 'telegram', '{alert.*}', 2, 3, 1, NULL, '{"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}', 'response', 'none', '{}', 'active', NULL, '01a2afe8-1693-76b8-bec0-84c29e8d3680', NULL, NULL, 1, '2026-12-26 01:12:32.662865+00', '2026-12-26 01:12:32.662865+00', NULL, '\x3d95820ef23cf76fa8235a9e45574dcf5e17d3b639407a56d7c18389fe9b3f4f');
INSERT INTO public.endpoints VALUES ('01a2afe8-16b4-7a0d-affc-bd55c20b1b89', 'acct_default', 'discord', 'discord://4711', 'discord', '{alert.*}', 2, 3, 1, NULL, '{"max_seconds": 1800.0, "max_attempts": 75, "window_seconds": 86400.0}', 'response', 'none', '{}', 'active', NULL, '01a2afe8-16b4-7120-a4f7-658aba828d59', NULL, NULL, 1, '2026-12-26 01:12:32.693119+00', '2026-12-26 01:12:32.693119+00', NULL, '\x524551c420108ddc59af8d7a96f5901239d660baebdfc371aa9847ece6c29eb8');
INSERT INTO public.endpoints VALUES ('01a2afe8-16d5-798d-bdd2-66e8c8fb4967', 'acct_default', 'probes', 'http://127.0.0.1:35313/probes', 'http', '{probe.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2afe8-16d5-7af8-8b43-0aad79b4f647', NULL, NULL, 1, '2026-12-26 01:12:32.725717+00', '2026-12-26 01:12:32.725717+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-16ed-7cda-aebf-5d013b21b902', 'acct_acme', 'probes', 'http://127.0.0.1:35313/probes', 'http', '{probe.*}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2afe8-16ed-7c56-80b3-87b9993e7661', NULL, NULL, 1, '2026-12-26 01:12:32.752425+00', '2026-12-26 01:12:32.752425+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-1cf1-77a9-a222-d697d274b2af', 'acct_default', 'redriven', 'http://127.0.0.1:35313/redriven', 'http', '{redriven.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2afe8-1cf1-7a1b-a372-dc6f87e33009', NULL, NULL, 1, '2026-12-26 01:12:34.290131+00', '2026-12-26 01:12:34.290131+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-1e65-7d01-a53c-3269a5effa05', 'acct_default', 'discarded', 'http://127.0.0.1:35313/discarded', 'http', '{discarded.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2afe8-1e65-7fdb-834f-1aff06416663', NULL, NULL, 1, '2026-12-26 01:12:34.667284+00', '2026-12-26 01:12:34.667284+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-1f3c-77f3-995d-caadfa3df9fc', 'acct_default', 'exhausted', 'http://127.0.0.1:35313/exhausted', 'http', '{exhausted.event}', 10, 20, 32, NULL, '{"base_seconds": 0.05, "max_attempts": 2}', 'response', 'relay', '{}', 'active', NULL, '01a2afe8-1f3c-7f35-b9f9-b341da54d029', NULL, NULL, 1, '2026-12-26 01:12:34.88444+00', '2026-12-26 01:12:34.88444+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-2044-7e03-993a-fa01d4fee64a', 'acct_default', 'rejected', 'http://127.0.0.1:35313/rejected', 'http', '{rejected.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2afe8-2044-7fc5-93e8-5e08cc082c14', NULL, NULL, 1, '2026-12-26 01:12:35.141786+00', '2026-12-26 01:12:35.141786+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-252b-7af6-9f42-e56e6803f45c', 'acct_default', 'explicit-ack', 'http://127.0.0.1:35313/explicit-ack', 'http', '{explicit-ack.event}', 10, 20, 32, NULL, NULL, 'explicit', 'relay', '{}', 'active', NULL, '01a2afe8-252b-7e80-90f6-8becbfacdec3', NULL, NULL, 1, '2026-12-26 01:12:36.395497+00', '2026-12-26 01:12:36.395497+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-2119-79e0-b4dd-2f2ff07bcf0c', 'acct_default', 'removed', 'http://127.0.0.1:35313/removed', 'http', '{removed.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2afe8-2119-73ac-a390-846349770a7a', NULL, NULL, 3, '2026-12-26 01:12:35.353966+00', '2026-12-26 01:12:35.510452+00', '2026-12-26 01:12:35.510452+00', NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-21db-79ee-a0cd-ef11f9f75c00', 'acct_default', 'stays-paused', 'http://127.0.0.1:35313/stays-paused', 'http', '{stays-paused.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2afe8-21db-7eba-8b2e-b47bccbf2fac', NULL, NULL, 2, '2026-12-26 01:12:35.592436+00', '2026-12-26 01:12:35.732474+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-22f4-7cb9-a9ed-bf695db34661', 'acct_default', 'paused', 'http://127.0.0.1:35313/paused', 'http', '{paused.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'paused', NULL, '01a2afe8-22f4-7043-8d3f-affb9f2ea934', NULL, NULL, 2, '2026-12-26 01:12:35.829247+00', '2026-12-26 01:12:35.872431+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-237b-7b3e-a961-37a07f03a3ba', 'acct_default', 'disabled', 'http://127.0.0.1:35313/disabled', 'http', '{disabled.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'disabled', 'the endpoint answered 410 Gone', '01a2afe8-237b-75be-bb27-5acaa2a9f154', NULL, NULL, 2, '2026-12-26 01:12:35.964411+00', '2026-12-26 01:12:36.030442+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-2458-7f9c-898f-7baf2391759d', 'acct_default', 'retrying', 'http://127.0.0.1:35313/retrying', 'http', '{retrying.event}', 10, 20, 32, NULL, '{"max_seconds": 1200.0, "base_seconds": 1200.0, "window_seconds": 86400.0}', 'response', 'relay', '{}', 'active', NULL, '01a2afe8-2458-7010-9adc-e9eecccec3a4', NULL, NULL, 1, '2026-12-26 01:12:36.192445+00', '2026-12-26 01:12:36.192445+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-25b5-7aed-a21e-146e8c924e44', 'acct_default', 'in-flight', 'http://127.0.0.1:35313/in-flight', 'http', '{in-flight.event}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2afe8-25b5-747b-ae13-05778359b7db', NULL, NULL, 1, '2026-12-26 01:12:36.533302+00', '2026-12-26 01:12:36.533302+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-15a9-75f5-aebd-f55af458cdb0', 'acct_default', 'relay-rotating', 'http://127.0.0.1:35313/relay-rotating', 'http', '{order.paid}', 10, 20, 32, NULL, NULL, 'response', 'relay', '{}', 'active', NULL, '01a2afe8-2697-7d68-9478-9862d60ac503', '01a2afe8-15a9-7cad-a7c3-f32773fb4952', '2026-12-27 01:12:36.760305+00', 2, '2026-12-26 01:12:32.426208+00', '2026-12-26 01:12:36.760305+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-15d3-7c0e-b7a5-b3368d74610d', 'acct_default', 'standard-rotating', 'http://127.0.0.1:35313/standard-rotating', 'http', '{order.paid}', 10, 20, 32, NULL, NULL, 'response', 'standard', '{}', 'active', NULL, '01a2afe8-26aa-7d46-8bc2-7e99435a2d69', '01a2afe8-15d3-79fa-b2ee-75e7122e9bb4', '2026-12-27 01:12:36.778152+00', 2, '2026-12-26 01:12:32.467544+00', '2026-12-26 01:12:36.778152+00', NULL, NULL);
INSERT INTO public.endpoints VALUES ('01a2afe8-15fd-74f7-b5f5-9db110f15905', 'acct_default', 'stripe-rotating', 'http://127.0.0.1:35313/stripe-rotating', 'http', '{order.paid}', 10, 20, 32, NULL, NULL, 'response', 'stripe', '{}', 'active', NULL, '01a2afe8-26ba-7dfe-85d5-067859c38eb2', '01a2afe8-15fd-7e49-9ce3-44b6e1aed3e7', '2026-12-27 01:12:36.795028+00', 2, '2026-12-26 01:12:32.50931+00', '2026-12-26 01:12:36.795028+00', NULL, NULL);
INSERT INTO public.heartbeats VALUES ('01a2afe7-fafc-7807-a99c-4f6b2880960f', 'dispatcher', '2026-12-26 01:12:36.091646+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'billing', 'signed-1', '\xddbeb31a761a63b854d6787eeabe948718c0e1314ccd33e197241a926a6fcca2', '01a2afe8-19e4-745d-9572-00eb44c733d4', '2026-12-26', '\x7b22726563656970745f6964223a227263705f3031613261666538313965343734356439353732303065623434633733336434222c226576656e745f6964223a227369676e65642d31222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32365430313a31323a33332e3530385a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132616665382d313965342d373435642d393537322d303065623533343765666666222c22656e64706f696e745f6964223a2265705f3031613261666538313631393735383439393736613531313566333532396632222c22636f6e73756d6572223a22637573746f6d697a6564227d5d7d', '2026-12-27 01:12:33.636872+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'key:ops', 'order-1', '\xb11fc03d1421542895803198750f4b4171f7f2c0490f5e5a0eb4dc440ed64b20', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', '2026-12-26', '\x7b22726563656970745f6964223a227263705f3031613261666538316232313764613361653236346664363964386630613866222c226576656e745f6964223a226f726465722d31222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32365430313a31323a33332e3832355a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132616665382d316232312d376461332d616532362d346664363737663136333336222c22656e64706f696e745f6964223a2265705f3031613261666538313561393735663561656264663535616634353863646230222c22636f6e73756d6572223a2272656c61792d726f746174696e67227d2c7b226964223a2230316132616665382d316232312d376461332d616532362d346664363134653432393433222c22656e64706f696e745f6964223a2265705f3031613261666538313334613762323938383937303866373531663530663132222c22636f6e73756d6572223a2272656c6179227d2c7b226964223a2230316132616665382d316232312d376461332d616532362d346664363062316230656237222c22656e64706f696e745f6964223a2265705f3031613261666538313537323739313038396130383461326133623564323961222c22636f6e73756d6572223a226e6f6e65227d2c7b226964223a2230316132616665382d316232312d376461332d616532362d346664363461643739333962222c22656e64706f696e745f6964223a2265705f3031613261666538313436663764323061306364666330643961343964633532222c22636f6e73756d6572223a227374616e64617264227d2c7b226964223a2230316132616665382d316232312d376461332d616532362d346664363563623862336361222c22656e64706f696e745f6964223a2265705f3031613261666538313463313730636539653734386136633131363065306132222c22636f6e73756d6572223a22737472697065227d2c7b226964223a2230316132616665382d316232312d376461332d616532362d346664366362373731383665222c22656e64706f696e745f6964223a2265705f3031613261666538313631393735383439393736613531313566333532396632222c22636f6e73756d6572223a22637573746f6d697a6564227d2c7b226964223a2230316132616665382d316232312d376461332d616532362d346664363232623862396339222c22656e64706f696e745f6964223a2265705f3031613261666538313564333763306562376135623333363864373436313064222c22636f6e73756d6572223a227374616e646172642d726f746174696e67227d2c7b226964223a2230316132616665382d316232312d376461332d616532362d346664363561346136373166222c22656e64706f696e745f6964223a2265705f3031613261666538313531313733343538313737363231373937616561333430222c22636f6e73756d6572223a22676974687562227d2c7b226964223a2230316132616665382d316232312d376461332d616532362d346664363233616233343862222c22656e64706f696e745f6964223a2265705f3031613261666538313566643734663762356635396462313130663135393035222c22636f6e73756d6572223a227374726970652d726f746174696e67227d5d7d', '2026-12-27 01:12:33.826286+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'key:ops', 'order-2', '\xb6dfb9bc2899797818498fbfef24addfa26c7692f5b107f7d48e2673d85dff43', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', '2026-12-26', '\x7b22726563656970745f6964223a227263705f3031613261666538323663333761613139326464343435303232363366336235222c226576656e745f6964223a226f726465722d32222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32365430313a31323a33362e3830335a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132616665382d323663332d376161312d393264642d343435303730386438633336222c22656e64706f696e745f6964223a2265705f3031613261666538313561393735663561656264663535616634353863646230222c22636f6e73756d6572223a2272656c61792d726f746174696e67227d2c7b226964223a2230316132616665382d323663332d376161312d393264642d343435303430616431353734222c22656e64706f696e745f6964223a2265705f3031613261666538313334613762323938383937303866373531663530663132222c22636f6e73756d6572223a2272656c6179227d2c7b226964223a2230316132616665382d323663332d376161312d393264642d343435303431326534663735222c22656e64706f696e745f6964223a2265705f3031613261666538313537323739313038396130383461326133623564323961222c22636f6e73756d6572223a226e6f6e65227d2c7b226964223a2230316132616665382d323663332d376161312d393264642d343435303430396236663062222c22656e64706f696e745f6964223a2265705f3031613261666538313436663764323061306364666330643961343964633532222c22636f6e73756d6572223a227374616e64617264227d2c7b226964223a2230316132616665382d323663332d376161312d393264642d343435303035343862376634222c22656e64706f696e745f6964223a2265705f3031613261666538313463313730636539653734386136633131363065306132222c22636f6e73756d6572223a22737472697065227d2c7b226964223a2230316132616665382d323663332d376161312d393264642d343435303039326134393736222c22656e64706f696e745f6964223a2265705f3031613261666538313631393735383439393736613531313566333532396632222c22636f6e73756d6572223a22637573746f6d697a6564227d2c7b226964223a2230316132616665382d323663332d376161312d393264642d343435303936633530646165222c22656e64706f696e745f6964223a2265705f3031613261666538313564333763306562376135623333363864373436313064222c22636f6e73756d6572223a227374616e646172642d726f746174696e67227d2c7b226964223a2230316132616665382d323663332d376161312d393264642d343435303063383532383463222c22656e64706f696e745f6964223a2265705f3031613261666538313531313733343538313737363231373937616561333430222c22636f6e73756d6572223a22676974687562227d2c7b226964223a2230316132616665382d323663332d376161312d393264642d343435303139363232623139222c22656e64706f696e745f6964223a2265705f3031613261666538313566643734663762356635396462313130663135393035222c22636f6e73756d6572223a227374726970652d726f746174696e67227d5d7d', '2026-12-27 01:12:36.80507+00');
INSERT INTO public.idempotency_keys VALUES ('acct_default', 'key:ops', 'cloudevent-d28070388cce440c0b4df7b165496ac6113d5b8fb9b8db35a068356942a4eac2', '\xc5e28f187b650497d79e1130815dcaa02c3d988b2b60dac901319f3078cbe37a', '01a2afe8-2703-7ed2-a9a1-6808065302e8', '2026-12-26', '\x7b22726563656970745f6964223a227263705f3031613261666538323730333765643261396131363830383036353330326538222c226576656e745f6964223a2263652d31222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32365430313a31323a33362e3836375a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132616665382d323730332d376564322d613961312d363830383338353663616432222c22656e64706f696e745f6964223a2265705f3031613261666538313334613762323938383937303866373531663530663132222c22636f6e73756d6572223a2272656c6179227d2c7b226964223a2230316132616665382d323730332d376564322d613961312d363830383533646666623234222c22656e64706f696e745f6964223a2265705f3031613261666538313537323739313038396130383461326133623564323961222c22636f6e73756d6572223a226e6f6e65227d2c7b226964223a2230316132616665382d323730332d376564322d613961312d363830386464353161656266222c22656e64706f696e745f6964223a2265705f3031613261666538313436663764323061306364666330643961343964633532222c22636f6e73756d6572223a227374616e64617264227d2c7b226964223a2230316132616665382d323730332d376564322d613961312d363830383033373238303266222c22656e64706f696e745f6964223a2265705f3031613261666538313463313730636539653734386136633131363065306132222c22636f6e73756d6572223a22737472697065227d2c7b226964223a2230316132616665382d323730332d376564322d613961312d363830383439613365343633222c22656e64706f696e745f6964223a2265705f3031613261666538313531313733343538313737363231373937616561333430222c22636f6e73756d6572223a22676974687562227d5d7d', '2026-12-27 01:12:36.867974+00');
INSERT INTO public.idempotency_keys VALUES ('acct_acme', 'operator:ops', 'order-2', '\x822d298be4f416833530f7654f9d7a04477ebc55bcf189a05a50a85bed1abd61', '01a2afe8-2725-7ab3-924c-d905acecd0e6', '2026-12-26', '\x7b22726563656970745f6964223a227263705f3031613261666538323732353761623339323463643930356163656364306536222c226576656e745f6964223a226f726465722d32222c226a6f75726e616c5f706f73223a22', '\x222c2272656365697665645f6174223a22323032362d31322d32365430313a31323a33362e3930315a222c226475726162696c697479223a7b22636f6e6669726d6564223a312c226f66223a317d2c2264656c69766572696573223a5b7b226964223a2230316132616665382d323732352d376162332d393234632d643930353836343438616365222c22656e64706f696e745f6964223a2265705f3031613261666538313637323739353938313130626331386230316462313531222c22636f6e73756d6572223a2261636d652d6c6564676572227d5d7d', '2026-12-27 01:12:36.90628+00');

INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-19e4-745d-9572-00eb44c733d4', 6, 1, 'acct_default', 'billing', 'signed-1', 'refund.issued', NULL, '2026-12-26 01:12:33.508183+00', 'application/json', '\x7b2274797065223a2022726566756e642e697373756564227d', '\x0634cf0878c1bc686ef089b33acab1d01ba2f9e006f7fd51a89f8ecbd384cf1f', NULL, 0, 67059, 67140, '2026-12-26 01:12:33.662577+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', 6, 2, 'acct_default', 'key:ops', 'order-1', 'order.paid', NULL, '2026-12-26 01:12:33.825314+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 257, 290, '2026-12-26 01:12:33.827242+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-1bf2-7342-83a0-5ad3190b4726', 7, 1, 'acct_acme', 'operator:ops', 'evt_01a2afe81bf2734283a05ad3190b4726', 'invoice.paid', 'invoice.paid/v1', '2026-12-26 01:12:34.03431+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 23567, 23628, '2026-12-26 01:12:34.059273+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-1c6d-77bd-8e11-50dc27144c10', 6, 3, 'acct_default', 'key:ops', 'evt_01a2afe81c6d77bd8e1150dc27144c10', 'alert.raised', NULL, '2026-12-26 01:12:34.157641+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 8623, 8695, '2026-12-26 01:12:34.167753+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-1d12-7987-9e41-7610f512d294', 6, 4, 'acct_default', 'key:ops', 'evt_01a2afe81d1279879e417610f512d294', 'redriven.event', NULL, '2026-12-26 01:12:34.322629+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 257, 301, '2026-12-26 01:12:34.333103+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-1e81-7c68-831f-7f6ca6d61b01', 6, 5, 'acct_default', 'key:ops', 'evt_01a2afe81e817c68831f7f6ca6d61b01', 'discarded.event', NULL, '2026-12-26 01:12:34.689609+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 264, 304, '2026-12-26 01:12:34.702139+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-1f68-7eb5-a13c-8749f7bbff73', 6, 6, 'acct_default', 'key:ops', 'evt_01a2afe81f687eb5a13c8749f7bbff73', 'exhausted.event', NULL, '2026-12-26 01:12:34.920181+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 452, 493, '2026-12-26 01:12:34.923019+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-2024-751a-b48e-9d77a3d5e47a', 6, 7, 'acct_default', 'key:ops', 'evt_01a2afe82024751ab48e9d77a3d5e47a', 'nobody.subscribed', NULL, '2026-12-26 01:12:35.108691+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 7531, 7622, '2026-12-26 01:12:35.121689+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-2075-7048-87f6-936860828d16', 6, 8, 'acct_default', 'key:ops', 'evt_01a2afe82075704887f6936860828d16', 'rejected.event', NULL, '2026-12-26 01:12:35.189377+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 3244, 3314, '2026-12-26 01:12:35.201286+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-2167-76d6-9c87-7242719cc107', 6, 9, 'acct_default', 'key:ops', 'evt_01a2afe8216776d69c877242719cc107', 'removed.event', NULL, '2026-12-26 01:12:35.431377+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 218, 258, '2026-12-26 01:12:35.464398+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-22bb-7fb9-9724-967544dc74db', 6, 10, 'acct_default', 'key:ops', 'evt_01a2afe822bb7fb99724967544dc74db', 'stays-paused.event', NULL, '2026-12-26 01:12:35.771504+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 13180, 13252, '2026-12-26 01:12:35.794722+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-2328-79b3-bba4-9b25e171128b', 6, 11, 'acct_default', 'key:ops', 'evt_01a2afe8232879b3bba49b25e171128b', 'paused.event', NULL, '2026-12-26 01:12:35.880677+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 133, 158, '2026-12-26 01:12:35.883258+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-2398-77cd-9a22-9577b088b1c2', 6, 12, 'acct_default', 'key:ops', 'evt_01a2afe8239877cd9a229577b088b1c2', 'disabled.event', NULL, '2026-12-26 01:12:35.992705+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 158, 184, '2026-12-26 01:12:35.999022+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-2414-701f-b122-341ac4f1a47b', 6, 13, 'acct_default', 'key:ops', 'evt_01a2afe82414701fb122341ac4f1a47b', 'disabled.event', NULL, '2026-12-26 01:12:36.11668+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 162, 191, '2026-12-26 01:12:36.125197+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-247b-705e-804d-c0a6d45d7981', 6, 14, 'acct_default', 'key:ops', 'evt_01a2afe8247b705e804dc0a6d45d7981', 'retrying.event', NULL, '2026-12-26 01:12:36.219515+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 188, 280, '2026-12-26 01:12:36.23617+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-253a-7e67-8ba2-4b555db6769c', 6, 15, 'acct_default', 'key:ops', 'evt_01a2afe8253a7e678ba24b555db6769c', 'explicit-ack.event', NULL, '2026-12-26 01:12:36.410593+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 172, 208, '2026-12-26 01:12:36.41712+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-25c3-7694-b23e-6b49a72874eb', 6, 16, 'acct_default', 'key:ops', 'evt_01a2afe825c37694b23e6b49a72874eb', 'in-flight.event', NULL, '2026-12-26 01:12:36.547523+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', NULL, 0, 164, 202, '2026-12-26 01:12:36.554815+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-26c3-7aa1-92dd-44502263f3b5', 6, 17, 'acct_default', 'key:ops', 'order-2', 'order.paid', NULL, '2026-12-26 01:12:36.803975+00', 'application/json', '\x7b22746f74616c223a20312e302c2020226e616d65223a20225a6fc3ab205c7530306539227d', '\x52b240caf5aac076c7972ab9802907d3cddfc9385f8ce147c7c5c54e81e7b589', NULL, 0, 348, 388, '2026-12-26 01:12:36.806181+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-26dc-79d7-bb78-7ef13b1b6518', 6, 18, 'acct_default', 'key:ops', 'evt_01a2afe826dc79d7bb787ef13b1b6518', 'order.scanned', NULL, '2026-12-26 01:12:36.828722+00', 'application/octet-stream', '\x000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f404142434445464748494a4b4c4d4e4f505152535455565758595a5b5c5d5e5f606162636465666768696a6b6c6d6e6f707172737475767778797a7b7c7d7e7f808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9fa0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2b3b4b5b6b7b8b9babbbcbdbebfc0c1c2c3c4c5c6c7c8c9cacbcccdcecfd0d1d2d3d4d5d6d7d8d9dadbdcdddedfe0e1e2e3e4e5e6e7e8e9eaebecedeeeff0f1f2f3f4f5f6f7f8f9fafbfcfdfeff', '\x40aff2e9d2d8922e47afd4648e6967497158785fbd1da870e7110266bf944880', NULL, 0, 7944, 8016, '2026-12-26 01:12:36.838172+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-2703-7ed2-a9a1-6808065302e8', 6, 19, 'acct_default', 'key:ops', 'ce-1', 'order.shipped', NULL, '2026-12-26 01:12:36.867046+00', 'application/json', '\x7b226e223a20317d', '\xe5d5f7c1d225fd6b13623ebb1b5b9d075c705659f81868b1e37005a0923b0346', '[["traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"], ["tracestate", "shop=1"], ["ce-specversion", "1.0"], ["ce-id", "ce-1"], ["ce-source", "/shop"], ["ce-type", "order.shipped"]]', 0, 331, 363, '2026-12-26 01:12:36.868908+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-2725-7ab3-924c-d905acecd0e6', 7, 2, 'acct_acme', 'operator:ops', 'order-2', 'invoice.paid', 'invoice.paid/v2', '2026-12-26 01:12:36.901984+00', 'application/json', '\x7b22616d6f756e74223a202231322e3030227d', '\xbff6eccb881465fdb5155e6b75552baa261c176269541a726c877f26fa8d634b', NULL, 0, 3712, 3773, '2026-12-26 01:12:36.907055+00');
INSERT INTO public.journal_20261226 VALUES ('2026-12-26', '01a2afe8-2749-72c3-bf40-024d389f99cd', 6, 20, 'acct_default', 'key:ops', 'evt_01a2afe8274972c3bf40024d389f99cd', 'alert.raised', NULL, '2026-12-26 01:12:36.937253+00', 'application/json', '\x7b2274657874223a202270656e64696e672d636861742d6d657373616765227d', '\x05a5f33396ee96a8aad75e56e260c69bc5c09202c13cc479456035f72add2668', NULL, 0, 149, 174, '2026-12-26 01:12:36.9384+00');















INSERT INTO public.journal_heads VALUES (0, 1);
INSERT INTO public.journal_heads VALUES (1, 1);
INSERT INTO public.journal_heads VALUES (2, 1);
INSERT INTO public.journal_heads VALUES (3, 1);
INSERT INTO public.journal_heads VALUES (4, 1);
INSERT INTO public.journal_heads VALUES (5, 1);
INSERT INTO public.journal_heads VALUES (8, 1);
INSERT INTO public.journal_heads VALUES (9, 1);
INSERT INTO public.journal_heads VALUES (10, 1);
INSERT INTO public.journal_heads VALUES (11, 1);
INSERT INTO public.journal_heads VALUES (12, 1);
INSERT INTO public.journal_heads VALUES (13, 1);
INSERT INTO public.journal_heads VALUES (14, 1);
INSERT INTO public.journal_heads VALUES (15, 1);
INSERT INTO public.journal_heads VALUES (6, 21);
INSERT INTO public.journal_heads VALUES (7, 3);
INSERT INTO public.key_marks VALUES ('\x67414141414142724c78523068733554596461465656543874555a435f4149617764474c4234597033645234753747776850316e576a486a767a427735465f5547333277482d684d32612d694c6630617a724b31617a52333448574d526a435244673d3d', '2026-12-26 01:12:20.272549+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3', NULL);
INSERT INTO public.keys VALUES ('01a2afe7-e5f3-78ae-8f2d-d2403788626f', 'acct_default', 'ops', '{operator}', NULL, '\x14cde6c9d4145523e71c91f10af64d99e0fb085b1af5b01ddbe51541717ae3b5', '2026-12-26 01:12:20.329055+00', NULL);
INSERT INTO public.keys VALUES ('01a2afe8-1716-7719-9052-06673623b819', 'acct_default', 'admin', '{admin}', NULL, '\x8b99d045a7468428c880a361f7898751fcf1b511a7af28f7550d09ce358791ca', '2026-12-26 01:12:32.792426+00', NULL);
INSERT INTO public.keys VALUES ('01a2afe8-1747-780d-8e80-a9c08c3bf2d3', 'acct_default', 'reader', '{read}', NULL, '\x9701729ba80274675df2ec75acd2a5002483f627573f703ee888f97920152449', '2026-12-26 01:12:32.840162+00', NULL);
INSERT INTO public.keys VALUES ('01a2afe8-1765-7193-a723-973ed3daf7dd', 'acct_default', 'revoked', '{ingest}', NULL, '\x66229c186aecd37d66927a01116eac0ab6f5fa23ec315a1a2f664677ba7696ac', '2026-12-26 01:12:32.869477+00', '2026-12-26 01:12:32.89737+00');
INSERT INTO public.keys VALUES ('01a2afe8-17a1-7fc9-9673-eb4d25c46703', 'acct_default', 'shop', '{ingest}', NULL, '\x839c42a672ca40bbb4a621d0d7e3bfaf169a7a408f5d6d62dc5b78afafafb883', '2026-12-26 01:12:32.931631+00', NULL);
INSERT INTO public.keys VALUES ('01a2afe8-17ce-756d-a156-9c0947fa24bb', 'acct_acme', 'acme', '{admin}', NULL, '\xa0719fcecd85b8063270e15b7cd645f9d08d0be3ac8a00a27701dfbbaba62e21', '2026-12-26 01:12:32.974364+00', NULL);
INSERT INTO public.keys VALUES ('01a2afe8-1948-7254-8cb0-8f9743151212', 'acct_acme', 'erp', '{ingest}', '01a2afe8-1914-799d-b7e9-df8da9712ef5', '\x562e6b3c5590231b6de2747806b3af49ebebe11965d853b931c252e162f00e9b', '2026-12-26 01:12:33.353907+00', NULL);
INSERT INTO public.last_verification VALUES (true, '2026-12-26 01:12:41.457819+00', true, 22, 0, 0);

INSERT INTO public.open_receipt_days VALUES ('', '2026-12-26', '{NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,0,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL,NULL}');
INSERT INTO public.past_generations VALUES ('01a2afe8-1d12-7987-9e41-7610a8a4f771', 0, '2026-12-26 01:12:34.481498+00', NULL, '2026-12-26 01:12:34.416248+00', true);

INSERT INTO public.receipts VALUES ('01a2afe8-19e4-745d-9572-00eb44c733d4', 'acct_default', '2026-12-26', 'signed-1', 'refund.issued', 16, 1, 1, 0, false, NULL, 'delivered', '2026-12-26 01:12:33.762523+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-1b21-7da3-ae26-4fd69d8f0a8f', 'acct_default', '2026-12-26', 'order-1', 'order.paid', 16, 9, 9, 0, false, NULL, 'delivered', '2026-12-26 01:12:33.946439+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-1bf2-7342-83a0-5ad3190b4726', 'acct_acme', '2026-12-26', 'evt_01a2afe81bf2734283a05ad3190b4726', 'invoice.paid', 16, 1, 1, 0, false, NULL, 'delivered', '2026-12-26 01:12:34.103236+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-1c6d-77bd-8e11-50dc27144c10', 'acct_default', '2026-12-26', 'evt_01a2afe81c6d77bd8e1150dc27144c10', 'alert.raised', 16, 2, 2, 0, false, NULL, 'delivered', '2026-12-26 01:12:34.21882+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-1d12-7987-9e41-7610f512d294', 'acct_default', '2026-12-26', 'evt_01a2afe81d1279879e417610f512d294', 'redriven.event', 17, 1, 1, 0, true, NULL, 'delivered_after_redrive', '2026-12-26 01:12:34.626698+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-1e81-7c68-831f-7f6ca6d61b01', 'acct_default', '2026-12-26', 'evt_01a2afe81e817c68831f7f6ca6d61b01', 'discarded.event', 18, 1, 0, 1, false, NULL, 'closed_incomplete', '2026-12-26 01:12:34.844636+00', NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-1f68-7eb5-a13c-8749f7bbff73', 'acct_default', '2026-12-26', 'evt_01a2afe81f687eb5a13c8749f7bbff73', 'exhausted.event', 19, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-2024-751a-b48e-9d77a3d5e47a', 'acct_default', '2026-12-26', 'evt_01a2afe82024751ab48e9d77a3d5e47a', 'nobody.subscribed', 19, 0, 0, 0, false, 'no_route', NULL, NULL, '2026-12-26 01:12:35.120441+00', NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-2075-7048-87f6-936860828d16', 'acct_default', '2026-12-26', 'evt_01a2afe82075704887f6936860828d16', 'rejected.event', 20, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-2167-76d6-9c87-7242719cc107', 'acct_default', '2026-12-26', 'evt_01a2afe8216776d69c877242719cc107', 'removed.event', 21, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-22bb-7fb9-9724-967544dc74db', 'acct_default', '2026-12-26', 'evt_01a2afe822bb7fb99724967544dc74db', 'stays-paused.event', 23, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-2328-79b3-bba4-9b25e171128b', 'acct_default', '2026-12-26', 'evt_01a2afe8232879b3bba49b25e171128b', 'paused.event', 24, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-2398-77cd-9a22-9577b088b1c2', 'acct_default', '2026-12-26', 'evt_01a2afe8239877cd9a229577b088b1c2', 'disabled.event', 25, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-2414-701f-b122-341ac4f1a47b', 'acct_default', '2026-12-26', 'evt_01a2afe82414701fb122341ac4f1a47b', 'disabled.event', 25, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-247b-705e-804d-c0a6d45d7981', 'acct_default', '2026-12-26', 'evt_01a2afe8247b705e804dc0a6d45d7981', 'retrying.event', 26, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-253a-7e67-8ba2-4b555db6769c', 'acct_default', '2026-12-26', 'evt_01a2afe8253a7e678ba24b555db6769c', 'explicit-ack.event', 27, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-25c3-7694-b23e-6b49a72874eb', 'acct_default', '2026-12-26', 'evt_01a2afe825c37694b23e6b49a72874eb', 'in-flight.event', 28, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-26c3-7aa1-92dd-44502263f3b5', 'acct_default', '2026-12-26', 'order-2', 'order.paid', 28, 9, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-26dc-79d7-bb78-7ef13b1b6518', 'acct_default', '2026-12-26', 'evt_01a2afe826dc79d7bb787ef13b1b6518', 'order.scanned', 28, 5, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-2703-7ed2-a9a1-6808065302e8', 'acct_default', '2026-12-26', 'ce-1', 'order.shipped', 28, 5, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-2725-7ab3-924c-d905acecd0e6', 'acct_acme', '2026-12-26', 'order-2', 'invoice.paid', 28, 1, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.receipts VALUES ('01a2afe8-2749-72c3-bf40-024d389f99cd', 'acct_default', '2026-12-26', 'evt_01a2afe8274972c3bf40024d389f99cd', 'alert.raised', 28, 2, 0, 0, false, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.request_keys VALUES ('acct_default', 'r-1', '\x382bfe3e6c9b59632fdfc7efcd3135e505341b03c89be8e8f24c3d4906fbc3b0', 202, '\x7b226472795f72756e223a66616c73652c22636f756e74223a312c226d6f7265223a66616c73652c226e6578745f637572736f72223a6e756c6c2c2261735f6f66223a22323032362d31322d32365430313a31323a33342e3438325a227d', '2026-12-27 01:12:34.481498+00');
INSERT INTO public.rule_changes VALUES (2, '01a2afe8-134a-7b29-8897-08f751f50f12', '70032f67-19fe-49c3-90f5-ffb3b4a24330');
INSERT INTO public.rule_changes VALUES (3, '01a2afe8-146f-7d20-a0cd-fc0d9a49dc52', '6744c180-3162-411c-bb32-31a3117c86fe');
INSERT INTO public.rule_changes VALUES (4, '01a2afe8-14c1-70ce-9e74-8a6c1160e0a2', '32564850-8984-472f-8b46-fca020c578d8');
INSERT INTO public.rule_changes VALUES (5, '01a2afe8-1511-7345-8177-621797aea340', 'bfb06366-5f5e-435f-b631-8faf5a3fac7b');
INSERT INTO public.rule_changes VALUES (6, '01a2afe8-1572-7910-89a0-84a2a3b5d29a', 'f61cbe81-ebc0-49f5-9a64-0d346e72ec35');
INSERT INTO public.rule_changes VALUES (7, '01a2afe8-15a9-75f5-aebd-f55af458cdb0', '21eb745d-f66c-4e25-a19e-4ece6530afe9');
INSERT INTO public.rule_changes VALUES (8, '01a2afe8-15d3-7c0e-b7a5-b3368d74610d', '10064174-cb9a-4b18-b206-48897c67f235');
INSERT INTO public.rule_changes VALUES (9, '01a2afe8-15fd-74f7-b5f5-9db110f15905', '1271b533-976d-4206-aac6-8235dd6efced');
INSERT INTO public.rule_changes VALUES (10, '01a2afe8-1619-7584-9976-a5115f3529f2', 'a2e91a8d-5f25-469d-a725-e365630c87b3');
INSERT INTO public.rule_changes VALUES (11, '01a2afe8-1619-7584-9976-a5115f3529f2', 'f17059b0-04e7-4511-8f28-5dd9f35f3d17');
INSERT INTO public.rule_changes VALUES (12, '01a2afe8-1672-7959-8110-bc18b01db151', '84ffa372-400e-4d75-ac42-ec4dc74b2dc8');
INSERT INTO public.rule_changes VALUES (13, '01a2afe8-1693-7a72-810f-5561e1b76440', '02e4ba74-cc77-48e5-ae94-0df4aa7b0a0a');
INSERT INTO public.rule_changes VALUES (14, '01a2afe8-16b4-7a0d-affc-bd55c20b1b89', '648811b3-d641-42bf-b39e-c2d47a546088');
INSERT INTO public.rule_changes VALUES (15, '01a2afe8-16d5-798d-bdd2-66e8c8fb4967', '875473a7-c3fc-4f97-867e-c81df8cec360');
INSERT INTO public.rule_changes VALUES (16, '01a2afe8-16ed-7cda-aebf-5d013b21b902', 'd86ec3fb-f09e-4c7c-9f2d-3a9833a07bfb');
INSERT INTO public.rule_changes VALUES (17, '01a2afe8-1cf1-77a9-a222-d697d274b2af', '0f14838a-8410-4177-8842-d248c85f5017');
INSERT INTO public.rule_changes VALUES (18, '01a2afe8-1e65-7d01-a53c-3269a5effa05', '26134d62-1856-43a1-b942-07dd97a4a3c5');
INSERT INTO public.rule_changes VALUES (19, '01a2afe8-1f3c-77f3-995d-caadfa3df9fc', 'a683c813-fe7b-42b1-8b4b-b91bc784d82f');
INSERT INTO public.rule_changes VALUES (20, '01a2afe8-2044-7e03-993a-fa01d4fee64a', 'aac88f48-0a69-4d39-b536-601edc7f0860');
INSERT INTO public.rule_changes VALUES (21, '01a2afe8-2119-79e0-b4dd-2f2ff07bcf0c', '8b913b4e-6ce0-4e9d-b92e-3a2ab682cd2b');
INSERT INTO public.rule_changes VALUES (22, '01a2afe8-2119-79e0-b4dd-2f2ff07bcf0c', 'a1d4d4a9-45b7-40e1-aca4-4c83aa419f2d');
INSERT INTO public.rule_changes VALUES (23, '01a2afe8-21db-79ee-a0cd-ef11f9f75c00', '83e1d0a6-07b4-4419-89e1-a9c76e7a3708');
INSERT INTO public.rule_changes VALUES (24, '01a2afe8-22f4-7cb9-a9ed-bf695db34661', '787a5086-f27d-481a-9f99-b267780146ba');
INSERT INTO public.rule_changes VALUES (25, '01a2afe8-237b-7b3e-a961-37a07f03a3ba', '8fc2a3b8-4bd5-468f-8b39-9879c1cefc64');
INSERT INTO public.rule_changes VALUES (26, '01a2afe8-2458-7f9c-898f-7baf2391759d', '492d35a4-adef-4b0b-aff7-accb1a6c1991');
INSERT INTO public.rule_changes VALUES (27, '01a2afe8-252b-7af6-9f42-e56e6803f45c', 'a91a6100-7586-43cb-b118-c7cdac980265');
INSERT INTO public.rule_changes VALUES (28, '01a2afe8-25b5-7aed-a21e-146e8c924e44', '0698542d-ec54-4fea-a27b-583738ceda7b');
INSERT INTO public.schema_migrations VALUES (1, '0001_tables', '\x661e493845de96b1ab00127a6913f31a8507d21b88023037b89e523c2a796635', '2026-12-26 01:12:18.134182+00');
INSERT INTO public.schema_migrations VALUES (2, '0002_append', '\x9f4ccb7eb3077261e5e75e542c4d7c0df58573a05af00e76d6f945d0f282bc74', '2026-12-26 01:12:18.391478+00');
INSERT INTO public.schema_migrations VALUES (3, '0003_record', '\x5691f321783588863adda0dd2cd0f5890ddd99576f066c0dd7cd784a2ad0cc3a', '2026-12-26 01:12:18.402825+00');
INSERT INTO public.schema_migrations VALUES (4, '0004_record_again', '\x12dd49be3320e949e030fb53edea427b68a20f7d0e365a7a8499c87bb975ac93', '2026-12-26 01:12:18.413405+00');
INSERT INTO public.schema_migrations VALUES (5, '0005_key_marks', '\x7267d8baa50c40db132df5594f7dd433637f40f00cbaec3babb3d35d4174b007', '2026-12-26 01:12:18.434739+00');
INSERT INTO public.schema_migrations VALUES (6, '0006_history', '\x31a0e0294000da0a3ba791de8f34d88fa688a482ebe8c307dc5bfdce5ce7b817', '2026-12-26 01:12:18.439581+00');
INSERT INTO public.schema_migrations VALUES (7, '0007_dead_letters', '\x0ba0b2da55183941b648fa5bd86e5b1a6fdfe869799b000ec0954f20f7f7e989', '2026-12-26 01:12:18.469546+00');
INSERT INTO public.schema_migrations VALUES (8, '0008_journal_numbers', '\x0f714dd4c5b0475670ac977e56ef8872718fb088eccc48abd058f233aca9f4a8', '2026-12-26 01:12:18.477042+00');
INSERT INTO public.schema_migrations VALUES (9, '0009_stranded_days', '\x80a5ffe9acb8846d43fd1409d305e2c16afd1a90a2b84069e98350964690dd66', '2026-12-26 01:12:18.535051+00');
INSERT INTO public.schema_migrations VALUES (10, '0010_room_for_closing', '\xd188c620bff14a74c4cee97764689a3d683413e34a67ed679f32a777e3dbf0b7', '2026-12-26 01:12:18.539989+00');
INSERT INTO public.schema_migrations VALUES (11, '0011_routed_at', '\x62faf907b7835d4989ef94cc117bd43a07c9403c837edb2da1445b7da47f4482', '2026-12-26 01:12:18.544742+00');
INSERT INTO public.schema_migrations VALUES (12, '0012_verification', '\x2c0138874f7fb3d8b0730e539daada2699de19b15b0612dbe67990a7fae395a2', '2026-12-26 01:12:18.546421+00');
INSERT INTO public.schema_migrations VALUES (13, '0013_quorum', '\xb2d1ec23040e6febd2b2185b74d7d06c0232dc7b9dbd091598a2f9d3d5708ffb', '2026-12-26 01:12:18.553117+00');
INSERT INTO public.schema_migrations VALUES (14, '0014_gates', '\x24c5a02f088b0d5bab1605fec4dfd99a197627081b930483c0f2a9e268a8ec61', '2026-12-26 01:12:18.563875+00');
INSERT INTO public.schema_migrations VALUES (15, '0015_shown_lanes', '\xc3da1bf19ec38472b0a3c6ab6a1d9e1ac79c9e75eaf995c190c42dd9cd53c701', '2026-12-26 01:12:18.572385+00');
INSERT INTO public.schema_migrations VALUES (16, '0016_clocks_set_back', '\xbaf8af3f9b01804f62f1a41f31a0efcb41e0c6ad3668968171aea5bb2e3a4c82', '2026-12-26 01:12:18.575575+00');
INSERT INTO public.schema_migrations VALUES (17, '0017_full_lanes', '\x5bf88820fc7d90886382ee31fde425acbaa9d8abc9342bb9e6cf4a127fa3e47a', '2026-12-26 01:12:18.576541+00');
INSERT INTO public.schema_migrations VALUES (18, '0018_senders', '\xb1a7dbd95c36f2c749459103c3b20bd5fbea436ddfc5abb537232479cdba8a00', '2026-12-26 01:12:18.585598+00');
INSERT INTO public.schema_migrations VALUES (19, '0019_acks', '\x770686e0d0f267671fb5c5222d2977b13c1c6ee26be6fee78e6b017742a4369c', '2026-12-26 01:12:18.59996+00');
INSERT INTO public.schema_migrations VALUES (20, '0020_acked_while_sent', '\xaf2239bd54fc22c940b57031beabf5275ef6df3808c58c64ffdc92e33b93f0a9', '2026-12-26 01:12:18.606916+00');
INSERT INTO public.schema_migrations VALUES (21, '0021_answering', '\xf23ac5cc694dc8de867f57b4079f3c4245f9f9d3c40497a72d0d2e05a377124b', '2026-12-26 01:12:18.610339+00');
INSERT INTO public.schema_migrations VALUES (22, '0022_schemas', '\x77b2cf0c91f46c0662645bf89f970b39f488ae60285f4ea11b5d3e75d828bf7e', '2026-12-26 01:12:18.61649+00');
INSERT INTO public.schema_migrations VALUES (23, '0023_audit', '\x1c4ace3678c95660a1acd1649e225db3752e5acbd1bd0e38f323ce552505f0e5', '2026-12-26 01:12:18.62245+00');
INSERT INTO public.schema_migrations VALUES (24, '0024_sealing_keys', '\xee2ea3f1bec9bf4c56e0392b1e6f2ef5d6d2b52278e2a900e7c12d5fdd95ba36', '2026-12-26 01:12:18.632085+00');
INSERT INTO public.schema_migrations VALUES (25, '0025_retention', '\xf2ba2bbf79fc9dcf7a39d7556377b9d7262edeebcd26868588651ad46f6427f5', '2026-12-26 01:12:18.637165+00');
INSERT INTO public.schema_migrations VALUES (26, '0026_generations_on_demand', '\xefe1c3294044f8e2fbcb30fa9c33a298c3de9975cf10af70ca68e2004c5d4a6f', '2026-12-26 01:12:18.650632+00');
INSERT INTO public.schema_migrations VALUES (27, '0027_narrow_claims', '\x51becd51093cbafc7296e46d6e10548b83aefabdbf4181ac5c7c24864ebc7c33', '2026-12-26 01:12:18.656244+00');
INSERT INTO public.schema_migrations VALUES (28, '0028_forgotten_secrets', '\xfbe29072f06d7a75a6afa93ea4672195be23e3e772452f869ea7fe60adae4282', '2026-12-26 01:12:18.657461+00');
INSERT INTO public.schema_migrations VALUES (29, '0029_acks_of_expired', '\x31a48f9cc9ff92e59011de9cb3ce96762f4a90b5b3c8d5cac3316efaf1f06226', '2026-12-26 01:12:18.666359+00');
INSERT INTO public.schema_migrations VALUES (30, '0030_rule_changes', '\x5d07f2524cd34da4219a1bf584ea6fefc836512ced24c03c085948324a3efa55', '2026-12-26 01:12:18.669235+00');
INSERT INTO public.schema_migrations VALUES (31, '0031_removed_endpoints', '\xccad7c7b4134b3bd7ad372c7e6b37b1ac8bdc09af62e69c38ef7c14a3cafc70e', '2026-12-26 01:12:18.684436+00');
INSERT INTO public.schema_migrations VALUES (32, '0032_newest_state', '\x29538cd1e45b4a0b802b7c077a200e832d70d5b43f682b63e5e02d215de34b76', '2026-12-26 01:12:18.699545+00');
INSERT INTO public.schema_migrations VALUES (33, '0033_console_sessions', '\x2828f812469ff17dc56f084bd27df6c1a1c5f8b37f225a922e933d30e3eaaa71', '2026-12-26 01:12:18.704821+00');
INSERT INTO public.schema_migrations VALUES (34, '0034_dead_groups', '\xb0cc42a5d88d623f200bc4429386b97d598fdcec326639bf6b5ae32eaa391196', '2026-12-26 01:12:18.721442+00');
INSERT INTO public.schema_migrations VALUES (35, '0035_signals', '\xc36c78d2bcb7b2b58f9ecf3a14cc524473594cffd988a21ce1daa25a36a31242', '2026-12-26 01:12:18.725303+00');
INSERT INTO public.schema_migrations VALUES (36, '0036_groups_in_order', '\x3f47dee9806ef3b658bfb959936ee7d689626a6b53a5a8b6e904d29568d3d32e', '2026-12-26 01:12:18.761185+00');
INSERT INTO public.schema_migrations VALUES (37, '0037_days_of_signals', '\x57b677611c4259a0d4cfc69562fa4461c2a0f21e7b92e63ce231d832e73cc510', '2026-12-26 01:12:18.777689+00');
INSERT INTO public.schema_migrations VALUES (38, '0038_void_is_no_inflow', '\x057fde0e5d853eaabae874c2abd916d6cc05c8b8bd9eb651c7daca03aae27760', '2026-12-26 01:12:18.785179+00');
INSERT INTO public.schema_migrations VALUES (39, '0039_shown_removals', '\xb0ac85125f1ea49a00966b015d5122a7f1fe9f361fc7b17d5059066b15aa0766', '2026-12-26 01:12:18.792015+00');
INSERT INTO public.schema_migrations VALUES (40, '0040_troubled_deliveries', '\x937f38ab10cb861eebc4228750a371807807d102fd45eb86693ede04992dc572', '2026-12-26 01:12:18.802353+00');
INSERT INTO public.schema_migrations VALUES (41, '0041_one_ack_for_a_name', '\x313b23feb40541f6586c23d377bb2ef787eec96e34ca66a193d075642263b399', '2026-12-26 01:12:18.812741+00');
INSERT INTO public.schemas VALUES ('acct_acme', 'invoice.paid', 1, '\x7b2274797065223a226f626a656374227d', '2026-12-26 01:12:31.472512+00');
INSERT INTO public.schemas VALUES ('acct_acme', 'invoice.paid', 2, '\x7b227265717569726564223a5b22616d6f756e74225d7d', '2026-12-26 01:12:31.61413+00');
INSERT INTO public.schemas VALUES ('acct_acme', 'probe.sent', 1, '\x7b227265717569726564223a5b2270726f6265225d7d', '2026-12-26 01:12:31.736788+00');
INSERT INTO public.secrets VALUES ('01a2afe8-134a-7a17-a818-02b787ae0287', '\x67414141414142724c78525f4b62462d3876465330695f61457839654c7977414c7a4462692d56524a32336c78536e68775034454b58326c4b70443834516d347768747866524e4d4b722d61306b6d7051416b4535335174775f6768576c55717a4e6938584e4a6e584c4835724544357a6b4e6f57393357714d67476b644564385279465a58455439544f4b6e66362d48794d696e6842674d342d485249416165673d3d', '2026-12-26 01:12:31.82089+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-146f-714e-bde8-9a31935462b0', '\x67414141414142724c7853416d753270682d71436147616b354b3357725a4e6c786141567242485553555a714f717330796b6b3431775a7879503856624265466f75586172564e785f5f343541327a4f694b762d5171473931326e6f3264724e6e7031635f614c784e457650662d515f58536563517a547770616268633949314c765971626d7a3346457778416d5837315443564a585165346f6d4d515f386a78413d3d', '2026-12-26 01:12:32.112264+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-14c1-754f-9f42-7a2ea3b556aa', '\x67414141414142724c785341586f58445858654a34566b6f6752416a376b6369774f565a303847776d674a5f74573332382d5a7871584a466a4a435854312d557233496c32734f36655f31395348694830674d4d594b755f67554a2d4a6c4e664f61762d3841575f6c4b4d4674715f36512d706434513979346a64385055383670465850376432585475377176685758527833716242515f7330382d7247476977513d3d', '2026-12-26 01:12:32.194148+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1511-778b-a004-2e2e763480a3', '\x67414141414142724c7853417967644d7a4c6f70634c777576775561736b326150714938756a45336c424f67727269416853795839656830414c4e3966554770506f62555677596d3061705f6b3441375668664d496647344639705350714669466248785a51782d687634335a576d355453446147554e69465f7343704845444c52414a3165515570666846524b51542d4c6f76796e55756461584d3355485544413d3d', '2026-12-26 01:12:32.273908+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1572-7897-a6c3-fc7c396ceb8a', '\x67414141414142724c7853415157306f676b4749437363395f51443863476d4538415242436b53474e4b467a4e68355039433271524474427952373741494257504e324e436f566b356f776b4975564d7277626a566a345831326b6632504c552d46792d70356b5751346b334a57623538475638646d532d73496d38317533576350785166375371784e62715653724770346355457166784f5f31354a4f7a364c673d3d', '2026-12-26 01:12:32.370582+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-15a9-7cad-a7c3-f32773fb4952', '\x67414141414142724c7853413356777041344f6b6e30765238426a5477334d5857547146302d4b51363232586e585a334c427568334a4b6d53724b6334582d52616f4738722d4d6138737548547045647a335a6b484f4968694e495465365f426d746e66394339354949783834574b4b4f3637574a32356d49587075536f655032346a597467365a5875384c4e455f336269695444303451332d47362d33663773773d3d', '2026-12-26 01:12:32.426208+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-15d3-79fa-b2ee-75e7122e9bb4', '\x67414141414142724c7853415a4d63766c317351423245625769674a427a43566f53686f534d68516c74484c6a5a34675157724c647a6d366e38706f4b4b43786473716f504e35633466544844646d684c376d6435516a7162397079494b53324176466331504e5f5876515332302d55455a3045615a58546a6e5f6f7856574e575933614861776350306a48634d43353245334857654e56496547706845594c46513d3d', '2026-12-26 01:12:32.467544+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-15fd-7e49-9ce3-44b6e1aed3e7', '\x67414141414142724c78534152766a656a3376332d7a494b5a4c517a78716255565f7577736b54546b6c4d52545146434b4e6e55695058565550524d465f68764f3679556a4b3247563372513630467532376f7663357430794a684e466849706b77755071535557507478653856734472567444626933626777556455374f6c78764e6c59714d622d576f67784c616638726d4e47334c6c66745950365a573062513d3d', '2026-12-26 01:12:32.50931+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1619-7e64-acba-43ad8861de7f', '\x67414141414142724c78534150544a4852554b424261675a516766303671432d6c76354650736d6b7542774e54383769635466576c324452345636754f4231746c4a327a6d4c4e624d74316a5f70324367357761576e535f52336d632d5072636d6e662d5754644a6e787652597a6c44744d6470556d343d', '2026-12-26 01:12:32.540505+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1672-73d9-b648-275307b71f6f', '\x67414141414142724c7853414f5a64444f6f2d6c622d4559334d6f416c4c2d563774736f69326f30464b5051613541737672304b3731424d455371717a7753495f38774e762d4f515a714351636351664a7847766852554d65434f42746476494b36484c6f505a6946667a426e44484a2d4d2d30413851682d395a397a634f7246396957636d31763779362d7777576c55624b47425a6e75624f582d4c37356949673d3d', '2026-12-26 01:12:32.627184+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1693-76b8-bec0-84c29e8d3680', '\x67414141414142724c785341474b4c6c4b767377485a4271656363506e69396b42554155394f48326c6442356d5741384a494b35504b413754733266376872773034316f6e726750463531374149736b3679436552794436324e6473632d776b6c4a6141565251337463727071437069484b457a4a6a413d', '2026-12-26 01:12:32.662865+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-16b4-7120-a4f7-658aba828d59', '\x67414141414142724c78534131624d356234625557664f36322d464c6c7468702d326a39317548684a5a584351317357386a757161766a374e79556a6c657450786b726c433975613277384b4b4a627054597133736e6a775f6e375762326c6541526f732d4856356a783276414a69346f6f74413546553d', '2026-12-26 01:12:32.693119+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-16d5-7af8-8b43-0aad79b4f647', '\x67414141414142724c785341784b364262764a4451496e723058635467476656364b534b683263666e66386c5734394a5f65643272305071725955447977684b385530777758457748384b31516a51677a3735366b536d53496378654565555f4e3471626778646d5064443271384d79444c324a58667a5362616944795174393161464f78523550427a485943597a6a4b65676569424a596a37554c63504e566e513d3d', '2026-12-26 01:12:32.725717+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-16ed-7c56-80b3-87b9993e7661', '\x67414141414142724c7853416755727354455a73347056765f4f4b4b6c2d544f656e596978786e70383878456c427479326e486a5349692d6a506a50576576716d394834307a39496658584e5a7a4e62687a4e526632746555746b4b4c4e4a704641537362533665702d48704c313034324279476352356e7169545856336f7a7874476e41365064456a664267513834466c4b31664c594c7637786b6566466c47413d3d', '2026-12-26 01:12:32.752425+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1831-7a2c-b711-3d36968214d8', '\x67414141414142724c78534272544a6c6276595a74445f7256334379676a42616d486e4d4e7435674f54684d6e5530507879643567716d64475a72726a4f534b575f746d2d59313365616f615a5a70437432615639616b3550736e6c43544d69374d43685679444b3474347764755a4b447a676376695764462d327468706e4d4d2d5546726d4d5f363270516a3041303674313347385a63755f574a494e656d34673d3d', '2026-12-26 01:12:33.076455+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-18bd-741a-8f37-62a3ece1fb97', '\x67414141414142724c7853425a7249504c454b76686a48734949737a593374393754305773384c595761513841354e447a566550424239446c50415578584c416b41586c4c37794833466a305f7a384469593336662d45455955664561345731695439745531746a754d715546633842594f364f4d5f367651624c68645f685a683773417072625970797743674c6361356865546d573256626a6739565652774e513d3d', '2026-12-26 01:12:33.213309+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1914-77c0-93aa-ad82411e90a7', '\x67414141414142724c7853426a5a6e47326c6e76574c6d727773344b74796d78492d584b4973594c6830734934386e53454b4650444155694f644d5169384d42475a6661655645613848367634436e645053685759625f794566334d33314a43304d56414c34796d4b6f4c6776757354677442667958656e30306e61394c6573443565463556335972574e6c76774c724a4e5f6f5a68395f544a4862474a514e53773d3d', '2026-12-26 01:12:33.30131+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1cf1-7a1b-a372-dc6f87e33009', '\x67414141414142724c785343467157325136377a386d356b59617652497265415544613054797754434e747546665f6c3774497a393261323963416352764f484c4f594b4166795a7a4b7a4f676d36313537734b775f71396c61457a4b5857415643386f7a454a52506f74397978513974677256415665425a4d6c4f6a366f47386b5151674a322d4745447a5a6f4b7a3262546b62316a616651794e5f78556441773d3d', '2026-12-26 01:12:34.290131+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1e65-7fdb-834f-1aff06416663', '\x67414141414142724c78534361356d3178744e7838613658674e62416b3363784256344c766f534b6345594579645879596f773766754d73634d3951424b7636746a724a645574622d4e3247363141654f50737a72625a583252695f3647753954355a7049736f695a3574426c6a4d49516d4f67476877733973646a487835686862634c597a616f35496a44446169496e31753176356a4371516d6d6c542d7245513d3d', '2026-12-26 01:12:34.667284+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-1f3c-7f35-b9f9-b341da54d029', '\x67414141414142724c7853435f416f446b4e4b705932426b5a5f78747468714a486d654778667032304a4e735834696d413636455273335f3630764272695830476c324161377375516a416f51686741757562514a416c57715972384c573751784d6a4971684d365144712d546c6e717a684c69454b71713945374742575a5372644e73656c41516630596634754e426d6b3134523265696c7a72506963546d53673d3d', '2026-12-26 01:12:34.88444+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-2044-7fc5-93e8-5e08cc082c14', '\x67414141414142724c7853444b6554636a422d304133486155566f49517244645f6255494f6a42757644424f71373067736c7964686f3154542d535775462d6930345137747843666c6e4267373379667143514746796c6174375f47486379784a784733686361344559355f66564b653230496d344e46504553795474696f32714f2d55645a47524c436f544f3153583368734559624e464b34366c354d4e4756513d3d', '2026-12-26 01:12:35.141786+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-2119-73ac-a390-846349770a7a', '\x67414141414142724c785344746179447a6f55426b767a50376278514577705176713541494b685a6a465938416d2d343436624b4661587236523269524f5636575157494b415138495a5f474847416652746830506a5651664b70335f662d393570456e2d7677676f47536349583843487349706661596b496d6942644d58706d656a6e4e6864662d584b686239394d616666384d476a4a4a454c727a52376e6d673d3d', '2026-12-26 01:12:35.353966+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-21db-7eba-8b2e-b47bccbf2fac', '\x67414141414142724c7853442d4f7a4674393878446f444857616e54673446647078357559764d5a4f3467504c5047587a504858466f7a746f31786f426b635076333238625f53674273503564384d4737357357486c7242707870376333424c48516f63564f647633717932386549382d347646583930545237477873616f79386d33784e7270426556597737335843586130634a50783569615f6f507644526f773d3d', '2026-12-26 01:12:35.592436+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-22f4-7043-8d3f-affb9f2ea934', '\x67414141414142724c7853445471476d35696a61566a685477777a584c62464c3967574d68684d5f7a6d4632434c7a4e474153373975616d3162594874746576544b79746c384a323876546254786c694971303644447a62474e465249346139775651344a5a6f6c4c63624b58435f4c72636f6b785055695256556f637335784e424574316d337179337854635a74666e776834577a3633536c724e6a6c6d7874413d3d', '2026-12-26 01:12:35.829247+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-237b-75be-bb27-5acaa2a9f154', '\x67414141414142724c7853444e733569793869736850315443684174726d636d58476b7342654247335f58723158706e485666534476685a544b4761744d643757556267384d31423943555a61384b70594367565172374433526a3333575f4e444935774941473444724d2d723371644337366b716b5a444e395a6e4250324876493478616b5f4a3975336c464870536c7a47445a42576b70566e6e7059726135773d3d', '2026-12-26 01:12:35.964411+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-2458-7010-9adc-e9eecccec3a4', '\x67414141414142724c785345564f56556b746f6a51422d43506b567170514541514d36424344374d4b7a794463624c4e4f756b374473794863665932576344756e5a31626865322d4c7131695154714a727552536b476c725f4a6b55597075546b364a5562555368436c73724a73414c4b4f58795859725f324a314f595f3457395f566f61626446505558366d6d5468306e4d6b4f663868704574504a4d4e5742773d3d', '2026-12-26 01:12:36.192445+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-252b-7e80-90f6-8becbfacdec3', '\x67414141414142724c785345624553763178676e41777932636477335334334a4d35776e4b484b5f4d713232566d34362d79423131594862436b52425537776e7a61756a7a6c48595f2d4e657570542d454c6b326d314c6f344969534c4341566679325871764a74742d4978713275415a6c4d786138434d6f526f5f644543465a5041466e6865473551436d4e7072687a672d6b73794c6f4f742d593275387262413d3d', '2026-12-26 01:12:36.395497+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-25b5-747b-ae13-05778359b7db', '\x67414141414142724c7853456945313830737a3039597257794933734271734a6b714d394a5a6565512d6763754b7662315241632d72454e566976653050535a346174334532536839596241423449617a4f47495451714148777a345366434e335047727032414c546141535f5950703344303134644d6271306b342d3251625753566737476334776c566c6e4336555467426473395439513650654e6f4d5576413d3d', '2026-12-26 01:12:36.533302+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-2697-7d68-9478-9862d60ac503', '\x67414141414142724c78534564795656524a69347131447155732d7053517459635a4a6b784c793752526b554c544c426d5f66347a736552506b655a3641576d437761463347534d7478705939514746636232367876565676632d666e426a633956304d6272514f41343756692d632d5344313930444732597457436530395f5573624270696a4258354b794153486e79446149726b364651505733345a715174673d3d', '2026-12-26 01:12:36.760305+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-26aa-7d46-8bc2-7e99435a2d69', '\x67414141414142724c78534554416448466e5362646254493675445932502d4936665163565063594a53566b316a765261686b413364796a6752464d46457a6b5a3746707465446c5f59364b33305874374378464374466a5952746b77464e6c337866343676765156614c5047522d76376531725a58666935434a596a7142726f594c5139594e4a5639644a726c463971397537396d4b6e396b426c74454e6e37673d3d', '2026-12-26 01:12:36.778152+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.secrets VALUES ('01a2afe8-26ba-7dfe-85d5-067859c38eb2', '\x67414141414142724c78534571336e5a65446f57504d57685f4a317472375771764a756e595a59794930647132316d4d79543358766b2d506b4b3876723971776c70504679635642736632705f6b6c74485a4547336d366a6b313538554c4e664b3675463556774976684950515767596865524c596a6a73775a695748326f316a5241577a564648725462666f4b77662d3731584552726145764d5f3273495869673d3d', '2026-12-26 01:12:36.795028+00', '\xebb6cd76fa9f5d10b65da34f2af98fd3');
INSERT INTO public.signed_requests VALUES ('acct_default', 'billing', '\xbb99b191027d5184bd9330f9f5d693388e620dae9f92c7fa36bdaaf619f92c65', '\x53c52e5f6cc32d5c61aaa995afc77cfcadcef8072ab8763dd79f06ef9cf63e35', '2026-12-26 01:27:33.573215+00');
INSERT INTO public.sources VALUES ('00000000-0000-7000-8000-000000000000', 'anonymous', 'acct_default', '{}', NULL, '2026-12-26 01:12:18.134182+00', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2afe8-17f2-7c74-adee-dce732e1b640', 'till', 'acct_default', '{bearer}', NULL, '2026-12-26 01:12:33.010641+00', '\xeadd47e76e31bbf7a9ff948893f89242ce63319e3c1476db9b2c6895666b49ef', NULL, '\x1a10f9b81ceed103f44d8af54eda0d08da9aa879e02210f65d78fbcc4ee0f6fd', NULL, '2026-12-27 01:12:33.176659+00', NULL);
INSERT INTO public.sources VALUES ('01a2afe8-1831-7978-812a-c787f2075c99', 'billing', 'acct_default', '{hmac}', NULL, '2026-12-26 01:12:33.076455+00', NULL, '01a2afe8-18bd-741a-8f37-62a3ece1fb97', NULL, '01a2afe8-1831-7a2c-b711-3d36968214d8', '2026-12-27 01:12:33.213309+00', NULL);
INSERT INTO public.sources VALUES ('01a2afe8-185d-7924-87dd-d24c58cd4387', 'removed', 'acct_default', '{bearer}', NULL, '2026-12-26 01:12:33.117641+00', '\x3578295674083ab1585ef9d94949386b401f2232d57d7170356a4e39228197b6', NULL, NULL, NULL, NULL, '2026-12-26 01:12:33.265983+00');
INSERT INTO public.sources VALUES ('01a2afe8-1914-799d-b7e9-df8da9712ef5', 'acme-erp', 'acct_acme', '{bearer,hmac}', NULL, '2026-12-26 01:12:33.30131+00', '\x9ddd0f07fea2c505474d96e8e663f7451dbb517e614e1d86dc97dc182da80bfb', '01a2afe8-1914-77c0-93aa-ad82411e90a7', NULL, NULL, NULL, NULL);
INSERT INTO public.sources VALUES ('01a2afe8-197d-7bd1-ac91-97f5d1553c81', 'warehouse', 'acct_default', '{mtls}', 'warehouse.test', '2026-12-26 01:12:33.405965+00', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.tenants VALUES ('acct_default', 'default', 6, false, '2026-12-26 01:12:18.134182+00', NULL);
INSERT INTO public.tenants VALUES ('acct_acme', 'Acme Größe', 7, true, '2026-12-26 01:12:30.636895+00', NULL);
INSERT INTO public.tenants VALUES ('acct_removed', 'Removed', 8, false, '2026-12-26 01:12:30.729287+00', '2026-12-26 01:12:30.745282+00');
INSERT INTO public.versions VALUES (true, 28, 21, 5);
ALTER TABLE ONLY public.acks_counted
    ADD CONSTRAINT acks_counted_pkey PRIMARY KEY (tenant, at);
ALTER TABLE ONLY public.audit
    ADD CONSTRAINT audit_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.commit_days
    ADD CONSTRAINT commit_days_pkey PRIMARY KEY (day);
ALTER TABLE ONLY public.commit_minutes
    ADD CONSTRAINT commit_minutes_pkey PRIMARY KEY (minute);
ALTER TABLE ONLY public.console_sessions
    ADD CONSTRAINT console_sessions_pkey PRIMARY KEY (token_sha256);
ALTER TABLE ONLY public.dead_letter_days
    ADD CONSTRAINT dead_letter_days_pkey PRIMARY KEY (tenant, day, consumer);
ALTER TABLE ONLY public.dead_letter_minutes
    ADD CONSTRAINT dead_letter_minutes_pkey PRIMARY KEY (tenant, minute, consumer, reason);
ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.delivery_attempts
    ADD CONSTRAINT delivery_attempts_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.delivery_attempts_20261225
    ADD CONSTRAINT delivery_attempts_20261225_pkey PRIMARY KEY (delivery_id, at, lease_token);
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
ALTER TABLE ONLY public.delivery_attempts_default
    ADD CONSTRAINT delivery_attempts_default_pkey PRIMARY KEY (delivery_id, at, lease_token);
ALTER TABLE ONLY public.endpoint_state
    ADD CONSTRAINT endpoint_state_pkey PRIMARY KEY (endpoint_id, claimed_second);
ALTER TABLE ONLY public.endpoints
    ADD CONSTRAINT endpoints_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.heartbeats
    ADD CONSTRAINT heartbeats_pkey PRIMARY KEY (process);
ALTER TABLE ONLY public.idempotency_keys
    ADD CONSTRAINT idempotency_keys_pkey PRIMARY KEY (tenant, source, key);
ALTER TABLE ONLY public.journal
    ADD CONSTRAINT journal_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal_20261225
    ADD CONSTRAINT journal_20261225_partition_number_day_key UNIQUE (partition, number, day);
ALTER TABLE ONLY public.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20261225
    ADD CONSTRAINT journal_20261225_pkey PRIMARY KEY (day, receipt_id);
ALTER TABLE ONLY public.journal_20261226
    ADD CONSTRAINT journal_20261226_partition_number_day_key UNIQUE (partition, number, day);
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
ALTER TABLE ONLY public.past_generations
    ADD CONSTRAINT past_generations_pkey PRIMARY KEY (delivery_id, generation);
ALTER TABLE ONLY public.pruned_ranges
    ADD CONSTRAINT pruned_ranges_pkey PRIMARY KEY (day, partition, first);
ALTER TABLE ONLY public.receipts
    ADD CONSTRAINT receipts_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.request_keys
    ADD CONSTRAINT request_keys_pkey PRIMARY KEY (tenant, key);
ALTER TABLE ONLY public.rule_changes
    ADD CONSTRAINT rule_changes_pkey PRIMARY KEY (version);
ALTER TABLE ONLY public.schema_migrations
    ADD CONSTRAINT schema_migrations_pkey PRIMARY KEY (number);
ALTER TABLE ONLY public.schemas
    ADD CONSTRAINT schemas_pkey PRIMARY KEY (tenant, type, version);
ALTER TABLE ONLY public.secrets
    ADD CONSTRAINT secrets_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.signed_requests
    ADD CONSTRAINT signed_requests_pkey PRIMARY KEY (tenant, source, digest);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.tenants
    ADD CONSTRAINT tenants_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.versions
    ADD CONSTRAINT versions_pkey PRIMARY KEY (singleton);
CREATE INDEX acks_counted_at ON public.acks_counted USING btree (at);
CREATE INDEX audit_of_all ON public.audit USING btree (at, id);
CREATE INDEX audit_page ON public.audit USING btree (tenant, at, id);
CREATE INDEX console_sessions_expiry ON public.console_sessions USING btree (expires_at);
CREATE INDEX dead_letter_days_day ON public.dead_letter_days USING btree (day);
CREATE INDEX dead_letter_minutes_minute ON public.dead_letter_minutes USING btree (minute);
CREATE INDEX dead_letters_noted_tenant ON public.dead_letters_noted USING btree (tenant, at);
CREATE INDEX deliveries_dead ON public.deliveries USING btree (tenant, dead_at, id) INCLUDE (receipt_id, endpoint_id) WHERE ((status = 'dead'::public.delivery_status) AND (discarded_at IS NULL));
CREATE INDEX deliveries_dead_endpoint ON public.deliveries USING btree (endpoint_id, dead_at, id) INCLUDE (receipt_id, dead_reason) WHERE ((status = 'dead'::public.delivery_status) AND (discarded_at IS NULL));
CREATE INDEX deliveries_dead_group ON public.deliveries USING btree (tenant, endpoint_id, dead_reason, dead_at) WHERE ((status = 'dead'::public.delivery_status) AND (discarded_at IS NULL));
CREATE INDEX deliveries_dead_reason ON public.deliveries USING btree (tenant, dead_reason, dead_at, id) INCLUDE (receipt_id, endpoint_id) WHERE ((status = 'dead'::public.delivery_status) AND (discarded_at IS NULL));
CREATE INDEX deliveries_leased ON public.deliveries USING btree (lease_until) WHERE (status = 'in_flight'::public.delivery_status);
CREATE INDEX deliveries_of_endpoint ON public.deliveries USING btree (endpoint_id, status, id);
CREATE INDEX deliveries_owed ON public.deliveries USING btree (tenant, id) WHERE ((status = ANY (ARRAY['pending'::public.delivery_status, 'in_flight'::public.delivery_status, 'dead'::public.delivery_status])) AND (discarded_at IS NULL));
CREATE INDEX deliveries_pending ON public.deliveries USING btree (endpoint_id, due_at) WHERE (status = 'pending'::public.delivery_status);
CREATE INDEX deliveries_received ON public.deliveries USING btree (received_at) WHERE ((status = 'in_flight'::public.delivery_status) AND (received_at IS NOT NULL));
CREATE INDEX deliveries_troubled ON public.deliveries USING btree (endpoint_id, claimed_at) WHERE ((attempts > 1) OR ((attempts = 1) AND (status = ANY (ARRAY['pending'::public.delivery_status, 'dead'::public.delivery_status]))));
CREATE INDEX endpoint_state_breaker ON public.endpoint_state USING btree (endpoint_id) WHERE (breaker <> 'closed'::public.breaker_status);
CREATE INDEX endpoints_credential ON public.endpoints USING btree (credential) WHERE ((credential IS NOT NULL) AND (removed_at IS NULL));
CREATE INDEX endpoints_every_name ON public.endpoints USING btree (tenant, name);
CREATE UNIQUE INDEX endpoints_name ON public.endpoints USING btree (tenant, name) WHERE (removed_at IS NULL);
CREATE INDEX endpoints_page ON public.endpoints USING btree (tenant, id) WHERE (removed_at IS NULL);
CREATE INDEX endpoints_previous_secret ON public.endpoints USING btree (previous_secret_id) WHERE (previous_secret_id IS NOT NULL);
CREATE INDEX endpoints_removed ON public.endpoints USING btree (id) WHERE (removed_at IS NOT NULL);
CREATE INDEX endpoints_secret ON public.endpoints USING btree (secret_id);
CREATE INDEX idempotency_keys_expiry ON public.idempotency_keys USING btree (expires_at);
CREATE UNIQUE INDEX keys_name ON public.keys USING btree (tenant, name) WHERE (revoked_at IS NULL);
CREATE INDEX keys_page ON public.keys USING btree (tenant, id) WHERE (revoked_at IS NULL);
CREATE INDEX keys_source ON public.keys USING btree (source_id);
CREATE INDEX open_receipt_days_day ON public.open_receipt_days USING btree (day);
CREATE INDEX receipts_event ON public.receipts USING btree (tenant, event_id, id) WHERE (event_id <> ('evt_'::text || replace((id)::text, '-'::text, ''::text)));
CREATE INDEX receipts_page ON public.receipts USING btree (tenant, id);
CREATE INDEX receipts_type ON public.receipts USING btree (tenant, type, id);
CREATE INDEX receipts_unrouted ON public.receipts USING btree (tenant, unrouted_at, id) INCLUDE (type) WHERE (unrouted_at IS NOT NULL);
CREATE INDEX receipts_unrouted_page ON public.receipts USING btree (tenant, id) WHERE (unrouted_at IS NOT NULL);
CREATE INDEX request_keys_expiry ON public.request_keys USING btree (expires_at);
CREATE INDEX signed_requests_expiry ON public.signed_requests USING btree (expires_at);
CREATE UNIQUE INDEX sources_name ON public.sources USING btree (name) WHERE (removed_at IS NULL);
CREATE INDEX sources_page ON public.sources USING btree (tenant, id) WHERE (removed_at IS NULL);
CREATE INDEX sources_previous_secret ON public.sources USING btree (previous_secret_id) WHERE (previous_secret_id IS NOT NULL);
CREATE UNIQUE INDEX sources_secret ON public.sources USING btree (secret_sha256);
CREATE INDEX sources_secret_id ON public.sources USING btree (secret_id) WHERE (secret_id IS NOT NULL);
CREATE UNIQUE INDEX sources_subject ON public.sources USING btree (certificate_subject) WHERE (removed_at IS NULL);
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_20261225_pkey;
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
ALTER INDEX public.delivery_attempts_pkey ATTACH PARTITION public.delivery_attempts_default_pkey;
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_20261225_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_20261225_pkey;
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
ALTER INDEX public.journal_partition_number_day_key ATTACH PARTITION public.journal_default_partition_number_day_key;
ALTER INDEX public.journal_pkey ATTACH PARTITION public.journal_default_pkey;
CREATE TRIGGER a_dead_letter_is_noted AFTER UPDATE OF status ON public.deliveries FOR EACH ROW WHEN (((new.status = 'dead'::public.delivery_status) AND (old.status <> 'dead'::public.delivery_status))) EXECUTE FUNCTION public.note_dead_letter();
CREATE TRIGGER an_endpoint_has_one_state BEFORE INSERT ON public.endpoint_state FOR EACH ROW EXECUTE FUNCTION public.refuse_second_state();
CREATE TRIGGER an_unrouted_event_is_noted AFTER INSERT ON public.receipts FOR EACH ROW WHEN ((new.unrouted_at IS NOT NULL)) EXECUTE FUNCTION public.note_unrouted();
CREATE TRIGGER an_unrouted_event_is_noted_anew AFTER UPDATE OF void_at ON public.receipts FOR EACH ROW WHEN ((old.void_at IS DISTINCT FROM new.void_at)) EXECUTE FUNCTION public.note_unrouted_anew();
CREATE TRIGGER audit_is_appended_to BEFORE DELETE OR UPDATE OR TRUNCATE ON public.audit FOR EACH STATEMENT EXECUTE FUNCTION public.refuse_rewriting();
ALTER TABLE ONLY public.endpoint_state
    ADD CONSTRAINT endpoint_state_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES public.endpoints(id);
ALTER TABLE ONLY public.endpoints
    ADD CONSTRAINT endpoints_previous_secret_id_fkey FOREIGN KEY (previous_secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.endpoints
    ADD CONSTRAINT endpoints_secret_id_fkey FOREIGN KEY (secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.endpoints
    ADD CONSTRAINT endpoints_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.keys
    ADD CONSTRAINT keys_source_id_fkey FOREIGN KEY (source_id) REFERENCES public.sources(id);
ALTER TABLE ONLY public.keys
    ADD CONSTRAINT keys_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.schemas
    ADD CONSTRAINT schemas_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_previous_secret_id_fkey FOREIGN KEY (previous_secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_secret_id_fkey FOREIGN KEY (secret_id) REFERENCES public.secrets(id);
ALTER TABLE ONLY public.sources
    ADD CONSTRAINT sources_tenant_fkey FOREIGN KEY (tenant) REFERENCES public.tenants(id);
