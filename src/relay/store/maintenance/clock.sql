-- name: watch_clock
-- parameters:
-- index:
select w.step, w.has_shift from watch_clock() w;

-- name: shift_times
-- parameters: batch integer
-- index:
select shift_times($1);
