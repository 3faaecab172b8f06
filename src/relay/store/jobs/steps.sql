-- Schedule the steps of background jobs. kinds.py declares the fields in braces.

-- for each job
-- name: any_due_in_{job.table}
-- parameters:
-- index: {job.index}
select true from {job.table} j where ({job.unfinished}) and j.{job.due} <= now()
order by {job.order} limit 1;

-- name: lock_next_in_{job.table}
-- parameters: after tenant
-- index: {job.index}
-- Take the next tenant's job that has waited longest.
select {job.columns}, now() from {job.table} j
where ({job.unfinished}) and j.{job.due} <= now() and {job.turn} > $1
order by {job.turn}, {job.order} limit 1 {job.lock};

-- name: set_failures_in_{job.table}
-- parameters: key, failures, last_error, delay_seconds until the next step
-- index: {job.table}_pkey
update {job.table} j
set {job.failures} = $failures, {job.error} = $last_error, {job.due} = now() + $delay_seconds * interval '1 second'
where j.{job.key} = $key;

-- end
-- name: list_failing_jobs
-- parameters: limit
-- index:
-- Return the unfinished jobs whose last step failed. The first `select` only names the columns.
-- Kinds take turns, so that many failures of one kind cannot hide the others.
select '' as kind, '' as tenant, '' as last_error, 0 as turn where false
-- for each job
union all (select '{job.name}', j.tenant, j.{job.error}, row_number() over () from {job.table} j
           where ({job.unfinished}) and j.{job.failures} > 0 limit $1)
-- end
order by turn, kind limit $1;
