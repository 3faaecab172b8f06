-- Return the current rules version if it routes these tenants' events as `p_version` does, and `p_version` otherwise.
--
-- This lets an append succeed while other tenants change their endpoints. `p_mark` identifies `p_version`, whose number
-- a failover can reuse. A gap in the log, or an endpoint that no longer exists, counts as a change to every tenant.
create or replace function equivalent_rules(p_version bigint, p_mark uuid, p_tenants text[]) returns bigint
language plpgsql stable as $$
declare
    latest constant bigint := (select v.rules from versions v);
begin
    if latest <= p_version or not exists (select from rule_changes c where c.version = p_version and c.mark = p_mark) then
        return p_version;
    end if;
    return (
        select case when count(*) = latest - p_version then latest else p_version end
        from rule_changes c
        where c.version > p_version and c.version <= latest
          and (select e.tenant from endpoints e where e.id = c.endpoint_id) <> all (p_tenants)
    );
end $$;
