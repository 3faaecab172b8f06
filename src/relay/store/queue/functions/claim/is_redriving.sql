-- Return whether the endpoint's bulk re-drive, whose deliveries are due in [`p_from`, `p_before`), may have any left.
--
-- If the range changed after the caller's snapshot was taken, the deliveries that were added to it are not visible yet.
create or replace function is_redriving(p_endpoint uuid, p_from timestamptz, p_before timestamptz) returns boolean
language plpgsql stable as $$
begin
    return p_before is distinct from (select s.redrive_before from state_of(p_endpoint) s)
        or coalesce((select true from deliveries d
                     where d.status = 'pending' and d.endpoint_id = p_endpoint
                       and d.due_at >= p_from and d.due_at < p_before
                     order by d.due_at desc limit 1), false);
end $$;
