-- The queue: deliveries, their attempts, and the sequencer's work lists.
--
-- A delivery is one event for one endpoint. It is inserted as `pending`, normally in its event's transaction.
--
-- Lease     A dispatcher or pull consumer claims `pending` deliveries whose `due_at` has passed, if their endpoint's
--           limits allow it. The claim sets `in_flight`, `lease_token` and `lease_until`, and counts the attempt. A
--           result changes the delivery only while it has that token. After `lease_until`, the reaper takes the token
--           and makes the delivery due at once, and the attempt stays counted, so repeated crashes can exhaust the
--           policy. A pull consumer's expired lease is a failed attempt instead. A dispatcher that releases a lease
--           without sending takes the attempt back.
-- Success   The delivery becomes `delivered`, and counts toward its receipt. If the endpoint acknowledges explicitly,
--           a 2xx only ends the lease and sets `received_at`. The status stays `in_flight` until the ack arrives.
-- Retry     A retryable failure ends the lease, and makes the same row `pending` with a later `due_at`. A permanent
--           failure, or the last one that the retry policy allows, makes it `dead`: a dead letter. The policy
--           counts attempts, not time. A retry that gets a 429 does not count while the endpoint accepts other
--           events, up to a limit.
-- Skip      A delivery is inserted as `dead` if its endpoint is disabled with `skip`: see `initial_state`.
-- Re-drive  A user can resend a delivery that has no lease. The same row becomes `pending` in its next `generation`,
--           where the retry policy starts over. Relay does this itself when an explicit ack is overdue.
-- Cancel    A user can cancel only a `pending` delivery. It is then not sent. It is stored as `delivered`, and its
--           `canceled_at` tells it from a success. Canceling its whole event also ends a lease: see `end_deliveries`.
--           If that request then succeeds, recording it clears `canceled_at`.
-- Replace   At a `latest_only` endpoint, the sequencer cancels a delivery in favor of a later event of its `series`,
--           and sets `replaced_by`. This happens when a `pending` delivery is first in its ordering key, and its
--           planned wait or the later event's is over. The newest event whose `deliver_at` has passed then replaces
--           all older waiting ones. Dead letters are replaced too, but a delivery in flight never is. A resent
--           delivery is replaced only if it becomes a dead letter again, or if it was resent in bulk and fails.
--
-- Ordered deliveries that share an `order_key` are sent one at a time. Only the first has a real `due_at`. The others
-- are parked: they are `pending` and due at `parked_at()`, which never comes, until the sequencer releases them.
-- Idioms (docs/internals/sql.md): index match.

create type delivery_status as enum (
    'pending', 'in_flight', 'delivered', 'dead',
    'void'  -- The quorum did not confirm its event, so it is never sent or shown. See `receipts.void_at`.
);

create type dead_reason as enum (
    'exhausted', 'permanent_failure', 'refused', 'no_route', 'too_large', 'endpoint_removed', 'event_missing',
    'internal_error', 'endpoint_disabled', 'too_old', 'erased', 'transformation_failed',
    'source_changed',  -- Only in the inflow signal's tables. A delivery stores `endpoint_removed`; see `shown_reason`.
    'unfilterable'
);

-- Why `end_deliveries` is called. Every cause discards dead letters.
create type end_cause as enum (
    'discarded',
    'expired',  -- A receipt that this closes gets the outcome `expired`.
    'canceled',  -- Unfinished deliveries are canceled. An attempt in flight is recorded, but not retried.
    'erased'  -- Unfinished deliveries are discarded too, all with the reason `erased`. An attempt in flight is late.
);

create type outcome_class as enum (
    'success', 'retryable', 'permanent',
    'deferred'  -- No request was sent. The row explains a wait for one of the endpoint's limits.
);

-- One row per event and endpoint. It has no foreign keys, because each would cost a lookup and a lock per insert.
-- A null count or flag means zero or false, and takes no space.
create table deliveries (
    id uuid primary key,  -- Its first 96 bits are its receipt's, so a receipt's deliveries are one range of this key.
    receipt_id uuid not null,
    endpoint_id uuid not null,
    tenant text not null,
    journal_day date not null,  -- The journal partition that holds its event.
    -- Every `delivered` row has an `acked_at`, even if it was canceled or replaced. That includes one that a script
    -- canceled, which only `script_runs` shows. `delivery_state` derives the state that users see.
    status delivery_status not null default 'pending',
    due_at timestamptz not null,  -- No claim takes it before this time.
    attempts integer not null default 0,  -- In all generations, including the attempt in flight.
    generation integer not null default 0,  -- The number of re-drives.
    generation_attempts integer not null default 0,  -- The attempts that count toward the retry policy.
    generation_started_at timestamptz,  -- When the first of those was claimed.
    lease_token uuid,  -- The deliveries of one claim share it.
    lease_until timestamptz,
    claimed_at timestamptz,  -- The latest claim.
    received_at timestamptz,  -- When the endpoint returned a 2xx, if an explicit ack must follow.
    acked_at timestamptz,
    dead_at timestamptz,
    dead_reason dead_reason,  -- Read it with `shown_reason`: see dead_letters/functions/dead_reasons.sql.
    last_error text,
    redriven_at timestamptz,  -- When it was last resent on demand, or queued by a replay, a recovery or late routing.
    discarded_at timestamptz,  -- When this dead letter left the dead-letter queue for good. It stays `dead`.
    owed_by xid8,  -- The transaction that queued it, if later than its event's. The quorum must confirm that one too.
    acked_token uuid,  -- The lease that an explicit ack or a cancellation ended, so that its attempt is not late.
    internal_failures integer,  -- The consecutive tries that failed inside Relay.
    cut_short_tries integer,  -- The consecutive tries that ended without a result, but may have reached the endpoint.
    is_replayed boolean,  -- Whether a replay queued it. Its maximum age then counts from its first attempt.
    order_key bigint,  -- The hash of its ordering key. Null if it is unordered, or a dead letter that blocks nothing.
    order_no bigint,  -- Its event's journal number, or a negative provisional one. Compare through `first_in_order`.
    -- The first attempt, if it succeeded on the event's journal day. It then has no row in `delivery_attempts`.
    success_at timestamptz,
    success_wait_ms real,
    success_connect_ms real,
    success_send_ms real,
    success_first_byte_ms real,
    success_total_ms real,
    success_status_code smallint,
    success_snippet text,
    success_url text,
    success_headers text,
    batch_token uuid,  -- Equals `lease_token` if a pull consumer leased it together with others.
    script_runs jsonb,  -- The results of its endpoint's script. See relay.domain.transformations.runs.
    has_omitted_history boolean,  -- Whether Relay left out some of its attempts because the disk was nearly full.
    -- A pull delivery's expired leases in this generation, and the number of those in a batch.
    -- They stand in for the attempts that a full disk omits.
    expired_tokens uuid[],
    batch_expiries integer,
    -- The end of its planned wait, from the event's `deliver_at` or the endpoint's `delay_seconds`. Parking and retries
    -- overwrite `due_at`, but not this. A delivery that replaces untried ones takes over their earliest time.
    scheduled_for timestamptz,
    canceled_at timestamptz,  -- When a user canceled it, or a later event replaced it. A re-drive clears it.
    replaced_by uuid,  -- The receipt of that later event.
    series bigint,  -- At a `latest_only` endpoint, the hash of its event's ordering key, type and vendor source.
    -- Null unless it has replaced another. It counts how often in a row its series went back behind the key's other
    -- series. At two, the delivery gets an attempt instead of being replaced, so that a busy series is sent too.
    turns_lost smallint,
    bulk_generation integer,  -- The last generation that a bulk resend, replay or recovery started.
    free_attempts integer,  -- This generation's attempts that did not count: throttled retries, and free probes.
    acks jsonb,  -- The kind and the actor of each generation's ack, except a response. Read it with `ack_of`.
    check (status <> 'in_flight' or lease_token is not null or received_at is not null),
    check (status = 'in_flight' or lease_token is null),
    check ((status = 'delivered') = (acked_at is not null)),
    check ((status = 'dead') = (dead_reason is not null)),
    check (discarded_at is null or status = 'dead')
) with (
    -- Vacuum often and without pauses, or claims would read past many dead rows.
    autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000,
    autovacuum_vacuum_insert_scale_factor = 0.2, autovacuum_vacuum_cost_delay = 0,
    autovacuum_analyze_scale_factor = 0.1, autovacuum_analyze_threshold = 5000,
    fillfactor = 95
);

-- An erasure cannot reach the samples in `pg_stats`. Plans need those of `last_error` and `order_key`.
alter table deliveries alter success_snippet set statistics 0, alter success_headers set statistics 0;

-- These indexes are partial, so a delivery that succeeded at once is in only one of them. A `case`, an `is true` or an
-- always-true condition reserves an index for the statements that repeat it.

-- Claims.
create index deliveries_pending on deliveries (endpoint_id, due_at) where status = 'pending';

-- Pages of the dead-letter queue.
create index deliveries_dead on deliveries (tenant, dead_at, id) include (receipt_id, endpoint_id)
    where status = 'dead' and discarded_at is null;
create index deliveries_dead_reason on deliveries (tenant, dead_reason, dead_at, id) include (receipt_id, endpoint_id)
    where status = 'dead' and discarded_at is null;
create index deliveries_dead_endpoint on deliveries (endpoint_id, dead_at, id) include (receipt_id, dead_reason)
    where status = 'dead' and discarded_at is null;

-- Whether any delivery waits for an explicit ack.
create index deliveries_received on deliveries (received_at) where status = 'in_flight' and received_at is not null;

-- Counts of dead letters by endpoint and reason.
create index deliveries_dead_group on deliveries (tenant, endpoint_id, dead_reason, dead_at)
    where status = 'dead' and discarded_at is null;

-- Deliveries that failed or took several attempts, by their last attempt. See `irregular_deliveries`.
create index deliveries_troubled on deliveries (endpoint_id, claimed_at)
    where attempts > 1 or (attempts = 1 and status in ('pending', 'dead'));

-- Dead letters across tenants, for an organization's list and for expiry.
create index deliveries_dead_of_all on deliveries (dead_at, id) include (tenant)
    where status = 'dead' and discarded_at is null and tenant <> '';

-- An ordering key's unfinished deliveries, with the released one first, and the dead letters that block their keys.
create index deliveries_in_order
    on deliveries (endpoint_id, order_key, (status = 'dead' or due_at = parked_at()), order_no)
    where order_key is not null and status in ('pending', 'in_flight', 'dead');
create index deliveries_blocking on deliveries (endpoint_id, id) where order_key is not null and status = 'dead';

-- An endpoint's deliveries by status: see `deliveries_to`. The reaper reads all of the last index.
create index deliveries_to_delivered on deliveries (endpoint_id, id)
    where status = 'delivered' and endpoint_id is not null;
create index deliveries_to_dead on deliveries (endpoint_id, id) where status = 'dead' and endpoint_id is not null;
create index deliveries_leased on deliveries (endpoint_id, id, lease_until) where status = 'in_flight';

-- The deliveries that keep a tenant's receipts open, apart from the leased ones.
create index deliveries_owed on deliveries (tenant, id)
    where status in ('pending', 'in_flight', 'dead') and discarded_at is null and lease_token is null;

-- The least tried and newest pending deliveries. A batch shares a due time, and deduplication would lose its order.
create index deliveries_least_tried on deliveries (endpoint_id, tries_rank(status, attempts), due_at)
    with (deduplicate_items = off) where tries_rank(status, attempts) is not null;

-- A tenant's failed deliveries, even behind a backlog.
create index deliveries_failed on deliveries (tenant, id)
    where case when status = 'dead' then discarded_at is null else last_error is not null and status <> 'delivered' end;

-- The irregular deliveries that `deliveries_troubled` omits: sent long after their event, or completed by an ack.
create index deliveries_late on deliveries (endpoint_id, coalesce(success_at, claimed_at))
    where case when status = 'delivered' and attempts = 1
               then may_have_failed(last_error, acked_token, dead_at, due_at, claimed_at)
                    or is_claimed_late(id, coalesce(success_at, claimed_at)) end;
create index deliveries_acked_unsent on deliveries (endpoint_id, claimed_at)
    where case when status = 'delivered' and attempts = 1 and success_at is null and acked_token is null
               then may_have_failed(last_error, acked_token, dead_at, due_at, claimed_at) end;

-- Pending deliveries without and with a planned wait, in the order of their events. Then by the end of that wait.
create index deliveries_to_unscheduled on deliveries (endpoint_id, id)
    where status = 'pending' and scheduled_for is null and endpoint_id is not null;
create index deliveries_to_scheduled on deliveries (endpoint_id, id)
    where status = 'pending' and scheduled_for is not null and endpoint_id is not null;
create index deliveries_wait_ends on deliveries (endpoint_id, scheduled_for)
    where status = 'pending' and scheduled_for is not null and endpoint_id is not null;
create index deliveries_wait_ends_of_all on deliveries (scheduled_for) include (endpoint_id)
    where status = 'pending' and scheduled_for is not null;

-- A series' waiting deliveries, by age and by scheduled time. Then those in any status, to replace dead letters.
create index deliveries_in_series on deliveries (endpoint_id, series, order_no)
    where series is not null and (status = 'pending' and redriven_at is null) is true;
create index deliveries_due_in_series on deliveries (endpoint_id, series, scheduled_for nulls first)
    where series is not null and (status <> 'pending' or redriven_at is not null) is false;
create index deliveries_of_series on deliveries (endpoint_id, series, status, order_no)
    where series is not null and (canceled_at is null and discarded_at is null) is true;

-- Like deliveries_dead_of_all, without the skipped events, which an unfiltered list leaves out.
create index deliveries_failed_of_all on deliveries (dead_at, id) include (tenant)
    where (status = 'dead' and discarded_at is null and dead_reason <> 'endpoint_disabled') is true;

-- An endpoint's deliveries that wait for an explicit ack, and those that its consumer has acknowledged. See `spared_from`.
create index deliveries_awaiting_ack on deliveries (endpoint_id, received_at)
    where (status = 'in_flight' and received_at is not null) is true;
create index deliveries_acked_by_consumer on deliveries (endpoint_id, claimed_at, acked_at)
    where case when status = 'delivered' then acks -> generation::text ->> 0 in ('consumer', 'api') end;

-- Mark the key of an ordered delivery that finishes or can be replaced again, and park one that is resent.
create trigger order_is_kept after update of status, discarded_at on deliveries for each row
    when (case when new.status = 'pending'
               then old.status in ('delivered', 'dead', 'void') or old.status = 'in_flight' and new.series is not null
               else new.order_key is not null and new.status <> 'in_flight' end)
    execute function keep_order();

-- Give a delivery that is queued after its event the rest of its planned wait, and let no update cut a wait short.
create trigger wait_is_planned before insert on deliveries for each row
    when (new.redriven_at is not null) execute function plan_wait();
create trigger wait_is_kept after update of due_at on deliveries for each row
    when (new.due_at < new.scheduled_for and new.scheduled_for > now()) execute function keep_planned_wait();

-- Attempts and deferrals, in a partition per UTC day. Read `all_attempts`, which adds those stored in `deliveries`.
create table delivery_attempts (
    delivery_id uuid not null,
    at timestamptz not null,  -- The claim's time plus `wait_ms`, so a result that is recorded twice has one row.
    lease_token uuid not null,
    attempt integer not null,
    generation integer not null,
    outcome_class outcome_class not null,
    reason text,  -- Why it failed, or which limit deferred it.
    deferred_for_ms integer,
    status_code smallint,
    error_class text,
    snippet text,  -- The start of the response's body.
    wait_ms real,  -- The time from the claim to the start of the request.
    connect_ms real,
    send_ms real,
    first_byte_ms real,
    total_ms real,
    display_url text,  -- The URL without its secrets.
    late boolean not null default false,  -- Whether its lease was already gone, so that it changed nothing.
    response_headers text,
    primary key (delivery_id, at, lease_token)
) partition by range (at);

-- Holds the rows of a day that has no partition, until `ensure_day_partitions` moves them.
create table delivery_attempts_default partition of delivery_attempts default;

-- An erasure cannot reach the samples in `pg_stats`.
alter table delivery_attempts
    alter reason set statistics 0, alter snippet set statistics 0, alter response_headers set statistics 0;

-- Attempts that were sent over a minute after their claim. The second index adopts the first.
create index delivery_attempts_default_delayed on delivery_attempts_default (at) where wait_ms > 60000;
create index delivery_attempts_delayed on delivery_attempts (at) where wait_ms > 60000;

select ensure_day_partitions('delivery_attempts', 14);

-- Attempts from both places. The filter is outside the union so that the planner can flatten it into index scans.
create view all_attempts as
select * from (
    select delivery_id, at, lease_token, attempt, generation, outcome_class, reason, deferred_for_ms, status_code,
           error_class, snippet, wait_ms, connect_ms, send_ms, first_byte_ms, total_ms, display_url, late,
           response_headers
    from delivery_attempts
    union all
    select id, success_at, null::uuid, 1, 0, 'success'::outcome_class, null::text, null::integer, success_status_code,
           null::text, success_snippet, success_wait_ms, success_connect_ms, success_send_ms, success_first_byte_ms,
           success_total_ms, success_url, false, success_headers
    from deliveries
) a
where at is not null;

-- How each earlier generation of a delivery ended, for its receipt's timeline.
create table past_generations (
    delivery_id uuid not null,
    generation integer not null,
    redriven_at timestamptz not null default now(),  -- When the next generation began.
    acked_at timestamptz,  -- Null if it was canceled or replaced.
    dead_at timestamptz,
    on_demand boolean not null default false,  -- False if Relay began the next one because an ack was overdue.
    canceled_at timestamptz,
    replaced_by uuid,
    primary key (delivery_id, generation)
);

-- The ordering keys that the sequencer must check, because their next delivery may be ready for release.
create table order_marks (
    id bigint generated always as identity primary key,
    endpoint_id uuid not null,
    order_key bigint not null,
    held_until timestamptz,  -- The key is held until then, because the request of `held_by` may still be in flight.
    held_by uuid,  -- A delivery of an erased or canceled event.
    tenant text not null default 'unknown',  -- Tenants take turns at the sequencer.
    is_range boolean not null default false  -- Whether the mark also stands for all of the endpoint's greater keys.
) with (
    autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
    vacuum_truncate = false
);
create index order_marks_held on order_marks (endpoint_id, order_key) where held_until is not null;
create index order_marks_of_tenant on order_marks (tenant, id);

-- The keys that the sequencer must check later, when a planned wait in one of their series ends.
create table order_timers (
    endpoint_id uuid not null,
    order_key bigint not null,
    tenant text not null,
    wake_at timestamptz not null,
    primary key (endpoint_id, order_key)
) with (
    autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
    vacuum_truncate = false
);
create index order_timers_due on order_timers (wake_at);

-- The series that the sequencer must check, because a later event may replace their dead letters.
create table series_marks (
    id bigint generated always as identity primary key,
    tenant text not null,
    endpoint_id uuid not null,
    series bigint not null
) with (
    autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000, autovacuum_vacuum_cost_delay = 0,
    vacuum_truncate = false
);

-- Jobs that reorder an endpoint's backlog, after its ordering options changed or a recovery queued older events.
create table order_changes (
    id bigint generated always as identity primary key,
    endpoint_id uuid not null,
    reached uuid not null default '00000000-0000-0000-0000-000000000000',  -- The last delivery that it has handled.
    tenant text not null default 'unknown',
    next_step_at timestamptz not null default now(),
    failures integer not null default 0,  -- The consecutive steps that failed.
    last_error text,
    keeps_retries boolean,  -- Whether a delivery that awaits a retry keeps its turn. A recovery takes the turn away.
    reads_history boolean not null default false  -- The backlog is done, and delivered events now get their series.
);
create index order_changes_of_endpoint on order_changes (endpoint_id);
create index order_changes_of_tenant on order_changes (tenant, next_step_at);

-- Up to 100 backlogs that Relay's own limits cause, as of the latest measurement.
create table limited_backlogs (
    endpoint_id uuid primary key,
    revision bigint not null,  -- The endpoint's revision when it was measured.
    notice jsonb not null,  -- A BacklogLimited event.
    measured_at timestamptz not null default now(),
    reporter_pid integer not null default pg_backend_pid()  -- Readers ignore the row once this session has ended.
);

-- The tenants that have recently sent under each shared limit. See functions/limits/shared_limits.sql.
create table shared_limit_turns (
    limit_key bigint not null,  -- A hash of the platform, and of the bot if it has one.
    tenant text not null,
    served_at timestamptz not null,  -- When the bucket earned the tenant's last token. The latest gives its level.
    awaited_until timestamptz,  -- When the last of the tenant's waiting endpoints will ask again.
    primary key (limit_key, tenant)
) with (fillfactor = 50);

-- The remaining types are the arguments and results of `record_attempts` and its steps. No table stores them.
-- See relay.domain.delivery.attempt_effects.

create type attempt_transition as enum (
    'ack',
    'receive',  -- Wait for an explicit ack.
    'retry',
    'bury'  -- Move the delivery to the dead-letter queue.
);
create type breaker_signal as enum ('responded', 'failed', 'inconclusive', 'exempt');
create type health_signal as enum ('success', 'failure', 'exempt');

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
    -- Its row in `delivery_attempts`.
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
    failure_cause text,  -- The endpoint's `last_error`, if `health_signal` is `failure`.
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
create type endpoint_hold as (endpoint_id uuid, seconds double precision);
create type health_observation as (
    endpoint_id uuid, delivery_id uuid, receipt_id uuid, is_success boolean, failure_cause text
);
