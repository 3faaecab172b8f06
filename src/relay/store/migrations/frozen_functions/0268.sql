-- The functions that migrations 0249 to 0268 install, as released. Never edit this file.

-- Return the type patterns that an endpoint matches now: null if it is removed, and none if it is turned off.
create or replace function active_patterns(e endpoints) returns text[] language sql stable as $$
    select case when e.removed_at is not null then null
                when is_turned_off(e) then '{}'
                else e.event_types end
$$;

-- Trigger: complete a dismissal by 0.12.0, which only updates each of the endpoint's periods. Remove in 0.14.0.
--
-- It also covers the events that passed an endpoint that was turned off. It leaves the backlog that a disabling ended.
-- Idioms (docs/internals/sql.md): batch lookup, hidden filter.
create or replace function apply_older_dismissal() returns trigger language plpgsql as $$
declare
    skipped uuid[];
    receipt_ids uuid[];
begin
    if session_schema() >= release_schema('0.13.0') then
        return new;
    end if;
    if old.skips and (old.turned_off_at is not null or not isempty(old.missing_versions)) then
        new.dismissed_until := least(old.enabled_at, clock_timestamp());
    end if;
    -- The latest period discards the dead letters of all.
    if exists (select from disabled_periods p where p.endpoint_id = old.endpoint_id and p.disabled_at > old.disabled_at) then
        return new;
    end if;
    -- Its gateways insert a skipped event as pending, and a dispatcher may not have ended it yet.
    update deliveries d
    set status = 'dead', dead_at = now(), dead_reason = 'endpoint_disabled', last_error = 'the endpoint is disabled'
    where d.id = any (array(
        select b.id from endpoints e, backlog_before(e.id, 'infinity') b where e.id = old.endpoint_id and skips(e)))
      and d.status::text = 'pending' and d.attempts = 0 and d.generation = 0;
    skipped := array(
        select d.id from deliveries d
        where d.endpoint_id = old.endpoint_id and is_missing(d) and is_skipped(d)
        order by d.id for no key update);
    with discarded as (
        update deliveries d set discarded_at = now() where d.id = any (skipped) returning d.receipt_id
    )
    select array_agg(g.receipt_id) into receipt_ids from discarded g;
    perform from receipts r where r.id = any (receipt_ids) order by r.id for no key update;
    update receipts r
    set discarded = r.discarded + 1, outcome = closing_outcome(r.expected, r.acked, r.discarded + 1, r.redriven),
        closed_at = case when r.acked + r.discarded + 1 >= r.expected then clock_timestamp() end
    where r.id = any (receipt_ids);
    return new;
end $$;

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

-- Trigger: set the cause of an endpoint whose state changed without it.
create or replace function derive_stop_cause() returns trigger language plpgsql as $$ begin
    if new.status_cause is not distinct from old.status_cause then
        new.status_cause := stop_cause_of_older_release(new.status, new.status_reason);
    end if;
    return new;
end $$;

-- Trigger: record that a user disabled an endpoint, or confirmed Relay's disabling.
create or replace function derive_turning_off() returns trigger language plpgsql as $$ begin
    if (select e.status_cause = 'paused' from endpoints e where e.id = new.endpoint_id) then
        return new;  -- This version sets `is_confirmed` for a pause too.
    end if;
    if new.skips then
        new.turned_off_at := clock_timestamp();
    end if;
    if new.is_confirmed then
        update endpoints e set status_cause = 'manual'
        where e.id = new.endpoint_id and e.status = 'disabled' and coalesce(e.status_cause in ('failing', 'gone'), true);
    end if;
    return new;
end $$;

-- Return why an endpoint with this `status_reason` was disabled. Any reason but these describes a response, such as 410.
create or replace function disabling_cause(p_reason text) returns text language sql immutable as $$
    select case when p_reason in ('a user requested it', 'it was created in this state',
                                  'it was deleted or disabled in Svix') then 'manual'
                when starts_with(p_reason, 'every attempt failed for ') then 'failing'
                else 'gone' end
$$;

-- Discard a failed test during the upgrade from 0.12.0, before end_deliveries is installed. Remove in 0.14.0.
-- Idioms (docs/internals/sql.md): hidden filter.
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

-- Return whether an endpoint is disabled only because it failed. A recovery may enable it.
create or replace function is_disabled_by_relay(e endpoints) returns boolean language sql immutable as $$
    select e.status = 'disabled' and e.status_cause in ('failing', 'gone')
$$;

-- Return whether a delivery is missing: its endpoint counts it, and a recovery or a bulk resend sends it.
-- The other dead letters need a decision, so only a resend that names them or their reason sends them.
create or replace function is_missing(d deliveries) returns boolean language sql immutable as $$
    select d.status = 'dead' and d.discarded_at is null
           and d.dead_reason not in ('unfilterable', 'endpoint_removed', 'event_missing')
$$;

-- Return whether a dead letter's event arrived while its endpoint was disabled, and has not been resent since.
--
-- The backlog that a disabling ends has the same reason, but is not skipped.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function is_skipped(d deliveries) returns boolean language plpgsql stable as $$ begin
    if d.dead_reason is distinct from 'endpoint_disabled' or d.attempts > 0 or d.generation > 0 then
        return false;
    end if;
    return exists (
        select from disabled_periods p
        where p.endpoint_id = d.endpoint_id
          and (select r.rules_version from receipts r where r.id = d.receipt_id) <@ p.rules_versions
        offset 0);
end $$;

-- Return whether an event's stored headers mark it as a source's test. See relay.domain.events.source_test.
create or replace function is_source_test(p_forwarded jsonb) returns boolean language sql immutable as $$
    select coalesce(jsonb_path_exists(p_forwarded, 'strict $[*] ? (@[0] == "relay-test")'), false)
$$;

-- Return whether an event was sent to one endpoint as a test. Only Relay can give an event such a source.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function is_test_event(p_source text) returns boolean language sql immutable as $$
    select starts_with(p_source, 'example:')
$$;

-- Return whether a receipt belongs to an endpoint's or a source's test event.
create or replace function is_test_receipt(p_receipt uuid) returns boolean language plpgsql stable as $$ begin
    return exists (
        select from receipts r
        cross join lateral (
            select j0.source, j0.forwarded from journal j0 where j0.day = r.journal_day and j0.receipt_id = r.id offset 0
        ) j
        where r.id = p_receipt and (is_test_event(j.source) or is_source_test(j.forwarded)));
end $$;

-- Return whether an endpoint gets no new events until a user resumes or pauses it.
create or replace function is_turned_off(e endpoints) returns boolean language sql immutable as $$
    select e.status = 'disabled' and e.when_disabled = 'skip' and not is_disabled_by_relay(e) and e.status_cause <> 'paused'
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
    if session_schema() < release_schema('0.13.0') then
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

-- Trigger: open, update or close an endpoint's row in disabled_periods. Its latest 100 periods are kept.
--
-- This runs at commit, after bump_rules, so it reads the first version of the rules that includes the change.
create or replace function record_disabled_period() returns trigger language plpgsql as $$
declare
    version bigint := (select v.rules from versions v);
    off_at timestamptz := case when is_turned_off(new) then clock_timestamp() end;
begin
    if old.status is distinct from 'disabled' then
        insert into disabled_periods (endpoint_id, disabled_at, cause, reason, skips, rules_versions, turned_off_at)
        values (new.id, clock_timestamp(), case when is_disabled_by_relay(new) then new.status_cause else 'manual' end,
                new.status_reason, new.when_disabled = 'skip', int8range(version, null), off_at);
        delete from disabled_periods p
        where p.endpoint_id = new.id and p.disabled_at <= (
            select k.disabled_at from disabled_periods k where k.endpoint_id = new.id
            order by k.disabled_at desc offset 100 limit 1);
    elsif new.status <> 'disabled' then
        update disabled_periods p
        set enabled_at = clock_timestamp(), rules_versions = p.rules_versions * int8range(null, version)
        where p.endpoint_id = new.id and p.enabled_at is null;
    else
        update disabled_periods p
        set skips = p.skips or new.when_disabled = 'skip', turned_off_at = coalesce(p.turned_off_at, off_at)
        where p.endpoint_id = new.id and p.enabled_at is null;
        -- 0.12.0 must not enable it in a recovery either. Remove in 0.14.0.
        if is_disabled_by_relay(old) and not is_disabled_by_relay(new) then
            update disabled_periods p set is_confirmed = true, rules_versions = p.rules_versions * int8range(null, version)
            where p.endpoint_id = new.id and p.enabled_at is null;
        end if;
        if new.status_cause = 'paused' then  -- Its new events are skipped, even if it was turned off.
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
        when '0.13.0' then 249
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

-- Return whether an endpoint's deliveries become dead letters without an attempt.
-- Idioms (docs/internals/sql.md): range match, late bound, index order, plan switch.
create or replace function skips(e endpoints) returns boolean language sql immutable as $$
    select e.status = 'disabled' and e.when_disabled = 'skip'
$$;

create or replace function stop_cause_of_older_release(p_status endpoint_status, p_reason text) returns text
language sql immutable as $$
    select case when p_status = 'active' then null
                when p_reason = 'it was created in this state' then 'creation'
                when p_reason in ('its import from Svix is incomplete', 'it was deleted or disabled in Svix') then 'import'
                when p_status = 'disabled' then disabling_cause(p_reason)
                when p_reason is null then 'manual'
                when p_reason = 'canceling excluded events; it resumes by itself' then 'canceling'
                else 'upgrade' end
$$;
