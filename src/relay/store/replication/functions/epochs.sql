-- Return a number that changes when the server restarts or a standby takes its place: its start time in microseconds.
--
-- Without a quorum, it stands in for the timeline, because it needs no WAL function.
create or replace function server_epoch() returns bigint language sql stable as $$
    select (extract(epoch from pg_postmaster_start_time()) * 1000000)::bigint
$$;

-- Return `server_epoch()` if the server has synchronous standbys, or null if a commit has none to wait for.
--
-- `/readyz?for=intake` calls this and reads no table, so it passes the upgrade fence here, when it is planned.
create or replace function synchronous_epoch() returns bigint language sql stable as $$
    select case when passes_upgrade_fence() and current_setting('synchronous_standby_names') <> '' then server_epoch() end
$$;
