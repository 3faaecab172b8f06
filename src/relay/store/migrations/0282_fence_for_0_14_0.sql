-- Fence out the releases before 0.14.0, and extend the fence to 0.14.0. See db/upgrade_gate.py.
-- functions: passes_upgrade_fence, raise_upgrade_fence, require_release

select require_release('0.14.0', 'this migration');

-- Running processes have cached plans, which would skip the fence. PostgreSQL discards every cached plan when any
-- operator changes, and that locks no table.
create operator ~!~ (rightarg = integer, function = int4abs);
drop operator ~!~ (none, integer);
