select lock_alone(array['endpoint_state'::regclass]);

-- The progress of a circuit breaker's search for a delivery that succeeds: see functions/choose_probe.sql.
create type probe_search as (
    probed_at timestamptz,
    probed_early_at timestamptz,
    probed_newest_at timestamptz,
    in_burst boolean,
    burst_cursor timestamptz,
    turn integer
);

alter table endpoint_state
    add column probe_search probe_search,
    -- Not null if a user's action asks for a probe. It lists the deliveries to prefer, latest first.
    add column probe_requests uuid[],
    -- See functions/apply_breaker_attempt.sql.
    add column probes_new_events boolean,
    add column recovered_at timestamptz,
    add column newest_first_until timestamptz;
