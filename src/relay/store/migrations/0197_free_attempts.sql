select lock_alone(array['deliveries'::regclass, 'endpoint_state']);

-- While an endpoint keeps accepting events, a 429 is a free attempt. Version 0.6.0 leaves these columns unchanged, and
-- counts its own 429s as ordinary failures.
alter table deliveries add column free_attempts integer;
alter table endpoint_state add column last_success_at timestamptz;
