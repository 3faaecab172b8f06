-- Fail if a tenant has more endpoints than `p_limit`, not counting `p_replacing` or the disabled leftovers of an import.
--
-- Call this after bump_rules, or with the tenant locked. Either lock serializes creations, so the count misses none.
create or replace function require_endpoint_limit(p_tenant text, p_limit integer, p_replacing integer) returns void
language plpgsql strict as $$
begin
    if (select count(*) - p_replacing from endpoints e
        where e.tenant = p_tenant and e.removed_at is null
          and (e.status = 'disabled' and e.svix_import @> '{"leftover": true}') is not true) > p_limit then
        raise exception using errcode = 'RL403', message = 'the tenant has too many endpoints', detail = p_limit;
    end if;
end $$;
