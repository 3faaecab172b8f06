-- Return the next tenant after `p_after` that may have dead letters in an organization, or in any if that is null.
-- It skips the tenants outside the organization, and then those without dead letters, so a walk is no longer than the
-- shorter of the two lists. The caller must check that the result is in the organization and was not removed.
-- Idioms (docs/internals/sql.md): skip scan, range match, index match, index order, plan switch.
create or replace function next_dead_letter_owner(p_organization text, p_after text) returns text language plpgsql stable
set enable_sort = off set enable_incremental_sort = off set enable_bitmapscan = off as $$
declare
    next_tenant text;
begin
    if p_organization is null then
        next_tenant := (select t.id from tenants t where t.id > p_after order by t.id limit 1);
    else
        next_tenant := least(
            case when p_organization > p_after then p_organization end,
            (select t.id from tenants t
             where t.parent = any (array[p_organization]) and t.parent <> '' and t.id > p_after
             order by t.parent, t.id limit 1)
        );
    end if;
    return least(
        (select d.tenant from deliveries d
         where d.tenant >= next_tenant and d.status = 'dead' and d.discarded_at is null
         order by d.tenant, d.dead_at, d.id limit 1),
        (select r.tenant from receipts r
         where r.tenant >= next_tenant and r.unrouted_at is not null
         order by r.tenant, r.unrouted_at, r.id limit 1)
    );
end $$;
