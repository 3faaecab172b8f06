create index concurrently deliveries_due_in_series on deliveries (endpoint_id, series, scheduled_for nulls first)
    where series is not null and (status <> 'pending' or redriven_at is not null) is false;
