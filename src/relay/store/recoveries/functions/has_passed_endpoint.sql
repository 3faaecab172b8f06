-- Return whether an event arrived while any of its tenant's endpoints was turned off.
--
-- Every read of a receipt calls this. The second statement's large plan starts only for an endpoint with such a period.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function has_passed_endpoint(p_tenant text, p_receipt uuid) returns boolean language plpgsql stable as $$
declare
    endpoint uuid;
begin
    for endpoint in
        select e.id from (select e0.id from endpoints e0 where e0.tenant = p_tenant and e0.removed_at is null offset 0) e
        where exists (select from disabled_periods p where p.endpoint_id = e.id and p.turned_off_at is not null offset 0)
    loop
        if exists (select from turned_off_period_of(endpoint, p_receipt)) then
            return true;
        end if;
    end loop;
    return false;
end $$;
