-- Translate the append of a version 0.1.0 gateway, which keeps running during a rolling upgrade, to append_events_v2.
--
-- The e_* and k_* arrays hold one element per event, and the d_* arrays one per delivery.
--
-- Remove this when support for upgrades from 0.1.0 ends.
create or replace function append_events(
    p_rules bigint, p_credentials bigint, p_schemas bigint, p_key_seconds double precision,
    e_receipt uuid[], e_day date[], e_partition smallint[], e_tenant text[], e_source text[], e_event_id text[],
    e_type text[], e_schema text[], e_received timestamptz[], e_content_type text[], e_payload bytea[],
    e_sha256 bytea[], e_forwarded text[], e_hops smallint[], e_checked_us integer[], e_assigned_us integer[],
    e_fanout integer[],
    k_key text[], k_fingerprint bytea[], k_head bytea[], k_tail bytea[],
    d_event integer[], d_id uuid[], d_receipt uuid[], d_endpoint uuid[]
) returns table (
    ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid, log_from pg_lsn
)
language plpgsql as $$
begin
    return query
        select a.ordinal, a.result, a.number, a.answer_head, a.answer_tail, a.receipt, (select wal_position())
        from append_events_v2(
            p_rules => p_rules, p_credentials => p_credentials, p_schemas => p_schemas,
            p_events => array(
                select (n, e_receipt[n], e_day[n], e_partition[n], e_tenant[n], e_source[n], e_event_id[n], e_type[n],
                        e_schema[n], e_received[n], e_content_type[n], e_sha256[n], e_forwarded[n], e_hops[n],
                        e_checked_us[n], e_assigned_us[n], null, e_fanout[n])::new_event
                from generate_subscripts(e_receipt, 1) n),
            p_payloads => e_payload,
            p_deliveries => array(
                select (d_event[n], d_id[n], d_receipt[n], d_endpoint[n], e_tenant[d_event[n]],
                        e_day[d_event[n]])::new_delivery
                from generate_subscripts(d_id, 1) n),
            p_tenants => e_tenant, p_endpoints => d_endpoint,
            p_keys => array(
                select (n, e_tenant[n], e_source[n], k_key[n], k_fingerprint[n], e_receipt[n], e_day[n], k_head[n],
                        k_tail[n])::new_key
                from generate_subscripts(k_key, 1) n where k_key[n] is not null),
            p_key_seconds => p_key_seconds
        ) a;
end $$;
