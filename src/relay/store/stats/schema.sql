-- Counts of attempts, for the charts of the console and the portal, and counts of deliveries by outcome.

-- The last hour's attempts. A row holds many endpoints' counts, because a row for each could cost a write per delivery.
create table recent_attempts (
    at timestamptz not null,
    shard smallint not null,  -- The last byte of the endpoints' IDs, so that a reader can skip most rows.
    -- The arrays are parallel. Each position counts an endpoint's attempts with one latency bucket and one result.
    endpoints uuid[] not null,
    buckets smallint[] not null,
    failed boolean[] not null,
    acked boolean[] not null,
    attempts integer[] not null
) with (autovacuum_analyze_threshold = 5000);
alter table recent_attempts replica identity full;
create index recent_attempts_shard on recent_attempts (shard, at);

-- How far each shard of `recent_attempts` has been added to `attempt_stats`, which happens every five minutes.
create table attempt_shards (
    shard smallint primary key,
    merged_before timestamptz not null
);
insert into attempt_shards select generate_series(0, 255), '-infinity';

-- The attempts in the `seconds` that start at `at`. As rows age, minutes are merged into hours, and hours into days.
create table attempt_stats (
    endpoint_id uuid not null,  -- The nil UUID marks the totals of a top-level tenant, which include its customers.
    at timestamptz not null,
    attempts bigint not null,
    failed bigint not null,
    seconds integer not null,
    tenant text not null,
    latencies bigint[] not null,  -- The attempts in each latency bucket, or null for none.
    primary key (tenant, endpoint_id, at, seconds)
);
create index attempt_stats_age on attempt_stats (seconds, at);

-- Deliveries by outcome, for each endpoint and each hour in which their events were accepted. See `count_hour`.
create table delivery_counts (
    hour timestamptz not null,
    endpoint_id uuid not null,  -- The nil UUID marks the totals of a top-level tenant, which include its customers.
    delivered integer not null,
    within_minute integer not null,
    waiting integer not null,
    failed integer not null,
    canceled integer not null,
    tenant text not null,
    owner text not null,  -- The top-level tenant.
    primary key (tenant, endpoint_id, hour)
);
create index delivery_counts_hour on delivery_counts (hour);
create index delivery_counts_imperfect on delivery_counts (owner, hour) where delivered + waiting + failed > within_minute;

-- The hours that `delivery_counts` covers. An hour that was counted before it ended is covered only up to `counted_at`.
create table counted_hours (
    hour timestamptz primary key,
    counted_at timestamptz not null,
    -- Its pending and in-flight deliveries. Once the hour is over, only a change in `stale_hours` can add to them.
    unfinished bigint not null
);

-- The hours that gained or lost a delivery, or in which a finished one changed.
create table stale_hours (
    hour timestamptz not null,
    changed_by bigint not null default txid_current(),  -- Each transaction has its own row, so writers never wait.
    primary key (hour, changed_by)
);

-- New events, claims and `record_successes` update none of these columns.
create trigger count_is_stale after update of dead_reason on deliveries for each row
    when (old.status in ('dead', 'delivered') and new.status <> old.status) execute function mark_stale_hour();
create trigger count_is_stale after update of expected, void_at on receipts for each row
    execute function mark_stale_hour();
