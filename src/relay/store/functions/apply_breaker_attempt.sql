-- Decide whether an attempt's result is due to its message or its endpoint, and return the endpoint's next state.
--
-- `p_class` is null for a failed test event. `recovered_at` is the latest success that followed a failure. If a
-- delivery failed before that and fails again, its message is to blame, unless Relay could not connect.
create or replace function apply_breaker_attempt(
    s endpoint_state, p_delivery uuid, p_token uuid, p_started_at timestamptz, p_class text, p_responded boolean,
    p_status_code smallint, p_error_class text, p_threshold integer, p_cooldown double precision,
    p_max_cooldown double precision
) returns endpoint_state language plpgsql stable as $$
begin
    if p_class is null and s.probe_token = p_token then
        -- A test does not lengthen the cooldown, but many failing tests must not probe back to back.
        s.cooldown_until := greatest(s.cooldown_until, now() + least(p_cooldown, 5) * interval '1 second');
    elsif p_class = 'success' and not is_healthy(s) then
        s.recovered_at := now();
    elsif not p_responded and s.breaker = 'closed' and (p_status_code is not null or is_connected(p_error_class)) then
        if (select d.attempts > 1 and greatest(d.first_failed_at, d.redriven_at) < s.recovered_at
            from deliveries d where d.id = p_delivery) then
            return s;
        end if;
    end if;
    return next_breaker_state(s, p_token, p_started_at, p_responded, p_threshold, p_cooldown, p_max_cooldown, now());
end $$;
