-- Return the hash under which journal_source indexes a tenant's events from one source. The high 32 bits depend only on
-- the source, so one range of the index has the events of all tenants.
create or replace function source_key(p_tenant text, p_source text) returns bigint language sql immutable as $$
    select (hashtext(p_source)::bigint << 32) | (hashtext(p_tenant) & 4294967295)
$$;
