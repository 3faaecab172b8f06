-- The endpoints that subscribe to notices.
create index concurrently endpoints_notified on endpoints (tenant)
where 'relay.notice' = any (event_types) and removed_at is null;
