drop index concurrently if exists deliveries_to_pending;
