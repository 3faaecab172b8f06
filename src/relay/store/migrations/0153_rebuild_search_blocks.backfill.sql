-- Empty the blocks that were built without owners, so that dispatchers rebuild them.
with batch as (
    select first_id from search_blocks where $1::text is null or first_id > $1::text::uuid order by first_id limit 100
), emptied as (
    update search_blocks set due_at = now(), lease_token = null, offsets = null, entries = null
    where first_id in (select first_id from batch) and organizations is null
)
select max(first_id::text collate "C") as cursor, count(*) as rows from batch;
