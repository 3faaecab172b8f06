-- Return a tenant's email addresses, and its endpoints that subscribe to notices. An endpoint's address is its ID.
--
-- The planner inlines this function.
create or replace function notice_recipients(t tenants) returns table (address text, endpoint_id uuid, is_active boolean)
language sql stable as $$
    select a.address, null, true from unnest(t.notification_emails) as a (address) where t.removed_at is null
    union all
    select 'ep_' || replace(e.id::text, '-', ''), e.id, e.status = 'active' from endpoints e
    where e.tenant = t.id and 'relay.notice' = any (e.event_types) and e.removed_at is null and e.source is null
      and t.removed_at is null
$$;
