select lock_alone(array['deliveries'::regclass, 'endpoint_state']);

-- While an endpoint keeps accepting events, each 429 gives its delivery an extra attempt. Version 0.6.0 leaves these
-- columns unchanged, so the 429s that it records count as ordinary failures.
alter table deliveries add column throttled_attempts integer;
alter table endpoint_state add column last_success_at timestamptz;
