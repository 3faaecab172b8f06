-- Make events recoverable again after their cancellation is undone, if they skipped an endpoint without a delivery.
--
-- A conversion (upgrade/skips.py) and a recovery leave out a canceled event, so they must cover its period again.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function reopen_skips(p_receipts uuid[]) returns void language plpgsql as $$
declare
    events record;
begin
    for events in
        select r.tenant, int8range(min(r.rules_version), max(r.rules_version), '[]') as versions,
               min(time_in_id(r.id)) as since, max(time_in_id(r.id)) as until
        from unnest(p_receipts) as w (id)
        cross join lateral (select * from receipts r0 where r0.id = w.id offset 0) r
        group by r.tenant
    loop
        insert into skip_conversions (tenant, endpoint_id, versions, since, until)
        select e.tenant, e.id, p.missing_versions * p.rules_versions * events.versions,
               greatest(p.disabled_at, events.since), least(p.enabled_at, events.until)
        from endpoints e
        cross join lateral (select * from disabled_periods p0 where p0.endpoint_id = e.id offset 0) p
        where e.tenant = events.tenant
          and e.removed_at is null
          and p.cause <> 'manual'
          and p.missing_versions * p.rules_versions && events.versions;

        update disabled_periods p set is_recovered = false
        where p.endpoint_id = any (array(select e.id from endpoints e where e.tenant = events.tenant and e.removed_at is null))
          and p.is_recovered
          and p.turned_off_at - interval '1 minute' <= events.until
          and p.enabled_at + interval '1 minute' >= events.since;
    end loop;
end $$;
