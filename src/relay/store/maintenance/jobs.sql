-- Schedule background jobs. Each `lock_next` statement takes the next tenant's job that has waited longest.

-- name: any_replay_due
-- parameters:
-- index: replays_unfinished
select true from replays p where (p.status = 'running' or p.listed is not null) and p.next_step_at <= now()
order by p.next_step_at limit 1;

-- name: lock_next_replay
-- parameters: after tenant
-- index: replays_unfinished
select p.id, p.tenant, p.failures from replays p
where (p.status = 'running' or p.listed is not null) and p.next_step_at <= now() and p.tenant > $1
order by p.tenant, p.next_step_at limit 1 for no key update skip locked;

-- name: set_replay_failures
-- parameters: id, failures, last error, seconds until the next step
-- index: replays_pkey
update replays p set failures = $2, last_error = $3, next_step_at = now() + $4 * interval '1 second',
    due_at = greatest(p.due_at, now() + 2 * $4 * interval '1 second')  -- See advance_replay.
where p.id = $1;

-- name: any_recovery_due
-- parameters:
-- index: recoveries_running
select true from recoveries c where c.status = 'running' and c.next_step_at <= now()
order by c.next_step_at limit 1;

-- name: lock_next_recovery
-- parameters: after tenant
-- index: recoveries_running
select c.* from recoveries c
where c.status = 'running' and c.next_step_at <= now() and c.tenant || '' > $1  -- See lock_next_erasure.
order by c.tenant || '', c.next_step_at limit 1 for no key update skip locked;

-- name: set_recovery_failures
-- parameters: id, failures, last error, seconds until the next step
-- index: recoveries_pkey
update recoveries c set failures = $2, last_error = $3, next_step_at = now() + $4 * interval '1 second'
where c.id = $1;

-- name: any_task_due
-- parameters:
-- index: recovery_tasks_of_tenant
select true from recovery_tasks t where t.next_step_at <= now()
order by t.tenant, t.next_step_at limit 1;

-- name: lock_next_task
-- parameters: after tenant
-- index: recovery_tasks_of_tenant
select t.id, t.tenant, t.failures from recovery_tasks t where t.next_step_at <= now() and t.tenant > $1
order by t.tenant, t.next_step_at limit 1 for update skip locked;

-- name: set_task_failures
-- parameters: id, failures, last error, seconds until the next step
-- index: recovery_tasks_pkey
update recovery_tasks t set failures = $2, last_error = $3, next_step_at = now() + $4 * interval '1 second'
where t.id = $1;

-- name: any_bulk_job_due
-- parameters:
-- index: dead_letter_jobs_running
select true from dead_letter_jobs j where j.status = 'running' and j.next_step_at <= now()
order by j.next_step_at limit 1;

-- name: lock_next_bulk_job
-- parameters: after tenant
-- index: dead_letter_jobs_running
select j.*, now() from dead_letter_jobs j
where j.status = 'running' and j.next_step_at <= now() and j.tenant || '' > $1  -- See lock_next_erasure.
order by j.tenant || '', j.next_step_at limit 1 for no key update skip locked;

-- name: set_bulk_job_failures
-- parameters: id, failures, last error, seconds until the next step
-- index: dead_letter_jobs_pkey
update dead_letter_jobs j set failures = $2, last_error = $3, next_step_at = now() + $4 * interval '1 second'
where j.id = $1;

-- name: any_order_change_due
-- parameters:
-- index: order_changes_of_tenant
select true from order_changes c where c.next_step_at <= now()
order by c.tenant, c.next_step_at limit 1;

-- name: lock_next_order_change
-- parameters: after tenant
-- index: order_changes_of_tenant
select c.id, c.tenant, c.endpoint_id, c.failures from order_changes c
where c.next_step_at <= now() and c.tenant > $1
order by c.tenant, c.next_step_at limit 1 for update skip locked;

-- name: set_order_change_failures
-- parameters: id, failures, last error, seconds until the next step
-- index: order_changes_pkey
update order_changes c set failures = $2, last_error = $3, next_step_at = now() + $4 * interval '1 second'
where c.id = $1;

-- name: any_erasure_due
-- parameters:
-- index: erasures_running
select true from erasures e where e.finished_at is null and e.next_step_at <= now()
order by e.stepped_at limit 1;

-- name: lock_next_erasure
-- parameters: after tenant
-- index: erasures_running
-- The concatenation keeps the planner off the index of tenants, which includes finished erasures.
select e.id, e.tenant, e.failures from erasures e
where e.finished_at is null and e.next_step_at <= now() and e.tenant || '' > $1
order by e.tenant || '', e.stepped_at limit 1 for no key update skip locked;

-- name: set_erasure_failures
-- parameters: id, failures, last error, seconds until the next step
-- index: erasures_pkey
update erasures e set failures = $2, last_error = $3, next_step_at = now() + $4 * interval '1 second'
where e.id = $1;

-- name: any_deletion_due
-- parameters:
-- index: customer_deletions_due
select true from customer_deletions d where d.due_at <= now()
order by d.due_at limit 1;

-- name: lock_next_deletion
-- parameters: after tenant
-- index: customer_deletions_due or customer_deletions_pkey
select d.tenant as id, d.tenant, d.failures from customer_deletions d
where d.due_at <= now() and d.tenant > $1
order by d.tenant limit 1 for update skip locked;

-- name: set_deletion_failures
-- parameters: tenant, failures, last error, seconds until the next step
-- index: customer_deletions_pkey
update customer_deletions d set failures = $2, last_error = $3, due_at = now() + $4 * interval '1 second'
where d.tenant = $1;

-- name: list_failing_jobs
-- parameters: limit
-- index:
select 'deletion', d.tenant, d.last_error from customer_deletions d where d.failures > 0
union all select 'bulk action', j.tenant, j.last_error from dead_letter_jobs j where j.status = 'running' and j.failures > 0
union all select 'erasure', e.tenant, e.last_error from erasures e where e.finished_at is null and e.failures > 0
union all select 'replay', p.tenant, p.last_error from replays p where p.status = 'running' and p.failures > 0
union all select 'recovery', c.tenant, c.last_error from recoveries c where c.status = 'running' and c.failures > 0
union all select 'recovery', t.tenant, t.last_error from recovery_tasks t where t.failures > 0
union all select 'ordering change', o.tenant, o.last_error from order_changes o where o.failures > 0
limit $1;
