-- Mark the current secrets that an apply set. Only the audit log has that fact.
--
-- Every change of a secret stores a new row. Its audit entry follows in the same transaction, so the search ends ten
-- minutes later. A secret without such an entry stays unmarked. Customers have no configuration files.
with batch as (
    (select e.id, e.tenant, 'ep_' as prefix, e.created_at, e.removed_at, e.secret_id, e.config_secret_id from endpoints e
     where e.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000') order by e.id limit 200)
    union all
    (select s.id, s.tenant, 'src_', s.created_at, s.removed_at, s.secret_id, null from sources s
     where s.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000') order by s.id limit 200)
    order by id limit 200
), replaced as materialized (
    select k.id, k.created_at, held.kind, b.tenant, b.prefix || replace(b.id::text, '-', '') as subject
    from batch b
    join tenants t on t.id = b.tenant
    cross join lateral (
        values ('secret', b.secret_id), ('credentials', b.config_secret_id)
        union all
        select 'transformation', s.secret_id from transformations s where s.endpoint_id = b.id and s.replaced_at is null
    ) held (kind, secret_id)
    join secrets k on k.id = held.secret_id
    where b.removed_at is null and t.parent is null and k.created_at <> b.created_at
), last_changes as (
    select distinct on (r.id, changed.field) r.id, changed.field, a.details ->> 'via' = 'apply' as is_by_apply
    from replaced r
    join audit a on a.tenant = r.tenant and a.subject = r.subject
                and a.at between r.created_at and r.created_at + interval '10 minutes'
    cross join lateral (
        select c ->> 'field' from jsonb_array_elements(a.changes) c
        union all
        select 'secret'
        where a.action in ('source.rotate', 'endpoint.rotate_secret') or a.details @> '{"new_secret": true}'
    ) changed (field)
    where r.kind = case when changed.field in ('secret', 'transformation') then changed.field else 'credentials' end
    order by r.id, changed.field, a.at desc, a.id desc
), marked as (
    update secrets k set applied_fields = applied.fields
    from (select c.id, array_agg(c.field) as fields from last_changes c where c.is_by_apply group by c.id) applied
    where k.id = applied.id
)
select (select id::text from batch order by id desc limit 1) as cursor, count(*) as rows from batch;
