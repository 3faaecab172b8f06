-- Tenants: standard ones, organizations and their customers.
-- Idioms (docs/internals/sql.md): unmerged query, index match, split scan, run once.

-- name: insert_tenant
-- parameters: tenant, config json, partition, audit_id or null, actor, actor_tenant, action, details, quorum
-- index: tenants_pkey or tenants_top_level, audit_pkey
-- Insert a tenant and its audit entry. Return no row if the parent is not an organization. The lock blocks the parent's
-- removal or conversion until the transaction ends.
with inserted as (
    insert into tenants (id, partition,
        -- include: tenant_columns
    )
    select $tenant, $partition,
        -- include: tenant_columns
    from jsonb_populate_record(null::tenants, $config::text::jsonb) c
    where c.parent is null
       or exists (select from tenants t
                  where t.id = c.parent and t.kind = 'organization' and t.removed_at is null for share)
    returning id, name, parent, created_at
), audited as (
    insert into audit (id, at, tenant, actor, actor_tenant, action, subject, name, changes, details)
    select $audit_id::uuid, clock_timestamp(), coalesce(i.parent, i.id), $actor, $actor_tenant, $action, i.id, i.name,
           '[]', $details::text::jsonb
    from inserted i where $audit_id is not null
)
select i.created_at, case when $quorum then wal_timeline() else synchronous_epoch() end as timeline
from inserted i;

-- name: update_tenant
-- parameters: tenant, config json
-- index: tenants_pkey
update tenants t
set (updated_at,
    -- include: tenant_columns
) = (
    select now(),
        -- include: tenant_columns
    from jsonb_populate_record(null::tenants, $config::text::jsonb)
)
where t.id = $tenant
returning t.updated_at;

-- name: get_tenant
-- parameters: id or uid, organization
-- index: tenants_pkey, tenants_uid, tenants_svix_id
-- Return the tenant with this ID, or the organization's customer with this uid or Svix ID.
select t.* from tenants t where t.id = $1 and t.removed_at is null
union all
select t.* from tenants t where t.parent = $2 and t.uid = $1 and not starts_with($1, 'acct_') and t.removed_at is null
union all
select t.* from tenants t where t.parent = $2 and t.svix_id = $1 and t.removed_at is null
limit 1;

-- name: get_external_id
-- parameters: tenant
-- index: tenants_pkey
select external_id(t) from tenants t where t.id = $1 and t.removed_at is null;

-- name: get_endpoint_defaults
-- parameters: organization, tenant
-- index: tenants_pkey
-- Return the endpoint defaults of an organization and of one customer, or no row if it is no organization.
select coalesce(o.endpoint_defaults, '{}'),
       coalesce((select t.endpoint_defaults from tenants t where t.id = $2 and t.id <> $1 and t.removed_at is null), '{}')
from tenants o where o.id = $1 and o.kind = 'organization' and o.removed_at is null;

-- name: group_endpoints_by_options
-- parameters: organization, options text[], row_limit, group_limit
-- index: tenants_of_parent, endpoints_page or endpoints_name or endpoints_every_name
-- Count the endpoints of an organization and its customers that share a transport and the values of some options.
--
-- The transport is null for an endpoint that gets only notices, and for a tenant without endpoints.
with tenant_and_customers as (
    select $organization::text as id, null::timestamptz as removed_at
    union all
    select c.id, c.removed_at from tenants c where c.parent = $organization and c.parent <> ''
), sampled as (
    select t.id = $organization as is_own, endpoint.transport, endpoint.options
    from tenant_and_customers t
    -- A tenant without endpoints also counts toward the row limit.
    left join lateral (
        select case when e.event_types <> array['relay.notice']
                    then coalesce(e.other_transport, e.transport::text) end as transport,
               (select jsonb_object_agg(wanted.name, stored.options -> wanted.name)
                from unnest($options::text[]) as wanted (name)) as options
        from endpoints e
        cross join lateral (select to_jsonb(e) as options offset 0) stored
        where e.tenant = t.id
          and e.removed_at is null
          and t.removed_at is null
        offset 0
    ) endpoint on true
    limit $row_limit
)
select s.is_own, s.transport, s.options::text, count(*) as endpoints
from sampled s
group by s.is_own, s.transport, s.options
order by count(*) desc
limit $group_limit;

-- name: get_tenant_for_update
-- parameters: tenant
-- index: tenants_pkey
select t.* from tenants t where t.id = $1 and t.removed_at is null for no key update;

-- name: find_customers
-- parameters: organization[], id or uid[]
-- index: tenants_pkey, tenants_uid, tenants_svix_id
-- Return the customers that these references name, by ID or by their organization's uid or Svix ID.
-- Return every match, because one customer's uid can be another's id.
select w.organization, w.reference, c.id, c.parent, case when c.uid = w.reference then c.uid end
from unnest($1::text[], $2::text[]) as w (organization, reference)
cross join lateral (
    select t.* from tenants t where t.id = w.reference and t.parent is not null and t.removed_at is null
    union all
    select t.* from tenants t where t.parent = w.organization and t.uid = w.reference and t.removed_at is null
    union all
    select t.* from tenants t where t.parent = w.organization and t.svix_id = w.reference and t.removed_at is null
    offset 0
) c;

-- name: list_tenants
-- parameters: kind, after_tenant, limit
-- index: tenants_top_level, tenants_pkey
-- List all tenants, for operators. The first branch finds the few that are not customers without reading the others.
(select t.* from tenants t
 where t.parent is null and ($kind::text is null or t.kind = $kind) and t.id > $after_tenant and t.removed_at is null
 order by t.id limit $limit)
union all
(select t.* from tenants t
 where coalesce($kind, 'customer') = 'customer' and t.parent is not null and t.id > $after_tenant
   and t.removed_at is null
 order by t.id limit $limit)
order by id limit $limit;

-- name: list_tenant_and_customers
-- parameters: tenant, kind, after_tenant, limit
-- index: tenants_of_parent
-- Return a page of a tenant and its customers, optionally of one kind.
(select t.* from tenants t
 where t.id = $tenant and ($kind::text is null or t.kind = $kind) and t.id > $after_tenant and t.removed_at is null)
union all
(select t.* from tenants t
 where coalesce($kind, 'customer') = 'customer' and t.parent <> '' and t.parent = $tenant and t.id > $after_tenant
   and t.removed_at is null
 order by t.id limit $limit)
order by id limit $limit;

-- name: list_customers_ascending
-- parameters: organization, after_tenant, limit
-- index: tenants_of_parent
select t.* from tenants t
where t.parent <> '' and t.parent = $organization and t.id > $after_tenant and t.removed_at is null
order by t.id limit $limit;

-- name: customer_ids
-- parameters: organization, limit
-- index: tenants_of_parent
select array(
    -- The `case` hides a filter. Without statistics, the planner would expect one row, and sort every customer.
    select t.id from tenants t where t.parent <> '' and t.parent = $1 and case when t.removed_at is null then true end
    order by t.id limit $2
);

-- name: list_customers_descending
-- parameters: organization, before_tenant, limit
-- index: tenants_of_parent
-- Return a page of an organization's customers. A null cursor starts at the highest ID.
select t.* from tenants t
where t.parent <> '' and t.parent = $organization and t.removed_at is null
  and t.id <= coalesce($before_tenant,
                       (select max(m.id) from tenants m where m.parent <> '' and m.parent = $organization))
  and t.id is distinct from $before_tenant
order by t.id desc limit $limit;

-- name: find_imported_customer
-- parameters: organization, svix id
-- index: tenants_svix_id
-- The customer may have been deleted.
select t.id from tenants t where t.parent = $1 and t.svix_id = $2 order by t.removed_at desc limit 1;

-- name: has_customers
-- parameters: tenant
-- index: tenants_of_parent
select exists (select from tenants t where t.parent <> '' and t.parent = $1 and t.removed_at is null);

-- name: exact_customers
-- parameters: organization, text, limit
-- index: tenants_search
-- Return the customers whose ID, uid or name is the text, in either case. A null organization stands for all.
select t.id from (
    select t0.id, t0.uid, t0.name from tenants t0
    where t0.id > '' and t0.removed_at is null and t0.name <> ''
      and t0.kind = 'customer'
      and ($organization::text is null or $organization in (t0.parent, t0.id))
    order by t0.id offset 0
) t
where (select lower($text::text)) in (t.id, lower(t.uid), lower(t.name))
order by t.uid is distinct from $text, t.id
limit $limit;

-- name: search_tenants
-- parameters: tenant, kind, after_tenant, limit, search_text
-- index: tenants_search, tenants_pkey
-- Search a tenant and its customers, or all tenants if the tenant is null. A search for ASCII text uses the C collation,
-- whose `lower` is much faster. Short hexadecimal text such as "ada" occurs in generated IDs by chance, so it matches
-- only the start of an ID's part. A name also matches without its accents, which only a UTF8 database can remove.
select found.* from (
    select t.id from tenants t
    where t.id > $after_tenant and t.removed_at is null and t.name <> ''
      and ($tenant::text is null or $tenant in (t.parent, t.id))
      and ($kind::text is null or t.kind = $kind)
      and case when octet_length(t.name) > length(t.name) and getdatabaseencoding() = 'UTF8'
                    and strpos(lower(regexp_replace(normalize(t.name, nfd), '[\u0300-\u036f]', '', 'g')),
                               (select lower($search_text::text))) > 0
               then 1
               when (select $search_text::text ~* '^[0-9a-f]{1,5}$')
               then strpos(lower((t.name || ' ' || coalesce(t.uid, '')) collate "C"), (select lower($search_text)))
                    + strpos(t.id, (select '_' || lower($search_text)))
               when (select octet_length($search_text) = length($search_text))
               then strpos(lower((t.name || ' ' || coalesce(t.uid, '') || ' ' || t.id) collate "C"),
                           (select lower($search_text)))
               else strpos(lower(t.name || ' ' || coalesce(t.uid, '')), (select lower($search_text))) end > 0
    order by t.id limit $limit
) m
cross join lateral (select * from tenants t0 where t0.id = m.id offset 0) found
order by found.id;
