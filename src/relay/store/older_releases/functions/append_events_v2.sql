-- Translate the append of a gateway of version 0.2.0 to 0.4.0, which keeps running during a rolling upgrade, to
-- append_batch.
--
-- `p_subjects` and `p_unique` are indexed by the events' ordinals. Those gateways expect a rejected batch as rows with
-- ordinal 0. They read a changed customer's position and a rate limit's wait from `number`.
--
-- Remove this when support for upgrades from 0.4.0 ends.
create or replace function append_events_v2(
    p_rules bigint, p_credentials bigint, p_schemas bigint,
    p_events new_event[], p_payloads bytea[], p_deliveries new_delivery[], p_tenants text[], p_endpoints uuid[],
    p_keys new_key[] default null, p_key_seconds double precision default null,
    p_customers text[] default null, p_customer_uids text[] default null,
    p_subjects bytea[] default null, p_unique boolean[] default null
) returns table (
    ordinal integer, result text, number bigint, answer_head bytea, answer_tail bytea, receipt uuid, is_closed boolean
)
language plpgsql as $$
declare
    options event_options[];
    batch record;
begin
    if p_subjects is not null or p_unique is not null then
        options := array(select (p_subjects[n], p_unique[n], null, null, null)::event_options
                         from generate_subscripts(p_events, 1) n);
    end if;
    batch := append_batch(
        p_rules => p_rules, p_rules_mark => null, p_credentials => p_credentials, p_schemas => p_schemas,
        p_customers => p_customers, p_customer_uids => p_customer_uids, p_tenants => p_tenants,
        p_endpoints => p_endpoints, p_events => p_events, p_payloads => p_payloads, p_options => options,
        p_deliveries => p_deliveries, p_keys => p_keys, p_key_seconds => p_key_seconds,
        p_lock_timeout => current_setting('lock_timeout'));
    if batch.is_stale then
        return query select 0, 'stale', null::bigint, null::bytea, null::bytea, null::uuid, false;
    elsif cardinality(batch.changed_customers) > 0 then
        return query select 0, 'customer_changed', c.position, null::bytea, null::bytea, null::uuid, false
                     from unnest(batch.changed_customers) as c (position);
    else
        return query select r.ordinal, r.result, coalesce(r.wait_ms, r.number), r.response_head, r.response_tail,
                            r.original_receipt, r.is_closed
                     from unnest(batch.results) r;
    end if;
end $$;
