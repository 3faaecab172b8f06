-- Return a number that changes when the server restarts or a standby takes its place: its start time in microseconds.
--
-- Without a quorum, it stands in for the timeline, because it needs no WAL function.
create or replace function server_epoch() returns bigint language sql stable as $$
    select (extract(epoch from pg_postmaster_start_time()) * 1000000)::bigint
$$;
