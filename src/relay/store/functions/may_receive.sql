-- Return whether an endpoint's source allows an event to reach it. See relay.domain.endpoints.source_link.
create or replace function may_receive(p_endpoint_source text, p_event_source text) returns boolean
language sql immutable as $$
    select p_endpoint_source is null or p_endpoint_source = p_event_source or is_test_event(p_event_source)
$$;
