-- name: watch_clock
-- parameters:
-- index:
select w.step, w.has_shift from watch_clock() w;

-- name: shift_times
-- parameters: batch integer
-- index:
select shift_times($1);

-- name: last_reading_before_step
-- parameters:
-- index:
select max(p.read_at) from clock_periods p where p.step is not null;

-- name: clock_steps_since
-- parameters: since
-- index:
select coalesce(sum(p.step), '0') from clock_periods p where p.read_at >= $1;
