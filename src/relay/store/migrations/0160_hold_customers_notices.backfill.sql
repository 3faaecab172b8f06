-- Customers now hear about all dead letters. A hold keeps them from being told about those of the past week at once.
with batch as (
    select t.id, t.kind from tenants t where t.parent is null and t.id > coalesce($1::text, '') order by t.id limit 1000
), held as (
    insert into email_holds (tenant, held_at) select b.id, now() from batch b where b.kind = 'organization'
    on conflict (tenant) do update set held_at = excluded.held_at
)
select max(id) as cursor, count(*) as rows from batch;
