-- The audit log. Its table allows only inserts and reads.

-- name: insert_audit_entry
-- parameters: id, tenant, actor, actor's tenant, action, subject, name, changes, details
-- index: audit_pkey
-- Use the current time, not the transaction's start time. The caller already holds the lock on the changed resource, so
-- changes to one resource are listed in the order they happened.
insert into audit (id, at, tenant, actor, actor_tenant, action, subject, name, changes, details)
values ($1, clock_timestamp(), $2, $3, $4, $5, $6, $7, $8::text::jsonb, $9::text::jsonb);

-- name: walk_audit
-- parameters: tenant, before at, before id, since, rows to look at, max, actor, action, subject
-- index: audit_page
-- Scan one window of the log, newest first. Return the matching entries, or one row of nulls if none match. `floor_at`
-- and `floor_id` give the end of the window and are null at the end of the log.
with scanned as materialized (
    select a.id, a.at, a.tenant, a.actor, a.actor_tenant, a.action, a.subject, a.name, a.changes, a.details
    from audit a
    where a.tenant = $1 and (a.at, a.id) < ($2, $3) and a.at >= $4
    order by a.at desc, a.id desc limit $5::bigint
), ended as (
    select s.at, s.id from scanned s where (select count(*) from scanned) = $5::bigint order by s.at, s.id limit 1
), wanted as (
    select s.* from scanned s
    where ($7::text is null or s.actor = $7) and ($8::text is null or s.action = $8)
      and ($9::text is null or s.subject = $9)
    order by s.at desc, s.id desc limit $6::bigint
)
select e.at as floor_at, e.id as floor_id, w.*
from (values (1)) as one (row) left join ended e on true left join wanted w on true
order by w.at desc, w.id desc;

-- name: walk_audit_of_all
-- parameters: organization, before at, before id, since, rows to look at, max, actor, action, subject
-- index: audit_of_all
-- Like walk_audit, but for an organization and its customers, or for all tenants if the organization is null.
with scanned as materialized (
    select a.id, a.at, a.tenant, a.actor, a.actor_tenant, a.action, a.subject, a.name, a.changes, a.details
    from audit a
    where (a.at, a.id) < ($2, $3) and a.at >= $4
      and ($1::text is null or a.tenant = $1 or (select t.parent from tenants t where t.id = a.tenant) = $1)
    order by a.at desc, a.id desc limit $5::bigint
), ended as (
    select s.at, s.id from scanned s where (select count(*) from scanned) = $5::bigint order by s.at, s.id limit 1
), wanted as (
    select s.* from scanned s
    where ($7::text is null or s.actor = $7) and ($8::text is null or s.action = $8)
      and ($9::text is null or s.subject = $9)
    order by s.at desc, s.id desc limit $6::bigint
)
select e.at as floor_at, e.id as floor_id, w.*
from (values (1)) as one (row) left join ended e on true left join wanted w on true
order by w.at desc, w.id desc;
