-- Return the first five bytes of a version 7 UUID, which identify the 256 ms in which it was generated.
-- Idioms (docs/internals/sql.md): hashed key.
create or replace function time_slot(p_id uuid) returns bytea language sql immutable as $$
    select substr(uuid_send(p_id), 1, 5)
$$;

-- Return the hash under which receipts_type indexes a tenant's events of one type.
create or replace function type_key(p_tenant text, p_type text) returns bigint language sql immutable as $$
    select hashtextextended(p_type, hashtext(p_tenant))
$$;

-- Return the hash under which receipts_event_key indexes a tenant's event id.
create or replace function event_key(p_tenant text, p_event_id text) returns bigint language sql immutable as $$
    select hashtextextended(p_event_id, hashtext(p_tenant))
$$;

-- Return the key under which journal_source indexes an event: 32 bits of its source's hash, and then the first 32 bits of
-- its receipt id, which identify about a minute.
create or replace function source_key(p_source text, p_receipt uuid) returns bigint language sql immutable as $$
    select (hashtext(p_source)::bigint << 32) | ('x' || encode(uuid_send(p_receipt), 'hex'))::bit(32)::bigint
$$;
