create index concurrently deliveries_failed_of_all on deliveries (dead_at, id) include (tenant)
    where (status = 'dead' and discarded_at is null and dead_reason <> 'endpoint_disabled') is true;
