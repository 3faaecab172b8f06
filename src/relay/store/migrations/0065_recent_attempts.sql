-- The latest counts of attempts per endpoint. A row holds the counts of many endpoints, because a row for each would
-- cost a write per delivery when most deliveries go to different endpoints. They are kept for an hour.
create table recent_attempts (
    at timestamptz not null,
    -- The last byte of the endpoints' ids, so that a reader can skip the rows of most other endpoints.
    shard smallint not null,
    -- The arrays are parallel. Each position counts an endpoint's attempts with one latency bucket and one result.
    endpoints uuid[] not null,
    buckets smallint[] not null,
    failed boolean[] not null,
    acked boolean[] not null,
    attempts integer[] not null
);
create index recent_attempts_shard on recent_attempts (shard, at);

-- How far each shard of recent_attempts has been added to the hourly rows of attempt_stats.
create table attempt_shards (shard smallint primary key, merged_before timestamptz not null);
insert into attempt_shards select generate_series(0, 255), '-infinity';
