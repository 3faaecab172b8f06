-- Return the key under which journal_source indexes an event: 32 bits of its source's hash, and then the first 32 bits of
-- its receipt id, which identify about a minute.
create or replace function source_key(p_source text, p_receipt uuid) returns bigint language sql immutable as $$
    select (hashtext(p_source)::bigint << 32) | ('x' || encode(uuid_send(p_receipt), 'hex'))::bit(32)::bigint
$$;
