-- Counts of attempts, for the charts of the console and the portal.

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
);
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
