-- Trigger: at commit, mark the new version of the counter named in the argument, and give it the changes that have none.
--
-- The lock on the versions row serializes this. The last 10,000 versions are kept.
create or replace function log_cache_version() returns trigger language plpgsql as $$
declare
    bumped bigint := to_jsonb(new) ->> tg_argv[0];
begin
    delete from cache_changes c where c.counter = tg_argv[0] and c.version <= bumped - 10000;
    update cache_changes c set version = bumped where c.counter = tg_argv[0] and c.version is null;
    insert into cache_changes (counter, version) values (tg_argv[0], bumped);
    return null;
end $$;
