-- Append a batch for 0.6.0, which does not say whether producers pinned their schemas. Remove in 0.8.0.
create or replace function append_batch(
    p_rules bigint, p_rules_mark uuid, p_credentials bigint, p_schemas bigint, p_customers text[], p_customer_uids text[],
    p_tenants text[], p_endpoints uuid[], p_events new_event[], p_payloads bytea[], p_options event_options[],
    p_deliveries new_delivery[], p_keys new_key[], p_key_seconds double precision, p_lock_timeout text,
    out is_stale boolean, out has_newer_rules boolean, out changed_customers bigint[], out results append_result[]
) language plpgsql as $$
begin
    select a.is_stale, a.has_newer_rules, a.changed_customers, a.results
    into is_stale, has_newer_rules, changed_customers, results
    from append_event_batch(p_rules, p_rules_mark, p_credentials, p_schemas, p_customers, p_customer_uids, p_tenants,
                            p_endpoints, p_events, p_payloads, p_options, null, p_deliveries, p_keys, p_key_seconds,
                            p_lock_timeout) a;
end $$;
