-- Return the ordering key among an event's forwarded headers, or null if it has none.
create or replace function ordering_key_of(p_forwarded jsonb) returns text language sql immutable as $$
    select jsonb_path_query_first(p_forwarded, 'strict $[*] ? (@[0] == "relay-ordering-key")[1]') #>> '{}'
$$;

-- Return a delivery's `order_key`, given its endpoint's `ordering` and its event's forwarded headers.
--
-- The result is null if the delivery is unordered. Two keys with the same hash only wait for each other needlessly.
create or replace function order_key_for(p_ordering text, p_forwarded jsonb) returns bigint language sql immutable as $$
    select case p_ordering when 'endpoint' then 0 when 'key' then hashtextextended(ordering_key_of(p_forwarded), 0) end
$$;
