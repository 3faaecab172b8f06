-- The functions that migrations 0001 to 0194 install, as 0.6.0 released them. Never edit this file.
--
-- Those with an empty body stand in for functions that a later migration drops.

-- Fail if this session's release is fenced out. Otherwise, keep the fence from rising while the session has plans.
create or replace function admit_older_session() returns void language plpgsql as $$
declare
    schema_lock constant integer := x'52454C56'::integer;
    own_schema constant integer := session_schema();
    route text := nullif(current_setting('relay.route', true), '');
begin
    perform pg_advisory_xact_lock_shared(schema_lock, own_schema);
    if own_schema < (select f.oldest_schema from upgrade_fence f) then
        -- Every release treats this code as a database outage: a gateway returns 503, and a dispatcher tries again.
        raise exception using errcode = 'object_not_in_prerequisite_state',
            message = 'a feature is in use that this version of Relay does not support: upgrade this process';
    end if;
    if route is null then
        -- Through a pooler, Relay sends its settings with each transaction. The view is slow, so remember the result.
        select case s.source when 'session' then 'pooled' else 'direct' end into route
        from pg_settings s where s.name = 'idle_in_transaction_session_timeout';
        perform set_config('relay.route', route, route = 'pooled');
    end if;
    -- A pooler's session outlives the process, and Relay prepares no statements in it.
    if route = 'direct' then
        perform pg_advisory_lock_shared(schema_lock, own_schema);
    end if;
end $$;

-- Return whether an endpoint's circuit breaker is open, but holds only a delivery's retries. The planner inlines this
-- function.
create or replace function allows_first_attempts(e endpoints, s endpoint_state, p_delivery uuid) returns boolean
language sql stable as $$
    select s.breaker <> 'closed' and is_connected(s.last_error) and (s.probes_new_events or holds_only_retries(e, p_delivery))
$$;

-- Return the tokens in an endpoint's rate limit bucket at `p_now`.
--
-- The bucket refills at `rate_per_second` up to `burst`. It counts as full if it has never been used, or if its
-- timestamp is more than a minute in the future, which means that the clock was set back.
create or replace function available_tokens(e endpoints, s endpoint_state, p_now timestamptz) returns double precision
language sql stable as $$
    select case when s.tokens_at > p_now + interval '1 minute' then e.burst else least(
        e.burst,
        coalesce(s.tokens, e.burst)
            + e.rate_per_second * greatest(date_part('epoch', p_now - s.tokens_at), 0)
    ) end
$$;

-- Return the limit that blocks an endpoint at `p_now`, or null if none does.
--
-- The limits are checked in order: paused or disabled, a hold such as Retry-After, the circuit breaker (if `p_breaker`
-- is set), and the rate limit. The concurrency limit is not checked here.
create or replace function blocking_limit(e endpoints, s endpoint_state, p_breaker boolean, p_now timestamptz)
returns text language sql stable as $$
    select case
        when e.status <> 'active' then 'paused'
        when s.held_until > p_now then coalesce(s.held_reason, 'retry_after')
        when p_breaker and s.breaker = 'open' and next_probe_at(s) > p_now then 'breaker'
        when p_breaker and s.breaker = 'half_open' and s.probe_until > p_now then 'breaker'
        -- 1e-9 keeps a rounding error from hiding a whole token.
        when available_tokens(e, s, p_now) + 1e-9 < needed_tokens(e, s) then 'rate_limit'
    end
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

-- Return whether a delivery's event is a source's test.
create or replace function carries_source_test(p_day date, p_receipt uuid) returns boolean
language plpgsql stable as $$ begin
    return exists (select from journal j where j.day = p_day and j.receipt_id = p_receipt and is_source_test(j.forwarded));
end $$;

create or replace function check_claim_version() returns trigger language plpgsql as $$ begin return null; end $$;

create or replace function check_endpoint_features() returns trigger language plpgsql as $$ begin return null; end $$;

create or replace function check_tenant_features() returns trigger language plpgsql as $$ begin return null; end $$;

-- When a gateway of 0.2.0 changes an endpoint's credentials, stop treating them as those of a customer's key.
--
-- Version 0.2.0 keeps every `key:` entry of `portal_fields`, even if the organization replaces that credential. The
-- customer could then send the organization's value to any URL. See domain/endpoints/portal.py.
--
-- Remove this when support for upgrades from 0.2.0 ends.
create or replace function clear_key_ownership() returns trigger language plpgsql as $$
begin
    if session_schema() < release_schema('0.3.0')
       and (new.url, new.headers, new.tls, new.oauth2, new.config_secret_id)
           is distinct from (old.url, old.headers, old.tls, old.oauth2, old.config_secret_id) then
        new.portal_fields := array(select f from unnest(new.portal_fields) f where f not like 'key:%');
    end if;
    return new;
end $$;

-- Clear the payloads, forwarded headers, channels, subjects and stored responses of locked events.
--
-- An event gets the hash of its empty payload, because the original hash could confirm a guess. The hashes of
-- its transformed payloads are removed for the same reason. A source's test keeps its mark.
-- Return the number of events that were not erased before.
create or replace function clear_payloads(p_receipts uuid[], p_deliveries uuid[]) returns bigint language plpgsql as $$
declare
    erased bigint := 0;
    event record;
begin
    for event in select r.id, r.journal_day from receipts r where r.id = any (p_receipts) order by r.id loop
        update journal j
        set payload = '', payload_sha256 = sha256(''), channels = null, erased_at = now(),
            forwarded = case when is_source_test(j.forwarded) then '[["relay-test", "true"]]'::jsonb end
        where j.day = event.journal_day and j.receipt_id = event.id and j.erased_at is null;
        erased := erased + found::integer;
    end loop;
    delete from event_subjects s where s.receipt_id = any (p_receipts);

    update delivery_attempts a set snippet = null, reason = null, response_headers = null
    where a.delivery_id = any (p_deliveries) and a.outcome_class <> 'deferred'
      and num_nonnulls(a.snippet, a.reason, a.response_headers) > 0;
    -- An ordering key moves on, but not while a request for the erased event may be in flight. A pull consumer's
    -- lease can last for hours, and holds nothing. Its endpoint has no URL.
    insert into order_marks (tenant, endpoint_id, order_key, held_until, held_by)
    select d.tenant, d.endpoint_id, d.order_key,
           (select d.lease_until from endpoints e where e.id = d.endpoint_id and e.url <> ''), d.id
    from deliveries d
    where d.id = any (p_deliveries) and d.order_key is not null;
    update deliveries d
    set last_error = null, order_key = null, success_snippet = null, success_headers = null,
        -- See precedes_forgotten. A second erasure changes neither.
        (series, order_no) = (select erased_series(j.type, d.series <> erased_series(j.type, false)), j.number
                              from journal j
                              where j.day = d.journal_day and j.receipt_id = d.receipt_id
                                and d.series is not null and d.status = 'delivered' and d.canceled_at is null),
        script_runs = (select jsonb_agg(r.run - 'sha256' order by r.ordinal)
                       from jsonb_array_elements(d.script_runs) with ordinality as r (run, ordinal))
    where d.id = any (p_deliveries)
      and num_nonnulls(d.last_error, d.order_key, d.series, d.success_snippet, d.success_headers, d.script_runs) > 0;
    -- The stored response to a delivery's re-drive includes `last_error`.
    update request_keys k
    set answer = convert_to(jsonb_set(convert_from(k.answer, 'UTF8')::jsonb, '{last_error}', 'null')::text, 'UTF8')
    from deliveries d
    where d.id = any (p_deliveries) and d.redriven_at is not null and k.tenant = d.tenant
      and position(convert_to(d.id::text, 'UTF8') in k.answer) > 0 and position('"last_error"' in k.answer) > 0;
    return erased;
end $$;

-- Return a receipt's outcome for the given counters, or null if it is still open.
--
-- A receipt closes when all of its deliveries are acknowledged or discarded. An unrouted event counts as one delivery.
-- Casting the whole `case` from text would keep the planner from inlining this function.
create or replace function closing_outcome(p_expected integer, p_acked integer, p_discarded integer, p_redriven boolean)
returns receipt_outcome language sql immutable as $$
    select case when p_acked + p_discarded < greatest(p_expected, 1) then null
                when p_discarded > 0 then 'closed_incomplete'
                when p_redriven then 'delivered_after_redrive'
                else 'delivered'::receipt_outcome end
$$;

-- Trigger: count a delivery toward the dead-letter inflow signal when its status becomes dead, unless it was erased.
--
-- A source's test is discarded instead. The trigger sees every way to fail, also in the statements of earlier releases.
create or replace function count_dead_letter() returns trigger language plpgsql as $$ begin
    if new.dead_reason = 'erased' then
        return null;
    end if;
    -- A gateway of 0.1.0 fails to list a dead letter whose receipt has no event id. Remove this when support for
    -- upgrades from 0.1.0 ends.
    if session_schema() < release_schema('0.2.0') then
        update receipts set event_id = event_id_of(id, null) where id = new.receipt_id and event_id is null;
    end if;
    if carries_source_test(new.journal_day, new.receipt_id) then
        perform discard_failed_test(new.id);
        return null;
    end if;
    insert into dead_letters_noted (tenant, endpoint_id, reason) values (new.tenant, new.endpoint_id, new.dead_reason);
    return null;
end $$;

-- Return the oldest `p_count` dead letters of a series, from each run of order_number_runs.
--
-- `is true` matches deliveries_of_series, and the subquery hides the status from the other indexes of dead letters.
create or replace function dead_in_series(p_endpoint uuid, p_series bigint, p_count integer)
returns table (id uuid, receipt_id uuid, journal_day date, order_key bigint, order_no bigint) language sql stable as $$
    select d.* from order_number_runs() run cross join lateral (
        select d0.id, d0.receipt_id, d0.journal_day, d0.order_key, d0.order_no from deliveries d0
        where d0.endpoint_id = p_endpoint and d0.series = p_series and d0.status = (select 'dead'::delivery_status)
          and d0.order_no between run.low and run.high and (d0.canceled_at is null and d0.discarded_at is null) is true
        order by d0.order_no limit p_count
    ) d
$$;

-- Choose `breaker_holds` for an endpoint that a gateway of 0.3.0 or earlier creates.
--
-- Remove this when support for upgrades from 0.3.0 ends.
create or replace function default_breaker_holds() returns trigger language plpgsql as $$ begin
    new.breaker_holds := case when exists (select from tenants t where t.id = new.tenant and t.kind <> 'standard')
                              then 'retries' else 'all' end;
    return new;
end $$;

-- Delete the receipts, deliveries, subjects and past generations of pruned events. The caller has locked them.
--
-- Return the number of deliveries. Attempts have their own retention period. They lose their text here, because no
-- erasure could find them afterward.
create or replace function delete_receipts(p_receipts uuid[]) returns bigint language plpgsql as $$
declare
    delivery_ids uuid[] := deliveries_of(p_receipts);
begin
    delete from event_subjects s where s.receipt_id = any (p_receipts);
    update delivery_attempts a set snippet = null, reason = null, response_headers = null, display_url = null
    where a.delivery_id = any (delivery_ids) and a.outcome_class <> 'deferred';
    delete from past_generations g where g.delivery_id = any (delivery_ids);
    -- Deleting a dead letter that blocks its ordering key releases the key.
    insert into order_marks (tenant, endpoint_id, order_key)
    select d.tenant, d.endpoint_id, d.order_key from deliveries d
    where d.id = any (delivery_ids) and d.order_key is not null;
    delete from deliveries d where d.id = any (delivery_ids);
    delete from receipts r where r.id = any (p_receipts);
    return cardinality(delivery_ids);
end $$;

-- Trigger: delete the encryption key of a deleted rejection.
create or replace function delete_rejection_key() returns trigger language plpgsql as $$ begin
    delete from secrets s where s.id = old.id;
    return null;
end $$;

-- Return the ids of all deliveries of the given receipts.
--
-- A delivery id shares its first 96 bits with its receipt id, so each lookup is a range scan of the primary key.
create or replace function deliveries_of(p_receipts uuid[]) returns uuid[] language sql stable as $$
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

-- Return an endpoint's deliveries in one status, other than void. To read them in id order through an index, order by
-- `endpoint_id` and `id`.
--
-- Each status has its own partial index, which a plan can use only for a constant status. The planner inlines this
-- function into one scan per status and runs only the scan that matches `p_status`. Comparing with `any` keeps it from
-- merging the two conditions on the status, and from getting the order out of the primary key. Pending deliveries
-- have two indexes, for those with a planned wait and those without, whose scans are merged.
create or replace function deliveries_to(p_endpoint uuid, p_status delivery_status) returns table (
    id uuid, receipt_id uuid, endpoint_id uuid, tenant text, journal_day date, due_at timestamptz, attempts integer,
    generation_started_at timestamptz, received_at timestamptz, last_error text, owed_by xid8, is_replayed boolean
) language sql stable as $$
    select d.id, d.receipt_id, d.endpoint_id, d.tenant, d.journal_day, d.due_at, d.attempts, d.generation_started_at,
           d.received_at, d.last_error, d.owed_by, d.is_replayed
    from (select *, 'pending'::delivery_status as scanned, false as has_wait from deliveries
          union all select *, 'pending'::delivery_status, true from deliveries
          union all select *, 'in_flight'::delivery_status, null::boolean from deliveries
          union all select *, 'delivered'::delivery_status, null::boolean from deliveries
          union all select *, 'dead'::delivery_status, null::boolean from deliveries) d
    where d.scanned = p_status and d.status = any (array[d.scanned]) and d.endpoint_id = any (array[p_endpoint])
      and case when d.has_wait then d.scheduled_for is not null when not d.has_wait then d.scheduled_for is null else true end
$$;

-- Return why an endpoint with this `state_reason` was disabled: `manual`, `failing` or `gone`.
--
-- The reason is all that every release writes. Any reason but these describes a response, such as 410.
create or replace function disabling_cause(p_reason text) returns text language sql immutable as $$
    select case when p_reason in ('a user requested it', 'it was created in this state',
                                  'it was deleted or disabled in Svix') then 'manual'
                when starts_with(p_reason, 'every attempt failed for ') then 'failing'
                else 'gone' end
$$;

-- Discard a dead delivery, and close its receipt if nothing else is outstanding. This locks both rows.
create or replace function discard_failed_test(p_delivery uuid) returns void language plpgsql as $$
declare
    receipt uuid;
begin
    update deliveries d set discarded_at = now()
    where d.id = p_delivery and d.status::text = 'dead' and d.discarded_at is null
    returning d.receipt_id into receipt;
    update receipts r
    set discarded = r.discarded + 1, outcome = closing_outcome(r.expected, r.acked, r.discarded + 1, r.redriven),
        closed_at = case when r.acked + r.discarded + 1 >= r.expected then clock_timestamp() end
    where r.id = receipt;
end $$;

create or replace function endpoint_features() returns void language sql as '';

-- Clear the payloads of events, and discard their undelivered deliveries.
--
-- The caller has checked the tenant. Leases end, so an attempt in flight is recorded as late: see erase_late_attempts.
-- A void event stays void, and revive_events discards its deliveries if the sender retries.
--
-- Return the number of events that were not erased before, and the number of receipts that closed.
create or replace function erase_events(p_receipts uuid[]) returns table (erased bigint, closed bigint)
language plpgsql as $$
declare
    delivery_ids uuid[] := lock_events(p_receipts);
    discarded_receipts uuid[];
begin
    erased := clear_payloads(p_receipts, delivery_ids);
    update receipts r set is_payload_expired = null where r.id = any (p_receipts) and r.is_payload_expired;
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

-- Return the hash under which receipts_event_key indexes a tenant's event id.
create or replace function event_key(p_tenant text, p_event_id text) returns bigint language sql immutable as $$
    select hashtextextended(p_event_id, hashtext(p_tenant))
$$;

-- Return the first release that supports one of gated_features. Fail if the feature is not listed.
create or replace function feature_release(p_feature text) returns text language plpgsql immutable as $$
declare
    first_release text;
begin
    select f.release into strict first_release from gated_features(null, null) f where f.feature = p_feature;
    return first_release;
end $$;

-- Return a key's first unfinished delivery: the one that has the turn, or else the one with the lowest journal number.
--
-- Provisional numbers sort first (see provisional_numbers). If the first delivery has one and waits, its event's
-- journal number decides between it and the first delivery with a real number.
create or replace function first_in_order(p_endpoint uuid, p_key bigint)
returns table (id uuid, receipt_id uuid, tenant text, status delivery_status, due_at timestamptz)
language sql stable as $$
    select coalesce(e.id, f.id), coalesce(e.receipt_id, f.receipt_id), f.tenant, coalesce(e.status, f.status),
           case when e.id is null then f.due_at else e.due_at end
    from (
        select d.id, d.receipt_id, d.tenant, d.status, d.due_at, d.order_no, d.journal_day from deliveries d
        where d.endpoint_id = p_endpoint and d.order_key = p_key and d.status in ('pending', 'in_flight', 'dead')
        order by d.status = 'dead' or d.due_at = parked_at(), d.order_no limit 1
    ) f
    left join lateral (
        select n.* from (
            select d.id, d.receipt_id, d.status, d.due_at, d.order_no from deliveries d
            where f.order_no < 0 and (f.status = 'dead' or f.due_at = parked_at())
              and d.endpoint_id = p_endpoint and d.order_key = p_key and d.status in ('pending', 'in_flight', 'dead')
              and (d.status = 'dead' or d.due_at = parked_at(), d.order_no) >= (true, 0)
            order by d.status = 'dead' or d.due_at = parked_at(), d.order_no limit 1
        ) n
        where n.order_no < (select j.number from journal j where j.day = f.journal_day and j.receipt_id = f.receipt_id)
        offset 0
    ) e on true
$$;

-- Trigger: empty the search blocks of erased, expired or deleted events, and cancel any build of them.
--
-- The advisory lock keeps a new block from being added until this transaction ends. Its builder could otherwise read
-- the old payloads.
create or replace function forget_words() returns trigger language plpgsql as $$
declare
    -- Retention and payload expiry take many steps through one block, so wait until they have passed it.
    rebuild_at constant timestamptz := now() + interval '1 minute';
    events uuid[];
    block uuid;
begin
    if tg_table_name = 'journal' then
        events := array(select c.receipt_id from changed c);
    else
        events := array(select c.id from changed c);
    end if;
    perform pg_advisory_xact_lock_shared(hashtext('search_blocks'));
    for block in
        select distinct b.first_id from unnest(events) as e (id)
        cross join lateral (
            select b0.first_id, b0.end_id from search_blocks b0 where b0.first_id <= e.id
            order by b0.first_id desc limit 1
        ) b
        where e.id < b.end_id order by b.first_id
    loop
        update search_blocks b
        set due_at = rebuild_at, lease_token = null, organizations = null, tenants = null, offsets = null, entries = null
        where b.first_id = block and (b.due_at is distinct from rebuild_at or b.lease_token is not null);
    end loop;
    return null;
end $$;

-- Require upgraded processes for each feature that an insert or update turns on.
create or replace function gate_row_features() returns trigger language plpgsql as $$
declare
    old_row jsonb;
    new_row jsonb := to_jsonb(new);
begin
    -- Most rows use no feature that require_release would check, and this query costs far less than the comparison.
    perform from gated_features(tg_table_name::text, new_row) n
    where n.is_used and release_schema(n.release) > (select number from unannounced_schema);
    if not found then
        return null;
    end if;
    old_row := to_jsonb(old);
    perform require_release(f.release, string_agg(f.feature, ' or ' order by f.feature))
    from (select n.release, n.feature from gated_features(tg_table_name::text, new_row) n where n.is_used
          except
          select o.release, o.feature from gated_features(tg_table_name::text, old_row) o
          where tg_op = 'UPDATE' and o.is_used) f
    group by f.release;
    return null;
end $$;

-- List the features that an older process would mishandle, each with the first release that supports it.
--
-- Return those of the table `t`, or all if `t` is null. `is_used` says whether the table's row `r` uses the feature, which
-- a trigger on each table checks. A feature that no row shows is in the last list, and the code that turns it on names it.
-- Each table has its own list, because PostgreSQL compiles every condition of a list each time that it reads the list.
create or replace function gated_features(t text, r jsonb) returns table (release text, feature text, is_used boolean)
language plpgsql immutable as $$ begin
    if t = 'endpoints' or t is null then return query values
        ('0.2.0', 'channels', r ->> 'channels' <> '[]'),
        ('0.2.0', 'disable_after_seconds', r ->> 'disable_after_seconds' is not null),
        ('0.2.0', 'encrypted headers or credentials', r ->> 'config_secret_id' is not null),
        ('0.2.0', 'filter', r ->> 'filter' is not null),
        ('0.2.0', 'max_age_seconds', r ->> 'max_age_seconds' is not null),
        ('0.2.0', 'method', r ->> 'method' <> 'POST'),
        ('0.2.0', 'ordering', r ->> 'ordering' <> 'none'),
        ('0.2.0', 'portal endpoints', r ->> 'public_only' = 'true'),
        ('0.2.0', 'retry_on', r ->> 'retry_on' <> 'transient'),
        ('0.2.0', 'success_statuses', r ->> 'success_statuses' <> '[]'),
        ('0.2.0', 'the svix retry preset', r #>> '{retry,preset}' = 'svix'),
        ('0.2.0', 'the svix signature', r ->> 'signature' = 'svix'),
        -- Version 0.1.0 knows only `*` and `prefix.*`.
        ('0.2.0', 'these event type patterns', r ->> 'event_types' ~ '[^".]\*|\*[^"]'),
        ('0.2.0', 'this transport', r ->> 'transport' in ('pull', 'slack')),
        ('0.2.0', 'tls', r ->> 'tls' is not null),
        ('0.2.0', 'when_disabled', r ->> 'when_disabled' <> 'hold'),
        ('0.3.0', 'Ed25519 signatures', (r ->> 'public_key' is not null
            or r ->> 'previous_public_key' is not null and r ->> 'previous_secret_id' is not null)),
        ('0.3.0', 'oauth2.params', r #>> '{oauth2,params}' <> '{}'),
        ('0.3.0', 'queue destinations', r ->> 'other_transport' is not null),
        ('0.3.0', 'transformations', r ->> 'transformation_enabled' is not null),
        ('0.4.0', 'this region', r ->> 'other_transport' in ('sqs', 'sns', 'eventbridge', 'kinesis', 's3')
            and coalesce(substring(r ->> 'url' from '\?region=(.*)'), split_part(r ->> 'url', '/', 3))
                !~ '^([a-z]{2}|us-gov|eusc-[a-z]{2})-[a-z]{1,16}-[0-9]{1,3}$'),
        ('0.4.0', 'oauth2 or aws for Kafka', r ->> 'other_transport' = 'kafka'
            and (r ->> 'oauth2' is not null or r #>> '{credentials,aws}' is not null)),
        ('0.4.0', 'these Kafka ports', r ->> 'other_transport' = 'kafka'
            and r ->> 'url' ~ ':(9098|919[468])[,/]'),
        ('0.5.0', 'event_id_header', r ->> 'event_id_header' is not null),
        ('0.5.0', 'event_type_header', r ->> 'event_type_header' is not null),
        -- A dispatcher would keep deleting the record of the notices that the endpoint has had.
        ('0.5.0', 'notices to an endpoint', r -> 'event_types' ? 'relay.notice'),
        ('0.5.0', 'hmac', r ->> 'hmac' is not null),
        -- With these two profiles, the endpoint has a copy of the source's secret, which 0.4.0 signs with.
        ('0.5.0', 'sign_as_vendor', r ->> 'sign_as_vendor' = 'true'
            and r ->> 'signature' not in ('stripe', 'github')),
        ('0.5.0', 'delay_seconds', r ->> 'delay_seconds' is not null),
        ('0.5.0', 'latest_only', r ->> 'latest_only' = 'true'),
        ('0.6.0', 'Google Pub/Sub', r ->> 'other_transport' = 'pubsub'),
        ('0.6.0', 'user_agent', r ->> 'user_agent' is not null);
    end if;
    if t = 'tenants' or t is null then return query values
        ('0.2.0', 'organizations', r ->> 'kind' = 'organization'),
        ('0.2.0', 'tenant limits', coalesce(r ->> 'events_per_second', r ->> 'max_endpoints') is not null),
        ('0.2.0', 'unrouted', r ->> 'unrouted' <> 'dead_letter'),
        ('0.3.0', 'a uid that starts with acct_', starts_with(r ->> 'uid', 'acct_')),
        ('0.3.0', 'payload retention',
            (r ->> 'payload_retention_seconds' is not null or r ->> 'svix_payload_retention' = 'true')),
        ('0.3.0', 'restrict_customer_keys', r ->> 'restrict_customer_keys' = 'true'),
        ('0.4.0', 'a default for breaker_holds', r #>> '{endpoint_defaults,breaker_holds}' is not null),
        ('0.5.0', 'endpoint_defaults of a customer', r ->> 'parent' is not null
            and r ->> 'endpoint_defaults' is not null),
        ('0.5.0', 'a default for hmac or an event header',
            r -> 'endpoint_defaults' ?| array['event_id_header', 'event_type_header', 'hmac']),
        ('0.5.0', 'a default for delay_seconds or latest_only',
            r -> 'endpoint_defaults' ?| array['delay_seconds', 'latest_only']),
        ('0.6.0', 'Google Pub/Sub in the portal', r #> '{portal,transports}' ? 'pubsub'),
        ('0.6.0', 'a default for channels', r -> 'endpoint_defaults' ? 'channels'),
        ('0.6.0', 'a default for user_agent', r -> 'endpoint_defaults' ? 'user_agent');
    end if;
    if t = 'keys' or t is null then return query values
        ('0.2.0', 'expires_at', r ->> 'expires_at' is not null),
        ('0.3.0', 'the support and portal scopes', r -> 'scopes' ?| array['support', 'portal']);
    end if;
    if t = 'sources' or t is null then return query values
        ('0.2.0', 'type_from', r ->> 'type_from' is not null),
        ('0.3.0', 'vendor sources', r ->> 'provider' is not null),
        ('0.4.0', 'a source name that another tenant has', r ->> 'name' like '%:%'),
        ('0.4.0', 'challenge', r #>> '{options,challenge}' is not null),
        ('0.4.0', 'max_payload_bytes', r #>> '{options,max_payload_bytes}' is not null),
        ('0.4.0', 'ordering_key_from', r #>> '{options,ordering_key_from}' is not null),
        ('0.4.0', 'subject_from', r #>> '{options,subject_from}' is not null),
        ('0.4.0', 'challenge_response', r #>> '{options,challenge_response}' is not null),
        ('0.4.0', 'this provider', r ->> 'provider' not in ('github', 'gitlab', 'hmac', 'linear', 'meta',
            'paddle', 'sendgrid', 'shopify', 'slack', 'standard', 'stripe', 'token', 'twilio', 'zoom')),
        ('0.4.0', 'these hmac options', (
            r #> '{options,hmac}' ?| array['key_encoding', 'separator', 'timestamp_prefix', 'tolerance']
            or r #>> '{options,hmac,signed_text}' ~ '\{(url|header:[^{}]*)\}')),
        ('0.5.0', 'a signature in forward_headers', (
            r #>> '{options,forward_headers}' ~* 'sign|hmac|\msig\M'
            or lower(r #>> '{options,forward_headers}')::jsonb ? lower(r #>> '{options,hmac,header}'))),
        -- These are the names that header_names.py classifies as secrets.
        ('0.6.0', 'a token in forward_headers', exists (
            select from jsonb_path_query(r, '$.options.forward_headers[*]') as h (item),
                        translate(lower(h.item #>> '{}'), '_', '-') as n (name)
            where n.name ~ 'auth(?!or\M)|credential|jwt|key|pass|secret|session|token'
              and n.name !~ '(idempotency-(key|token)|event-key|key-?(id|identifier)|authorization-digest)$'
              and n.name !~ '-(algo|algorithm|method|settings|timestamp|type|version)$'
              and (n.name ~ '(key|secret|token)$'
                   or n.name !~ 'signature|hmac(?!.*(key|secret))|\m(checksum|digest|hash|md5|sig|sign)\M')
              and lower(h.item #>> '{}') is distinct from lower(r #>> '{options,hmac,header}')));
    end if;
    if t = 'schemas' or t is null then return query values
        ('0.3.0', 'withdrawn schemas', r ->> 'withdrawn_at' is not null);
    end if;
    if t = 'audit' or t is null then return query values
        -- A gateway fails to list an audit log that has an action which it does not know.
        ('0.2.0', 'this operation', r ->> 'action'
            ~ '^(erasure|event_type|payload|portal_session|replay|response)\.|^endpoint\.(disable|read_secret)$'),
        -- Version 0.4.0 would report the delivery as acknowledged, and a replay of all events would send it.
        ('0.5.0', 'canceling a delivery', r ->> 'action' = 'delivery.cancel');
    end if;
    if t is null then return query values
        ('0.3.0', 'long URLs and non-ASCII header values', null::boolean),
        ('0.3.0', 'transformationsParams', null),
        -- Version 0.3.0 would also send the event's header of the same name.
        ('0.4.0', 'custom ce-* headers', null),
        ('0.4.0', 'a list of Stripe secrets', null),
        ('0.4.0', 'a public key as a source secret', null),
        -- The source's condition would take the stored filter over the limit.
        ('0.5.0', 'a source together with a filter of 64 conditions', null),
        -- A gateway cannot compile them, and would reject every event of the type.
        ('0.6.0', 'complex patterns in a schema', null);
    end if;
end $$;

-- Return whether vendors' events follow other rules than an endpoint's own. The planner inlines this function.
--
-- They do unless the endpoint opts out, or has a source and a complete `retry`. See relay.domain.delivery.vendor_retries.
-- Migration 0124 installs this before the column `source` exists, so that is read from JSON.
create or replace function has_vendor_retries(e endpoints) returns boolean language sql stable as $$
    select case when coalesce(e.retry in ('{}', 'null'), true) then true
                when e.retry -> 'max_attempts' <= '12' or e.retry -> 'window_seconds' <= '1800' then false
                when e.retry ? 'preset' or e.retry ?& '{max_attempts, base_seconds, max_seconds, window_seconds}'
                    then to_jsonb(e) ->> 'source' is null
                else true end
$$;

-- Return whether an endpoint's circuit breaker treats a delivery as with `breaker_holds: retries`.
create or replace function holds_only_retries(e endpoints, p_delivery uuid) returns boolean
language plpgsql stable as $$ begin
    return e.breaker_holds = 'retries' or has_vendor_retries(e) and exists (
        select from deliveries d where d.id = p_delivery and is_vendor_event(d.journal_day, d.receipt_id));
end $$;

-- Insert the deliveries to the ordered endpoints `p_endpoints`, parked and marked for advance_order_keys.
--
-- `p_numbers` has the events' journal numbers, by ordinal. Test events are neither ordered nor delayed.
create or replace function insert_parked_deliveries(
    p_events new_event[], p_options event_options[], p_deliveries new_delivery[], p_numbers bigint[], p_endpoints uuid[]
) returns void language plpgsql as $$
begin
    with inserted as (
        insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, scheduled_for, order_key, order_no,
                                series)
        select d.id, d.receipt, d.endpoint, d.tenant, d.day,
               case when k.order_key is null then coalesce(k.scheduled_for, now()) else parked_at() end, k.scheduled_for,
               k.order_key, case when k.order_key is not null then p_numbers[d.ordinal] end, k.series
        from unnest(p_deliveries) d
        join unnest(p_events) e on e.ordinal = d.ordinal
        left join unnest(p_options) with ordinality o on o.ordinality = d.ordinal
        left join lateral (
            select order_key_for(p.ordering, e.forwarded) as order_key,
                   case when p.latest_only then series_of(e.forwarded, e.source, e.type) end as series,
                   wait_ends_at(now(), p.delay_seconds, o.deliver_at) as scheduled_for
            from endpoints p
            where p.id = d.endpoint and not (is_test_event(e.source) or is_source_test(e.forwarded)) offset 0
        ) k on true
        where d.endpoint = any (p_endpoints)
        returning tenant, endpoint_id, order_key
    )
    insert into order_marks (tenant, endpoint_id, order_key)
    select distinct i.tenant, i.endpoint_id, i.order_key from inserted i where i.order_key is not null;
end $$;

-- Return whether a script canceled a generation of a delivery, given its `script_runs`.
create or replace function is_canceled(p_runs jsonb, p_generation integer) returns boolean language sql stable as $$
    select p_runs is not null and (
        jsonb_path_query_array(p_runs, '$[*] ? (@.generation == $g).result', jsonb_build_object('g', p_generation))
            ->> -1 = 'canceled') is true
$$;

-- Return whether a delivery was claimed over 30 seconds from the time in its id. Clocks can differ in either direction.
create or replace function is_claimed_late(p_id uuid, p_claimed_at timestamptz) returns boolean
language sql immutable as $$
    select abs(date_part('epoch', p_claimed_at - timestamptz 'epoch') * 1000
               - ('x' || encode(uuid_send(p_id), 'hex'))::bit(48)::bigint) > 30000
$$;

-- Return whether an attempt with this error, or none, had connected to the receiver. The planner inlines this function.
create or replace function is_connected(p_error text) returns boolean language sql immutable as $$
    select coalesce(p_error <> all (array['dns_failed', 'dns_timeout', 'connect_refused', 'connect_failed',
                                          'connect_timeout', 'tls_failed', 'tls_certificate', 'oauth2_failed',
                                          'refused_url', 'refused_address']), true)
$$;

create or replace function is_outdated_session() returns boolean return false;

-- Return whether an audit entry shows that a tenant's own credential created, changed or rotated a source.
--
-- An action that changes no setting, such as a test, is stored as `source.change`, with its real action in `details`.
create or replace function is_own_source_change(a audit) returns boolean language sql immutable as $$
    select a.actor_tenant = a.tenant
       and coalesce(a.details ->> 'operation', a.details ->> 'action', a.action)
           in ('source.create', 'source.change', 'source.rotate')
$$;

-- Return whether a tenant's organization restricts its keys.
create or replace function is_restricted_customer(p_tenant text) returns boolean language plpgsql stable as $$ begin
    return (select o.restrict_customer_keys from tenants o
            where o.id = (select t.parent from tenants t where t.id = p_tenant)) is true;
end $$;

-- Return whether an event's stored headers mark it as a source's test. See relay.domain.events.source_test.
create or replace function is_source_test(p_forwarded jsonb) returns boolean language sql immutable as $$
    select coalesce(jsonb_path_exists(p_forwarded, 'strict $[*] ? (@[0] == "relay-test")'), false)
$$;

-- Return whether an event was sent to one endpoint as a test. Only Relay can give an event such a source.
create or replace function is_test_event(p_source text) returns boolean language sql immutable as $$
    select starts_with(p_source, 'example:')
$$;

-- Return whether a vendor sent an event. See relay.domain.delivery.vendor_retries.
create or replace function is_vendor_event(p_day date, p_receipt uuid) returns boolean language plpgsql stable as $$ begin
    return exists (
        select from journal j
        where j.day = p_day and j.receipt_id = p_receipt and j.forwarded @> '[["relay-vendor"]]');
end $$;

-- Trigger: repeat an endpoint's link to its source in the columns that 0.4.0 and earlier read.
--
-- They route by the filter, and 0.4.0 copies a rotated secret to the endpoints whose metadata names the source.
-- relay.store.endpoints.rows hides both additions. Remove this when support for upgrades from 0.4.0 ends, and give
-- skipped_subscriptions a column for the source instead.
create or replace function keep_link_for_older_releases() returns trigger language plpgsql as $$
declare
    condition constant jsonb :=
        jsonb_build_object('metadata', jsonb_build_object('source', jsonb_build_object('$eq', new.source)));
begin
    -- A session that announces no schema is a tenant move, or a release without vendor sources.
    if tg_op = 'UPDATE' and nullif(current_setting('relay.schema', true), '')::integer < release_schema('0.5.0') then
        new.is_link_checked := false;
        -- In 0.4.0, only the entry and the profile share a secret, and a portal session can change any URL or script.
        if new.metadata ->> 'relay.secret_from' is distinct from new.source or new.signature <> old.signature
           or new.portal_fields && array['url', 'transformation'] then
            new.sign_as_vendor := false;
        end if;
    end if;
    if new.source is null then
        return new;
    end if;
    if new.filter #> '{metadata,source}' is distinct from to_jsonb(new.source)
       and new.filter #> '{$and,0}' is distinct from condition then
        new.filter := jsonb_set(coalesce(new.filter, '{}'), '{$and}', condition || coalesce(new.filter -> '$and', '[]'));
    end if;
    if new.sign_as_vendor and new.signature::text in ('stripe', 'github') and not new.metadata ? 'relay.secret_from' then
        new.metadata := new.metadata || jsonb_build_object('relay.secret_from', new.source, 'relay.added', 'secret_from');
    end if;
    return new;
end $$;

-- Park a finished delivery that becomes pending again, or mark the key of an ordered delivery that has finished.
--
-- Also mark the key when a delivery of a series is pending again after a claim, because it can then be replaced.
-- A dead letter stays in its series, even if it does not block its key. A delivery that a script cancels leaves it.
create or replace function keep_order() returns trigger language plpgsql as $$ begin
    if new.status = 'pending' and old.status <> 'in_flight' then
        if new.order_key is not null
           or exists (select from endpoints e where e.id = new.endpoint_id and e.ordering <> 'none') then
            perform order_deliveries(array[new.id]);
        end if;
        return null;
    end if;
    if new.status = 'dead' then
        update deliveries d set order_key = null, order_no = case when d.series is not null then d.order_no end
        where d.id = new.id
          and not (select blocks_key(e.on_dead_letter, new.dead_reason, new.discarded_at)
                   from endpoints e where e.id = new.endpoint_id);
    elsif new.series is not null and new.status = 'delivered' and is_canceled(new.script_runs, new.generation) then
        update deliveries d set series = null where d.id = new.id;
    end if;
    if new.series is not null and new.status <> 'pending' and new.canceled_at is null then
        perform mark_series(new.tenant, new.endpoint_id, new.series);
    end if;
    insert into order_marks (tenant, endpoint_id, order_key)
    select new.tenant, new.endpoint_id, new.order_key where new.order_key is not null;
    return null;
end $$;

-- Postpone a delivery that an update made due before its planned wait ends.
--
-- This runs after the update, because a `before update` trigger would lock every updated delivery a second time.
create or replace function keep_planned_wait() returns trigger language plpgsql as $$ begin
    update deliveries d set due_at = d.scheduled_for where d.id = new.id and d.due_at < d.scheduled_for;
    return null;
end $$;

-- Trigger: log a change to a row that gateways cache. `old` is null for an insert, and `new` for a delete.
--
-- This takes no lock, so it adds nothing to the lock order. log_cache_version gives the change its version later.
create or replace function log_cache_change() returns trigger language plpgsql as $$
declare
    activity constant text[] := '{last_event, last_duplicate, last_rejection, not_kept, rejected}';
begin
    if tg_op = 'TRUNCATE' then
        -- An extra mark makes the log inconsistent, so gateways load everything.
        insert into cache_changes (counter) values ('credentials'), ('schemas');
        return null;
    end if;
    case tg_table_name
    when 'keys' then
        if to_jsonb(old) - 'last_used_at' is distinct from to_jsonb(new) - 'last_used_at' then
            insert into cache_changes (counter, tenant, key_sha256, source_id)
            select distinct 'credentials', k.tenant, k.secret_sha256, k.source_id
            from unnest(array[old, new]) k where k.id is not null and k.revoked_at is null;
        end if;
    when 'sources' then
        if to_jsonb(old) - activity is distinct from to_jsonb(new) - activity then
            insert into cache_changes (counter, tenant, source_id)
            select distinct 'credentials', s.tenant, s.id
            from unnest(array[old, new]) s where s.id is not null and s.removed_at is null;
        end if;
    when 'secrets' then
        insert into cache_changes (counter, tenant, source_id)
        select 'credentials', s.tenant, s.id from sources s where s.secret_id = new.id
        union select 'credentials', s.tenant, s.id from sources s where s.id = new.id
        union select 'credentials', s.tenant, s.id from sources s where s.previous_secret_id = new.id;
    when 'schemas' then
        insert into cache_changes (counter, tenant, event_type)
        values ('schemas', coalesce(new.tenant, old.tenant), coalesce(new.type, old.type));
    when 'tenants' then
        -- Gateways cache a customer only with its keys and sources, whose changes name it.
        if 'standard' in (old.kind, new.kind) or 'organization' in (old.kind, new.kind) then
            insert into cache_changes (counter, tenant) values ('credentials', coalesce(new.id, old.id));
        end if;
        if (old.strict_schemas is true) <> (new.strict_schemas is true) then
            insert into cache_changes (counter, tenant) values ('schemas', coalesce(new.id, old.id));
        end if;
    end case;
    return null;
end $$;

-- Trigger: at commit, mark the new version of the counter named in the argument, and give it the changes that have none.
--
-- The lock on the versions row serializes this. The last 10,000 versions are kept.
create or replace function log_cache_version() returns trigger language plpgsql as $$
declare
    bumped bigint := to_jsonb(new) ->> tg_argv[0];
begin
    delete from cache_changes c where c.counter = tg_argv[0] and c.version <= bumped - 10000;
    update cache_changes c set version = bumped where c.counter = tg_argv[0] and c.version is null;
    insert into cache_changes (counter, version) values (tg_argv[0], bumped);
    return null;
end $$;

-- Trigger: set `by_customer` on the vendor source that a customer has just created, changed or rotated.
--
-- It follows the audit log, so that it also covers changes made by gateways of 0.3.0 and 0.4.0.
create or replace function mark_customer_source() returns trigger language plpgsql as $$
begin
    if is_own_source_change(new) and (select t.parent is not null from tenants t where t.id = new.tenant) then
        update sources s set by_customer = true
        where s.id = replace(new.subject, 'src_', '')::uuid and s.provider is not null and not s.by_customer;
    end if;
    return null;
end $$;

-- Trigger: record who has just set a vendor source's secret. The organization's secret still verifies during an overlap.
--
-- A restricted customer's secret gets no overlap with its organization's, which would then sign the customer's events.
--
-- It follows the audit log, so that it also covers gateways of 0.3.0 and 0.4.0. A tenant move copies older entries.
create or replace function mark_secret_owner() returns trigger language plpgsql as $$
begin
    if sets_source_secret(new) and new.at >= now() and (select t.parent is not null from tenants t where t.id = new.tenant) then
        if is_own_source_change(new) is not true and is_restricted_customer(new.tenant) then
            update sources s
            set taken_over_at = clock_timestamp(), previous_secret_id = null, previous_secret_expires_at = null
            where s.id = replace(new.subject, 'src_', '')::uuid and s.url_token is not null and s.customer_owns_from is not null;
        end if;
        update sources s
        set customer_owns_from = case when is_own_source_change(new) is not true then null
                                      when s.customer_owns_from is null then coalesce(s.previous_secret_expires_at, now())
                                      else now() end,
            scheme_by_customer = s.scheme_by_customer and (
                is_own_source_change(new) is true
                or is_restricted_customer(new.tenant) and s.options ?| array['hmac', 'secret_header'])
        where s.id = replace(new.subject, 'src_', '')::uuid and s.provider is not null;
    end if;
    if sets_source_scheme(new) and is_own_source_change(new) and new.at >= now() then
        update sources s set scheme_by_customer = true
        where s.id = replace(new.subject, 'src_', '')::uuid
          and (s.customer_owns_from is not null
               or is_restricted_customer(new.tenant) and s.options ?| array['hmac', 'secret_header']);
    end if;
    return null;
end $$;

-- Ask the sequencer to check the dead letters of a series, if it has any.
create or replace function mark_series(p_tenant text, p_endpoint uuid, p_series bigint) returns void
language plpgsql as $$ begin
    insert into series_marks (tenant, endpoint_id, series)
    select p_tenant, p_endpoint, p_series from dead_in_series(p_endpoint, p_series, 1) limit 1;
end $$;

-- Return whether a delivered delivery's only attempt may have failed, because an explicit ack completed the delivery.
--
-- Erasure clears `last_error`, so also look for an ack during the attempt, a dead letter, or a scheduled retry.
create or replace function may_have_failed(
    p_last_error text, p_acked_token uuid, p_dead_at timestamptz, p_due_at timestamptz, p_claimed_at timestamptz
) returns boolean language sql immutable as $$
    select p_last_error is not null or p_acked_token is not null or p_dead_at is not null
           or (p_due_at > p_claimed_at) is true
$$;

-- Return when an open circuit breaker allows its next probe.
--
-- A probe before the end of the cooldown is early, and early probes are at least five seconds apart. One needs a user's
-- request, or a new event that gets no first attempt although the breaker holds only its retries.
create or replace function next_probe_at(s endpoint_state) returns timestamptz language plpgsql stable as $$
declare
    probed_at timestamptz;
begin
    -- Dispatchers of 0.2.0 and earlier cannot claim an early probe, and the columns below may not exist yet.
    if s.cooldown_until <= now() or session_schema() < release_schema('0.3.0') then
        return s.cooldown_until;
    end if;
    probed_at := (s.probe_search).probed_early_at;
    if s.probe_requests is null then
        probed_at := greatest(probed_at, s.opened_at);
        -- Dispatchers of 0.3.0 make no first attempts. The version check ends with the support for that release.
        if is_connected(s.last_error) and session_schema() >= release_schema('0.4.0')
           or least_tried(s.endpoint_id, probed_at, 0, 1) = '{}'
           or (select e.breaker_holds = 'all' and untried_vendor_events(e, probed_at, 1) = '{}'
               from endpoints e where e.id = s.endpoint_id) then
            return s.cooldown_until;
        end if;
    end if;
    return least(s.cooldown_until, greatest(now(), probed_at + interval '5 seconds'));
end $$;

-- Return the lowest schema number of the connected gateways and dispatchers, or null if none is connected.
--
-- Each worker keeps one of these sessions, and announces its schema in an advisory lock: see db/upgrade_gate.py.
create or replace function oldest_running_schema() returns integer language plpgsql as $$
declare
    schema_lock constant integer := x'52454C56'::integer;
    -- Read the names before the locks, because a session gets its name after its lock.
    sessions integer[] := array(
        select a.pid from pg_stat_activity a
        where a.datname = current_database() and a.application_name in ('relay gateway checks', 'relay dispatcher claims'));
begin
    return (
        select min(coalesce(l.objid::integer, (select number from unannounced_schema)))
        from unnest(sessions) as s (pid)
        left join pg_locks l on l.pid = s.pid and l.locktype = 'advisory' and l.classid = schema_lock
    );
end $$;

-- Apply set_order_keys to deliveries that the caller has inserted or locked, and mark their keys.
create or replace function order_deliveries(p_deliveries uuid[]) returns void language plpgsql as $$ begin
    insert into order_marks (tenant, endpoint_id, order_key) select distinct * from set_order_keys(p_deliveries);
end $$;

-- Return a delivery's `order_key`, given its endpoint's `ordering` and its event's forwarded headers.
--
-- The result is null if the delivery is unordered. Two keys with the same hash only wait for each other needlessly.
create or replace function order_key_for(p_ordering text, p_forwarded jsonb) returns bigint language sql immutable as $$
    select case p_ordering when 'endpoint' then 0 when 'key' then hashtextextended(ordering_key_of(p_forwarded), 0) end
$$;

-- Return the ranges of provisional and of real `order_no`s. Each is a run in an index, and is in journal order.
create or replace function order_number_runs() returns table (low bigint, high bigint) language sql immutable as $$
    values ('-9223372036854775808'::bigint, -1::bigint), (0, 9223372036854775807)
$$;

-- Return the ordering key among an event's forwarded headers, or null if it has none.
create or replace function ordering_key_of(p_forwarded jsonb) returns text language sql immutable as $$
    select jsonb_path_query_first(p_forwarded, 'strict $[*] ? (@[0] == "relay-ordering-key")[1]') #>> '{}'
$$;

-- Return the due time of a parked delivery, which is an ordered delivery that waits for its turn.
--
-- No claim reaches this time. It is finite because PostgreSQL cannot subtract infinite timestamps.
create or replace function parked_at() returns timestamptz language sql immutable parallel safe as $$
    select '9000-01-01 00:00:00+00'::timestamptz
$$;

-- Return true, or fail if this session belongs to a gateway or dispatcher that is fenced out. See db/upgrade_gate.py.
--
-- Each table has a statistics object on this expression. The function is declared immutable so that PostgreSQL calls
-- it whenever it plans a query on the table, and never while it runs a cached plan.
create or replace function passes_upgrade_fence() returns boolean language plpgsql immutable as $$
declare
    name constant text := current_setting('application_name');
begin
    if name not like 'relay gateway%' and name not like 'relay dispatcher%' then
        -- Some poolers replace the name, so recognize the settings that every release sends. A person may copy
        -- those to reproduce a plan.
        if name like 'relay%' or name in ('', 'psql') or current_setting('plan_cache_mode') <> 'force_generic_plan'
           or current_setting('enable_seqscan') <> 'off' or current_setting('idle_in_transaction_session_timeout') <> '10s'
        then
            return true;
        end if;
    end if;
    -- ANALYZE calls this function without Relay's search path.
    if to_regclass('upgrade_fence') is null then
        return true;
    end if;
    if session_schema() < release_schema('0.6.0') then
        perform admit_older_session();
    end if;
    return true;
end $$;

-- Give a new delivery of a stored event the rest of the wait that the append would have given it.
create or replace function plan_wait() returns trigger language plpgsql as $$ begin
    new.scheduled_for := coalesce(new.scheduled_for, (
        select wait_ends_at(j.committed_at, (select e.delay_seconds from endpoints e where e.id = new.endpoint_id),
                            (select r.deliver_at from receipts r where r.id = new.receipt_id))
        from journal j
        where j.day = new.journal_day and j.receipt_id = new.receipt_id
          and not (is_test_event(j.source) or is_source_test(j.forwarded))));
    new.due_at := greatest(new.due_at, new.scheduled_for);
    return new;
end $$;

-- Fence out the releases before `p_release` when this transaction commits. Return false if one of them is connected.
--
-- The caller may hold the versions row, so it does not wait long for an apply that is raising the fence too.
create or replace function raise_upgrade_fence(p_release text) returns boolean
language plpgsql set lock_timeout = '500ms' as $$
declare
    schema_lock constant integer := x'52454C56'::integer;
    needed constant integer := release_schema(p_release);
    admitted integer := (select f.oldest_schema from upgrade_fence f);
begin
    if admitted >= needed then
        return true;
    elsif oldest_running_schema() < needed then
        return false;
    end if;
    -- Concurrent calls take turns, so that they do not mistake each other's locks for an older session's.
    select f.oldest_schema into admitted from upgrade_fence f for update;
    -- An admitted session holds its schema's lock. One that arrives later waits for this transaction.
    for older in admitted .. needed - 1 loop
        if not pg_try_advisory_xact_lock(schema_lock, older) then
            return false;
        end if;
    end loop;
    update upgrade_fence set oldest_schema = needed where oldest_schema < needed;
    return true;
end $$;

-- Return the receipt of the tenant's latest event whose sender gave it this event id, or null.
create or replace function receipt_of_event(p_tenant text, p_event_id text) returns uuid language plpgsql stable as $$
begin
    return (select r.id from receipts_with_event_id(p_tenant, p_event_id) r where not r.is_void order by r.id desc limit 1);
end $$;

-- Return the receipts of the tenant's events to which their sender gave this event id.
--
-- The index omits Relay-generated ids, which contain their receipt's id. The subquery leaves the planner no other index.
create or replace function receipts_with_event_id(p_tenant text, p_event_id text)
returns table (id uuid, type text, is_open boolean, is_void boolean) language sql stable as $$
    select n.id, n.type, n.outcome is null, n.void_at is not null from (
        select r.id, r.tenant, r.event_id, r.type, r.outcome, r.void_at from receipts r
        where event_key(r.tenant, r.event_id) = event_key(p_tenant, p_event_id)
          and r.event_id <> 'evt_' || replace(r.id::text, '-', '')
        offset 0
    ) n
    where n.tenant = p_tenant and n.event_id = p_event_id
$$;

-- Trigger: open, update or close an endpoint's row in disabled_periods. Its latest 100 periods are kept.
--
-- This runs at commit, after bump_rules, so it reads the first version of the rules that includes the change.
create or replace function record_disabled_period() returns trigger language plpgsql as $$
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

-- Trigger: keep an endpoint's open row in skipped_subscriptions up to date, and delete its rows that no receipt needs.
--
-- This runs at commit, after bump_rules, so it reads the first version of the rules that includes the change.
create or replace function record_skipped_subscription() returns trigger language plpgsql as $$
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

-- Queue a held payload for expiry, because its receipt has closed or its event is void.
create or replace function release_payload() returns trigger language plpgsql as $$
begin
    insert into payload_expiries (receipt_id, tenant) values (new.id, new.tenant)
    on conflict (receipt_id) do update set due_at = null;
    return null;
end $$;

-- Return the schema number that identifies a release. Until a version is released, this is its first migration.
create or replace function release_schema(p_release text) returns integer language sql immutable as $$
    select case p_release
        when '0.1.0' then 41 when '0.2.0' then 66 when '0.3.0' then 113 when '0.4.0' then 131 when '0.5.0' then 182
        when '0.6.0' then 183
    end
$$;

-- Fence out the releases before `p_release`. If one of their processes is connected, fail instead: the API returns 409.
create or replace function require_release(p_release text, p_feature text) returns void language plpgsql as $$
begin
    -- A process cannot be older than the version that this database served before sessions announced theirs.
    if release_schema(p_release) <= (select number from unannounced_schema) then
        return;
    end if;
    if oldest_running_schema() < release_schema(p_release) or not raise_upgrade_fence(p_release) then
        raise exception using errcode = 'RL409', message = format(
            'An older version of Relay is still running, and it does not support %s. '
            'Try again after all gateways and dispatchers are upgraded.', p_feature);
    end if;
end $$;

-- Gate a feature for a gateway of 0.3.0, which passes the number of one of that release's migrations.
--
-- Remove this when support for upgrades from 0.3.0 ends.
create or replace function require_upgraded_processes(p_schema integer, p_feature text) returns void
language plpgsql as $$
begin
    perform require_release('0.3.0', p_feature);
end $$;

-- Apply a tenant's new payload retention to its stored events.
create or replace function rescan_payloads() returns trigger language plpgsql as $$
begin
    insert into payload_scans (tenant) values (new.id)
    on conflict (tenant) do update set reached_tenant = '', reached = null;
    return null;
end $$;

-- Return the `series` of an event's deliveries, or null if it can neither replace nor be replaced.
create or replace function series_of(p_forwarded jsonb, p_source text, p_type text) returns bigint
language sql immutable as $$
    select case when not (is_test_event(p_source) or is_source_test(p_forwarded)) then hashtextextended(
        ordering_key_of(p_forwarded), hashtextextended(type_in_series(p_forwarded, p_source, p_type), 0)) end
$$;

-- Return the schema number of the Relay version that owns this session.
--
-- Versions 0.1.0 and 0.2.0 announce none. Remove `unannounced_schema` when support for upgrades from 0.2.0 ends.
create or replace function session_schema() returns integer language plpgsql stable as $$
declare
    announced integer := nullif(current_setting('relay.schema', true), '');
begin
    if announced is not null then
        return announced;
    end if;
    return (select number from unannounced_schema);
end $$;

-- Apply their endpoints' current ordering options to deliveries that the caller has inserted or locked.
--
-- An ordered pending delivery is parked, and one that is no longer ordered becomes due, but not before its scheduled
-- time. A delivery in flight keeps its turn. A dead letter can stop blocking its key, but cannot start to.
--
-- Return the key of each ordered delivery. The caller must see to it that these keys are marked.
create or replace function set_order_keys(p_deliveries uuid[])
returns table (marked_tenant text, marked_endpoint uuid, marked_key bigint) language plpgsql as $$
declare
    target record;
begin
    for target in
        select d.id, d.tenant, d.endpoint_id, d.order_key as old_key, j.number,
               case when e.latest_only then series_of(j.forwarded, j.source, j.type) end as series,
               case when is_test_event(j.source) or is_source_test(j.forwarded) then null
                    when d.status <> 'dead'
                         or d.order_key is not null and blocks_key(e.on_dead_letter, d.dead_reason, d.discarded_at)
                    then order_key_for(e.ordering, j.forwarded) end as order_key
        from unnest(p_deliveries) as w (id)
        -- Force lookups by key, regardless of the planner's row estimate.
        cross join lateral (select * from deliveries d0 where d0.id = w.id offset 0) d
        cross join lateral (
            select e0.ordering, e0.on_dead_letter, e0.latest_only from endpoints e0
            where e0.id = d.endpoint_id and (e0.ordering <> 'none' or d.order_key is not null) offset 0
        ) e
        left join lateral (
            select j0.number, j0.forwarded, j0.source, j0.type from journal j0
            where j0.day = d.journal_day and j0.receipt_id = d.receipt_id offset 0
        ) j on true
        where d.status::text in ('pending', 'in_flight', 'dead')
    loop
        continue when target.order_key is null and target.old_key is null;
        -- Update by key. A join that was planned while the table was small would read every delivery.
        update deliveries d
        set order_key = target.order_key, order_no = case when target.order_key is not null then target.number end,
            series = case when target.order_key is not null then target.series end,
            due_at = case when d.status <> 'pending' then d.due_at
                          when target.order_key is not null then parked_at()
                          when d.due_at = parked_at() then greatest(now(), d.scheduled_for) else d.due_at end
        where d.id = target.id;
        continue when target.order_key is null;
        marked_tenant := target.tenant;
        marked_endpoint := target.endpoint_id;
        marked_key := target.order_key;
        return next;
    end loop;
end $$;

-- Give locked deliveries to `latest_only` endpoints their series, even if they have finished, and mark those series.
create or replace function set_series(p_deliveries uuid[]) returns void language plpgsql as $$
declare
    target record;
begin
    for target in
        select d.id, d.tenant, d.endpoint_id, d.status, d.series as old_series, j.number,
               case when d.status = 'delivered' and is_canceled(d.script_runs, d.generation) then null
                    -- This is erased_series(j.type, false), which is not yet installed when an upgrade's backfill runs.
                    when d.status = 'delivered' and j.erased_at is not null then coalesce(d.series, hashtextextended(j.type, 0))
                    when j.number is null then d.series else series_of(j.forwarded, j.source, j.type) end as series
        from unnest(p_deliveries) as w (id)
        cross join lateral (select * from deliveries d0 where d0.id = w.id offset 0) d
        cross join lateral (select e0.latest_only from endpoints e0 where e0.id = d.endpoint_id offset 0) e
        left join lateral (
            select j0.number, j0.forwarded, j0.source, j0.type, j0.erased_at from journal j0
            where j0.day = d.journal_day and j0.receipt_id = d.receipt_id offset 0
        ) j on true
        where e.latest_only and d.canceled_at is null and d.discarded_at is null
    loop
        if target.series is distinct from target.old_series then
            update deliveries d set series = target.series, order_no = coalesce(d.order_no, target.number)
            where d.id = target.id;
        elsif target.status <> 'dead' then
            continue;
        end if;
        perform mark_series(target.tenant, target.endpoint_id, target.series);
    end loop;
end $$;

-- Return whether an audit entry shows a choice of how a source uses its secret. See SCHEME_OPTIONS.
create or replace function sets_source_scheme(a audit) returns boolean language sql immutable as $$
    select a.action = 'source.create' or a.changes @> '[{"field": "hmac"}]' or a.changes @> '[{"field": "secret_header"}]'
$$;

-- Return whether an audit entry shows that a source was created or got a new secret.
create or replace function sets_source_secret(a audit) returns boolean language sql immutable as $$
    select a.action in ('source.create', 'source.rotate') or a.action = 'source.change' and a.details @> '{"new_secret": true}'
$$;

-- Return the key under which journal_source indexes an event: 32 bits of its source's hash, and then the first 32 bits of
-- its receipt id, which identify about a minute.
create or replace function source_key(p_source text, p_receipt uuid) returns bigint language sql immutable as $$
    select (hashtext(p_source)::bigint << 32) | ('x' || encode(uuid_send(p_receipt), 'hex'))::bit(32)::bigint
$$;

-- Return a pending delivery's attempts, counting up to three, or else null. This is the key of deliveries_least_tried.
--
-- A query that uses this instead of a condition on the status can use no other index.
create or replace function tries_rank(p_status delivery_status, p_attempts integer) returns integer
language sql immutable parallel safe as $$
    select case when p_status = 'pending' then least(p_attempts, 3) end
$$;

-- Return an event's type, followed by its source if a vendor sent it. A type has no spaces.
create or replace function type_in_series(p_forwarded jsonb, p_source text, p_type text) returns text
language sql immutable as $$
    select case when p_forwarded @> '[["relay-vendor"]]' then p_type || ' ' || p_source else p_type end
$$;

-- Return when the last of an endpoint's timed blocks ends: a hold, the circuit breaker or the rate limit.
--
-- The result can be in the past, or null if the endpoint was never blocked. The breaker counts only if `p_breaker` is
-- set.
create or replace function unblocked_at(e endpoints, s endpoint_state, p_breaker boolean) returns timestamptz
language sql stable as $$
    select greatest(
        s.held_until,
        case when p_breaker and s.breaker = 'open' then next_probe_at(s) when p_breaker then s.cooldown_until end,
        case when p_breaker and s.breaker = 'half_open' then s.probe_until end,
        refilled_at(e, s)
    )
$$;

-- Return when a delivery's planned wait ends, or null if it has none or the wait is over.
create or replace function wait_ends_at(p_accepted_at timestamptz, p_delay_seconds integer, p_deliver_at timestamptz)
returns timestamptz language sql stable as $$
    select nullif(greatest(now(), p_accepted_at + p_delay_seconds * interval '1 second', p_deliver_at), now())
$$;
