-- Return whether an event was sent to one endpoint as a test. Only Relay can give an event such a source.
create or replace function is_test_event(p_source text) returns boolean language sql immutable as $$
    select starts_with(p_source, 'example:')
$$;
