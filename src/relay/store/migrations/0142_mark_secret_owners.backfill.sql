-- Mark the vendor sources whose current secret the audit log shows a customer's own key to have set.
-- Also mark those that use the organization's secret in a way that a restricted customer chose.
with batch as (
    select s.id, s.by_customer from sources s
    where s.id > coalesce($1::text::uuid, '00000000-0000-0000-0000-000000000000') order by s.id limit 500
), updated as (
    update sources s
    set customer_owns_from = coalesce(s.previous_secret_expires_at, now()),
        scheme_by_customer = exists (
            select from audit a
            where a.tenant = s.tenant and a.subject = 'src_' || replace(s.id::text, '-', '')
              and sets_source_scheme(a) and is_own_source_change(a) offset 0)
    from batch b
    where s.id = b.id and b.by_customer and s.customer_owns_from is null
      and (select is_own_source_change(a) from audit a
           where a.tenant = s.tenant and a.subject = 'src_' || replace(s.id::text, '-', '') and sets_source_secret(a)
           order by a.at desc limit 1)
    returning s.id
), inherited as (
    update sources s set scheme_by_customer = true
    from batch b
    where s.id = b.id and b.by_customer and s.id <> all (array(select u.id from updated u))
      and s.options ?| array['hmac', 'secret_header'] and is_restricted_customer(s.tenant)
      and (select is_own_source_change(a) from audit a
           where a.tenant = s.tenant and a.subject = 'src_' || replace(s.id::text, '-', '') and sets_source_scheme(a)
           order by a.at desc limit 1)
)
select (select id::text from batch order by batch.id desc limit 1) as cursor, count(*) as rows from batch;
