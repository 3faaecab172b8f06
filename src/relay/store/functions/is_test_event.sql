-- Return whether an event is a test event: `relay.test`, or a catalog example that was sent to one endpoint.
create or replace function is_test_event(p_type text, p_source text) returns boolean language sql immutable as $$
    select p_type = 'relay.test' or starts_with(p_source, 'example:')
$$;
