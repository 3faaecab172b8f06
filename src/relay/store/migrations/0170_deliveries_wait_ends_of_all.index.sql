-- All pending deliveries, by the end of their planned wait.
create index concurrently deliveries_wait_ends_of_all on deliveries (scheduled_for) include (endpoint_id)
where status = 'pending' and scheduled_for is not null;
