-- Return whether an endpoint is active, is not failing, and was neither throttled nor paused in the last 30 seconds.
--
-- Only then can a backlog be due to Relay's own limits. A chat endpoint's limits are its platform's, and a pull endpoint
-- has none. Only chat endpoints have a `credential`. Resuming an endpoint sets `held_until`. A working receiver can
-- fail once or twice in a row.
create or replace function is_accepting(e endpoints, s endpoint_state) returns boolean language sql stable as $$
    select not is_pulled(e.transport) and e.credential is null
           and e.status = 'active' and e.removed_at is null and s.breaker = 'closed' and s.failures < 3
           and (s.held_until > now() - interval '30 seconds') is not true
$$;
