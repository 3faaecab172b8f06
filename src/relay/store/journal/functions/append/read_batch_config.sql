-- Return whether a gateway's cached versions are current for these tenants, and the settings that the append needs.
--
-- `rules` is the version to store in the receipts. It is newer than `p_rules` if only other tenants' rules changed.
create or replace function read_batch_config(
    p_rules bigint, p_rules_mark uuid, p_credentials bigint, p_schemas bigint, p_tenants text[], p_endpoints uuid[],
    out is_current boolean, out rules bigint, out has_rate_limits boolean, out ordered_endpoints uuid[]
) language plpgsql as $$
begin
    rules := equivalent_rules(p_rules, p_rules_mark, p_tenants);
    select exists (select from tenants t where t.id = any (p_tenants) and t.events_per_second is not null),
           array(select e.id from endpoints e
                 where e.id = any (p_endpoints) and e.ordering <> 'none' and e.removed_at is null)
    into has_rate_limits, ordered_endpoints
    from versions v where v.rules = read_batch_config.rules and v.credentials = p_credentials and v.schemas = p_schemas;
    is_current := found;
end $$;
