-- Disable endpoints that keep failing, and limit the age of deliveries.
select lock_alone(array['endpoint_state'::regclass, 'endpoints'::regclass]);

alter type dead_reason add value 'endpoint_disabled';
alter type dead_reason add value 'too_old';

alter table endpoints
    add column max_age_seconds double precision check (max_age_seconds >= 1),
    add column disable_after_seconds double precision check (disable_after_seconds >= 1),
    add column when_disabled text not null default 'hold' check (when_disabled in ('hold', 'skip'));

-- The endpoints whose pending deliveries can expire.
create index endpoints_expiring on endpoints (id)
    where removed_at is null and (max_age_seconds is not null or status = 'disabled' and when_disabled = 'skip');

-- A failure period lasts from a failed attempt until the next success. See functions/track_failures.sql.
alter table endpoint_state
    add column failing_since timestamptz,
    add column failed_attempts integer,
    add column failed_delivery uuid,
    add column failing_reported_at timestamptz;

create index endpoint_state_failing on endpoint_state (endpoint_id) where failing_since is not null;
