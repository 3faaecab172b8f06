-- Open a period for each endpoint that is already disabled. It may have been edited since, so a period that Relay began
-- starts at the last failed attempt.
with batch as (
    select e.* from endpoints e
    where e.status = 'disabled' and e.removed_at is null and e.tenant <> ''
      and e.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by e.id limit 500 for share
), inserted as (
    insert into disabled_periods (endpoint_id, disabled_at, cause, reason, skips, rules_versions)
    select e.id, began.at, disabling_cause(e.status_reason), e.status_reason, e.when_disabled = 'skip',
           int8range(coalesce(first_event.rules_version, (select v.rules from versions v)), null)
    from batch e
    cross join lateral (
        select least(e.updated_at, max(d.claimed_at)) as at from deliveries d
        where d.endpoint_id = e.id and (d.attempts > 1 or d.attempts = 1 and d.status in ('pending', 'dead'))
          and disabling_cause(e.status_reason) <> 'manual'
    ) began
    left join lateral (
        select r.rules_version from receipts r
        where r.tenant = e.tenant
          and r.id >= rpad(lpad(to_hex((extract(epoch from began.at) * 1000)::bigint), 12, '0'), 32, '0')::uuid
        order by r.id limit 1
    ) first_event on true
    on conflict do nothing
)
select (select id::text from batch order by batch.id desc limit 1) as cursor, count(*) as rows from batch;
