-- With `skip`, disabling an endpoint turns it off, unless Relay disabled it or a user then paused it.
-- Idioms (docs/internals/sql.md): batch lookup.

-- Return whether an endpoint is disabled only because it failed. A recovery may enable it.
create or replace function is_disabled_by_relay(e endpoints) returns boolean language sql immutable as $$
    select e.status = 'disabled' and e.status_cause in ('failing', 'gone')
$$;

-- Return whether a user paused or disabled an endpoint. Its failures do not make its customer a failing one.
create or replace function is_stopped_by_user(e endpoints) returns boolean language sql immutable as $$
    select e.status <> 'active' and is_disabled_by_relay(e) is not true
$$;

-- Return whether an endpoint is disabled for a cause that does not turn it off.
create or replace function stays_subscribed(e endpoints) returns boolean language sql immutable as $$
    select e.status = 'disabled' and e.status_cause in ('failing', 'gone', 'paused')
$$;

-- Return whether an endpoint gets no new events until a user resumes or pauses it.
create or replace function is_turned_off(e endpoints) returns boolean language sql immutable as $$
    select e.status = 'disabled' and e.when_disabled = 'skip' and not stays_subscribed(e)
$$;

-- Return whether an endpoint would get an event of this type and source, if it were not turned off.
create or replace function has_turned_off_subscriber(p_tenant text, p_type text, p_source text) returns boolean
language sql stable as $$
    select exists (
        select from endpoints e cross join unnest(e.event_types) as pattern
        where e.tenant = p_tenant and e.removed_at is null and is_turned_off(e)
          and coalesce(e.source, p_source) = p_source
          and p_type like replace(replace(pattern, '_', '\_'), '*', '_%'))
$$;

-- Turn off up to `p_batch` endpoints that have been disabled with `skip` for `p_days`, and return their number.
-- Their oldest dead letters then expire, so they can no longer get everything.
create or replace function turn_off_abandoned_endpoints(p_days double precision, p_batch integer) returns integer
language plpgsql as $$
declare
    cutoff timestamptz := safe_cutoff(now() - p_days * interval '1 day');
    overdue uuid[] := array(
        select p.endpoint_id from disabled_periods p
        where p.enabled_at is null and p.turned_off_at is null and p.skips and p.disabled_at <= cutoff);
    abandoned uuid[];
begin
    abandoned := array(
        select e.id from endpoints e
        where e.id = any (overdue) and e.removed_at is null and skips(e) and not is_turned_off(e)
        order by e.id limit p_batch for no key update skip locked);
    -- The owner gets no notice if this was already overdue when the upgrade introduced it.
    update endpoints e
    set status_cause = case when p.disabled_at + p_days * interval '1 day' <= upgraded_at('0.13.0') then 'upgrade'
                            else 'abandoned' end,
        status_reason = concat_ws('; ', e.status_reason, 'it was not resumed, so Relay turned it off'),
        revision = e.revision + 1, updated_at = now()
    from disabled_periods p
    where e.id = any (abandoned) and p.endpoint_id = e.id and p.enabled_at is null;
    perform bump_rules(a.id) from unnest(abandoned) as a (id);
    return cardinality(abandoned);
end $$;
