-- Endpoints, their statistics and their replays, as the Svix-compatible API reads them.
-- Idioms (docs/internals/sql.md): unmerged query, range match, index match, index order, split scan, hidden filter.

-- name: find_endpoint
-- parameters: tenant, uid_or_svix_id, id
-- index: endpoints_svix_id, endpoints_uid, endpoints_pkey
-- Return the tenant's endpoint with this Svix ID, ID or uid.
select e.*, e.block_reason, e.block_ends_at, e.health, e.has_vendor_source from endpoints e
where e.tenant = $tenant and e.svix_id = $uid_or_svix_id and coalesce(e.removed_at, 'infinity') = 'infinity'
union all
select e.*, e.block_reason, e.block_ends_at, e.health, e.has_vendor_source from endpoints e
where e.id = $id and (e.tenant = $tenant and e.removed_at is null) is true
union all
select e.*, e.block_reason, e.block_ends_at, e.health, e.has_vendor_source from endpoints e
where e.tenant = $tenant and e.uid = $uid_or_svix_id and e.removed_at is null
limit 1;

-- name: find_imported_endpoint
-- parameters: tenant, svix id
-- index: endpoints_svix_id
-- The endpoint may have been removed.
select e.id from endpoints e where e.tenant = $1 and e.svix_id = $2 order by coalesce(e.removed_at, 'infinity') desc limit 1;

-- name: page_endpoints_ascending
-- parameters: tenant, after_id, first_type_prefix, limit
-- index: endpoints_page
-- Return a page of a tenant's endpoints. The prefix selects an organization's operational endpoints, or is empty.
select e.*, e.block_reason, e.block_ends_at, e.health, e.has_vendor_source from endpoints e
where e.tenant = $tenant and e.id > $after_id and e.removed_at is null
  and starts_with(e.event_types[1], $first_type_prefix)
order by e.id limit $limit;

-- name: page_endpoints_descending
-- parameters: tenant, before_id, first_type_prefix, limit
-- index: endpoints_page
select e.*, e.block_reason, e.block_ends_at, e.health, e.has_vendor_source from endpoints e
where e.tenant = $tenant and e.id < $before_id and e.removed_at is null
  and starts_with(e.event_types[1], $first_type_prefix)
order by e.id desc limit $limit;

-- name: count_attempts
-- parameters: tenant, endpoint, lowest_delivery, before_delivery, max_per_status
-- index: deliveries_to_unscheduled, deliveries_leased, deliveries_to_delivered, deliveries_to_dead, delivery_attempts_pkey
-- Count the attempts of a batch of the endpoint's newest deliveries. `floor` is the lowest one, or null at the end.
-- Most succeed at once, and their attempts are not read.
-- The hour before the journal day allows for a gateway whose clock is ahead.
with floor as materialized (
    select d.id from unnest(array['pending', 'in_flight', 'delivered', 'dead']::delivery_status[]) as s (status)
    cross join lateral (
        select d0.id from deliveries_to($endpoint::uuid, s.status) d0
        where d0.id >= $lowest_delivery::uuid and d0.id < $before_delivery::uuid
        order by d0.endpoint_id desc, d0.id desc offset $max_per_status::bigint - 1 limit 1
    ) d
    order by d.id desc limit 1
)
select (select f.id from floor f) as floor,
       coalesce(sum(case when d.succeeded_at_once then 1 else a.succeeded end), 0)::bigint as success,
       count(*) filter (where s.status = 'pending' and d.attempts = 0) as pending,
       count(*) filter (where s.status = 'in_flight') as sending,
       coalesce(sum(a.failed), 0)::bigint as fail,
       count(*) filter (where d.is_canceled) as canceled
from unnest(array['pending', 'in_flight', 'delivered', 'dead']::delivery_status[]) as s (status)
cross join lateral (
    (select d0.id, d0.tenant, d0.attempts, d0.journal_day, false as is_canceled, false as succeeded_at_once
     from deliveries_to($endpoint::uuid, s.status) d0
     where s.status <> 'delivered' and d0.id >= coalesce((select f.id from floor f), $lowest_delivery)
       and d0.id < $before_delivery
     order by d0.endpoint_id desc, d0.id desc limit $max_per_status)
    union all
    (select d0.id, d0.tenant, d0.attempts, d0.journal_day, d0.canceled_at is not null,
            d0.attempts = 1 and not may_have_failed(d0.last_error, d0.acked_token, d0.dead_at, d0.due_at, d0.claimed_at)
     from deliveries d0
     where s.status = 'delivered' and d0.status = 'delivered' and d0.endpoint_id = any (array[$endpoint])
       and d0.id >= coalesce((select f.id from floor f), $lowest_delivery) and d0.id < $before_delivery
     order by d0.endpoint_id desc, d0.id desc limit $max_per_status)
) d
cross join lateral (
    select count(*) filter (where a0.outcome_class = 'success') as succeeded,
           count(*) filter (where a0.outcome_class in ('retryable', 'permanent')) as failed
    from all_attempts a0
    where d.attempts > 0 and not d.succeeded_at_once and a0.delivery_id = d.id
      and a0.at >= d.journal_day::timestamp at time zone 'UTC' - interval '1 hour'
      and is_svix_attempt(a0.delivery_id, a0.at, a0.generation, a0.outcome_class, a0.status_code, a0.error_class)
) a
where d.tenant = $tenant;
