-- The quorum has no table. `receipts.void_at` marks an event that it did not confirm.

-- The standbys that commits wait for, and the WAL that each has on disk. A name counts once, however many clients use
-- it. Only a member of `pg_monitor` sees them.
create view listed_standbys as
select lower(s.application_name) as name, max(s.flush_lsn) as flushed
from pg_stat_replication s
where s.state = 'streaming' and s.sync_priority > 0
group by lower(s.application_name);
