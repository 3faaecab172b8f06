-- Idioms (docs/internals/sql.md): unmerged query.

-- name: list_notice_recipients
-- parameters: tenant, limit, customer_test_interval, team_test_interval
-- index: tenants_pkey, endpoints_notified, email_recipients_pkey
-- Return a tenant's recipients with their last notice and error. The rate limit holds a test until `limited_until`.
select n.address, n.endpoint_id, n.is_active, coalesce(r.is_test_due, false) as is_test_due, r.last_sent_at,
       r.last_receipt_id, r.last_error,
       nullif(greatest(r.refilled_at - case when t.parent is null then $team_test_interval::interval
                                            else $customer_test_interval::interval end, now()), now())
           as limited_until
from tenants t cross join notice_recipients(t) n
left join lateral (select * from email_recipients r0 where r0.tenant = t.id and r0.address = n.address offset 0) r on true
where t.id = $tenant
order by n.address limit $limit;

-- name: request_test_notice
-- parameters: tenant, address or null
-- index: tenants_pkey, endpoints_notified
-- Request a test notice for one or all of a tenant's active recipients, and return their addresses.
-- A test does not wait for the retry of a failed email, because its sender has probably fixed the cause.
insert into email_recipients as r (tenant, address, lease_token, due_at, is_test_due)
select t.id, n.address, gen_random_uuid(), now(), true from tenants t cross join notice_recipients(t) n
where t.id = $1 and n.is_active and n.address = coalesce($2, n.address)
order by n.address
on conflict (tenant, address) do update
set is_test_due = true, last_error = null, due_at = case when r.last_error is null then r.due_at else now() end
returning r.address;

-- name: is_any_recipient_working
-- parameters: tenants text[], can_send_emails
-- index: tenants_pkey, endpoints_notified, email_recipients_pkey, endpoint_state_pkey
-- Return null if the tenants have no active recipient, and false if the latest attempt to each one failed.
select bool_or(r.last_error is null and unhealthy_since(s) is null)
from unnest($tenants::text[]) as wanted (id)
cross join lateral (select t0 as whole from tenants t0 where t0.id = wanted.id offset 0) t
cross join notice_recipients(t.whole) n
left join lateral (
    select r0.last_error from email_recipients r0 where r0.tenant = wanted.id and r0.address = n.address offset 0
) r on true
left join lateral state_of(n.endpoint_id) s on true
where n.is_active and ($can_send_emails or n.endpoint_id is not null);

-- name: read_notice_settings
-- parameters:
-- index:
-- Return the base URL that the services have published, and whether the dispatcher can send email.
-- See app/wiring/service_settings.py.
select coalesce(nullif(d.settings ->> 'base_url', ''), g.settings ->> 'base_url') as base_url,
       (d.settings ->> 'sends_email')::boolean as sends_email
from (select) one
left join service_settings g on g.kind = 'gateway'
left join service_settings d on d.kind = 'dispatcher';
