-- Import records. Saving one moves the item's creation time back to the original's, and is not a change of the item.
-- The lists include the items that were deleted in Relay, with `deleted`.
-- Idioms (docs/internals/sql.md): index match, hidden filter.

-- name: list_imported_event_types
-- parameters: organization, after_type, limit
-- index: event_types_pkey, audit_page or audit_of_all
-- A deleted type leaves no row, so only the audit log has its name.
select distinct on (listed.type) listed.record::text
from (
    (select c.type, false as is_deleted,
            merge_import_record(c.svix_import, jsonb_build_object('id', c.type), c.created_at, null) as record
     from event_types c where c.tenant = $organization and c.type > $after_type order by c.type limit $limit)
    union all
    select a.name collate "C", true, jsonb_build_object('id', a.name, 'deleted', true)
    from audit a
    where a.tenant = $organization and a.action = 'event_type.remove' and a.name collate "C" > $after_type
) listed
order by listed.type, listed.is_deleted limit $limit;

-- name: list_imported_applications
-- parameters: organization, after_svix_id, limit
-- index: tenants_svix_id
-- A deleted customer keeps its Svix ID after its purge. If it was imported again, the newest row counts.
select distinct on (t.svix_id)
       merge_import_record(t.svix_import, jsonb_build_object('id', t.svix_id, 'maxEndpoints', t.max_endpoints,
                                                             'deleted', t.removed_at is not null),
                           t.created_at, null)::text
from tenants t where t.parent = $organization and t.svix_id > $after_svix_id
order by t.svix_id, t.removed_at desc nulls first limit $limit;

-- name: list_imported_endpoints
-- parameters: tenant, after_svix_id, limit
-- index: endpoints_svix_id, deliveries_to_unscheduled
-- Return the import records of an application's endpoints from Svix, each with the endpoint's current state.
select distinct on (e.svix_id)
       merge_import_record(e.svix_import, jsonb_build_object('id', e.svix_id, 'state', e.status,
                               'deleted', e.removed_at is not null,
                               'pausedByUser', e.status = 'paused' and e.status_cause = 'manual',
                               'pausedWithBacklog', (select true from deliveries_to(e.id, 'pending') d
                                                     where e.status = 'paused' order by d.endpoint_id, d.id limit 1)),
                           e.created_at, null)::text
from endpoints e
where e.tenant = $tenant and e.svix_id > $after_svix_id
order by e.svix_id, e.removed_at desc nulls first limit $limit;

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
