-- This finds a failure behind a backlog. The `case` keeps other statements from choosing the index.
create index concurrently deliveries_failed on deliveries (tenant, id)
where case when status = 'dead' then discarded_at is null else last_error is not null and status <> 'delivered' end;
