-- Operational events. See append_operational_events.sql.

-- name: append_endpoint_event
-- parameters: type, endpoint id, other payload fields as JSON
-- index: endpoints_pkey
select append_operational_events(jsonb_build_array(
    $3::text::jsonb || jsonb_build_object('type', $1::text, 'endpoint_id', $2::uuid)));

-- name: append_exhausted_events
-- parameters: endpoints uuid[], deliveries uuid[]
-- index: endpoints_pkey
select append_operational_events(jsonb_agg(exhausted_event(x.endpoint, x.delivery, 'exhausted')))
from unnest($1::uuid[], $2::uuid[]) as x (endpoint, delivery);

-- name: reserves_relay_types
-- parameters: tenant
-- index: tenants_pkey
select exists (select from tenants t where t.id = $1 and (t.kind <> 'standard' or t.operational_events));
