-- Return the time before which an endpoint's recent_attempts are also counted in its hourly attempt_stats.
-- The last byte of an endpoint's id is its shard.
create or replace function merged_before(p_endpoint uuid) returns timestamptz language sql stable as $$
    select s.merged_before from attempt_shards s where s.shard = get_byte(uuid_send(p_endpoint), 15)
$$;
