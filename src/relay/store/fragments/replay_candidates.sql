-- The next receipts that a replay examines. With `undelivered_to`, only those that this endpoint has not acknowledged.
-- Idioms (docs/internals/sql.md): range match, late bound, index order, split scan.
with next_receipts as (
    select r.id, r.type, r.journal_day from receipts r
    where $undelivered_to::uuid is null
      and (r.tenant, r.id) > ($tenant::text, $after::uuid) and r.tenant <= $tenant
    order by r.tenant, r.id limit $limit::bigint
), candidates as (
    select * from next_receipts r where r.id <= $last::uuid
    union all
    (select d.receipt_id, (select r.type from receipts r where r.id = d.receipt_id), d.journal_day
     from unnest(array['pending', 'in_flight', 'dead']::delivery_status[]) as s (status)
     cross join lateral (
         select d0.receipt_id, d0.journal_day from deliveries_to($undelivered_to, s.status) d0
         where d0.id between first_delivery_id($after) and last_delivery_id($last)
           and d0.receipt_id > $after and d0.receipt_id <= $last
         order by d0.endpoint_id, d0.id limit $limit
     ) d
     where $undelivered_to is not null
     order by d.receipt_id limit $limit)
)
