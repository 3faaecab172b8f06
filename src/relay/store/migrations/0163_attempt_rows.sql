-- The rows that record_attempts takes, passes between its steps, and returns.
-- A dispatcher sends and reads exactly the fields that it knows, so changing a released type breaks a rolling upgrade.

-- See relay.domain.delivery.attempt_effects.
create type breaker_signal as enum ('responded', 'failed', 'inconclusive', 'exempt');
create type health_signal as enum ('success', 'failure', 'exempt');

create type attempt_transition as enum ('ack', 'receive', 'retry', 'bury');

create type finished_attempt as (
    ordinal integer,  -- The attempt's 1-based position in its batch.

    -- Its claim.
    delivery_id uuid,
    lease_token uuid,
    receipt_id uuid,
    endpoint_id uuid,
    claimed_at timestamptz,
    attempt integer,
    generation integer,

    -- Its row in delivery_attempts.
    outcome_class outcome_class,
    reason text,
    status_code smallint,
    error_class text,
    snippet text,
    response_headers text,
    display_url text,
    wait_ms real,
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,

    -- Its effect on the delivery.
    transition attempt_transition,
    delay_seconds double precision,  -- The time until a retry.
    is_free_retry boolean,  -- The delivery is retried, and this attempt does not count toward its retry policy.
    dead_reason dead_reason,

    -- Its effect on the endpoint.
    breaker_signal breaker_signal,
    health_signal health_signal,
    failure_cause text,  -- The endpoint's `last_error`, if `health_signal` is 'failure'.
    hold_seconds double precision,  -- Set if the endpoint must be held.
    holds_transport boolean,  -- The hold applies to every endpoint of the same transport.
    disable_reason text  -- Set if the endpoint must be disabled.
);

create type breaker_policy as (
    is_enabled boolean, threshold integer, cooldown_seconds double precision, max_cooldown_seconds double precision
);

create type breaker_transition as (
    endpoint_id uuid, state breaker_status, trips integer, cooldown_seconds double precision
);

create type closed_receipt as (receipt_id uuid, outcome receipt_outcome);

create type endpoint_hold as (endpoint_id uuid, seconds double precision);

-- A success or failure for track_endpoint_health. Only a failure has a cause.
create type health_observation as (
    endpoint_id uuid, delivery_id uuid, receipt_id uuid, is_success boolean, failure_cause text
);
