-- The row types of append_batch. A gateway sends and reads exactly the fields that it knows, so changing a released
-- type breaks a rolling upgrade.

-- The properties that few events have.
create type event_options as (
    subject_digest bytea,  -- The SHA-256 digest of the event's subject, by which an erasure finds it.
    has_unique_id boolean,  -- Whether the event is a conflict if its tenant already has its event id.
    retention_seconds integer,  -- The payload retention that a Svix message asked for.
    key_seconds double precision  -- The lifetime of the event's idempotency key, or null for the batch's.
);

-- The result for one event of a batch. A field that does not apply is null.
create type append_result as (
    ordinal integer,  -- The event's 1-based position in its batch.
    result text,  -- `appended`, `replayed`, `revived`, `conflict` or `rate_limited`.
    number bigint,  -- The journal number of this event, or of the one that first used its idempotency key.
    is_closed boolean,  -- Whether an appended event's receipt closed at once.
    wait_ms bigint,  -- The time until a rate-limited tenant may post again.
    original_receipt uuid,  -- The event that first used the idempotency key.
    response_head bytea,  -- The response to that event, before and after its journal position.
    response_tail bytea
);
