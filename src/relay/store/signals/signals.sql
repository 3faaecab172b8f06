-- Storage and queries for the three health signals.
-- Idioms (docs/internals/sql.md): unmerged query, batch lookup.

-- name: add_commits
-- parameters: commits bigint, counts integer[]
-- index: commit_minutes_pkey
-- Add to the current minute, by the database's clock.
insert into commit_minutes as m (minute, commits, counts) values (date_trunc('minute', now()), $1, $2)
on conflict (minute) do update
set commits = m.commits + excluded.commits,
    counts = array(select a.before + a.new
                   from unnest(m.counts, excluded.counts) with ordinality as a (before, new, ordinal) order by a.ordinal);

-- name: add_acks
-- parameters: tenants text[], acks bigint[]
-- index: acks_counted_pkey
-- Add to each tenant's count of acknowledgments for the current ten seconds.
insert into acks_counted as c (tenant, at, acks)
select n.tenant, date_bin('10 seconds', now(), 'epoch'), n.acks
from unnest($1::text[], $2::bigint[]) as n (tenant, acks) order by n.tenant
on conflict (tenant, at) do update set acks = c.acks + excluded.acks;

-- name: aggregate_dead_letters
-- parameters: batch integer
-- index: dead_letter_minutes_pkey
-- Move new dead-letter records into per-minute totals. Skip rows that another process has locked, and drop rows of
-- removed tenants. A negative count cancels a voided event.
with taken as (
    delete from dead_letters_noted n
    where n.ctid = any (array(select o.ctid from dead_letters_noted o limit $1 for update skip locked))
    returning n.tenant, n.at, n.endpoint_id, n.reason, n.letters
), added as (
    insert into dead_letter_minutes as m (tenant, minute, consumer, reason, letters)
    select t.tenant, date_trunc('minute', t.at), coalesce(e.name, ''), t.reason, sum(t.letters)
    from taken t
    join tenants o on o.id = t.tenant and o.removed_at is null
    left join endpoints e on e.id = t.endpoint_id
    group by 1, 2, 3, 4 order by 1, 2, 3, 4
    on conflict (tenant, minute, consumer, reason) do update set letters = m.letters + excluded.letters
)
select count(*) from taken;

-- name: save_oldest_open
-- parameters: tenants text[], ages double precision[]
-- index: open_receipt_days_pkey
-- Record the age of each tenant's oldest open receipt, from which the health signal learns its normal range.
-- A day has 288 slots of 300 seconds, and each slot keeps its maximum.
with ages as (
    -- The row with an empty tenant records which slots were sampled.
    select '' as tenant, 0 as age
    union all
    select t.id, given.age from unnest($1::text[], $2::double precision[]) as given (tenant, age)
    join tenants t on t.id = given.tenant and t.removed_at is null
), today as (
    select (floor(extract(epoch from now()))::bigint % 86400 / 300)::integer as slots_passed
)
insert into open_receipt_days as stored (tenant, day, oldest)
select ages.tenant, (now() at time zone 'UTC')::date,
       -- All slots are null except the current one.
       array_fill(null::real, array[today.slots_passed])
           || ages.age::real
           || array_fill(null::real, array[287 - today.slots_passed])
from ages cross join today
order by ages.tenant
on conflict (tenant, day) do update
set oldest = array(select greatest(slot.before, slot.new)
                   from unnest(stored.oldest, excluded.oldest) with ordinality as slot (before, new, ordinal)
                   order by slot.ordinal)
-- Write only if the maximum has grown.
where exists (select from unnest(stored.oldest, excluded.oldest) as slot (before, new)
              where slot.new is not null and slot.new > coalesce(slot.before, '-infinity'));

-- name: try_rollup_lock
-- parameters:
-- index:
-- Try to take the rollup lock until the transaction ends, without waiting.
select pg_try_advisory_xact_lock(hashtext('signal_days'));

-- name: days_to_roll_up
-- parameters:
-- index: commit_minutes_pkey, commit_days_pkey
-- Return completed days whose minutes are all still stored but are not all included in the daily row.
select m.day from (
    select (c.minute at time zone 'UTC')::date as day, sum(c.commits) as commits from commit_minutes c
    where c.minute >= date_trunc('day', now()) - interval '2 days' and c.minute < date_trunc('day', now())
    group by 1
) m
left join commit_days d on d.day = m.day
where d.commits is distinct from m.commits
order by m.day;

-- name: commits_between
-- parameters: from timestamptz, before timestamptz
-- index: commit_minutes_pkey
select c.minute, c.commits, c.counts from commit_minutes c where c.minute >= $1 and c.minute < $2 order by c.minute;

-- name: save_commit_day
-- parameters: day date, commits bigint, low_seconds, high_seconds
-- index: commit_days_pkey
insert into commit_days (day, commits, low, high) values ($day, $commits, $low_seconds, $high_seconds)
on conflict (day) do update
set commits = excluded.commits, low = excluded.low, high = excluded.high;

-- name: roll_up_dead_letters
-- parameters: low share double precision, high share double precision
-- index: dead_letter_minutes_minute
-- Roll up completed days whose minutes are still stored. A day has 96 quarter-hours, and those without dead letters
-- have no row. The array index accounts for those implicit zeros.
insert into dead_letter_days as d (tenant, day, consumer, letters, low, high)
select q.tenant, q.day, q.consumer, sum(q.letters),
       coalesce((array_agg(q.letters order by q.letters))[ceil($1::float8 * 96)::integer - 96 + count(*)::integer], 0),
       coalesce((array_agg(q.letters order by q.letters))[ceil($2::float8 * 96)::integer - 96 + count(*)::integer], 0)
from (
    select m.tenant, (m.minute at time zone 'UTC')::date as day, m.consumer,
           date_bin('15 minutes', m.minute, 'epoch') as quarter, sum(m.letters)::bigint as letters
    from dead_letter_minutes m
    where m.minute >= date_trunc('day', now()) - interval '2 days' and m.minute < date_trunc('day', now())
    group by 1, 2, 3, 4
    having sum(m.letters) > 0
) q
group by q.tenant, q.day, q.consumer
order by q.tenant, q.day, q.consumer
on conflict (tenant, day, consumer) do update
set letters = excluded.letters, low = excluded.low, high = excluded.high
where d.letters is distinct from excluded.letters;

-- name: prune_signals
-- parameters: days integer, batch integer
-- index: commit_minutes_pkey, dead_letter_minutes_minute, acks_counted_at, commit_days_pkey, open_receipt_days_day, dead_letter_days_day
-- Delete minutes that are no longer needed for rollups and days outside the normal-range period, up to one batch per
-- table. Return the largest count deleted from one table.
with minutes as (
    delete from commit_minutes c where c.ctid = any (array(
        select c0.ctid from commit_minutes c0
        where c0.minute < date_trunc('day', now()) - interval '2 days' order by c0.minute limit $2))
    returning 1
), letters as (
    delete from dead_letter_minutes m where m.ctid = any (array(
        select m0.ctid from dead_letter_minutes m0
        where m0.minute < date_trunc('day', now()) - interval '2 days' order by m0.minute limit $2))
    returning 1
), acks as (
    delete from acks_counted a where a.ctid = any (array(
        select a0.ctid from acks_counted a0
        -- Only the last 80 seconds are read. A row in the future means that the clock was set back.
        where a0.at < now() - interval '10 minutes' or a0.at > now() + interval '10 minutes' limit $2))
    returning 1
), days as (
    delete from commit_days d where d.ctid = any (array(
        select d0.ctid from commit_days d0
        where d0.day < (now() at time zone 'UTC')::date - $1::integer order by d0.day limit $2))
    returning 1
), open_days as (
    delete from open_receipt_days o where o.ctid = any (array(
        select o0.ctid from open_receipt_days o0
        where o0.day < (now() at time zone 'UTC')::date - $1::integer order by o0.day limit $2))
    returning 1
), letter_days as (
    delete from dead_letter_days l where l.ctid = any (array(
        select l0.ctid from dead_letter_days l0
        where l0.day < (now() at time zone 'UTC')::date - $1::integer order by l0.day limit $2))
    returning 1
)
select greatest((select count(*) from minutes), (select count(*) from letters), (select count(*) from acks),
                (select count(*) from days), (select count(*) from open_days), (select count(*) from letter_days));

-- name: recently_removed_tenants
-- parameters:
-- index:
-- Return the tenants that were removed in the last day.
-- A concurrent aggregation may have written rows for these tenants after their removal.
select t.id from tenants t where t.removed_at > now() - interval '1 day';

-- name: delete_tenant_signals
-- parameters: tenant
-- index: dead_letter_minutes_pkey, dead_letter_days_pkey, open_receipt_days_pkey, acks_counted_pkey, attempt_stats_pkey
-- Delete a tenant's health signals and attempt statistics.
-- Records that are not aggregated yet are dropped by aggregate_dead_letters.
with minutes as (
    delete from dead_letter_minutes m where m.tenant = $1
), days as (
    delete from dead_letter_days d where d.tenant = $1
), open_days as (
    delete from open_receipt_days o where o.tenant = $1
), attempts as (
    delete from attempt_stats s where s.tenant = $1
)
delete from acks_counted a where a.tenant = $1;

-- name: recent_commits
-- parameters: minutes integer
-- index: commit_minutes_pkey
select c.commits, c.counts from commit_minutes c
where c.minute > now() - $1::integer * interval '1 minute' and c.minute <= now();

-- name: commit_baseline
-- parameters: days integer
-- index: commit_days_pkey
-- Return the low and high commit latency of each recent completed day.
select d.low, d.high from commit_days d
where d.day >= (now() at time zone 'UTC')::date - $1::integer and d.day < (now() at time zone 'UTC')::date;

-- name: oldest_open_baseline
-- parameters: tenant, days integer, low_share double precision, high_share double precision
-- index: open_receipt_days_pkey, tenants_pkey
-- Return the low and high percentiles of the sampled ages for each completed day since the tenant was created.
select (r.ages)[1] as low, (r.ages)[2] as high
from open_receipt_days sampled
left join open_receipt_days found on found.tenant = $tenant and found.day = sampled.day
cross join lateral (
    select percentile_disc(array[$low_share::float8, $high_share::float8])
               within group (order by coalesce(a.oldest, 0)) as ages
    from unnest(sampled.oldest, found.oldest) as a (is_known, oldest) where a.is_known is not null
) r
where sampled.tenant = '' and sampled.day >= (now() at time zone 'UTC')::date - $days::integer
  and sampled.day < (now() at time zone 'UTC')::date
  and sampled.day >= (select (coalesce((t.svix_import ->> 'importedAt')::timestamptz, t.created_at) at time zone 'UTC')::date
                      from tenants t where t.id = $tenant);

-- name: recent_dead_letters
-- parameters: tenant
-- index: dead_letter_minutes_pkey, dead_letters_noted_tenant
-- Count the last 15 minutes, including records that are not aggregated yet.
select l.consumer, l.reason::text as reason, sum(l.letters)::bigint as letters
from (
    select m.consumer, m.reason, m.letters from dead_letter_minutes m
    where m.tenant = $1 and m.minute > now() - interval '15 minutes' and m.minute <= now()
    union all
    select coalesce(e.name, ''), n.reason, n.letters
    from dead_letters_noted n left join endpoints e on e.id = n.endpoint_id
    where n.tenant = $1 and n.at > now() - interval '15 minutes' and n.at <= now()
) l
group by l.consumer, l.reason
having sum(l.letters) > 0
order by l.consumer, l.reason;

-- name: top_dead_letter_endpoints
-- parameters: tenant, max integer
-- index: dead_letter_days_pkey
-- Return the endpoints with the most dead letters yesterday.
select d.consumer from dead_letter_days d
where d.tenant = $1 and d.day = (now() at time zone 'UTC')::date - 1
order by d.letters desc, d.consumer limit $2;

-- name: dead_letter_baseline
-- parameters: tenant, days integer, consumers text[]
-- index: dead_letter_days_pkey
-- Return the daily lows and highs of each given endpoint that had dead letters.
select d.consumer, array_agg(d.low) as lows, array_agg(d.high) as highs
from generate_series(1, $days::integer) as n (ago)
cross join unnest($consumers::text[]) as c (name)
cross join lateral (
    select d0.consumer, d0.low, d0.high from dead_letter_days d0
    where d0.tenant = $tenant and d0.day = (now() at time zone 'UTC')::date - n.ago and d0.consumer = c.name
    offset 0
) d
group by d.consumer;

-- name: days_counted
-- parameters: tenant, consumers text[]
-- index: endpoints_every_name, tenants_pkey, schema_migrations_pkey
-- Count the full days of data for each endpoint, or for the tenant if the name is empty. Recording began with migration
-- 35.
select c.consumer,
       (now() at time zone 'UTC')::date - 1
           - (greatest(n.since, coalesce(e.since, (t.svix_import ->> 'importedAt')::timestamptz, t.created_at))
              at time zone 'UTC')::date as days
from unnest($2::text[]) as c (consumer)
cross join (select m.applied_at as since from schema_migrations m where m.number = 35) n
join tenants t on t.id = $1
cross join lateral (
    select min(coalesce((e0.svix_import ->> 'importedAt')::timestamptz, e0.created_at)) as since
    from endpoints e0 where e0.tenant = $1 and e0.name = c.consumer
) e;

-- name: read_tenant_kind
-- parameters: tenant
-- index: tenants_pkey
select t.kind from tenants t where t.id = $1;

-- name: is_customer
-- parameters: tenant
-- index: tenants_pkey
select is_customer($1);

-- name: count_running_processes
-- parameters: session name of a gateway text, present seconds double precision
-- index:
-- Count connected gateway workers and dispatchers with a recent heartbeat.
select (select count(*) from pg_stat_activity a
        where a.datname = current_database() and a.application_name = $1) as gateways,
       (select count(*) from heartbeats h
        where h.kind = 'dispatcher' and h.reported_at > now() - $2 * interval '1 second') as dispatchers,
       clock_timestamp() as now;
