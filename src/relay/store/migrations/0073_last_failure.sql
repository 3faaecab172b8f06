select lock_alone(array['endpoint_state'::regclass]);

-- The latest failure that counted toward a failure period: see functions/track_failures.sql.
alter table endpoint_state add column last_failed_at timestamptz;
