-- Return the server's timeline id, which changes when a standby is promoted. See wal_position.sql for why it is wrapped.
create or replace function wal_timeline() returns bigint language plpgsql as $$
begin
    return ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::bigint;
end $$;
