-- Return whether a tenant or its customers accepted `p_count` events from a source in a period, give or take a minute.
--
-- A null `p_type` matches every type. Other tenants' sources can have the same name, and their events count toward the
-- search's limit. If that is reached, the result is false, so that a problem is reported instead of hidden.
-- Idioms (docs/internals/sql.md): hashed key.
create or replace function has_accepted_events(
    p_tenant text, p_source text, p_type text, p_since timestamptz, p_until timestamptz, p_count bigint
) returns boolean language plpgsql stable as $$
declare
    max_searched constant integer := 5000;
    first_key bigint := source_key(p_source, first_id_at(p_since));
    last_key bigint := source_key(p_source, first_id_at(p_until));
begin
    return exists (
        select from (
            select j0.tenant, j0.source, j0.type from journal j0
            where source_key(j0.source, j0.receipt_id) between first_key and last_key
            order by source_key(j0.source, j0.receipt_id) desc limit max_searched
        ) j
        where j.source = p_source and (p_type is null or j.type = p_type)
          and (j.tenant = p_tenant
               or (select t.parent from tenants t where t.id = j.tenant) = p_tenant
                  -- If the customer has a source of this name, the event is that source's.
                  and not exists (select from sources_named(j.tenant, p_source) theirs where theirs.removed_at is null))
        offset p_count - 1);
end $$;
