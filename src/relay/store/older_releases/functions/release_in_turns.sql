-- Call advance_order_keys, and leave out the closed receipts. Processes of 0.4.0 use this function.
--
-- Remove this when support for upgrades from 0.4.0 ends.
create or replace function release_in_turns(
    p_batch integer, p_from text,
    out marks integer, out released integer, out endpoints uuid[], out resume_from text, out has_more boolean
) language sql as $$
    select r.marks, r.released, r.endpoints, r.resume_from, r.has_more from advance_order_keys(p_batch, p_from) r
$$;
