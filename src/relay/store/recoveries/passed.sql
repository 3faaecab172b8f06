-- The events that passed a turned-off endpoint. See passed.py.
-- Idioms (docs/internals/sql.md): unmerged query, range match, late bound, index order.

-- name: periods_on_offer
-- parameters: endpoint
-- index: disabled_periods_pkey
-- Return the times between which the passed events may be neither sent nor dismissed, latest first.
select greatest(p.turned_off_at - interval '1 minute', p.dismissed_until) as since,
       coalesce(p.enabled_at, clock_timestamp()) + interval '1 second' as until
from (select * from disabled_periods p0 where p0.endpoint_id = $1 offset 0) p
where
  -- include: is_on_offer
order by p.disabled_at desc;

-- name: newest_receipts_between
-- parameters: tenant, first_receipt, before, limit
-- index: receipts_page
with newest as (
    select r.id, r.type from receipts r
    where (r.tenant, r.id) < ($tenant::text, $before::uuid) and r.tenant >= $tenant
    order by r.tenant desc, r.id desc limit $limit
)
select n.id, n.type from newest n where n.id >= $first_receipt::uuid order by n.id desc;

-- name: undismissed_passed_events
-- parameters: endpoint, receipts uuid[]
-- index:
select w.id from unnest($receipts::uuid[]) as w (id)
cross join lateral turned_off_period_of($endpoint, w.id) p
where not p.is_dismissed;

-- name: endpoints_with_periods_on_offer
-- parameters: tenant, scope, limit
-- index: disabled_periods_on_offer, endpoints_pkey, receipts_page
-- Return the endpoint of each such period, latest first. Leave out an endpoint that is still turned off.
select e.tenant, e.id
from disabled_periods p
cross join lateral (select * from endpoints e0 where e0.id = p.endpoint_id offset 0) e
where
  -- include: is_on_offer
  and p.enabled_at is not null
  and case when e.removed_at is null and not is_turned_off(e) and is_in_scope(e.tenant, $tenant, $scope)
           -- Leave out a period once retention has removed its events.
           then (select r.id >= first_id_at(p.turned_off_at - interval '1 minute') from receipts r
                 where (r.tenant, r.id) < (e.tenant, first_id_at(p.enabled_at + interval '1 second')) and r.tenant >= e.tenant
                 order by r.tenant desc, r.id desc limit 1) end
order by p.enabled_at desc limit $limit;

-- name: endpoints_that_event_passed
-- parameters: tenant, receipt, patterns text[], omitted_endpoints uuid[], limit
-- index: endpoints_page or endpoints_name or endpoints_every_name
select e.id as endpoint_id, e.tenant, e.name, e.event_types, e.filter::text, e.channels, e.source, e.wildcard_sources,
       e.status = 'active' or is_disabled_by_relay(e) as is_recoverable, p.is_dismissed
from (
    select * from endpoints e0
    where e0.tenant = $tenant
      and e0.removed_at is null
      and e0.event_types && $patterns::text[]
      and e0.id <> all ($omitted_endpoints::uuid[])
    offset 0
) e
cross join lateral turned_off_period_of(e.id, $receipt) p
order by p.is_dismissed, e.name limit $limit;

-- name: dismiss_passed_events
-- parameters: endpoint, until
-- index: disabled_periods_pkey
update disabled_periods p set dismissed_until = greatest(p.dismissed_until, least(p.enabled_at, $until))
where p.endpoint_id = $endpoint and (p.turned_off_at < $until and not p.is_recovered) is true;

-- name: mark_periods_recovered
-- parameters: endpoint, since, recovery_started_at, only_turned_off
-- index: disabled_periods_pkey, endpoints_pkey
-- End the offer of the periods that a finished recovery covered. Its `missing_since` covers only the current channels.
update disabled_periods p set is_recovered = true
from (select e0.channels from endpoints e0 where e0.id = $endpoint offset 0) e
where p.endpoint_id = $endpoint
  and (p.turned_off_at is not null and p.enabled_at <= $recovery_started_at) is true
  and greatest(p.turned_off_at, p.dismissed_until) >= $since
  and ($only_turned_off::boolean or p.final_channels = e.channels and p.began_without_channels = (e.channels = '{}'));
