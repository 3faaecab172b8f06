-- Rollups of delivery attempts. The nil endpoint id marks the totals of a top-level tenant and its customers.

-- name: add_attempt_stats
-- parameters: tenants text[], endpoints uuid[], attempts bigint[], failed bigint[], histograms text[]
-- index: tenants_pkey
-- Add to the current minute, by the database's clock. Counts of removed tenants are dropped.
with counted as (
    select n.tenant, t.top_level, n.endpoint_id, n.attempts, n.failed, n.latencies::bigint[] as latencies
    from unnest($1::text[], $2::uuid[], $3::bigint[], $4::bigint[], $5::text[])
        as n (tenant, endpoint_id, attempts, failed, latencies)
    cross join lateral (
        select coalesce(t0.parent, t0.id) as top_level from tenants t0
        where t0.id = n.tenant and t0.removed_at is null offset 0
    ) t
)
insert into attempt_stats as s (tenant, endpoint_id, attempts, failed, latencies, at, seconds)
select r.*, date_trunc('minute', now()), 60
from (
    select c.tenant, c.endpoint_id, c.attempts, c.failed, c.latencies from counted c
    union all
    select c.top_level, '00000000-0000-0000-0000-000000000000', sum(c.attempts), sum(c.failed),
           sum_histograms(array_agg(c.latencies))
    from counted c group by c.top_level
) r
-- Lock the totals last, because every dispatcher updates them.
order by r.endpoint_id desc, r.tenant
on conflict (tenant, endpoint_id, at, seconds) do update
set attempts = s.attempts + excluded.attempts, failed = s.failed + excluded.failed,
    latencies = sum_histograms(array[s.latencies, excluded.latencies]);

-- name: merge_attempt_stats
-- parameters: interval seconds integer, age seconds integer, longer interval seconds integer, batch integer
-- index: attempt_stats_age
-- Move a batch of old rows into rows for longer intervals, or delete them if that interval is null. Return their number.
with taken as (
    delete from attempt_stats s where s.ctid = any (array(
        select s0.ctid from attempt_stats s0
        where s0.seconds = $1::integer and s0.at < now() - $2::integer * interval '1 second'
        order by s0.at limit $4::integer for update skip locked))
    returning s.*
), merged as (
    insert into attempt_stats as s (tenant, endpoint_id, at, seconds, attempts, failed, latencies)
    select t.tenant, t.endpoint_id, date_bin($3::integer * interval '1 second', t.at, 'epoch'), $3::integer,
           sum(t.attempts), sum(t.failed), sum_histograms(array_agg(t.latencies))
    from taken t where $3::integer is not null
    group by 1, 2, 3 order by 1, 2, 3
    on conflict (tenant, endpoint_id, at, seconds) do update
    set attempts = s.attempts + excluded.attempts, failed = s.failed + excluded.failed,
        latencies = sum_histograms(array[s.latencies, excluded.latencies])
)
select count(*) from taken;

-- name: read_attempt_stats
-- parameters: tenant, first endpoint uuid, last endpoint uuid, interval seconds integer, intervals integer
-- index: attempt_stats_pkey
-- Sum the rows of a range of endpoints for each interval, oldest first. An interval without attempts has null counts.
with period as (
    select date_bin(i.step, now(), 'epoch') - ($5::integer - 1) * i.step as since, i.step
    from (select $4::integer * interval '1 second' as step) i
), summed as (
    select date_bin(p.step, s.at, 'epoch') as at, sum(s.failed)::bigint as failed,
           sum_histograms(array_agg(s.latencies)) as latencies
    from period p
    join attempt_stats s on s.tenant = $1 and s.endpoint_id between $2::uuid and $3::uuid and s.at >= p.since
    group by 1
)
select i.at, s.failed, s.latencies
from period p cross join generate_series(p.since, now(), p.step) as i (at)
left join summed s on s.at = i.at
order by i.at;
