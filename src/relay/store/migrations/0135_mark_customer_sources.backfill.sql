-- Mark the vendor sources that the audit log shows a customer's own key to have configured.
with batch as (
    select s.id, s.tenant, s.provider is not null and s.removed_at is null as is_vendor from sources s
    where s.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000') order by s.id limit 500
), own as (
    select a.subject
    from tenants t
    cross join lateral (select a0.subject from audit a0 where a0.tenant = t.id and is_own_source_change(a0) offset 0) a
    where t.id = any (array(select b.tenant from batch b where b.is_vendor)) and t.parent is not null
), updated as (
    update sources s set by_customer = true
    from batch b
    where s.id = b.id and b.is_vendor and 'src_' || replace(b.id::text, '-', '') in (select subject from own)
)
select (select id::text from batch order by batch.id desc limit 1) as cursor, count(*) as rows from batch;
