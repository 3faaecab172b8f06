-- Bulk re-drives and discards that run in the background.
-- Idioms (docs/internals/sql.md): unmerged query, skip scan.

-- name: running_bulk_jobs
-- parameters: tenant
-- index: dead_letter_jobs_of_tenant or dead_letter_jobs_running
select j.* from dead_letter_jobs j where j.tenant = $1 and j.status = 'running' order by j.created_at;

-- name: recent_bulk_jobs
-- parameters: tenant, limit
-- index: dead_letter_jobs_of_tenant, tenants_pkey
-- Return the jobs of a tenant's latest bulk actions, newest first. An organization's action has a job in each customer
-- that it covers, and they share their filters, which include the time of the confirmation.
with recursive owners (id) as (
    select min(j.tenant) from dead_letter_jobs j
    union all
    select (select min(j.tenant) from dead_letter_jobs j where j.tenant > o.id) from owners o where o.id is not null
), jobs as (
    select j.* from dead_letter_jobs j where j.tenant = $1
    union all
    select j.* from owners o
    cross join lateral (select * from tenants t0 where t0.id = o.id offset 0) t
    cross join lateral (select * from dead_letter_jobs j0 where j0.tenant = t.id offset 0) j
    where t.parent = $1 and t.removed_at is null
      and j.actor_tenant <> t.id  -- A customer's own actions stay in its own history.
), dated as (
    select j.*, min(j.created_at) over (partition by j.is_discard, j.filters, j.actor) as started_at from jobs j
), numbered as (
    select j.*, dense_rank() over (order by j.started_at desc, j.is_discard, j.filters, j.actor) as action from dated j
)
select j.* from numbered j where j.action <= $2 order by j.action, j.count desc, j.id;

-- name: insert_bulk_job
-- parameters: tenant, id, is_discard, filters, total, actor, actor_tenant, user_name, is_restricted
-- index:
insert into dead_letter_jobs (tenant, id, is_discard, filters, total, actor, actor_tenant, user_name, is_restricted)
values ($tenant, $id, $is_discard, $filters::text::jsonb, $total, $actor, $actor_tenant, $user_name, $is_restricted);

-- name: advance_bulk_job
-- parameters: id, newly_counted, has_more, cursor as JSON, newly_maybe_outdated
-- index: dead_letter_jobs_pkey
update dead_letter_jobs j
set count = j.count + $newly_counted, status = case when $has_more then 'running' else 'done' end,
    cursor = $cursor::text::jsonb,
    next_step_at = clock_timestamp(), maybe_outdated = j.maybe_outdated + $newly_maybe_outdated
where j.id = $id;
