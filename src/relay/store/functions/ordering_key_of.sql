-- Return the ordering key among an event's forwarded headers, or null if it has none.
create or replace function ordering_key_of(p_forwarded jsonb) returns text language sql immutable as $$
    select jsonb_path_query_first(p_forwarded, 'strict $[*] ? (@[0] == "relay-ordering-key")[1]') #>> '{}'
$$;
