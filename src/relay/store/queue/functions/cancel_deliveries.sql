-- End pending deliveries without sending them, and return the receipts that this closes. Lock the deliveries first.
--
-- `p_replaced_by` is null, or has for each delivery the receipt of the event that replaces it. A canceled delivery has
-- the status `delivered`, so the keep_order trigger marks its ordering key. Its endpoint's health does not change.
create or replace function cancel_deliveries(p_deliveries uuid[], p_replaced_by uuid[]) returns closed_receipt[]
language plpgsql as $$
declare
    receipt_ids uuid[];
    closed closed_receipt[];
begin
    with canceled as (
        update deliveries d
        set status = 'delivered', acked_at = now(), canceled_at = now(), replaced_by = c.replaced_by,
            -- may_have_failed needs a due time after the last claim, which may have been released.
            due_at = greatest(d.due_at, clock_timestamp())
        from unnest(p_deliveries, p_replaced_by) as c (id, replaced_by)
        where d.id = c.id and d.status::text = 'pending'
          -- This keeps the plan from reading the whole index.
          and d.id = any (p_deliveries)
        returning d.receipt_id
    )
    select coalesce(array_agg(c.receipt_id), '{}') into receipt_ids from canceled c;
    closed := add_acks_to_receipts(receipt_ids);
    update receipts r set had_cancellation = true where r.id = any (receipt_ids) and r.had_cancellation is null;
    return closed;
end $$;
