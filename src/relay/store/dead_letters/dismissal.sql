-- Dismissals of an endpoint's missing events.

-- name: find_dismissible
-- parameters: tenant, endpoint, includes_failed, is_customer, until, limit
-- index:
-- Return the oldest missing events of each reason. A customer cannot dismiss a failure that only its organization can fix.
select r.reason::text, array(select missing_for_reason($tenant, $endpoint, r.reason, $until, $limit)) as deliveries
from unnest(enum_range(null::dead_reason)) as r (reason)
where (r.reason = 'endpoint_disabled' or $includes_failed::boolean)
  and (not $is_customer::boolean or responsible_tenant($endpoint, $tenant, r.reason::text) = $tenant);
