-- The functions that migrations 0228 to 0248 install, as released. Never edit this file.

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

-- Trigger: take a deleted vendor source out of `wildcard_sources`, so that a later one of its name reaches none of them.
create or replace function drop_wildcard_source() returns trigger language plpgsql as $$
declare
    removed constant text := source_name(new.name);
    endpoint uuid;
begin
    for endpoint in
        update endpoints e set wildcard_sources = array_remove(e.wildcard_sources, removed), revision = e.revision + 1
        where e.tenant = new.tenant and e.removed_at is null and removed = any (e.wildcard_sources)
        returning e.id
    loop
        perform bump_rules(endpoint);
    end loop;
    return null;
end $$;

-- Return the lowest id that a delivery of this receipt can have.
create or replace function first_delivery_id(p_receipt uuid) returns uuid language sql immutable as $$
    select overlay(p_receipt::text placing '00000000' from 29)::uuid
$$;

-- Trigger: when 0.11.0 gives an endpoint a wildcard, store the vendors that it then gets. Remove in 0.13.0.
create or replace function keep_wildcard_sources_of_older_release() returns trigger language plpgsql as $$ begin
    if session_schema() <> release_schema('0.11.0') then
        return new;
    end if;
    if matches_any_vendor(new.event_types, new.source, new.channels)
       and (tg_op = 'INSERT' or not matches_any_vendor(old.event_types, old.source, old.channels))
    then
        new.wildcard_sources := vendor_names(new.tenant);
    end if;
    return new;
end $$;

-- Return the highest id that a delivery of this receipt can have.
create or replace function last_delivery_id(p_receipt uuid) returns uuid language sql immutable as $$
    select overlay(p_receipt::text placing 'ffffffff' from 29)::uuid
$$;

-- Return whether 0.11.0 sends vendors' events to a subscription that does not name them. Remove in 0.13.0.
create or replace function matches_any_vendor(p_patterns text[], p_source text, p_channels text[]) returns boolean
language sql immutable as $$
    select p_source is null
       and p_channels = '{}'  -- A vendor's events have no channels.
       and exists (select from unnest(p_patterns) as p (pattern) where starts_with(p.pattern, '*'))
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
    if session_schema() < release_schema('0.12.0') then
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
begin
    if old.status is distinct from 'disabled' then
        insert into disabled_periods (endpoint_id, disabled_at, cause, reason, skips, rules_versions, missing_versions, count_at)
        values (new.id, clock_timestamp(), disabling_cause(new.status_reason), new.status_reason,
                new.when_disabled = 'skip', int8range(version, null), int8range(version, null),
                case when new.when_disabled = 'skip' then now() end);
        delete from disabled_periods p
        where p.endpoint_id = new.id and p.disabled_at <= (
            select k.disabled_at from disabled_periods k where k.endpoint_id = new.id
            order by k.disabled_at desc offset 100 limit 1);
    elsif new.status <> 'disabled' then
        update disabled_periods p
        set enabled_at = clock_timestamp(), rules_versions = p.rules_versions * int8range(null, version),
            missing_versions = p.missing_versions * int8range(null, version),
            count_at = case when p.skips then now() end, count_wait_seconds = 0
        where p.endpoint_id = new.id and p.enabled_at is null;
    elsif new.when_disabled = 'skip' then
        update disabled_periods p set skips = true, count_at = now() where p.endpoint_id = new.id and p.enabled_at is null;
    end if;
    return null;
end $$;

-- Trigger: keep an endpoint's open row in skipped_subscriptions up to date, and delete its rows that no receipt needs.
--
-- This runs at commit, after bump_rules, so it reads the first version of the rules that includes the change.
-- A row holds a disabled endpoint's subscription for a range of versions. No receipt needs it if that range is empty,
-- or ends before the oldest receipt's version. `routed_at` is set only when an unrouted event is routed again.
-- Idioms (docs/internals/sql.md): range match, index order.
create or replace function record_skipped_subscription() returns trigger language plpgsql as $$
declare
    version bigint := (select v.rules from versions v);
    skips boolean := new.status = 'disabled' and new.when_disabled = 'skip' and new.removed_at is null;
    last_id uuid;
    -- This copies the columns that both tables have, so it also works before a migration has added one.
    latest skipped_subscriptions := jsonb_populate_record(null::skipped_subscriptions, to_jsonb(new) || jsonb_build_object(
        'endpoint_id', new.id, 'from_version', version, 'reason', new.status_reason));
begin
    update skipped_subscriptions k set until_version = version
    where k.endpoint_id = new.id and k.until_version is null
      and (not skips or to_jsonb(k) - '{from_version,reason}'::text[] <> to_jsonb(latest) - '{from_version,reason}'::text[]);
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
        insert into skipped_subscriptions select (latest).*;
    end if;
    return null;
end $$;

-- Return the schema number that identifies a release. Until a version is released, this is its first migration.
create or replace function release_schema(p_release text) returns integer language sql immutable as $$
    select case p_release
        when '0.1.0' then 41 when '0.2.0' then 66 when '0.3.0' then 113 when '0.4.0' then 131 when '0.5.0' then 182
        when '0.6.0' then 194 when '0.7.0' then 203 when '0.8.0' then 211 when '0.9.0' then 214 when '0.10.0' then 220
        when '0.11.0' then 227 when '0.12.0' then 228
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

-- Return a source's name from `sources.name`. See `stored_source_name`.
-- Idioms (docs/internals/sql.md): split scan.
create or replace function source_name(p_stored text) returns text language sql immutable as $$
    select split_part(p_stored, ':', 1)
$$;

-- Return the names of a tenant's vendor sources. Remove in 0.13.0.
create or replace function vendor_names(p_tenant text) returns text[] language plpgsql stable as $$ begin
    return array(
        select source_name(s.name) from sources s
        where s.tenant = p_tenant and s.removed_at is null and s.provider is not null order by 1);
end $$;
