-- Repeat each finished conversion. It left out the events that were canceled then, and a user may have restored them since.
with batch as (
    select distinct p.endpoint_id from disabled_periods p
    where p.endpoint_id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by p.endpoint_id limit 100
), queued as (
    insert into skip_conversions (tenant, endpoint_id, versions, since, until)
    select e.tenant, e.id, p.missing_versions * p.rules_versions, p.disabled_at, coalesce(p.enabled_at, clock_timestamp())
    from disabled_periods p
    join endpoints e on e.id = p.endpoint_id
    where p.endpoint_id in (select endpoint_id from batch)
      and p.skips
      and p.cause <> 'manual'
      and p.missing_versions && p.rules_versions
      and e.removed_at is null
      and not exists (select from skip_conversions c
                      where c.endpoint_id = e.id and c.versions && p.missing_versions
                        and c.reached = '00000000-0000-0000-0000-000000000000')
)
select (select endpoint_id::text from batch order by endpoint_id desc limit 1) as cursor, count(*) as rows from batch;
