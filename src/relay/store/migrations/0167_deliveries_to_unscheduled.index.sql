-- This and deliveries_to_scheduled replace deliveries_to_pending, so that a search can skip the scheduled deliveries.
create index concurrently deliveries_to_unscheduled on deliveries (endpoint_id, id)
where status = 'pending' and scheduled_for is null and endpoint_id is not null;
