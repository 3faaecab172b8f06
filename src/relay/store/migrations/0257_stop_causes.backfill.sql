-- Fill in the causes. The time at which a user confirmed Relay's disabling is unknown, so use the period's start.
with batch as (
    select e.id from endpoints e
    where e.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by e.id limit 500
), stopped as (
    update endpoints e
    set status_cause = case
        when exists (select from disabled_periods p where p.endpoint_id = e.id and p.enabled_at is null and p.is_confirmed)
        then 'manual' else stop_cause_of_older_release(e.status, e.status_reason) end
    where e.id in (select id from batch) and e.status <> 'active' and e.status_cause is null
), turned_off as (
    update disabled_periods p set turned_off_at = p.disabled_at
    where p.endpoint_id in (select id from batch) and p.turned_off_at is null
      and p.skips and (p.cause = 'manual' or p.is_confirmed)
)
select (select id::text from batch order by id desc limit 1) as cursor, count(*) as rows from batch;
