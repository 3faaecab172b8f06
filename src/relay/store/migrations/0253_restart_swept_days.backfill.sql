-- End each pruning pass that is in the former phase `sweep`. Retention then starts a new pass over its day.
with updated as (update old_days o set phase = null where o.phase = 'sweep' returning o.day)
select $1::text as cursor, count(*) as rows from updated;
