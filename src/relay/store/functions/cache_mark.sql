-- Return the UUID that identifies a counter's version, or null if the log does not have that version.
create or replace function cache_mark(p_counter text, p_version bigint) returns uuid language plpgsql stable as $$
begin
    return (select c.id from cache_changes c where c.counter = p_counter and c.version = p_version and c.tenant is null
            limit 1);
end $$;
