-- End a day's pass without replacing its partition, because the copy does not fit on the disk. The next pass tries again.
-- Meanwhile, disk/reclaim.py packs the partition in place if the space is needed.
create or replace function abandon_day_copy(p_day date) returns void language plpgsql set timezone = 'UTC' as $$
declare
    day_table regclass := (select p.child from partitions_of('journal') p where p.from_at = p_day::timestamptz);
    pass old_days;
begin
    delete from old_days o where o.day = p_day returning * into strict pass;
    if to_regclass(day_copy_name(p_day)) is not null then
        perform raise_if_locked(array[day_table]);
        perform lock_alone(array[day_table]);
        execute format('drop trigger if exists mirror_to_day_copy on %s', day_table);
        execute format('drop table %I', day_copy_name(p_day));
    end if;
    pass.phase := null;
    perform save_pruning(pass, 'copy');
    -- Do not make a large day wait for hours after the operator has added space.
    update old_days o set look_again_at = now() where o.day = p_day;
end $$;
