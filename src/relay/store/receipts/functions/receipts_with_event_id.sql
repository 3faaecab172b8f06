-- Return the receipts of the tenant's events to which their sender gave this event id.
--
-- The index omits Relay-generated ids, which contain their receipt's id. The subquery leaves the planner no other index.
-- Idioms (docs/internals/sql.md): unmerged query, index match, hashed key.
create or replace function receipts_with_event_id(p_tenant text, p_event_id text)
returns table (id uuid, type text, is_open boolean, is_void boolean) language sql stable as $$
    select n.id, n.type, n.outcome is null, n.void_at is not null from (
        select r.id, r.tenant, r.event_id, r.type, r.outcome, r.void_at from receipts r
        where event_key(r.tenant, r.event_id) = event_key(p_tenant, p_event_id)
          and r.event_id <> 'evt_' || replace(r.id::text, '-', '')
        offset 0
    ) n
    where n.tenant = p_tenant and n.event_id = p_event_id
$$;
