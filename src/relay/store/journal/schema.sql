-- The journal: accepted events, their receipts and their idempotency keys.
--
-- One transaction, the append, writes an event, its receipt and its deliveries. The receipt's ID identifies the event
-- everywhere. It is a version 7 UUID, so IDs sort by time. These tables have no foreign keys, because each would cost
-- a lookup and a lock per event. `relay admin verify` checks the references instead.
-- Idioms (docs/internals/sql.md): index match, hashed key.

-- The next number in each of 16 logical partitions. An append locks its row until it commits, so a partition's numbers
-- have no gaps and are in commit order. A partition and a number are an event's position.
create table journal_heads (
    partition smallint primary key check (partition between 0 and 15),
    next_number bigint not null default 1
) with (fillfactor = 25, autovacuum_analyze_threshold = 5000);
insert into journal_heads (partition) select generate_series(0, 15);

-- Events' envelopes and payloads, in a table partition per UTC day.
create table journal (
    day date not null,
    receipt_id uuid not null,
    partition smallint not null,  -- The logical partition, which is the tenant's.
    number bigint not null,
    tenant text not null,
    source text not null,  -- The sender's name.
    event_id text not null,
    type text not null,
    schema text,  -- The schema version that the event was validated against.
    received_at timestamptz not null,
    content_type text not null,
    payload bytea not null,
    payload_sha256 bytea not null,
    -- Pairs of header names and values for each attempt, such as the trace context and the ordering key.
    -- Relay also stores its own marks here, such as that a vendor sent the event. See relay.domain.events.marks.
    forwarded jsonb,
    hops smallint not null,  -- How many Relay installations the event has already passed through.
    checked_us integer not null,  -- Microseconds from its arrival until it was validated.
    assigned_us integer not null,  -- Microseconds from its arrival until it had a receipt ID.
    committed_at timestamptz not null default clock_timestamp(),
    -- An erased or expired event keeps its position, but loses its payload, headers and channels. To queue an old
    -- event, lock its deliveries and receipt, and then check this column.
    erased_at timestamptz,
    channels text[],
    -- Whether the producer named `schema`, instead of getting the newest version. Null if the event has no schema, or
    -- was stored without that fact.
    is_schema_pinned boolean,
    unique (partition, number, day)
) partition by range (day);

-- Holds the rows of a day that has no partition, until `ensure_day_partitions` moves them.
create table journal_default partition of journal default;

-- An erasure cannot reach the samples in `pg_stats`, so PostgreSQL takes none of these columns.
alter table journal
    alter payload set statistics 0, alter payload_sha256 set statistics 0,
    alter forwarded set statistics 0, alter channels set statistics 0;

-- The key comes after the unique index, so that a plan made while a day is empty prefers it.
alter table journal add primary key (day, receipt_id);

-- A source's events. Those of one minute share an entry. The second index adopts the first.
create index journal_default_source on journal_default (source_key(source, receipt_id));
create index journal_source on journal (source_key(source, receipt_id));

select ensure_day_partitions('journal', 14);

create type receipt_outcome as enum (
    'delivered', 'delivered_after_redrive',
    'closed_incomplete',  -- A dead letter was discarded, or a user canceled a delivery.
    'expired', 'no_subscribers'
);

-- Each event's progress. A receipt closes when every delivery is acknowledged, canceled, replaced or discarded.
-- No index covers the columns that closing changes, and a page has space for a second version of each row, so closing
-- writes no index entry.
create table receipts (
    id uuid primary key,
    tenant text not null,
    journal_day date not null,
    event_id text,  -- Null if Relay generated it from `id`. See `event_id_of`.
    type text not null,
    rules_version bigint not null,  -- The value of `versions.rules` when the event was routed.
    expected integer not null,  -- The number of its deliveries.
    acked integer not null default 0,  -- Includes canceled and replaced deliveries.
    discarded integer not null default 0,
    redriven boolean not null default false,
    reason dead_reason,  -- `no_route` if the event became a dead letter because it matched no endpoint.
    outcome receipt_outcome,  -- Null while the receipt is open.
    closed_at timestamptz,
    unrouted_at timestamptz,  -- Set while an event that matched no endpoint is in the dead-letter queue.
    routed_at timestamptz,  -- When such an event was routed again.
    -- Set if the quorum did not confirm the event in time. It keeps its position, but is never sent or shown.
    -- Repeating the request with the same idempotency key revives it.
    void_at timestamptz,
    payload_retention_seconds integer,  -- The retention that a Svix message asked for.
    is_payload_held boolean,  -- Whether the payload was due to expire while the receipt was still open.
    is_payload_expired boolean,  -- Whether retention removed the payload of an event that was not fully delivered.
    deliver_at timestamptz,  -- The producer's earliest delivery time, if that was in the future on arrival.
    had_cancellation boolean,  -- Whether a delivery was ever canceled or replaced. If not, readers skip that check.
    canceled_at timestamptz,  -- When a user canceled the event. It then has no unfinished delivery: see `is_sealed`.
    check (acked + discarded <= greatest(expected, 1)),
    check ((outcome is null) = (closed_at is null)),
    constraint receipts_void_check check (void_at is null or (outcome is null and unrouted_at is null))
) with (
    autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 20000, fillfactor = 47,
    autovacuum_analyze_threshold = 5000
);
create index receipts_page on receipts (tenant, id);

-- The unrouted events in the dead-letter queue: by ID, by age, and across tenants.
create index receipts_unrouted_page on receipts (tenant, id) where unrouted_at is not null;
create index receipts_unrouted on receipts (tenant, unrouted_at, id) include (type) where unrouted_at is not null;
create index receipts_unrouted_of_all on receipts (unrouted_at, id) include (tenant)
    where unrouted_at is not null and tenant <> '';

-- Filters by type, and by an event ID that Relay did not generate. Hashes keep the entries short.
create index receipts_type on receipts (type_key(tenant, type), time_slot(id));
create index receipts_event_key on receipts (event_key(tenant, event_id))
    where event_id <> 'evt_' || replace(id::text, '-', '');

-- Events' idempotency keys and vendors' event IDs, with the response that a repeated request gets.
create table idempotency_keys (
    tenant text not null,
    source text not null,
    key text not null,
    fingerprint bytea not null,  -- A hash of the request. Another request with the same key is a conflict.
    receipt_id uuid not null,
    journal_day date not null,
    answer_head bytea not null,  -- The response before its journal position.
    answer_tail bytea not null,  -- The response after it.
    expires_at timestamptz not null,
    primary key (tenant, source, key)
);
create index idempotency_keys_expiry on idempotency_keys (expires_at);

-- The keys that can outlive their event's retention. A day is pruned 48 hours after its start at the earliest.
create index idempotency_keys_long_lived on idempotency_keys (receipt_id)
    where (expires_at at time zone 'UTC') > journal_day + interval '47 hours 55 minutes';

-- The token bucket of each tenant that has posted events under an `events_per_second` limit.
create table event_buckets (
    tenant text primary key,
    tokens double precision not null,
    refilled_at timestamptz not null
) with (fillfactor = 50);

-- A tenant's urgent operational events in the minute that began at `since`. The first ten go ahead of a backlog.
create table urgent_events (
    tenant text primary key,
    since timestamptz not null,
    count integer not null
);

-- The last result of `relay admin verify`, if any.
create table last_verification (
    singleton boolean primary key default true check (singleton),
    verified_at timestamptz not null default now(),
    ok boolean not null,
    events bigint not null,
    unaccounted bigint not null,
    faults bigint not null
);

-- The remaining types are the arguments and results of functions, mainly `append_event_batch`. No table stores them.
-- `ordinal` is the event's 1-based position in its batch.

create type new_event as (
    ordinal integer,
    receipt uuid,
    day date,
    partition smallint,
    tenant text,
    source text,
    event_id text,  -- Null if Relay generated it.
    type text,
    schema text,
    received_at timestamptz,
    content_type text,
    payload_sha256 bytea,
    forwarded jsonb,
    hops smallint,
    checked_us integer,
    assigned_us integer,
    channels text[],
    fan_out integer  -- The number of deliveries, or null if filters rejected the event. See `closes_unrouted`.
);

create type new_delivery as (ordinal integer, id uuid, receipt uuid, endpoint uuid, tenant text, day date);

create type new_key as (
    ordinal integer, tenant text, source text, key text, fingerprint bytea, receipt uuid, day date, answer_head bytea,
    answer_tail bytea
);

-- The properties that few events have.
create type event_options as (
    subject_digest bytea,  -- The SHA-256 digest of the event's subject, by which an erasure finds it.
    has_unique_id boolean,  -- Whether the event is a conflict if its tenant already has its event ID.
    retention_seconds integer,  -- The payload retention that a Svix message asked for.
    key_seconds double precision,  -- The lifetime of the event's idempotency key, or null for the batch's.
    deliver_at timestamptz
);

-- The result for one event. A field that does not apply is null.
create type append_result as (
    ordinal integer,
    result text,  -- `appended`, `replayed`, `revived`, `conflict` or `rate_limited`.
    number bigint,  -- The journal number of this event, or of the one that first used its idempotency key.
    is_closed boolean,  -- Whether an appended event's receipt closed at once.
    wait_ms bigint,  -- The time until a rate-limited tenant may post again.
    original_receipt uuid,  -- The event that first used the idempotency key.
    response_head bytea,  -- The response to that event, before and after its journal position.
    response_tail bytea
);

create type closed_receipt as (receipt_id uuid, outcome receipt_outcome);
