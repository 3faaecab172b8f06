-- Give the endpoints of organizations and customers their default.
with batch as (
    select e.id, e.tenant from endpoints e
    where e.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by e.id limit 500
), updated as (
    update endpoints e set breaker_holds = 'retries'
    where e.id = any (array(
        select b.id from batch b where (select t.kind <> 'standard' from tenants t where t.id = b.tenant)))
)
select (select id::text from batch order by batch.id desc limit 1) as cursor, count(*) as rows from batch;
