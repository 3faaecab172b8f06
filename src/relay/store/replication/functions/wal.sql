-- Return the WAL insert position.
--
-- Some managed servers deny the WAL functions, and only a quorum needs them. PostgreSQL checks the privilege for every
-- function in a statement, even in a CASE branch that is not taken. This wrapper defers the check until it is called.
create or replace function wal_position() returns pg_lsn language plpgsql as $$
begin
    return pg_current_wal_insert_lsn();
end $$;

-- Return the server's timeline id, which changes when a standby is promoted. See wal_position for why it is wrapped.
create or replace function wal_timeline() returns bigint language plpgsql as $$
begin
    return ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::bigint;
end $$;
