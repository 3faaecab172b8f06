-- Like claimed_event, without the source. Dispatchers of 0.4.0 and earlier use this function.
--
-- Remove this when support for upgrades from 0.4.0 ends.
create or replace function event_to_claim(p_day date, p_receipt uuid) returns table (
    event_id text, type text, received_at timestamptz, partition smallint, number bigint, content_type text,
    payload bytea, payload_bytes integer, payload_sha256 bytea, forwarded jsonb, hops smallint,
    event_age double precision, written_by xid
) language sql stable as $$
    select j.event_id, j.type, j.received_at, j.partition, j.number, j.content_type,
           case when octet_length(j.payload) <= 32768 then j.payload end, octet_length(j.payload), j.payload_sha256,
           j.forwarded, j.hops, j.event_age, j.written_by
    from event_to_send(p_day, p_receipt) j
$$;
