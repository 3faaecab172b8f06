-- Replace `p_head` and the deliveries after it in its series with `p_survivor`, up to `p_count` of them.
--
-- Locked deliveries and receipts are skipped. The survivor takes over the earliest scheduled time among those that were
-- never attempted. An attempted one passes on nothing, so a failing endpoint gets one new event per delay at most.
-- It also takes over their lost turns. void_events recognizes a survivor by a `turns_lost` that is not null.
-- Return the number of replaced deliveries, and the receipts that this closes.
create or replace function replace_series(
    p_head deliveries, p_survivor uuid, p_count integer,
    out replaced integer, out closed closed_receipt[]
) language plpgsql as $$
declare
    survivor record;
    older record;
begin
    replaced := 0;
    -- The lock keeps the survivor from being voided, erased, canceled or resent until it is known to have replaced others.
    select d.receipt_id, e.number, e.key, e.type into survivor
    from (select d0.receipt_id, d0.journal_day from deliveries d0
          where d0.id = p_survivor and is_in_series(d0, p_head.series) for no key update skip locked) d
    cross join lateral event_in_series(d.journal_day, d.receipt_id) e;
    if not found then
        return;
    end if;

    select array_agg(d.id) as ids, max(d.turns_lost) filter (where d.attempts = 0) as turns_lost,
           min(greatest(d.scheduled_for, now())) filter (where d.attempts = 0) as scheduled_for
    into older
    from (
        select s.id
        from (select p_head.id, p_head.receipt_id, p_head.journal_day
              union
              select s0.id, s0.receipt_id, s0.journal_day
              from oldest_in_series(p_head.endpoint_id, p_head.series, p_count) s0) s
        cross join lateral event_in_series(s.journal_day, s.receipt_id) e
        where e.number < survivor.number and e.key = survivor.key and e.type = survivor.type
        order by s.id <> p_head.id, e.number limit p_count
    ) chosen
    cross join lateral (
        select d0.id, d0.receipt_id, d0.attempts, d0.scheduled_for, d0.turns_lost from deliveries d0
        where d0.id = chosen.id and is_in_series(d0, p_head.series) for no key update skip locked
    ) d
    cross join lateral (select from receipts r0 where r0.id = d.receipt_id for no key update skip locked) r;
    if older.ids is null then
        return;
    end if;

    replaced := cardinality(older.ids);
    closed := cancel_deliveries(older.ids, array_fill(survivor.receipt_id, array[replaced]));
    update deliveries d
    set scheduled_for = case when older.scheduled_for < d.scheduled_for then older.scheduled_for else d.scheduled_for end,
        turns_lost = greatest(d.turns_lost, older.turns_lost, p_head.turns_lost, 0)
    where d.id = p_survivor;
end $$;
