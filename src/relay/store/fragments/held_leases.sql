-- The endpoint's deliveries that still have the given pull leases. The origin is in the journal, so it is optional.
-- Idioms (docs/internals/sql.md): unmerged query.
select d.id, d.lease_token as token, d.receipt_id, d.endpoint_id, e.name as consumer, e.tenant, e.is_customer, d.scheduled_for,
       d.claimed_at, d.attempts as attempt, d.generation, d.generation_attempts as generation_attempt,
       extract(epoch from now() - d.claimed_at)::double precision as held_seconds, d.lease_until <= now() as is_expired,
       case when d.has_omitted_history then coalesce(d.batch_expiries, 0) else b.batch_expiries end as batch_expiries,
       $with_origin::boolean and is_vendor_event(d.journal_day, d.receipt_id) as is_from_vendor,
       $with_origin and is_vendor_event(d.journal_day, d.receipt_id) and is_test_receipt(d.receipt_id) as is_source_test
from (select e0.name, e0.tenant, is_customer(e0.tenant) from endpoints e0 where e0.id = $endpoint offset 0) e
cross join unnest($deliveries::uuid[], $tokens::uuid[]) as o (delivery, token)
cross join lateral (select * from deliveries d0 where d0.id = o.delivery offset 0) d
cross join lateral (
    select count(*) as batch_expiries from delivery_attempts a
    where d.generation_attempts > 1 and a.delivery_id = d.id and a.at >= d.generation_started_at
      and a.generation = d.generation and not a.late and a.reason = $batch_expiry_reason
) b
where d.lease_token = o.token and d.endpoint_id = $endpoint
