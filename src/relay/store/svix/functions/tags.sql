-- Return whether a Svix message may have a tag, given its stored headers. See relay.domain.svix.tags.
create or replace function has_tag(p_forwarded jsonb, p_tag text) returns boolean language sql immutable as $$
    select tags_of(p_forwarded) && array[p_tag, 'relay:tags-too-large']
$$;
