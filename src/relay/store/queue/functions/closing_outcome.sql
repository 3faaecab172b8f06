-- Return a receipt's outcome for the given counters, or null if it is still open.
--
-- A receipt closes when all of its deliveries are acknowledged or discarded. An unrouted event counts as one delivery.
-- Casting the whole `case` from text would keep the planner from inlining this function.
create or replace function closing_outcome(p_expected integer, p_acked integer, p_discarded integer, p_redriven boolean)
returns receipt_outcome language sql immutable as $$
    select case when p_acked + p_discarded < greatest(p_expected, 1) then null
                when p_discarded > 0 then 'closed_incomplete'
                when p_redriven then 'delivered_after_redrive'
                else 'delivered'::receipt_outcome end
$$;
