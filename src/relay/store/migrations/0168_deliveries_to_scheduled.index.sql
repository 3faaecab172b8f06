-- An endpoint's pending deliveries that have or had a planned wait, in the order of their events.
create index concurrently deliveries_to_scheduled on deliveries (endpoint_id, id)
where status = 'pending' and scheduled_for is not null and endpoint_id is not null;
