-- Discard the sources' tests that 0.5.0 left in the dead-letter queue. The trigger discards those that fail meanwhile.
--
-- functions: carries_source_test, closing_outcome, count_dead_letter, discard_failed_test, is_source_test
with batch as materialized (
    select d.endpoint_id, d.id, d.journal_day, d.receipt_id from deliveries d
    where d.status = 'dead' and d.endpoint_id is not null
      and (d.endpoint_id, d.id) > (coalesce(left($1::text, 36)::uuid, '00000000-0000-0000-0000-000000000000'),
                                   coalesce(right($1::text, 36)::uuid, '00000000-0000-0000-0000-000000000000'))
    order by d.endpoint_id, d.id limit 1000
)
select max((b.endpoint_id || ' ' || b.id) collate "C") as cursor,
       count(discard_failed_test(b.id)) filter (where carries_source_test(b.journal_day, b.receipt_id)) as rows
from batch b;
