select lock_alone(array['endpoint_state'::regclass]);

-- The event that failed first in the failure period, and the first failure that it does not explain.
-- See functions/track_failures.sql.
alter table endpoint_state
    add column failing_receipt uuid,
    add column outage_since timestamptz;
