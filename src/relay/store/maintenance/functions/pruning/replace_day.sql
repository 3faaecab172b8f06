-- Drop a day's partition, and attach its finished copy under the same name unless that is empty.
--
-- Return whether the day still exists. Raise lock_not_available if the journal stays in use or is being indexed.
create or replace function replace_day(p_day date, p_table regclass) returns boolean language plpgsql as $$
declare
    day_copy regclass := day_copy_name(p_day)::regclass;
    table_name name := (select c.relname from pg_class c where c.oid = p_table);
    tables regclass[] := array['journal', p_table, 'journal_default', day_copy];
    has_events boolean;
begin
    perform raise_if_locked(tables);
    perform lock_alone(tables);
    execute format('select exists (select from %s)', day_copy) into has_events;
    -- Attaching the copy would build its part of the new index while appends wait.
    if has_events and exists (select from pg_index i where i.indrelid = 'journal'::regclass and not i.indisvalid) then
        raise exception using errcode = 'lock_not_available', message = 'journal has an unfinished index';
    end if;
    execute format('drop table %s', p_table);
    if has_events then
        execute format('alter table journal attach partition %s for values from (%L) to (%L)', day_copy, p_day, p_day + 1);
        execute format('alter table %s drop constraint one_day', day_copy);
        execute format('alter table %s rename to %I', day_copy, table_name);
    else
        execute format('drop table %s', day_copy);
    end if;
    return has_events;
end $$;
