-- The functions that migrations 0195 to 0203 install, as released. Never edit this file.

-- Append a batch for 0.6.0, which does not say whether producers pinned their schemas. Remove in 0.8.0.
create or replace function append_batch(
    p_rules bigint, p_rules_mark uuid, p_credentials bigint, p_schemas bigint, p_customers text[], p_customer_uids text[],
    p_tenants text[], p_endpoints uuid[], p_events new_event[], p_payloads bytea[], p_options event_options[],
    p_deliveries new_delivery[], p_keys new_key[], p_key_seconds double precision, p_lock_timeout text,
    out is_stale boolean, out has_newer_rules boolean, out changed_customers bigint[], out results append_result[]
) language plpgsql as $$
begin
    select a.is_stale, a.has_newer_rules, a.changed_customers, a.results
    into is_stale, has_newer_rules, changed_customers, results
    from append_event_batch(p_rules, p_rules_mark, p_credentials, p_schemas, p_customers, p_customer_uids, p_tenants,
                            p_endpoints, p_events, p_payloads, p_options, null, p_deliveries, p_keys, p_key_seconds,
                            p_lock_timeout) a;
end $$;

-- Append a batch of events: check the gateway's caches, decide which events are new, and store those.
--
-- An event's `ordinal` is its 1-based position in the batch. Its key, deliveries and result carry that ordinal, which
-- also indexes `p_payloads`, `p_options` and `p_schema_pins`. Payloads are not part of the rows, because reading a row
-- would copy them.
--
-- If `is_stale` is true or `changed_customers` lists positions in `p_customers`, nothing was written. Otherwise
-- `results` has one row per event, in no particular order.
--
-- The statements append_one_event and append_and_lease do the same for one ordinary event. Keep them in step.
create or replace function append_event_batch(
    -- The gateway's cached configuration. The customers are null if there are none.
    p_rules bigint, p_rules_mark uuid, p_credentials bigint, p_schemas bigint,
    p_customers text[], p_customer_uids text[],
    -- The batch. `p_options` and `p_keys` are null if no event has any. No two keys may be equal.
    p_tenants text[], p_endpoints uuid[], p_events new_event[], p_payloads bytea[], p_options event_options[],
    p_schema_pins boolean[], p_deliveries new_delivery[], p_keys new_key[], p_key_seconds double precision,
    -- The limit on each wait for a token bucket or an idempotency key, or null for the session's default.
    p_lock_timeout text,
    out is_stale boolean, out has_newer_rules boolean, out changed_customers bigint[], out results append_result[]
) language plpgsql as $$
declare
    config record;
    skipped append_result[] := '{}';  -- The results of the events that will not be stored.
begin
    perform set_config('lock_timeout', p_lock_timeout, true);

    -- 1. Check the gateway's caches.
    config := read_batch_config(p_rules, p_rules_mark, p_credentials, p_schemas, p_tenants, p_endpoints);
    is_stale := not config.is_current;
    has_newer_rules := config.rules <> p_rules;
    if is_stale then
        return;
    end if;
    if p_customers is not null then
        changed_customers := changed_customers(p_customers, p_customer_uids);
        if cardinality(changed_customers) > 0 then
            return;
        end if;
    end if;

    -- 2. Skip the events that exceed their tenant's rate limit.
    if config.has_rate_limits then
        skipped := apply_rate_limits(p_events, p_keys);
    end if;

    -- 3. Skip the events whose idempotency key is in use.
    if p_keys is not null then
        skipped := skipped || claim_keys(p_keys, p_key_seconds, p_options, ordinals_of(skipped));
    end if;

    -- The locks so far belong to single tenants. Every append must wait for the shared ones that follow.
    set local lock_timeout to default;

    -- 4. Skip the events whose event id must be unique and is taken.
    if p_options is not null then
        skipped := skipped || reject_taken_ids(p_events, p_keys, p_options, ordinals_of(skipped));
    end if;

    -- 5. Store the others.
    if cardinality(skipped) > 0 then
        p_events := events_except(p_events, ordinals_of(skipped));
        p_deliveries := deliveries_except(p_deliveries, ordinals_of(skipped));
    end if;
    results := skipped || store_events(p_events, p_payloads, p_options, p_schema_pins, p_deliveries, config.rules,
                                       config.ordered_endpoints, config.has_delays);
end $$;

-- Require upgraded processes for each feature that an insert or update turns on.
create or replace function gate_row_features() returns trigger language plpgsql as $$
declare
    old_row jsonb;
    new_row jsonb := to_jsonb(new);
begin
    -- Most rows use no gated feature, and this query costs far less than the comparison.
    perform from gated_features(tg_table_name::text, new_row) n where n.is_used;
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

-- Insert events into the journal. The other arrays are indexed by the events' ordinals.
create or replace function insert_events(
    p_events new_event[], p_payloads bytea[], p_schema_pins boolean[], p_numbers bigint[]
) returns void language plpgsql as $$
begin
    insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, schema, received_at,
                         content_type, payload, payload_sha256, forwarded, hops, checked_us, assigned_us, channels,
                         is_schema_pinned)
    select e.day, e.receipt, e.partition, p_numbers[e.ordinal], e.tenant, e.source,
           event_id_of(e.receipt, e.event_id), e.type, e.schema, e.received_at, e.content_type, p_payloads[e.ordinal],
           e.payload_sha256, e.forwarded, e.hops, e.checked_us, e.assigned_us, e.channels, p_schema_pins[e.ordinal]
    from unnest(p_events) e;
end $$;

-- Insert the events with large payloads into the journal, and return their ordinals.
--
-- The rows get negative numbers that no concurrent transaction uses. The caller must call renumber_events before it
-- commits.
create or replace function insert_large_payloads(p_events new_event[], p_payloads bytea[], p_schema_pins boolean[])
returns integer[] language plpgsql as $$
declare
    large_bytes constant integer := 4 * 1024 * 1024;  -- LARGE_PAYLOAD_BYTES in journal/append.py.
    event new_event;
    ordinals integer[] := '{}';
    numbers bigint[];
begin
    if pg_column_size(p_payloads) <= large_bytes then
        return ordinals;
    end if;
    foreach event in array p_events loop
        if octet_length(p_payloads[event.ordinal]) > large_bytes then
            ordinals := ordinals || event.ordinal;
            numbers[event.ordinal] := -((pg_backend_pid()::bigint << 32) + event.ordinal);
            perform insert_events(array[event], p_payloads, p_schema_pins, numbers);
        end if;
    end loop;
    return ordinals;
end $$;

-- Return the lowest schema number of the connected gateways and dispatchers, or null if none is connected.
--
-- Each worker keeps one of these sessions, and announces its schema in an advisory lock: see db/upgrade_gate.py.
-- Versions 0.1.0 and 0.2.0 announce none, and count as 0.
create or replace function oldest_running_schema() returns integer language plpgsql as $$
declare
    schema_lock constant integer := x'52454C56'::integer;
    -- Read the names before the locks, because a session gets its name after its lock.
    sessions integer[] := array(
        select a.pid from pg_stat_activity a
        where a.datname = current_database() and a.application_name in ('relay gateway checks', 'relay dispatcher claims'));
begin
    return (
        select min(coalesce(l.objid::integer, 0))
        from unnest(sessions) as s (pid)
        left join pg_locks l on l.pid = s.pid and l.locktype = 'advisory' and l.classid = schema_lock
    );
end $$;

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
    if session_schema() < release_schema('0.7.0') then
        perform admit_older_session();
    end if;
    return true;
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

-- Return the schema number that identifies a release. Until a version is released, this is its first migration.
create or replace function release_schema(p_release text) returns integer language sql immutable as $$
    select case p_release
        when '0.1.0' then 41 when '0.2.0' then 66 when '0.3.0' then 113 when '0.4.0' then 131 when '0.5.0' then 182
        when '0.6.0' then 194 when '0.7.0' then 195
    end
$$;

-- Fence out the releases before `p_release`. If one of their processes is connected, fail instead: the API returns 409.
create or replace function require_release(p_release text, p_feature text) returns void language plpgsql as $$
begin
    if oldest_running_schema() < release_schema(p_release) or not raise_upgrade_fence(p_release) then
        raise exception using errcode = 'RL409', message = format(
            'An older version of Relay is still running, and it does not support %s. '
            'Try again after all gateways and dispatchers are upgraded.', p_feature);
    end if;
end $$;

-- Return the schema number of the Relay version that owns this session, or 0 if the session announces none.
create or replace function session_schema() returns integer language plpgsql stable as $$ begin
    return coalesce(nullif(current_setting('relay.schema', true), '')::integer, 0);
end $$;

-- Store new events with their deliveries and receipts, and return the result `appended` for each.
--
-- Step 3 locks the partition heads until commit, which blocks every other append to those partitions. Put new work
-- before it, unless that work needs the journal numbers.
create or replace function store_events(
    p_events new_event[], p_payloads bytea[], p_options event_options[], p_schema_pins boolean[],
    p_deliveries new_delivery[], p_rules bigint, p_ordered_endpoints uuid[], p_has_delays boolean
) returns append_result[] language plpgsql as $$
declare
    has_ordered constant boolean := cardinality(p_ordered_endpoints) > 0;
    is_large constant boolean := is_large_append(p_deliveries, p_payloads);
    closed uuid[];  -- The receipts that closed at once.
    inserted_early integer[];  -- The ordinals of the events with large payloads.
    numbers bigint[];  -- The journal numbers, by ordinal.
begin
    if cardinality(p_events) = 0 then
        return '{}';
    end if;

    -- 1. Write the rows that need no journal number.
    if p_has_delays or has_future_times(p_options) then
        perform insert_scheduled_deliveries(p_events, p_options, p_deliveries, p_ordered_endpoints);
    else
        perform insert_unordered_deliveries(p_deliveries, p_ordered_endpoints);
    end if;
    closed := insert_receipts(p_events, p_rules);
    if p_options is not null then
        perform store_event_options(p_events, p_options);
    end if;

    -- 2. Do the slow writes of a large append now, with provisional numbers.
    inserted_early := insert_large_payloads(p_events, p_payloads, p_schema_pins);
    if is_large then
        perform wait_for_large_appends(p_events);
        if has_ordered then
            perform insert_parked_deliveries(p_events, p_options, p_deliveries, provisional_numbers(p_events),
                                             p_ordered_endpoints);
        end if;
    end if;

    -- 3. Lock the partition heads, and number the events.
    numbers := take_journal_numbers(p_events);

    -- 4. Write the rows that need those numbers.
    if cardinality(inserted_early) = 0 then
        perform insert_events(p_events, p_payloads, p_schema_pins, numbers);
    else
        perform insert_events(events_except(p_events, inserted_early), p_payloads, p_schema_pins, numbers);
        perform renumber_events(p_events, inserted_early, numbers);
    end if;
    if has_ordered and not is_large then
        perform insert_parked_deliveries(p_events, p_options, p_deliveries, numbers, p_ordered_endpoints);
    end if;

    return array(
        select event_result(e.ordinal, 'appended', p_number => numbers[e.ordinal],
                            p_is_closed => e.receipt = any (closed))
        from unnest(p_events) e);
end $$;
