create index concurrently deliveries_awaiting_ack on deliveries (endpoint_id, received_at)
    where (status = 'in_flight' and received_at is not null) is true;
