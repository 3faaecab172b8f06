-- Record how far each period's skipped events were dismissed. Only the audit log has the time.
with batch as (
    select distinct p.endpoint_id from disabled_periods p
    where p.endpoint_id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by p.endpoint_id limit 20
), dismissals as materialized (
    select e.id, (
        select a.at from audit a
        where a.tenant = e.tenant
          and a.at >= (select min(p.disabled_at) from disabled_periods p where p.endpoint_id = e.id and p.skips)
          and a.action = 'endpoint.dismiss'
          and a.subject = 'ep_' || replace(e.id::text, '-', '')
        order by a.at desc limit 1) as at
    from endpoints e where e.id in (select endpoint_id from batch) and e.removed_at is null
), recorded as (
    update disabled_periods p set dismissed_until = greatest(p.dismissed_until, least(p.enabled_at, d.at))
    from dismissals d
    where p.endpoint_id = d.id and p.skips and p.disabled_at < d.at
)
select (select endpoint_id::text from batch order by endpoint_id desc limit 1) as cursor, count(*) as rows from batch;
