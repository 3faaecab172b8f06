-- Return the name of the table that collects a day's kept events until it replaces the day's partition.
create or replace function day_copy_name(p_day date) returns text language sql stable as $$
    select 'journal_' || to_char(p_day, 'YYYYMMDD') || '_compacted'
$$;
