-- Queue the conversion of the events that were skipped without a delivery. The current rules skip none in that way.
with batch as (
    select distinct p.endpoint_id from disabled_periods p
    where p.endpoint_id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by p.endpoint_id limit 100
), subscriptions as (
    update skipped_subscriptions k set until_version = (select v.rules from versions v)
    where k.endpoint_id in (select endpoint_id from batch) and k.until_version is null
), periods as (
    update disabled_periods p set missing_versions = p.missing_versions * int8range(null, (select v.rules from versions v))
    where p.endpoint_id in (select endpoint_id from batch) and p.skips
    returning p.*
), queued as (
    -- `missing_versions` leaves out the dismissed events, and `rules_versions` ends when a user confirmed the disabling.
    -- The events that a user's disabling skipped are converted only for a running recovery that was asked to send them.
    insert into skip_conversions (tenant, endpoint_id, versions, since, until)
    select e.tenant, e.id, wanted.versions, p.disabled_at, coalesce(p.enabled_at, clock_timestamp())
    from periods p
    join endpoints e on e.id = p.endpoint_id
    cross join lateral (
        select case when e.status = 'active' and e.id in (
                        select c.endpoint_id from recoveries c
                        where c.status = 'running' and c.kind = 'missing' and not c.dry_run)
                    then p.missing_versions
                    when p.cause <> 'manual' then p.missing_versions * p.rules_versions end as versions
    ) wanted
    where not isempty(wanted.versions) and e.removed_at is null
)
select (select endpoint_id::text from batch order by endpoint_id desc limit 1) as cursor, count(*) as rows from batch;
