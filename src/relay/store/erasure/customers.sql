-- Delete customers. Locks are taken in the same order as by other writers: the tenant, its endpoints, then versions.
-- Idioms (docs/internals/sql.md): unmerged query.

-- name: remove_customer
-- parameters: tenant
-- index: tenants_pkey
-- This waits for transactions that are creating the customer's resources. Return no row if it does not exist.
with removed as (
    update tenants t set removed_at = now() where t.id = $1 and t.kind = 'customer' and t.removed_at is null
    returning t.id, t.parent, t.name, t.uid
), queued as (
    insert into customer_deletions (tenant) select r.id from removed r
)
select r.parent, r.name, r.uid from removed r;

-- name: remove_customer_endpoints
-- parameters: tenant
-- index: endpoints_page or endpoints_name or endpoints_every_name
-- Like remove_endpoint and bump_rules for each endpoint. The versions row is locked even if there is none, so that the
-- next statement sees the result of any concurrent credential change.
-- As in bump_rules, `rule_changes` keeps the last 10,000 changes.
with removed as (
    update endpoints e set removed_at = now(), revision = e.revision + 1, updated_at = now()
    where e.tenant = $1 and e.removed_at is null
    returning e.id
), bumped as (
    update versions v set rules = v.rules + c.changes from (select count(*) as changes from removed) c
    returning v.rules
), pruned as (
    delete from rule_changes c where c.version <= (select b.rules from bumped b) - 10000
)
insert into rule_changes (version, endpoint_id)
select (select b.rules from bumped b) + 1 - row_number() over (), r.id from removed r;

-- name: list_vendor_source_ids
-- parameters: tenant
-- index: sources_page
select s.id from sources s where s.tenant = $1 and s.removed_at is null and s.provider is not null;

-- name: revoke_customer_credentials
-- parameters: tenant
-- index: keys_page or keys_name, sources_page
-- The credentials version changes only if the customer had any.
with revoked as (
    update keys k set revoked_at = now() where k.tenant = $1 and k.revoked_at is null returning k.id
), removed as (
    update sources s set removed_at = now() where s.tenant = $1 and s.removed_at is null returning s.id
)
update versions set credentials = credentials + 1 where exists (select from revoked union all select from removed);

-- name: purge_customer
-- parameters: tenant, batch integer
-- index:
-- Remove the next batch of a deleted customer's data. Return whether nothing is left.
select purge_customer($1, $2);

-- name: schedule_deletion
-- parameters: tenant, is_empty, settle_seconds
-- index: customer_deletions_pkey
-- Deletions take turns. An empty customer is checked once more after the settling time, and then forgotten.
with next_step as materialized (
    select case when not $is_empty::boolean then clock_timestamp()
                when s.settled_at > now() then s.settled_at end as due_at
    from (select t.removed_at + $settle_seconds::double precision * interval '1 second' as settled_at from tenants t
          where t.id = $tenant) s
), finished as (
    delete from customer_deletions d using next_step n where d.tenant = $tenant and n.due_at is null
)
update customer_deletions d set due_at = n.due_at from next_step n where d.tenant = $tenant and n.due_at is not null;
