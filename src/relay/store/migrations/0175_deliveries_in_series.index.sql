create index concurrently deliveries_in_series on deliveries (endpoint_id, series, order_no)
    where series is not null and (status = 'pending' and redriven_at is null) is true;
