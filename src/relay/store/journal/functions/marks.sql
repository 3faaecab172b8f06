-- Read the marks among an event's stored headers. relay.domain.events.marks describes them.

-- Return whether a vendor sent the event.
create or replace function has_vendor_mark(p_forwarded jsonb) returns boolean language sql immutable as $$
    select (p_forwarded @> '[["relay-vendor"]]') is true
$$;

-- Return when a vendor's request first arrived, if Relay rejected it then and accepted it later. Otherwise, null.
create or replace function retried_mark(p_forwarded jsonb) returns text language sql immutable as $$
    select jsonb_path_query_first(p_forwarded, 'strict $[*] ? (@[0] == "relay-retried")[1]') #>> '{}'
$$;

-- Return a Svix message's tags.
create or replace function tags_of(p_forwarded jsonb) returns text[] language sql immutable strict as $$
    select array(select h.pair ->> 1 from jsonb_array_elements(p_forwarded) as h (pair) where h.pair ->> 0 = 'relay-tag')
$$;

-- Return whether the event's type should have come from a body that does not parse.
create or replace function has_unreadable_mark(p_forwarded jsonb) returns boolean language sql immutable as $$
    select (p_forwarded @> '[["relay-unreadable"]]') is true
$$;
