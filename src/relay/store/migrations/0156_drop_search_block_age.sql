-- Drop a column that no release uses. Every release still works, so the fence stays where it is.

select lock_alone(array['search_blocks'::regclass]);
select require_release('0.1.0', 'this migration');

alter table search_blocks drop column added_at;
