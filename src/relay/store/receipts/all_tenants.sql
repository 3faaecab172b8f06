-- Receipts of an organization and its customers, or of every tenant if the organization is null.
--
-- Each candidate_* statement scans from `before_id` (exclusive) down to `from_id` (inclusive) and returns one row.
-- `found` holds about `window` receipts, newest first. `floor` is the cursor for the next scan, or null at the end.
-- Idioms (docs/internals/sql.md): unmerged query, range match, late bound, index match, index order, split scan.

-- name: candidate_receipts
-- parameters: before_id, from_id, window
-- index: receipts_pkey
-- Return the installation's newest receipts. matching_candidates then removes those of other organizations.
select s.found[$window::integer] as floor, s.found from (
    select array(select r.id from receipts r where r.id < $before_id::uuid and r.id >= $from_id::uuid
                 order by r.id desc limit $window::integer) as found
    offset 0
) s;

-- name: candidate_receipts_of_event
-- parameters: before_id, from_id, window, organization, event_id, event_receipt
-- index: receipts_event_key, tenants_of_parent
-- Return the receipts that have this event ID, in any of the tenants.
with in_scope as (
    -- The organization's customers.
    select t.id from tenants t where t.parent <> '' and t.parent = $organization::text
    union all
    -- Without an organization, every tenant.
    select t.id from tenants t where $organization is null
    union all
    select $organization where $organization is not null
), with_event_id as (
    select r.id from in_scope t, receipts_with_event_id(t.id, $event_id::text) r
    union all
    -- An event ID that Relay generated is not in the index. It contains its receipt's ID, `event_receipt`.
    select r.id from receipts r
    where r.id = $event_receipt::uuid
      and event_id_of(r.id, r.event_id) = $event_id
    offset 0
), page as (
    select array(
        select r.id from with_event_id r
        where r.id < $before_id::uuid
          and r.id >= $from_id::uuid
        order by r.id desc
        limit $window::integer
    ) as found
    offset 0
)
select page.found[$window::integer] as floor, page.found from page;

-- name: candidate_receipts_of_tenants
-- parameters: before_id, from_id, window, tenants, share
-- index: receipts_page
-- Return the newest receipts of the given tenants, reading up to `share` of each.
with entries as (
    select r.id, r.n from unnest($tenants::text[]) as t (id)
    cross join unnest(array(
        select r0.id from receipts r0
        where (r0.tenant, r0.id) < (t.id, $before_id::uuid) and r0.tenant >= t.id
        order by r0.tenant desc, r0.id desc limit $share::bigint
    )) with ordinality as r (id, n)
    where r.id >= $from_id::uuid
)
-- include: merge_entries
select f.id as floor, array(select s.id from seen s where s.id >= coalesce(f.id, $from_id) order by s.id desc) as found
from floor f;

-- name: matching_candidates
-- parameters: receipts, organization, limit, open, exact_type, type_like, consumer
-- index: receipts_pkey, tenants_pkey, deliveries_pkey, endpoints_pkey
-- Return the candidates that belong to the organization and match the filters.
-- `consumer` is an endpoint's name. If it is given, also return each receipt's endpoints of that name.
select r.id, r.tenant, named.endpoints
from unnest($receipts::uuid[]) with ordinality as candidate (id, ordinal)
cross join lateral (select * from receipts r0 where r0.id = candidate.id offset 0) r
cross join lateral (
    select array_agg(d.endpoint_id) as endpoints
    from (
        select d0.endpoint_id, d0.receipt_id from deliveries d0
        where $consumer::text is not null
          and d0.id between first_delivery_id(r.id) and last_delivery_id(r.id)
        order by d0.id offset 0
    ) d
    where d.receipt_id = r.id
      and (select e.name from endpoints e where e.id = d.endpoint_id) = $consumer
) named
where r.void_at is null
  and ($open::boolean is null or (r.outcome is null) = $open)
  and ($exact_type::text is null or r.type = $exact_type)
  and ($type_like::text is null or r.type like $type_like)
  -- The tenant still exists, and is the organization or one of its customers.
  and (select t.removed_at is null and ($organization::text is null or $organization in (t.id, t.parent))
       from tenants t where t.id = r.tenant)
  and ($consumer is null or named.endpoints is not null)
order by candidate.ordinal
limit $limit;
