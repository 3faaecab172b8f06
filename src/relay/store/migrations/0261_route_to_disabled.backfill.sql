-- Make the gateways reload the rules of the disabled endpoints.
-- functions: bump_rules
with batch as materialized (
    select p.endpoint_id from disabled_periods p
    where p.enabled_at is null and p.endpoint_id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000')
    order by p.endpoint_id limit 100
)
select max(b.endpoint_id::text collate "C") as cursor, count(bump_rules(b.endpoint_id)) as rows from batch b;
