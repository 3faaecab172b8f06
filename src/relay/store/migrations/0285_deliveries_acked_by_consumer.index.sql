create index concurrently deliveries_acked_by_consumer on deliveries (endpoint_id, claimed_at, acked_at)
    where case when status = 'delivered' then acks -> generation::text ->> 0 in ('consumer', 'api') end;
