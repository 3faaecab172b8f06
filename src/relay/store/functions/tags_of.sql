-- Return a Svix message's tags, given its stored headers. See relay.domain.svix.tags.
create or replace function tags_of(p_forwarded jsonb) returns text[] language sql immutable strict as $$
    select array(select h.pair ->> 1 from jsonb_array_elements(p_forwarded) as h (pair) where h.pair ->> 0 = 'relay-tag')
$$;
