-- Return a Svix message's tags, given its stored headers. See relay.domain.svix.tags.
create or replace function tags_of(p_forwarded jsonb) returns text[] language sql immutable strict as $$
    select array(select h.pair ->> 1 from jsonb_array_elements(p_forwarded) as h (pair) where h.pair ->> 0 = 'relay-tag')
$$;

-- Return whether a Svix message may have a tag, given its stored headers. See relay.domain.svix.tags.
create or replace function has_tag(p_forwarded jsonb, p_tag text) returns boolean language sql immutable as $$
    select tags_of(p_forwarded) && array[p_tag, 'relay:tags-too-large']
$$;
