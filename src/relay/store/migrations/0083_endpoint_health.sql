select lock_alone(array['endpoint_state'::regclass]);

-- The first failure since the last success, and the cause of the latest one: see functions/track_health.sql.
alter table endpoint_state add column first_failed_at timestamptz, add column last_error text;
