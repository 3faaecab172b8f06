-- Return a tenant's dismissals that bulk jobs are still carrying out. Each covers an endpoint's dead letters that died
-- for `reason` before `until`. Only a dismissal's job has an `endpoint` in its filters.
-- Idioms (docs/internals/sql.md): unmerged query.
create or replace function running_dismissals(p_tenant text)
returns table (endpoint_id uuid, reason text, until timestamptz) language sql stable as $$
    select (j.filters ->> 'endpoint')::uuid, j.filters ->> 'reason', (j.filters ->> 'until')::timestamptz
    from dead_letter_jobs j
    where j.tenant = p_tenant and j.status = 'running' and j.filters ->> 'endpoint' is not null
    offset 0
$$;
