-- Return whether an event's stored headers mark it as a source's test. See relay.domain.events.source_test.
create or replace function is_source_test(p_forwarded jsonb) returns boolean language sql immutable as $$
    select coalesce(jsonb_path_exists(p_forwarded, 'strict $[*] ? (@[0] == "relay-test")'), false)
$$;
