-- Import records. Saving one moves the item's creation time back to the original's, and is not a change of the item.
-- Idioms (docs/internals/sql.md): index match, hidden filter.

-- name: list_imported_event_types
-- parameters: organization, after_type, limit
-- index: event_types_pkey
select merge_import_record(c.svix_import, jsonb_build_object('id', c.type), c.created_at, null)::text
from event_types c where c.tenant = $organization and c.type > $after_type order by c.type limit $limit;

-- name: list_imported_applications
-- parameters: organization, after_svix_id, limit
-- index: tenants_svix_id
select merge_import_record(t.svix_import, jsonb_build_object('id', t.svix_id, 'maxEndpoints', t.max_endpoints),
                           t.created_at, null)::text
from tenants t where t.parent = $organization and t.svix_id > $after_svix_id and t.removed_at is null order by t.svix_id
limit $limit;

-- name: list_imported_endpoints
-- parameters: tenant, after_svix_id, limit
-- index: endpoints_svix_id, deliveries_to_unscheduled
-- Return the import records of an application's endpoints from Svix, each with the endpoint's current state.
select merge_import_record(e.svix_import, jsonb_build_object('id', e.svix_id, 'state', e.status,
                               'pausedByUser', e.status = 'paused' and e.status_cause = 'manual',
                               'pausedWithBacklog', (select true from deliveries_to(e.id, 'pending') d
                                                     where e.status = 'paused' order by d.endpoint_id, d.id limit 1)),
                           e.created_at, null)::text
from endpoints e
where e.tenant = $tenant and e.svix_id > $after_svix_id and coalesce(e.removed_at, 'infinity') = 'infinity'
order by e.svix_id limit $limit;

-- name: record_imported_event_types
-- parameters: organization, type, changes as JSON, created_at or null
-- index: event_types_pkey
update event_types c
set svix_import = merge_import_record(c.svix_import, $changes::text::jsonb, c.created_at, c.updated_at),
    created_at = least(c.created_at, $created_at)
where c.tenant = $organization and c.type = $type
returning true;

-- name: record_imported_applications
-- parameters: organization, customer, changes as JSON, created_at or null
-- index: tenants_pkey
update tenants t
set svix_import = merge_import_record(t.svix_import, $changes::text::jsonb, t.created_at,
                                      coalesce(t.updated_at, t.created_at)),
    created_at = least(t.created_at, $created_at), updated_at = coalesce(t.updated_at, t.created_at)
where t.parent = $organization and t.id = $customer and t.removed_at is null
returning true;

-- name: record_imported_endpoints
-- parameters: tenant, id, changes as JSON, created_at or null
-- index: endpoints_pkey
update endpoints e
set svix_import = merge_import_record(e.svix_import, $changes::text::jsonb, e.created_at, e.updated_at),
    created_at = least(e.created_at, $created_at)
where e.id = $id and (e.tenant = $tenant and e.removed_at is null) is true
returning true;
