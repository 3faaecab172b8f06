-- Return whether an endpoint's new deliveries may be sent before responses have raised its concurrency limit.
--
-- It needs `adaptive_concurrency`, no failure since its last success, and no 429 in the last five minutes.
create or replace function starts_from_demand(e endpoints, s endpoint_state) returns boolean language sql stable as $$
    select e.adaptive_concurrency and is_healthy(s) and (s.held_until > now() - interval '5 minutes') is not true
$$;
