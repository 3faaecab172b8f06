-- The active and failing customers of organizations, as defined in relay.domain.telemetry.customers.

-- name: customer_groups
-- parameters: organization, window seconds integer[] in ascending order
-- index: tenants_of_parent, endpoints_page or endpoints_name or endpoints_every_name, endpoint_state_pkey
-- A customer is represented by the endpoint that began to fail last, or else by the one that responded last. Endpoints
-- that a person has stopped do not count.
select ($2::integer[])[c.windows_passed + 1] as window_seconds, c.is_failing, c.last_error, count(*) as customers
from tenants t
cross join lateral (
    select unhealthy_since(s) is not null as is_failing, s.last_error, w.windows_passed
    from endpoints e
    cross join lateral state_of(e.id) s
    cross join lateral (
        select width_bucket(date_part('epoch', now() - coalesce(unhealthy_since(s), s.answered_at))::integer,
                            $2::integer[]) as windows_passed
    ) w
    where e.tenant = t.id and e.removed_at is null and w.windows_passed < cardinality($2::integer[])
      and e.status <> 'paused'
    order by is_failing desc, w.windows_passed limit 1
) c
where t.parent = $1 and t.parent <> '' and t.removed_at is null
group by 1, 2, 3;
