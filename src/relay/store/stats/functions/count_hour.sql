-- Keep `delivery_counts` current. An hour is always recounted as a whole, so a crash or a repeated run cannot skew it.
-- Idioms (docs/internals/sql.md): unmerged query.

-- Return the hour in which the event of a receipt or delivery was accepted.
create or replace function hour_in_id(p_id uuid) returns timestamptz language sql stable as $$
    select date_bin('1 hour', time_in_id(p_id), 'epoch')
$$;

-- Trigger: request a recount of the hour of a receipt or delivery.
create or replace function mark_stale_hour() returns trigger language plpgsql as $$ begin
    insert into stale_hours (hour) values (hour_in_id(new.id)) on conflict do nothing;
    return null;
end $$;

-- Return the hours of a period that can be counted. Once pruning has begun on a day, its deliveries are incomplete.
create or replace function unpruned_hours(p_first timestamptz, p_last timestamptz) returns setof timestamptz
language sql stable as $$
    select h.hour
    from (select d.start from generate_series(date_bin('24 hours', p_first, 'epoch'), p_last, '24 hours') d (start)
          where not exists (select from pruned_ranges p
                            where p.by_retention and p.day = (d.start at time zone 'UTC')::date offset 0)
          offset 0) whole
    cross join generate_series(whole.start, whole.start + interval '23 hours', '1 hour') h (hour)
    where h.hour between p_first and p_last
$$;

-- Return when an endpoint first acknowledged a delivery, in any generation. A cancellation also sets `acked_at`.
create or replace function first_ack_of(d deliveries) returns table (at timestamptz) language sql stable as $$
    select coalesce(
        case when d.generation > 0 then (
            select g.acked_at from past_generations g
            where g.delivery_id = d.id and g.acked_at is not null and not is_canceled(d.script_runs, g.generation)
            order by g.generation limit 1) end,
        case when delivery_state(d) = 'delivered' then d.acked_at end)
$$;

-- Return whether a delivery that ended without an ack had failed before, in any generation. An attempt that did not
-- fail is one that a script canceled. That sets `acked_at`, but not `canceled_at`.
create or replace function failed_before_cancellation(d deliveries) returns table (has_failed boolean)
language sql stable as $$
    select d.dead_at is not null or past.deaths > 0
           or d.attempts > past.script_cancellations + (d.canceled_at is null)::integer
    from (select count(g.dead_at) as deaths, count(g.acked_at) as script_cancellations
          from past_generations g where d.generation > 0 and g.delivery_id = d.id) past
$$;

-- Return whether a delivery is a backfill: its endpoint did not exist or subscribe when its event arrived.
-- An event that arrived while its endpoint was disabled is no backfill.
create or replace function is_backfill(d deliveries) returns boolean language sql stable as $$
    select time_in_id(d.endpoint_id) > time_in_id(d.id)
           or (d.is_replayed and d.bulk_generation = 0) is true  -- A replay or a recovery created it.
              and not exists (select from disabled_periods p
                              where p.endpoint_id = d.endpoint_id and p.disabled_at <= time_in_id(d.id)
                                and (p.enabled_at is null or p.enabled_at > time_in_id(d.id)) offset 0)
$$;

-- Recount an hour that was last counted at `p_counted_at`.
-- Return false if the disk is nearly full, or if another process is counting or has done it.
create or replace function count_hour(p_hour timestamptz, p_counted_at timestamptz) returns boolean
language plpgsql as $$ begin
    if not keeps_history() or not pg_try_advisory_xact_lock(hashtextextended('count deliveries', 0)) then
        return false;
    end if;
    if p_counted_at is distinct from (select c.counted_at from counted_hours c where c.hour = p_hour) then
        return false;
    end if;

    -- This is one statement, so that it sees pruning, `stale_hours` and the deliveries in one snapshot.
    with unpruned as (
        select from unpruned_hours(p_hour, p_hour)
    ), unmarked as (
        delete from stale_hours s where s.hour = p_hour
    ), outcomes as (
        select d.tenant, d.endpoint_id, d.status, time_in_id(d.id) as accepted_at, a.at as acked_at,
               case when d.status = 'delivered' and a.at is null
                    then (select f.has_failed from failed_before_cancellation(d) f)
                    else d.status = 'dead' end as has_failed,
               case when d.redriven_at is not null and is_backfill(d) then 'infinity'
                    else greatest(time_in_id(d.id), d.scheduled_for) + interval '1 minute' end as late_after
        from deliveries d cross join first_ack_of(d) a
        where d.id >= first_id_at(p_hour) and d.id < first_id_at(p_hour + interval '1 hour') and d.status <> 'void'
          and exists (select from unpruned)
        offset 0
    ), by_endpoint as (
        select o.tenant, o.endpoint_id, count(o.acked_at) as delivered,
               -- If an ack seems much older than its event, the clock was set back, and the real delay is unknown.
               count(*) filter (where o.acked_at between o.accepted_at - interval '1 minute' and o.late_after) as within_minute,
               count(*) filter (where o.acked_at is null and o.status in ('pending', 'in_flight')) as waiting,
               count(*) filter (where o.acked_at is null and o.has_failed) as failed,
               count(*) filter (where o.acked_at is null and o.status = 'delivered' and not o.has_failed) as canceled,
               count(*) filter (where o.status in ('pending', 'in_flight')) as unfinished
        from outcomes o group by o.tenant, o.endpoint_id
    ), fresh as (
        select p_hour as hour, coalesce(b.endpoint_id, '00000000-0000-0000-0000-000000000000') as endpoint_id,
               sum(b.delivered) as delivered, sum(b.within_minute) as within_minute, sum(b.waiting) as waiting,
               sum(b.failed) as failed, sum(b.canceled) as canceled, coalesce(b.tenant, t.owner) as tenant, t.owner
        from by_endpoint b
        -- Leave out a deleted customer, because some of its deliveries may be gone already.
        cross join lateral (select coalesce(t0.parent, t0.id) as owner from tenants t0
                            where t0.id = b.tenant and (t0.removed_at is null or t0.parent is null) offset 0) t
        group by grouping sets ((t.owner, b.tenant, b.endpoint_id), (t.owner))
    ), stored as (
        select c.* from delivery_counts c where c.hour = p_hour and exists (select from unpruned)
    ), deleted as (
        delete from delivery_counts c
        where c.hour = p_hour and (c.tenant, c.endpoint_id) in (
            select s.tenant, s.endpoint_id from stored s except select f.tenant, f.endpoint_id from fresh f)
    ), saved as (
        insert into delivery_counts select * from fresh except select * from stored
        on conflict (tenant, endpoint_id, hour) do update
        set delivered = excluded.delivered, within_minute = excluded.within_minute, waiting = excluded.waiting,
            failed = excluded.failed, canceled = excluded.canceled
    )
    insert into counted_hours select p_hour, now(), (select coalesce(sum(b.unfinished), 0) from by_endpoint b) from unpruned
    on conflict (hour) do update set counted_at = excluded.counted_at, unfinished = excluded.unfinished;
    return true;
end $$;
