-- Drop the oldest daily partition of `p_parent` that ended at least `p_days` (minimum 1) ago, and return its day.
--
-- Return null if there is none or another session is doing the same. Raise lock_not_available if the table stays in
-- use.
create or replace function drop_oldest_day(p_parent text, p_days double precision) returns date language plpgsql as $$
declare
    oldest record;
begin
    if not pg_try_advisory_xact_lock(hashtext('drop_oldest_day'), hashtext(p_parent)) then
        return null;
    end if;
    select p.child, p.from_at into oldest from partitions_of(p_parent) p
    where not p.is_default and p.below_at <= now() - greatest(p_days, 1) * interval '1 day'
    order by p.below_at limit 1;
    if oldest is null then
        return null;
    end if;
    perform raise_if_locked(array[p_parent::regclass, oldest.child]);
    perform lock_alone(array[p_parent::regclass, oldest.child]);
    execute format('drop table %s', oldest.child);
    return (oldest.from_at at time zone 'UTC')::date;
end $$;
