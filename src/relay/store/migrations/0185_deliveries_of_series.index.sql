create index concurrently deliveries_of_series on deliveries (endpoint_id, series, status, order_no)
    where series is not null and (canceled_at is null and discarded_at is null) is true;
