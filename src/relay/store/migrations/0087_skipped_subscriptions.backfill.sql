-- Record the subscriptions of the endpoints that already skip events.
with batch as (
    select e.*, lower(p.rules_versions) as from_version
    from disabled_periods p join endpoints e on e.id = p.endpoint_id
    where p.enabled_at is null and p.endpoint_id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by p.endpoint_id limit 500 for share of e
), inserted as (
    insert into skipped_subscriptions (endpoint_id, tenant, from_version, event_types, filter, channels, reason)
    select e.id, e.tenant, e.from_version, e.event_types, e.filter, e.channels, e.status_reason from batch e
    where e.status = 'disabled' and e.when_disabled = 'skip' and e.removed_at is null
      and not exists (select from skipped_subscriptions k where k.endpoint_id = e.id)
    on conflict do nothing
)
select (select id::text from batch order by batch.id desc limit 1) as cursor, count(*) as rows from batch;
