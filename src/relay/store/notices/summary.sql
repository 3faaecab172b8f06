-- The subjects of the list of open problems.
-- Idioms (docs/internals/sql.md): unmerged query, index match, index order.

-- name: find_problem_subjects
-- parameters: top_tenant or null for all, max_dead_letter_age interval, min_backlog_age interval, limit,
--             customer_limit, failing_time interval, failing_event_time interval
-- index: tenants_pkey, endpoints_stopped, endpoint_state_pkey, deliveries_dead_endpoint, sources_pkey
-- Return the endpoints and sources that may have a problem, each with the tenant that can fix it.
-- Like find_suspects, but a tenant needs no recipient. Tenants take turns, so that one cannot fill the limit.
with suspects as (
    select s.tenant, s.subject from suspect_subjects($max_dead_letter_age, $min_backlog_age) s
    union
    -- The stopped endpoints that hold a backlog, however young it is.
    select e.tenant, e.id from endpoints e
    where e.status <> 'active'
      and e.removed_at is null
      and e.tenant <> ''
      and case when not skips(e) then exists (select from oldest_backlog(e.id, 1)) end
), in_scope as materialized (
    select x.tenant, x.subject, t.parent is not null as is_customer
    from suspects x
    cross join lateral (select t0.parent, t0.removed_at from tenants t0 where t0.id = x.tenant offset 0) t
    where t.removed_at is null and ($top_tenant::text is null or $top_tenant in (x.tenant, t.parent))
), dated as materialized (
    -- Date each subject by the start of its outage, or else by its newest dead letter or rejected request.
    select c.tenant, c.subject, unhealthy_since(s) as failing_since,
           coalesce(unhealthy_since(s),
                    (select d.dead_at from deliveries d
                     where d.endpoint_id = c.subject and d.status = 'dead' and d.discarded_at is null
                     order by d.endpoint_id desc, d.dead_at desc, d.id desc limit 1),
                    (select (v.rejected ->> 'until')::timestamptz from sources v where v.id = c.subject)) as failed_at
    from in_scope c
    left join lateral state_of(c.subject) s on true
    where c.is_customer and c.subject is not null
), of_customers as (
    -- The latest failures come first, so that abandoned endpoints do not hide them.
    select c.tenant, c.subject, c.failing_since from dated c
    order by row_number() over (partition by c.tenant order by c.failed_at desc nulls last, c.subject),
             c.failed_at desc nulls last, c.subject
    offset 0
)
(select x.tenant, x.subject, false as is_customer, now() as at from in_scope x
 where not x.is_customer
 order by row_number() over (partition by x.tenant order by x.subject desc), x.tenant limit $limit)
union all
(select c.tenant, c.subject, true, now() from of_customers c
 -- Few customers' subjects are checked, so leave out the endpoints that cannot have a problem yet. A source has no row.
 where coalesce((
     select case when e.status = 'disabled' or e.status_cause <> 'manual' then true
                 when e.status = 'active' and c.failing_since <= now() - $failing_time::interval then true
                 when (select k.oldest is not null from missing_events(e.id, 1) k) then true
                 when e.status = 'paused' then false
                 else exists (select from backlog_before(e.id, now() - $failing_event_time::interval)) end
     from endpoints e where e.id = c.subject), true)
 limit $customer_limit);

-- name: list_own_subjects
-- parameters: tenant, limit
-- index: endpoints_page or endpoints_name or endpoints_every_name, sources_page
-- Return a tenant's endpoints and watched sources, whether or not they have a problem.
-- The row without a subject stands for the tenant's producers and unrouted events.
select $1::text as tenant, null::uuid as subject, false as is_customer, now() as at
union all
select s.tenant, s.id, false, now() from sources s
where s.tenant = $1 and s.removed_at is null and (s.provider is not null or s.expect_every_seconds is not null)
union all
select e.tenant, e.id, false, now() from endpoints_of(array[$1::text]) e
limit $2;
