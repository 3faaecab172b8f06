-- Discard the endpoints' tests that are in the dead-letter queue. The trigger discards those that fail meanwhile.
--
-- functions: closing_outcome, discard_failed_test, is_source_test, is_test_event, is_test_receipt
with batch as materialized (
    select d.endpoint_id, d.id, d.receipt_id, d.discarded_at from deliveries d
    where d.status = 'dead' and d.endpoint_id is not null
      and (d.endpoint_id, d.id) > (coalesce(left($1::text, 36)::uuid, '00000000-0000-0000-0000-000000000000'),
                                   coalesce(right($1::text, 36)::uuid, '00000000-0000-0000-0000-000000000000'))
    order by d.endpoint_id, d.id limit 1000
)
select max((b.endpoint_id || ' ' || b.id) collate "C") as cursor,
       count(discard_failed_test(b.id)) filter (where b.discarded_at is null and is_test_receipt(b.receipt_id)) as rows
from batch b;
