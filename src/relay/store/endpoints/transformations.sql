-- The revisions of endpoints' transformation scripts.
-- Idioms (docs/internals/sql.md): unmerged query, range match, index order.

-- name: get_transformations
-- parameters: endpoint ids uuid[], revisions integer[]
-- index: transformations_pkey, secrets_pkey
-- Return the given revisions of endpoints' scripts, each with its encrypted secret.
select t.*, (select s.ciphertext from secrets s where s.id = t.secret_id) as ciphertext
from unnest($1::uuid[], $2::integer[]) as wanted (endpoint_id, revision)
cross join lateral (
    select * from transformations t0 where t0.endpoint_id = wanted.endpoint_id and t0.revision = wanted.revision offset 0
) t;

-- name: get_chat_transformations
-- parameters: organizations text[]
-- index: tenants_pkey
select t.id, t.chat_transformation from tenants t where t.id = any ($1::text[]) and t.chat_transformation is not null;

-- name: is_by_unrestricted_key
-- parameters: endpoint id, revision
-- index: transformations_pkey, endpoints_pkey, tenants_pkey
-- Return whether a customer's key wrote this revision, and its organization does not restrict such keys.
select case when t.replaced_at is null then key_wrote_script(e.portal_fields) else t.by_key end and not (
    select o.restrict_customer_keys from tenants o where o.id = (select c.parent from tenants c where c.id = e.tenant)
)
from transformations t, endpoints e
where t.endpoint_id = $1 and t.revision = $2 and e.id = $1;

-- name: count_transformations
-- parameters: endpoint id, by customer
-- index: transformations_pkey
select count(*) from transformations t where t.endpoint_id = $1 and t.by_customer = $2;

-- name: insert_transformation
-- parameters: endpoint_id, revision, code, variable_names, secret_id, by_customer
-- index:
insert into transformations (endpoint_id, revision, code, variable_names, secret_id, by_customer)
values ($endpoint_id, $revision, $code, $variable_names, $secret_id, $by_customer);

-- name: set_transformation
-- parameters: endpoint_id, revision, enabled or null to remove the script
-- index: endpoints_pkey, transformations_pkey
-- Make a revision the endpoint's current one, and mark the earlier ones as replaced.
with replaced as (
    update transformations t
    set replaced_at = clock_timestamp(),
        by_key = (select key_wrote_script(e.portal_fields) from endpoints e where e.id = $endpoint_id)
    where t.endpoint_id = $endpoint_id and t.replaced_at is null
      and (t.revision < $revision or $enabled::boolean is null)
)
update endpoints e set transformation_revision = $revision, transformation_enabled = $enabled where e.id = $endpoint_id;

-- name: delete_unused_transformations
-- parameters: batch integer, grace seconds
-- index: receipts_page
-- Only an event that arrived before a revision was replaced can have used it. Delete the revision once its tenant has no
-- event left from that day or earlier.
with unused as materialized (
    select t.endpoint_id, t.revision from transformations t
    cross join lateral (
        select e0.tenant, least(t.replaced_at, e0.removed_at) + $2::double precision * interval '1 second' as used_until
        from endpoints e0 where e0.id = t.endpoint_id offset 0
    ) e
    where e.used_until < now() and (e.used_until at time zone 'UTC')::date < all (
        select r.journal_day from receipts r where r.tenant <= e.tenant and r.tenant >= e.tenant
        order by r.tenant, r.id limit 1
    )
    limit $1
    for update of t skip locked
)
delete from transformations t using unused u where t.endpoint_id = u.endpoint_id and t.revision = u.revision
returning t.endpoint_id;
