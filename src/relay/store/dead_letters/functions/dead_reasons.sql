-- Return a dead letter's reason. `endpoint_removed` stands for `source_changed` while the endpoint exists.
create or replace function shown_reason(p_stored text, p_endpoint uuid) returns text language plpgsql stable as $$ begin
    if p_stored is distinct from 'endpoint_removed' then
        return p_stored;
    end if;
    return (select case when e.removed_at is null then 'source_changed' else p_stored end from endpoints e where e.id = p_endpoint);
end $$;

-- Return the stored form of a dead letter's reason. See `shown_reason`.
create or replace function stored_reason(p_shown text) returns dead_reason language sql stable as $$
    select replace(p_shown, 'source_changed', 'endpoint_removed')::dead_reason
$$;
