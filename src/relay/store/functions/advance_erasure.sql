-- Erase the next events of a running erasure, with about `p_batch` deliveries, and finish it if none are left.
--
-- The caller has locked the erasure. Return the number of receipts that closed.
create or replace function advance_erasure(p_erasure uuid, p_batch integer) returns bigint language plpgsql as $$
declare
    job erasures;
    remaining uuid[];
    batch uuid[];
    step record;
begin
    select * into strict job from erasures e where e.id = p_erasure;
    remaining := array(
        select s.receipt_id from event_subjects s
        where s.subject_hash = job.subject_hash and s.number <= job.last_number order by s.number limit p_batch + 1
    );
    batch := first_events(remaining[:p_batch], p_batch);
    select * into step from erase_events(batch);
    update erasures e
    set erased = e.erased + step.erased, stepped_at = clock_timestamp(),
        subject_hash = case when cardinality(batch) < cardinality(remaining) then e.subject_hash end,
        finished_at = case when cardinality(batch) = cardinality(remaining) then clock_timestamp() end
    where e.id = p_erasure;
    return step.closed;
end $$;
