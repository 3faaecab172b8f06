-- The active and failing customers of organizations, as defined in relay.domain.telemetry.customers.
-- Idioms (docs/internals/sql.md): unmerged query, index match, index order.

-- name: organization_ids
-- parameters:
-- index: tenants_top_level
select array(
    select t.id from tenants t where t.parent is null and t.kind = 'organization' and t.removed_at is null order by t.id
);

-- name: customer_groups
-- parameters: organizations text[], window seconds integer[] in ascending order
-- index: tenants_of_parent, endpoints_page or endpoints_name or endpoints_every_name, endpoint_state_pkey
-- Count each organization's customers by health, last error, and the shortest window that includes their activity.
select organization.id, ($2::integer[])[customer.windows_passed + 1] as window_seconds, customer.is_failing,
       customer.last_error, count(*) as customers
from unnest($1::text[]) as organization (id)
cross join lateral (
    with current_customers as (
        select t.id from tenants t
        where t.parent = organization.id
          and t.parent <> ''
          and t.removed_at is null
    ), their_endpoints as (
        select e.id, e.tenant, is_stopped_by_user(e) from endpoints e
        where e.removed_at is null
          and e.tenant = any (array(select c.id from current_customers c))
        order by e.tenant offset 0
    )
    select distinct on (e.tenant) unhealthy_since(s) is not null as is_failing, s.last_error, activity.windows_passed
    from their_endpoints e
    cross join lateral state_of(e.id) s
    cross join lateral (
        -- Count the windows that are too short to include the start of the failure, or else the last response.
        select width_bucket(date_part('epoch', now() - coalesce(unhealthy_since(s), s.answered_at))::integer,
                            $2::integer[]) as windows_passed
    ) activity
    where activity.windows_passed < cardinality($2::integer[])
      and not e.is_stopped_by_user
    -- A customer is represented by the endpoint that began to fail last, or else by the one that responded last.
    order by e.tenant, is_failing desc, activity.windows_passed
) customer
group by 1, 2, 3, 4;

-- name: stored_customer_activity
-- parameters: organization
-- index: customer_totals_pkey
select c.totals ->> 'activity' from customer_totals c where c.organization = $1;
