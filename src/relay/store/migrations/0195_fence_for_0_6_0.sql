-- Fence out the releases before 0.6.0, and extend the fence to 0.6.0 and its new tables. See db/upgrade_gate.py.
--
-- These functions stop reading `unannounced_schema` now, so that no call is in progress when 0196 drops it.
-- functions: gate_row_features, oldest_running_schema, require_release, session_schema
-- functions: passes_upgrade_fence, raise_upgrade_fence

select require_release('0.6.0', 'this migration');

-- These locks block neither reads nor writes, and the long timeout lets PostgreSQL cancel an autovacuum that holds one.
do $$
declare
    short_timeout constant text := current_setting('lock_timeout');
begin
    set local lock_timeout = '10s';
    create statistics producer_errors_fence on (passes_upgrade_fence()) from producer_errors;
    alter statistics producer_errors_fence set statistics 0;
    create statistics series_marks_fence on (passes_upgrade_fence()) from series_marks;
    alter statistics series_marks_fence set statistics 0;
    perform set_config('lock_timeout', short_timeout, true);
end $$;

-- Running processes have cached plans, which would skip the fence. PostgreSQL discards every cached plan when any
-- operator changes, and that locks no table.
create operator ~!~ (rightarg = integer, function = int4abs);
drop operator ~!~ (none, integer);
