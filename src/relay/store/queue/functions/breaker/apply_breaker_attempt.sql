-- Return an endpoint's state after an attempt. `p_class` is null for a failed test event.
--
-- `recovered_at` is the latest success that followed a failure. Bad messages must not hold up good ones, so after it:
-- - The breaker ignores one more failure of each earlier delivery, until everything has failed for one cooldown.
-- - First attempts pass the breaker (`probes_new_events`), until one of them fails.
create or replace function apply_breaker_attempt(
    s endpoint_state, p_delivery uuid, p_token uuid, p_started_at timestamptz, p_class text, p_responded boolean,
    p_status_code smallint, p_error_class text, p_threshold integer, p_cooldown double precision,
    p_max_cooldown double precision
) returns endpoint_state language plpgsql stable as $$
declare
    cooldown_ago constant timestamptz := now() - p_cooldown * interval '1 second';
begin
    if p_class is null and s.probe_token = p_token then
        -- A test does not lengthen the cooldown, but many failing tests must not probe back to back.
        s.cooldown_until := greatest(s.cooldown_until, now() + least(p_cooldown, 5) * interval '1 second');
    elsif p_class = 'success' and not is_healthy(s) then
        s.recovered_at := now();
        -- A request that began before the breaker opened proves nothing.
        s.probes_new_events := s.breaker = 'closed' or p_started_at >= s.opened_at;
    elsif not p_responded then
        -- A resend counts as a first attempt.
        if (select d.attempts = 1 or d.redriven_at > s.recovered_at from deliveries d where d.id = p_delivery) then
            s.probes_new_events := false;
        elsif s.breaker = 'closed' and s.recovered_at is not null and is_connected(p_error_class)
              and greatest(coalesce(receiver_failing_since(s), now()), s.recovered_at) > cooldown_ago
              and not exists (select from delivery_attempts a
                              where a.delivery_id = p_delivery and a.at > s.recovered_at and a.at < p_started_at
                                and a.outcome_class <> 'deferred') then
            return s;  -- This is the delivery's first failure since the success.
        end if;
    end if;
    return next_breaker_state(s, p_token, p_started_at, p_responded, p_threshold, p_cooldown, p_max_cooldown, now());
end $$;
