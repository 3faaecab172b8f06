-- 0.7.0 reads only the time of a source's cutoff. Remove in 0.9.0
create or replace function source_replaced_at(p_tenant text, p_name text) returns timestamptz
language plpgsql stable as $$
begin
    return (source_cutoff(p_tenant, p_name)).replaced_at;
end $$;
