-- Return the key under which journal_source indexes an event: 28 bits of its source's hash, and then the first 36 bits of
-- its receipt id, which identify about four seconds.
create or replace function source_key(p_source text, p_receipt uuid) returns bigint language sql immutable as $$
    select (hashtext(p_source)::bigint << 36) | ('x' || encode(uuid_send(p_receipt), 'hex'))::bit(36)::bigint
$$;
