-- Rollups of delivery attempts for the console's charts, and the order in which failing customers are listed.
select lock_alone(array['endpoint_state'::regclass]);

-- A row counts the attempts in the `seconds` that start at `at`. Rows start as minutes and are merged into hours, then
-- days, as they age. The nil endpoint id marks the totals of a top-level tenant, which include its customers.
create table attempt_stats (
    endpoint_id uuid not null,
    at timestamptz not null,
    attempts bigint not null,
    failed bigint not null,
    seconds integer not null,
    tenant text not null,
    -- The attempts per bucket of latency. An empty bucket is null, which takes one bit.
    latencies bigint[] not null,
    primary key (tenant, endpoint_id, at, seconds)
);
create index attempt_stats_age on attempt_stats (seconds, at);

-- Only a statement that repeats this predicate can use the index.
create index endpoint_state_failing_since on endpoint_state (failing_since, endpoint_id)
    where failing_since > '-infinity';
