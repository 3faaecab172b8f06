-- Store a day's pass after a step of the phase `p_phase`. Each phase starts at the day's first event.
--
-- Every pass reads all kept events, so the next one waits an hour for each 10,000 of them, up to six hours.
create or replace function save_pruning(pass old_days, p_phase text) returns void language plpgsql as $$
begin
    if pass.phase is distinct from p_phase then
        pass.reached := '00000000-0000-0000-0000-000000000000';
    end if;
    if pass.phase is null then
        pass.look_again_at := now() + least(pass.kept / 10000, 6) * interval '1 hour';
    end if;
    insert into old_days select pass.*;
end $$;
