-- Insert events into the journal. The other arrays are indexed by the events' ordinals.
create or replace function insert_events(
    p_events new_event[], p_payloads bytea[], p_schema_pins boolean[], p_numbers bigint[]
) returns void language plpgsql as $$
begin
    insert into journal (day, receipt_id, partition, number, tenant, source, event_id, type, schema, received_at,
                         content_type, payload, payload_sha256, forwarded, hops, checked_us, assigned_us, channels,
                         is_schema_pinned)
    select e.day, e.receipt, e.partition, p_numbers[e.ordinal], e.tenant, e.source,
           event_id_of(e.receipt, e.event_id), e.type, e.schema, e.received_at, e.content_type, p_payloads[e.ordinal],
           e.payload_sha256, e.forwarded, e.hops, e.checked_us, e.assigned_us, e.channels, p_schema_pins[e.ordinal]
    from unnest(p_events) e;
end $$;
