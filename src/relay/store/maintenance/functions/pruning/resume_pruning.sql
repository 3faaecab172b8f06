-- Return the day's pass in progress, or start one.
--
-- Discard a copy that may differ from its partition, because a migration has run or its trigger is gone.
create or replace function resume_pruning(p_day date, p_table regclass) returns old_days language plpgsql as $$
declare
    pass old_days;
begin
    insert into old_days (day, kept, look_again_at) values (p_day, 0, p_day) on conflict (day) do nothing;
    select * into strict pass from old_days o where o.day = p_day for update;
    if pass.phase is null then
        select 'delete', '00000000-0000-0000-0000-000000000000' into pass.phase, pass.reached;
        select 0, 0, 0, null, null into pass.gone, pass.kept, pass.kept_bytes, pass.stops, pass.copy_schema;
    elsif pass.copy_schema is not null and (
        pass.copy_schema <> (select max(m.number) from schema_migrations m)
        or to_regclass(day_copy_name(p_day)) is null
        or not exists (select from pg_trigger t where t.tgrelid = p_table and t.tgname = 'mirror_to_day_copy')
    ) then
        select 'copy', '00000000-0000-0000-0000-000000000000', null into pass.phase, pass.reached, pass.copy_schema;
    end if;
    return pass;
end $$;
