-- The state behind notification emails. relay.domain.notices has the rules.

-- name: watched_tenants
-- parameters:
-- index: endpoint_state_failing or endpoint_state_failing_since, disabled_periods_open, endpoints_pkey, tenants_pkey
-- Return the tenants that may be due an email, by top-level tenant. An organization is included while any of its
-- customers is failing. The cost depends only on the unhealthy endpoints and the sources.
-- A vendor's dead letter counts for seven days, as in last_vendor_dead_letter.
select coalesce(t.parent, t.id) as owner, array_agg(t.id order by t.id) as tenants
from (
    select unnest(array[responsible_tenant(unhealthy.endpoint_id, e.tenant, unhealthy.last_error),
                        (select c.parent from tenants c where c.id = e.tenant)]) as tenant
    from (
        select s.endpoint_id, s.last_error from endpoint_state s where s.failing_since is not null
        union all
        select p.endpoint_id, null from disabled_periods p where p.enabled_at is null and p.cause <> 'manual'
    ) unhealthy
    cross join lateral (select e0.tenant, e0.removed_at from endpoints e0 where e0.id = unhealthy.endpoint_id offset 0) e
    where e.removed_at is null
    union
    select r.tenant from email_recipients r where r.reported <> '{}' or r.widespread_since is not null
    union
    select v.tenant from (select distinct s.tenant from sources s where s.provider is not null) v
    where (select max(d.dead_at) from deliveries d where d.tenant = v.tenant and d.status = 'dead' and d.discarded_at is null)
          > now() - interval '7 days'
) w
cross join lateral (select t0.* from tenants t0 where t0.id = w.tenant offset 0) t
where t.notification_emails <> '{}' and t.removed_at is null
group by 1;

-- name: hold_emails
-- parameters: organization
-- index:
insert into email_holds (tenant, held_at) values ($1, now()) on conflict (tenant) do update set held_at = now();

-- name: record_widespread_failure
-- parameters: organization, activity
-- index: tenants_pkey
-- Advancing `refilled_at` to now does not affect the rate limit. It stops 0.3.0 from pruning the row as idle.
insert into email_recipients as r (tenant, address, lease_token, due_at, widespread_since, widespread_until, widespread_peak)
select t.id, a.address, gen_random_uuid(), now(), now(), now(), $2::text::jsonb
from tenants t cross join unnest(t.notification_emails) as a (address)
where t.id = $1 and t.removed_at is null
order by a.address
on conflict (tenant, address) do update
set widespread_since = coalesce(r.widespread_since, now()), widespread_until = greatest(r.widespread_until, now()),
    widespread_peak = case when r.widespread_peak -> 'failing' > excluded.widespread_peak -> 'failing'
                           then r.widespread_peak else excluded.widespread_peak end,
    refilled_at = greatest(r.refilled_at, now());

-- name: forget_brief_failures
-- parameters: minimum duration interval, quiet time interval
-- index:
-- Forget the widespread failures that ended too soon to be reported.
update email_recipients set widespread_since = null, widespread_until = null, widespread_peak = null
where ctid = any (array(
    select r.ctid from email_recipients r
    where r.widespread_until - r.widespread_since < $1::interval and r.widespread_until < now() - $2::interval
      and not r.is_widespread_reported
    for update skip locked
));

-- name: available_recipients
-- parameters: tenants text[], default notify_after_seconds, burst interval
-- index: tenants_pkey, email_recipients_pkey, endpoints_page or endpoints_name or endpoints_every_name, endpoint_state_pkey
-- Return the addresses that can be emailed now, each with its reported endpoints and the unhealthy ones that its tenant
-- can fix. An unsent request counts as failing right now, so that no hold delays its report. Dead letters of vendors' events
-- are reported again only when none of the reported ones remains. An address that waits only for its rate limit, and not
-- for a lease or a retry, can still be emailed about a widespread failure.
with unsent as materialized (
    select s.endpoint_id from endpoint_state s where s.failing_since is not null and is_unsent_error(s.last_error)
)
select jsonb_build_object(
    'tenant', t.id, 'tenant_name', t.name, 'organization_name', o.name, 'address', a.address, 'read_at', now(),
    'notify_after_seconds', coalesce(t.notify_after_seconds, o.notify_after_seconds, $2),
    'held_at', coalesce((select h.held_at from email_holds h where h.tenant = o.id), 'epoch'),
    'reported', coalesce(r.reported, '{}'), 'failures', coalesce(r.failures, 0), 'lease_token', r.lease_token,
    'is_rate_limited', coalesce(r.due_at > now(), false),
    'widespread', case when r.widespread_since is not null then jsonb_build_object(
        'since', r.widespread_since, 'until', r.widespread_until, 'peak', r.widespread_peak,
        'is_reported', r.is_widespread_reported) end,
    'endpoints', array(
        select jsonb_build_object(
            'id', e.id, 'name', e.name, 'url', e.url, 'description', e.description,
            'is_ok', health(e) ->> 'status' = 'ok',
            'customer', (select c.name from tenants c where c.id = e.tenant and c.id <> t.id),
            'failing_since', unhealthy_since(s), 'last_error', s.last_error,
            'last_failed_at', case when e.status = 'active' and s.failing_since is not null
                                   then greatest(s.failing_since, s.last_failed_at,
                                                 case when is_unsent_error(s.last_error) then now() end) end,
            'dead_letter_at', unreported.dead_at,
            'disabled_at', (select p.disabled_at from disabled_periods p
                            where p.endpoint_id = e.id and p.enabled_at is null and p.cause <> 'manual'))
        from (
            select e0.id from endpoints e0 where e0.tenant = t.id and e0.removed_at is null
            union select jsonb_object_keys(r.reported)::uuid
            union select b.endpoint_id from unsent b where t.kind = 'organization'
        ) candidate
        cross join lateral (select * from endpoints e0 where e0.id = candidate.id offset 0) e
        cross join lateral state_of(e.id) s
        cross join lateral (
            select case when e.tenant = t.id and t.id in (select v.tenant from sources v where v.provider is not null)
                             and last_vendor_dead_letter(e.id, (r.reported_dead_letters ->> e.id::text)::timestamptz) is null
                        then last_vendor_dead_letter(e.id, 'infinity') end as dead_at
            offset 0
        ) unreported
        where e.removed_at is null
          and (r.reported ? e.id::text or unreported.dead_at is not null or e.status = 'disabled' and e.tenant = t.id
               or s.failing_since is not null and responsible_tenant(e.id, e.tenant, s.last_error) = t.id)
        order by e.name))::text
from unnest($1::text[]) as w (id)
cross join lateral (select t0.* from tenants t0 where t0.id = w.id offset 0) t
cross join lateral (select o0.* from tenants o0 where o0.id = coalesce(t.parent, t.id) offset 0) o
cross join unnest(t.notification_emails) as a (address)
left join lateral (select r0.* from email_recipients r0 where r0.tenant = t.id and r0.address = a.address offset 0) r on true
where t.removed_at is null
  and (coalesce(r.due_at <= now(), true) or r.widespread_since is not null and r.due_at = r.refilled_at - $3::interval);

-- name: lease_recipient
-- parameters: tenant, address, new token, token that was read, lease interval
-- index:
-- Return no row if another dispatcher has leased the recipient since it was read.
insert into email_recipients as r (tenant, address, lease_token, due_at) values ($1, $2, $3, now() + $5::interval)
on conflict (tenant, address) do update set lease_token = excluded.lease_token, due_at = excluded.due_at
where r.lease_token = $4
returning true;

-- name: record_email_sent
-- parameters: tenant, address, token, reported, refill interval, burst interval, newly reported dead letters
-- index: email_recipients_pkey
-- The next email is due once the rate limit is within the burst interval of being full.
update email_recipients r
set reported = $4::text::jsonb, reported_dead_letters = r.reported_dead_letters || $7::text::jsonb,
    failures = 0, last_error = null,
    refilled_at = greatest(r.refilled_at, now()) + $5::interval,
    due_at = greatest(r.refilled_at, now()) + $5 - $6::interval
where r.tenant = $1 and r.address = $2 and r.lease_token = $3;

-- name: record_widespread_email_sent
-- parameters: tenant, address, token, whether it reported the start, burst interval
-- index: email_recipients_pkey
-- These emails do not count toward the rate limit.
update email_recipients r
set is_widespread_reported = $4, widespread_since = case when $4 then r.widespread_since end,
    widespread_until = case when $4 then r.widespread_until end, widespread_peak = case when $4 then r.widespread_peak end,
    failures = 0, last_error = null, due_at = r.refilled_at - $5::interval
where r.tenant = $1 and r.address = $2 and r.lease_token = $3;

-- name: record_email_failed
-- parameters: tenant, address, token, error, delay interval
-- index: email_recipients_pkey
update email_recipients r set failures = r.failures + 1, last_error = $4, due_at = now() + $5::interval
where r.tenant = $1 and r.address = $2 and r.lease_token = $3;

-- name: prune_recipients
-- parameters: limit
-- index: tenants_pkey, endpoints_pkey
-- Forget the addresses that were removed, and the idle ones that await no recovery and whose reported
-- dead letters are too old to be reported again.
delete from email_recipients where ctid = any (array(
    select r.ctid from email_recipients r
    where (select t.removed_at is not null or r.address <> all (t.notification_emails) from tenants t where t.id = r.tenant)
       or greatest(r.due_at, r.refilled_at) < now() - interval '1 hour' and r.widespread_since is null and not exists (
           select from jsonb_object_keys(r.reported) as k (id)
           where (select e.removed_at is null from endpoints e where e.id = k.id::uuid))
          and not exists (
           select from jsonb_each_text(r.reported_dead_letters) as l (id, dead_at)
           where l.dead_at::timestamptz > now() - interval '7 days')
    limit $1 for update skip locked
));

-- name: failing_emails
-- parameters: limit
-- index:
-- An email whose retry is long overdue is no longer needed, or is held.
select r.last_error as error, count(*) as emails, min(r.tenant) as tenant from email_recipients r
where r.last_error is not null and r.due_at > now() - interval '2 minutes'
group by r.last_error order by emails desc, r.last_error limit $1;
