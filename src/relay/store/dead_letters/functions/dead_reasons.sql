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

-- Return the stored reasons that a filter by `p_shown` selects. No filter selects all but `endpoint_disabled`, because
-- one disabled endpoint's skipped events would hide every failure.
create or replace function listed_reasons(p_shown text) returns setof dead_reason language sql stable as $$
    select r from unnest(enum_range(null::dead_reason)) r
    where case when p_shown is null then r <> 'endpoint_disabled' else r = stored_reason(p_shown) end
$$;
