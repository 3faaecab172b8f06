-- An endpoint's pending deliveries, by the end of their planned wait.
create index concurrently deliveries_wait_ends on deliveries (endpoint_id, scheduled_for)
where status = 'pending' and scheduled_for is not null and endpoint_id is not null;
