-- Return the stored form of a dead letter's reason. Version 0.4.0 could not list `source_changed`. See `shown_reason`.
create or replace function stored_reason(p_shown text) returns dead_reason language sql stable as $$
    select replace(p_shown, 'source_changed', 'endpoint_removed')::dead_reason
$$;
