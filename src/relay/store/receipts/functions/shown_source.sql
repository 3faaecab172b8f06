-- Return an event's source as users see it. Of the test events, only catalog examples show their prefix.
create or replace function shown_source(p_type text, p_source text) returns text language sql immutable as $$
    select case when p_type = 'relay.test' then regexp_replace(p_source, '^example:', '') else p_source end
$$;
