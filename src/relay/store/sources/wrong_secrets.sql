-- The vendor sources whose kept rejections probably met a wrong or missing secret.

-- name: find_wrong_secrets
-- parameters: tenant or null, days double precision, sources to check, limit
-- index: rejections_of_source, sources_page, sources_pkey, secrets_pkey, tenants_pkey
-- A rejection counts if the source has verified nothing since, or if it was not tried with the current secret. An
-- unsigned one counts only until the source's first event, because the vendor may lack the secret until then.
-- Check the tenant's own sources, and the newest of all that have rejections. Other customers cost nothing.
with recursive rejecting (id, number) as (
    (select r.source_id, 1 from rejections r order by r.source_id desc limit 1)
    union all
    select (select r.source_id from rejections r where r.source_id < p.id order by r.source_id desc limit 1), p.number + 1
    from rejecting p where p.id is not null and p.number < $3
), candidates as (
    select p.id from rejecting p
    union
    select s.id from sources s where s.tenant = $1 and s.removed_at is null and s.provider is not null
)
select s.id, source_name(s.name) as name, s.tenant, coalesce(nullif(t.name, ''), s.tenant) as tenant_name,
       s.tenant is distinct from $1 as is_in_other_tenant
from candidates c
cross join lateral (
    select s.id, s.name, s.tenant, s.removed_at, (select k.created_at from secrets k where k.id = s.secret_id) as secret_at,
           greatest((s.last_event ->> 'at')::timestamptz, (s.last_duplicate ->> 'at')::timestamptz) as verified_at
    from sources s where s.id = c.id offset 0
) s
cross join lateral (select t.name, t.parent, t.removed_at from tenants t where t.id = s.tenant offset 0) t
cross join lateral (
    select from rejections r
    where ($1 is null or $1 in (s.tenant, t.parent)) and s.removed_at is null and t.removed_at is null
      and r.source_id = s.id and coalesce(r.repeated_at, r.received_at) > (select rejection_cutoff(s.tenant, $2))
      and case when r.cause in ('secret_missing', 'secret_unreadable', 'signature_mismatch', 'url_signature_mismatch')
               then s.verified_at is null or coalesce(r.repeated_at, r.received_at) > s.verified_at
                    or coalesce(r.retried_at, r.received_at) < s.secret_at
               else r.cause = 'signature_missing' and s.verified_at is null end
    limit 1
) r
order by s.tenant = $1 desc, s.id desc limit $4;
