-- Delete the attempts whose events an earlier release pruned. No page showed them, and no erasure could find them.
-- The new delete_receipts is installed first, so that pruning leaves no such attempts behind the cursor.
-- functions: delete_receipts, deliveries_of
with batch as (
    select a.delivery_id from delivery_attempts a
    where a.delivery_id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by a.delivery_id limit 5000
), deleted as (
    delete from delivery_attempts a
    where a.delivery_id = any (array(
        select b.delivery_id from batch b
        where not exists (select from deliveries d where d.id = b.delivery_id offset 0)))
)
select max(delivery_id::text collate "C") as cursor, count(*) as rows from batch;
