-- functions: passes_upgrade_fence, raise_upgrade_fence, require_release
select lock_alone(array['deliveries'::regclass]);

select require_release('0.7.0', 'this migration');

alter table deliveries drop column announced_at, drop column first_failed_at, drop column batch_expiry_seconds;

-- A cached statement that gets deliveries from a function would keep the dropped columns. See db/migrate/cached_plans.py.
create operator ~!~ (rightarg = integer, function = int4abs);
drop operator ~!~ (none, integer);

drop function if exists
    append_batch(bigint, uuid, bigint, bigint, text[], text[], text[], uuid[], new_event[], bytea[], event_options[],
        new_delivery[], new_key[], float8, text),
    check_failing_endpoints(integer, float8),
    feature_release(text);
delete from schema_functions where name in ('append_batch', 'check_failing_endpoints', 'feature_release');
