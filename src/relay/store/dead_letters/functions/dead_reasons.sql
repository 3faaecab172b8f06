-- Return a dead letter's reason. `endpoint_removed` stands for `source_changed` while the endpoint exists.
--
-- Add that value to `dead_reason`, and remove this, when support for upgrades from 0.4.0 ends.
create or replace function shown_reason(p_stored text, p_endpoint uuid) returns text language plpgsql stable as $$ begin
    if p_stored is distinct from 'endpoint_removed' then
        return p_stored;
    end if;
    return (select case when e.removed_at is null then 'source_changed' else p_stored end from endpoints e where e.id = p_endpoint);
end $$;

-- Return the stored form of a dead letter's reason. Version 0.4.0 could not list `source_changed`. See `shown_reason`.
create or replace function stored_reason(p_shown text) returns dead_reason language sql stable as $$
    select replace(p_shown, 'source_changed', 'endpoint_removed')::dead_reason
$$;
