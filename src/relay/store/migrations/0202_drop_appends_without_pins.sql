-- functions: passes_upgrade_fence, raise_upgrade_fence, require_release
-- Version 0.6.0 reached these only through append_batch, which now calls the forms that take the schemas' pins.
select require_release('0.6.0', 'this migration');

drop function if exists store_events(new_event[], bytea[], event_options[], new_delivery[], bigint, uuid[], boolean);
drop function if exists insert_large_payloads(new_event[], bytea[]);
drop function if exists insert_events(new_event[], bytea[], bigint[]);
