-- Create or replace the functions that the preceding migrations need. Some call others that are defined later.
set local check_function_bodies = off;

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
    c_id text[] default null, c_uid text[] default null
) returns table (
    ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid, log_from pg_lsn
)
language plpgsql as $$
#variable_conflict use_column
declare
    taken integer[] := '{}';
    limited integer[] := '{}';
    waits bigint[];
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
    if cardinality(taken) = cardinality(e_receipt) then
        return;
    end if;

    insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at)
    select d.id, d.receipt, d.endpoint, e.tenant, e.day, now()
    from unnest(d_event, d_id, d_receipt, d_endpoint) as d (event, id, receipt, endpoint)
    join unnest(e_tenant, e_day) with ordinality as e (tenant, day, o) on e.o = d.event
    where e.o <> all (taken);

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
               case when p_quorum then wal_position() end
        from unnest(numbers) with ordinality as n (number, o) where n.number is not null;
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
            where k.revoked_at is null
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

-- Restore the void events among the given receipts, and return their ids.
--
-- append_events calls this when a sender retries with the same idempotency key. The deliveries become due immediately.
-- `owed_by` is set to this transaction, so dispatchers wait for it to reach the quorum before sending.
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
    return revived;
end $$;

-- Return the tenant whose schemas apply to an event type. A customer inherits the schemas of its organization, unless
-- it has its own for that type.
create or replace function schema_owner(p_tenant text, p_type text) returns text language sql stable as $$
    select case when t.parent is null or exists (select from schemas s where s.tenant = t.id and s.type = p_type)
                then t.id else t.parent end
    from tenants t where t.id = p_tenant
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
