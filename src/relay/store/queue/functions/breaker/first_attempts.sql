-- First attempts that pass an open circuit breaker, so that bad messages do not hold up new ones.

-- Return whether an endpoint's circuit breaker is open, but holds only a delivery's retries. The planner inlines this
-- function.
create or replace function allows_first_attempts(e endpoints, s endpoint_state, p_delivery uuid) returns boolean
language sql stable as $$
    select s.breaker <> 'closed' and is_connected(s.last_error) and (s.probes_new_events or holds_only_retries(e, p_delivery))
$$;

-- Return whether an endpoint's circuit breaker treats a delivery as with `breaker_holds: retries`.
create or replace function holds_only_retries(e endpoints, p_delivery uuid) returns boolean
language plpgsql stable as $$ begin
    return e.breaker_holds = 'retries' or has_vendor_retries(e) and exists (
        select from deliveries d where d.id = p_delivery and is_vendor_event(d.journal_day, d.receipt_id));
end $$;

-- Return whether a first attempt can pass an endpoint's open circuit breaker now. The planner inlines this function.
create or replace function has_first_attempts(e endpoints, s endpoint_state) returns boolean language sql stable as $$
    select s.breaker <> 'closed' and is_connected(s.last_error)
           and case when e.breaker_holds = 'retries' or s.probes_new_events then least_tried(s.endpoint_id, s.looked_from, 0, 1)
                    else untried_vendor_events(e, s.looked_from, 1) end <> '{}'
$$;

-- Return up to `p_count` deliveries whose first attempts pass an endpoint's open circuit breaker.
create or replace function pick_first_attempts(s endpoint_state, p_count integer) returns uuid[]
language plpgsql stable as $$
declare
    e endpoints;
begin
    select * into e from endpoints e0 where e0.id = s.endpoint_id;
    if e.breaker_holds = 'retries' or s.probes_new_events then
        return untried_deliveries(s, p_count);
    end if;
    return untried_vendor_events(e, s.looked_from, p_count);
end $$;
