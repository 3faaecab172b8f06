-- Restore the void events among the given receipts, and return their ids.
--
-- replay_keys calls this when a sender retries with the same idempotency key. The deliveries become due again.
-- `owed_by` is set to this transaction, so dispatchers wait for it to reach the quorum before sending. The
-- deliveries of an event that was erased while it was void are discarded instead.
create or replace function revive_events(p_receipts uuid[]) returns uuid[] language plpgsql as $$
declare
    delivery_ids uuid[];
    revived uuid[];
begin
    if not exists (select from receipts r where r.id = any (p_receipts) and r.void_at is not null) then
        return '{}';
    end if;
    delivery_ids := deliveries_of(p_receipts);
    perform from deliveries d where d.id = any (delivery_ids) order by d.id for no key update of d;
    perform from receipts r where r.id = any (p_receipts) order by r.id for no key update;
    with restored as (
        update receipts r
        set void_at = null, unrouted_at = case when r.reason = 'no_route' then now() end,
            outcome = case when r.expected = 0 and r.reason is null then 'no_subscribers'::receipt_outcome end,
            closed_at = case when r.expected = 0 and r.reason is null then now() end
        where r.id = any (p_receipts) and r.void_at is not null
        returning r.id
    )
    select coalesce(array_agg(a.id), '{}') into revived from restored a;
    update deliveries d set status = 'pending', due_at = now(), owed_by = pg_current_xact_id()
    where d.id = any (delivery_ids) and d.receipt_id = any (revived) and d.status = 'void';
    perform erase_events(array(
        select r.id from receipts r
        where r.id = any (revived) and (select j.erased_at is not null from journal j
                                        where j.day = r.journal_day and j.receipt_id = r.id)
    ));
    return revived;
end $$;
