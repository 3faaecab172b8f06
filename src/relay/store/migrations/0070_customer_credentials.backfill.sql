-- Mark an endpoint's credentials as its customer's if the audit log shows that nobody else has ever set any of them.
-- Otherwise, the customer's key would lose its own credentials when it moves the endpoint.
with batch as (
    select e.id, e.tenant, e.revision from endpoints e
    where e.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000') order by e.id limit 500
), own as (
    select a.subject
    from tenants t
    cross join lateral (select * from audit a0 where a0.tenant = t.id offset 0) a
    where t.id = any (array(select b.tenant from batch b)) and t.parent is not null
      and (a.action = 'endpoint.create'
           or a.action = 'endpoint.change' and a.changes @? '$[*].field ? (@ like_regex "^(url|headers|tls|oauth2)$")')
    group by a.subject
    having bool_and(a.actor_tenant = a.tenant) and bool_or(a.action = 'endpoint.create')
), updated as (
    update endpoints e
    set portal_fields = array(
        select unnest(e.portal_fields)
        union select 'key:url'
        union select 'key:tls' where e.tls is not null
        union select 'key:oauth2' where e.oauth2 is not null
        union select 'key:header:' || lower(h.name) from json_object_keys(e.headers::json) as h (name))
    from batch b
    -- An endpoint that changes during this statement has an audit entry that the statement did not see.
    where e.id = b.id and e.revision = b.revision and 'ep_' || replace(b.id::text, '-', '') in (select subject from own)
)
select (select id::text from batch order by batch.id desc limit 1) as cursor, count(*) as rows from batch;
