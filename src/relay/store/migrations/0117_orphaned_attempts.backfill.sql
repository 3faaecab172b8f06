-- Clear the text of the attempts whose events an earlier release pruned, because no erasure can find them.
-- The new delete_receipts is installed first, so that pruning leaves no such attempts behind the cursor.
-- functions: delete_receipts, deliveries_of
with batch as (
    select a.delivery_id from delivery_attempts a
    where a.delivery_id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by a.delivery_id limit 5000
), cleared as (
    update delivery_attempts a set snippet = null, reason = null, response_headers = null, display_url = null
    where a.outcome_class <> 'deferred' and a.delivery_id = any (array(
        select b.delivery_id from batch b
        where not exists (select from deliveries d where d.id = b.delivery_id offset 0)))
)
select max(delivery_id::text collate "C") as cursor, count(*) as rows from batch;
