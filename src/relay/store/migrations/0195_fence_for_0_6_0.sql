-- Extend the fence to version 0.6.0 and its new tables. See db/upgrade_gate.py.
--
-- functions: passes_upgrade_fence, release_schema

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
