-- Return whether an event without deliveries closes as `no_subscribers` instead of becoming a dead letter.
--
-- `p_fanout` is 0 if no endpoint subscribes to the event's type. It is null if filters rejected the event, or if a
-- vendor sent it.
create or replace function closes_unrouted(p_tenant text, p_fanout integer) returns boolean language sql stable as $$
    select p_fanout is null or exists (select from tenants t where t.id = p_tenant and t.unrouted = 'close')
$$;
