-- Return `server_epoch()` if the server has synchronous standbys, or null if a commit has none to wait for.
create or replace function synchronous_epoch() returns bigint language sql stable as $$
    select case when current_setting('synchronous_standby_names') <> '' then server_epoch() end
$$;
