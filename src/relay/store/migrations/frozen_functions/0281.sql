-- The functions that migrations 0269 to 0281 install, as released. Never edit this file.

-- 0.13.0 passes no actor, and makes this call for consumers and for the console alike. Remove in 0.15.0.
create or replace function ack_deliveries(p_tenant text[], p_receipt uuid[], p_delivery uuid[], p_consumer text[])
returns table (place integer, delivery_id uuid, endpoint_id uuid, consumer text, acked_at timestamptz, is_new boolean,
               outcome receipt_outcome, closed boolean)
language plpgsql as $$ begin
    return query
        select a.place, a.delivery_id, a.endpoint_id, a.consumer, a.acked_at, a.is_new, a.outcome, a.closed
        from record_acks(p_tenant, p_receipt, p_delivery, p_consumer, '{}',
                         array_fill('unknown'::text, array[cardinality(p_tenant)]), '{}') a;
end $$;

-- Return why an explicit ack may not complete a delivery, or null if it may. See relay.domain.delivery.acks.
--
-- The claim counts an attempt before its request is sent, so an ack can precede the attempt's record. The attempts of
-- earlier generations count too, because a consumer may finish its work after Relay has queued the delivery again.
create or replace function ack_refusal(p_via text, p_attempts integer, p_received_at timestamptz, p_endpoint uuid)
returns text language plpgsql stable as $$ begin
    if p_via in ('manual', 'unknown') then
        return null;
    elsif p_attempts = 0 then
        return 'not_attempted';
    elsif p_via = 'consumer' then
        return null;
    -- A delivery that already waits for an ack keeps waiting if its endpoint changes to `ack: response`.
    elsif p_received_at is not null or (select e.ack = 'explicit' from endpoints e where e.id = p_endpoint) then
        return null;
    end if;
    return 'not_explicit';
end $$;

-- Trigger: stop treating a source's secret as unused when an older gateway records a request. That gateway does not
-- say which secret verified it. Remove in 0.15.0.
create or replace function forget_unused_secret() returns trigger language plpgsql as $$ begin
    if session_schema() < release_schema('0.14.0') then
        new.unused_secret_id := null;
    end if;
    return new;
end $$;

-- Return whether an endpoint is disabled only because it failed. A recovery may enable it.
create or replace function is_disabled_by_relay(e endpoints) returns boolean language sql immutable as $$
    select e.status = 'disabled' and e.status_cause in ('failing', 'gone')
$$;

-- Return whether an endpoint gets no new events until a user resumes or pauses it.
create or replace function is_turned_off(e endpoints) returns boolean language sql immutable as $$
    select e.status = 'disabled' and e.when_disabled = 'skip' and not is_disabled_by_relay(e) and e.status_cause <> 'paused'
$$;

-- Trigger: record that 0.13.0 took a step of a recovery's task. Every step but the last updates the task.
--
-- That release ignores `turned_off_since`, so the task must not end the offer of those events. Remove in 0.15.0.
create or replace function note_older_recovery_step() returns trigger language plpgsql as $$ begin
    if session_schema() < release_schema('0.14.0') then
        new.has_older_steps := true;
    end if;
    return new;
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
    if session_schema() < release_schema('0.14.0') then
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

-- Record explicit acknowledgments and update their receipts.
--
-- The arrays hold one element per request. Each request names either a delivery or an endpoint (`p_consumer`) and has
-- null for the other. `p_endpoint` limits a request to one endpoint's deliveries, unless it is null. `p_via` is an
-- AckedVia of relay.domain.delivery.acks. Return one row per request whose delivery exists, with its 1-based index in
-- `place`. If the delivery is still unacknowledged, `refusal` says why.
--
-- An ack that ack_refusal allows is accepted in any state except void, including in flight, dead and discarded.
-- Repeating it changes nothing.
-- Locks are taken in the standard order: deliveries, receipts, then endpoint states, each by id.
-- No statement joins a table, because a join that was planned for a few rows can read all of it.
-- Idioms (docs/internals/sql.md): unmerged query, index order.
create or replace function record_acks(
    p_tenant text[], p_receipt uuid[], p_delivery uuid[], p_consumer text[], p_endpoint uuid[], p_via text[], p_actor text[]
) returns table (place integer, delivery_id uuid, endpoint_id uuid, consumer text, acked_at timestamptz, is_new boolean,
                 outcome receipt_outcome, closed boolean, refusal text)
language plpgsql as $$
#variable_conflict use_column
declare
    places integer[];
    delivery_ids uuid[];
    newly_acked uuid[];
    effective_places integer[];
    receipt_ids uuid[];  -- One element for each new ack.
    undiscarded_receipt_ids uuid[];  -- One element for each new ack of a discarded delivery.
    locked_receipts uuid[];
    old_outcomes receipt_outcome[];
begin
    -- Find each request's delivery.
    with by_delivery_id as (
        select request.place::integer as place, d.id, d.endpoint_id
        from unnest(p_tenant, p_receipt, p_delivery) with ordinality as request (tenant, receipt, delivery, place)
        cross join lateral (
            select d0.id, d0.endpoint_id from deliveries d0
            where d0.id = request.delivery
              and d0.receipt_id = request.receipt
              and d0.tenant = request.tenant
            offset 0
        ) d
    ), by_endpoint_name as (
        select distinct on (request.place) request.place::integer, d.id, e.id as endpoint_id
        from unnest(p_tenant, p_receipt, p_consumer) with ordinality as request (tenant, receipt, consumer, place)
        cross join lateral (
            select e0.id, e0.removed_at from endpoints e0
            where e0.tenant = request.tenant
              and e0.name = request.consumer
            offset 0
        ) e
        cross join unnest('{pending,in_flight,delivered,dead}'::delivery_status[]) as s (status)
        cross join lateral (
            select d0.id from deliveries_to(e.id, s.status) d0
            where d0.receipt_id = request.receipt
              and d0.id between first_delivery_id(request.receipt) and last_delivery_id(request.receipt)
            order by d0.endpoint_id, d0.id limit 1
        ) d
        -- A removed endpoint may have had the same name. Prefer the current one.
        order by request.place, e.removed_at desc nulls first, e.id desc
    )
    select array_agg(matched.place), array_agg(matched.id) into places, delivery_ids
    from (select * from by_delivery_id union select * from by_endpoint_name) matched
    where matched.endpoint_id = coalesce(p_endpoint[matched.place], matched.endpoint_id);
    if delivery_ids is null then
        return;
    end if;

    -- Lock the deliveries. The first request that may acknowledge one takes effect.
    with locked as materialized (
        select d.id, d.receipt_id, d.endpoint_id, d.status, d.attempts, d.received_at, d.discarded_at from deliveries d
        where d.id = any (delivery_ids)
        order by d.id for no key update
    ), effective as (
        select distinct on (d.id) d.id, d.receipt_id, d.discarded_at, request.place
        from unnest(places, delivery_ids) as request (place, id)
        join locked d on d.id = request.id
        where d.status not in ('delivered', 'void')
          and ack_refusal(p_via[request.place], d.attempts, d.received_at, d.endpoint_id) is null
        order by d.id, request.place
    )
    select array_agg(d.id), array_agg(d.place), array_agg(d.receipt_id),
           coalesce(array_agg(d.receipt_id) filter (where d.discarded_at is not null), '{}')
    into newly_acked, effective_places, receipt_ids, undiscarded_receipt_ids
    from effective d;

    if newly_acked is not null then
        update deliveries d
        set status = 'delivered', acked_at = now(), dead_reason = null, discarded_at = null,
            acks = (select with_ack(d.acks, d.generation, p_via[request.place], p_actor[request.place])
                    from (select effective_places[array_position(newly_acked, d.id)] as place) request),
            -- Keep the token of a lease in progress, so that record_attempts does not treat its attempt as late.
            acked_token = d.lease_token, lease_token = null, lease_until = null,
            -- may_have_failed needs a due time after the last claim, which may have been released.
            due_at = case when d.status = 'pending' then greatest(d.due_at, clock_timestamp()) else d.due_at end
        where d.id = any (newly_acked);

        -- Count the new acks in their receipts, and close those that are complete.
        select array_agg(locked.id), array_agg(locked.outcome) into locked_receipts, old_outcomes
        from (
            select r.id, r.outcome from receipts r where r.id = any (receipt_ids) order by r.id for no key update
        ) locked;

        update receipts r
        set (acked, discarded, outcome, closed_at) = (
            select counted.acked, counted.discarded, updated.outcome,
                   case when updated.outcome is null then null
                        -- A receipt that a discard closed keeps its closing time, unless its outcome changes.
                        when updated.outcome = r.outcome then r.closed_at
                        else clock_timestamp() end
            from (
                select r.acked + cardinality(array_positions(receipt_ids, r.id)) as acked,
                       r.discarded - cardinality(array_positions(undiscarded_receipt_ids, r.id)) as discarded
                offset 0
            ) counted
            cross join lateral (
                -- A receipt stays expired while any of its deliveries is still discarded.
                select case when r.outcome = 'expired' and counted.discarded > 0 then r.outcome
                            else outcome_after_acks(r, counted.acked, counted.discarded) end as outcome
            ) updated)
        where r.id = any (receipt_ids);
        perform end_failure_periods(newly_acked);
    end if;

    return query
        select request.place, d.id, d.endpoint_id, e.name, d.acked_at, ack.is_new, r.outcome,
               ack.is_new and r.outcome is not null
                   and r.outcome is distinct from old_outcomes[array_position(locked_receipts, d.receipt_id)] as closed,
               case when d.status <> 'delivered'
                    -- The endpoint may have changed to `ack: explicit` since the check.
                    then coalesce(ack_refusal(p_via[request.place], d.attempts, d.received_at, d.endpoint_id), 'not_explicit')
               end as refusal
        from unnest(places, delivery_ids) as request (place, id)
        cross join lateral (
            select d0.id, d0.receipt_id, d0.endpoint_id, d0.status, d0.attempts, d0.received_at, d0.acked_at
            from deliveries d0 where d0.id = request.id offset 0
        ) d
        cross join lateral (select e0.name from endpoints e0 where e0.id = d.endpoint_id offset 0) e
        cross join lateral (select r0.outcome from receipts r0 where r0.id = d.receipt_id offset 0) r
        cross join lateral (select coalesce(request.place = any (effective_places), false) as is_new) ack
        where d.status <> 'void';
end $$;

-- Trigger: open, update or close an endpoint's row in disabled_periods. Its latest 100 periods are kept.
--
-- This runs at commit, after bump_rules, so it reads the first version of the rules that includes the change.
create or replace function record_disabled_period() returns trigger language plpgsql as $$
declare
    version bigint := (select v.rules from versions v);
    off_at timestamptz := case when is_turned_off(new) then clock_timestamp() end;
begin
    if old.status is distinct from 'disabled' then
        insert into disabled_periods (endpoint_id, disabled_at, cause, reason, skips, rules_versions, turned_off_at,
                                      began_without_channels)
        values (new.id, clock_timestamp(), case when is_disabled_by_relay(new) then new.status_cause else 'manual' end,
                new.status_reason, new.when_disabled = 'skip', int8range(version, null), off_at, new.channels = '{}');
        delete from disabled_periods p
        where p.endpoint_id = new.id and p.disabled_at <= (
            select k.disabled_at from disabled_periods k where k.endpoint_id = new.id
            order by k.disabled_at desc offset 100 limit 1);
    elsif new.status <> 'disabled' then
        update disabled_periods p
        set enabled_at = clock_timestamp(), rules_versions = p.rules_versions * int8range(null, version),
            final_channels = new.channels
        where p.endpoint_id = new.id and p.enabled_at is null;
    else
        update disabled_periods p
        set skips = p.skips or new.when_disabled = 'skip', turned_off_at = coalesce(p.turned_off_at, off_at)
        where p.endpoint_id = new.id and p.enabled_at is null;
        if new.status_cause = 'paused' then  -- Its new events are skipped. An older row's range ends where it was turned off.
            update disabled_periods p set rules_versions = int8range(lower(p.rules_versions), null)
            where p.endpoint_id = new.id and p.enabled_at is null;
        end if;
    end if;
    return null;
end $$;

-- Return the schema number that identifies a release. Until a version is released, this is its first migration.
create or replace function release_schema(p_release text) returns integer language sql immutable as $$
    select case p_release
        when '0.1.0' then 41 when '0.2.0' then 66 when '0.3.0' then 113 when '0.4.0' then 131 when '0.5.0' then 182
        when '0.6.0' then 194 when '0.7.0' then 203 when '0.8.0' then 211 when '0.9.0' then 214 when '0.10.0' then 220
        when '0.11.0' then 227 when '0.12.0' then 248
        when '0.13.0' then 268
        when '0.14.0' then 269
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

-- List the times to shift, in order. A test requires a decision for every stored time.
--
-- Each of `times` moves if it is in the future. `special` has further assignments, in which `t` is the row and `c` is the
-- clock_shift. Jobs and timers need none, because they only check again if they come early.
create or replace function times_to_shift() returns table (name text, key text, times text[], special jsonb)
language sql immutable as $$
    values
        ('endpoint_state', 'endpoint_id', '{
            opened_at, tokens_at, found_closed_at, full_at, answered_at, looked_from, redrive_from, redrive_before,
            failing_since, failing_reported_at, capacity_wait_at, last_failed_at, recovered_at, newest_first_until,
            first_failed_at, outage_since, last_success_at}'::text[], jsonb_build_object(
            'held_until', 'shifted_end(c, t.held_until,
                case t.held_reason when ''shared_limit'' then t.found_closed_at else t.last_failed_at end, ''1 hour'')',
            'cooldown_until', 'shifted_end(c, t.cooldown_until, t.opened_at, ''1 hour'')',
            'probe_until', 'shifted_end(c, t.probe_until, t.tokens_at, ''1 hour'')',
            'probe_search', 'case when (t.probe_search).probed_early_at <= (c).future then t.probe_search end',
            'past_blocks', 'case when (t.past_blocks[cardinality(t.past_blocks)]).until <= (c).future then t.past_blocks end')),
        ('event_buckets',      'tenant',        '{refilled_at}', null),
        ('urgent_events',      'tenant',        '{since}', null),
        ('portal_usage',       'tenant, quota', '{since}', null),
        ('request_keys',       'tenant, key',   '{running_until}', null),
        ('heartbeats',         'process',       '{reported_at}', null),
        ('disabled_periods',   'endpoint_id, disabled_at', '{disabled_at, enabled_at, turned_off_at, dismissed_until}', null),
        ('channel_checks',     'tenant',        '{checked_at}', jsonb_build_object(
            'missed_types', 'shifted_json(c, t.missed_types)')),
        ('email_holds',        'tenant',        '{held_at}', null),
        ('email_recipients',   'tenant, address', '{last_sent_at, widespread_since, widespread_until}', jsonb_build_object(
            'due_at', 'shifted_end(c, t.due_at, t.last_sent_at, ''1 hour'')',
            'refilled_at', 'shifted_end(c, t.refilled_at, t.last_sent_at, ''6 hours'')',
            'memory', 'shifted_json(c, t.memory)')),
        ('producer_errors',    'tenant, producer, cause', '{first_at, last_at}', null),
        ('sources',            'id',            '{expected_since}', jsonb_build_object(
            'last_event', 'shifted_json(c, t.last_event)',
            'last_duplicate', 'shifted_json(c, t.last_duplicate)',
            'last_rejection', 'shifted_json(c, t.last_rejection)',
            'rejected', 'shifted_json(c, t.rejected)',
            'seen_types', 'shifted_json(c, t.seen_types)',
            'losses', 'shifted_json(c, t.losses)',
            'removed_at', 'shifted_cutoff(c, t.removed_at, t.removed_number)',
            'taken_over_at', 'shifted_cutoff(c, t.taken_over_at, t.taken_over_number)',
            -- During an overlap, a customer's ownership begins when the previous secret expires.
            'customer_owns_from',
            'case when t.previous_secret_expires_at is null then shifted(c, t.customer_owns_from) else t.customer_owns_from end')),
        ('tenants',            'id',            '{removed_at}', null),
        ('customer_deletions', 'tenant',        '{due_at}', null),
        ('erasures',           'id',            '{next_step_at, stepped_at}', jsonb_build_object(
            'wait_until', 'shifted_end(c, t.wait_until, t.created_at, ''24 hours'')')),
        ('replays',            'id',            '{next_step_at}', null),
        ('recoveries',         'id',            '{next_step_at}', null),
        ('recovery_tasks',     'id',            '{next_step_at}', null),
        ('order_changes',      'id',            '{next_step_at}', null),
        ('skip_conversions',   'id',            '{next_step_at}', null),
        ('endpoints',          'id',            '{canceling_due_at}', null),
        ('order_marks',        'id',            '{held_until}', null),
        ('deliveries', 'endpoint_id, id', '{
            claimed_at, generation_started_at, received_at, redriven_at}', jsonb_build_object(
            'due_at', 'shifted_due_time(c, t)',
            'scheduled_for', 'shifted_wait(c, t)',
            'lease_until', 'case when t.claimed_at > (c).future then shifted(c, t.lease_until) else t.lease_until end')),
        ('dead_letter_jobs',   'id',            '{next_step_at}', null),
        ('order_timers',       'endpoint_id, order_key', '{wake_at}', null),
        ('payload_expiries',   'receipt_id',    '{due_at}', null),
        ('payload_scans',      'tenant',        '{stepped_at}', null),
        ('search_blocks',      'first_id',      '{due_at}', null),
        ('old_days',           'day',           '{look_again_at}', null),
        ('counted_hours',      'hour',          '{counted_at}', null),
        ('recent_attempts',    'shard, at',     '{at}', null),
        ('attempt_shards',     'shard',         '{merged_before}', null)
$$;

-- Return `p_acks` with the record of a generation's ack. The planner inlines this function.
create or replace function with_ack(p_acks jsonb, p_generation integer, p_via text, p_actor text) returns jsonb
language sql stable as $$
    select coalesce(p_acks, '{}') || jsonb_build_object(p_generation, array[p_via, p_actor])
$$;
