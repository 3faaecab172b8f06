-- The deliveries of a batch share a due time. Without deduplication, a backward scan returns the last one first.
create index concurrently deliveries_least_tried on deliveries (endpoint_id, tries_rank(status, attempts), due_at)
with (deduplicate_items = off) where tries_rank(status, attempts) is not null;
