-- Store a reading of the clock. If it went back by five minutes or more, start a new period, and return the `step`.
--
-- Only one process gets each step. `has_shift` says whether shift_times has work. Time passes between two readings, so
-- the step is never overestimated.
create or replace function watch_clock(out step interval, out has_shift boolean) language plpgsql as $$
declare
    latest clock_periods;
    reading timestamptz;
begin
    -- Do not wait for standbys. If this commit is lost, the next call repeats it.
    perform set_config('synchronous_commit', 'off', true);
    perform pg_advisory_xact_lock(hashtextextended('clock', 0));
    select p.* into latest from clock_periods p order by p.number desc limit 1;
    if not found then
        insert into clock_periods (number, read_at) select 1, coalesce(max(h.reported_at), now()) from heartbeats h
        returning * into latest;
    end if;
    reading := clock_timestamp();
    if latest.read_at - reading >= interval '5 minutes' then
        update clock_periods p set step = p.read_at - reading, is_shifting = true
        where p.number = latest.number returning p.step into step;
        insert into clock_periods (number, read_at) values (latest.number + 1, reading);
    else
        update clock_periods p set read_at = reading where p.number = latest.number;
    end if;
    has_shift := exists (select from clock_periods p where p.is_shifting);
end $$;
