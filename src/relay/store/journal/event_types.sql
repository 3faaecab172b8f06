-- The event catalog: the description and example of each event type.

-- name: catalog_owner
-- parameters: tenant
-- index: tenants_pkey
select coalesce(t.parent, t.id) from tenants t where t.id = $1;

-- name: put_event_type
-- parameters: tenant, type, description, example, archived, max
-- index: event_types_pkey
-- Return whether the type is new, or no row if a new type would exceed the limit.
insert into event_types as c (tenant, type, description, example, archived)
select $1, $2, $3, $4, $5
where (select count(*) from event_types o where o.tenant = $1 and o.type <> $2) < $6::integer
on conflict (tenant, type) do update
    set description = excluded.description, example = excluded.example, archived = excluded.archived
returning c.xmax = 0;

-- name: delete_event_type
-- parameters: tenant, type
-- index: event_types_pkey
delete from event_types c where c.tenant = $1 and c.type = $2 returning c.type;

-- name: list_event_types
-- parameters: tenant, catalog owner, from type, skipped type, limit
-- index: event_types_pkey, schemas_pkey
-- List the types that have a catalog entry or a schema. A customer's own schemas for a type replace the inherited ones.
select n.type, coalesce(c.description, '') as description, c.example, coalesce(c.archived, false) as archived,
       array(select s.version from schemas s where s.tenant = schema_owner($1, n.type) and s.type = n.type
             order by s.version) as versions
from (
    select a.type from (
        (select c.type from event_types c where c.tenant = $2 and c.type >= $3 order by c.type limit $5::integer + 1)
        union
        (select distinct s.type from schemas s where s.tenant = $1 and s.type >= $3 order by s.type limit $5 + 1)
        union
        (select distinct s.type from schemas s where s.tenant = $2 and s.type >= $3 order by s.type limit $5 + 1)
    ) a
    where a.type <> $4 order by a.type limit $5
) n
left join event_types c on c.tenant = $2 and c.type = n.type
order by n.type;
