-- Lists of attempts, in the order of their times. See functions/attempts_of.sql.

-- name: list_attempts
-- parameters: tenant, low_id, high_id, is_ascending, limit, types, channel, receipt, endpoint, is_success,
--             status_class, max_deliveries, last_delivery
-- index: deliveries_pkey, deliveries_to_pending, deliveries_leased, deliveries_to_delivered, deliveries_to_dead, deliveries_troubled, delivery_attempts_pkey, journal_pkey
-- List the attempts of one event, optionally to one endpoint, or else those of one endpoint.
--
-- Attempts have no index by endpoint, because every delivery would pay for it. An endpoint's attempts are those of its
-- latest deliveries in each status, and of the deliveries that it most recently failed or repeated.
with candidates as (
    select d.id, d.receipt_id, d.endpoint_id, d.tenant, d.journal_day, d.owed_by is not null as is_late
    from deliveries d
    where d.id between overlay($receipt::uuid::text placing '00000000' from 29)::uuid
                   and overlay($receipt::text placing 'ffffffff' from 29)::uuid
      and d.receipt_id = $receipt and ($endpoint::uuid is null or d.endpoint_id is not distinct from $endpoint)
    union
    select d.* from unnest(array['pending', 'in_flight', 'delivered', 'dead']::delivery_status[]) as s (status)
    cross join lateral (
        select d.id, d.receipt_id, d.endpoint_id, d.tenant, d.journal_day, d.owed_by is not null
        from deliveries_to($endpoint, s.status) d where $receipt is null and d.id <= $last_delivery::uuid
        order by d.endpoint_id desc, d.id desc limit $max_deliveries
    ) d
    union
    (select d.id, d.receipt_id, d.endpoint_id, d.tenant, d.journal_day, d.owed_by is not null from deliveries d
     where $receipt is null and d.endpoint_id = $endpoint
       and (d.attempts > 1 or d.attempts = 1 and d.status in ('pending', 'dead'))
     order by d.claimed_at desc limit $max_deliveries)
)
select a.*, c.id as delivery_id, c.receipt_id, c.endpoint_id
from candidates c
cross join lateral attempts_of(c.id, c.journal_day, c.is_late) a
where c.tenant = $tenant and a.id > $low_id::uuid and a.id < $high_id::uuid
  and ($is_success::boolean is null or a.is_success = $is_success)
  and ($status_class::integer is null or coalesce(a.status_code, 0) / 100 * 100 = $status_class)
  and ($types::text[] is null and $channel::text is null or exists (
      select from journal j
      where j.day = c.journal_day and j.receipt_id = c.receipt_id and ($types is null or j.type = any ($types))
        and ($channel is null or $channel = any (j.channels))
      offset 0))
order by case when $is_ascending::boolean then a.id end, a.id desc limit $limit;

-- name: attempted_endpoints
-- parameters: tenant, receipt, low endpoint id, high endpoint id, is ascending, limit
-- index: deliveries_pkey, delivery_attempts_pkey, endpoints_pkey
select d.endpoint_id, a.is_success, case when d.status = 'pending' then nullif(d.due_at, parked_at()) end as next_attempt
from (
    select d0.* from deliveries d0
    where d0.id between overlay($2::uuid::text placing '00000000' from 29)::uuid
                    and overlay($2::text placing 'ffffffff' from 29)::uuid
    offset 0
) d
cross join lateral (select from endpoints e where e.id = d.endpoint_id and e.removed_at is null offset 0) e
cross join lateral (select a0.is_success from attempts_of(d.id, d.journal_day, false) a0 order by a0.at desc limit 1) a
where d.tenant = $1 and d.receipt_id = $2 and d.endpoint_id > $3::uuid and d.endpoint_id < $4::uuid
order by case when $5::boolean then d.endpoint_id end, d.endpoint_id desc limit $6;

-- name: erase_response
-- parameters: tenant, delivery, attempt's time, replacement
-- index: deliveries_pkey, delivery_attempts_pkey
-- `reason` and `last_error` can quote the response.
with held as materialized (
    select d.id from deliveries d where d.id = $2 and d.tenant is not distinct from $1 order by d.id for no key update
), cleared as (
    update deliveries d
    set last_error = null, success_snippet = case when d.success_at = $3 then $4 else d.success_snippet end
    where d.id = (select h.id from held h)
)
update delivery_attempts a set snippet = $4, reason = null
where a.delivery_id = (select h.id from held h) and a.at = $3 and a.outcome_class <> 'deferred';
